"""Puts a node behind its domain's tap device, which stays the port on libvirt's bridge.

Traffic control redirects frames between the tap and a veth pair. So a tap that loses its bridge, or
goes away with QEMU, cuts the node off as it would a VM.
"""

import subprocess
from pathlib import Path

REDIRECT_ALL = "u32 match u32 0 0 action mirred"


class Link:
    def __init__(self, tap: str, mac: str, pid: int) -> None:
        """Gives the network namespace of that process the interface eth0, not yet connected."""
        self.tap = tap
        self.port = f"native{pid}"
        self.is_connected = False
        mtu = Path(f"/sys/class/net/{tap}/mtu").read_text().strip()
        run_batch(
            "ip",
            f"link add {self.port} mtu {mtu} type veth peer name eth0 address {mac} netns {pid}",
            f"link set {self.port} addrgenmode none",
            f"link set {self.port} up",
        )

    def connect(self) -> None:
        if self.is_connected:
            return
        run_batch(
            "tc",
            f"qdisc add dev {self.port} clsact",
            f"qdisc add dev {self.tap} clsact",
            f"filter add dev {self.port} ingress {REDIRECT_ALL} ingress redirect dev {self.tap}",
            f"filter add dev {self.tap} egress {REDIRECT_ALL} egress redirect dev {self.port}",
        )
        self.is_connected = True

    def disconnect(self) -> None:
        """The node's interface keeps its carrier. Either device may be gone already."""
        for device in self.tap, self.port:
            command = ["tc", "qdisc", "delete", "dev", device, "clsact"]
            subprocess.run(command, capture_output=True, check=False)
        self.is_connected = False


def run_batch(program: str, *commands: str) -> None:
    subprocess.run([program, "-batch", "-"], input="\n".join(commands), text=True, check=True)
