"""Metronome's scheduler: job definitions, their runs and their cron schedules."""

import re
import time
from typing import NotRequired, TypedDict

from .. import cron, node, zookeeper
from .driver import Json
from .offers import TaskSpec
from .scheduler import ACTIVE_STATES, FINISHED, KILLING, RUNNING, UNREACHABLE, Scheduler, Task
from .service import invalid, validate_run, with_defaults

KEPT_RUNS = 10  # of each outcome
MARATHON_LIBRARY = 1, 7  # project/Dependencies.scala
EXPUNGE_SECONDS = 30  # task_lost_expunge_interval, the longest that an unreachable task is kept
KILLED = "TASK_KILLED"
JOB_DEFAULTS: Json = {
    "id": "",
    "description": "",
    "labels": {},
    "run": {
        "cmd": None,
        "args": None,
        "env": {},
        "cpus": 1.0,
        "mem": 128.0,
        "disk": 0.0,
        "gpus": 0,
        "volumes": [],
        "artifacts": [],
        "placement": {"constraints": []},
        "maxLaunchDelay": 3600,
        "restart": {"policy": "NEVER"},
    },
}
SCHEDULE_DEFAULTS: Json = {
    "id": "",
    "cron": "",
    "timezone": "UTC",
    "startingDeadlineSeconds": 900,
    "concurrencyPolicy": "ALLOW",
    "enabled": True,
}


class RunTask(TypedDict):
    started_at: float
    state: str


class Run(TypedDict):
    id: str
    job_id: str
    created_at: float
    finished_at: float | None
    tasks: NotRequired[dict[str, RunTask]]  # those that have had a status, ended ones too


class History(TypedDict):
    count: int
    runs: list[Run]  # newest first


class Job(TypedDict):
    spec: Json
    schedules: dict[str, Json]
    success: History
    failure: History


def parse_job(given: Json) -> Json:
    """Returns the definition with its defaults, or raises ApiError."""
    # jobspec.schema.json allows no other fields, so none that `embed` adds but the schedules.
    if unknown := given.keys() - {*JOB_DEFAULTS, "dependencies", "schedules"}:
        raise invalid("/", f"Additional properties are not allowed: {', '.join(sorted(unknown))}")
    spec = with_defaults({key: given.get(key) for key in JOB_DEFAULTS}, JOB_DEFAULTS)
    run = spec["run"]
    if not re.fullmatch(r"[a-z0-9]([a-z0-9.-]*[a-z0-9])?", spec["id"]):
        raise invalid("/id", "error.pattern")
    if "docker" in run or "ucr" in run or run["artifacts"] or run["placement"]["constraints"]:
        raise invalid("/run", "the stand-in supports no images, artifacts or constraints")
    run.pop("labels", None)
    if not all(isinstance(value, str) for value in spec["labels"].values()):
        raise invalid("/labels", "error.expected.jsstring")
    with_defaults(run, {"taskKillGracePeriodSeconds": 0.0})
    with_defaults(run["restart"], {"activeDeadlineSeconds": 0})
    validate_run(run)
    return spec


def parse_schedule(given: Json) -> Json:
    schedule = with_defaults({key: given.get(key) for key in SCHEDULE_DEFAULTS}, SCHEDULE_DEFAULTS)
    if not schedule["id"]:
        raise invalid("/id", "error.path.missing")
    if schedule["timezone"] != "UTC":
        raise invalid("/timezone", "the stand-in supports only UTC")
    try:
        cron.following(schedule["cron"], time.time())
    except ValueError as error:
        raise invalid("/cron", str(error)) from None
    return schedule


