"""A node's control group (version 2), through which it is paused and killed as a whole."""

import os
import time
from pathlib import Path

EXIT_SECONDS = 60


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
        deadline = time.monotonic() + EXIT_SECONDS
        while "populated 1" in (self.path / "cgroup.events").read_text():
            if time.monotonic() > deadline:
                raise TimeoutError(f"processes are left {EXIT_SECONDS} s after SIGKILL")
            time.sleep(0.01)
        for directory, _, _ in os.walk(self.path, topdown=False):
            os.rmdir(directory)
