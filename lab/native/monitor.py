"""A client of QEMU's machine protocol (docs/interop/qmp-spec.rst in QEMU)."""

import json
import socket
from collections import deque
from typing import Any

# The chipset of a q35 machine, from QEMU's include/hw/southbridge/ich9.h and hw/acpi/core.c.
PCI_CONFIG_ADDRESS = 0xCF8
PCI_CONFIG_DATA = 0xCFC
LPC_CONFIG_SPACE = 0x8000F800  # device 00:1f.0
LPC_PMBASE = 0x40
LPC_ACPI_CTRL = 0x44
ACPI_ENABLE = 0x80
PM_BASE = 0x600
PM1_CONTROL = 0x4
SLEEP_ENABLE = 0x2000  # with sleep type 0, which is soft off
RESET_CONTROL = 0xCF9
RESET_CPU = 0x4


class QemuExitedError(Exception):
    pass


class Monitor:
    def __init__(self, connection: socket.socket) -> None:
        self.connection = connection
        self.events: deque[str] = deque()
        self.replies: deque[dict[str, Any]] = deque()
        self.partial_line = b""

    def fileno(self) -> int:
        return self.connection.fileno()

    def receive(self) -> None:
        """Waits for data, and adds the complete messages to `events` and `replies`."""
        try:
            data = self.connection.recv(65536)
        except ConnectionError as error:
            raise QemuExitedError from error
        if not data:
            raise QemuExitedError
        *lines, self.partial_line = (self.partial_line + data).split(b"\n")
        for message in map(json.loads, lines):
            if "event" in message:
                self.events.append(message["event"])
            elif "QMP" not in message:
                self.replies.append(message)

    def execute(self, command: str, arguments: dict[str, Any] | None = None) -> Any:
        request = {"execute": command, "arguments": arguments or {}}
        try:
            self.connection.sendall(json.dumps(request).encode())
        except ConnectionError as error:
            raise QemuExitedError from error
        while not self.replies:
            self.receive()
        reply = self.replies.popleft()
        if "error" in reply:
            raise OSError(f"QEMU refused {command}: {reply['error']['desc']}")
        return reply["return"]

    def power_off_as_guest(self) -> None:
        """libvirt completes `virsh reboot` only after the guest itself has powered off."""
        self.write_port("w", PCI_CONFIG_ADDRESS, LPC_CONFIG_SPACE | LPC_PMBASE)
        self.write_port("w", PCI_CONFIG_DATA, PM_BASE)
        self.write_port("w", PCI_CONFIG_ADDRESS, LPC_CONFIG_SPACE | LPC_ACPI_CTRL)
        self.write_port("b", PCI_CONFIG_DATA, ACPI_ENABLE)
        self.write_port("h", PM_BASE + PM1_CONTROL, SLEEP_ENABLE)

    def reset_as_guest(self) -> None:
        self.write_port("b", RESET_CONTROL, RESET_CPU)

    def write_port(self, size: str, port: int, value: int) -> None:
        """The size is QEMU's letter for it: b, h or w for 8, 16 or 32 bits."""
        line = f"o /{size} {port:#x} {value:#x}"
        if complaint := self.execute("human-monitor-command", {"command-line": line}):
            raise OSError(f"QEMU refused '{line}': {complaint}")
