#!/usr/bin/python3
"""A `systemctl` for the tests' nodes, which have no systemd: runs the units that
dcos_install.sh and pkgpanda write, with their waits and restarts, stops them, and answers `show`
from what it did.

A unit is one group of processes: the one that keeps it, and what that starts."""

import glob
import json
import os
import select
import shlex
import signal
import socket
import subprocess
import sys
import time

UNITS, STATE = "/etc/systemd/system", "/run/minisystemd"
WANTS = f"{UNITS}/dcos.target.wants"
RESTART_SECONDS, TIMER_SECONDS = 1, 10


def note(text):
    with open(f"{STATE}/log", "a", encoding="utf-8") as file:
        file.write(text + "\n")


def entries(unit):
    """The (key, value) lines of a unit file and of those that add to it."""
    found = []
    for name in [f"{UNITS}/{unit}", *sorted(glob.glob(f"{UNITS}/{unit}.d/*.conf"))]:
        with open(name, encoding="utf-8") as file:
            found += [tuple(line.strip().split("=", 1)) for line in file if "=" in line]
    return found


def environment(lines):
    found = dict(os.environ)
    for key, value in lines:
        name = value.removeprefix("-")  # a minus: it may be missing
        if key == "EnvironmentFile" and (name == value or os.path.exists(name)):
            with open(name, encoding="utf-8") as file:
                pairs = (line.strip().split("=", 1) for line in file if "=" in line)
                found |= {key: value.strip("'") for key, value in pairs}
    return found


def spawn(unit, command, lines, user=None):
    with open(f"{STATE}/{unit}.out", "ab") as output:
        return subprocess.Popen(
            shlex.split(command),
            env=environment(lines) | {"NOTIFY_SOCKET": f"@{unit}"},
            cwd=dict(lines).get("WorkingDirectory"),
            user=user,
            group=user,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )


def save(unit, **state):
    with open(f"{STATE}/{unit}.json.new", "w", encoding="ascii") as file:
        json.dump(state, file)
    os.replace(f"{STATE}/{unit}.json.new", f"{STATE}/{unit}.json")


def run_steps(unit, lines, keys):
    """Runs the steps in order; False at the first that fails and is not marked with a minus."""
    for key in keys:
        for command in (value for name, value in lines if name == key):
            if spawn(unit, command.removeprefix("-"), lines).wait() and not command.startswith("-"):
                note(f"failed {unit}: {command}")
                return False
    return True


def wanted_now(lines):
    """Whether the conditions hold: each of them, and one of those behind a bar."""
    found = {True: [], False: []}
    for value in (value for key, value in lines if key == "ConditionPathExists"):
        there = os.path.exists(value.lstrip("|!"))
        found[value.startswith("|")].append(there != ("!" in value))
    return all(found[False]) and (any(found[True]) or not found[True])


def start_once(unit):
    """A oneshot unit, after what it requires."""
    lines = entries(unit)
    if not all(start_once(value) for key, value in lines if key == "Requires"):
        return False
    if not wanted_now(lines):  # evaluated after the required units have run
        return True
    if ("Type", "oneshot") not in lines:
        supervise(unit)
        return True
    good = run_steps(unit, lines, ("ExecStartPre", "ExecStart", "ExecStartPost"))
    save(
        unit,
        ActiveState="inactive" if good else "failed",
        Type="oneshot",
        ExecMainStatus="0" if good else "1",
    )
    return good


def start_main(unit, lines):
    """The main process, once it has started; with Type=notify, once it is ready or has ended."""
    settings = dict(lines)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(f"\0{unit}")
        process = spawn(unit, settings["ExecStart"], lines, settings.get("User"))
        while settings.get("Type") == "notify" and process.poll() is None:
            if select.select([listener], [], [], 0.2)[0] and b"READY=1" in listener.recv(4096):
                break
    return process


