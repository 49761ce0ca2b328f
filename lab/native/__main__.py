"""Takes the place of qemu-system-x86_64 for the lab's libvirtd; lab/native/install sets that up."""

import json
import os
import socket
import sys
import tempfile
from pathlib import Path
from typing import NoReturn

from . import domain, linux
from .monitor import Monitor
from .supervisor import supervise

RUNTIME = Path("/run/libvirt/native")
EMULATED_NODES = Path("/etc/libvirt/emulated")

# An emulated node is one thread, and competes with every service of every native node. This gives
# it the weight of six.
EMULATOR_NICE = -8

# QEMU refuses to save or migrate a VM that has a VDI image open, and quotes this name.
MIGRATION_BLOCKER = {
    "driver": "vdi",
    "node-name": "native-node-has-no-vm-memory",
    "read-only": True,
    "file": {"driver": "file", "filename": str(RUNTIME / "blocker.vdi")},
}


def run_qemu(arguments: list[str]) -> NoReturn:
    os.execv(RUNTIME / "qemu-system-x86_64", ["/usr/bin/qemu-system-x86_64", *arguments])


def is_native(command: domain.CommandLine) -> bool:
    """Only a domain that boots a kernel directly can be native, unlike libvirt's own probes."""
    if not command.values("-kernel"):
        return False
    name = f"-{command.domain_name}"
    return not any(name.endswith(f"-{node}") for node in EMULATED_NODES.read_text().split())


def start_native(command: domain.CommandLine) -> NoReturn:
    """libvirt knows QEMU by this process's PID, so the supervisor is the child."""
    node = domain.parse(command)
    tap = linux.tap_name(node.tap_descriptor)
    qemu = os.getpid()
    supervisor_end, qemu_end = socket.socketpair()
    lifeline_read, lifeline_write = os.pipe()
    # The long time slices that lab/lib/namespace-init sets would delay each disk request.
    linux.use_default_scheduling()

    def run_supervisor() -> int:
        log = [node.console_log] if isinstance(node.console_log, int) else []
        linux.close_all_except(supervisor_end.fileno(), lifeline_write, *log)
        os.setsid()
        os.umask(0o022)
        directory = Path(tempfile.mkdtemp(prefix=f"{node.name}.", dir=RUNTIME))
        directory.chmod(0o755)
        return supervise(node, tap, qemu, Monitor(supervisor_end), directory)

    linux.die_when_closed(lifeline_read)
    linux.fork(run_supervisor)
    linux.become_io_flusher()
    qemu_end.set_inheritable(True)
    run_qemu(
        [
            *domain.without_guest(command, node),
            *("-bios", str(RUNTIME / "halt.bin")),
            *("-blockdev", json.dumps(MIGRATION_BLOCKER)),
            *("-chardev", f"socket,id=native,fd={qemu_end.fileno()}"),
            *("-mon", "chardev=native,mode=control"),
        ]
    )


def main() -> None:
    os.chdir("/")
    command = domain.CommandLine(sys.argv[1:])
    if not is_native(command):
        if command.domain_name:
            linux.raise_priority(EMULATOR_NICE)
        run_qemu(command.words)
    try:
        start_native(command)
    except domain.UnsupportedError as error:
        name = command.domain_name
        sys.exit(f"lab: a native node {error}; run `lab/lab emulate {name}`, and try again")


main()
