"""Waits for what the kernel does in the background."""

import time
from collections.abc import Callable

TIMEOUT_SECONDS = 60


def wait_until(condition: Callable[[], bool], failure: str) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"{failure} after {TIMEOUT_SECONDS} s")
        time.sleep(0.01)
