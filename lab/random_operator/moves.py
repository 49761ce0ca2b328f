"""What the operator can do. A move is one line of text, so a run can be printed and replayed."""

import re
import shlex
from dataclasses import dataclass

BOOTSTRAP = "lxcm02"
MASTERS = ("lxzk01", "lxzk02", "lxzk03")
AGENTS = {"lxb001": "10.1.1.13", "lxb002": "10.1.1.14"}
NODES = (BOOTSTRAP, *MASTERS, *AGENTS)
ROLES = {"bootstrap": (BOOTSTRAP,), "master": MASTERS, "agent": tuple(AGENTS)}


@dataclass(frozen=True)
class Interruption:
    """`moment` is a time (`2.5s`), a line of the output (`line 7`), or a pattern (`/remove/`)."""

    signals: tuple[str, ...]
    moment: str

    def __str__(self) -> str:
        return f"{','.join(self.signals)} at {self.moment}"

    def has_come(self, seconds: float, lines: list[str]) -> bool:
        if self.moment.startswith("/"):
            return any(re.search(self.moment[1:-1], line) for line in lines)
        if self.moment.startswith("line "):
            return len(lines) >= int(self.moment.removeprefix("line "))
        return seconds >= float(self.moment.removesuffix("s"))


@dataclass(frozen=True)
class Command:
    """A run of dcosforge."""

    words: tuple[str, ...]
    interruption: Interruption | None = None
    is_advised: bool = False

    def __str__(self) -> str:
        text = f"{'advised ' if self.is_advised else ''}dcosforge {shlex.join(self.words)}"
        return f"{text} ! {self.interruption}" if self.interruption else text

    @property
    def verb(self) -> str:
        """The subcommand; `wipe --undo` counts as one of its own, `undo`."""
        if self.has("--undo"):
            return "undo"
        return " ".join(self.words[: 2 if self.words[0] in ("snapshot", "disks") else 1])

    @property
    def operands(self) -> list[str]:
        words = self.words[len(self.verb.split()) :]
        values = {at + 1 for at, word in enumerate(words) if word in ("--role", "--timeout")}
        return [word for at, word in enumerate(words) if at not in values and word[0] != "-"]

    @property
    def nodes(self) -> set[str]:
        """The selected nodes, or all if there is no selection. A disk stands for its node."""
        named = {name.split("-")[0] for word in self.operands for name in expand(word)}
        for option, value in zip(self.words, self.words[1:], strict=False):
            if option == "--role":
                named.update(ROLES[value])
        return named & set(NODES) or set(NODES)

    def has(self, *options: str) -> bool:
        return any(option in self.words for option in options)


@dataclass(frozen=True)
class Act:
    """Something that happens beside dcosforge."""

    kind: str
    operands: tuple[str, ...] = ()

    KINDS = ("cut-power", "remove-line", "add-line", "set-memory", "add-app", "delete-app")

    def __str__(self) -> str:
        return " ".join((self.kind, *self.operands))


Move = Command | Act


def expand(node_set: str) -> list[str]:
    """The names in a set such as `lxzk0[1,3],lxb00[1-2]`."""
    names = []
    for prefix, ranges in re.findall(r"([^,\[\]]+)(?:\[([-\d,]+)\])?", node_set):
        if not ranges:
            names.append(prefix)
        for first, last in re.findall(r"(\d+)(?:-(\d+))?", ranges):
            numbers = range(int(first), int(last or first) + 1)
            names += [f"{prefix}{number:0{len(first)}}" for number in numbers]
    return names


def parse(line: str) -> Move:
    text, _, interrupted = line.partition(" ! ")
    match shlex.split(text):
        case ["dcosforge", *words] | ["advised", "dcosforge", *words] if words:
            signals, _, moment = interrupted.strip().partition(" at ")
            interruption = Interruption(tuple(signals.split(",")), moment) if moment else None
            return Command(tuple(words), interruption, is_advised=text.split()[0] == "advised")
        case [kind, *operands] if kind in Act.KINDS:
            return Act(kind, tuple(operands))
    raise ValueError(f"not a move: {line}")
