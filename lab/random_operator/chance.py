"""Draws the next move."""

import random
from collections.abc import Callable
from dataclasses import dataclass, field

from .moves import AGENTS, BOOTSTRAP, MASTERS, NODES, Act, Command, Interruption, Move

SIGNALS = {("INT",): 4, ("INT", "INT"): 3, ("TERM",): 1, ("HUP",): 1, ("KILL",): 3}
WIPE_STEPS = (
    "quorum",
    "drain",
    "remove",
    "machine",
    "reachable",
    "mark-gone",
    "install-\\w+",
    "erase-disks",
)
REIMAGE_STEPS = ("quorum", "reimage", "machine", "install-agent", "recover-agent")


@dataclass
class Situation:
    """What an operator would know."""

    is_healthy: bool = True
    nodes: set[str] = field(default_factory=lambda: set(NODES))  # in the cluster file
    undoable: set[str] = field(default_factory=set)
    last_wiped: list[str] = field(default_factory=list)  # by the last move, which did not finish
    app_counts: dict[str, int] = field(default_factory=dict)
    snapshots: list[str] = field(default_factory=list)
    backups: list[str] = field(default_factory=list)
    advice: list[Command] = field(default_factory=list)


class Draw:
    """Each move has its own generator, so one that differs in a replay does not shift the rest."""

    def __init__(self, seed: str, number: int, situation: Situation, limit: int) -> None:
        self._random = random.Random(f"{seed}/{number}")
        self._number = number
        self._now = situation
        self._agents = sorted(situation.nodes & AGENTS.keys())
        self._timeout = ("--timeout", f"{limit}s")

    def move(self) -> Move:
        now = self._now
        weights: dict[Callable[[], Move], float] = {
            self._wipe: 30 if now.is_healthy else 14,
            self._undo: 30 if now.last_wiped else 14 if now.undoable else 1,
            self._advice: 0 if not now.advice else 8 if now.is_healthy else 20,
            self._converge: 3 if now.is_healthy else 16,
            self._power: 7,
            self._snapshot: 8 if now.snapshots else 4,
            self._disks: 5 if now.undoable else 0.5,
            self._backup: 4,
            self._edit: 8 if now.nodes != set(NODES) else 4,
            self._accident: 6,
            self._app: 0 if not now.is_healthy else 12 if now.undoable else 3,
        }
        return self._random.choices(list(weights), list(weights.values()))[0]()

    def _maybe(self, probability: float, *words: str) -> tuple[str, ...]:
        return words if self._random.random() < probability else ()

    def _command(self, *words: str, interrupted: float, steps: tuple[str, ...] = ()) -> Command:
        if self._random.random() >= interrupted:
            return Command(words)
        signals = self._random.choices(list(SIGNALS), list(SIGNALS.values()))[0]
        # Early moments are likelier, since most commands decide much in their first seconds.
        moments = [f"{0.2 * 200 ** self._random.random():.1f}s"]
        moments += [f"line {int(3 * 25 ** self._random.random())}"]
        if steps:
            step, edge = self._random.choice(steps), self._random.choice(("started", "(done|ok)"))
            moments += [f"/ {step} +{edge}/"] * 2
        return Command(words, Interruption(signals, self._random.choice(moments)))

    def _selection(self) -> list[str]:
        agent, master = self._random.choice(self._agents), self._random.choice(MASTERS)
        choices = [[agent], self._agents, [master], [master, agent], [BOOTSTRAP], ["--all"]]
        return self._random.choices(choices, [10, 3, 4, 2, 1, 1.5])[0]

    def _wipe(self) -> Move:
        nodes = self._selection()
        if set(nodes) <= AGENTS.keys() and self._maybe(0.25, "reimage"):
            words = ("wipe", *nodes, "--keep-data-disks", "--yes", "-v")
            return self._command(*words, interrupted=0.7, steps=REIMAGE_STEPS)
        options = self._maybe(0.6, "--rejoin") + self._maybe(0.5, "--no-prepared-layer")
        words = ("wipe", *nodes, *options, "--yes", "-v")
        return self._command(*words, interrupted=0.75, steps=WIPE_STEPS)

    def _undo(self) -> Move:
        nodes = self._now.last_wiped or sorted(self._now.undoable & self._now.nodes)
        if not nodes or self._maybe(0.3, "one"):
            nodes = [self._random.choice(nodes or self._agents)]
        words = ("wipe", *nodes, "--undo", *self._maybe(0.15, "--force"), "--yes", "-v")
        return self._command(*words, interrupted=0.25, steps=("remove", "machine"))

    def _advice(self) -> Move:
        return self._random.choice(self._now.advice)

    def _converge(self) -> Move:
        verb = self._random.choice([("up",), ("up",), ("repair", "--auto")])
        words = (*verb, *self._maybe(0.75, "--yes"), "-v")
        return self._command(
            *words, interrupted=0.3, steps=("machine", "reachable", "install-\\w+")
        )

    def _power(self) -> Move:
        is_healthy = self._now.is_healthy
        verb = self._random.choices(("stop", "restart", "start"), (2, 2, 1 if is_healthy else 6))[0]
        nodes = [] if verb != "restart" and self._maybe(0.4, "all") else self._selection()
        options = () if verb == "start" else ("--yes",)
        return self._command(verb, *nodes, *options, "-v", interrupted=0.35)

    def _snapshot(self) -> Move:
        words = ("create", f"snapshot{self._number}x", *self._timeout)
        if self._now.snapshots and self._maybe(0.85, "existing"):
            name = self._random.choice(self._now.snapshots)
            if self._maybe(0.3, "delete"):
                return self._command("snapshot", "delete", name, "--yes", interrupted=0.2)
            words = ("restore", name, *self._timeout)
        return self._command("snapshot", *words, "--yes", interrupted=0.4)

    def _disks(self) -> Move:
        operand = self._random.choice([*sorted(self._now.undoable), "--all"])
        return self._command("disks", "delete", operand, "--yes", interrupted=0.15)

    def _backup(self) -> Move:
        if not self._now.backups or self._maybe(0.25, "another"):
            return self._command("backup", f"backup{self._number}.tar.gz", interrupted=0.15)
        words = ("restore", self._random.choice(self._now.backups), "--yes", "-v")
        return self._command(*words, *self._maybe(0.4, "--destroy-volumes"), interrupted=0.35)

    def _edit(self) -> Move:
        if missing := sorted(set(NODES) - self._now.nodes):
            return Act("add-line", (missing[0],))
        if self._maybe(0.6, "remove"):
            return Act("remove-line", (self._random.choice(self._agents),))
        return Act("set-memory", (self._random.choice(("768MiB", "832MiB", "896MiB")),))

    def _accident(self) -> Move:
        return Act("cut-power", self._maybe(0.35, *NODES) or (self._random.choice(NODES),))

    def _app(self) -> Move:
        """Volumes decide whether an agent is drained, and whether an undo may erase its new VM."""
        replaced = [agent for agent in self._agents if agent in self._now.undoable]
        agent = self._random.choice(replaced or self._agents[-1:])
        is_full = self._now.app_counts[agent] >= (2 if replaced else 1)
        return Act("delete-app" if is_full else "add-app", (agent,))
