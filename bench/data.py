"""The commands that move data, each beside its plain tool, at a usual size and at ten times that.

The nodes are those of a tiny lab. Only the client's processes count, so the nodes' work does not.
"""

import contextlib
import filecmp
import json
import os
import pathlib
import random
import shlex
import shutil
import subprocess
import tempfile
import uuid
from collections.abc import Callable, Iterator
from typing import Any

from measuring import DCOSFORGE, Cost, said
from up import enter_lab
from up_cases import chosen

MASTER, AGENT = "lxzk01", "lxb001"
NODES = ["lxcm02", MASTER, AGENT]
ZOOKEEPER = "/var/lib/dcos/exhibitor/zookeeper"
REMOTE = "/var/tmp/bench"
MIB = 1 << 20

# The plain tool comes first.
Pair = dict[str, Callable[[], Cost]]

# Arguments: the directory, then the command that reaches a master.
EXPORT = """
import json, os, subprocess, sys
for kind, url in [("apps", "8080/v2/apps"), ("pods", "8080/v2/pods"),
                  ("groups", "8080/v2/groups"), ("jobs", "9000/v1/jobs")]:
    listing = json.loads(subprocess.check_output([*sys.argv[2:], f"curl -fsS $HOSTNAME:{url}"]))
    os.makedirs(f"{sys.argv[1]}/{kind}")
    for one in listing if isinstance(listing, list) else listing[kind]:
        with open(f"{sys.argv[1]}/{kind}/{one['id'][1:].replace('/', '_')}.json", "w") as file:
            file.write(json.dumps(one, indent=2, sort_keys=True))
"""
# Stores each line of its input. The znodes are few, because the lab's ZooKeeper has a small heap.
STORE = """
import concurrent.futures, socket, sys
from standin.zookeeper import Session
session = Session([socket.gethostname()], seat=False)
paths = [f"/bench/{number}" for number in range(100)]
for path in paths:
    session.ensure(path)
with concurrent.futures.ThreadPoolExecutor(8) as writers:
    while lines := sys.stdin.buffer.readlines(200_000):
        list(writers.map(session.set, paths, lines))
"""


def app(number: int) -> dict[str, object]:
    """A definition of about 2 kB, the size of Marathon's largest example app."""
    dice = random.Random(number)
    name = f"service-{number}"
    check = {"protocol": "MESOS_HTTP", "path": "/health", "portIndex": 0, "intervalSeconds": 60}
    ports = [{"containerPort": 8000 + n, "hostPort": 0, "protocol": "tcp"} for n in range(3)]
    image = {"image": f"registry.example.org/{name}:1.{number}", "forcePullImage": False}
    return {
        "id": f"/team-{number % 20}/{name}",
        "cmd": f"exec /opt/{name}/bin/server --port $PORT0 --config /etc/{name}.yaml",
        "cpus": 0.5,
        "mem": 512,
        "instances": 3,
        "constraints": [["hostname", "UNIQUE"], ["rack", "GROUP_BY"]],
        "container": {"type": "DOCKER", "docker": image, "portMappings": ports, "volumes": []},
        "env": {f"SETTING_{n}": dice.randbytes(12).hex() for n in range(20)},
        "labels": {f"label-{n}": str(uuid.UUID(int=dice.getrandbits(128))) for n in range(4)},
        "fetch": [{"uri": f"https://files.example.org/{name}.tar.gz", "extract": True}],
        "healthChecks": [check],
        "upgradeStrategy": {"maximumOverCapacity": 1, "minimumHealthCapacity": 0.5},
        "version": "2020-01-01T00:00:00.000Z",
    }


