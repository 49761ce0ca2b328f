"""dcos-mesos-dns: names of the masters, the leader and Marathon."""

import contextlib
import json
import os
import queue
import re
import threading
import time

from . import dns, mesos, net, node, web, zookeeper

PORT = 8123
DETECTION_SECONDS = 30  # zkDetectionTimeout
REFRESH_SECONDS = 30  # refreshSeconds in dcos/dcos, gen/dcos-config.yaml
STATE_SECONDS = 10  # for a master's answer


def master_names(masters):
    """{name: addresses} of these masters, whose first one leads."""
    return {"leader.mesos": masters[:1], "master.mesos": masters,
            **{f"master{n}.mesos": [host] for n, host in enumerate(masters)}}


class LiveNames:
    """The small release's records, which follow the elections in ZooKeeper at once."""

    def __init__(self, session):
        self.masters, self.loaded = [], threading.Event()
        self.marathon = zookeeper.Election(session, *mesos.MARATHON_ELECTION)

    def detected(self, masters):
        if masters:  # kept while there is none, as Mesos-DNS does
            self.masters = masters
            self.loaded.set()

    def addresses(self, name):
        if name == "marathon.mesos" and (leader := self.marathon.leader):
            return [leader.decode().partition(":")[0]]
        return master_names(self.masters).get(name, [])


class ReloadedNames:
    """Records with the real timing: a copy of the leader's state, which only a tick or a change of
    the masters renews. Source: mesosphere/mesos-dns, main.go and records/generator.go."""

    def __init__(self):
        self.records, self.loaded = {}, threading.Event()
        self.changes = queue.SimpleQueue()

    def detected(self, masters):
        self.changes.put(masters)

    def addresses(self, name):
        return self.records.get(name, [])

    def reload(self, masters):
        for host in masters:
            try:
                answer = web.request(host, mesos.MASTER_PORT, "/master/state",
                                     timeout=STATE_SECONDS)
                state = answer.json() if answer.status == 200 else {}  # only the leader has one
            except (OSError, ValueError):
                continue
            if state.get("leader"):
                records = master_names(list(dict.fromkeys([host, *masters])))
                for framework in state["frameworks"]:
                    name = f"{framework['name'].lower()}.mesos"
                    records.setdefault(name, []).extend(framework_addresses(framework))
                self.records = records
                self.loaded.set()
                return
        node.log("no leader gave its state; the records stay as they are")

    def run(self):
        masters, began = [], time.monotonic()
        while True:
            until_tick = REFRESH_SECONDS - (time.monotonic() - began) % REFRESH_SECONDS
            with contextlib.suppress(queue.Empty):
                masters = self.changes.get(timeout=until_tick)
            self.reload(masters)


def framework_addresses(framework):
    """That of its process or its host. Unlike Mesos-DNS, this looks no host name up."""
    host = framework.get("pid", "").partition("@")[2].partition(":")[0] or framework["hostname"]
    return [host] if re.fullmatch(r"(\d{1,3}\.){3}\d{1,3}", host) else []


class Records:
    def __init__(self, masters):
        self.masters = masters
        session = zookeeper.Session(masters, seat=False)
        # DC/OS's `bootstrap` agrees on the ID in this way; here it saves a process and a session.
        session.create("/cluster-id", node.new_id().encode())
        if not os.path.exists("/var/lib/dcos/cluster-id"):  # only `bootstrap` replaces it
            node.write("/var/lib/dcos/cluster-id", session.get("/cluster-id").decode())
        self.session = session
        if node.has_real_timing():
            self.names = ReloadedNames()
            threading.Thread(target=self.names.run, daemon=True).start()
        else:
            self.names = LiveNames(session)
        self.has_leader, self.has_none = threading.Event(), threading.Event()
        session.ensure(mesos.ELECTION[0])
        session.follow(mesos.ELECTION[0], self.update)

    def update(self, children):
        """Each master keeps its MasterInfo in a sequential znode; the lowest number leads."""
        directory, prefix = mesos.ELECTION
        names = sorted(name for name in children if name.startswith(prefix))
        infos = [self.session.get(f"{directory}/{name}") for name in names]
        found = [json.loads(info)["address"]["ip"] for info in infos if info]
        self.names.detected(list(dict.fromkeys(found)))
        (self.has_none if found else self.has_leader).clear()
        (self.has_leader if found else self.has_none).set()

    def watch_leader(self):
        while self.has_leader.wait(DETECTION_SECONDS):
            self.has_none.wait()
        node.log(f"master detection timed out after {DETECTION_SECONDS}s")
        os._exit(1)

    def serve(self):
        """Both ports stay closed until there are records (mesosphere/mesos-dns, main.go)."""
        self.names.loaded.wait()
        dns.serve("", net.MESOS_DNS_PORT, self.resolve)
        web.serve_forever(self.handle, PORT)

    def resolve(self, query):
        name, _, _ = dns.question(query)
        found = self.names.addresses(name)
        return dns.reply(query, found) if found else dns.reply(query, code=dns.NAME_ERROR)

    def handle(self, request):
        prefix, _, name = request.path.rpartition("/v1/hosts/")
        if name and not prefix:
            name = name.rstrip(".")
            found = [{"host": f"{name}.", "ip": ip} for ip in self.names.addresses(name)]
            return web.json_answer(found or [{"host": "", "ip": ""}])
        return web.by_path({
            "/v1/version": lambda _: web.json_answer(
                {"Service": "Mesos-DNS", "Version": "stand-in",
                 "URL": "https://github.com/mesosphere/mesos-dns"}),
            "/v1/config": lambda _: web.json_answer(
                {"Domain": "mesos", "Masters": [f"{host}:5050" for host in self.masters],
                 "DNSOn": True}),
        })(request)


def main():
    records = Records(node.settings()["masters"])
    threading.Thread(target=records.watch_leader, daemon=True).start()
    records.serve()
