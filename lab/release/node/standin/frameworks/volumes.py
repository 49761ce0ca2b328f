"""Marathon's local persistent volumes: their definition, and the operations on offers."""

import re
from typing import TypedDict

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
FIXED_FIELDS = ("cpus", "mem", "disk", "gpus", "portDefinitions", "requirePorts")


class Instance(TypedDict):
    """A reservation, which outlives the tasks that run on it."""

    owner: str
    host: str
    ports: list[int]
    volume_ids: list[str]
    reserved_at: float
    launches: int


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
    if volume["persistent"] | {"size": 0} != persistent:
        raise invalid(f"{path}/persistent", "the stand-in supports only root disks, unconstrained")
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
    if of_app(old) and any(old[name] != new[name] for name in FIXED_FIELDS):
        raise invalid("/", "Resident Tasks may not change resource requirements!")


def reserve(
    framework_id: str, instance_id: str, resources: list[Json], volumes: dict[str, Json]
) -> list[Json]:
    """RESERVE and CREATE. `resources` include the disk of `volumes`, whose keys are their ids."""
    labels = [
        {"key": FRAMEWORK_LABEL, "value": framework_id},
        {"key": INSTANCE_LABEL, "value": instance_id},
    ]
    claim = {"role": ROLE, "reservation": {"principal": PRINCIPAL, "labels": {"labels": labels}}}
    reserved = [one | claim for one in resources]
    disk = next(one for one in reserved if one["name"] == "disk")
    created = [
        disk
        | {
            "scalar": {"value": volume["persistent"]["size"]},
            "disk": {
                "persistence": {"id": volume_id, "principal": PRINCIPAL},
                "volume": {"container_path": volume["containerPath"], "mode": "RW"},
            },
        }
        for volume_id, volume in volumes.items()
    ]
    return [
        {"type": "RESERVE", "reserve": {"resources": reserved}},
        {"type": "CREATE", "create": {"volumes": created}},
    ]


def release(resources: list[Json]) -> list[Json]:
    """DESTROY, upon which the agent erases the data, and UNRESERVE."""
    volumes = [one for one in resources if "disk" in one]
    plain = [{key: one[key] for key in one if key != "disk"} for one in resources]
    destroy = [{"type": "DESTROY", "destroy": {"volumes": volumes}}] if volumes else []
    return [*destroy, {"type": "UNRESERVE", "unreserve": {"resources": plain}}]


def ids(resources: list[Json]) -> set[str]:
    return {one["disk"]["persistence"]["id"] for one in resources if "disk" in one}
