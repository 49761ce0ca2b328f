"""dcos-net: the node's DNS on the addresses of the spartan interface (and on a master's own)."""

import ipaddress
import os
import queue
import subprocess
import threading

from . import dns, node, web

ADDRESSES = ("198.51.100.1", "198.51.100.2", "198.51.100.3")
MESOS_DNS_PORT = 61053
REST_PORT = 62080
PEER_PORT = 62501
UPSTREAM_SECONDS = 5  # TIMEOUT in dcos/dcos-net, apps/dcos_dns/src/dcos_dns_handler.erl
STORED = "/var/lib/dcos/navstar/ip"


def check_address(address):
    """The address must stay what it was at the first start."""
    try:
        with open(STORED, encoding="ascii") as file:
            before = file.read().strip()
    except FileNotFoundError:
        node.write(STORED, f"{address}\n")
        return
    if before != address:
        node.fail(f"IP address was changed from {before} to {address}")


def zookeeper_names(masters):
    """zk-1.zk to zk-5.zk: always five, going round the masters sorted as text."""
    ordered = sorted(masters)
    return {f"zk-{n + 1}.zk": ordered[n % len(ordered)] for n in range(5)}


class MesosUpstreams:
    """Asks several masters at once, passes the first answer on, and keeps none.

    The real timing follows dcos/dcos-net, apps/dcos_dns/src/dcos_dns_handler.erl: it asks the two
    that have failed least, and takes a closed port for a silent one."""

    def __init__(self, masters):
        self.failures = {(master, MESOS_DNS_PORT): 0 for master in masters}
        self.is_real = node.has_real_timing()

    def _ask(self, query, server, answers):
        try:
            answers.put(dns.exchange(query, server, UPSTREAM_SECONDS, not self.is_real))
        except OSError:
            self.failures[server] += 1
            answers.put(None)

    def forward(self, query):
        ranked = sorted(self.failures, key=lambda server: (self.failures[server], os.urandom(2)))
        chosen, answers = ranked[:2] if self.is_real else ranked, queue.SimpleQueue()
        for server in chosen:
            threading.Thread(target=self._ask, args=(query, server, answers), daemon=True).start()
        for _ in chosen:
            if answer := answers.get():
                return answer
        return dns.reply(query, code=dns.SERVER_FAILURE)


def make_resolver(masters, resolvers):
    names = {"ready.spartan": "127.0.0.1", **zookeeper_names(masters)}
    mesos = MesosUpstreams(masters)
    upstream = []
    for item in resolvers:
        host, _, port = item.partition(":")
        upstream.append((str(ipaddress.IPv4Address(host)), int(port or 53)))

    def resolve(query):
        name, _, _ = dns.question(query)
        if name in names:
            return dns.reply(query, [names[name]])
        # A Mesos agent looks its master's address up for every /state, and blocks meanwhile.
        if name.endswith((".zk", ".spartan", ".in-addr.arpa")):
            return dns.reply(query, code=dns.NAME_ERROR)
        return mesos.forward(query) if name.endswith(".mesos") else dns.forward(query, upstream)
    return resolve


def leader(name):
    """The address of the leading master of mesos or marathon; LookupError when there is none."""
    found = dns.lookup(f"{'leader' if name == 'mesos' else name}.mesos", ADDRESSES[0])
    if not found:
        raise LookupError(f"{name} has no leader")
    return found[0]


def main():
    settings = node.settings()
    address = node.detect_ip()
    check_address(address)
    resolve = make_resolver(settings["masters"], settings["resolvers"])
    own = [address] if node.role() == "master" else []
    for bound in [*ADDRESSES, *own]:
        dns.serve(bound, 53, resolve)
    node.log(f"DNS answers on {', '.join([*ADDRESSES, *own])}")
    web.serve(web.by_path({}), PEER_PORT)
    # DC/OS leaves this to a timer (dcos/dcos, packages/dcos-net/extra/dcos-gen-resolvconf.timer).
    if not node.has_real_timing():
        refresh = ["systemctl", "start", "--no-block", "dcos-gen-resolvconf.service"]
        threading.Thread(target=subprocess.run, args=(refresh,), daemon=True).start()
    web.serve_forever(web.by_path({"/v1/records": lambda _: web.json_answer([])}), REST_PORT,
                      "127.0.0.1")
