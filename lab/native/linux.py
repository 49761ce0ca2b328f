"""The Linux system calls that Python 3.11 lacks. Numbers and layouts are those of x86-64."""

import contextlib
import ctypes
import errno
import fcntl
import os
import signal
import struct
import sys
from collections.abc import Callable
from enum import IntEnum, IntFlag


class SystemCall(IntEnum):
    """From arch/x86/entry/syscalls/syscall_64.tbl."""

    FSYNC = 74
    PIVOT_ROOT = 155
    PRCTL = 157
    ADJTIMEX = 159
    MOUNT = 165
    UMOUNT2 = 166
    UNSHARE = 272
    CLOCK_ADJTIME = 305
    SYNCFS = 306
    SETNS = 308
    SCHED_SETATTR = 314
    SECCOMP = 317
    OPEN_TREE = 428
    MOVE_MOUNT = 429
    PIDFD_GETFD = 438
    MOUNT_SETATTR = 442


class Namespace(IntFlag):
    """CLONE_NEW* from linux/sched.h."""

    TIME = 0x80
    MOUNT = 0x20000
    CGROUP = 0x2000000
    UTS = 0x4000000
    IPC = 0x8000000
    USER = 0x10000000
    PID = 0x20000000
    NETWORK = 0x40000000


class Mount(IntFlag):
    """MS_* from linux/mount.h."""

    DEFAULT = 0
    RDONLY = 0x1
    NOSUID = 0x2
    NODEV = 0x4
    NOEXEC = 0x8
    NOATIME = 0x400
    BIND = 0x1000
    REC = 0x4000
    PRIVATE = 0x40000


# From linux/fcntl.h, linux/mount.h and sys/mount.h.
AT_FDCWD = -100
AT_EMPTY_PATH = 0x1000
OPEN_TREE_CLONE = 0x1
MOUNT_ATTR_IDMAP = 0x100000
MOVE_MOUNT_F_EMPTY_PATH = 0x4
MNT_DETACH = 0x2

# From linux/prctl.h and linux/securebits.h.
PR_SET_PDEATHSIG = 1
PR_SET_SECUREBITS = 28
PR_SET_IO_FLUSHER = 57
SECBIT_NO_SETUID_FIXUP = 0x4

# From linux/seccomp.h and linux/bpf_common.h.
SECCOMP_SET_MODE_FILTER = 1
SECCOMP_FILTER_FLAG_SPEC_ALLOW = 0x4
SECCOMP_RET_ERRNO = 0x50000
SECCOMP_RET_ALLOW = 0x7FFF0000
SECCOMP_DATA_NR_OFFSET = 0
BPF_LD_W_ABS = 0x20
BPF_JMP_JEQ_K = 0x15
BPF_RET_K = 0x06

# From linux/loop.h, linux/ext4.h and linux/if_tun.h.
LOOP_CTL_GET_FREE = 0x4C82
LOOP_CONFIGURE = 0x4C0A
LO_FLAGS_AUTOCLEAR = 0x4
EXT4_IOC_SHUTDOWN = 0x8004587D
EXT4_GOING_FLAGS_NOLOGFLUSH = 0x2
TUNGETIFF = 0x800454D2
IFNAMSIZ = 16
IFREQ_SIZE = 40

_libc = ctypes.CDLL(None, use_errno=True)


def _call(call: SystemCall, *arguments: int | str | bytes | None) -> int:
    def convert(value: int | str | bytes | None) -> ctypes.c_long | bytes | None:
        if isinstance(value, int):
            return ctypes.c_long(value)
        return os.fsencode(value) if isinstance(value, str) else value

    result: int = _libc.syscall(*map(convert, (call, *arguments)))
    if result < 0:
        code = ctypes.get_errno()
        paths = ", ".join(value for value in arguments if isinstance(value, str))
        raise OSError(code, f"{call.name.lower()}({paths}): {os.strerror(code)}")
    return result


def fork(function: Callable[[], int]) -> int:
    """Runs the function in a child, which exits with its result. Returns the child's PID."""
    if pid := os.fork():
        return pid
    status = os.EX_SOFTWARE
    try:
        status = function()
    except BaseException:
        sys.excepthook(*sys.exc_info())
    finally:
        os._exit(status)


def close_all_except(*kept: int) -> None:
    """Leaves the standard streams open."""
    first = 3
    for descriptor in [*sorted(kept), os.sysconf("SC_OPEN_MAX")]:
        os.closerange(first, descriptor)
        first = descriptor + 1


def die_with_parent() -> None:
    """A change of the user or group ID undoes this."""
    _call(SystemCall.PRCTL, PR_SET_PDEATHSIG, signal.SIGKILL)


def die_when_closed(pipe: int) -> None:
    """Kills this process, also after an exec, when the pipe's last writer has closed it."""
    fcntl.fcntl(pipe, fcntl.F_SETOWN, os.getpid())
    fcntl.fcntl(pipe, fcntl.F_SETSIG, signal.SIGKILL)
    fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_ASYNC)
    os.set_inheritable(pipe, True)


def become_io_flusher() -> None:
    """Keeps memory reclaim in a FUSE server from waiting for that server; see prctl(2)."""
    # Some sandboxes give root no CAP_SYS_RESOURCE. It matters only when memory runs out.
    with contextlib.suppress(PermissionError):
        _call(SystemCall.PRCTL, PR_SET_IO_FLUSHER, 1, 0, 0, 0)


