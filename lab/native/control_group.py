"""A node's control group (version 2), through which it is paused and killed as a whole."""

import os
from pathlib import Path

from .waiting import wait_until


class ControlGroup:
    def __init__(self, path: Path) -> None:
        self.path = path

    def create(self, owner: int) -> None:
        """Delegates the group, as Documentation/admin-guide/cgroup-v2.rst describes."""
        self.path.mkdir()
        for name in "", "cgroup.procs", "cgroup.subtree_control", "cgroup.threads":
            os.chown(self.path / name, owner, owner)

    def enter(self) -> None:
        (self.path / "cgroup.procs").write_text("0")

    def set_frozen(self, frozen: bool) -> None:
        (self.path / "cgroup.freeze").write_text(str(int(frozen)))

    def kill_and_remove(self) -> None:
        (self.path / "cgroup.kill").write_text("1")
        events = self.path / "cgroup.events"
        wait_until(lambda: "populated 0" in events.read_text(), "processes have survived SIGKILL")
        for directory, _, _ in os.walk(self.path, topdown=False):
            os.rmdir(directory)
