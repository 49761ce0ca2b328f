"""Pod definitions. A pod has one container here, and is scheduled as the equivalent app."""

import re

from .apps import parse_app, parse_id
from .driver import Json
from .health_checks import TIMING
from .offers import SCALARS
from .service import invalid, with_defaults

DEFAULTS: Json = {
    "id": "",
    "containers": [],
    "environment": {},
    "labels": {},
    "networks": [{"mode": "host"}],
    "scaling": {"kind": "fixed", "instances": 1},
    "scheduling": {
        "backoff": {"backoff": 1.0, "backoffFactor": 1.15, "maxLaunchDelay": 300.0},
        "upgrade": {"minimumHealthCapacity": 1.0, "maximumOverCapacity": 1.0},
        "placement": {"constraints": [], "acceptedResourceRoles": []},
        "killSelection": "YOUNGEST_FIRST",
        "unreachableStrategy": None,
    },
    "executorResources": {"cpus": 0.1, "mem": 32.0, "disk": 10.0},
}
CONTAINER_DEFAULTS: Json = {
    "name": "",
    "exec": {"command": {"shell": ""}},
    "resources": {"cpus": 0.0, "mem": 0.0, "disk": 0.0, "gpus": 0},
    "endpoints": [],
    "environment": {},
}
NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?")


def parse_pod(given: Json) -> tuple[Json, Json]:
    """Returns the definition as the API shows it, and the equivalent app."""
    _reject_others(given, *DEFAULTS, "version", "role")
    pod = with_defaults(given, DEFAULTS)
    pod["id"] = parse_id(pod["id"])
    if pod["networks"] != DEFAULTS["networks"]:
        raise invalid("/networks", "the stand-in supports only the host's network")
    if len(pod["containers"]) != 1:
        raise invalid("/containers", "the stand-in supports exactly one container")
    pod["containers"] = [_parse_container(pod["containers"][0])]
    spec = parse_app(_as_app(pod))
    pod["scheduling"]["unreachableStrategy"] = spec["unreachableStrategy"]
    pod["scheduling"]["placement"] = _without_empty(pod["scheduling"]["placement"])
    pod["scheduling"] = _without_empty(pod["scheduling"])
    pod["containers"] = [_without_empty(one) for one in pod["containers"]]
    return _without_empty(pod), spec


def _without_empty(definition: Json) -> Json:
    return {key: value for key, value in definition.items() if value not in ([], {})}


def _object(given: object, path: str, defaults: Json) -> Json:
    if not isinstance(given, dict):
        raise invalid(path, "must be an object")
    return with_defaults(given, defaults)


def _reject_others(given: Json, *supported: str) -> None:
    for key in given:
        if key not in supported and given[key]:
            raise invalid(f"/{key}", "the stand-in does not support this in a pod")


def _parse_container(given: object) -> Json:
    container = _object(given, "/containers", CONTAINER_DEFAULTS)
    _reject_others(container, *CONTAINER_DEFAULTS, "healthCheck")
    defaults = {"name": "", "protocol": ["tcp"]}
    container["endpoints"] = [
        _object(one, "/endpoints", defaults) for one in container["endpoints"]
    ]
    if not all(NAME.fullmatch(one["name"]) for one in (container, *container["endpoints"])):
        raise invalid("/name", "must fully match regular expression")
    if not all(type(one.get("hostPort")) is int for one in container["endpoints"]):
        raise invalid("/endpoints", "hostPort is required when using host-mode networking")
    if "healthCheck" in container:
        container["healthCheck"] = _object(container["healthCheck"], "/healthCheck", TIMING)
    return container


def _app_check(check: Json, endpoints: list[Json]) -> Json:
    timing, names = {key: check[key] for key in TIMING}, [one["name"] for one in endpoints]
    match check:
        case {"exec": {"command": {"shell": str(command)}}}:
            return timing | {"protocol": "COMMAND", "command": {"value": command}}
        case {"tcp": {"endpoint": name}} if name in names:
            return timing | {"protocol": "MESOS_TCP", "portIndex": names.index(name)}
        case {"http": {"endpoint": name, **http}} if name in names:
            protocol = f"MESOS_{http.get('scheme', 'HTTP')}"
            target = {"portIndex": names.index(name), "path": http.get("path")}
            return timing | target | {"protocol": protocol}
    raise invalid("/healthCheck", "must have a shell command, or name an endpoint")


def _app_constraint(given: object) -> list[str]:
    one = _object(given, "/constraints", {"fieldName": "", "operator": ""})
    return [one[key] for key in ("fieldName", "operator", "value") if key in one]


def _as_app(pod: Json) -> Json:
    (container,), scheduling = pod["containers"], pod["scheduling"]
    endpoints, check = container["endpoints"], container.get("healthCheck")
    resources = {
        name: round(container["resources"][name] + pod["executorResources"].get(name, 0), 3)
        for name in SCALARS
    }
    return resources | {
        "id": pod["id"],
        "role": pod.get("role"),
        "cmd": container["exec"]["command"]["shell"],
        "env": pod["environment"] | container["environment"],
        "labels": pod["labels"],
        "instances": pod["scaling"]["instances"],
        "requirePorts": True,
        "portDefinitions": [{"port": one["hostPort"], "name": one["name"]} for one in endpoints],
        "healthChecks": [_app_check(check, endpoints)] if check else [],
        "constraints": [_app_constraint(one) for one in scheduling["placement"]["constraints"]],
        "acceptedResourceRoles": scheduling["placement"]["acceptedResourceRoles"] or None,
        "backoffSeconds": int(scheduling["backoff"]["backoff"]),
        "backoffFactor": scheduling["backoff"]["backoffFactor"],
        "maxLaunchDelaySeconds": int(scheduling["backoff"]["maxLaunchDelay"]),
        "upgradeStrategy": scheduling["upgrade"],
        "unreachableStrategy": scheduling["unreachableStrategy"],
    }
