"""Runs Marathon's own health checks, and keeps the results of all kinds in the leader's memory.

The rules are those of HealthCheckActor. It files results under the instance, not the task, so a
relaunched instance shows those of its previous task until new ones arrive. Each version has its own
actors, and the API shows an instance's results from all of them.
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
RECONCILE_SECONDS = 600  # reconciliation_interval, at which the actors of unused versions stop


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


def _keyed(spec: Json, version: str) -> dict[CheckKey, Json]:
    checks = enumerate(spec["healthChecks"])
    return {CheckKey(spec["id"], version, index): one for index, one in checks}


class HealthMonitor:
    """Its methods are called within a transaction of the scheduler."""

    def __init__(self, scheduler: "AppScheduler") -> None:
        self._scheduler = scheduler
        self._results: dict[CheckKey, dict[str, Health]] = {}  # by instance id
        self._due: dict[CheckKey, float] = {}
        self._active: dict[CheckKey, Json] = {}
        self._reconciled_at = time.time()

    def _checks(self, task: Task) -> dict[CheckKey, Json]:
        spec = self._scheduler.spec_of(task)
        return _keyed(spec, task["version"]) if spec else {}

    def results(self, task: Task) -> list[Health]:
        instance_id = instance_of(task)
        return [one[instance_id] for one in self._results.values() if instance_id in one]

    def passes_all(self, task: Task) -> bool:
        found = (self._results.get(key, {}).get(instance_of(task)) for key in self._checks(task))
        return all(one and one.is_alive for one in found)

    def record_status(self, task: Task) -> None:
        """Takes the result of Mesos's check from the task's latest status."""
        if (is_healthy := task.get("healthy")) is None:
            return
        for key, check in self._checks(task).items():
            if check["protocol"] in MESOS_PROTOCOLS:
                self._record(key, check, task, None if is_healthy else "")

    def start_due_checks(self) -> list[float]:
        """Returns the times at which the next ones are due."""
        now, apps = time.time(), self._scheduler.apps
        if now > self._reconciled_at + RECONCILE_SECONDS:
            self._active, self._reconciled_at = {}, now
        checks = {key: one for key, one in self._active.items() if key.app_id in apps}
        for app_id, app in apps.items():
            checks |= _keyed(app["spec"], app["version"])
            for task in self._scheduler.listed_tasks(app_id):
                checks |= self._checks(task)
        self._active, self._results = checks, {key: self._results.get(key, {}) for key in checks}
        due = {}
        for key, check in checks.items():
            if check["protocol"] not in MARATHON_PROTOCOLS:
                continue
            interval = max(1, check["intervalSeconds"])
            due[key] = self._due.get(key, now + min(interval, FIRST_CHECK_SECONDS))
            if due[key] <= now:
                due[key] = now + interval
                self._start_round(key, check)
        self._due = due
        return list(due.values())

    def _start_round(self, key: CheckKey, check: Json) -> None:
        tasks = self._scheduler.tasks_of(key.app_id)
        for instance_id in self._results[key].keys() - set(map(instance_of, tasks)):
            del self._results[key][instance_id]
        for task in tasks:
            if (task["state"], task["version"]) == (RUNNING, key.version):
                threading.Thread(target=self._probe, args=(key, check, task), daemon=True).start()

    def _probe(self, key: CheckKey, check: Json, task: Task) -> None:
        path = check.get("path", "") if check["protocol"] == "HTTP" else None
        port = port_of(check, task["ports"])
        cause = probes.failure(task["host"], port, path, check["timeoutSeconds"])
        with self._scheduler.transaction():
            self._record(key, check, task, cause)

    def _record(self, key: CheckKey, check: Json, task: Task, failure: str | None) -> None:
        results, now = self._results.setdefault(key, {}), time.time()
        # Even a failure that is ignored leaves a result, which is not alive.
        health = results.setdefault(instance_of(task), Health())
        if failure is None:
            health.first_success = health.first_success or now
            health.last_success, health.consecutive_failures = now, 0
        else:
            in_grace = now < task.get("since", 0) + check["gracePeriodSeconds"]
            if task["state"] != RUNNING or (in_grace and not health.first_success):
                return
            # The count excludes this failure, so the kill comes one later than the name says.
            if 0 < check["maxConsecutiveFailures"] <= health.consecutive_failures:
                self._scheduler.kill_unhealthy(task, health)
            health.last_failure, health.last_failure_cause = now, failure
            health.consecutive_failures += 1
