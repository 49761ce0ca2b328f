"""The pauses between a scheduler's calls to revive and suppress offers, in virtual time."""

import sys
import unittest

import world

sys.path.insert(0, f"{world.RELEASE}/node")

from standin.frameworks.revival import Revival


def calls(revival: Revival, demands: dict[int, list[str]]) -> dict[int, str]:
    """By second. `demands` has the seconds at which the demand changes."""
    made, demand = {}, []
    for second in range(100, 200):
        demand = demands.get(second, demand)
        if call := revival.call(demand, second):
            made[second] = call
    return made


class Pauses(unittest.TestCase):
    def test_only_revivals_wait_up_to_1_7(self) -> None:
        made = calls(Revival((1, 7), True), {100: ["a"], 101: [], 102: ["b"]})
        self.assertEqual(made, {100: "REVIVE", 101: "SUPPRESS", 105: "REVIVE"})

    def test_both_calls_wait_long_in_1_8(self) -> None:
        made = calls(Revival((1, 8), True), {100: ["a"], 101: [], 131: ["b"]})
        self.assertEqual(made, {100: "REVIVE", 130: "SUPPRESS", 160: "REVIVE"})

    def test_the_third_change_of_instances_waits_from_1_9_on(self) -> None:
        for changes, second in ((2, 100), (3, 105), (9, 105)):
            revival = Revival((1, 9), True)
            revival.changes = changes
            self.assertEqual(calls(revival, {100: ["a"]}), {second: "REVIVE"})

    def test_a_demand_that_returns_during_a_pause_is_revived(self) -> None:
        made = calls(Revival((1, 8), False), {100: ["a"], 101: [], 102: ["a"]})
        self.assertEqual(made, {100: "REVIVE", 105: "REVIVE"})