class JobScheduler(Scheduler):
    def __init__(self, session: zookeeper.Session, info: Json) -> None:
        super().__init__(session, info, MARATHON_LIBRARY)
        self.jobs: dict[str, Job] = self.state.setdefault("jobs", {})
        self.runs: dict[str, Run] = self.state.setdefault("runs", {})  # the active ones
        self._due: dict[tuple[str, str, str], float] = {}  # by job, schedule and cron expression

    def add(self, spec: Json) -> None:
        self.jobs[spec["id"]] = Job(
            spec=spec,
            schedules={},
            success=History(count=0, runs=[]),
            failure=History(count=0, runs=[]),
        )

    def runs_of(self, job_id: str) -> list[Run]:
        return [run for run in self.runs.values() if run["job_id"] == job_id]

    def start(self, job_id: str) -> Run:
        now = time.time()
        run_id = time.strftime("%Y%m%d%H%M%S", time.gmtime(now)) + node.new_id()[:5]
        self.runs[run_id] = Run(id=run_id, job_id=job_id, created_at=now, finished_at=None)
        return self.runs[run_id]

    def stop(self, run: Run) -> None:
        for task in self.tasks_of(run["id"]):
            self.kill(task)
        self._finish(run, succeeded=False)

    def _finish(self, run: Run, *, succeeded: bool) -> None:
        del self.runs[run["id"]]
        run["finished_at"] = time.time()
        job = self.jobs[run["job_id"]]
        history = job["success"] if succeeded else job["failure"]
        history["count"] += 1
        history["runs"] = [run, *history["runs"]][:KEPT_RUNS]

    def pending(self) -> list[TaskSpec]:
        return [self._task_spec(run) for run in self.runs.values() if not self.tasks_of(run["id"])]

    def _task_spec(self, run: Run) -> TaskSpec:
        """MarathonImplicits.toRunSpec launches a run of the job a.b as the app /a/b/RUN."""
        spec, path = self.jobs[run["job_id"]]["spec"], [*run["job_id"].split("."), run["id"]]
        return TaskSpec(
            owner=run["id"],
            id_prefix="_".join(path),
            name=".".join(reversed(path)),
            run=spec["run"] | {"labels": spec["labels"]},
            env={"MARATHON_APP_ID": "/" + "/".join(path)},
        )

    def waits_for(self, task: Task) -> bool:
        return not task["killed"]

    def task_updated(self, task: Task) -> None:
        """Metronome's TaskState has fewer states than Mesos, and misses an unreachable task."""
        run, state = self.runs.get(task["owner"]), task["state"]
        if run is None or state == UNREACHABLE:
            return
        if state not in (*ACTIVE_STATES, FINISHED, KILLED):
            state = "TASK_FAILED"
        first = RunTask(started_at=time.time(), state=state)
        seen = run.setdefault("tasks", {}).setdefault(task["id"], first)
        seen["state"] = RUNNING if state == KILLING else state

    def task_ended(self, task: Task, status: Json) -> None:
        run, succeeded = self.runs.get(task["owner"]), task["state"] == FINISHED
        if run is None:
            return
        # A run that is not finished has no task now, so it is pending again.
        restart = self.jobs[run["job_id"]]["spec"]["run"]["restart"]
        limit = restart.get("activeDeadlineSeconds")
        is_late = limit is not None and time.time() >= run["created_at"] + limit
        if succeeded or restart["policy"] != "ON_FAILURE" or is_late:
            self._finish(run, succeeded=succeeded)

    def _expunge_unreachable(self, now: float) -> list[float]:
        """Returns the times at which further tasks are expunged."""
        deadlines = []
        for task in [one for one in self.tasks.values() if one["state"] == UNREACHABLE]:
            if (deadline := task["since"] + EXPUNGE_SECONDS) > now:
                deadlines.append(deadline)
                continue
            del self.tasks[task["id"]]
            task["state"] = KILLED
            self.task_updated(task)
            self.task_ended(task, {})
        return deadlines

    def converge(self) -> float | None:
        now, previous, self._due = time.time(), self._due, {}
        deadlines = self._expunge_unreachable(now)
        for job_id, job in self.jobs.items():
            for schedule in job["schedules"].values():
                if not schedule["enabled"]:
                    continue
                key = job_id, schedule["id"], schedule["cron"]
                forbidden = schedule["concurrencyPolicy"] == "FORBID" and self.runs_of(job_id)
                if key in previous and previous[key] <= now and not forbidden:
                    self.start(job_id)
                self._due[key] = cron.following(schedule["cron"], now)
        return min([*deadlines, *self._due.values()], default=None)
