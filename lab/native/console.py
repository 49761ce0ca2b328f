"""Connects a node's /dev/console to the domain's serial port: `virsh console` and its log."""

import contextlib
import os
from pathlib import Path

from . import linux
from .monitor import Monitor

CHUNK = 65536


class Console:
    def __init__(self, log: str | int | None) -> None:
        # The node's end stays open here too, or ours would report a hangup between its users.
        self.from_node, node_end = os.openpty()
        os.set_blocking(self.from_node, False)
        self.device = os.ttyname(node_end)
        if not isinstance(log, int):
            log = os.open(log or os.devnull, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        self.log = log
        self.from_operator: int | None = None

    def connect(self, monitor: Monitor, qemu: int) -> None:
        """Takes over the terminal that QEMU has made for `virsh console`, if there is one."""
        for device in monitor.execute("query-chardev"):
            kind, _, path = device["filename"].partition(":")
            if kind == "pty":
                self.from_operator = linux.copy_descriptor(qemu, terminal_of(qemu))
                os.open(path, os.O_RDWR | os.O_NOCTTY)  # for the same reason as the node's end

    @property
    def descriptors(self) -> list[int]:
        return [one for one in (self.from_node, self.from_operator) if one is not None]

    def forward(self, ready: int) -> None:
        with contextlib.suppress(BlockingIOError):
            data = os.read(ready, CHUNK)
            if ready == self.from_node:
                self.print(data)
            else:
                os.write(self.from_node, data)

    def print(self, data: bytes) -> None:
        """As on a serial line, what cannot be delivered is dropped."""
        for descriptor in self.log, self.from_operator:
            if descriptor is not None:
                with contextlib.suppress(OSError):
                    os.write(descriptor, data)


def terminal_of(pid: int) -> int:
    for link in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if link.readlink().name == "ptmx":
                return int(link.name)
    raise OSError("QEMU has not opened the terminal that it reports")
