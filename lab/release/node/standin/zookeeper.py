"""ZooKeeper from a client's side: four-letter words, a session, elections, stored values.

The session is our own: kazoo takes 0.12 s of processor time and 10 MB in each program, and a node
on emulated hardware starts five of them.
"""

import json
import os
import select
import socket
import struct
import sys
import threading
import time

from . import node

PORT = 2181
FIRST_SECONDS = 120  # for the first connection
CONNECT_SECONDS, RETRY_SECONDS = 5, 1

# Of ZooKeeper's protocol: kinds of requests, flags of a node, codes of errors.
CREATE, GET, SET, CHILDREN, PING, CLOSE = 1, 4, 5, 8, 11, -11
EPHEMERAL, SEQUENCE = 1, 2
NO_NODE, NODE_EXISTS = -101, -110
EVENT, PONG = -1, -2  # in the place of a request's number


def session_seconds():
    """Marathon's zk_session_timeout is 10 s, which DC/OS keeps. Emulated servers need 30 s when
    everything starts at once."""
    return 10 if node.has_real_timing() else 30


def four_letters(host, word, timeout=3):
    """The server's answer to a word such as srvr; OSError if it cannot be asked."""
    with socket.create_connection((host, PORT), timeout) as connection:
        connection.sendall(word.encode())
        chunks = []
        while chunk := connection.recv(65536):
            chunks.append(chunk)
    return b"".join(chunks).decode("utf-8", "replace")


def mode(answer):
    """leader, follower or standalone from an answer to srvr; None when it does not serve."""
    for line in answer.splitlines():
        if line.startswith("Mode: "):
            return line[6:]
    return None


def field(data):
    """Bytes as the protocol has them: behind their length."""
    return struct.pack(">i", len(data)) + data


NEW = bytes(8) + field(bytes(16))  # the number and password of no session yet


def receive(connection, size):
    """Exactly so many bytes; OSError when the other side closes before."""
    data = b""
    while len(data) < size:
        chunk = connection.recv(size - len(data))
        if not chunk:
            raise OSError("closed")
        data += chunk
    return data


def receive_frame(connection):
    size, = struct.unpack(">i", receive(connection, 4))
    return receive(connection, size)


