"""The Marathon app. For each request it stores a unique line, and returns all that it has."""

import json
import os
import socket
import uuid

with socket.create_server(("", int(os.environ["PORT0"]))) as server:
    while True:
        try:
            with server.accept()[0] as client, open("data/log", "a+") as log:
                client.recv(4096)
                print(uuid.uuid4(), file=log, flush=True)
                # What the app has reported must survive a power cut, with the directories above it.
                os.system("sync --file-system data/log")
                log.seek(0)
                volume = os.path.basename(os.path.realpath("data"))
                body = json.dumps({"volume": volume, "lines": log.read().split()})
                client.sendall(f"HTTP/1.0 200 OK\r\n\r\n{body}".encode())
        except ConnectionError:
            continue
