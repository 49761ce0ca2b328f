"""The cluster as libvirt, the pool and the nodes show it, without asking dcosforge."""

import http.client
import json
import os
import re
import subprocess
import time
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from .moves import AGENTS, MASTERS, NODES

POOL = Path("/var/lib/libvirt/dcosforge/dcos-lab")
VOLUMES = "/var/lib/mesos/slave/volumes/roles/slave_public"
MASTER_ADDRESSES = [f"10.1.1.{49 + index}" for index in range(len(MASTERS))]


class Disk(NamedTuple):
    """A system disk. A reimage can give a new file the name of the old one."""

    node: str
    name: str
    created: str


@dataclass(frozen=True)
class Machines:
    running: set[str]
    attached: dict[str, Disk]
    disks: set[Disk]

    @property
    def kept(self) -> set[Disk]:
        return self.disks - set(self.attached.values())


def state_directory() -> Path:
    return Path(os.environ["DCOSFORGE_STATE_DIR"], "dcos-lab")


def virsh(*words: str) -> str:
    return subprocess.run(["virsh", "-q", *words], check=True, capture_output=True).stdout.decode()


def machines() -> Machines:
    disks = {}
    for path in POOL.glob("*.qcow2"):
        if (node := path.name.split("-")[0]) in NODES:
            created = subprocess.check_output(["stat", "-c", "%i %w", path], text=True)
            disks[path.name] = Disk(node, path.name, created.strip())
    running = set()
    attached: dict[str, Disk] = {}
    for node, state in re.findall(r" dcos-lab-(\w+) +(.*)", virsh("list", "--all")):
        if node in NODES:
            if state.strip() == "running":
                running.add(node)
            files = virsh("domblklist", f"dcos-lab-{node}")
            attached |= {disk.node: disk for name, disk in disks.items() if name in files}
    return Machines(running, attached, set(disks.values()))


def cut_power(node: str) -> None:
    virsh("destroy", f"dcos-lab-{node}")


def read_volumes(agent: str) -> dict[str, list[str]] | None:
    """The lines in each volume of the agent, or None if it does not answer."""
    options = ["BatchMode=yes", "ConnectTimeout=5", "IdentitiesOnly=yes"]
    # Every wipe changes the host key, and only the lab's own nodes are in its network.
    options += ["StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null"]
    ssh = ["timeout", "30", "ssh", "-F", "/dev/null", "-i", str(state_directory() / "id_ed25519")]
    ssh += [f"-o{option}" for option in options]
    script = f"cd {VOLUMES} 2>/dev/null && grep -saoHE '[-0-9a-f]{{36}}' */log; true"
    done = subprocess.run(
        [*ssh, f"root@{AGENTS[agent]}", script], stdin=subprocess.DEVNULL, capture_output=True
    )
    if done.returncode:
        return None
    volumes: dict[str, list[str]] = {}
    for volume, line in re.findall(r"(.+)/log:(.+)", done.stdout.decode(errors="replace")):
        volumes.setdefault(volume, []).append(line)
    return volumes


def request(url: str, method: str = "GET", body: object = None) -> Any:
    """The JSON of a successful response, or None."""
    data = None if body is None else json.dumps(body).encode()
    message = urllib.request.Request(url, data, {"Content-Type": "application/json"}, method=method)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(message, timeout=5) as response:
            return json.load(response)
    except (OSError, ValueError, http.client.HTTPException):
        return None


def ask_masters(port: int, path: str, method: str = "GET", body: object = None) -> Any:
    responses = (request(f"http://{one}:{port}{path}", method, body) for one in MASTER_ADDRESSES)
    return next((one for one in responses if one is not None), None)


def schedulable_agents() -> set[str]:
    """Those that Mesos offers to frameworks."""
    listed = (ask_masters(5050, "/master/slaves") or {}).get("slaves", [])
    active = {one["hostname"] for one in listed if one["active"] and not one.get("deactivated")}
    return {agent for agent, address in AGENTS.items() if address in active}


def shut_down_replaced_frameworks() -> None:
    """Removes a Marathon of erased masters, as a drain that waits for it advises."""
    listed = (ask_masters(5050, "/master/frameworks") or {}).get("frameworks", [])
    active = {one["name"] for one in listed if one["active"]}
    for one in listed:
        if not one["active"] and one["name"] in active:
            call = {"type": "TEARDOWN", "teardown": {"framework_id": {"value": one["id"]}}}
            ask_masters(5050, "/api/v1", "POST", call)


def comes_true(condition: Callable[[], object], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(1)
    return True


class ClusterFile:
    """The scenario's cluster file, in which each agent has a line of its own."""

    def __init__(self) -> None:
        self._path = Path(os.environ["DCOSFORGE_CONFIG"])

    @property
    def nodes(self) -> set[str]:
        return set(NODES) - set(re.findall(r"^#  - \{names: (\w+)", self._path.read_text(), re.M))

    def remove(self, agent: str) -> None:
        self._replace(rf"^(  - \{{names: {agent},)", r"#\1")

    def add(self, agent: str) -> None:
        self._replace(rf"^#(  - \{{names: {agent},)", r"\1")

    def set_memory(self, size: str) -> None:
        self._replace(r"^(  agent: \{memory: )\w+", rf"\g<1>{size}")

    def _replace(self, pattern: str, replacement: str) -> None:
        self._path.write_text(re.sub(pattern, replacement, self._path.read_text(), flags=re.M))
