"""dcos-exhibitor: keeps a real ZooKeeper running and reports the ensemble's state on port 8181."""

import binascii
import glob
import os
import subprocess
import threading
import time

from . import monitor, node, web, zookeeper

PORT = 8181
POLL_SECONDS = 4
# Of a server that serves: on emulated processors the looking takes as much as ZooKeeper itself.
SERVING_POLL_SECONDS = 8
CONNECT_SECONDS, READ_SECONDS = 10, 3  # for a peer: Exhibitor's RemoteConnectionConfiguration
RESTART_SECONDS = 5
HOME = "/var/lib/dcos/exhibitor"
REALM = "/opt/mesosphere/etc/exhibitor_realm"
STATUS = "/exhibitor/v1/cluster/status"
LATENT, DOWN, NOT_SERVING, SERVING = range(4)
WORDS = {LATENT: "latent", DOWN: "down", NOT_SERVING: "not serving", SERVING: "serving"}
# The lab's guest image has a launcher with an archive of loaded classes, which halves the start.
LAUNCHER = "/usr/libexec/lab-zookeeper"
JARS = ("zookeeper", "zookeeper-jute", "slf4j-api", "slf4j-simple", "metrics-core", "snappy-java",
        "commons-cli", "commons-io", "netty-common", "netty-handler", "netty-transport",
        "netty-buffer")

PAGE = """<!doctype html><title>Exhibitor for ZooKeeper (stand-in)</title>
<h1>Exhibitor for ZooKeeper</h1><p>Stand-in of a lab; not Exhibitor.</p><pre id="s"></pre><script>
fetch("../cluster/status").then(r => r.json()).then(v => s.textContent = JSON.stringify(v, null, 1))
</script>
"""


def server_ids(masters):
    """ZooKeeper's ids: the master list sorted as text, from 1."""
    return {host: number for number, host in enumerate(sorted(masters), 1)}


def write_zookeeper_files(masters, address):
    ids = server_ids(masters)
    lines = [
        "tickTime=2000", "initLimit=30", "syncLimit=30", "maxClientCnxns=0",
        "autopurge.purgeInterval=1",
        f"dataDir={HOME}/zookeeper/snapshot",
        f"dataLogDir={HOME}/zookeeper/transactions",
        f"clientPort={zookeeper.PORT}", "4lw.commands.whitelist=*", "admin.enableServer=false",
    ]
    if len(ids) > 1:
        lines += [f"server.{number}={host}:2888:3888" for host, number in ids.items()]
    node.write(f"{HOME}/conf/zoo.cfg", "\n".join(lines) + "\n")
    node.write(f"{HOME}/zookeeper/snapshot/myid", f"{ids[address]}\n")
    os.makedirs(f"{HOME}/zookeeper/transactions", exist_ok=True)


def zookeeper_command():
    """ZooKeeper's server in the foreground: small heap, simple compilation, a log of the quorum."""
    log = "org.slf4j.simpleLogger"
    options = ["-XX:-UsePerfData", "-Xmx64m", "-Xss256k", f"-D{log}.showDateTime=true",
               f"-D{log}.dateTimeFormat=HH:mm:ss", f"-D{log}.defaultLogLevel=warn",
               f"-D{log}.log.org.apache.zookeeper.server.quorum=info",
               f"-D{log}.log.org.apache.zookeeper.server.NIOServerCnxn=off",
               f"-D{log}.log.org.apache.zookeeper.server.quorum.LearnerSessionTracker=warn",
               "-Dzookeeper.jmx.log4j.disable=true",
               # One that looked for a leader alone would else ask the others once a minute only.
               "-Dzookeeper.fastleader.maxNotificationInterval=5000"]
    configuration = f"{HOME}/conf/zoo.cfg"
    if os.path.exists(LAUNCHER):
        return [LAUNCHER, *options, configuration]
    found = sorted(glob.glob("/usr/lib/jvm/java-17-*/bin/java"))
    if not found:
        node.fail("no Java 17 under /usr/lib/jvm: openjdk-17-jre-headless is missing")
    jars = ":".join(f"/usr/share/java/{name}.jar" for name in JARS)
    return [found[0], "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xshare:auto", *options,
            "-cp", jars, "org.apache.zookeeper.server.quorum.QuorumPeerMain", configuration]


class Server:
    """ZooKeeper's process (dcos/exhibitor, StandardProcessOperations.java)."""

    def __init__(self):
        self.process = None
        self._turn = threading.RLock()  # Exhibitor queues its starts and kills

    def start(self):
        """Leaves a running server alone, as zkServer.sh does."""
        with self._turn:
            if self.process is None or self.process.poll() is not None:
                self.process = subprocess.Popen(zookeeper_command())
                node.write(f"{HOME}/zk.pid", f"{self.process.pid}\n")
                node.log(f"ZooKeeper started, process {self.process.pid}")
            return self.process

    def kill(self):
        with self._turn:
            if self.process and self.process.poll() is None:
                node.log(f"Killing ZooKeeper, process {self.process.pid}")
                self.process.kill()
                self.process.wait()

    def restart(self):
        with self._turn:
            self.kill()
            self.start()

    def keep(self):
        """Starts ZooKeeper again whenever it ends."""
        while True:
            code = self.start().wait()
            node.log(f"ZooKeeper ended with {code}, starting it again in {RESTART_SECONDS} s")
            time.sleep(RESTART_SECONDS)


