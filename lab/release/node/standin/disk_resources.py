"""Measures an agent's disks once, as DC/OS's make_disk_resources.py (packages/mesos/extra) does."""

import json
import os
import re
import shutil
from typing import Any

from . import node

TOLERANCE_MIB = 100


def configured(text: str) -> list[dict[str, Any]]:
    """`ports:[1-2,5-6]` as JSON, the only form in which Mesos takes MOUNT disks."""
    ranges = [
        {"begin": int(begin), "end": int(end)} for begin, end in re.findall(r"(\d+)-(\d+)", text)
    ]
    return [{"name": "ports", "type": "RANGES", "ranges": {"range": ranges}}]


def cached_sizes(path: str) -> dict[str, int]:
    if not os.path.exists(path):
        return {}
    with open(path, encoding="utf-8") as file:
        resources = json.loads(file.read().partition("=")[2])
    return {
        one["disk"]["source"]["mount"]["root"]: one["scalar"]["value"]
        for one in resources
        if "disk" in one
    }


def disk(path: str, size: int | None = None) -> dict[str, Any]:
    size = size or (shutil.disk_usage(path).free >> 20) - TOLERANCE_MIB
    return {
        "name": "disk",
        "type": "SCALAR",
        "scalar": {"value": size},
        "role": os.environ.get("MESOS_DEFAULT_ROLE", "*"),
    }


def main(output: str) -> None:
    sizes = cached_sizes(f"{output}.cache")
    with open("/proc/mounts", encoding="utf-8") as file:
        mounts = re.findall(r" (/dcos/volume\d+) ", file.read())
    work = os.environ["MESOS_WORK_DIR"]
    os.makedirs(work, exist_ok=True)
    volumes = [
        disk(path, sizes.get(path))
        | {"disk": {"source": {"type": "MOUNT", "mount": {"root": path}}}}
        for path in mounts
    ]
    resources = [*configured(os.environ["MESOS_RESOURCES"]), *volumes, disk(work)]
    # systemd keeps the double quotes of a value that does not begin with one.
    text = json.dumps(resources, separators=(",", ":"))
    node.write(output, f"MESOS_RESOURCES={text}\n")
