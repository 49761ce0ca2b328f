"""Fits an agent's disk resources to its checkpoint before each start: FILE MOUNT...

DC/OS measures free space, so a used disk would be too small for its reservations. And Mesos would
offer a MOUNT disk with files but no reservation, then erase it with the next volume there.
With `--volumes META`, this only prints the checkpoint's persistent volumes.
Runs on DC/OS's Python 3.6.
"""

import json
import os
import re
import shutil
import struct
import sys
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

TOLERANCE_MIB = 100  # As in make_disk_resources.py.
ROOT = ""
# Field numbers in mesos.proto.
RESOURCES = 3
NAME, SCALAR_VALUE, DISK_SOURCE, PERSISTENCE_ID = 1, (3, 1), (7, 3), (7, 1, 1)
PATH_ROOT, MOUNT_ROOT = (2, 1), (3, 1)


def varint(data: bytes) -> "tuple[int, bytes]":
    value = index = 0
    while data[index] & 128:
        value |= (data[index] & 127) << 7 * index
        index += 1
    return value | data[index] << 7 * index, data[index + 1 :]


def fields(message: bytes, number: int, *inner: int) -> "list[bytes]":
    """The values at a path of field numbers; DC/OS's Python has no protobuf."""
    found = []
    while message:
        tag, message = varint(message)
        size = {1: 8, 5: 4}.get(tag & 7, 0)
        if not size:
            value, message = varint(message)
            size = value if tag & 7 == 2 else 0
        if tag >> 3 == number:
            found += fields(message[:size], *inner) if inner else [message[:size]]
        message = message[size:]
    return found


def messages(path: str) -> "Iterator[bytes]":
    with suppress(FileNotFoundError), open(path, "rb") as file:
        while file.peek(1):
            [size] = struct.unpack("=I", file.read(4))
            message = file.read(size)
            if len(message) < size:
                raise ValueError(path + " is incomplete")
            yield message


def disk_sizes(path: str, *inner: int) -> "dict[str, float]":
    """MiB by directory."""
    sizes: dict[str, float] = {}
    # Mesos itself reports an incomplete checkpoint.
    with suppress(IndexError, ValueError, struct.error):
        for message in messages(path):
            for resource in fields(message, *inner) if inner else [message]:
                if fields(resource, NAME) == [b"disk"]:
                    source = b"".join(fields(resource, *DISK_SOURCE))
                    root = b"".join(fields(source, *MOUNT_ROOT) + fields(source, *PATH_ROOT))
                    [size] = struct.unpack("<d", fields(resource, *SCALAR_VALUE)[0])
                    sizes[root.decode()] = sizes.get(root.decode(), 0) + size
    return sizes


def print_volumes(meta: str) -> None:
    """Mesos renames the target to the info once it has created the volumes (slave.cpp)."""
    for name in ("target", "info"):
        for resource in messages(meta + "/resources/resources." + name):
            for volume in fields(resource, *PERSISTENCE_ID):
                print(json.dumps({"record": "volume", "id": volume.decode()}))


def fit(resources: Any, meta: str, mounts: "list[str]") -> None:
    reserved = disk_sizes(meta + "/resources/resources.info")
    registered = disk_sizes(meta + "/slaves/latest/slave.info", RESOURCES)
    roots = [one for one in resources if one["name"] == "disk" and "disk" not in one]
    if len(roots) != 1:
        return  # The operator has written this file.
    root = roots[0]
    root["scalar"]["value"] = max(
        root["scalar"]["value"], registered.get(ROOT, 0), reserved.get(ROOT, 0)
    )
    for mount in mounts:
        source = {"source": {"type": "MOUNT", "mount": {"root": mount}}}
        entries = [one for one in resources if mount + "/" in json.dumps(one).replace('"', "/")]
        if any(one.get("disk") != source for one in entries):
            continue
        resources[:] = [one for one in resources if one not in entries]
        if mount not in {**reserved, **registered} and set(os.listdir(mount)) - {"lost+found"}:
            print(mount, "is not offered: it has files, but no reservation")
            continue
        free = (shutil.disk_usage(mount).free >> 20) - TOLERANCE_MIB
        disk: Any = entries[0] if entries else dict(root, scalar={"value": free}, disk=source)
        size = reserved.get(mount) or max(disk["scalar"]["value"], registered.get(mount, 0))
        resources.append(dict(disk, scalar={"value": size}))


def main(path: str, *mounts: str) -> None:
    with open(path) as file:
        parts = re.split(r"(?m)(?<=^MESOS_RESOURCES=')(\[[^']+)", file.read())
    if len(parts) != 3:
        return  # The operator has written this file.
    resources = json.loads(parts[1])
    fit(resources, os.environ["MESOS_WORK_DIR"] + "/meta", list(mounts))
    if resources != json.loads(parts[1]):
        with open(path + ".new", "w") as file:
            file.write(parts[0] + json.dumps(resources) + parts[2])
            file.flush()
            os.fsync(file.fileno())
        os.rename(path + ".new", path)


if __name__ == "__main__":
    if sys.argv[1] == "--volumes":
        print_volumes(sys.argv[2])
    else:
        main(*sys.argv[1:])
