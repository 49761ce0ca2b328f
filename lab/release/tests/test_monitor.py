"""Exhibitor's real timing, in virtual time."""

import contextlib
import sys
import unittest
from unittest import mock

import world

sys.path.insert(0, f"{world.RELEASE}/node")

from standin import monitor


def starts(masters: int, *states: str) -> list[float]:
    """The seconds at which ZooKeeper is started, if the polls find these states."""
    sleeps: list[float] = []
    times: list[float] = []
    clock = mock.Mock(sleep=sleeps.append, monotonic=lambda: sum(sleeps))
    with mock.patch.object(monitor, "time", clock), contextlib.suppress(StopIteration):
        monitor.run(masters, iter(states).__next__, lambda: times.append(sum(sleeps)))
    return times


class Monitor(unittest.TestCase):
    def test_the_first_poll_starts_zookeeper(self) -> None:
        self.assertEqual(starts(3, "down", *["serving"] * 5), [30])
        self.assertEqual(starts(1, "down", "down", "serving"), [2])

    def test_a_dead_server_is_restarted_at_the_next_poll(self) -> None:
        self.assertEqual(starts(3, "down", "serving", "down", "serving"), [30, 90])

    def test_without_a_quorum_it_is_restarted_every_minute(self) -> None:
        self.assertEqual(starts(3, "down", *["not serving"] * 5), [30, 120, 180])

    def test_a_single_master_is_restarted_after_forty_seconds(self) -> None:
        self.assertEqual(starts(1, "down", *["not serving"] * 25), [2, 46])
