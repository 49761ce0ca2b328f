"""What a backup costs a real ZooKeeper ensemble under a steady writer, with one of three off."""

import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator

from measuring import DCOSFORGE, HERE, TOOLS, Cost, install, said

FIGURES = ["wall", "stall"]
SCRIPTS = HERE.parent / "Sources/DCOSForgeCore/Pure/NodeProtocol/Scripts"
HOSTS = "127.0.0.1:21811,127.0.0.1:21812"
# Half of each MiB compresses, as Marathon's definitions do.
FILL = """
import os, sys
from kazoo.client import KazooClient
client = KazooClient(sys.argv[1], timeout=60)
client.start(timeout=120)
for _ in range(int(sys.argv[2])):
    client.create("/data-", os.urandom(524_000).ljust(1_048_000), sequence=True)
client.stop()
"""


def versions() -> list[str]:
    version = said("dpkg-query", "-Wf", "${source:Upstream-Version}", "libzookeeper-java")
    return [f"ZooKeeper {version}"]


@contextlib.contextmanager
def running(*command: object, output: pathlib.Path) -> Iterator[None]:
    with output.open("w") as file:
        process = subprocess.Popen([str(word) for word in command], stdout=file, stderr=file)
    try:
        yield
    finally:
        process.kill()
        process.wait()


def server(root: pathlib.Path, number: int) -> contextlib.AbstractContextManager[None]:
    """With DC/OS's timing."""
    data = root / f"{number}/dcos/exhibitor/zookeeper"
    (data / "snapshot").mkdir(parents=True)
    (data / "snapshot/myid").write_text(str(number))
    settings = [
        "tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false",
        f"dataDir={data}/snapshot\ndataLogDir={data}/transactions",
        f"clientPortAddress=127.0.0.1\nclientPort=2181{number}",
        *(f"server.{peer}=127.0.0.1:2888{peer}:3888{peer}" for peer in (1, 2, 3)),
    ]
    (data / "zoo.cfg").write_text("\n".join(settings))
    main = "org.apache.zookeeper.server.quorum.QuorumPeerMain"
    java = ["java", "-Xms4g", "-Xmx4g", "-cp", "/usr/share/java/zookeeper.jar", main]
    return running(*java, data / "zoo.cfg", output=data / "log")


def node_script(root: pathlib.Path) -> str:
    """As dcosforge sends it, with the first server's directory in the place of /var/lib."""
    files = ["lib/prelude", "lib/capture", "lib/dcos", "tasks/change/back-up"]
    text = "\n".join((SCRIPTS / f"{name}.sh").read_text() for name in files)
    values = "cluster=bench address= with_data=1 is_partial=0 removes=0 peers=()\n"
    values += "is_offline=0 with_older=0\n"
    return f"mount --bind {root}/1 /var/lib || exit\n" + values + text


def beside_writer(command: list[object], root: pathlib.Path) -> Cost:
    """Its cost, with the longest write meanwhile as `stall`."""
    writer = HERE.parent / "lab/lib/zookeeper-writer"
    with running(TOOLS / "python", writer, HOSTS, 0.01, output=root / "writes"):
        time.sleep(3)
        began = time.time()
        cost = Cost(command)
        time.sleep(3)
    writes = [line.split() for line in (root / "writes").read_text().splitlines()]
    if float(writes[-1][0]) < began + cost.wall:
        raise SystemExit("the writer has stalled for good")
    vars(cost)["stall"] = max(float(took) for ended, took in writes if float(ended) > began)
    return cost


def cases() -> Iterator[tuple[str, dict[str, Callable[[], Cost]]]]:
    install(["default-jre-headless", "libzookeeper-java", "python3-venv"], ["kazoo"])
    root = pathlib.Path(tempfile.mkdtemp(dir="/var/tmp"))
    data, archive = root / "1/dcos/exhibitor/zookeeper", root / "1/dcosforge/backup.tar.gz"
    # `restore` asks for the part only after it has verified the archive.
    verify = (
        f"unshare -n {DCOSFORGE} restore {archive} --only users --state-dir {root}/state 2>&1 |"
        " grep 'does not hold the IAM database'"
    )
    commands: dict[str, list[object]] = {
        "tar and gzip -1": ["sh", "-c", f"tar -c {data} | gzip -1 >{root}/plain.tar.gz; sync"],
        "dcosforge, on the master": ["unshare", "-m", "bash", "-c", node_script(root)],
        "dcosforge, verification": ["sh", "-c", verify],
    }
    filled = 0

    def measure(command: list[object], mebibytes: int) -> Cost:
        """Fills ZooKeeper first, so that a case that `--only` skips costs nothing."""
        nonlocal filled
        if more := mebibytes - filled:
            subprocess.run([TOOLS / "python", "-c", FILL, HOSTS, str(more)], check=True)
            os.sync()
            filled = mebibytes
        return beside_writer(command, root)

    try:
        with server(root, 1), server(root, 2):
            for title, size in ("512 MiB", 512), ("2 GiB", 2048):
                sized = functools.partial(measure, mebibytes=size)
                yield title, {name: functools.partial(sized, one) for name, one in commands.items()}
    finally:
        shutil.rmtree(root)
