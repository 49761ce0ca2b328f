"""The Marathon app. For each request it stores a unique line, and returns all that it has."""

import json
import os
import re
import socket
import uuid

# What the app has reported must survive a power cut, with the directories above it.
os.system("touch data/log && sync --file-system data/log")
with socket.create_server(("", int(os.environ["PORT0"]))) as server:
    while True:
        try:
            with server.accept()[0] as client, open("data/log", "a+") as log:
                client.recv(4096)
                # A power cut can leave zeros in the place of a line that was never reported.
                print(f"\n{uuid.uuid4()}", file=log, flush=True)
                os.fsync(log)
                log.seek(0)
                volume = os.path.basename(os.path.realpath("data"))
                body = json.dumps(
                    {"volume": volume, "lines": re.findall("[-0-9a-f]{36}", log.read())}
                )
                client.sendall(f"HTTP/1.0 200 OK\r\n\r\n{body}".encode())
        except ConnectionError:
            continue
