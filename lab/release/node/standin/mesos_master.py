"""dcos-mesos-master: elects a leader through ZooKeeper; the leader keeps agents, frameworks and
tasks and answers for them on port 5050."""

import json
import os
import threading
import time

from . import link, mesos, node, web, zookeeper
from .cluster import Cluster, total

PORT = mesos.MASTER_PORT
PAGE = """<!doctype html><title>Mesos (stand-in)</title><h1>Mesos master</h1>
<p>Stand-in of a lab; not Mesos.</p><pre id="s"></pre><script>
fetch("master/state").then(r => r.json()).then(v => s.textContent = JSON.stringify(v, null, 1))
</script>
"""


class Master:
    def __init__(self, address, settings):
        self.address, self.settings = address, settings
        self.identity = node.new_id()
        self.started = time.time()
        self.recovered = False
        self.cluster = None  # while this master leads
        self.lock = threading.Lock()
        self.session = zookeeper.Session(settings["masters"])
        # Unless another master was first.
        self.session.create("/cluster-id", node.new_id().encode())
        node.write("/var/lib/dcos/cluster-id", self.session.get("/cluster-id").decode())
        data = {"address": {"hostname": address, "ip": address, "port": PORT}, "hostname": address,
                "id": self.identity, "pid": f"master@{address}:{PORT}", "port": PORT}
        self.session.ensure("/mesos/log_replicas")
        self.session.create("/mesos/log_replicas/", f"log-replica(1)@{address}:{PORT}".encode(),
                            zookeeper.EPHEMERAL | zookeeper.SEQUENCE)
        self.session.follow("/mesos/log_replicas", self._replicas_changed)
        self.election = zookeeper.Election(self.session, *mesos.ELECTION, json.dumps(data).encode(),
                                           self._lead)
        self._lead()

    def _replicas_changed(self, children):
        """The registry counts as recovered once a majority of replicas has been seen together."""
        self.recovered = self.recovered or len(children) > len(self.settings["masters"]) // 2
        self._lead()

    def _lead(self):
        """Takes over when elected, with the registry that the leader before left."""
        with self.lock:
            election = getattr(self, "election", None)
            if self.cluster or not (election and election.elected and self.recovered):
                return
            registry = zookeeper.Stored(self.session, "/mesos/registry", {"agents": {}, "gone": []})
            self.cluster = Cluster(self.identity, registry)
        threading.Thread(target=self.cluster.watch, daemon=True).start()

    def metrics(self, _):
        agents, frameworks = [], []
        if self.cluster:
            with self.cluster.lock:
                agents = [agent.active() for agent in self.cluster.agents.values()]
                frameworks = [bool(one.link) for one in self.cluster.frameworks.values()]
        active = float(sum(agents))
        return web.json_answer({
            "master/elected": float(bool(self.cluster)),
            "master/frameworks_active": float(sum(frameworks)),
            "master/slaves_active": active,
            "master/slaves_connected": active,
            "master/slaves_disconnected": len(agents) - active,
            "master/slaves_inactive": len(agents) - active,
            "master/uptime_secs": time.time() - self.started,
            "registrar/log/recovered": float(self.recovered),
        })

    # What agents and frameworks do

    def link_agent(self, request):
        def talk(connection, stream):
            there = link.Link(connection, stream)
            if agent := self.cluster.admit(said, there):
                try:
                    for message in there:
                        self.cluster.hear(agent, message)
                finally:
                    self.cluster.leave(agent, there)

        said = request.json()
        if said["id"] in self.cluster.registry.value["gone"]:
            return web.Message(410, "Agent has been marked gone\n")
        return web.Message(101, then=talk)

    def link_framework(self, request):
        def talk(connection, stream):
            there = link.Link(connection, stream)
            if framework := self.cluster.subscribe(about, there):
                try:
                    for message in there:
                        self.cluster.serve(framework, message)
                finally:
                    self.cluster.unsubscribe(framework, there)

        about = request.json()
        if about["id"] in self.cluster.removed:
            return web.Message(410, "Framework has been removed\n")
        return web.Message(101, then=talk)

    # What operators and clients ask

    def slaves(self, request=None):
        only = request and request.query().get("slave_id")
        known, recovered = [], []
        for agent in self.cluster.agents.values():
            one = agent.summary(total(self.cluster.tasks_on(agent)))
            if only and one["id"] not in only:
                continue
            listed = known if agent.said["resources"] else recovered
            listed.append(one | {"version": self.version()})
        return {"slaves": known, "recovered_slaves": recovered}

    def version(self):
        return self.settings["components"]["mesos"]

    def summary(self, _):
        pid = f"master@{self.address}:{PORT}"
        return self.slaves() | {
            "hostname": self.address, "cluster": self.settings["cluster_name"], "id": self.identity,
            "pid": pid, "leader": pid, "version": self.version(), "start_time": self.started,
            "frameworks": [one.summary() for one in self.cluster.frameworks.values()]}

    def state(self, _):
        def whole(framework):
            summary = framework.summary()
            return summary | {
                "resources": summary["used_resources"], "tasks": list(framework.tasks.values()),
                "unreachable_tasks": list(framework.unreachable.values()),
                "completed_tasks": list(framework.completed.values()), "executors": [],
                "offers": []}
        cluster = self.cluster
        return self.summary(None) | {
            "activated_slaves": sum(agent.active() for agent in cluster.agents.values()),
            "frameworks": [whole(one) for one in cluster.frameworks.values()],
            "completed_frameworks": [whole(one) for one in cluster.removed.values()],
            "unregistered_frameworks": [], "orphan_tasks": []}

    def operator_call(self, request):
        """The operator API, as far as it says which master this is, and takes leave of agents."""
        call = request.json()
        kind = call.get("type", "")
        targets = {"MARK_AGENT_GONE": ("agent_id", self.cluster.forget),
                   "DRAIN_AGENT": ("agent_id", self.cluster.drain),
                   "TEARDOWN": ("framework_id", self.cluster.tear_down)}
        if kind in targets:
            field, act = targets[kind]
            name = call[kind.lower()][field]["value"]
            return web.Message() if act(name) else web.Message(404, f"{name} not found\n")
        if kind != "GET_MASTER":
            return web.Message(501, f"the stand-in does not know {kind}\n")
        return web.json_answer({"type": "GET_MASTER", "get_master": {"master_info": {
            "id": self.identity, "hostname": self.address, "port": PORT,
            "pid": f"master@{self.address}:{PORT}", "version": self.version()}}})

    def teardown(self, request):
        name = request.body.decode().partition("frameworkId=")[2]
        found = self.cluster.tear_down(name)
        return web.Message() if found else web.Message(400, f"No framework found with ID {name}\n")

    def redirect(self, request):
        """To the leader; 503 while there is none, or this one is not ready to lead."""
        leader, path = mesos.leader(self.election), request.path
        if path.endswith("/redirect"):
            path = ""
        elif leader == self.address:
            leader = None
        if leader is None:
            return web.Message(503, "No leader elected\n")
        return web.Message(307, headers={"location": f"//{leader}:{PORT}{path}"})

    def only_leader(self, function):
        return lambda request: function(request) if self.cluster else self.redirect(request)

    def listing(self, function):
        """A view of the cluster, taken while nothing changes."""
        def answer(request):
            with self.cluster.lock:
                return web.json_answer(function(request))
        return self.only_leader(answer)

    def handler(self):
        table = {
            "/": lambda _: web.Message(200, PAGE, "text/html"),
            "/metrics/snapshot": self.metrics,
            "/health": lambda _: web.Message(),
            "/version": lambda _: web.json_answer({"version": self.version()}),
            "/redirect": self.redirect,
            "/standin/agent": self.only_leader(self.link_agent),
            "/standin/framework": self.only_leader(self.link_framework),
            "/teardown": self.only_leader(self.teardown),
            "/api/v1": self.only_leader(self.operator_call),
        }
        views = {"/slaves": self.slaves, "/state-summary": self.summary, "/state": self.state}
        for path, function in views.items():
            # Mesos has both names up to 1.7.
            table[path] = table[f"{path}.json"] = self.listing(function)
        return web.by_path(table | {f"/master{path}": call for path, call in table.items()})


def main(*arguments):
    settings = node.settings()
    if arguments == ("--version",):
        print(f"mesos {settings['components']['mesos']}")
        return
    address = node.detect_ip()
    os.makedirs("/var/lib/dcos/mesos/master", exist_ok=True)
    web.serve_forever(Master(address, settings).handler(), PORT, address)
