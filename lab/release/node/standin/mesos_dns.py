"""dcos-mesos-dns: names of the masters, the leader and Marathon, as ZooKeeper has them."""

import json
import os
import threading

from . import dns, mesos, net, node, web, zookeeper

PORT = 8123
DETECTION_SECONDS = 30  # zkDetectionTimeout


class Records:
    def __init__(self, masters):
        self.masters = masters
        session = zookeeper.Session(masters, seat=False)
        # DC/OS's `bootstrap` agrees on the ID in this way; here it saves a process and a session.
        session.create("/cluster-id", node.new_id().encode())
        if not os.path.exists("/var/lib/dcos/cluster-id"):  # only `bootstrap` replaces it
            node.write("/var/lib/dcos/cluster-id", session.get("/cluster-id").decode())
        self.session = session
        self.candidates = []  # the leader first; kept while there is none, as Mesos-DNS does
        self.has_leader, self.has_none = threading.Event(), threading.Event()
        session.ensure(mesos.ELECTION[0])
        session.follow(mesos.ELECTION[0], self.update)
        self.marathon = zookeeper.Election(session, *mesos.MARATHON_ELECTION)

    def update(self, children):
        """Each master keeps its MasterInfo in a sequential znode; the lowest number leads."""
        directory, prefix = mesos.ELECTION
        names = sorted(name for name in children if name.startswith(prefix))
        infos = [self.session.get(f"{directory}/{name}") for name in names]
        found = [json.loads(info)["address"]["ip"] for info in infos if info]
        self.candidates = list(dict.fromkeys(found)) or self.candidates
        (self.has_none if found else self.has_leader).clear()
        (self.has_leader if found else self.has_none).set()

    def require_leader(self):
        if not self.has_leader.wait(DETECTION_SECONDS):
            node.fail(f"master detection timed out after {DETECTION_SECONDS}s")

    def addresses(self, name):
        marathon = (self.marathon.leader or b"").decode().partition(":")[0]
        return list(filter(None, {
            "leader.mesos": self.candidates[:1], "marathon.mesos": [marathon],
            "master.mesos": self.candidates,
            **{f"master{n}.mesos": [host] for n, host in enumerate(self.candidates)},
        }.get(name, [])))

    def resolve(self, query):
        name, _, _ = dns.question(query)
        found = self.addresses(name)
        return dns.reply(query, found) if found else dns.reply(query, code=dns.NAME_ERROR)

    def handle(self, request):
        prefix, _, name = request.path.rpartition("/v1/hosts/")
        if name and not prefix:
            name = name.rstrip(".")
            found = [{"host": f"{name}.", "ip": ip} for ip in self.addresses(name)]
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
    dns.serve("", net.MESOS_DNS_PORT, records.resolve)
    records.require_leader()
    web.serve(records.handle, PORT)  # closed until there are records
    while records.has_none.wait():
        records.require_leader()