def login():
    """The header that all requests but STATUS need, if there is a password.

    Source: dcos/dcos, exhibitor_web.xml and exhibitor_realm in gen/dcos-config.yaml."""
    try:
        with open(REALM, "rb") as file:
            user, _, rest = file.read().partition(b": ")
    except FileNotFoundError:
        return {}
    secret = binascii.b2a_base64(user + b":" + rest.rpartition(b",")[0], newline=False)
    return {"authorization": f"Basic {secret.decode()}"}


def ask(host, timeout=3):
    """(state, is leader) of a server, by asking it; a lone one counts as leader."""
    try:
        mode = zookeeper.mode(zookeeper.four_letters(host, "srvr", timeout))
    except OSError:
        return DOWN, False
    return (SERVING, mode in ("leader", "standalone")) if mode else (NOT_SERVING, False)


class Ensemble:
    """The last known state of the local server; the others' Exhibitors are asked each time.

    The requests are those of ClusterResource.java in dcos/exhibitor."""

    def __init__(self, masters, address, server):
        self.masters, self.address, self.server = masters, address, server
        self.login = login()
        self.own = LATENT, False

    def look(self, timeout: float = 3) -> str:
        seen = ask(self.address, timeout)
        if seen != self.own:
            node.log(f"State: {WORDS[seen[0]]}{', leader' if seen[1] else ''}")
            self.own = seen
        return WORDS[seen[0]]

    def _poll(self):
        while True:
            time.sleep(SERVING_POLL_SECONDS if self.look() == WORDS[SERVING] else POLL_SECONDS)

    def watch(self):
        threading.Thread(target=self._poll, daemon=True).start()

    def status(self, _):
        """Answers after the slowest peer, as Exhibitor's ClusterStatusTask does."""
        states = dict.fromkeys(self.masters, (DOWN, False)) | {self.address: self.own}

        def ask_peer(host):
            try:
                found = web.request(host, PORT, "/exhibitor/v1/cluster/state", timeout=READ_SECONDS,
                                    connect_timeout=CONNECT_SECONDS, headers=self.login).json()
                states[host] = found["state"], found["isLeader"]
            except (OSError, ValueError):
                pass  # down

        threads = [threading.Thread(target=ask_peer, args=(host,))
                   for host in self.masters if host != self.address]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return web.json_answer([
            {"code": code, "description": WORDS[code], "hostname": host, "isLeader": leader}
            for host, (code, leader) in states.items()])

    def state(self, _):
        code, leader = self.own
        return web.json_answer({
            "switches": {"restarts": True, "cleanup": True, "backups": False},
            "state": code, "description": WORDS[code], "isLeader": leader})

    def start(self, _):
        """Neither the state nor the time of the next poll changes (StartInstance.java)."""
        self.server.start()
        return web.json_answer({"message": "OK", "succeeded": True})

    def list(self, _):
        return web.json_answer({"servers": self.masters, "port": zookeeper.PORT})

    def handle(self, request):
        path = request.path.partition("?")[0]
        if path != STATUS and not self.login.items() <= request.headers.items():
            return web.Message(401, "Unauthorized\n",
                               headers={"www-authenticate": 'basic realm="DCOS"'})
        base, _, word = path.rpartition("/4ltr/")
        if base == "/exhibitor/v1/cluster":
            try:
                return web.json_answer(zookeeper.four_letters(self.address, word[:4]))
            except OSError as error:
                return web.json_answer(str(error))
        return web.by_path({
            STATUS: self.status,
            "/exhibitor/v1/cluster/start": self.start,
            "/exhibitor/v1/cluster/state": self.state,
            "/exhibitor/v1/cluster/list": self.list,
            "/exhibitor/v1/ui/index.html": lambda _: web.Message(200, PAGE, "text/html"),
        })(request)


def main():
    settings = node.settings()
    address = node.detect_ip()
    if address not in settings["masters"]:
        node.fail(f"{address} is not in the configured list of masters {settings['masters']}")
    write_zookeeper_files(settings["masters"], address)
    server = Server()
    ensemble = Ensemble(settings["masters"], address, server)
    web.serve(ensemble.handle, PORT)
    if monitor.is_enabled():
        monitor.run(len(ensemble.masters), lambda: ensemble.look(monitor.ANSWER_SECONDS),
                    server.restart)
    ensemble.watch()
    server.keep()
