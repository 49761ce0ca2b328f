"""The node's checks, as `dcos-diagnostics check` (1.11) and `dcos-check-runner check` (1.12 on) run
them."""

import json
import os
import shutil
import subprocess
import sys

from . import clock, diagnostics, mesos, node, web

OK, WARNING, CRITICAL, UNKNOWN = range(4)
TOOLS = ("xz", "tar", "curl", "unzip", "ifconfig")


def _metric(port, name):
    answer = web.request(node.detect_ip(), port, "/metrics/snapshot", timeout=20)
    return OK if answer.json()[name] == 1 else CRITICAL, f"{name} is {answer.json()[name]}"


def components():
    """All units but the one that runs this very check."""
    port = diagnostics.PORT if node.role() == "master" else diagnostics.AGENT_PORT
    units = web.request("127.0.0.1", port, diagnostics.BASE, timeout=20).json()["units"]
    bad = [unit["output"] for unit in units
           if unit["health"] and not unit["id"].startswith("dcos-checks-poststart")]
    return CRITICAL if bad else OK, "; ".join(bad) or "all components are healthy"


def ip_detect_script():
    try:
        return OK, f"{node.detect_ip(timeout=1)} is a valid IPv4 address"
    except subprocess.TimeoutExpired as error:
        return UNKNOWN, f"Error executing detect_ip check {error.cmd[0]}: signal: killed\n"


def clock_sync():
    reason = clock.problem()
    return CRITICAL if reason else OK, reason or "Clock is synced"


def journal_directory():
    folder = "/var/log/journal"
    folder = folder if os.path.isdir(folder) else "/run/log/journal"
    return OK if os.path.isdir(folder) else CRITICAL, folder


def tool(name):
    found = shutil.which(name)
    return OK if found else CRITICAL, found or f"{name} is not in PATH"


def branch_of(settings):
    return tuple(int(part) for part in settings["version"].split(".")[:2])


def node_checks(role):
    """Every check by name; None for those of the other role."""
    master = role == "master"
    checks = {name: (lambda name=name: tool(name)) for name in TOOLS}
    checks |= {"ip_detect_script": ip_detect_script, "clock_sync": clock_sync,
               "journald_dir_permissions": journal_directory}
    of_masters = {"components_master": components, "mesos_master_replog_synchronized":
                  lambda: _metric(mesos.MASTER_PORT, "registrar/log/recovered")}
    of_agents = {"components_agent": components, "docker": lambda: tool("docker"),
                 "mesos_agent_registered_with_masters":
                 lambda: _metric(mesos.AGENT_PORT, "slave/registered")}
    return checks | dict.fromkeys(of_masters | of_agents) | (of_masters if master else of_agents)


def configured(settings):
    """The names of node-poststart; OSError or ValueError when the runner cannot start."""
    old = branch_of(settings) == (1, 11)
    name = "dcos-diagnostics-runner-config.json" if old else "dcos-check-config.json"
    with open(f"/opt/mesosphere/etc/{name}", encoding="utf-8") as file:
        return json.load(file).get("node_checks", {}).get("poststart", [])


def run(check):
    """A check that cannot connect or runs out of time is unknown, not critical."""
    try:
        status, output = check()
    except (OSError, ValueError, KeyError, SystemExit, subprocess.TimeoutExpired) as error:
        status, output = UNKNOWN, str(error)
    return {"status": status, "output": output}


def verdict(settings, role, names):
    """The exit status and the output. The status stays that of the checks that ran even when the
    output is an error (runner/runner.go in dcos/dcos-check-runner)."""
    checks = node_checks(role)
    results = {name: run(checks[name]) for name in sorted(names) if checks.get(name)}
    worst = max((result["status"] for result in results.values()), default=OK)
    unknown = [name for name in names if name not in checks]
    if unknown and branch_of(settings) >= (1, 13):
        return worst, {"error": "One or more requested checks could not be found on this node.",
                       "checks": [f"{unknown[-1]}: Check not found"]}
    return worst, {"status": worst, "checks": results}


def serve():
    """dcos-diagnostics, which also runs the checks: node/bin/dcos-diagnostics asks it to."""
    settings, role = node.settings(), node.role()

    def poststart(_):
        status, output = verdict(settings, node.role(), configured(settings))
        return web.Message(200, json.dumps(output), headers={"exit-status": status})

    diagnostics.main(settings, role, {"/checks": poststart})


def main(*arguments):
    words = [word for word in arguments if not word.startswith("-")]
    if len(words) < 2 or words[0] != "check" or words[1] not in ("node-poststart", "cluster"):
        node.fail("usage: check node-poststart|cluster [--list] [NAME...]")
    # A runner that cannot start exits with 1, the status of a warning, and prints no JSON.
    settings, role = node.settings(), node.role()
    try:
        names = configured(settings)
    except OSError as error:
        node.fail(f'level=fatal msg="unable to open config file: {error}"')
    except ValueError as error:
        node.fail(f'level=fatal msg="unable to decode a config file: {error}"')
    # The open-source release has no checks of the cluster.
    names = (words[2:] or names) if words[1] == "node-poststart" else []
    if "--list" in arguments:
        print(json.dumps({name: {"description": name, "timeout": "30s"} for name in sorted(names)
                          if node_checks(role).get(name)}, indent=2))
        return
    status, output = verdict(settings, role, names)
    print(json.dumps(output, indent=2))
    sys.exit(status)
