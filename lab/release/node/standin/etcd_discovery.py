"""Makes this master a member of etcd's cluster before etcd starts.

It follows `join-cluster` of packages/etcd/extra/etcd_discovery/etcd_discovery.py in dcos/dcos: the
first master to register in ZooKeeper founds the cluster, and the others join one at a time. A
master that cannot join yet fails, and systemd starts it again.
"""

import json
import os
import subprocess
import threading
from pathlib import Path

from . import node, zookeeper

HOME = Path("/var/lib/dcos/etcd")
DATA, NODES_FILE, STATE_FILE = HOME / "default.etcd", HOME / "initial-nodes", HOME / "initial-state"
LOCK, NODES = "/etcd/locking", "/etcd/nodes"
# DC/OS allows 5 s for each. A `member add` that succeeds after its timeout costs the quorum.
LOCK_SECONDS, REQUEST_SECONDS = 120, 30


class JoinError(Exception):
    """This master cannot join now."""


def peer_url(address: str) -> str:
    return f"https://{address}:2380"


def etcdctl(server: str, *arguments: str) -> str:
    command = [
        "/opt/mesosphere/active/etcd/bin/etcdctl",
        f"--endpoints=http://{server}:2379",
        f"--command-timeout={REQUEST_SECONDS}s",
        *arguments,
    ]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise JoinError(f"etcdctl {' '.join(arguments)} on {server}: {done.stderr.strip()}")
    return done.stdout


def healthy_server(servers: list[str]) -> str:
    for server in servers:
        try:
            etcdctl(server, "endpoint", "health")
        except JoinError as error:
            node.log(str(error))
        else:
            return server
    raise JoinError("there are no healthy nodes")


def add_member(address: str, registered: list[str]) -> None:
    server = healthy_server([other for other in registered if other != address])
    name = f"etcd-{address}"
    members = json.loads(etcdctl(server, "member", "list", "-w", "json"))["members"]
    # A member that has never started has no name.
    known = next((member for member in members if member.get("name") == name), None)
    if known and address not in registered:
        return
    if known:
        # Raft does not take back a member that has forgotten what it acknowledged.
        node.log("rejoining the quorum as a result of data loss")
        etcdctl(server, "member", "remove", f"{known['ID']:x}")
    etcdctl(server, "member", "add", name, f"--peer-urls={peer_url(address)}")


def lock(session: zookeeper.Session) -> None:
    """Takes the lock until the session ends."""
    changed = threading.Event()
    election = zookeeper.Election(session, LOCK, "lock-", b"", changed.set)
    while not election.elected:
        if not changed.wait(LOCK_SECONDS):
            raise JoinError(f"failed to acquire the lock in {LOCK_SECONDS} s")
        changed.clear()


def join(session: zookeeper.Session, address: str) -> None:
    session.ensure(NODES)
    lock(session)
    stored = session.get(NODES)
    registered: list[str] = json.loads(stored)["nodes"] if stored else []
    state = "existing" if registered else "new"
    if registered and not (address in registered and DATA.exists()):
        add_member(address, registered)
    if address not in registered:
        registered.append(address)
        session.set(NODES, json.dumps({"nodes": registered}).encode())
    node.write(str(NODES_FILE), ",".join(f"etcd-{one}={peer_url(one)}" for one in registered))
    node.write(str(STATE_FILE), state)
    node.log(f"registration complete: {state} cluster of {', '.join(registered)}")


def main() -> None:
    if DATA.is_dir() and NODES_FILE.exists() and STATE_FILE.exists():
        return
    address = node.detect_ip()
    session = zookeeper.Session(["127.0.0.1"])
    status = 0
    try:
        join(session, address)
    except (JoinError, OSError) as error:
        node.log(f"cannot join etcd's cluster: {error}")
        status = 1
    session.close()
    # At once: the session's thread would take its end for a loss, and exit with 1.
    os._exit(status)