def use_default_scheduling() -> None:
    layout = struct.Struct("IIQiIQQQ")  # struct sched_attr
    attributes = layout.pack(layout.size, os.SCHED_OTHER, 0, os.nice(0), 0, 0, 0, 0)
    _call(SystemCall.SCHED_SETATTR, 0, attributes, 0)


def raise_priority(nice: int) -> None:
    """A kernel with autogroups weighs sessions instead of threads; see sched(7)."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, nice)
        with open("/proc/self/autogroup", "w", encoding="ascii") as file:
            file.write(str(nice))


def change_user_keeping_capabilities(user: int) -> None:
    _call(SystemCall.PRCTL, PR_SET_SECUREBITS, SECBIT_NO_SETUID_FIXUP)
    os.setresuid(user, user, user)


def unshare(namespaces: Namespace) -> None:
    _call(SystemCall.UNSHARE, namespaces)


def setns(descriptor: int, namespace: Namespace) -> None:
    _call(SystemCall.SETNS, descriptor, namespace)


def mount(
    source: str | None,
    target: str,
    kind: str | None = None,
    flags: Mount = Mount.DEFAULT,
    options: str | None = None,
) -> None:
    _call(SystemCall.MOUNT, source, target, kind, flags, options)


def unmount(target: str, flags: int = 0) -> None:
    _call(SystemCall.UMOUNT2, target, flags)


def map_owners(directory: str, user_namespace: int) -> None:
    """Covers a mount with a copy in which the files have the IDs of that namespace."""
    tree = _call(SystemCall.OPEN_TREE, AT_FDCWD, directory, OPEN_TREE_CLONE)
    attributes = struct.pack("QQQQ", MOUNT_ATTR_IDMAP, 0, 0, user_namespace)  # struct mount_attr
    _call(SystemCall.MOUNT_SETATTR, tree, "", AT_EMPTY_PATH, attributes, len(attributes))
    _call(SystemCall.MOVE_MOUNT, tree, "", AT_FDCWD, directory, MOVE_MOUNT_F_EMPTY_PATH)
    os.close(tree)


def pivot_root() -> None:
    """Makes the current directory the root, and detaches the old one; see pivot_root(2)."""
    _call(SystemCall.PIVOT_ROOT, ".", ".")
    unmount(".", MNT_DETACH)
    os.chdir("/")


def skip_system_calls(*calls: SystemCall) -> None:
    """From now on they do nothing and return 0, in this process and its descendants."""
    instruction = struct.Struct("HBBI")  # struct sock_filter: code, jump if true, if false, value
    program = [instruction.pack(BPF_LD_W_ABS, 0, 0, SECCOMP_DATA_NR_OFFSET)]
    for call in calls:
        program.append(instruction.pack(BPF_JMP_JEQ_K, 0, 1, call))
        program.append(instruction.pack(BPF_RET_K, 0, 0, SECCOMP_RET_ERRNO))
    program.append(instruction.pack(BPF_RET_K, 0, 0, SECCOMP_RET_ALLOW))
    code = ctypes.create_string_buffer(b"".join(program))
    header = struct.pack("HP", len(program), ctypes.addressof(code))  # struct sock_fprog
    _call(SystemCall.SECCOMP, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW, header)


def copy_descriptor(pid: int, descriptor: int) -> int:
    """Returns a duplicate of another process's file descriptor."""
    process = os.pidfd_open(pid)
    try:
        return _call(SystemCall.PIDFD_GETFD, process, descriptor, 0)
    finally:
        os.close(process)


def tap_name(descriptor: int) -> str:
    request = fcntl.ioctl(descriptor, TUNGETIFF, bytes(IFREQ_SIZE))
    return request[:IFNAMSIZ].rstrip(b"\0").decode()


def attach_loop_device(path: str) -> str:
    """Returns the device's path. The kernel detaches it once this process and its mounts are gone.

    It must not use direct I/O. The FUSE export of QEMU 10.0 has one buffer for all requests, so
    concurrent writes overwrite each other's data (block/export/fuse.c). Buffered writes come one
    at a time, and the request for a read is no longer than the header of a write.
    """
    layout = struct.Struct("II52xI240x")  # struct loop_config: fd, block_size, info.lo_flags
    with open(path, "r+b") as file, open("/dev/loop-control", "rb") as control:
        config = layout.pack(file.fileno(), 0, LO_FLAGS_AUTOCLEAR)
        while True:
            device = f"/dev/loop{fcntl.ioctl(control, LOOP_CTL_GET_FREE)}"
            descriptor = os.open(device, os.O_RDWR)
            try:
                fcntl.ioctl(descriptor, LOOP_CONFIGURE, config)
                return device
            except OSError as error:
                os.close(descriptor)
                # Another node can take the same free device first.
                if error.errno != errno.EBUSY:
                    raise


def is_in_use(device: str) -> bool:
    """Whether a file system has the block device open; see O_EXCL in open(2)."""
    try:
        os.close(os.open(device, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        return True
    return False


def shut_down_ext4(directory: str) -> None:
    """Stops all writes, and drops what is not on the disk yet."""
    descriptor = os.open(directory, os.O_RDONLY)
    try:
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
    finally:
        os.close(descriptor)
