"""How the ID of one of Marathon's tasks names its instance (Task.Id and Instance.Id)."""

import re

from .scheduler import Task

INSTANCE_PREFIX = re.compile(r".+\.instance-[-0-9a-f]{36}(?=\.)")


def instance_id_in(task_id: str) -> str:
    """Drops the container's name and the number of the launch, if the ID has them."""
    match = INSTANCE_PREFIX.match(task_id)
    return match[0] if match else re.sub(r"\.\d+$", "", task_id)


def instance_of(task: Task) -> str:
    return instance_id_in(task["id"])


def full_instance_id(task: Task) -> str:
    """As the API spells it: the instance of the task APP.UUID is APP.marathon-UUID."""
    app, _, rest = instance_of(task).rpartition(".")
    return f"{app}.{rest}" if rest.startswith("instance-") else f"{app}.marathon-{rest}"


def next_launch(task_id: str) -> str:
    stem, _, number = task_id.rpartition(".")
    return f"{stem}.{int(number) + 1}"


def resident_task_id(instance_id: str, launch: int) -> str:
    container = "._app" if ".instance-" in instance_id else ""
    return f"{instance_id}{container}.{launch}" if launch else instance_id
