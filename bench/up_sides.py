"""One round of the `up` benchmark on either side: dcosforge, or the shell script up.sh.

Each starts on an empty hypervisor, so the first `up` is measured whichever cases are wanted.
"""

import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator

from measuring import DCOSFORGE, HERE, Cost, said
from up_cases import AGAIN, FIRST, QUESTION, RESTART, START, STATUS, WIPE

SCRIPT = HERE / "up.sh"
LOGS = HERE.parent / ".lab-bench-logs"
BY_HAND, OURS = "shell script", "dcosforge"
# Makes the warm `up` generate DC/OS anew, and changes nothing that takes time.
CHANGED_PARAMETER = "mesos_max_completed_tasks_per_framework: '500'"

# A case, its seconds, and other seconds that were measured with it, by name.
Timing = tuple[str, float, dict[str, float]]


def new_log(name: str) -> pathlib.Path:
    LOGS.mkdir(exist_ok=True)
    return LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}.log"


def logged(log: pathlib.Path, *command: object) -> float:
    """Runs the command, and returns its seconds."""
    cost = Cost(["bash", "-o", "pipefail", "-c", '"$@" 2>&1 | tee -a "$0"', log, *command])
    return float(cost.wall)


def until_question(*command: object) -> float:
    """The seconds until the command asks at a terminal. The answer declines."""
    terminal, other_end = pty.openpty()
    began = time.monotonic()
    words = [str(word) for word in command]
    with subprocess.Popen(words, stdin=other_end, stdout=other_end, stderr=other_end):
        os.close(other_end)
        output = b""
        while b"Type " not in output:
            output += os.read(terminal, 4096)  # This raises an error if the command has ended.
        seconds = time.monotonic() - began
        os.write(terminal, b"no\n")
    os.close(terminal)
    return seconds


def settle() -> None:
    """Spares a run what only the first would pay for, and the writes of the previous one."""
    if domains := said("virsh", "list", "--all", "--name").split():
        raise SystemExit(f"the lab must be empty, but has {', '.join(domains)}")
    said("virsh", "capabilities")
    said("cksum", *(os.environ[f"DCOSFORGE_LAB_{key}"] for key in ("IMAGE", "INSTALLER", "NGINX")))
    os.sync()


def by_hand(table: str, cases: list[str]) -> Iterator[Timing]:
    log = new_log(f"{table}-shell")

    def timed(command: str) -> float:
        os.sync()
        return logged(log, SCRIPT, command)

    settle()
    logged(log, SCRIPT, "keys")
    seconds = timed("install")
    yield FIRST, seconds, {}
    yield AGAIN, seconds, {}  # by hand, one starts over
    if WIPE in cases:
        yield WIPE, timed("wipe"), {}
    if START in cases:
        logged(log, SCRIPT, "stop")
        yield START, timed("start"), {}
    if RESTART in cases:
        yield RESTART, timed("restart"), {}
    logged(log, SCRIPT, "remove")


class Cluster:
    """dcosforge, without keys, checksums, an image or a prepared layer of an earlier round."""

    def __init__(self, folder: pathlib.Path, log: pathlib.Path) -> None:
        state, self.genconf, self.log = folder / "state", folder / "genconf", log
        shutil.copytree(os.environ["DCOSFORGE_LAB_GENCONF"], self.genconf)
        self.env = ["env", f"DCOSFORGE_STATE_DIR={state}", f"DCOSFORGE_LAB_GENCONF={self.genconf}"]
        self.journal = state / "dcos-lab/journal.ndjson"
        self.events = ""  # of the last timed command

    def run(self, *arguments: str) -> float:
        return logged(self.log, *self.env, DCOSFORGE, *arguments)

    def timed(self, case: str, *arguments: str) -> Timing:
        """A command that must leave the cluster healthy."""
        earlier = set(self.journal.read_text().splitlines(True)) if self.journal.exists() else set()
        os.sync()
        seconds = self.run(*arguments)
        lines = [line for line in self.journal.read_text().splitlines(True) if line not in earlier]
        self.events = "".join(lines)
        if '"step":"' not in self.events:
            raise SystemExit(f"the journal has no step of {arguments[0]}; see {self.log}")
        with self.log.with_suffix(".ndjson").open("a") as file:
            file.write(self.events)
        logged(self.log, *self.env, SCRIPT, "check")
        return case, seconds, {}

    def warm_wipe(self) -> Timing:
        wipe = "wipe", "lxb001", "--rejoin"
        for _ in range(2):
            case, seconds, details = self.timed(WIPE, *wipe, "--yes")
            if '"step":"prepared-layer"' not in self.events:
                details[STATUS] = self.run("status")
                details[QUESTION] = until_question(*self.env, DCOSFORGE, *wipe)
                return case, seconds, details
        raise SystemExit(f"the second wipe built a prepared layer, too; see {self.log}")

    def warm_up(self) -> Timing:
        self.run("destroy", "--keep-image", "--yes")
        with (self.genconf / "cluster.yaml").open("a") as file:
            file.write(f"{CHANGED_PARAMETER}\n")
        settle()
        return self.timed(AGAIN, "up")


def with_dcosforge(table: str, cases: list[str]) -> Iterator[Timing]:
    settle()
    with tempfile.TemporaryDirectory(dir=os.environ["DCOSFORGE_LAB"]) as folder:
        cluster = Cluster(pathlib.Path(folder), new_log(f"{table}-dcosforge"))
        yield cluster.timed(FIRST, "up")
        if WIPE in cases:
            yield cluster.warm_wipe()
        if START in cases:
            cluster.run("stop", "--yes")
            yield cluster.timed(START, "start")
        if RESTART in cases:
            yield cluster.timed(RESTART, "restart", "--role", "master", "--yes")
        if AGAIN in cases:
            yield cluster.warm_up()
        cluster.run("destroy", "--yes")


SIDES = {BY_HAND: by_hand, OURS: with_dcosforge}
