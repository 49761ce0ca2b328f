"""What dcos-log answers: the end of a unit's journal, or of what a task wrote."""

import os
import re
import subprocess

from . import mesos, net, web

BASE = "/system/v1/logs/v2/"
LINES = 10
COMPONENT = re.compile(BASE + r"component(?:/([\w@.-]+))?")
TASK = re.compile(BASE + r"task/([\w.-]+)/file/([\w.-]+)")


def journal(unit, lines):
    command = ["journalctl", "--no-pager", "--quiet", f"--lines={lines}", "--output=short-iso"]
    run = subprocess.run(command + ([f"--unit={unit}"] if unit else []), capture_output=True,
                         timeout=30,
                         check=False)
    return web.Message(200 if run.stdout else 204, run.stdout)


def executors(state):
    return [executor for framework in state["frameworks"] + state["completed_frameworks"]
            for executor in framework["executors"] + framework["completed_executors"]]


def agent_of(task):
    """The id of the agent that runs or ran a task."""
    state = web.request(net.leader("mesos"), mesos.MASTER_PORT, "/state").json()
    for framework in state["frameworks"] + state["completed_frameworks"]:
        for one in framework["tasks"] + framework["completed_tasks"]:
            if one["id"] == task:
                return one["slave_id"]
    raise LookupError(f"there is no task {task}")


def answer(request, address, master):
    """A master sends those who ask for a task's log on to its agent."""
    path, skip = request.path.partition("?")[0], request.query().get("skip", [""])[0]
    lines = abs(int(skip or 0)) or LINES
    if match := COMPONENT.fullmatch(path):
        return journal(match.group(1), lines)
    match = TASK.fullmatch(path)
    if match is None:
        return web.NOT_FOUND
    task, name = match.groups()
    if master:
        rest = request.path.removeprefix("/system/v1")
        return web.Message(307, headers={"location": f"/system/v1/agent/{agent_of(task)}{rest}"})
    state = web.request(address, mesos.AGENT_PORT, "/state").json()
    for executor in executors(state):
        path = f"{executor['directory']}/{name}"
        if executor["id"] == task and os.path.exists(path):
            with open(path, "rb") as file:
                return web.Message(200, b"".join(file.read().splitlines(keepends=True)[-lines:]))
    raise LookupError(f"there is no {name} of {task}")
