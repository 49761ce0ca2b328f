"""Records what the apps have written and on which disk, and finds what has gone missing."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from . import cluster
from .checks import Violation
from .cluster import Disk, Machines
from .moves import AGENTS
from .process import Result


@dataclass
class Content:
    volume: str
    disk: Disk
    lines: list[str]
    is_in_use: bool = False  # whether this is the volume from which its app last read on that disk

    @property
    def app(self) -> str:
        return "/" + self.volume.split("#")[0]

    def __str__(self) -> str:
        return f"the volume of {self.app} on {self.disk.name}"


class Contents:
    """A disk that is off or kept counts as intact while its file exists, until it is read again."""

    def __init__(self) -> None:
        self._contents: dict[tuple[str, Disk], Content] = {}
        self._snapshots: dict[str, dict[str, list[str]]] = {}
        self._backups: dict[str, set[str]] = {}
        self._released: set[str] = set()  # volumes that Marathon may destroy at any time

    def disk_of(self, volume: str) -> Disk | None:
        return next((one.disk for one in self._contents.values() if one.volume == volume), None)

    def release(self, app: str) -> None:
        self._release({one.volume for one in self._contents.values() if one.app == app})

    def _release(self, volumes: set[str]) -> None:
        self._released |= volumes
        self._contents = {k: one for k, one in self._contents.items() if one.volume not in volumes}

    def record(self, volume: str, disk: Disk, lines: list[str]) -> Iterator[Violation]:
        """Takes note of what an app has read."""
        if volume in self._released:
            return
        content = self._contents.setdefault((volume, disk), Content(volume, disk, lines))
        if not set(content.lines) <= set(lines):
            yield Violation("loss", f"{content} has lost lines, and no command listed that")
        content.lines = lines
        for other in self._contents.values():
            if (other.app, other.disk) == (content.app, disk):
                other.is_in_use = other is content

    def check(self, result: Result | None, before: Machines, now: Machines) -> Iterator[Violation]:
        """Compares the disks with the record, after a command or an accident."""
        if result:
            self._follow_copies(result, before)
        read = {agent: cluster.read_volumes(agent) for agent in now.running & AGENTS.keys()}
        for key, content in list(self._contents.items()):
            node = content.disk.node
            if content.disk not in now.disks:
                del self._contents[key]
                if content.lines:
                    yield from _check_erasure(content, result, before)
            elif now.attached.get(node) == content.disk and (found := read.get(node)) is not None:
                lines = found.get(content.volume, [])
                if not set(content.lines) <= set(lines):
                    yield Violation("loss", f"{content} has lost lines that were not listed")
                # A line that only the agent's cache holds may still be lost, so none is added.
                content.lines = [line for line in content.lines if line in lines]
                if not lines:
                    del self._contents[key]

    def _follow_copies(self, result: Result, before: Machines) -> None:
        """A restore may take what its snapshot or backup lacks, if it lists that."""
        command, contents = result.command, list(self._contents.values())
        name = command.operands[0] if command.operands else ""
        erased = [loss for loss in result.losses if loss.kind == "erase"]
        if command.verb == "snapshot create":
            self._snapshots.setdefault(name, {one.volume: one.lines for one in contents})
        elif command.verb == "backup":
            self._backups[name] = {one.volume for one in contents if one.is_in_use}
        elif command.verb == "snapshot restore":
            saved = self._snapshots.get(name, {})
            nodes = {n for loss in erased if "since snapshot" in loss.detail for n in loss.nodes}
            for one in contents:
                if one.disk.node in nodes and before.attached.get(one.disk.node) == one.disk:
                    one.lines = [line for line in one.lines if line in saved.get(one.volume, [])]
            if any("reverted masters do not know" in loss.detail for loss in erased):
                self._release({one.volume for one in contents} - saved.keys())
        elif command.verb == "restore":
            for loss in erased:
                if loss.nodes and "volume" in loss.detail:
                    self._release({one.volume for one in contents if one.app[1:] in loss.detail})
                elif "volume" in loss.detail:
                    self._release({one.volume for one in contents} - self._backups.get(name, set()))

    def check_status(self, status: Result, now: Machines) -> Iterator[Violation]:
        for one in self._contents.values():
            is_told = one.app in status.text or "any persistent volumes" in status.text
            if one.disk in now.kept and one.is_in_use and not is_told:
                yield Violation("status", f"status does not tell that {one} is kept")


def _check_erasure(one: Content, result: Result | None, before: Machines) -> Iterator[Violation]:
    node = one.disk.node
    if result is None or node not in result.command.nodes:
        yield Violation("loss", f"{one} is erased, although {node} was not named")
        return
    listed = [loss.detail for loss in result.losses if loss.kind == "erase" and node in loss.nodes]
    names_volume = any(re.search(f"{one.app}|any persistent volumes", text) for text in listed)
    if one.disk in before.kept:
        is_listed = any(one.disk.name in text for text in listed)
    else:
        names_disk = any(text.startswith("system disk") for text in listed)
        is_listed = names_disk and (names_volume or not one.is_in_use)
    if not is_listed:
        yield Violation("loss", f"{one} is erased, and was not listed under Losses")
    if result.command.verb == "undo" and not result.command.has("--force"):
        yield Violation("undo", f"an undo without --force has erased {one}")
