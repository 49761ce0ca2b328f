"""Runs Marathon's own health checks, and keeps the results of all kinds in the leader's memory.

The rules are those of HealthCheckActor. It files results under the instance, not the task, so a
relaunched instance shows those of its previous task until new ones arrive.
"""

import threading
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from .. import probes
from .driver import Json
from .health_checks import MARATHON_PROTOCOLS, MESOS_PROTOCOLS, port_of
from .scheduler import RUNNING, Task
from .service import timestamp
from .task_ids import full_instance_id, instance_of

if TYPE_CHECKING:
    from .apps import AppScheduler

FIRST_CHECK_SECONDS = 5


class CheckKey(NamedTuple):
    app_id: str
    version: str
    position: int  # in healthChecks


@dataclass
class Health:
    first_success: float | None = None
    last_success: float | None = None
    last_failure: float | None = None
    last_failure_cause: str | None = None
    consecutive_failures: int = 0

    @property
    def is_alive(self) -> bool:
        return (self.last_success or 0) > (self.last_failure or 0)

    def view(self, task: Task) -> Json:
        view = {
            "alive": self.is_alive,
            "consecutiveFailures": self.consecutive_failures,
            "instanceId": f"instance [{full_instance_id(task)}]",  # Instance.Id.toString
            "firstSuccess": self.first_success and timestamp(self.first_success),
            "lastSuccess": self.last_success and timestamp(self.last_success),
            "lastFailure": self.last_failure and timestamp(self.last_failure),
            "lastFailureCause": self.last_failure_cause,
        }
        return {key: value for key, value in view.items() if value is not None}


class HealthMonitor:
    """Its methods are called within a transaction of the scheduler."""

    def __init__(self, scheduler: "AppScheduler") -> None:
        self._scheduler = scheduler
        self._results: dict[CheckKey, dict[str, Health]] = {}  # by instance id
        self._due: dict[CheckKey, float] = {}

    def _checks(self, task: Task) -> dict[CheckKey, Json]:
        spec = self._scheduler.spec_of(task)
        checks = enumerate(spec["healthChecks"] if spec else [])
        return {CheckKey(task["owner"], task["version"], index): one for index, one in checks}

    def results(self, task: Task) -> list[Health]:
        found = (self._results.get(key, {}).get(instance_of(task)) for key in self._checks(task))
        return [one for one in found if one]

    def passes_all(self, task: Task) -> bool:
        return sum(one.is_alive for one in self.results(task)) == len(self._checks(task))

    def record_status(self, task: Task) -> None:
        """Takes the result of Mesos's check from the task's latest status."""
        if (is_healthy := task.get("healthy")) is None:
            return
        for key, check in self._checks(task).items():
            if check["protocol"] in MESOS_PROTOCOLS:
                self._record(key, check, task, None if is_healthy else "")

    def start_due_checks(self) -> list[float]:
        """Returns the times at which the next ones are due."""
        now = time.time()
        listed = [
            t for app_id in self._scheduler.apps for t in self._scheduler.listed_tasks(app_id)
        ]
        checks: dict[CheckKey, Json] = {}
        tasks: dict[CheckKey, list[Task]] = {}
        for task in listed:
            for key, check in self._checks(task).items():
                checks[key] = check
                tasks.setdefault(key, []).append(task)
        self._results = {key: self._results.get(key, {}) for key in checks}
        due = {}
        for key, check in checks.items():
            if check["protocol"] not in MARATHON_PROTOCOLS:
                continue
            interval = max(1, check["intervalSeconds"])
            due[key] = self._due.get(key, now + min(interval, FIRST_CHECK_SECONDS))
            if due[key] <= now:
                due[key] = now + interval
                self._start_round(key, check, tasks[key])
        self._due = due
        return list(due.values())

    def _start_round(self, key: CheckKey, check: Json, tasks: list[Task]) -> None:
        active = {instance_of(task) for task in tasks if task["id"] in self._scheduler.tasks}
        for instance_id in self._results[key].keys() - active:
            del self._results[key][instance_id]
        for task in tasks:
            if task["state"] == RUNNING:
                threading.Thread(target=self._probe, args=(key, check, task), daemon=True).start()

    def _probe(self, key: CheckKey, check: Json, task: Task) -> None:
        path = check.get("path", "") if check["protocol"] == "HTTP" else None
        port = port_of(check, task["ports"])
        cause = probes.failure(task["host"], port, path, check["timeoutSeconds"])
        with self._scheduler.transaction():
            self._record(key, check, task, cause)

    def _record(self, key: CheckKey, check: Json, task: Task, failure: str | None) -> None:
        results, now = self._results.setdefault(key, {}), time.time()
        health = results.get(instance_of(task), Health())
        if failure is None:
            health.first_success = health.first_success or now
            health.last_success, health.consecutive_failures = now, 0
        else:
            in_grace = now < task.get("since", 0) + check["gracePeriodSeconds"]
            if task["state"] != RUNNING or (in_grace and not health.first_success):
                return
            # The count excludes this failure, so the kill comes one later than the name says.
            if 0 < check["maxConsecutiveFailures"] <= health.consecutive_failures:
                self._scheduler.kill_unhealthy(task, health.last_failure_cause or "")
            health.last_failure, health.last_failure_cause = now, failure
            health.consecutive_failures += 1
        results[instance_of(task)] = health
