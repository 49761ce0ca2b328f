"""The definitions of an app's health and readiness checks, with the defaults of Marathon's RAML."""

from collections.abc import Sequence

from .driver import Json
from .service import invalid, with_defaults

MARATHON_PROTOCOLS = ("HTTP", "TCP")
MESOS_PROTOCOLS = ("MESOS_HTTP", "MESOS_TCP", "COMMAND")
TIMING: Json = {
    "gracePeriodSeconds": 300,
    "intervalSeconds": 60,
    "maxConsecutiveFailures": 3,
    "timeoutSeconds": 20,
    "delaySeconds": 15,
}
READINESS_DEFAULTS: Json = {
    "name": "readinessCheck",
    "protocol": "HTTP",
    "path": "/",
    "portName": "http-api",
    "intervalSeconds": 30,
    "timeoutSeconds": 10,
    "httpStatusCodesForReady": [200],
    "preserveLastResponse": False,
}


def parse_health_checks(spec: Json) -> list[Json]:
    checks = [_parse_check(one, len(spec["portDefinitions"])) for one in spec["healthChecks"]]
    if sum(one["protocol"] in ("MESOS_HTTP", "MESOS_TCP") for one in checks) > 1:
        raise invalid("/", "AppDefinition can contain at most one Mesos health check")
    return checks


def _parse_check(given: object, port_count: int) -> Json:
    path = "/healthChecks"
    if not isinstance(given, dict):
        raise invalid(path, "must hold objects")
    check = with_defaults(given, TIMING | {"protocol": "HTTP", "ipProtocol": "IPv4"})
    if check["protocol"] not in MARATHON_PROTOCOLS + MESOS_PROTOCOLS:
        raise invalid(path, f"the stand-in does not support the protocol {check['protocol']}")
    if check["protocol"] == "COMMAND":
        if not with_defaults(check, {"command": {"value": ""}})["command"]["value"]:
            raise invalid(path, "a COMMAND check needs a command")
        return check
    if not isinstance(check.get("path", ""), str):
        raise invalid(path, "path must be a string")
    if "port" in check and "portIndex" in check:
        raise invalid(path, "HealthCheck must specify either a port or a portIndex")
    key, limit = ("port", 2**16) if "port" in check else ("portIndex", port_count)
    check = with_defaults(check, {key: 0})
    if check[key] >= limit:
        raise invalid(path, f"{key} must be less than {limit}")
    return ({"ignoreHttp1xx": False} if check["protocol"] == "HTTP" else {}) | check


def parse_readiness_checks(spec: Json) -> list[Json]:
    path, given = "/readinessChecks", spec["readinessChecks"]
    if len(given) > 1 or not all(isinstance(one, dict) for one in given):
        raise invalid(path, "must hold at most one object")
    checks = [with_defaults(one, READINESS_DEFAULTS) for one in given]
    for check in checks:
        if check["protocol"] != "HTTP":
            raise invalid(path, "the stand-in supports only HTTP")
        if check["portName"] not in port_names(spec):
            raise invalid(path, "portName must name a port definition")
    return checks


def port_names(spec: Json) -> list[str | None]:
    return [one.get("name") for one in spec["portDefinitions"]]


def port_of(check: Json, ports: Sequence[int]) -> int:
    return int(check["port"] if "port" in check else ports[check["portIndex"]])


def for_mesos(spec: Json, ports: Sequence[int]) -> Json | None:
    """The HealthCheck of a TaskInfo, which has room for only one."""
    check = next((one for one in spec["healthChecks"] if one["protocol"] in MESOS_PROTOCOLS), None)
    if check is None:
        return None
    kind = check["protocol"].removeprefix("MESOS_")
    if kind == "COMMAND":
        target = {"value": check["command"]["value"]}
    else:
        target = {"port": port_of(check, ports)}
    if kind == "HTTP" and "path" in check:
        target["path"] = check["path"]
    return {
        "type": kind,
        kind.lower(): target,
        "grace_period_seconds": check["gracePeriodSeconds"],
        "interval_seconds": check["intervalSeconds"],
        "consecutive_failures": check["maxConsecutiveFailures"],
        "timeout_seconds": check["timeoutSeconds"],
        "delay_seconds": check["delaySeconds"],
    }
