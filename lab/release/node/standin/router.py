"""dcos-adminrouter: one door on port 80 (and 443) of a master, on 61001 of an agent."""

import contextlib
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time

from . import iam, logs, mesos, net, node, web

OPEN_PATHS = ("/dcos-metadata/", "/exhibitor/", "/login", iam.LOGIN)
BUILDINFO = "/pkgpanda/active.buildinfo.full.json"  # there for clients to learn whether to log in
DEMAND_SECONDS = 3
LEADER = None  # in the table of upstreams: wherever leader.mesos is

# path prefix: (host, port, prefix there); the longest prefix decides
MASTER_UPSTREAMS = {
    "/exhibitor/": ("127.0.0.1", 8181, "/"),
    "/mesos/": (LEADER, mesos.MASTER_PORT, "/"),
    "/mesos_dns/": ("127.0.0.1", 8123, "/"),
    "/marathon/": ("127.0.0.1", 8080, "/"),
    "/service/marathon/": ("127.0.0.1", 8080, "/"),
    "/service/metronome/": ("127.0.0.1", 9000, "/"),
    "/system/health/v1": ("127.0.0.1", 1050, "/system/health/v1"),
    "/dcos-history-service/": ("127.0.0.1", 15055, "/"),
    "/acs/api/v1/": ("127.0.0.1", 8101, "/acs/api/v1/"),
    "/capabilities": ("127.0.0.1", 7070, "/capabilities"),
}
AGENT_UPSTREAMS = {"/system/health/v1": ("127.0.0.1", 1050, "/system/health/v1")}
# Ways to another node, with what to ask there: an agent by its id, and the leaders' Admin Routers.
AGENT = re.compile(r"/(?:slave|agent)/([\w-]+)(/.*)")
SYSTEM_AGENT = re.compile(r"/system/v1/agent/([\w-]+)(/(?:logs|metrics)/.*)")
SYSTEM_LEADER = re.compile(r"/system/v1/leader/(mesos|marathon)(/.*)")
# Apache Mesos 1.8 removed these endpoints' `.json` names. DC/OS's Mesos has them, through its patch
# packages/mesos/extra/patches/0004-Revert-Removed-long-ago-deprecated-endpoints.patch.
JSON_ALIAS = re.compile(r"^(/(?:mesos|slave|agent)/(?:.*/)?(?:state|files/\w+))\.json$")

PAGE = """<!doctype html><title>DC/OS (stand-in)</title><h1>DC/OS dashboard</h1>
<p>Stand-in of a lab; not DC/OS.</p><ul>
<li><a href="exhibitor/exhibitor/v1/ui/index.html">Exhibitor</a>
<li><a href="mesos/state-summary">Mesos</a><li><a href="marathon/v2/info">Marathon</a>
<li><a href="system/health/v1/nodes">Nodes</a></ul>
"""


def agent(name):
    """The address of an agent, from its id."""
    slaves = web.request(net.leader("mesos"), mesos.MASTER_PORT, "/slaves").json()["slaves"]
    for slave in slaves:
        if slave["id"] == name:
            return slave["hostname"]
    raise LookupError(f"there is no agent {name}")


def buildinfo(_):
    with open("/opt/mesosphere/active.buildinfo.full.json", encoding="ascii") as file:
        return web.Message(200, file.read(), "application/json")


