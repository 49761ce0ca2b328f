"""Readiness checks, which run only while a deployment waits for a task (ReadinessBehavior)."""

import threading
import time
from typing import TYPE_CHECKING

from .. import probes, web
from .driver import Json
from .health_checks import port_names
from .scheduler import RUNNING, Task

if TYPE_CHECKING:
    from .apps import AppScheduler


class ReadinessMonitor:
    """Its methods are called within a transaction of the scheduler."""

    def __init__(self, scheduler: "AppScheduler") -> None:
        self._scheduler = scheduler
        # By deployment and task. None stands for a check that has no result yet.
        self._results: dict[str, dict[str, Json | None]] = {}

    def _of_app(self, app_id: str) -> dict[str, Json | None]:
        deployment = self._scheduler.deployments.get(app_id)
        return self._results.get(deployment["id"], {}) if deployment else {}

    def results(self, app_id: str) -> list[Json]:
        return [one for one in self._of_app(app_id).values() if one]

    def is_awaited(self, task: Task) -> bool:
        results = self._of_app(task["owner"])
        return task["id"] in results and not (results[task["id"]] or {}).get("ready")

    def start_checks(self) -> None:
        deployments = self._scheduler.deployments
        self._results = {
            one["id"]: self._results.get(one["id"], {}) for one in deployments.values()
        }
        for app_id in deployments.keys() & self._scheduler.apps.keys():
            app, results = self._scheduler.apps[app_id], self._of_app(app_id)
            for check in app["spec"].get("readinessChecks", []):
                index = port_names(app["spec"]).index(check["portName"])
                for task in self._scheduler.current_tasks(app):
                    if task["state"] == RUNNING and task["id"] not in results:
                        results[task["id"]] = None
                        arguments = deployments[app_id]["id"], check, task, task["ports"][index]
                        threading.Thread(target=self._poll, args=arguments, daemon=True).start()

    def _poll(self, deployment_id: str, check: Json, task: Task, port: int) -> None:
        while True:
            try:
                response = probes.get(task["host"], port, check["path"], check["timeoutSeconds"])
                is_ready = response.status in check["httpStatusCodesForReady"]
            except OSError as error:
                response, is_ready = web.Message(504, str(error)), False
            result = {"name": check["name"], "taskId": task["id"], "ready": is_ready}
            if check["preserveLastResponse"]:
                result["lastResponse"] = {
                    "status": response.status,
                    "contentType": response.headers["content-type"],
                    "body": response.body.decode(errors="replace"),
                }
            with self._scheduler.transaction():
                if deployment_id not in self._results or task["id"] not in self._scheduler.tasks:
                    return
                self._results[deployment_id][task["id"]] = result
            if is_ready:
                return
            time.sleep(max(1, check["intervalSeconds"]))
