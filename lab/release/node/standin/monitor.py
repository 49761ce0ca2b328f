"""Supervises ZooKeeper with Exhibitor's real timing.

Source: dcos/exhibitor, MonitorRunningInstance.java in exhibitor-core's package `state`.
"""

import os
import time
from collections.abc import Callable
from typing import NoReturn

from . import node

SWITCH = "/etc/standin.real-timing"  # gives the small release's Exhibitor this timing, too
# check-ms in dcos/dcos, packages/exhibitor/extra/start_exhibitor.py
POLL_SECONDS, SINGLE_POLL_SECONDS = 30, 2
ANSWER_SECONDS = 16  # with the poll, a hung ZooKeeper lives for up to 46 s
STUCK_SECONDS = 40  # twice the tickTime and initLimit of that script


def is_enabled() -> bool:
    return node.has_real_timing() or os.path.exists(SWITCH)


def run(masters: int, poll: Callable[[], str], restart: Callable[[], None]) -> NoReturn:
    """`poll` publishes and returns the state, which a restart leaves as it is until the next."""
    before, since = "latent", time.monotonic()
    while True:
        time.sleep(POLL_SECONDS if masters > 1 else SINGLE_POLL_SECONDS)
        state, now = poll(), time.monotonic()
        if state != before:
            before, since, is_due = state, now, state == "down"
        else:
            is_due = state != "serving" and now - since > STUCK_SECONDS
        if is_due:
            restart()
            since = now
