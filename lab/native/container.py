"""Runs a node's root file system in namespaces of its own, where its root is not the host's."""

import contextlib
import os
import random
import signal
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from . import guest, linux
from .control_group import ControlGroup
from .domain import Domain
from .linux import Mount, Namespace
from .network import Link
from .waiting import wait_until

# A node takes its IDs at random, because the kernel's quotas of keys and inotify instances are per
# user. They lie above the default range of /etc/subuid, and within systemd's for containers.
IDS_PER_NODE = 65536
FIRST_IDS = range(0x40000000, 0x6FFF0000, IDS_PER_NODE)

# How the process between the supervisor and init exits.
POWERED_OFF = 0
REBOOTED = 1

# systemd(1) starts poweroff.target on this signal.
POWER_BUTTON = signal.SIGRTMIN + 4


class Boot(NamedTuple):
    """What a node has from its start until its shutdown."""

    pid: int  # the parent of its init
    exited: int  # a file descriptor that is readable once that process has exited
    link: Link


class Container:
    """Its mounts need the caller to have a private mount namespace."""

    def __init__(
        self, domain: Domain, tap: str, disk: Path, console: str, group: ControlGroup
    ) -> None:
        self.domain = domain
        self.tap = tap
        self.console = console
        self.group = group
        self.root = str(disk.with_name("root"))
        self.seed = disk.with_name("seed")
        self.root_id = random.choice(FIRST_IDS)
        self.device = linux.attach_loop_device(str(disk))
        self.current: Boot | None = None
        os.mkdir(self.root)
        os.chown(console, self.root_id, self.root_id)
        self.unpack_seed()

    def unpack_seed(self) -> None:
        """The host's kernel need not know ISO 9660, and the node could not mount it anyway."""
        extract = ["-osirrox", "on", "-indev", f"stdio:{self.domain.seed}", "-extract", "/"]
        subprocess.run(["xorriso", "-report_about", "SORRY", *extract, self.seed], check=True)

    def boot(self) -> None:
        linux.mount(self.device, self.root, "ext4", Mount.NOATIME, "errors=remount-ro")
        self.group.create(self.root_id)
        user, net, link = self.create_namespaces()
        link.connect()
        pid = linux.fork(lambda: self.run(user, net))
        self.current = Boot(pid, os.pidfd_open(pid), link)
        os.close(user)
        os.close(net)

    def create_namespaces(self) -> tuple[int, int, Link]:
        """A short-lived child makes them, since IDs can only be mapped from outside."""

        def hold() -> int:
            linux.close_all_except()
            linux.change_user_keeping_capabilities(self.root_id)
            linux.unshare(Namespace.USER | Namespace.NETWORK)
            linux.die_with_parent()
            signal.raise_signal(signal.SIGSTOP)
            return 0

        holder = linux.fork(hold)
        if not os.WIFSTOPPED(os.waitpid(holder, os.WUNTRACED)[1]):
            raise OSError("cannot create a user namespace and a network namespace")
        for name in "uid_map", "gid_map":
            Path(f"/proc/{holder}/{name}").write_text(f"0 {self.root_id} {IDS_PER_NODE}")
        link = Link(self.tap, self.domain.mac, holder)
        user = os.open(f"/proc/{holder}/ns/user", os.O_RDONLY)
        net = os.open(f"/proc/{holder}/ns/net", os.O_RDONLY)
        os.kill(holder, signal.SIGKILL)
        os.waitpid(holder, 0)
        return user, net, link

    def run(self, user: int, net: int) -> int:
        """Starts init as the first process of a new PID namespace, and waits for it."""
        linux.close_all_except(user, net)
        seed = {file.name: file.read_bytes() for file in self.seed.iterdir()}
        self.group.enter()
        linux.unshare(Namespace.MOUNT)
        linux.map_owners(self.root, user)
        os.setgroups([])
        linux.setns(user, Namespace.USER)
        linux.setns(net, Namespace.NETWORK)
        linux.unshare(Namespace.MOUNT | Namespace.PID | Namespace.UTS | Namespace.IPC)
        linux.unshare(Namespace.CGROUP | Namespace.TIME)
        uptime = int(time.monotonic())
        since_boot = int(time.clock_gettime(time.CLOCK_BOOTTIME))
        Path("/proc/self/timens_offsets").write_text(
            f"monotonic -{uptime} 0\nboottime -{since_boot} 0\n"
        )
        # pivot_root(2) refuses a mount that comes from a more privileged namespace.
        linux.mount(self.root, self.root, flags=Mount.BIND)
        os.chdir(self.root)
        os.setresgid(0, 0, 0)
        os.setresuid(0, 0, 0)
        linux.die_with_parent()
        init = linux.fork(lambda: guest.start_init(self.domain, self.console, seed))
        # In a PID namespace, reboot(2) kills init with SIGHUP to restart, and SIGINT to power off.
        endings = {-signal.SIGHUP: REBOOTED, -signal.SIGINT: POWERED_OFF, 0: POWERED_OFF}
        status = os.waitstatus_to_exitcode(os.waitpid(init, 0)[1])
        if status not in endings:
            raise OSError(f"init ended with status {status}")
        return endings[status]

    def set_paused(self, is_paused: bool) -> None:
        """The host's kernel would go on answering pings and accepting connections for the node."""
        assert self.current
        if is_paused:
            self.group.set_frozen(True)
            self.current.link.disconnect()
        else:
            self.current.link.connect()
            self.group.set_frozen(False)

    def press_power_button(self) -> None:
        """Like a real one, it does nothing before systemd has begun to listen."""
        if not self.current:
            return
        children = Path(f"/proc/{self.current.pid}/task/{self.current.pid}/children")
        for init in children.read_text().split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(init), POWER_BUTTON)

    def cut_power(self) -> None:
        """What the node has not synced is lost."""
        if not self.current:
            return
        linux.shut_down_ext4(self.root)
        os.kill(self.current.pid, signal.SIGKILL)
        self.wait()

    def wait(self) -> int:
        """Waits for the node's end, unmounts its disk, and returns its exit status."""
        assert self.current
        status = os.waitstatus_to_exitcode(os.waitpid(self.current.pid, 0)[1])
        os.close(self.current.exited)
        self.current.link.disconnect()
        self.current = None
        self.group.kill_and_remove()
        linux.unmount(self.root)
        # The kernel releases some files late, and the next boot must not get this superblock.
        wait_until(lambda: not linux.is_in_use(self.device), "the node's disk is still in use")
        return status
