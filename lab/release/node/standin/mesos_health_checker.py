"""Runs a task's HealthCheck in its executor, with the rules of src/checks/health_checker.cpp."""

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from . import node, probes
from .mesos_containerizer import command_line

Json = dict[str, Any]


class Verdict(NamedTuple):
    is_healthy: bool
    kills_task: bool


def _command_failure(command: Json, environment: dict[str, str], timeout: float) -> str | None:
    program, argv = command_line(command)
    with subprocess.Popen(
        argv, executable=program, env=environment, stdout=2, process_group=0
    ) as process:
        try:
            return f"Command returned {process.returncode}" if process.wait(timeout) else None
        except subprocess.TimeoutExpired:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            return f"Command timed out after {timeout} s"


def _failure(check: Json, environment: dict[str, str]) -> str | None:
    timeout = check["timeout_seconds"] or 2**20  # 0 means no limit
    if check["type"] == "COMMAND":
        return _command_failure(check["command"], environment, timeout)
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
