"""Marathon's local persistent volumes: their definition, and the operations on offers."""

import re
from typing import NotRequired, TypedDict

from .driver import Json
from .offers import FRAMEWORK_LABEL, INSTANCE_LABEL
from .service import invalid, with_defaults

ROLE = "slave_public"  # DC/OS reserves the resources of public agents for this role
PRINCIPAL = "dcos_marathon"
RESIDENT_DEFAULTS: Json = {
    "residency": {"relaunchEscalationTimeoutSeconds": 3600, "taskLostBehavior": "WAIT_FOREVER"},
    "upgradeStrategy": {"minimumHealthCapacity": 0.5, "maximumOverCapacity": 0.0},
    "unreachableStrategy": "disabled",
}
FIXED_FIELDS = ("cpus", "mem", "disk", "gpus", "portDefinitions", "requirePorts", "role")


class Instance(TypedDict):
    """A reservation, which outlives the tasks that run on it."""

    owner: str
    host: str
    agent_id: str
    attributes: NotRequired[dict[str, str]]
    ports: list[int]
    volume_ids: list[str]  # empty once the instance has abandoned its reservation
    reserved_at: float
    launches: int
    last_state: str | None  # of the latest task on this reservation
    version: NotRequired[str]  # of that task, unless a deployment has stopped it


def parse_container(given: object) -> Json | None:
    if given is None:
        return None
    if not isinstance(given, dict) or given.keys() - {"type", "volumes"}:
        raise invalid("/container", "the stand-in runs plain commands: no images")
    if given.get("type") != "MESOS":
        raise invalid("/container/type", "the stand-in supports only MESOS")
    volumes = [_parse_volume(one) for one in with_defaults(given, {"volumes": []})["volumes"]]
    return given | {"volumes": volumes} if volumes else {"type": "MESOS"}


def _parse_volume(given: object) -> Json:
    path = "/container/volumes"
    if not isinstance(given, dict) or "persistent" not in given:
        raise invalid(path, "the stand-in supports only persistent volumes")
    persistent = {"type": "root", "size": 0, "constraints": []}
    volume = with_defaults(given, {"containerPath": "", "mode": "", "persistent": persistent})
    if not re.fullmatch(r"[^/]+", volume["containerPath"]):
        raise invalid(f"{path}/containerPath", 'must not be empty or contain "/"')
    if volume["mode"] != "RW":
        raise invalid(f"{path}/mode", "must be RW")
    if not volume["persistent"]["size"]:
        raise invalid(f"{path}/persistent/size", "must be greater than 0")
    if volume["persistent"] | {"size": 0} not in (persistent, persistent | {"type": "mount"}):
        raise invalid(f"{path}/persistent", "the stand-in supports only plain root and mount disks")
    return volume


def of_app(spec: Json) -> list[Json]:
    return list((spec["container"] or {}).get("volumes", []))


def validate_resident(spec: Json) -> None:
    if spec["unreachableStrategy"] != "disabled":
        raise invalid("/", "unreachableStrategy must be disabled for resident tasks")
    if spec["upgradeStrategy"]["maximumOverCapacity"]:
        raise invalid("/upgradeStrategy/maximumOverCapacity", "must be 0 for resident tasks")
    if spec["acceptedResourceRoles"] != ["*"]:
        raise invalid("/acceptedResourceRoles", "resident tasks accept only unreserved resources")


def validate_update(old: Json, new: Json) -> None:
    if of_app(old) != of_app(new):
        raise invalid("/", "Persistent volumes can not be changed!")
    if of_app(old) and any(old.get(name) != new.get(name) for name in FIXED_FIELDS):
        raise invalid("/", "Resident Tasks may not change resource requirements!")


def sizes(volumes: dict[str, Json], disk_type: str) -> dict[str, float]:
    disks = {volume_id: one["persistent"] for volume_id, one in volumes.items()}
    return {volume_id: one["size"] for volume_id, one in disks.items() if one["type"] == disk_type}


def reserve(
    framework_id: str,
    role: str,
    instance_id: str,
    resources: list[Json],
    volumes: dict[str, Json],
    mounts: dict[str, Json],
) -> list[Json]:
    """RESERVE and CREATE. Keys are volume ids; `resources` include the root disk's share."""
    labels = [
        {"key": FRAMEWORK_LABEL, "value": framework_id},
        {"key": INSTANCE_LABEL, "value": instance_id},
    ]
    claim = {"role": role, "reservation": {"principal": PRINCIPAL, "labels": {"labels": labels}}}
    reserved = [one | claim for one in (*resources, *mounts.values())]
    root = next((one for one in resources if one["name"] == "disk"), {})
    created = []
    for volume_id, volume in volumes.items():
        disk = mounts.get(volume_id, root | {"scalar": {"value": volume["persistent"]["size"]}})
        info = {
            "persistence": {"id": volume_id, "principal": PRINCIPAL},
            "volume": {"container_path": volume["containerPath"], "mode": "RW"},
        }
        created.append(disk | claim | {"disk": disk.get("disk", {}) | info})
    return [
        {"type": "RESERVE", "reserve": {"resources": reserved}},
        {"type": "CREATE", "create": {"volumes": created}},
    ]


def release(resources: list[Json]) -> list[Json]:
    """DESTROY, upon which the agent erases the data, and UNRESERVE."""
    volumes = _volumes(resources)
    plain = [_without_volume(one) for one in resources]
    destroy = [{"type": "DESTROY", "destroy": {"volumes": volumes}}] if volumes else []
    return [*destroy, {"type": "UNRESERVE", "unreserve": {"resources": plain}}]


def ids(resources: list[Json]) -> set[str]:
    return {one["disk"]["persistence"]["id"] for one in _volumes(resources)}


def without_others(resources: list[Json], volume_ids: list[str]) -> list[Json]:
    """An abandoned reservation has the same labels as the one that replaced it."""
    return [one for one in resources if ids([one]) <= set(volume_ids)]


def _volumes(resources: list[Json]) -> list[Json]:
    return [one for one in resources if "persistence" in one.get("disk", {})]


def _without_volume(resource: Json) -> Json:
    plain = {key: resource[key] for key in resource if key != "disk"}
    source = resource.get("disk", {}).get("source")
    return plain | {"disk": {"source": source}} if source else plain
