"""A subscription to the v1 scheduler HTTP API of the leading Mesos master.

Protocol: docs/scheduler-http-api.md in Apache Mesos. It uses plain sockets because importing
http.client is slow on an emulated node.
"""

import contextlib
import json
import queue
import socket
import threading
from collections.abc import Callable, Iterator
from io import BufferedReader
from typing import Any, NoReturn

from .. import mesos, node, web, zookeeper

Json = dict[str, Any]

PATH = "/api/v1/scheduler"
# Five missed heartbeats. A shorter timeout could abandon a first SUBSCRIBE that a slow master then
# accepts, which would leave a second framework of the same name.
TIMEOUT_SECONDS = 75
RETRY_SECONDS = 2


def read_records(stream: BufferedReader) -> Iterator[Json]:
    """Decodes RecordIO in a chunked HTTP body. Records need not align with chunks."""
    buffer = b""
    while size := int(stream.readline().strip() or b"0", 16):
        buffer += stream.read(size)
        stream.readline()
        while True:
            length, newline, rest = buffer.partition(b"\n")
            if not newline or len(rest) < int(length):
                break
            yield json.loads(rest[: int(length)])
            buffer = rest[int(length) :]


class Subscription:
    """One event stream and the calls that belong to it."""

    def __init__(self, master: str) -> None:
        self._address = master, mesos.MASTER_PORT
        self._headers = {"host": master, "content-type": "application/json"}
        self._socket = socket.create_connection(self._address, TIMEOUT_SECONDS)
        self._calls: queue.SimpleQueue[Json | None] = queue.SimpleQueue()

    def events(self, framework_info: Json) -> Iterator[Json]:
        """Subscribes and yields events until the stream ends. Raises OSError if it is refused."""
        call: Json = {"type": "SUBSCRIBE", "subscribe": {"framework_info": framework_info}}
        if "id" in framework_info:
            call["framework_id"] = framework_info["id"]
        body = json.dumps(call)
        fields = self._headers | {"accept": "application/json", "content-length": str(len(body))}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        with self._socket, self._socket.makefile("rb") as stream:
            self._socket.sendall(f"POST {PATH} HTTP/1.1\r\n{head}\r\n{body}".encode())
            status = stream.readline().decode().strip()
            headers = {}
            while line := stream.readline().decode().strip():
                name, _, value = line.partition(":")
                headers[name.lower()] = value.strip()
            if "mesos-stream-id" not in headers:
                reason = stream.read(int(headers.get("content-length", 0))).decode()
                raise OSError(f"SUBSCRIBE failed: {status} {reason}")
            self._headers["mesos-stream-id"] = headers["mesos-stream-id"]
            threading.Thread(target=self._post_calls, daemon=True).start()
            yield from read_records(stream)

    def send(self, call: Json) -> None:
        """Queues a call. Calls are posted in order, and a failed one ends the subscription."""
        self._calls.put(call)

    def close(self) -> None:
        self._calls.put(None)
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    def _post_calls(self) -> None:
        while call := self._calls.get():
            try:
                with socket.create_connection(self._address, TIMEOUT_SECONDS) as connection:
                    body = json.dumps(call).encode()
                    response, _ = web.ask(connection, PATH, "POST", body, self._headers)
                if response.status not in (200, 202):
                    raise OSError(f"{response.status} {response.body.decode()}")
            except OSError as error:
                node.log(f"{call['type']} failed: {error}")
                self.close()
                return


class Driver:
    """Stays subscribed to whichever master ZooKeeper names as the leader."""

    def __init__(self, session: zookeeper.Session) -> None:
        self._subscription: Subscription | None = None
        self._leader_changed = threading.Event()
        self._masters = zookeeper.Election(session, *mesos.ELECTION, changed=self._disconnect)

    def send(self, call: Json) -> None:
        """Drops the call while disconnected: the scheduler reconciles after it resubscribes."""
        if subscription := self._subscription:
            subscription.send(call)

    def run(self, framework_info: Callable[[], Json], handle: Callable[[Json], None]) -> NoReturn:
        last_error = ""
        while True:
            self._leader_changed.clear()
            if master := mesos.leader(self._masters):
                try:
                    self._subscribe(master, framework_info(), handle)
                except (OSError, ValueError) as error:
                    if str(error) != last_error:
                        node.log(f"Mesos master {master}: {error}")
                    last_error = str(error)
            self._leader_changed.wait(RETRY_SECONDS)

    def _subscribe(self, master: str, info: Json, handle: Callable[[Json], None]) -> None:
        self._subscription = subscription = Subscription(master)
        try:
            if not self._leader_changed.is_set():
                for event in subscription.events(info):
                    handle(event)
        finally:
            self._subscription = None
            subscription.close()

    def _disconnect(self) -> None:
        self._leader_changed.set()
        if subscription := self._subscription:
            subscription.close()
