"""`mesos-containerizer launch` for the posix launcher: the parent process of each executor.

It follows Mesos's src/slave/containerizer/mesos/launch.cpp. Mesos's own is in the library, but
would map all of it once for every task.
"""

import contextlib
import json
import os
import pwd
import signal
import sys
from typing import Any, NoReturn

FORWARDED = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2)


def flag(name: str) -> str:
    return os.environ[f"MESOS_CONTAINERIZER_{name}"]


def command_line(command: dict[str, Any]) -> tuple[str, list[str]]:
    """The program and the argv of a CommandInfo, whose `arguments` include argument zero."""
    if command.get("shell", True):
        return "/bin/sh", ["sh", "-c", command["value"]]
    return command["value"], command.get("arguments") or [command["value"]]


def variables(message: dict[str, Any]) -> dict[str, str]:
    """The `environment` field of a message."""
    entries = message.get("environment", {}).get("variables", [])
    return {entry["name"]: entry.get("value", "") for entry in entries}


def execute(launch: dict[str, Any]) -> NoReturn:
    try:
        if "user" in launch and (user := pwd.getpwnam(launch["user"])).pw_uid != os.getuid():
            os.initgroups(user.pw_name, user.pw_gid)
            os.setgid(user.pw_gid)
            os.setuid(user.pw_uid)
        os.chdir(launch["working_directory"])
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, FORWARDED)
        os.execvpe(*command_line(launch["command"]), variables(launch))
    except (OSError, KeyError) as error:
        print(f"Failed to execute command: {error}", file=sys.stderr, flush=True)
        os._exit(1)


def main(*arguments: str) -> None:
    if arguments != ("launch",):
        sys.exit("usage: mesos-containerizer launch")
    launch = json.loads(flag("LAUNCH_INFO"))
    os.close(int(flag("PIPE_WRITE")))
    # The agent writes a byte once it has checkpointed this process.
    with open(int(flag("PIPE_READ")), "rb") as pipe:
        if not pipe.read(1):
            sys.exit("Failed to synchronize with agent (it's probably exited)")
    signal.pthread_sigmask(signal.SIG_BLOCK, FORWARDED)  # until the child's pid is known
    child = os.fork()
    if child == 0:
        execute(launch)

    def forward(number: int, _: object) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(child, number)

    for number in FORWARDED:
        signal.signal(number, forward)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, FORWARDED)
    _, status = os.waitpid(child, 0)
    # A restarted agent is not our parent, and learns the wait status only from this file.
    with open(f"{flag('RUNTIME_DIRECTORY')}/status", "w", encoding="ascii") as file:
        file.write(str(status))
