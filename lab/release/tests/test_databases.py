"""The backup tools of CockroachDB, on a master."""

import subprocess
import unittest

import world

BIN = "/opt/mesosphere/bin"
ADDRESS = world.MASTERS[0]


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
