"""mesos-executor: runs one command task and reports it over Mesos's v1 executor API.

The library has no executor. States, messages and grace periods follow src/launcher/executor.cpp.
"""

import base64
import contextlib
import http.client
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from typing import Any, NoReturn
from uuid import uuid4

from .mesos_containerizer import command_line, variables
from .mesos_health_checker import check_statuses, empty_status, verdicts

Json = dict[str, Any]

DEFAULT_GRACE_SECONDS = 3.0
RETRY_SECONDS = 0.5  # a restarted agent waits executor_reregistration_timeout (10 s) for us
UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "secs": 1, "mins": 60, "hrs": 3600}
UNITS |= {"days": 86400, "weeks": 604800}
CONNECTION_ERRORS = (OSError, ValueError, http.client.HTTPException)


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def seconds(duration: str) -> float:
    """A Mesos duration such as 15mins."""
    number, unit, _ = re.split("([a-z]+)$", duration)
    return float(number) * UNITS[unit]


def grace_period(message: Json, default: float) -> float:
    period = message.get("kill_policy", {}).get("grace_period")
    return int(period["nanoseconds"]) / 1e9 if period else default


def records(response: http.client.HTTPResponse) -> Iterator[Json]:
    """RecordIO: a decimal length, a newline, and that many bytes."""
    while length := response.readline():
        yield json.loads(response.read(int(length)))