class Work:
    """The pairs of commands. Each turn checks its result, and then removes it."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.result = folder / "result"
        self.config = folder / "nodes.ssh"
        self.ssh = ["ssh", "-F", str(self.config)]
        self.stored = 0  # MiB in ZooKeeper
        self.undo = contextlib.ExitStack()  # what to do after the case

    def on(self, node: str, command: str) -> str:
        """Runs a command on a node. The first call brings the cluster up."""
        if not self.config.exists():
            said(DCOSFORGE, "up")
            self.config.write_text(said(DCOSFORGE, "ssh", "--config"))
        return str(said(*self.ssh, node, command))

    def turn(self, check: Callable[[], bool], *command: object) -> Callable[[], Cost]:
        def run() -> Cost:
            cost = Cost(command)
            if not check():
                raise SystemExit(f"{command} has a wrong result")
            if self.result.is_dir():
                # ext4 is slow to find free inodes among many that were deleted a moment ago.
                self.result.rename(tempfile.mkdtemp(dir=self.folder))
            self.result.unlink(missing_ok=True)
            return cost

        return run

    def noise(self, mebibytes: int) -> pathlib.Path:
        path = self.folder / "noise"
        with path.open("wb") as file:
            for _ in range(mebibytes):
                file.write(os.urandom(MIB))
        return path

    def output(self, command: str, nodes: list[str]) -> Pair:
        size = int(self.on(AGENT, f"{command} | wc -c")) * len(nodes)
        redirected = ["sh", "-c", 'exec "$@" >"$0"', self.result]
        each = ["sh", "-c", f'for node; do {shlex.join(self.ssh)} "$node" "$0" & done; wait']

        def is_complete() -> bool:
            return self.result.stat().st_size >= size

        return {
            "ssh": self.turn(is_complete, *redirected, *each, command, *nodes),
            "dcosforge": self.turn(
                is_complete, *redirected, DCOSFORGE, "exec", ",".join(nodes), "--", command
            ),
        }

    def binary_output(self, mebibytes: int) -> Pair:
        self.on(AGENT, f"head -c {mebibytes}M /dev/urandom >{REMOTE}")
        return self.output(f"cat {REMOTE}", [AGENT])

    def copy(self, mebibytes: int, is_upload: bool) -> Pair:
        self.on(AGENT, f"rm -f {REMOTE}")
        local, remote = self.noise(mebibytes), f"{AGENT}:{REMOTE}"
        if not is_upload:
            said(DCOSFORGE, "cp", local, remote)
        places = [local, remote] if is_upload else [remote, self.result]

        def is_complete() -> bool:
            if is_upload:
                return int(self.on(AGENT, f"wc -c <{REMOTE} && rm {REMOTE}")) == mebibytes * MIB
            return filecmp.cmp(local, self.result, shallow=False)

        return {
            "scp": self.turn(is_complete, "scp", "-F", self.config, *places),
            "dcosforge": self.turn(is_complete, DCOSFORGE, "cp", *places),
        }

    def upload(self, mebibytes: int) -> Pair:
        """A second cluster's `up`, until its image is in the pool. Its checksum is not cached."""
        image, cluster = self.folder / "image.qcow2", self.folder / "upload.yaml"
        said("qemu-img", "convert", "-O", "qcow2", self.noise(mebibytes), image)
        text = pathlib.Path(os.environ["DCOSFORGE_CONFIG"]).read_text()
        text = text.replace("${env:DCOSFORGE_LAB_IMAGE}", str(image))
        text = text.replace("${env:DCOSFORGE_LAB_GENCONF}", "genconf")
        cluster.write_text(text.replace("-lab\n", "-upload\n"))
        genconf = self.folder / "genconf"
        shutil.copytree(os.environ["DCOSFORGE_LAB_GENCONF"], genconf, dirs_exist_ok=True)
        for file in (cluster, *genconf.iterdir()):
            file.write_text(file.read_text().replace("10.1.1.", "10.1.2."))

        def plain() -> Cost:
            said("virsh", "pool-create-as", "bench", "dir", "--target", self.result, "--build")
            said("virsh", "vol-create-as", "bench", "image", 0)
            cost = Cost(["virsh", "vol-upload", "--pool", "bench", "image", image])
            said("virsh", "pool-destroy", "bench")
            shutil.rmtree(self.result)
            return cost

        def own() -> Cost:
            image.touch()
            cost = Cost([DCOSFORGE, "up", "-c", cluster], until=(1, "done: uploaded"))
            said(DCOSFORGE, "destroy", "-c", cluster, "--yes")
            return cost

        return {"virsh vol-upload": plain, "dcosforge": own}

    def backup(self, mebibytes: int) -> Pair:
        self.on(MASTER, "true")
        store = [*self.ssh, MASTER, f"cd /opt/mesosphere/lib && python3 -c {shlex.quote(STORE)}"]
        with subprocess.Popen(store, stdin=subprocess.PIPE, text=True) as writer:
            assert writer.stdin
            # A write holds four apps, or 8 KiB.
            for first in range(self.stored * 512, mebibytes * 512, 4):
                writer.stdin.write(json.dumps([app(first + n) for n in range(4)]) + "\n")
        if writer.returncode:
            raise SystemExit("ZooKeeper did not take the data")
        self.stored = mebibytes
        # As dcosforge does: the newest snapshot, the logs, and the fastest compression.
        files = "$(ls -t snapshot/*/snapshot.* | head -n 1) transactions"
        tar = [*self.ssh, MASTER, f"cd {ZOOKEEPER} && tar -c {files} | gzip -1"]
        plain = ["sh", "-c", '"$@" >"$0" && gzip -t <"$0"', self.result, *tar]

        def is_complete() -> bool:
            return self.result.stat().st_size > mebibytes * MIB / 5

        return {
            "ssh tar, gzip -t": self.turn(is_complete, *plain),
            "dcosforge": self.turn(is_complete, DCOSFORGE, "backup", self.result),
        }

    def export(self, apps: int) -> Pair:
        """Files stand in for Marathon, because thousands of deployments would take too long."""
        self.on(MASTER, f"systemctl stop dcos-marathon && mkdir -p {REMOTE}/v2")
        self.undo.callback(self.on, MASTER, "systemctl stop bench; systemctl start dcos-marathon")
        listing = self.folder / "apps"
        with listing.open("w") as file:
            for number in range(apps):
                file.write(("," if number else '{"apps":[') + json.dumps(app(number)))
            file.write("]}")
        said(DCOSFORGE, "cp", listing, f"{MASTER}:{REMOTE}/v2/")
        self.on(
            MASTER,
            f"""cd {REMOTE} && echo [] >v2/pods && echo '{{"id":"/","groups":[]}}' >v2/groups &&
            systemd-run --same-dir --collect --unit bench python3 -m http.server 8080 &&
            curl -fsS --retry 9 --retry-connrefused localhost:8080/v2/pods""",
        )

        def is_complete() -> bool:
            return len(os.listdir(self.result / "apps")) == apps

        script = ["/usr/bin/python3", "-c", EXPORT, self.result, *self.ssh, MASTER]
        return {
            "ssh curl, Python": self.turn(is_complete, *script),
            "dcosforge": self.turn(is_complete, DCOSFORGE, "export", self.result),
        }


