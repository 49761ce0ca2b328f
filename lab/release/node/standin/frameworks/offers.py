"""Matches what a task needs against a resource offer, and builds its TaskInfo."""

import itertools
from collections.abc import Sequence
from typing import NamedTuple

from .driver import Json

SCALARS = ("cpus", "mem", "disk", "gpus")
SHORTAGES = {
    "cpus": "InsufficientCpus",
    "mem": "InsufficientMemory",
    "disk": "InsufficientDisk",
    "gpus": "InsufficientGpus",
}
FRAMEWORK_LABEL, INSTANCE_LABEL = "marathon_framework_id", "marathon_task_id"


class TaskSpec(NamedTuple):
    """A task that waits for an offer."""

    owner: str  # the id of its app or job run
    id_prefix: str
    name: str
    run: Json  # cmd or args, env and SCALARS, which apps and jobs spell alike
    env: dict[str, str]
    version: str = ""
    ports: Sequence[int] = ()  # 0 is any port
    roles: Sequence[str] = ("*",)
    health_check: Json | None = None


class Allocation(NamedTuple):
    resources: list[Json]
    ports: list[int]


class Offer:
    """An offer, less what has been allocated from it."""

    def __init__(self, offer: Json) -> None:
        self.id: Json = offer["id"]
        self.agent_id: str = offer["agent_id"]["value"]
        self.hostname: str = offer["hostname"]
        self.role: str | None = offer.get("allocation_info", {}).get("role")  # with MULTI_ROLE
        self.attributes = _attributes(offer)
        self._unavailability: Json | None = offer.get("unavailability")
        self._resources: list[Json] = offer.get("resources", [])
        self._used_ports: set[int] = set()

    def is_in_maintenance(self, now: float) -> bool:
        """As Marathon's Availability with draining_seconds 0, which DC/OS does not change."""
        if not self._unavailability:
            return False
        elapsed = now * 1e9 - int(self._unavailability["start"]["nanoseconds"])
        duration = self._unavailability.get("duration")
        return elapsed > 0 and (duration is None or elapsed <= int(duration["nanoseconds"]))

    def reservations(self, framework_id: str | None) -> dict[str, list[Json]]:
        """The resources that this Marathon has reserved, by instance id."""
        found: dict[str, list[Json]] = {}
        for resource in self._resources:
            labels = _labels(resource)
            if INSTANCE_LABEL in labels and labels.get(FRAMEWORK_LABEL) == framework_id:
                found.setdefault(labels[INSTANCE_LABEL], []).append(resource)
        return found

    def mount_disks(self, sizes: dict[str, float]) -> dict[str, Json] | None:
        """The smallest free MOUNT disk for each volume; it cannot be split (findMountMatches)."""
        free = [
            one
            for one in self._resources
            if one.get("role", "*") == "*"
            and one.get("disk", {}).get("source", {}).get("type") == "MOUNT"
        ]
        free.sort(key=lambda one: one["scalar"]["value"])
        found = {}
        for volume_id, size in sizes.items():
            disk = next((one for one in free if one["scalar"]["value"] >= size), None)
            if disk is None:
                return None
            free.remove(disk)
            found[volume_id] = disk
        return found

    def remove(self, resources: list[Json]) -> None:
        self._resources = [one for one in self._resources if one not in resources]

    def usable(self, spec: TaskSpec) -> list[Json]:
        return [
            one
            for one in self._resources
            if one.get("role", "*") in spec.roles
            and "disk" not in one
            and INSTANCE_LABEL not in _labels(one)
        ]

    def shortage(self, spec: TaskSpec) -> str | None:
        """Marathon's name for the first scalar that does not suffice."""
        usable = self.usable(spec)
        for name in SCALARS:
            amounts = (one["scalar"]["value"] for one in usable if one["name"] == name)
            if max(amounts, default=0) < spec.run[name]:
                return SHORTAGES[name]
        return None

    def allocate(self, spec: TaskSpec) -> Allocation | None:
        """Takes the task's resources out of the offer, or nothing if it does not fit."""
        usable = self.usable(spec)
        scalars = []
        for name in SCALARS:
            if amount := spec.run[name]:
                enough = (r for r in usable if r["name"] == name and r["scalar"]["value"] >= amount)
                if (resource := next(enough, None)) is None:
                    return None
                scalars.append((resource, amount))
        ports: dict[int, Json] = {}
        for wanted in spec.ports:
            free = (
                (port, resource)
                for resource in usable
                if resource["name"] == "ports"
                for port in _ports(resource)
                if wanted in (0, port) and port not in self._used_ports and port not in ports
            )
            if (found := next(free, None)) is None:
                return None
            ports[found[0]] = found[1]

        # Each part is a copy of the offered resource: Mesos wants its role and allocation back.
        parts = [resource | {"scalar": {"value": amount}} for resource, amount in scalars]
        parts += [
            resource | {"ranges": {"range": [{"begin": port, "end": port}]}}
            for port, resource in ports.items()
        ]
        for resource, amount in scalars:
            # Mesos computes scalars with three decimals.
            resource["scalar"] = {"value": round(resource["scalar"]["value"] - amount, 3)}
        self._used_ports.update(ports)
        return Allocation(parts, list(ports))


def _attributes(offer: Json) -> dict[str, str]:
    found = {}
    for one in offer.get("attributes", []):
        if "text" in one:
            found[one["name"]] = one["text"]["value"]
        elif "scalar" in one:
            found[one["name"]] = f"{one['scalar']['value']:.3f}".rstrip("0").rstrip(".")
    return found


def _labels(resource: Json) -> dict[str, str]:
    labels = resource.get("reservation", {}).get("labels", {}).get("labels", [])
    return {one["key"]: one.get("value", "") for one in labels}


def _ports(resource: Json) -> "itertools.chain[int]":
    spans = resource["ranges"]["range"]
    return itertools.chain.from_iterable(range(one["begin"], one["end"] + 1) for one in spans)


def task_info(task_id: str, spec: TaskSpec, offer: Offer, allocation: Allocation) -> Json:
    run = spec.run
    env = {"MESOS_TASK_ID": task_id, "HOST": offer.hostname} | spec.env
    env |= {f"PORT{index}": str(port) for index, port in enumerate(allocation.ports)}
    env |= run["env"]
    command: Json = {"environment": {"variables": _pairs("name", env)}}
    if run["cmd"]:
        command |= {"shell": True, "value": run["cmd"]}
    else:
        command |= {"shell": False, "value": run["args"][0], "arguments": run["args"]}
    info = {
        "task_id": {"value": task_id},
        "name": spec.name,
        "agent_id": {"value": offer.agent_id},
        "resources": allocation.resources,
        "command": command,
    }
    if spec.health_check:
        info["health_check"] = spec.health_check
    if run.get("labels"):
        info["labels"] = {"labels": _pairs("key", run["labels"])}
    if (seconds := run.get("taskKillGracePeriodSeconds")) is not None:
        info["kill_policy"] = {"grace_period": {"nanoseconds": int(seconds * 1e9)}}
    return info


def _pairs(key: str, values: dict[str, str]) -> list[Json]:
    return [{key: name, "value": value} for name, value in values.items()]
