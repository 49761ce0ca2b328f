"""DC/OS's `bootstrap UNIT`: copies what the masters agree on to files, before a unit starts."""

from . import iam, node, web, zookeeper

# dcos/dcos, packages/bootstrap/extra/dcos_internal_utils/cli.py
UNITS = (
    "dcos-adminrouter",
    "dcos-calico-felix",
    "dcos-metrics-master",
    "dcos-net",
    "dcos-oauth",
    "dcos-signal",
)


def agree(path: str) -> str:
    """The value of a znode. The first master to ask makes it up."""
    session = zookeeper.Session(node.settings()["masters"])
    session.ensure(path.rpartition("/")[0] or "/")
    session.create(path, node.new_id().encode())
    return str(session.get(path).decode())


def read_cluster_id() -> str:
    """An agent does not make it up."""
    value = zookeeper.Session(node.settings()["masters"]).get("/cluster-id")
    if value is None:
        node.fail("kazoo.exceptions.NoNodeError")
    return str(value.decode())


def main(unit: str = "") -> None:
    if unit not in UNITS:
        node.fail(f"usage: bootstrap {'|'.join(UNITS)}")
    if node.role() != "master":
        if unit == "dcos-net":
            node.write(iam.CLUSTER_ID, read_cluster_id())
        return
    if unit == "dcos-oauth":
        node.write(iam.OAUTH_SECRET, agree("/dcos/auth-token-secret"))
        return
    node.write(iam.CLUSTER_ID, agree("/cluster-id"))
    if unit == "dcos-adminrouter" and iam.has_bouncer():
        key = web.request("127.0.0.1", iam.PORT, "/key", timeout=30).json()["key"]
        node.write(iam.VERIFICATION_KEY, key)
