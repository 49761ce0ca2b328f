"""Puts a node behind its domain's tap device, which stays the port on libvirt's bridge.

Traffic control redirects frames between the tap and a veth pair. So a tap that loses its bridge, or
goes away with QEMU, cuts the node off as it would a VM.
"""

import subprocess
from pathlib import Path


def connect(tap: str, mac: str, pid: int) -> None:
    """Gives the network namespace of that process the interface eth0."""
    port = f"native{pid}"
    mtu = Path(f"/sys/class/net/{tap}/mtu").read_text().strip()
    run_batch(
        "ip",
        f"link add {port} mtu {mtu} type veth peer name eth0 address {mac} netns {pid}",
        f"link set {port} addrgenmode none",
        f"link set {port} up",
    )
    # An earlier boot has left its filter.
    subprocess.run(["tc", "qdisc", "del", "dev", tap, "clsact"], capture_output=True, check=False)
    redirect = "u32 match u32 0 0 action mirred"
    run_batch(
        "tc",
        f"qdisc add dev {port} clsact",
        f"qdisc add dev {tap} clsact",
        f"filter add dev {port} ingress {redirect} ingress redirect dev {tap}",
        f"filter add dev {tap} egress {redirect} egress redirect dev {port}",
    )


def run_batch(program: str, *commands: str) -> None:
    subprocess.run([program, "-batch", "-"], input="\n".join(commands), text=True, check=True)
