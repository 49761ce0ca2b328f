"""dcos-telegraf: its metrics port, and the socket that a Mesos agent tests for."""

import contextlib
import os
import signal
import socket
import sys

from . import simple

STATSD_SOCKET = "/run/dcos/telegraf/dcos_statsd.sock"


def main() -> None:
    """The socket is Telegraf's own, not systemd's: a stop removes it, and a kill leaves it."""
    os.makedirs(os.path.dirname(STATSD_SOCKET), exist_ok=True)
    with contextlib.suppress(FileNotFoundError):
        os.remove(STATSD_SOCKET)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(STATSD_SOCKET)
        try:
            simple.main("metrics")
        finally:
            os.remove(STATSD_SOCKET)
