"""Makes moves, and applies every check after each of them."""

import re
import time
from collections.abc import Generator, Iterable, Iterator
from pathlib import Path

from . import apps, checks, cluster, process
from .chance import Situation
from .checks import Violation
from .contents import Contents
from .moves import AGENTS, MASTERS, NODES, Act, Command, Move
from .process import Result
from .wipes import Wipes

# The exit codes of `status`, from best to worst.
HEALTH_RANKS = {0: 0, 10: 1, 11: 2, 12: 2}
RECOVERY_COMMANDS = 5
GONE_AGENT = r"(lxb\d+): stopped waiting: the agent's ID is marked gone"
# For an app that may be waiting for a lost volume, before the operator replaces it.
GRACE_SECONDS = 15
# Only its reconciliation, every ten minutes, tells Marathon that a returned agent lacks a task.
RECONCILIATION_SECONDS = 660


class Stopped(Exception):
    """A check has failed, and the run is not to go on."""


class Session:
    def __init__(self, logs: Path, limit: int, keeps_going: bool) -> None:
        self.moves: list[Move] = []
        self.violations: list[tuple[int, Violation]] = []
        self._logs, self._limit, self._keeps_going = logs, limit, keeps_going
        self._began = time.monotonic()
        self._file = cluster.ClusterFile()
        self._machines = cluster.machines()
        self._contents, self._wipes = Contents(), Wipes(self._machines)
        self._apps = apps.listed() or []
        self._app_counts = dict.fromkeys(AGENTS, 1)
        self._last: Result | None = None
        self._may_have_torn_zookeeper = False
        self._status = self._run_quietly("status")

    @property
    def is_healthy(self) -> bool:
        return self._status.code == 0

    def situation(self) -> Situation:
        last, nodes = self._last, self._file.nodes
        is_stopped_wipe = last and last.command.verb == "wipe" and last.signal_times
        listing = self._run_quietly("snapshot", "list").text
        return Situation(
            is_healthy=self.is_healthy,
            nodes=nodes,
            undoable=self._wipes.held | {disk.node for disk in self._machines.kept},
            last_wiped=sorted(last.command.nodes & nodes) if last and is_stopped_wipe else [],
            app_counts=self._app_counts,
            snapshots=sorted(set(re.findall(r"\bsnapshot\d+x", listing))),
            backups=sorted(path.name for path in Path().glob("backup*.tar.gz")),
            advice=self._advice(),
        )

    def _advice(self) -> list[Command]:
        return list(dict.fromkeys((self._last.advice if self._last else []) + self._status.advice))

    def make(self, move: Move) -> None:
        self.moves.append(move)
        minutes, seconds = divmod(int(time.monotonic() - self._began), 60)
        print(f"{len(self.moves):3} {minutes:3}:{seconds:02}  {move}", flush=True)
        before, status_before = self._machines, self._status.code
        if isinstance(move, Command):
            journal = cluster.state_directory() / "journal.ndjson"
            self._last = result = process.run(move, journal, 2 * self._limit + 60)
            self._log("", result)
            took, sent = result.ended - result.began, len(result.signal_times)
            print(f"{'':12}exit {result.code} after {took:.0f} s, {sent} signal(s)", flush=True)
        else:
            self._last = None
            self._act(move)
        self._machines = cluster.machines()
        self._read_status()
        self._report(self._check(before, status_before))

    def recover(self) -> None:
        """From any state, `up` and the printed advice must lead to a healthy cluster."""
        for agent in sorted(set(NODES) - self._file.nodes):
            self.make(Act("add-line", (agent,)))
        tried: list[Command] = []
        up = Command(("up", "--yes", "-v"))
        while not self._takes_tasks and len(tried) < RECOVERY_COMMANDS:
            untried = (one for one in self._advice() if one not in tried and one.verb != "undo")
            # The undo that has returned an agent that was marked gone says to wipe it again.
            gone = re.search(GONE_AGENT, self._last.text if self._last else "")
            wipe = Command(("wipe", gone[1], "--rejoin", "--yes", "-v")) if gone else None
            tried.append(wipe or self._interrupted_restore() or next(untried, up))
            self.make(tried[-1])
        if not self.is_healthy:
            self._report([Violation("advice", "neither up nor the advice makes it healthy")])
            self.make(Command(("destroy", "--keep-image", "--yes")))
            self.make(up)
            if not self.is_healthy:
                raise Stopped

    @property
    def _takes_tasks(self) -> bool:
        """Whether `status` says that the cluster is healthy, and that no agent is left drained."""
        return self.is_healthy and "has drained it" not in self._status.text

    def _interrupted_restore(self) -> Command | None:
        """The command that dcosforge has just asked the operator to repeat, if it has."""
        if not self._last or "repeat the restore" not in self._last.text:
            return None
        words = [m.words for m in self.moves if isinstance(m, Command) and m.verb == "restore"]
        return Command((*words[-1][:2], "--destroy-volumes", "--yes", "-v"))

    def settle(self) -> None:
        """Leaves a healthy cluster whose apps have read their data."""
        self.recover()
        self._report(self._check_apps())

    def _act(self, act: Act) -> None:
        for operand in act.operands:
            match act.kind:
                case "cut-power" if operand in self._machines.running:
                    cluster.cut_power(operand)
                    self._may_have_torn_zookeeper |= operand in MASTERS
                case "remove-line":
                    self._file.remove(operand)
                case "add-line":
                    self._file.add(operand)
                case "set-memory":
                    self._file.set_memory(operand)
                case "add-app":
                    self._app_counts[operand] += 1
                case "delete-app":
                    self._app_counts[operand] = 0
                    for app in self._apps_on(operand):
                        self._delete_app(app)

    def _check(self, before: cluster.Machines, status_before: int) -> Iterator[Violation]:
        result, now, nodes = self._last, self._machines, self._file.nodes
        yield from self._contents.check(result, before, now)
        yield from self._contents.check_status(self._status, now)
        if result:
            yield from checks.signals(result)
            # Only a started ZooKeeper shows that a power cut has damaged its data.
            if not (self._may_have_torn_zookeeper and checks.advises_repair_of_quorum(result)):
                yield from checks.waits(result, now, nodes)
            yield from checks.exit_code(result, before, now, nodes)
            yield from checks.advice(result)
            yield from self._wipes.check(result, before, now, nodes)
            yield from self._check_health(result, status_before)
            self._excuse_apps(result, before, was_healthy=status_before == 0)
        if self.is_healthy:
            self._may_have_torn_zookeeper = False
        if self._takes_tasks:
            yield from self._check_apps()
        else:
            for app in self._apps:
                yield from self._read(app)

    def _check_health(self, result: Result, status_before: int) -> Iterator[Violation]:
        command = result.command
        if "is left alone" in result.text:
            # A wipe answers only for the nodes that it names.
            return
        if checks.promises_health(result):
            if not self._becomes(0, 30):
                yield Violation("exit", f"it exits with 0, but status with {self._status.code}")
            elif idle := (self._file.nodes & AGENTS.keys()) - cluster.schedulable_agents():
                yield Violation("exit", f"it exits with 0, but Mesos does not offer {sorted(idle)}")
        elif command.is_advised and not result.signal_times:
            # Advice that announces its harm is no trap.
            is_announced = command.verb in ("stop", "destroy") or "will refuse" in result.text
            if not is_announced and not self._becomes(status_before, self._limit):
                change = f"from {status_before} to {self._status.code}"
                yield Violation(
                    "advice", f"the advice has changed the exit code of status {change}"
                )
        elif command.verb == "undo" and result.code == 0:
            # The nodes are still booting, and only a healthy cluster has its apps checked.
            self._becomes(0, GRACE_SECONDS)

    def _becomes(self, code: int, seconds: float) -> bool:
        """Whether `status` gets at least as good as this exit code."""

        def is_as_good() -> bool:
            return HEALTH_RANKS.get(self._status.code, 3) <= HEALTH_RANKS.get(code, 3)

        def has_become_as_good() -> bool:
            self._read_status()
            return is_as_good()

        return is_as_good() or cluster.comes_true(has_become_as_good, seconds)

    def _excuse_apps(self, result: Result, before: cluster.Machines, was_healthy: bool) -> None:
        command = result.command
        takes_masters = command.verb in ("wipe", "undo") and command.nodes >= set(MASTERS)
        is_reverted = command.verb in ("restore", "snapshot restore", "destroy") or takes_masters
        for app in self._apps:
            is_named = app.agent in command.nodes
            has_lost_disk = any(d.node == app.agent for d in before.disks - self._machines.disks)
            must_release = command.verb == "wipe" and was_healthy
            has_warned = has_lost_disk and not must_release and "--wipe" in result.text
            if (
                (result.events and is_reverted)
                or (is_named and command.has("--force"))
                or has_warned
            ):
                app.may_wait = True

    def _check_apps(self) -> Iterator[Violation]:
        """In a healthy cluster each app runs, unless its volume is on a kept disk."""
        self._drop_orphans()
        for agent in sorted(self._file.nodes & AGENTS.keys()):
            for app in self._apps_on(agent):
                yield from self._check_app(app)
            for _ in range(self._app_counts[agent] - len(self._apps_on(agent))):
                if new := apps.create(agent):
                    self._apps.append(new)
                    if not (yield from self._await(new, self._limit)):
                        yield Violation("app", f"a new app does not start on {agent}")
        # A restore brings back apps that were deleted.
        for app in apps.listed() or []:
            if app.name not in {one.name for one in self._apps}:
                self._delete_app(app)

    def _drop_orphans(self) -> None:
        """Gives up the apps that were erased with the masters' data, whose tasks may still run."""
        if (listed := apps.listed()) is None:
            return
        for app in self._apps:
            if app.may_wait and app.name not in {one.name for one in listed}:
                self._delete_app(app)
        cluster.shut_down_replaced_frameworks()

    def _check_app(self, app: apps.App) -> Iterator[Violation]:
        disk = self._contents.disk_of(app.volume)
        if disk in self._machines.kept:
            yield from self._await(app, 0)
        elif not (yield from self._await(app, GRACE_SECONDS if app.may_wait else self._limit)):
            if not app.may_wait:
                is_due = disk and app.is_unreachable
                if is_due and (yield from self._await(app, RECONCILIATION_SECONDS)):
                    return
                where = f"its volume is on {disk.name}" if disk else "its volume was erased"
                yield Violation("app", f"{app.name} does not run on {app.agent}; {where}")
            self._delete_app(app)

    def _apps_on(self, agent: str) -> list[apps.App]:
        return [app for app in self._apps if app.agent == agent]

    def _await(self, app: apps.App, seconds: float) -> Generator[Violation, None, bool]:
        deadline = time.monotonic() + seconds
        while True:
            app.locate()
            if (yield from self._read(app)):
                return True
            if time.monotonic() > deadline:
                return False
            time.sleep(1)

    def _read(self, app: apps.App) -> Generator[Violation, None, bool]:
        now = self._machines
        if app.agent not in now.running or not (answer := app.read()):
            return False
        app.volume, app.may_wait = answer[0], app.may_wait and not self.is_healthy
        yield from self._contents.record(app.volume, now.attached[app.agent], answer[1])
        return True

    def _delete_app(self, app: apps.App) -> None:
        self._apps = [one for one in self._apps if one.name != app.name]
        self._contents.release(app.name)
        app.delete()

    def _run_quietly(self, *words: str) -> Result:
        return process.run(Command(words), Path("/dev/null"), 2 * self._limit)

    def _read_status(self) -> None:
        self._status = self._run_quietly("status")
        self._log("-status", self._status)

    def _log(self, suffix: str, result: Result) -> None:
        path = self._logs / f"{len(self.moves):03}{suffix}.log"
        path.write_text(f"$ {result.command}\n{result.text}\nexit {result.code}\n")

    def _report(self, violations: Iterable[Violation]) -> None:
        known = {violation for _, violation in self.violations}
        # A state that lasts is reported once, and a command's fault each time.
        found = [one for one in violations if one.check != "status" or one not in known]
        for violation in found:
            self.violations.append((len(self.moves), violation))
            print(f"{'':12}VIOLATION ({violation.check}): {violation.text}", flush=True)
        if found and not self._keeps_going:
            raise Stopped