class Session:
    """A session with the ensemble over any server that answers, kept when one of them goes.

    Who has no seat in an election only looks on, and begins another session when this one is lost.
    """

    def __init__(self, masters, seat=True, broken=lambda reason: None):
        turn = os.getpid() % len(masters)  # not everybody at the same server
        self._hosts = masters[turn:] + masters[:turn]
        self._seat, self._broken = seat, broken
        self._seconds = session_seconds()
        self._identity = NEW
        self._heard = time.monotonic()
        self._given_up = self._heard + FIRST_SECONDS  # unless a server has taken us by then
        self._followed = {}  # path: what looks at its children again
        self._changed = threading.Condition()  # guards what follows
        self._connection = None
        self._number = 0
        self._requests = {}  # number: what is not answered yet
        self._answers = {}  # number: (code of the error, body)
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self):
        while True:
            for host in self._hosts:
                try:
                    with socket.create_connection((host, PORT), CONNECT_SECONDS) as connection:
                        connection.settimeout(self._seconds)
                        self._attach(connection)
                        while True:
                            self._read(connection)
                except (OSError, struct.error) as error:
                    reason = f"{host}: {error}"
                if self._connection:
                    self._broken(reason)
                    self._connection, self._given_up = None, time.monotonic() + self._seconds
                if time.monotonic() > self._given_up:
                    self._lose(reason)
            time.sleep(RETRY_SECONDS)

    def _lose(self, reason):
        """Ends the program: a leader that cannot know whether it still leads must not go on."""
        if self._seat:
            print(f"ZooKeeper session lost, exiting: {reason}", file=sys.stderr, flush=True)
            os._exit(1)
        self._identity = NEW

    def _attach(self, connection):
        """Goes on with the session on a new connection, with everything that was not answered."""
        hello = struct.pack(">iqi", 0, 0, self._seconds * 1000) + self._identity + b"\0"
        connection.sendall(field(hello))
        answer = receive_frame(connection)
        again = self._identity != NEW
        self._identity = answer[8:36]  # the session's number and its password
        if self._identity == NEW:
            self._lose("it has expired")
            raise OSError("the session has expired")
        self._heard = time.monotonic()
        with self._changed:
            self._connection = connection
            for request in self._requests.values():
                # Nobody knows whether it was done, and twice is once too often.
                if again and request[4:8] == struct.pack(">i", CREATE) and request[-1] & SEQUENCE:
                    self._lose("it broke while a seat was taken")
                connection.sendall(field(request))
        for look in list(self._followed.values()):
            threading.Thread(target=look, daemon=True).start()

    def _read(self, connection):
        """Takes one answer or event; keeps the session alive while there is none."""
        if not select.select([connection], [], [], self._seconds / 3)[0]:
            if time.monotonic() - self._heard > self._seconds * 2 / 3:
                raise OSError("silent")
            with self._changed:
                connection.sendall(field(struct.pack(">ii", PONG, PING)))
            return
        frame = receive_frame(connection)
        self._heard = time.monotonic()
        number, _, code = struct.unpack_from(">iqi", frame)
        if number == EVENT:
            path = frame[28:].decode()
            if path in self._followed:
                threading.Thread(target=self._followed[path], daemon=True).start()
        elif number != PONG:
            with self._changed:
                self._requests.pop(number, None)
                self._answers[number] = code, frame[16:]
                self._changed.notify_all()

    def _call(self, kind, path, rest=b"", known=()):
        """The code and the body of the answer; OSError for an error that is not among the known."""
        with self._changed:
            self._number += 1
            number = self._number
            request = struct.pack(">ii", number, kind) + field(path.encode()) + rest
            self._requests[number] = request
            try:
                if self._connection:
                    self._connection.sendall(field(request))
            except OSError:
                pass  # it goes over the next connection
            while number not in self._answers:
                self._changed.wait()
            code, body = self._answers.pop(number)
        if code and code not in known:
            raise OSError(f"ZooKeeper: {path}: error {code}")
        return code, body

    def create(self, path, data=b"", flags=0):
        """Makes a node, which may be there already, and gives its name."""
        anybody = struct.pack(">ii", 1, 31) + field(b"world") + field(b"anyone")
        code, body = self._call(CREATE, path, field(data) + anybody + struct.pack(">i", flags),
                                known=(NODE_EXISTS,))
        return path if code else body[4:].decode()

    def ensure(self, path):
        """Makes a node and those above it."""
        for end in [place for place, letter in enumerate(path) if letter == "/"][1:] + [None]:
            self.create(path[:end])

    def get(self, path):
        """The data of a node; None when it is not there."""
        code, body = self._call(GET, path, b"\0", known=(NO_NODE,))
        return None if code else body[4:4 + max(0, struct.unpack_from(">i", body)[0])]

    def set(self, path, data):
        self._call(SET, path, field(data) + struct.pack(">i", -1))

    def close(self):
        """Ends the session, so that its ephemeral nodes go now and not when it expires."""
        with self._changed:
            if self._connection:
                self._connection.sendall(field(struct.pack(">ii", 0, CLOSE)))

    def follow(self, path, take):
        """Calls take with the names of the node's children, now and after each change."""
        turn = threading.Lock()

        def look():
            with turn:
                body, names = self._call(CHILDREN, path, b"\1")[1], []
                for _ in range(struct.unpack_from(">i", body)[0]):
                    size, = struct.unpack_from(">i", body, 4)
                    names.append(body[8:8 + size].decode())
                    body = body[4 + size:]
                take(names)

        self._followed[path] = look
        look()


class Election:
    """A seat in an election as Mesos holds it: ephemeral nodes in sequence, the lowest one leads.

    Without data it only looks on. changed is called after each change of the two that follow.
    """

    def __init__(self, session, directory, prefix, data=None, changed=lambda: None, mark=""):
        self.leader = None  # data of the leading node, bytes
        self.elected = False
        self._session, self._directory, self._prefix = session, directory, prefix
        self._changed = changed
        self._own = None
        session.ensure(directory)
        if data is not None:
            created = session.create(f"{directory}/{mark}{prefix}", data, EPHEMERAL | SEQUENCE)
            self._own = created.rpartition("/")[2]
        session.follow(directory, self._look)

    def _look(self, children):
        names = sorted((name for name in children if self._prefix in name),
                       key=lambda name: name.rpartition(self._prefix)[2])
        leader = self._session.get(f"{self._directory}/{names[0]}") if names else None
        if names and leader is None:
            return  # gone meanwhile: the next change is under way
        before = self.leader, self.elected
        self.leader, self.elected = leader, bool(names) and names[0] == self._own
        if leader != before[0]:
            print(f"{self._directory}: leader is now {leader!r}", file=sys.stderr, flush=True)
        if (self.leader, self.elected) != before:
            self._changed()


class Stored:
    """A value that the next leader finds again, as JSON in one node."""

    def __init__(self, session, path, first):
        self._session, self._path = session, path
        session.ensure(path)
        data = session.get(path)
        self.value = json.loads(data) if data else first

    def save(self):
        self._session.set(self._path, json.dumps(self.value).encode())
