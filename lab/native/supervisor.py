"""Makes a node's container follow the state of its QEMU, and reports its shutdowns to QEMU."""

import contextlib
import os
import select
import shutil
from pathlib import Path

from . import container, linux
from .console import Console
from .control_group import ControlGroup
from .domain import Domain
from .linux import Mount, Namespace
from .monitor import Monitor, QemuExitedError


def supervise(domain: Domain, tap: str, qemu: int, monitor: Monitor, directory: Path) -> int:
    """Returns when QEMU has exited. An error ends this process, and QEMU with it."""
    console = Console(domain.console_log)
    lab_mounts = os.open("/proc/self/ns/mnt", os.O_RDONLY)
    disk = directory / "disk"
    try:
        monitor.execute("qmp_capabilities")
        console.connect(monitor, qemu)
        wait_for_power(monitor)
        export_disk(monitor, domain, disk)
        group = ControlGroup(mount_control_groups(directory) / directory.name)
        node = container.Container(domain, tap, disk, console.device, group)
        Supervisor(monitor, console, node).run()
    except QemuExitedError:
        pass
    except Exception as error:
        console.print(f"lab: the native node failed: {error}\r\n".encode())
        raise
    finally:
        linux.setns(lab_mounts, Namespace.MOUNT)
        # QEMU has unmounted its export, unless it was killed.
        with contextlib.suppress(OSError):
            linux.unmount(str(disk), linux.MNT_DETACH)
        shutil.rmtree(directory)
    return 0


def wait_for_power(monitor: Monitor) -> None:
    """libvirt merges the overlay of a VM that is off in a paused QEMU, which must not export it."""
    while not monitor.execute("query-status")["running"]:
        while not monitor.events:
            monitor.receive()
        monitor.events.clear()


def export_disk(monitor: Monitor, domain: Domain, disk: Path) -> None:
    disk.touch()
    export = {"type": "fuse", "id": "native", "node-name": domain.disk_node, "writable": True}
    monitor.execute("block-export-add", export | {"mountpoint": str(disk)})


def mount_control_groups(directory: Path) -> Path:
    """Enters private namespaces, and returns the lab's control group, which is all they show."""
    linux.unshare(Namespace.MOUNT | Namespace.CGROUP)
    linux.mount(None, "/", flags=Mount.REC | Mount.PRIVATE)
    groups = directory / "cgroup"
    groups.mkdir()
    linux.mount("cgroup2", str(groups), "cgroup2")
    return groups


class Supervisor:
    def __init__(self, monitor: Monitor, console: Console, node: container.Container) -> None:
        self.monitor = monitor
        self.console = console
        self.node = node
        # After a shutdown or a reboot of its own, the node stays off until QEMU has been reset.
        self.awaits_reset = False

    def run(self) -> None:
        try:
            self.follow_run_state()
            while True:
                while self.monitor.events:
                    self.handle(self.monitor.events.popleft())
                self.wait()
        finally:
            self.node.cut_power()

    def wait(self) -> None:
        sources = [*self.console.descriptors, self.monitor.fileno()]
        if self.node.current:
            sources.append(self.node.current.exited)
        for ready in select.select(sources, [], [])[0]:
            if ready in self.console.descriptors:
                self.console.forward(ready)
            elif ready == self.monitor.fileno():
                self.monitor.receive()
            else:
                self.report_shutdown()

    def handle(self, event: str) -> None:
        if event == "POWERDOWN":
            self.node.press_power_button()
        if event in ("SHUTDOWN", "RESET"):
            self.node.cut_power()
            self.awaits_reset = event == "SHUTDOWN"
        if event in ("RESET", "STOP", "RESUME"):
            self.follow_run_state()

    def follow_run_state(self) -> None:
        """Asks QEMU, because an event can be outdated by the time that it is read."""
        is_running = self.monitor.execute("query-status")["running"]
        if self.node.current:
            self.node.set_paused(not is_running)
        elif is_running and not self.awaits_reset:
            self.node.boot()

    def report_shutdown(self) -> None:
        status = self.node.wait()
        self.awaits_reset = True
        if status == container.REBOOTED:
            self.monitor.reset_as_guest()
        elif status == container.POWERED_OFF:
            self.monitor.power_off_as_guest()
        else:
            raise OSError("its container ended unexpectedly; see /var/log/libvirt/qemu in the lab")
