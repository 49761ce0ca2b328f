"""A Mesos framework that runs one shell command, written with the mesoshttp library.

usage: lab/clients --python lab/examples/run_task.py MASTER COMMAND

Prints each state of the task. Exits with 0 if the command did.
"""

import logging
import queue
import sys
import threading
import time
from typing import Any

from mesoshttp.client import MesosClient  # type: ignore[import-not-found]

TASK_ID = {"value": "example"}
RESOURCES = {"cpus": 0.1, "mem": 16}
TIMEOUT_SECONDS = 180


class OneTask:
    def __init__(self, command: str) -> None:
        self.command = command
        self.launched = False
        self.states: queue.Queue[str] = queue.Queue()

    def on_offers(self, offers: list[Any]) -> None:
        for offer in offers:
            details = offer.get_offer()
            free = {r["name"]: r["scalar"]["value"] for r in details["resources"] if "scalar" in r}
            if self.launched or any(free.get(name, 0) < need for name, need in RESOURCES.items()):
                offer.decline()
                continue
            task = {
                "name": "example",
                "task_id": TASK_ID,
                "agent_id": details["agent_id"],
                "command": {"value": self.command},
                "resources": [
                    {"name": name, "type": "SCALAR", "scalar": {"value": value}}
                    for name, value in RESOURCES.items()
                ],
            }
            offer.accept([task])
            self.launched = True
            print(f"launched on {details['hostname']}")

    def on_update(self, update: dict[str, Any]) -> None:
        if update["status"].get("reason") != "REASON_RECONCILIATION":
            self.states.put(update["status"]["state"])


def main(master: str, command: str) -> int:
    logging.basicConfig(level=logging.ERROR)
    task = OneTask(command)
    client = MesosClient([f"http://{master}:5050"], frameworkName="example")
    client.on(MesosClient.OFFERS, task.on_offers)
    client.on(MesosClient.UPDATE, task.on_update)
    threading.Thread(target=client.register, daemon=True).start()

    state, deadline = "TASK_STAGING", time.monotonic() + TIMEOUT_SECONDS
    while state in ("TASK_STAGING", "TASK_STARTING", "TASK_RUNNING"):
        if time.monotonic() > deadline:
            sys.exit(f"the task did not end within {TIMEOUT_SECONDS} s")
        try:
            previous, state = state, task.states.get(timeout=1)
            if state != previous:  # Mesos resends an update whose acknowledgement is late
                print(state)
        except queue.Empty:
            # mesoshttp delivers an event only when the next one arrives. The reply to this call
            # is that next one; without it each step would wait 15 s for a heartbeat.
            if client.streamId and client.frameworkId:
                client.get_driver().reconcile([{"task_id": TASK_ID}])
    logging.disable()  # the library logs the end of its stream as an error
    client.get_driver().tearDown()
    return 0 if state == "TASK_FINISHED" else 1


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*sys.argv[1:]))
