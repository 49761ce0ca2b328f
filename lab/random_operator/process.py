"""Runs dcosforge, sends it signals, and reads what it printed and what its journal recorded."""

import json
import os
import re
import select
import shlex
import signal
import subprocess
import time
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

from .moves import NODES, Command

SECONDS_BETWEEN_SIGNALS = 1.0
# An operator who has waited this long for the running steps presses Ctrl-C again.
PATIENCE_SECONDS = 30
CONFIRMING_VERBS = {
    *("up", "repair", "wipe", "undo", "stop", "restart", "restore", "destroy", "disks delete"),
    *("snapshot create", "snapshot restore", "snapshot delete"),
}


class Loss(NamedTuple):
    kind: str
    detail: str
    nodes: frozenset[str]  # empty for a loss of the whole cluster


class Event(NamedTuple):
    time: float
    name: str
    step: str
    node: str
    outcome: str
    attempt: int
    category: str  # of its error
    replans: bool  # whether its error only has the run planned again


@dataclass
class Result:
    command: Command
    code: int = 0  # negative if a signal ended the process
    lines: list[str] = field(default_factory=list)
    events: list[Event] = field(default_factory=list)
    signal_times: list[float] = field(default_factory=list)
    began: float = field(default_factory=time.time)
    ended: float = 0
    has_hung: bool = False

    @property
    def text(self) -> str:
        return "\n".join(self.lines)

    def started(self, *steps: str) -> set[str]:
        """The nodes on which one of these steps began."""
        return {e.node for e in self.events if e.name == "step-started" and e.step in steps}

    def finished(self, *steps: str) -> set[str]:
        return {e.node for e in self.events if e.outcome == "changed" and e.step in steps}

    @property
    def failures(self) -> list[Event]:
        return [event for event in self.events if event.outcome == "failed"]

    @property
    def losses(self) -> list[Loss]:
        losses = []
        for block in re.findall(r"^Losses:\n((?:  .*\n?)+)", self.text, re.MULTILINE):
            for kind, rest in re.findall(r"^  (mark gone|power off|\w+) +(.*)", block, re.M):
                detail, _, names = rest.rpartition(": ")
                nodes = frozenset(names.split(", ")) & frozenset(NODES)
                losses.append(Loss(kind, detail if nodes else rest, nodes))
        return losses

    @property
    def advice(self) -> list[Command]:
        """The changing commands that it printed after its last step. Earlier ones are outdated."""
        steps = [at for at, line in enumerate(self.lines) if re.match(r"\[ *\d\w*\] ", line)]
        closing = "\n".join(self.lines[steps[-1] + 1 if steps else 0 :])
        found = []
        for text in re.findall(r"(?:: |`|→ |&& )dcosforge ([^;`(&\n]+)", closing):
            command = Command(tuple(shlex.split(text.rstrip(" .,"))), is_advised=True)
            has_placeholder = any(word.isupper() for word in command.words)
            is_report = command.has("--dry-run") or command.words == ("repair",)
            if command.verb in CONFIRMING_VERBS and not command.has("--yes"):
                command = Command((*command.words, "--yes"), is_advised=True)
            changes = command.verb in CONFIRMING_VERBS or command.verb in ("start", "adopt")
            # The later commands of `A && B` depend on the first.
            is_chained = f"&& dcosforge {text}" in closing
            if changes and not (has_placeholder or is_report or is_chained or command in found):
                found.append(command)
        return found


def run(command: Command, journal: Path, limit: float) -> Result:
    """Kills a process that prints nothing but progress for `limit` seconds."""
    offset = journal.stat().st_size if journal.exists() else 0
    result = Result(command)
    # A background job of a script, or one under nohup, would inherit ignored signals.
    with subprocess.Popen(
        ["env", "--default-signal=INT,TERM,HUP", "dcosforge", *command.words],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    ) as process:
        try:
            _follow(process, result, limit)
        finally:
            process.kill()
    result.code, result.ended = process.returncode, time.time()
    result.events = _read_events(journal, offset)
    return result


def _follow(process: subprocess.Popen[bytes], result: Result, limit: float) -> None:
    assert process.stdout
    output, rest, last_news = process.stdout.fileno(), b"", time.time()
    while True:
        has_exited = process.poll() is not None
        data = os.read(output, 65536) if select.select([output], [], [], 0.02)[0] else b""
        *lines, rest = (rest + data).split(b"\n")
        for line in lines:
            result.lines.append(line.decode(errors="replace"))
            if not re.search("…|waiting: |retrying in ", result.lines[-1]):
                last_news = time.time()
        if has_exited:
            if not data:
                return
        elif name := _due_signal(result):
            result.signal_times.append(time.time())
            process.send_signal(signal.Signals[f"SIG{name}"])
        elif time.time() - last_news > limit:
            result.has_hung = True
            process.kill()


def _due_signal(result: Result) -> str | None:
    interruption, sent = result.command.interruption, result.signal_times
    if interruption is None or len(sent) >= 2:
        return None
    if not sent:
        has_come = interruption.has_come(time.time() - result.began, result.lines)
        return interruption.signals[0] if has_come else None
    waited = time.time() - sent[0]
    if len(interruption.signals) > 1:
        return interruption.signals[1] if waited > SECONDS_BETWEEN_SIGNALS else None
    return "INT" if waited > PATIENCE_SECONDS else None


def _read_events(journal: Path, offset: int) -> list[Event]:
    events = []
    for line in journal.read_bytes()[offset:].splitlines() if journal.exists() else []:
        try:
            record = json.loads(line)
        except ValueError:  # A kill can cut a record short.
            continue
        event = Event(
            time=datetime.fromisoformat(record["time"]).timestamp(),
            name=record["event"],
            step=record.get("step", ""),
            node=record.get("node", ""),
            outcome=record.get("outcome", ""),
            attempt=record.get("attempt", 1),
            category=record.get("error", {}).get("category", ""),
            replans=record.get("error", {}).get("disposition") == "replan",
        )
        events.append(event)
    return events