def versions() -> list[str]:
    return [said("ssh", "-V").partition(",")[0], "virsh " + said("virsh", "--version")]


def cases(only: str) -> Iterator[tuple[str, Pair]]:
    """Prepares and gives the cases whose title has that text."""
    os.environ["DCOSFORGE_LAB_SIZE"] = "tiny"
    enter_lab(chosen("small"))
    with tempfile.TemporaryDirectory() as path:
        work = Work(pathlib.Path(path))
        kinds: list[tuple[str, int, Callable[[int], Pair]]] = [
            ("image upload, {:,} MiB", 200, work.upload),
            ("`exec`, {:,} lines", 3_000_000, lambda n: work.output(f"seq {n}", [AGENT])),
            ("`exec`, {:,} lines from 3 nodes", 300_000, lambda n: work.output(f"seq {n}", NODES)),
            ("`exec`, {:,} MiB of binary output", 30, work.binary_output),
            ("`cp` to a node, {:,} MiB", 30, lambda n: work.copy(n, is_upload=True)),
            ("`cp` from a node, {:,} MiB", 30, lambda n: work.copy(n, is_upload=False)),
            ("`backup`, {:,} MiB", 20, work.backup),
            ("`export`, {:,} apps", 300, work.export),
        ]
        for title, usual, prepare in kinds:
            for size in (usual, 10 * usual):
                if only in title.format(size):
                    with work.undo:
                        yield title.format(size), prepare(size)


def table(results: dict[str, dict[str, dict[str, Any]]]) -> str:
    """Markdown: a row for each case, of {case: {tool: {figure: its median}}}."""
    lines = [
        "| work | plain tool | its CPU | dcosforge's | ratio | its peak RSS | dcosforge's |",
        "|---|---|---:|---:|---:|---:|---:|",
    ]
    for title, result in results.items():
        (tool, plain), (_, own) = result.items()
        lines.append(
            f"| {title} | {tool} | {plain['processor']:.2f} s | {own['processor']:.2f} s "
            f"| {own['processor'] / plain['processor']:.1f} "
            f"| {plain['memory']:.0f} MiB | {own['memory']:.0f} MiB |"
        )
    return "\n".join(lines)
