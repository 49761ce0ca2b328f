"""Splits the critical path of one run in dcosforge's journal into the nodes' work and its own.

Run as a program, it prints the path of each run in the journal that is its argument.
"""

import json
import sys
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

Event = dict[str, Any]

# These steps only verify. The health check is one too, from when the cluster is healthy.
CHECKS = {"ip-detect", "reach-peers", "fetch", "verify-served", "preflight", "quorum-guard"}
GATE_PROGRESS = "consecutive checks passed"


@dataclass
class Step:
    """Times are in seconds since the run began."""

    name: str
    kind: str
    started: float
    after: list[str]
    ended: float = 0
    idle: float = 0
    progress: list[tuple[float, str]] = field(default_factory=list)

    def check_seconds(self) -> float:
        """How long it verified what was already true."""
        if self.kind in CHECKS or (self.kind == "health" and not self.progress):
            return self.ended - self.started
        if self.kind != "quorum":
            return 0
        # From the first good round of the series that opened the gate.
        first = self.ended
        for time, detail in reversed(self.progress):
            if GATE_PROGRESS not in detail:
                break
            first = time
        return self.ended - first


def read_steps(events: list[Event]) -> dict[str, Step]:
    steps: dict[str, Step] = {}
    for event in events:
        if "step" not in event:
            continue
        name = " ".join(filter(None, [event["step"], event.get("node")]))
        time = event["elapsed_ms"] / 1000
        if event["event"] == "step-started":
            steps.setdefault(name, Step(name, event["step"], time, event.get("after", [])))
        elif event["event"] == "step-progress":
            steps[name].progress.append((time, event["detail"]))
        elif event["event"] == "step-finished" and name in steps:
            steps[name].ended = time
            steps[name].idle = event.get("idle_ms", 0) / 1000
    return steps


def critical_path(events: list[Event]) -> list[Step]:
    """From the step that ended last, back through the one that each waited for last."""
    steps = read_steps(events)
    path: list[Step] = []
    candidates = list(steps.values())
    while candidates:
        path.insert(0, max(candidates, key=lambda step: step.ended))
        candidates = [steps[name] for name in path[0].after if name in steps]
    return path


def own_seconds(events: list[Event], wall: float) -> Counter[str]:
    """Planning is all before and after the steps, slots the waits for a limit of `parallel`, and
    idle the pause before each poll that succeeded.
    """
    path = critical_path(events)
    first = min(step.started for step in read_steps(events).values())
    ready = [first] + [step.ended for step in path]
    seconds = {
        "planning": wall - (path[-1].ended - first),
        "slots": sum(step.started - time for step, time in zip(path, ready, strict=False)),
        "checks": sum(step.check_seconds() for step in path),
        "idle": sum(step.idle for step in path),
    }
    return Counter(seconds)


def runs(journal: str) -> list[list[Event]]:
    found: list[list[Event]] = []
    for event in map(json.loads, journal.splitlines()):
        if event["event"] == "run-started":
            found.append([])
        found[-1].append(event)
    return found


def main() -> None:
    with open(sys.argv[1]) as file:
        journal = file.read()
    for events in runs(journal):
        total = events[-1]["elapsed_ms"] / 1000
        own = ", ".join(f"{part} {time:.1f}" for part, time in own_seconds(events, total).items())
        print(f"{events[0]['command']}: {total:.1f} s; {own}")
        for step in critical_path(events):
            print(f"  {step.started:6.1f} {step.ended - step.started:6.1f}  {step.name}")


if __name__ == "__main__":
    main()
