"""A small HTTP server and client: http.server and http.client cost four times as long to import,
which a node on emulated hardware pays for each of its programs."""

import contextlib
import json
import os
import socket
import threading

LIMIT = 16 << 20  # bytes of a request or an answer
FORWARD_SECONDS = 15
REASONS = {200: "OK", 201: "Created", 202: "Accepted", 204: "No Content", 302: "Found",
           307: "Temporary Redirect", 400: "Bad Request", 401: "Unauthorized", 404: "Not Found",
           409: "Conflict", 410: "Gone", 422: "Unprocessable Entity", 500: "Internal Server Error",
           501: "Not Implemented", 502: "Bad Gateway", 503: "Service Unavailable"}


class Message:
    """A request (method, path) or an answer (status), with headers in lower case and a body.

    An answer with `then` keeps the connection: then is called with it and its stream.
    """

    def __init__(self, status=200, body=b"", kind="text/plain", headers=None, method="", path="",
                 then=None):
        self.status, self.method, self.path, self.then = status, method, path, then
        self.body = body.encode() if isinstance(body, str) else body
        self.headers = {"content-type": kind} | (headers or {})

    def json(self):
        return json.loads(self.body)

    def query(self):
        """The parameters behind the question mark: {name: [value, ...]}."""
        found = {}
        for pair in self.path.partition("?")[2].split("&"):
            name, _, value = pair.partition("=")
            if name:
                found.setdefault(unquoted(name), []).append(unquoted(value))
        return found


def unquoted(text):
    """A part of a URL without its percent signs."""
    first, *others = text.replace("+", " ").encode().split(b"%")
    return b"".join([first,
                     *(bytes.fromhex(part[:2].decode()) + part[2:] for part in others)]).decode()


def json_answer(value, status=200):
    return Message(status, json.dumps(value), "application/json")


NOT_FOUND = Message(404, "not found\n")


def by_path(table):
    """A handler that looks the path up in {path: function of the request, without its query}."""
    def handler(request):
        function = table.get(request.path.partition("?")[0])
        return function(request) if function else NOT_FOUND
    return handler


def read_message(stream):
    """The first line's three words, headers and body of a message; None at the stream's end."""
    first = stream.readline(8192).decode("latin-1").split(None, 2)
    if len(first) < 2:
        return None
    headers = {}
    while line := stream.readline(8192).decode("latin-1").strip():
        name, _, value = line.partition(":")
        headers[name.strip().lower()] = value.strip()
    size = headers.get("content-length")
    # Without a length an answer ends with the connection; a request then has no body.
    if headers.get("transfer-encoding") == "chunked":
        body = b""  # left in the stream: Mesos's event streams never end
    elif size is None:
        body = stream.read(LIMIT) if first[0].startswith("HTTP/") else b""
    else:
        body = stream.read(min(int(size), LIMIT))
    return first, headers, body


def answer_one(connection, handler):
    with connection:
        try:
            connection.settimeout(20)
            stream = connection.makefile("rb")
            parsed = read_message(stream)
            if parsed is None:
                return
            (method, path, *_), headers, body = parsed
            try:
                answer = handler(Message(method=method, path=path, headers=headers, body=body))
            except Exception as error:  # a fault of one request must not end the program
                print(f"{method} {path}: {error!r}", flush=True)
                answer = Message(500, f"{error!r}\n")
            head = f"HTTP/1.1 {answer.status} {REASONS.get(answer.status, 'Unknown')}\r\n"
            fields = answer.headers | {"content-length": len(answer.body), "connection": "close"}
            if "transfer-encoding" in fields:
                del fields["content-length"]
            head += "".join(f"{name.title()}: {value}\r\n" for name, value in fields.items())
            body = b"" if method == "HEAD" else answer.body
            connection.sendall(head.encode("latin-1") + b"\r\n" + body)
            if answer.then:
                answer.then(connection, stream)
        except (OSError, ValueError):
            pass  # the other side went away or spoke no HTTP


def listen(address, port):
    """A listening socket; '' is every address."""
    server = socket.socket()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind((address, port))
    server.listen(64)
    return server


def accept_forever(server, handler, wrap=None):
    """Answers each connection in a thread; the program ends when it can no longer accept."""
    def answer(connection):
        try:
            secured = wrap(connection) if wrap else connection
        except OSError:
            connection.close()
            return
        answer_one(secured, handler)

    try:
        while True:
            connection, _ = server.accept()
            threading.Thread(target=answer, args=(connection,), daemon=True).start()
    except OSError as error:
        print(f"accept: {error}", flush=True)
        os._exit(1)


def serve(handler, port, address="", wrap=None):
    """Listens now and answers in the background."""
    server = listen(address, port)
    threading.Thread(target=accept_forever, args=(server, handler, wrap), daemon=True).start()


def serve_forever(handler, port, address=""):
    accept_forever(listen(address, port), handler)


def ask(connection, path, method, body, headers):
    """Sends a request and reads the answer; OSError when there is none."""
    fields = headers | {"content-length": len(body), "connection": "close"}
    head = f"{method} {path} HTTP/1.0\r\n" + "".join(
        f"{name.title()}: {value}\r\n" for name, value in fields.items())
    connection.sendall(head.encode("latin-1") + b"\r\n" + body)
    stream = connection.makefile("rb")
    parsed = read_message(stream)
    if parsed is None:
        raise OSError("the connection was closed")
    (_, status, *_), headers, answer = parsed
    return Message(int(status), answer, headers=headers), stream


def request(host, port, path, method="GET", value=None, timeout=3, connect_timeout=None,
            headers=None):
    """The answer of a server as a Message; OSError when it cannot be reached or does not answer."""
    body = b"" if value is None else json.dumps(value).encode()
    with socket.create_connection((host, port), connect_timeout or timeout) as connection:
        connection.settimeout(timeout)
        fields = {"host": f"{host}:{port}", "content-type": "application/json"}
        return ask(connection, path, method, body, fields | (headers or {}))[0]


def relay(upstream, events, client):
    """Copies a chunked response to the client until either side closes."""
    def hang_up():
        with contextlib.suppress(OSError):
            client.recv(1)
        with contextlib.suppress(OSError):
            upstream.shutdown(socket.SHUT_RDWR)

    with upstream, events:
        client.settimeout(None)
        threading.Thread(target=hang_up, daemon=True).start()
        while data := events.read1():
            client.sendall(data)
        client.shutdown(socket.SHUT_RDWR)


def forward(incoming, host, port, path=None):
    """What another server answers to the same request."""
    passed = {name: value for name, value in incoming.headers.items()
              if name in ("accept", "authorization", "content-type", "host", "mesos-stream-id",
                          "via")}
    try:
        with socket.create_connection((host, port), FORWARD_SECONDS) as connection:
            answer, stream = ask(connection, path or incoming.path, incoming.method, incoming.body,
                                 passed)
            if "transfer-encoding" in answer.headers:
                connection.settimeout(None)
                upstream = connection.dup()
                answer.then = lambda client, _: relay(upstream, stream, client)
    except OSError as error:
        return Message(502, f"{host}:{port}: {error}\n")
    kept = {name: value for name, value in answer.headers.items()
            if name in ("content-type", "location", "mesos-stream-id", "transfer-encoding")}
    return Message(answer.status, answer.body, headers=kept, then=answer.then)
