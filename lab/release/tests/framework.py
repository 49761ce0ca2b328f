"""A scheduler that does only what a test asks for, over Mesos's v1 API and a node's curl."""

import json
import subprocess
import threading

import world


class Framework:
    def __init__(self, node, master_url):
        self.node, self.url = node, f"{master_url}/api/v1/scheduler"
        self.info = {"user": "root", "name": "test", "checkpoint": True, "failover_timeout": 3600}
        self.offers, self.statuses = {}, {}
        self.subscribe()

    def subscribe(self):
        call = {"type": "SUBSCRIBE", "subscribe": {"framework_info": self.info}}
        if "id" in self.info:
            call["framework_id"] = self.info["id"]
        self.offers.clear()
        self.stream = subprocess.Popen(
            self.node.enter("curl", "-siN", "--json", json.dumps(call), self.url),
            stdout=subprocess.PIPE,
        )
        head = b"".join(iter(self.stream.stdout.readline, b"\r\n")).decode()
        self.stream_id = head.partition("Mesos-Stream-Id: ")[2].split()[0]
        self.info["id"] = self.read()["subscribed"]["framework_id"]
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()

    def disconnect(self):
        for process in self.node.processes('"type": "SUBSCRIBE"'):
            world.run("kill", str(process))
        self.stream.wait()
        self.listener.join()
        self.stream.stdout.close()

    def read(self):
        length = self.stream.stdout.readline()
        return json.loads(self.stream.stdout.read(int(length))) if length else None

    def listen(self):
        while event := self.read():
            if event["type"] == "OFFERS":
                self.offers |= {offer["id"]["value"]: offer for offer in event["offers"]["offers"]}
            elif event["type"] == "RESCIND":
                self.offers.pop(event["rescind"]["offer_id"]["value"], None)
            elif event["type"] == "UPDATE":
                status = event["update"]["status"]
                if "uuid" in status:
                    fields = ("agent_id", "task_id", "uuid")
                    self.call("ACKNOWLEDGE", {name: status[name] for name in fields})
                self.statuses[status["task_id"]["value"]] = status

    def call(self, kind, body):
        call = json.dumps({"framework_id": self.info["id"], "type": kind, kind.lower(): body})
        header = f"Mesos-Stream-Id: {self.stream_id}"
        done = self.node.run(
            "curl", "-s", "--fail-with-body", "-H", header, "--json", call, self.url
        )
        assert done.returncode == 0, done.stdout

    def launch(self, name, command, **fields):
        """Starts a task; `command` is a shell command or a CommandInfo."""
        world.wait_for("an offer", lambda: self.offers)
        # An agent's resources can be spread over several offers.
        agent = next(iter(self.offers.values()))["agent_id"]
        names = [name for name, offer in dict(self.offers).items() if offer["agent_id"] == agent]
        task = {
            "name": name,
            "task_id": {"value": name},
            "agent_id": agent,
            "command": {"value": command} if isinstance(command, str) else command,
            "resources": [
                {"name": resource, "type": "SCALAR", "scalar": {"value": amount}}
                for resource, amount in (("cpus", 0.1), ("mem", 32))
            ],
        }
        launch = {"type": "LAUNCH", "launch": {"task_infos": [task | fields]}}
        offers = [self.offers.pop(name)["id"] for name in names]
        self.call(
            "ACCEPT",
            {"offer_ids": offers, "operations": [launch], "filters": {"refuse_seconds": 0}},
        )

    def wait(self, name, state):
        """The task's latest status, once it has this state."""
        try:
            world.wait_for(f"{name} in {state}", lambda: self.statuses[name]["state"] == state)
        except AssertionError as error:
            raise AssertionError(f"{error}; status: {self.statuses.get(name)}") from None
        return self.statuses[name]
