"""The network requests of health and readiness checks."""

import socket

from . import web


def get(host: str, port: int, path: str, timeout: float) -> web.Message:
    """Raises OSError unless an HTTP response arrives."""
    try:
        response: web.Message = web.request(host, port, "/" + path.lstrip("/"), timeout=timeout)
    except ValueError as error:
        raise OSError(f"Invalid HTTP response: {error}") from None
    return response


def failure(host: str, port: int, path: str | None, timeout: float) -> str | None:
    """Why a check fails, if it does. Without a path, it only connects."""
    try:
        if path is None:
            socket.create_connection((host, port), timeout).close()
            return None
        status = get(host, port, path, timeout).status
    except OSError as error:
        return str(error)
    return None if 200 <= status < 400 else f"{status} {web.REASONS.get(status, '')}".rstrip()
