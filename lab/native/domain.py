"""Reads the command line that libvirt gives QEMU, and rewrites it for a native node."""

import json
from dataclasses import dataclass
from typing import Any

Properties = dict[str, Any]

# A node has its own counterpart of these, or does not miss them. It would not see any other device.
KNOWN_DEVICES = {
    "isa-serial",
    "pcie-root-port",
    "virtio-blk-pci",
    "virtio-net-pci",
    "virtio-rng-pci",
}


class UnsupportedError(Exception):
    """The domain has something that a native node cannot have."""


class CommandLine:
    def __init__(self, words: list[str]) -> None:
        self.words = words

    def values(self, option: str) -> list[str]:
        pairs = zip(self.words, self.words[1:], strict=False)
        return [value for word, value in pairs if word == option]

    def objects(self, option: str) -> list[Properties]:
        return [parse_properties(value) for value in self.values(option)]

    def devices(self, driver: str) -> list[Properties]:
        return [device for device in self.objects("-device") if device["driver"] == driver]

    @property
    def domain_name(self) -> str:
        return next((name["guest"] for name in self.objects("-name") if "guest" in name), "")


def parse_properties(text: str) -> Properties:
    """Takes JSON, or QEMU's `driver,key=value`, in which a doubled comma is a literal one."""
    if text.startswith("{"):
        return dict(json.loads(text))
    parts = [part.replace("\0", ",") for part in text.replace(",,", "\0").split(",")]
    pairs = (part.partition("=") for part in parts)
    return {"driver": parts[0]} | {key: value for key, _, value in pairs}


@dataclass(frozen=True)
class Domain:
    name: str
    uuid: str
    kernel_arguments: str
    disk_node: str  # QEMU's name for the top of the system disk's backing chain
    seed: str  # the path of cloud-init's ISO image
    mac: str
    tap_descriptor: int
    console_log: str | int | None  # a path, or a file descriptor that libvirt has opened


def parse(command: CommandLine) -> Domain:
    disks = [device for device in command.objects("-device") if "drive" in device]
    interfaces = [device for device in command.objects("-device") if "netdev" in device]
    if len(disks) != 2:
        raise UnsupportedError("has exactly a system disk and a seed image, and no data disk")
    if len(interfaces) != 1 or "fd" not in command.objects("-netdev")[0]:
        raise UnsupportedError("has exactly one network interface, on a tap device")
    if unknown := {device["driver"] for device in command.objects("-device")} - KNOWN_DEVICES:
        raise UnsupportedError(f"cannot use the device {', '.join(sorted(unknown))}")
    if command.values("-incoming"):
        raise UnsupportedError("cannot take over the memory of a saved or migrating VM")
    blocks = {block["node-name"]: block for block in command.objects("-blockdev")}
    seed = blocks[disks[1]["drive"]]
    return Domain(
        name=command.domain_name,
        uuid=command.values("-uuid")[0],
        kernel_arguments="".join(command.values("-append")),
        disk_node=disks[0]["drive"],
        seed=blocks.get(seed.get("file"), seed)["filename"],
        mac=interfaces[0]["mac"],
        tap_descriptor=int(command.objects("-netdev")[0]["fd"]),
        console_log=console_log(command),
    )


def console_log(command: CommandLine) -> str | int | None:
    names = [port["chardev"] for port in command.devices("isa-serial")]
    serial = next((one for one in command.objects("-chardev") if one["id"] in names), {})
    path: str | None = serial.get("path" if serial.get("driver") == "file" else "logfile")
    for passed in command.objects("-add-fd"):
        if path == f"/dev/fdset/{passed['set']}":
            return int(passed["fd"])
    return path


def without_guest(command: CommandLine, domain: Domain) -> list[str]:
    """The arguments of a QEMU that boots nothing, and refuses what the container would miss."""
    words: list[str] = []
    remaining = iter(command.words)
    for word in remaining:
        if word in ("-kernel", "-initrd", "-append"):
            next(remaining)
        elif word == "-device":
            if device := rewrite_device(parse_properties(next(remaining)), domain):
                words += [word, json.dumps(device)]
        else:
            words.append(word)
    return words


def rewrite_device(device: Properties, domain: Domain) -> Properties | None:
    if device.get("drive") == domain.disk_node:
        # The FUSE export is a second writer.
        return device | {"share-rw": True}
    if device["driver"] == "isa-serial":
        # It would consume what is typed at the console.
        return None
    if "netdev" in device:
        # QEMU sends no event for `set_link`. Under another ID, libvirt's call fails instead.
        return device | {"id": "native-node-has-no-link-state"}
    if device["driver"] == "pcie-root-port":
        return device | {"hotplug": False}
    return device
