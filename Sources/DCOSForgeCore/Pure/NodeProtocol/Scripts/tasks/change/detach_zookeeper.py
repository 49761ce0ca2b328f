"""Detaches ZooKeeper's data from the cluster that wrote them: DIRECTORY MASTER... [LIST]...

Each member LIST is emptied, so that its database is founded anew. With DIRECTORY alone, this only
prints the last zxid. With `DIRECTORY --unknown`, it only prints those of the persistent volumes on
standard input whose UUID is in none of the znodes that a server would load.

Ephemeral nodes hold the addresses of the leaders and of Mesos's log replicas, and a server serves
them until their sessions time out. This adds a transaction log that closes every session and sets
the member lists; a server replays it before it accepts a client. Servers compare only zxids, so
the log must be the same on every master.

Runs on DC/OS's Python 3.6. Source: apache/zookeeper, zookeeper.jute, FileSnap and FileTxnLog.
"""

import io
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
SET_DATA, CLOSE_SESSION, MULTI, ERROR = 5, -11, 14, -1
CREATIONS, DELETIONS = (1, 15, 19, 21), (2, 20)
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


def load(snapshot: Path) -> "tuple[set[int], dict[bytes, bytes]]":
    """The sessions, with those that only an ephemeral node names, and the znodes."""
    with snapshot.open("rb") as file:
        sessions = {read(file, ">q4x") for _ in range(read(file, ">16xi"))}
        for _ in range(read(file, ">i")):
            # An ACL: its number, then permissions, scheme and ID of each entry.
            for _ in range(read(file, ">8xi")):
                file.seek(4, os.SEEK_CUR)
                read_buffer(file)
                read_buffer(file)
        znodes = {b"": b""}
        for path in iter(lambda: read_buffer(file), b"/"):
            if path.rpartition(b"/")[0] not in znodes:
                raise ValueError("a node has no parent")
            znodes[path] = read_buffer(file)
            sessions.add(read(file, ">52xq8x"))  # ephemeralOwner
        if file.read(13)[8:] != buffer(b"/"):
            raise ValueError("no checksum follows the tree")
    return sessions, znodes


def records_in(log: Path) -> "Iterator[bytes]":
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
            yield record


def apply(kind: int, fields: bytes, znodes: "dict[bytes, bytes]") -> None:
    body = io.BytesIO(fields)
    if kind == MULTI:
        parts = [(read(body, ">i"), read_buffer(body)) for _ in range(read(body, ">i"))]
        # One error cancels all operations (DataTree.processTxn).
        if ERROR not in dict(parts):
            for part, fields in parts:
                apply(part, fields, znodes)
    elif kind in DELETIONS:
        znodes.pop(read_buffer(body), None)
    elif kind in CREATIONS or kind == SET_DATA:
        path = read_buffer(body)
        znodes[path] = read_buffer(body)


def replay(
    snapshots: "dict[int, Path]", logs: "dict[int, Path]"
) -> "tuple[int, set[int], dict[bytes, bytes]]":
    """The last zxid, open sessions and znodes. ZooKeeper 3.4 may not have taken a snapshot yet."""
    start = 0
    sessions: set[int] = set()
    znodes: dict[bytes, bytes] = {}
    for zxid in sorted(snapshots, reverse=True):
        if is_intact(snapshots[zxid]):
            # ZooKeeper also skips a snapshot with a valid checksum but a broken tree.
            with suppress(struct.error, ValueError):
                start, (sessions, znodes) = zxid, load(snapshots[zxid])
                break
    else:
        if any(map(is_sealed, snapshots.values())):
            sys.exit("none of ZooKeeper's snapshots can be loaded")
    first, last = max((name for name in logs if name <= start), default=0), start
    for name in sorted(name for name in logs if name >= first):
        for record in records_in(logs[name]):
            session, _, zxid, _, kind = HEADER.unpack_from(record)
            if zxid <= start:
                continue
            last = max(last, zxid)
            apply(kind, record[HEADER.size :], znodes)
            if kind == CLOSE_SESSION:
                sessions.discard(session)
            else:
                sessions.add(session)
    return last, sessions - {0}, znodes


def print_unknown_volumes(content: bytes) -> None:
    """Marathon's IDs are APP#PATH#UUID, and those of dcos-commons a bare UUID."""
    for volume in sys.stdin.buffer.read().splitlines():
        if volume.rpartition(b"#")[2] not in content:
            print(json.dumps({"record": "volume", "id": volume.decode()}))


def detach(directory: Path, arguments: "list[str]") -> None:
    snapshots, logs = directory / "snapshot/version-2", directory / "transactions/version-2"
    last, sessions, znodes = replay(by_zxid(snapshots, "snapshot"), by_zxid(logs, "log"))
    if arguments == ["--unknown"]:
        print_unknown_volumes(b"\0".join(znodes.values()))
        return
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
