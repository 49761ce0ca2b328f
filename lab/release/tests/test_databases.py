"""The backup tools of CockroachDB and etcd, on a master."""

import subprocess
import unittest

import world

BIN = "/opt/mesosphere/bin"
ADDRESS = world.MASTERS[0]
PEER = f"https://{ADDRESS}:2380"
DATA = "/var/lib/dcos/etcd/default.etcd"
FLAGS = {
    "name": f"etcd-{ADDRESS}",
    "data-dir": DATA,
    "initial-cluster": f"etcd-{ADDRESS}={PEER}",
    "initial-advertise-peer-urls": PEER,
    "initial-cluster-token": "etcd-dcos",
}


class Databases(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        bootstrap = world.Bootstrap(config, version="2.1.2")
        cls.addClassCleanup(bootstrap.remove)
        bootstrap.generate().check_returncode()
        lan = world.Lan(bootstrap)
        cls.addClassCleanup(lan.stop)
        cls.node = lan.add(ADDRESS)
        cls.node.install("master").check_returncode()

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return self.node.run(f"{BIN}/dcos-shell", "bash", "-ec", script)

    def succeeds(self, script: str) -> str:
        done = self.shell(script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def fails(self, script: str, message: str) -> None:
        done = self.shell(script)
        self.assertNotEqual(done.returncode, 0, script)
        self.assertIn(message, done.stderr)

    def eventually(self, script: str) -> None:
        world.wait_for(script, lambda: self.shell(script).returncode == 0)

    def test_iam(self) -> None:
        self.eventually("iam-database-backup /tmp/iam.sql")
        self.fails("env -u LD_LIBRARY_PATH iam-database-backup", "dcos_internal_utils")
        self.succeeds("echo \"INSERT INTO users VALUES ('jo');\" >>/tmp/iam.sql")
        self.succeeds("iam-database-restore /tmp/iam.sql")
        self.fails("head -c 30 /tmp/iam.sql >/tmp/torn; iam-database-restore /tmp/torn", "Failed")
        self.fails("iam-database-restore", "usage")
        self.assertIn("'jo'", self.succeeds("iam-database-backup"))
        self.succeeds("systemctl stop dcos-cockroach")
        self.fails("iam-database-backup /tmp/other.sql", "Failed to dump")
        self.fails("iam-database-restore /tmp/iam.sql", "Failed to restore")

    def test_etcd(self) -> None:
        def restore(file: str = "/tmp/etcd.db", changed: dict[str, str] | None = None) -> str:
            flags = FLAGS | (changed or {})
            words = " ".join(f"--{name} {value}" for name, value in flags.items() if value)
            return f"etcdctl snapshot restore {file} {words}"

        save = f"etcdctl --endpoints=http://{ADDRESS}:2379 snapshot save /tmp/etcd.db"
        self.eventually(save)
        self.fails(save.replace("http:", "https:"), "deadline exceeded")
        self.fails(f"{save} --name x", "unknown flag")
        self.succeeds("systemctl stop dcos-etcd")
        self.fails(save, "deadline exceeded")
        self.fails(restore(), "exists")
        self.succeeds(f"mv {DATA} /tmp/before; head -c -1 /tmp/etcd.db >/tmp/torn.db")
        self.fails(restore("/tmp/torn.db"), "hash")
        self.fails(restore(changed={"name": "other"}), "local name")
        self.fails(restore(changed={"initial-advertise-peer-urls": "http://x:1"}), "missing from")
        self.fails(restore(changed={"initial-cluster-token": ""}), "required")
        self.succeeds(restore())
        self.succeeds(f"cmp {DATA}/member/snap/db /tmp/before/member/snap/db")
        self.fails("timeout 5 etcd.sh", "permission denied")
        self.succeeds(f"chown -R dcos_etcd: {DATA}")
        self.assertEqual(self.shell("timeout 3 etcd.sh").returncode, 124)  # it still ran
