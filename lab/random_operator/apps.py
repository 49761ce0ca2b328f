"""The Marathon apps whose data the commands must keep. Each is tied to one agent."""

import uuid
from dataclasses import dataclass
from pathlib import Path

from . import cluster
from .moves import AGENTS


@dataclass
class App:
    name: str
    agent: str
    port: int = 0
    volume: str = ""  # the one from which it last read
    # A forced wipe or a restore can leave Marathon waiting for a volume, as the manual says.
    may_wait: bool = False
    is_unreachable: bool = False

    def locate(self) -> None:
        listed = cluster.ask_masters(8080, f"/v2/apps{self.name}/tasks") or {}
        self.is_unreachable = any(t["state"] == "TASK_UNREACHABLE" for t in listed.get("tasks", []))
        for task in listed.get("tasks", []):
            if task["state"] == "TASK_RUNNING":
                self.port = task["ports"][0]

    def read(self) -> tuple[str, list[str]] | None:
        """Has the app store a line. Returns its volume's ID and lines, if it runs."""
        answer = self.port and cluster.request(f"http://{AGENTS[self.agent]}:{self.port}/")
        if answer and answer["volume"].startswith(f"{self.name[1:]}#"):
            return answer["volume"], answer["lines"]
        return None

    def delete(self) -> bool:
        return bool(cluster.ask_masters(8080, f"/v2/apps{self.name}?force=true", "DELETE"))


def create(agent: str) -> App | None:
    app = App(f"/db-{uuid.uuid4().hex[:6]}", agent)
    volume = {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}
    definition = {
        "id": app.name,
        "cmd": 'exec /usr/bin/python3 -Ic "$PROGRAM"',
        "env": {"PROGRAM": Path(__file__).with_name("database.py").read_text()},
        "cpus": 0.1,
        "mem": 16,
        "constraints": [["hostname", "CLUSTER", AGENTS[agent]]],
        "container": {"type": "MESOS", "volumes": [volume]},
    }
    return app if cluster.ask_masters(8080, "/v2/apps", "POST", definition) else None


def listed() -> list[App] | None:
    """The apps that Marathon has, or None if it does not answer."""
    if (answer := cluster.ask_masters(8080, "/v2/apps?id=/db-")) is None:
        return None
    agents = {address: agent for agent, address in AGENTS.items()}
    return [App(one["id"], agents[one["constraints"][0][2]]) for one in answer["apps"]]
