"""`recover-installer` beside `ssh NODE tar -c | xz`, on packages made of this machine's /usr.

One real sshd serves the master and the agent, so client and nodes share the processors.
"""

import contextlib
import ctypes
import functools
import hashlib
import itertools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Iterator

import ssh
from measuring import DCOSFORGE, Cost, install, said

FIGURES = ["wall"]
HOME = pathlib.Path("/opt/mesosphere")
AGENT = "10.1.0.2"
PACKAGES = 60
VERSION = "2.2.1"
CLUSTER = """\
version: 1
cluster: bench
imported: {{cluster_id: bench, ssh: {{config_file: {folder}/ssh_config}}}}
dcos: {{version: {version}}}
nodes:
  - {{names: master, role: master, address: 10.1.0.1}}
  - {{names: agent, role: agent, address: {agent}}}
"""


def versions() -> list[str]:
    return [said("ssh", "-V").partition(",")[0], said("xz", "--version").splitlines()[0]]


def enter_node(disk: pathlib.Path, memory: pathlib.Path) -> None:
    """Gives this process its own /etc, /opt and /var/lib, with HOME on the disk."""
    new_mounts = 0x20000  # CLONE_NEWNS of <sched.h>
    if ctypes.CDLL(None).unshare(new_mounts) != 0:
        raise PermissionError("a mount namespace needs root")
    said("mount", "--make-rprivate", "/")
    for target in "/etc", "/opt", "/var/lib":
        upper, work = (tempfile.mkdtemp(dir=memory) for _ in range(2))
        os.chmod(upper, 0o755)
        options = f"lowerdir={target},upperdir={upper},workdir={work}"
        said("mount", "-t", "overlay", "overlay", target, "-o", options)
    (disk / "home").mkdir()
    HOME.mkdir(exist_ok=True)
    said("mount", "--bind", disk / "home", HOME)


def write(path: pathlib.Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def add_package(name: str, version: str, files: dict[str, str]) -> pathlib.Path:
    """Activates it as pkgpanda does."""
    package = HOME / f"packages/{name}--{version}"
    write(package / "pkginfo.json", "{}")
    for path, text in files.items():
        write(package / path, text)
        (HOME / path).parent.mkdir(exist_ok=True)
        (HOME / path).symlink_to(package / path)
    (HOME / "active").mkdir(exist_ok=True)
    (HOME / "active" / name).symlink_to(package)
    return package


def system_files() -> Iterator[pathlib.Path]:
    """Programs, libraries, jars and Python modules, as in DC/OS's packages."""
    for top in "/usr/bin", "/usr/lib", "/usr/share/java":
        for path in sorted(pathlib.Path(top).rglob("*")):
            if path.is_file() and not path.is_symlink():
                yield path


def install_node(size: int) -> None:
    """`size` bytes, most of them in a few packages: the nth has 1/n of the first one's."""
    # The dictionary of xz -1 has 1 MiB, so a file that comes again is no easier to compress.
    sources = enumerate(itertools.cycle(system_files()))
    first = size / sum(1 / rank for rank in range(1, PACKAGES + 1))
    packages = [add_package("dcos-image", "1", {"bin/dcos_installer": "", "bin/python3": ""})]
    for rank in range(1, PACKAGES + 1):
        name, left = f"package{rank}", int(first / rank)
        packages.append(add_package(name, hashlib.sha1(name.encode()).hexdigest(), {}))
        while left:
            number, source = next(sources)
            target = packages[-1] / f"share/{number // 100}/{number}-{source.name}"
            target.parent.mkdir(parents=True, exist_ok=True)
            with source.open("rb") as file:
                left -= target.write_bytes(file.read(left))
            shutil.copystat(source, target)
    expanded = {"package_ids": json.dumps([one.name for one in packages]), "provider": "onprem"}
    about = {"version": VERSION, "dcos-image-commit": "1" * 40, "bootstrap-id": "2" * 40}
    setup = "setup_" + "3" * 40
    add_package("dcos-config", setup, {"etc/expanded.config.json": json.dumps(expanded, indent=2)})
    add_package("dcos-metadata", setup, {"etc/dcos-version.json": json.dumps(about, indent=2)})
    write(pathlib.Path("/etc/mesosphere/roles/slave"), "")
    write(pathlib.Path("/var/lib/dcos/cluster-id"), "bench\n")
    os.sync()


def writing(command: list[object], result: pathlib.Path, size: int) -> Cost:
    """Its cost, once it is certain that it has written the packages."""
    cost = Cost(command)
    if result.stat().st_size < size / 20:
        raise SystemExit(f"{command[0]} has written only {result.stat().st_size} bytes")
    result.unlink()
    return cost


def cases(mebibytes: int = 2048) -> Iterator[tuple[str, dict[str, Callable[[], Cost]]]]:
    install(["openssh-server", "openssh-client", "iproute2", "xz-utils"])
    size = mebibytes << 20
    with contextlib.ExitStack() as stack:
        disk, memory = (
            pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
            for parent in ("/var/tmp", "/dev/shm")
        )
        enter_node(disk, memory)
        stack.callback(subprocess.run, ["umount", "--lazy", "/opt", "/etc", "/var/lib"])
        install_node(size)
        folder = stack.enter_context(ssh.servers())
        cluster, result = disk / "dcosforge.yaml", disk / "result"
        cluster.write_text(CLUSTER.format(folder=folder, version=VERSION, agent=AGENT))
        plain = f"ssh -F {folder}/ssh_config {AGENT} tar -c -C {HOME} packages | xz -1 -T0"
        place = ["-c", cluster, "--state-dir", disk / "state"]
        commands: dict[str, list[object]] = {
            "ssh, tar and xz -1": ["bash", "-o", "pipefail", "-c", f"{plain} >{result}"],
            "dcosforge": [DCOSFORGE, "recover-installer", result, *place],
        }
        yield (
            f"{mebibytes} MiB",
            {
                name: functools.partial(writing, command, result, size)
                for name, command in commands.items()
            },
        )
