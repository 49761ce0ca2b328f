"""Makes a running ZooKeeper save the data in its memory: ADDRESS SNAPSHOT-DIRECTORY

ZooKeeper 3.4 has no command for that. It starts a new log and takes a snapshot only after between
snapCount / 2 and snapCount transactions, so this writes to an ephemeral node until then. It waits
for two snapshots, because the first may lack the last transactions of the log that it ends.

Runs on DC/OS's Python 3.6. Source: apache/zookeeper, zookeeper.jute and SyncRequestProcessor.
"""

import socket
import struct
import sys
from pathlib import Path

CREATE, SET_DATA, CLOSE_SESSION = 1, 5, -11
EPHEMERAL, ALL_PERMISSIONS, ANY_VERSION = 1, 31, -1
SESSION_MILLISECONDS = 30000
# Four times the default snapCount: a server skips a snapshot while it still writes the last one.
WRITE_LIMIT = 400000
BATCH = 200


def buffer(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


class Session:
    def __init__(self, address: str) -> None:
        self.server = socket.create_connection((address, 2181), SESSION_MILLISECONDS / 1000)
        self.replies = self.server.makefile("rb")
        request = struct.pack(">iqiq", 0, 0, SESSION_MILLISECONDS, 0) + buffer(bytes(16))
        self.server.sendall(buffer(request))
        self.id = self.reply()[8:16].hex()

    def reply(self) -> bytes:
        length = int.from_bytes(self.replies.read(4), "big")
        if not 16 <= length <= 1024:
            sys.exit("ZooKeeper closed the connection")
        return self.replies.read(length)

    def call(self, kind: int, body: bytes, times: int = 1) -> None:
        self.server.sendall(buffer(struct.pack(">ii", 1, kind) + body) * times)
        for _ in range(times):
            (error,) = struct.unpack_from(">i", self.reply(), 12)
            if error:
                sys.exit(f"ZooKeeper refused a write with error {error}")


def is_sealed(snapshot: Path) -> bool:
    with snapshot.open("rb") as file:
        file.seek(max(snapshot.stat().st_size - 5, 0))
        return file.read() == buffer(b"/")


def main() -> None:
    directory = Path(sys.argv[2])
    old = set(directory.glob("snapshot.*"))
    session = Session(sys.argv[1])
    path = buffer(f"/dcosforge-{session.id}".encode())
    acl = struct.pack(">ii", 1, ALL_PERMISSIONS) + buffer(b"world") + buffer(b"anyone")
    session.call(CREATE, path + buffer(b"") + acl + struct.pack(">i", EPHEMERAL))
    for _ in range(WRITE_LIMIT // BATCH):
        session.call(SET_DATA, path + buffer(b"") + struct.pack(">i", ANY_VERSION), BATCH)
        if sum(map(is_sealed, set(directory.glob("snapshot.*")) - old)) >= 2:
            session.call(CLOSE_SESSION, b"")
            return
    sys.exit(f"ZooKeeper did not take two snapshots within {WRITE_LIMIT} transactions")


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        sys.exit(f"cannot make ZooKeeper take a snapshot: {error}")
