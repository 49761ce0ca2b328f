"""Does inside a container what the kernel and the initrd do in a VM, and fakes the rest.

Everything that is faked lives in /run or in a mount, so the same disk also boots as a VM.
"""

import os
import signal
import uuid
from pathlib import Path
from typing import NoReturn

from . import linux
from .domain import Domain
from .linux import Mount, SystemCall

# Paths are relative to the node's root, which is the current directory.
FILES = Path("run/native")
DEVICES = ("null", "zero", "full", "random", "urandom", "tty")

NOT_IN_A_CONTAINER = "[Unit]\nConditionVirtualization=!container\n"
SYSTEMD_FILES = {
    # The clock is the host's, so chronyd must not try to set it.
    "chronyd.service.d/native.conf": (
        "[Service]\nExecStart=\nExecStart=/usr/sbin/chronyd -x -f /etc/chrony.conf\n"
    ),
    "cloud-init-local.service.d/native.conf": (
        f"[Service]\nBindReadOnlyPaths=/{FILES}/seed:/var/lib/cloud/seed/nocloud\n"
    ),
    "lab-power-button.service.d/native.conf": NOT_IN_A_CONTAINER,
    "systemd-modules-load.service.d/native.conf": NOT_IN_A_CONTAINER,
    # The image's drop-in supplies the command.
    "serial-getty@ttyS0.service": (
        "[Service]\nRestart=always\nStandardInput=tty\nTTYPath=/dev/console\n"
    ),
}

# Mounting a file system makes the host's kernel load its module.
MODPROBE_RULES = (
    "install overlay mount -t overlay none /mnt 2>/dev/null; grep -qw overlay /proc/filesystems\n"
)

# Without arguments, sync(1) would flush the host and every other node. The replacement needs
# nothing outside /usr, which a recovered installer mounts into its chroot.
SYNC = f"""#!/usr/bin/perl
my @files = grep {{ $_ ne "--" }} @ARGV;
my $call = @files ? {SystemCall.FSYNC} : {SystemCall.SYNCFS};
for my $path (@files ? @files : "/") {{
    my $file;
    open($file, "<", $path) && syscall($call, fileno $file) == 0 or die "sync: $path: $!\\n";
}}
"""

# DC/OS demands control groups of version 1, which a node lacks and the lab's Mesos does not use.
# Java fails unless cpuset and blkio are listed too.
CGROUPS = "#subsys_name\thierarchy\tnum_cgroups\tenabled\n" + "".join(
    f"{name}\t1\t1\t1\n" for name in ("cpuset", "cpu", "cpuacct", "blkio", "memory", "pids")
)


def start_init(domain: Domain, console: str, seed: dict[str, bytes]) -> NoReturn:
    linux.die_with_parent()
    mount_kernel_file_systems(console)
    for name, content in seed.items():
        write(FILES / "seed" / name, content)
    fake_kernel(domain)
    linux.pivot_root()
    os.setsid()
    terminal = os.open("/dev/console", os.O_RDWR | os.O_NOCTTY)
    for stream in range(3):
        os.dup2(terminal, stream)
    linux.close_all_except()
    # Python ignores these, and an exec would keep it so.
    for number in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(number, signal.SIG_DFL)
    # systemd derives the machine ID from the UUID, as it does in a VM.
    os.execve("/sbin/init", ["/sbin/init"], {"container": "lab", "container_uuid": domain.uuid})


def mount_kernel_file_systems(console: str) -> None:
    restricted = Mount.NOSUID | Mount.NODEV | Mount.NOEXEC
    linux.mount("proc", "proc", "proc", restricted)
    linux.mount("sysfs", "sys", "sysfs", restricted | Mount.RDONLY)
    linux.mount("cgroup2", "sys/fs/cgroup", "cgroup2", restricted)
    linux.mount("tmpfs", "run", "tmpfs", options="mode=755")
    linux.mount("tmpfs", "dev", "tmpfs", options="mode=755")
    os.mkdir("dev/pts")
    linux.mount("devpts", "dev/pts", "devpts", options="newinstance,ptmxmode=666,mode=620,gid=5")
    os.symlink("pts/ptmx", "dev/ptmx")
    for name in DEVICES:
        bind(Path("/dev", name), Path("dev", name))
    bind(Path(console), Path("dev/console"))


def fake_kernel(domain: Domain) -> None:
    cover("proc/sys/kernel/random/boot_id", f"{uuid.uuid4()}\n")
    cover("proc/cmdline", f"{domain.kernel_arguments}\n")
    cover("proc/cgroups", CGROUPS)
    # A node cannot load the image's modules, even if they fit the host's kernel.
    linux.mount("tmpfs", "usr/lib/modules", "tmpfs", Mount.RDONLY)
    cover("usr/bin/sync", SYNC, mode=0o755)
    write(Path("run/modprobe.d/native.conf"), MODPROBE_RULES.encode())
    for name, text in SYSTEMD_FILES.items():
        write(Path("run/systemd/system", name), text.encode())
    # They succeed without filling the caller's struct timex, whose zeros mean "synchronized".
    linux.skip_system_calls(SystemCall.ADJTIMEX, SystemCall.CLOCK_ADJTIME)


def write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def bind(source: Path, target: Path) -> None:
    if not target.exists():
        write(target, b"")
    linux.mount(str(source), str(target), flags=Mount.BIND)


def cover(target: str, text: str, mode: int = 0o444) -> None:
    source = FILES / Path(target).name
    write(source, text.encode())
    source.chmod(mode)
    bind(source, Path(target))