def supervise(unit):
    """A service for as long as its Restart= says."""
    lines = entries(unit)
    oneshot = ("Type", "oneshot") in lines
    active = "0"
    while True:
        save(
            unit,
            ActiveState="activating",
            SubState="start-pre",
            ActiveEnterTimestampMonotonic=active,
        )
        if run_steps(unit, lines, ("ExecStartPre",)):
            process = start_main(unit, lines)
            active = active if oneshot else str(time.monotonic_ns() // 1000)
            save(
                unit,
                ActiveState="active",
                SubState="running",
                Pid=process.pid,
                ActiveEnterTimestampMonotonic=active,
            )
            code = process.wait()
            note(f"ended {unit}: {code}")
            restart = dict(lines).get("Restart")
            if restart != "always" and not (restart == "on-failure" and code):
                save(
                    unit,
                    ActiveState="inactive" if code == 0 else "failed",
                    Type="oneshot" if oneshot else "simple",
                    ExecMainStatus=str(code),
                )
                return
        save(
            unit,
            ActiveState="activating",
            SubState="auto-restart",
            ActiveEnterTimestampMonotonic=active,
        )
        time.sleep(RESTART_SECONDS)


def keep_time(unit):
    """A timer's service again and again, faster than the timer would."""
    while True:
        time.sleep(TIMER_SECONDS)
        start_once(unit.replace(".timer", ".service"))


def detach(verb, unit):
    process = subprocess.Popen(
        [sys.executable, __file__, verb, unit],
        start_new_session=True,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    with open(f"{STATE}/{unit}.group", "w", encoding="ascii") as file:
        file.write(str(process.pid))


def send(unit, number):
    """Sends a signal to all processes of a unit; False when there are none."""
    try:
        with open(f"{STATE}/{unit}.group", encoding="ascii") as file:
            os.killpg(int(file.read()), number)
    except (FileNotFoundError, ProcessLookupError):
        return False
    return True


def start(unit, block):
    """Starts a unit that does not run; False when a oneshot fails that is waited for."""
    if send(unit, 0):
        return True
    if not unit.endswith(".service"):
        save(unit, ActiveState="active", SubState="waiting")
        if unit.endswith(".timer"):
            detach("time", unit)
    elif os.path.lexists(f"{WANTS}/{unit}"):
        save(unit, ActiveState="activating", SubState="start-pre")
        detach("supervise", unit)
    elif block:
        return start_once(unit)
    else:
        detach("once", unit)
    return True


def is_settled(unit):
    """Whether its start has succeeded or failed."""
    with open(f"{STATE}/{unit}.json", encoding="ascii") as file:
        state = json.load(file)
    return state["ActiveState"] != "activating" or state["SubState"] == "auto-restart"


def start_target(block):
    """Starts what dcos.target wants; with `block` until each has started or failed to."""
    units = sorted(os.listdir(WANTS))
    for unit in units:
        start(unit, block=False)
    while block and not all(is_settled(unit) for unit in units):
        time.sleep(0.2)


def stop(unit):
    """Ends a unit with all that it started, but for what took a session of its own, as tasks do."""
    while send(unit, signal.SIGKILL):
        time.sleep(0.02)
    save(unit, ActiveState="inactive", SubState="dead")


def state_of(name):
    state = {
        "Id": name,
        "Description": "",
        "LoadState": "loaded",
        "ActiveState": "active",
        "SubState": "waiting",
        "ExecMainStatus": "0",
        "ActiveEnterTimestampMonotonic": "0",
    }
    if os.path.exists(f"{STATE}/{name}.json"):
        with open(f"{STATE}/{name}.json", encoding="ascii") as file:
            state |= json.load(file)
    return state


def show(names, keys):
    for state in map(state_of, names):
        print(
            "\n".join(f"{key}={value}" for key, value in state.items() if key in keys), end="\n\n"
        )


def list_active(names):
    for state in map(state_of, names):
        if state["ActiveState"] == "active":
            print(state["Id"], state["LoadState"], "active", state["SubState"], "(of a test)")


def main(arguments):
    os.makedirs(STATE, exist_ok=True)
    words = [word for word in arguments if not word.startswith("-")]
    verb, names = (words[0] if words else "version"), words[1:]
    if verb not in ("show", "list-units", "is-active"):
        note(" ".join(["systemctl", *arguments]))
    if verb == "supervise":
        supervise(names[0])
    elif verb == "time":
        keep_time(names[0])
    elif verb == "once":
        start_once(names[0])
    elif verb == "show":
        keys = next(word for word in arguments if word.startswith("--property=")).partition("=")[2]
        show(names, keys.split(","))
    elif verb == "list-units":
        list_active(names)
    elif verb == "is-active":
        known = os.path.exists(f"{STATE}/{names[0]}.json")
        sys.exit(0 if known and state_of(names[0])["ActiveState"] == "active" else 3)
    elif verb == "version":
        print("systemd 252 (252-test)")
    elif verb == "start" and names == ["dcos.target"]:
        start_target("--no-block" not in arguments)
    elif verb in ("start", "stop"):
        for unit in (name if "." in name else f"{name}.service" for name in names):
            if verb == "stop":
                stop(unit)
            elif not start(unit, "--no-block" not in arguments):
                print(f"Job for {unit} failed.", file=sys.stderr)
                sys.exit(1)


if __name__ == "__main__":
    main(sys.argv[1:])