def demand(name: str, port: int | None = None) -> None:
    """Connects to a unit's socket, so that systemd starts its service, and waits for its port."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as client:
        try:
            client.connect(f"/run/dcos/{name}.sock")
        except BlockingIOError:
            pass  # the socket listens, and its queue is full of earlier demands
        except OSError:
            return
    end = time.monotonic() + DEMAND_SECONDS
    while port and time.monotonic() < end:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 1):
            break
        time.sleep(0.2)


class Router:
    def __init__(self, address, auth, upstreams):
        self.address, self.auth, self.upstreams = address, auth, upstreams
        self.master = upstreams is MASTER_UPSTREAMS
        self.key = iam.verification_key() if self.master else None

    def metadata(self, _):
        answer = {"PUBLIC_IPV4": self.address}
        try:
            with open("/var/lib/dcos/cluster-id", encoding="ascii") as file:
                answer["CLUSTER_ID"] = file.read().strip()
        except FileNotFoundError:
            pass  # a cluster without an identity yet
        return web.json_answer(answer)

    def forward(self, request):
        prefix = max((prefix for prefix in self.upstreams if request.path.startswith(prefix)),
                     key=len, default=None)
        if prefix is None:
            return web.NOT_FOUND
        host, port, base = self.upstreams[prefix]
        if not self.master:  # a master's dcos-diagnostics is reached by its port, not its socket
            demand("dcos-diagnostics", port)
        return web.forward(request, host or net.leader("mesos"), port,
                           base + request.path[len(prefix):])

    def to_node(self, request):
        """What another node answers; None when the request is not for one."""
        if match := SYSTEM_LEADER.fullmatch(request.path):
            return web.forward(request, net.leader(match.group(1)), 80,
                               f"/system/v1{match.group(2)}")
        if match := SYSTEM_AGENT.fullmatch(request.path):
            return web.forward(request, agent(match.group(1)), 61001, f"/system/v1{match.group(2)}")
        if match := AGENT.fullmatch(request.path):
            return web.forward(request, agent(match.group(1)), mesos.AGENT_PORT, match.group(2))
        return None

    def handle(self, request):
        path, mark, query = request.path.partition("?")
        path = re.sub("//+", "/", path)  # as nginx does
        request.path = JSON_ALIAS.sub(r"\1", path) + mark + query
        guarded = self.auth and path != "/" and not path.startswith(OPEN_PATHS)
        guarded = guarded or (self.master and path == iam.USERS)
        if guarded and not iam.is_logged_in(request, self.key):
            return web.Message(401, "Unauthorized\n", headers={"www-authenticate": "oauthjwt"})
        own = {
            "/": lambda _: web.Message(200, PAGE, "text/html"),
            "/dcos-metadata/dcos-version.json": lambda _: web.json_answer(node.version_file()),
            "/metadata": self.metadata,
            BUILDINFO: buildinfo,
        }
        if path in own:
            return own[path](request)
        try:
            if path.startswith(logs.BASE):
                demand("dcos-log-master" if self.master else "dcos-log-agent")
                return logs.answer(request, self.address, self.master)
            return (self.master and self.to_node(request)) or self.forward(request)
        except LookupError as error:
            return web.Message(404, f"{error}\n")


class Tls:
    """A self-signed certificate for 443, made when the first client comes."""

    def __init__(self):
        self.lock, self.context = threading.Lock(), None

    def __call__(self, connection):
        connection.settimeout(20)
        with self.lock:
            if self.context is None:
                self.context = self._load()
        return self.context.wrap_socket(connection, server_side=True)

    @staticmethod
    def _load():
        import ssl

        key, certificate = "/run/dcos/pki/router.key", "/run/dcos/pki/router.crt"
        os.makedirs(os.path.dirname(key), mode=0o700, exist_ok=True)
        if not os.path.exists(certificate):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                            "ec_paramgen_curve:prime256v1", "-nodes", "-days", "3650", "-subj",
                            "/CN=dcos-stand-in", "-keyout", key, "-out", certificate],
                           check=True, stderr=subprocess.DEVNULL)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        return context


def quit_as_nginx_does() -> None:
    signal.signal(signal.SIGQUIT, lambda *_: sys.exit(0))


def main():
    quit_as_nginx_does()
    settings = node.settings()
    router = Router(node.detect_ip(), settings["auth"], MASTER_UPSTREAMS)
    web.serve(router.handle, 443, wrap=Tls())
    web.serve_forever(router.handle, 80)


def agent_main():
    quit_as_nginx_does()
    router = Router(node.detect_ip(), False, AGENT_UPSTREAMS)
    web.serve_forever(router.handle, 61001)
