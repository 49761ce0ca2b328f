"""dcos-mesos-dns: names of the masters, the leader and Marathon, as ZooKeeper has them."""

from . import dns, mesos, net, node, web, zookeeper

PORT = 8123


class Records:
    def __init__(self, masters):
        self.masters = masters
        session = zookeeper.Session(masters, seat=False)
        # DC/OS's `bootstrap` agrees on the ID in this way; here it saves a process and a session.
        session.create("/cluster-id", node.new_id().encode())
        node.write("/var/lib/dcos/cluster-id", session.get("/cluster-id").decode())
        self.mesos = zookeeper.Election(session, *mesos.ELECTION)
        self.marathon = zookeeper.Election(session, *mesos.MARATHON_ELECTION)

    def addresses(self, name):
        marathon = (self.marathon.leader or b"").decode().partition(":")[0]
        return list(filter(None, {
            "leader.mesos": [mesos.leader(self.mesos)], "marathon.mesos": [marathon],
            "master.mesos": self.masters,
            **{f"master{n}.mesos": [host] for n, host in enumerate(self.masters)},
        }.get(name, [])))

    def resolve(self, query):
        name, _, _ = dns.question(query)
        found = self.addresses(name)
        return dns.reply(query, found) if found else dns.reply(query, code=dns.NAME_ERROR)

    def handle(self, request):
        prefix, _, name = request.path.rpartition("/v1/hosts/")
        if name and not prefix:
            found = self.addresses(name.rstrip(".")) or [""]
            return web.json_answer([{"host": f"{name.rstrip('.')}.", "ip": ip} for ip in found])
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
    web.serve_forever(records.handle, PORT)
