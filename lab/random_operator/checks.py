"""The checks that need only a command's result, and the VMs before and after it."""

import signal
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from .cluster import Machines, virsh
from .process import Result

INTERRUPTED, TIMEOUT, REFUSED, INVALID, INTERNAL_ERROR = 130, 7, 8, 3, 1
# A busy host delays a signal, and a step can start while the handler runs.
DELIVERY_SECONDS, HANDLER_SECONDS = 3, 0.5
SECONDS_TO_END = 10
CLEAN_UP_STEPS = {
    "wipe": {"reactivate"},
    "snapshot create": {"delete-snapshot", "start", "reachable"},
}


class Violation(NamedTuple):
    check: str
    text: str


def signals(result: Result) -> Iterator[Violation]:
    interruption, sent = result.command.interruption, result.signal_times
    if not sent or not interruption:
        if result.code < 0 and not result.has_hung:
            yield Violation("exit", f"it died of {signal.Signals(-result.code).name}")
        return
    if interruption.signals[0] == "KILL":
        return
    heard = [e.time + HANDLER_SECONDS for e in result.events if e.name == "interrupted"]
    deadline = min([sent[0] + DELIVERY_SECONDS, *heard])
    allowed = CLEAN_UP_STEPS.get(result.command.verb, set())
    started = [e for e in result.events if e.name == "step-started" and e.attempt == 1]
    if late := [e for e in started if e.time > deadline and e.step not in allowed]:
        yield Violation("signal", f"{late[0].step} {late[0].node} started after the signal")
    if len(sent) > 1 and result.ended - sent[1] > SECONDS_TO_END:
        yield Violation("signal", f"it ran for {result.ended - sent[1]:.0f} s after two signals")
    runs = [e.name for e in result.events if e.name in ("run-started", "run-finished")]
    is_expected = (
        result.code in (INTERRUPTED, 0)
        # Outside a run a signal may have its default effect, which a shell reports as 128 + N.
        or (result.code < 0 and runs[-1:] != ["run-started"])
        or (result.code > 0 and (result.failures or result.ended - sent[0] < DELIVERY_SECONDS))
    )
    if not is_expected:
        yield Violation("signal", f"the exit code after a signal is {result.code}")


def waits(result: Result, now: Machines, nodes: set[str]) -> Iterator[Violation]:
    """Nothing disturbs the cluster while a command runs, so no wait has a reason to fail."""
    steps = [f"{e.step} {e.node}".strip() for e in result.failures if e.category == "timeout"]
    # A wait that ends early with its cause is not in vain.
    if result.has_hung or (
        (result.code == TIMEOUT or steps) and "stopped waiting" not in result.text
    ):
        off = ", ".join(sorted(nodes - now.running)) or "none"
        yield Violation("wait", f"{', '.join(steps) or 'it'} waited in vain; VMs off: {off}")


def advises_repair_of_quorum(result: Result) -> bool:
    is_quorum = {event.step for event in result.failures} == {"quorum"}
    return is_quorum and any(command.verb == "repair" for command in result.advice)


def exit_code(
    result: Result, before: Machines, now: Machines, nodes: set[str]
) -> Iterator[Violation]:
    if result.code == INTERNAL_ERROR:
        yield Violation("exit", "it reports an internal error")
    if result.code == 0:
        for untruth in _untruths(result, before, now, result.command.nodes & nodes):
            yield Violation("exit", f"the exit code is 0, but {untruth}")
    elif "The wipe is undone" in result.text and not result.signal_times:
        yield Violation("exit", f"it says that the wipe is undone, but exits with {result.code}")


def _untruths(result: Result, before: Machines, now: Machines, named: set[str]) -> Iterator[str]:
    command = result.command
    verb, old_disks = command.verb, {before.attached.get(node) for node in named}
    if verb in ("up", "repair", "start", "wipe", "undo", "snapshot restore"):
        yield from (f"{node} does not run" for node in sorted(named - now.running))
    if verb == "stop":
        yield from (f"{node} runs" for node in sorted(named & now.running))
    if verb == "wipe":
        yield from (f"{disk.name} still exists" for disk in sorted(now.disks) if disk in old_disks)
    if verb == "undo":
        yield from (f"{e.step} {e.node} has failed" for e in result.failures if not e.replans)
    if verb == "disks delete":
        for disk in sorted(now.kept):
            if command.has("--all", disk.node, disk.name):
                yield f"{disk.name} still exists"
    if verb in ("snapshot create", "snapshot delete"):
        for node in sorted(now.attached):
            has_it = command.operands[0] in virsh("snapshot-list", "--name", f"dcos-lab-{node}")
            if has_it != (verb == "snapshot create"):
                yield f"{node} {'has' if has_it else 'lacks'} the snapshot"
    if verb == "backup" and not Path(command.operands[0]).exists():
        yield "there is no archive"


def promises_health(result: Result) -> bool:
    command = result.command
    verbs = ("repair", "restore", "snapshot create", "snapshot restore")
    is_full_up = command.verb == "up" and not command.operands
    return result.code == 0 and (command.verb in verbs or is_full_up or command.has("--rejoin"))


def advice(result: Result) -> Iterator[Violation]:
    # `repair` also exits with 8 after it has done all that it can.
    has_acted = any(event.outcome == "changed" for event in result.events)
    if result.command.is_advised and result.code in (REFUSED, INVALID) and not has_acted:
        yield Violation("advice", f"the advised command is refused with exit code {result.code}")
