"""Runs a task's HealthCheck and CheckInfo in its executor, with the rules of src/checks."""

import contextlib
import os
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from . import node, probes
from .mesos_containerizer import command_line, variables

Json = dict[str, Any]


class Verdict(NamedTuple):
    is_healthy: bool
    kills_task: bool


def _timeout(check: Json) -> float:
    return float(check["timeout_seconds"] or 2**20)  # 0 means no limit


def _exit_code(command: Json, environment: dict[str, str], timeout: float) -> int:
    """Raises OSError unless the command exits by itself."""
    program, argv = command_line(command)
    with subprocess.Popen(
        argv, executable=program, env=environment | variables(command), stdout=2, process_group=0
    ) as process:
        try:
            code = process.wait(timeout)
        except subprocess.TimeoutExpired:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            raise OSError(f"Command timed out after {timeout} s") from None
    if code < 0:
        raise OSError(f"Command terminated with signal {-code}")
    return code


def _failure(check: Json, environment: dict[str, str]) -> str | None:
    timeout = _timeout(check)
    if check["type"] == "COMMAND":
        try:
            code = _exit_code(check["command"], environment, timeout)
        except OSError as error:
            return str(error)
        return f"Command returned {code}" if code else None
    target = check[check["type"].lower()]
    path = target.get("path", "") if check["type"] == "HTTP" else None
    return probes.failure("127.0.0.1", target["port"], path, timeout)


def verdicts(check: Json, environment: dict[str, str]) -> Iterator[Verdict]:
    """Yields each failure that counts, and only the first of consecutive successes."""
    grace_end = time.monotonic() + check["grace_period_seconds"]
    has_passed, failures = False, 0
    time.sleep(check["delay_seconds"])
    while True:
        if (cause := _failure(check, environment)) is None:
            if failures or not has_passed:
                yield Verdict(is_healthy=True, kills_task=False)
            has_passed, failures = True, 0
        elif has_passed or time.monotonic() > grace_end:
            failures += 1
            node.log(f"Health check failure {failures}: {cause}")
            # Unlike in Marathon's own checks, a limit of 0 kills at the first failure.
            yield Verdict(is_healthy=False, kills_task=failures >= check["consecutive_failures"])
        time.sleep(check["interval_seconds"])


def empty_status(check: Json) -> Json:
    """The CheckStatusInfo of a check that has no result."""
    return {"type": check["type"], check["type"].lower(): {}}


def _result(check: Json, environment: dict[str, str]) -> Json:
    target, timeout = check[check["type"].lower()], _timeout(check)
    if check["type"] == "COMMAND":
        return {"exit_code": _exit_code(target["command"], environment, timeout)}
    if check["type"] == "HTTP":
        response = probes.get("127.0.0.1", target["port"], target.get("path", ""), timeout)
        return {"status_code": response.status}
    try:
        socket.create_connection(("127.0.0.1", target["port"]), timeout).close()
    except ConnectionError:
        return {"succeeded": False}
    return {"succeeded": True}


def check_statuses(check: Json, environment: dict[str, str]) -> Iterator[Json]:
    """Yields each CheckStatusInfo that differs from the one before."""
    previous = empty_status(check)
    time.sleep(check["delay_seconds"])
    while True:
        status = empty_status(check)
        try:
            status[check["type"].lower()] = _result(check, environment)
        except OSError as error:
            node.log(f"{check['type']} check failed: {error}")
        if status != previous:
            yield status
        previous = status
        time.sleep(check["interval_seconds"])
