"""Detaches ZooKeeper's data from the cluster that wrote them: DIRECTORY MASTER... [LIST]...

Each member LIST is emptied, so that its database is founded anew. With DIRECTORY alone, this only
prints the last zxid.

Ephemeral nodes hold the addresses of the leaders and of Mesos's log replicas, and a server serves
them until their sessions time out. This adds a transaction log that closes every session and sets
the member lists; a server replays it before it accepts a client. Servers compare only zxids, so
the log must be the same on every master.

Runs on DC/OS's Python 3.6. Source: apache/zookeeper, zookeeper.jute, FileSnap and FileTxnLog.
"""

import json
import os
import struct
import sys
import zlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, BinaryIO

# An empty master joins these: dcos/dcos, etcd_discovery.py and cockroach/extra/register.py.
MEMBER_LISTS = (b"/cockroach/nodes", b"/etcd/nodes")
SET_DATA, CLOSE_SESSION = 5, -11
# Session, the client's counter, zxid, time and type.
HEADER = struct.Struct(">qiqqi")


def buffer(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def read(file: BinaryIO, layout: str) -> Any:
    return struct.unpack(layout, file.read(struct.calcsize(layout)))[0]


def read_buffer(file: BinaryIO) -> bytes:
    return file.read(max(read(file, ">i"), 0))


def by_zxid(directory: Path, kind: str) -> "dict[int, Path]":
    return {
        int(path.suffix[1:], 16): path
        for path in directory.glob(kind + ".?*")
        if path.name.rstrip("0123456789abcdef") == kind + "."
    }


def is_sealed(snapshot: Path) -> bool:
    with snapshot.open("rb") as file:
        file.seek(max(snapshot.stat().st_size - 5, 0))
        return file.read() == buffer(b"/")


def is_intact(snapshot: Path) -> bool:
    length, checksum = snapshot.stat().st_size - 13, 1
    with snapshot.open("rb") as file:
        while file.tell() < length:
            checksum = zlib.adler32(file.read(min(length - file.tell(), 1 << 20)), checksum)
        return file.read() == struct.pack(">q", checksum) + buffer(b"/")


def sessions_in(snapshot: Path) -> "set[int]":
    """Also the owners of ephemeral nodes that have outlived their session."""
    with snapshot.open("rb") as file:
        sessions = {read(file, ">q4x") for _ in range(read(file, ">16xi"))}
        for _ in range(read(file, ">i")):
            # An ACL: its number, then permissions, scheme and ID of each entry.
            for _ in range(read(file, ">8xi")):
                file.seek(4, os.SEEK_CUR)
                read_buffer(file)
                read_buffer(file)
        paths = {b""}
        for path in iter(lambda: read_buffer(file), b"/"):
            if path.rpartition(b"/")[0] not in paths:
                raise ValueError("a node has no parent")
            paths.add(path)
            read_buffer(file)
            sessions.add(read(file, ">52xq8x"))  # ephemeralOwner
        if file.read(13)[8:] != buffer(b"/"):
            raise ValueError("no checksum follows the tree")
    return sessions


def headers_in(log: Path) -> "Iterator[tuple[int, ...]]":
    """A log ends at the zeros of its preallocation, or at a partial record."""
    with log.open("rb") as file:
        if not file.read(16).startswith(b"ZKLG"):
            return
        while True:
            try:
                checksum, record = read(file, ">q"), read_buffer(file)
            except struct.error:
                return
            if not record or file.read(1) != b"B":
                return
            if zlib.adler32(record) != checksum:
                sys.exit(f"{log.name} has a checksum mismatch")
            yield HEADER.unpack_from(record)


def replay(snapshots: "dict[int, Path]", logs: "dict[int, Path]") -> "tuple[int, set[int]]":
    """The last zxid and the open sessions. ZooKeeper 3.4 may not have taken a snapshot yet."""
    start, sessions = 0, set()
    for zxid in sorted(snapshots, reverse=True):
        if is_intact(snapshots[zxid]):
            # ZooKeeper also skips a snapshot with a valid checksum but a broken tree.
            with suppress(struct.error, ValueError):
                start, sessions = zxid, sessions_in(snapshots[zxid])
                break
    else:
        if any(map(is_sealed, snapshots.values())):
            sys.exit("none of ZooKeeper's snapshots can be loaded")
    first, last = max((name for name in logs if name <= start), default=0), start
    for name in sorted(name for name in logs if name >= first):
        for session, _, zxid, _, kind in headers_in(logs[name]):
            if zxid <= start:
                continue
            last = max(last, zxid)
            if kind == CLOSE_SESSION:
                sessions.discard(session)
            else:
                sessions.add(session)
    return last, sessions - {0}


def detach(directory: Path, arguments: "list[str]") -> None:
    snapshots, logs = directory / "snapshot/version-2", directory / "transactions/version-2"
    last, sessions = replay(by_zxid(snapshots, "snapshot"), by_zxid(logs, "log"))
    if not arguments:
        print(last)
        return
    if not last and not sessions:
        return
    changes = [(session, CLOSE_SESSION, b"") for session in sorted(sessions)]
    # A replay skips a node that this release lacks. DC/OS does not read the version.
    masters = [one for one in arguments if not one.startswith("/")]
    for path in MEMBER_LISTS:
        members = json.dumps({"nodes": [] if path.decode() in arguments else masters}).encode()
        changes.append((0, SET_DATA, buffer(path) + buffer(members) + struct.pack(">i", 1)))
    # If a log of this name exists, it holds no complete transaction.
    with (logs / f"log.{last + 1:x}").open("wb") as file:
        file.write(struct.pack(">4siq", b"ZKLG", 2, 0))
        for zxid, (session, kind, body) in enumerate(changes, last + 1):
            record = HEADER.pack(session, 0, zxid, 0, kind) + body
            file.write(struct.pack(">q", zlib.adler32(record)) + buffer(record) + b"B")


detach(Path(sys.argv[1]), sys.argv[2:])
