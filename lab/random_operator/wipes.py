"""Follows which nodes a wipe has taken hold of, and checks who replaces a disk, and with which."""

from collections.abc import Iterator

from .checks import REFUSED, Violation, promises_health
from .cluster import Disk, Machines
from .moves import MASTERS
from .process import Result

INSTALL_STEPS = ("install-agent", "install-master", "generate")


class Wipes:
    def __init__(self, now: Machines) -> None:
        self.held: set[str] = set()  # from `remove` or `reimage` until the node is installed again
        self._touched = set(now.disks)  # an installer has begun on these
        self._installed = set(now.disks)
        self._predecessors: dict[Disk, Disk] = {}
        self._latest = dict(now.attached)

    def check(
        self, result: Result, before: Machines, now: Machines, nodes: set[str]
    ) -> Iterator[Violation]:
        """`nodes` are those in the cluster file."""
        command = result.command
        selected = command.nodes if command.verb in ("wipe", "undo", "destroy") else set()
        for node in sorted(nodes - selected):
            old, new = before.attached.get(node), now.attached.get(node)
            if command.verb == "wipe":
                # --rejoin creates a VM that is missing, unless an undo could still return the node.
                is_held = node in self.held and any(disk.node == node for disk in before.kept)
                # It also creates again a VM whose creation was interrupted before its first boot.
                is_used = old is not None and (old in self._touched or node in before.running)
                if old != new and (is_used or (is_held and new not in before.disks)):
                    yield Violation("claim", f"the wipe has changed {node}, which it does not name")
            elif old and old != new and node not in self.held and old in self._installed:
                yield Violation("claim", f"{node} has lost its VM, although no wipe held it")
        if command.verb == "undo":
            yield from self._check_undo(result, before, now)
        self._follow(result, now)

    def _check_undo(self, result: Result, before: Machines, now: Machines) -> Iterator[Violation]:
        named = result.command.nodes
        undoable = self.held | {disk.node for disk in before.kept}
        if result.code != REFUSED and not result.signal_times and not named & undoable:
            yield Violation("claim", f"there is nothing to undo, but it exits with {result.code}")
        for node in sorted(named):
            old, new = before.attached.get(node), now.attached.get(node)
            is_lone_master = node in MASTERS and not named >= set(MASTERS)
            if is_lone_master and old in self._installed and old != new:
                yield Violation("undo", f"{node} has lost its installed VM without the others")
            if result.code == 0 and new and new != old:
                if new not in before.disks:
                    yield Violation("undo", f"{node} has got a blank disk")
                elif new not in (targets := self._targets(node, before)) and targets:
                    yield Violation("undo", f"{node} has {new.name}, not {targets[-1].name}")

    def _targets(self, node: str, before: Machines) -> list[Disk]:
        """The disk that the VM replaced. One that never served passes its own predecessor on."""
        latest = self._latest.get(node)
        disk = (
            latest if latest in before.kept else self._predecessors.get(latest) if latest else None
        )
        chain = []
        while disk and disk not in chain:
            chain.append(disk)
            disk = None if disk in self._installed else self._predecessors.get(disk)
        chain = [one for one in chain if one in before.kept]
        return [one for one in chain if one in self._touched] or chain

    def _follow(self, result: Result, now: Machines) -> None:
        taken = result.started("remove", "reimage")
        if result.command.verb == "wipe" and taken & set(MASTERS):
            taken |= result.command.nodes & set(MASTERS)
        self.held |= taken
        for node, disk in now.attached.items():
            latest = self._latest.get(node)
            if latest and disk != latest and disk not in self._touched:
                self._predecessors.setdefault(disk, latest)
            self._latest[node] = disk
            if node in result.started(*INSTALL_STEPS):
                self._touched.add(disk)
            if node in result.finished(*INSTALL_STEPS) or promises_health(result):
                self._touched.add(disk)
                self._installed.add(disk)
        if promises_health(result):
            self.held -= now.attached.keys()
        elif result.command.verb == "undo" and result.code == 0:
            self.held -= {n for n in result.command.nodes if now.attached.get(n) in self._installed}