class Executor:
    def __init__(self) -> None:
        self.ids = {
            "framework_id": {"value": os.environ["MESOS_FRAMEWORK_ID"]},
            "executor_id": {"value": os.environ["MESOS_EXECUTOR_ID"]},
        }
        # Executors that shut down must be done before the agent destroys their container.
        self.shutdown_grace = seconds(os.environ["MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD"]) - 1
        self.lock = threading.RLock()  # guards what follows
        self.subscribed = self.killed = self.ended = self.shutting_down = False
        self.task_acknowledged = self.reports_killing = self.failed_health_check = False
        self.task: Json = {}
        self.findings: Json = {}  # an update for one kind of check repeats the other's result
        self.process: subprocess.Popen[bytes] | None = None
        self.unacknowledged: dict[str, Json] = {}  # updates by UUID, oldest first

    @contextlib.contextmanager
    def call(self, kind: str, body: Json) -> Iterator[http.client.HTTPResponse]:
        connection = http.client.HTTPConnection(os.environ["MESOS_AGENT_ENDPOINT"])
        with contextlib.closing(connection):
            message = json.dumps({**self.ids, "type": kind, kind.lower(): body})
            headers = {"Content-Type": "application/json", "Accept": "application/json"}
            connection.request("POST", "/api/v1/executor", message, headers)
            response = connection.getresponse()
            if response.status >= 300:
                raise OSError(f"{kind}: {response.status} {response.read().decode()}")
            yield response

    def send(self, update: Json) -> None:
        """An update that cannot be sent now goes with the next SUBSCRIBE."""
        try:
            with self.call("UPDATE", update):
                pass
        except CONNECTION_ERRORS as error:
            log(f"Failed to send {update['status']['state']}: {error}")

    def report(self, state: str, **fields: object) -> None:
        uuid = base64.b64encode(uuid4().bytes).decode()
        status = {"task_id": self.task["task_id"], "state": state, "source": "SOURCE_EXECUTOR"}
        status |= {"executor_id": self.ids["executor_id"], "uuid": uuid, "timestamp": time.time()}
        if "check" in self.task:
            status["check_status"] = empty_status(self.task["check"])
        self.unacknowledged[uuid] = {"status": status | fields}
        if self.subscribed:
            self.send(self.unacknowledged[uuid])

    def launch(self, task: Json) -> None:
        self.task = task
        log(f"Starting task {task['task_id']['value']}")
        self.report("TASK_STARTING")
        program, argv = command_line(task["command"])
        environment = {**os.environ, **variables(task["command"])}
        try:
            self.process = subprocess.Popen(
                argv, executable=program, env=environment, process_group=0
            )
        except OSError as error:
            self.finish("TASK_FAILED", f"Failed to execute command: {error}")
            return
        log(f"Forked command at {self.process.pid}")
        self.report("TASK_RUNNING")
        threading.Thread(target=self.reap, args=(self.process,), daemon=True).start()
        if "health_check" in task:
            threading.Thread(target=self.check_health, args=(environment,), daemon=True).start()
        if "check" in task:
            threading.Thread(target=self.check, args=(environment,), daemon=True).start()

    def check(self, environment: dict[str, str]) -> None:
        for status in check_statuses(self.task["check"], environment):
            with self.lock:
                if self.killed or self.ended:
                    return
                self.findings["check_status"] = status
                reason = "REASON_TASK_CHECK_STATUS_UPDATED"
                self.report("TASK_RUNNING", reason=reason, **self.findings)

    def check_health(self, environment: dict[str, str]) -> None:
        for verdict in verdicts(self.task["health_check"], environment):
            with self.lock:
                if self.killed or self.ended:
                    return
                self.findings["healthy"] = verdict.is_healthy
                reason = "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED"
                self.report("TASK_RUNNING", reason=reason, **self.findings)
                if verdict.kills_task:
                    self.failed_health_check = True
                    self.kill(grace_period(self.task, DEFAULT_GRACE_SECONDS))

    def reap(self, process: subprocess.Popen[bytes]) -> None:
        code = process.wait()
        how = f"exited with status {code}"
        if code < 0:
            how = f"terminated with signal {signal.strsignal(-code)}"
        with self.lock:
            state = "TASK_KILLED" if self.killed else "TASK_FAILED" if code else "TASK_FINISHED"
            self.finish(state, f"Command {how}")

    def finish(self, state: str, message: str) -> None:
        log(message)
        self.ended = True
        health = {"healthy": False} if self.failed_health_check else {}
        self.report(state, message=message, **health)
        if self.shutting_down and not self.subscribed:
            self.exit()

    def send_signal(self, number: int) -> None:
        if self.process:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, number)

    def kill(self, grace: float) -> None:
        """SIGTERM, then SIGKILL. A second call can shorten the grace period but not extend it."""
        if self.ended or not self.process:
            return
        log(f"Received kill for task {self.task['task_id']['value']} with grace period {grace} s")
        if not self.killed:
            self.killed = True
            if self.reports_killing:
                self.report("TASK_KILLING")
            self.send_signal(signal.SIGTERM)
        timer = threading.Timer(grace, self.send_signal, (signal.SIGKILL,))
        timer.daemon = True
        timer.start()

    def shut_down(self) -> None:
        with self.lock:
            self.shutting_down = True
            if self.ended or not self.process:
                self.exit()
            self.kill(self.shutdown_grace)

    def exit(self) -> NoReturn:
        self.send_signal(signal.SIGKILL)  # whatever the command left in the background
        os._exit(0)

    def handle(self, kind: str, body: Json, replayed: set[str]) -> None:
        if kind == "SUBSCRIBED":
            log(f"Subscribed executor on {body['agent_info']['hostname']}")
            self.subscribed = True
            capabilities = body["framework_info"].get("capabilities", [])
            self.reports_killing = {"type": "TASK_KILLING_STATE"} in capabilities
            for uuid, update in self.unacknowledged.items():
                if uuid not in replayed:
                    self.send(update)
        elif kind == "LAUNCH":
            self.launch(body["task"])
        elif kind == "KILL":
            self.kill(grace_period(body, grace_period(self.task, DEFAULT_GRACE_SECONDS)))
        elif kind == "ACKNOWLEDGED":
            self.task_acknowledged = True
            self.unacknowledged.pop(body["uuid"], None)
            if self.ended and not self.unacknowledged:
                self.exit()
        elif kind in ("SHUTDOWN", "ERROR"):
            log(body.get("message", "Shutting down"))
            self.shut_down()

    def subscribe(self) -> None:
        """Handles events until the connection to the agent ends."""
        with self.lock:
            updates = dict(self.unacknowledged)
            tasks = [self.task] if self.task and not self.task_acknowledged else []
        body = {"unacknowledged_updates": list(updates.values()), "unacknowledged_tasks": tasks}
        with self.call("SUBSCRIBE", body) as response:
            for event in records(response):
                with self.lock:
                    self.handle(event["type"], event.get(event["type"].lower(), {}), set(updates))

    def run(self) -> NoReturn:
        # Mesos sets the variable only for frameworks that checkpoint.
        patience = seconds(os.environ.get("MESOS_RECOVERY_TIMEOUT", "0secs"))
        deadline = time.monotonic() + patience
        while True:
            with contextlib.suppress(*CONNECTION_ERRORS):
                self.subscribe()
            with self.lock:
                if self.subscribed:
                    log("Disconnected from the agent")
                    self.subscribed, deadline = False, time.monotonic() + patience
                if time.monotonic() >= deadline or (self.shutting_down and self.ended):
                    self.shut_down()
            time.sleep(RETRY_SECONDS)


def main(*_flags: str) -> None:
    executor = Executor()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: threading.Thread(target=executor.shut_down).start())
    executor.run()
