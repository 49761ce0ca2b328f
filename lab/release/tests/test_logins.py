"""Which units must restart before a restored signing key and cluster ID take effect."""

import unittest

import clusters
import world

LOGIN, USERS = "/acs/api/v1/auth/login", "/acs/api/v1/users"
ACCOUNT = {"uid": "admin", "password": "admin"}


class Logins(unittest.TestCase):
    def install(self, version, config, addresses):
        bootstrap = world.Bootstrap(config, version=version)
        self.addCleanup(bootstrap.remove)
        bootstrap.generate().check_returncode()
        lan = world.Lan(bootstrap)
        self.addCleanup(lan.stop)
        nodes = [lan.add(address) for address in addresses]
        for node in nodes:
            node.install("master").check_returncode()
        for node in nodes:
            self.login(node)
        return nodes

    def login(self, node):
        url = f"http://127.0.0.1{LOGIN}"
        return world.wait_for("a token", lambda: node.send("POST", url, ACCOUNT)[1]["token"], 120)

    def status(self, node, token, path=USERS):
        options = ("-so", "/dev/null", "-w", "%{http_code}", "-H", f"Authorization: token={token}")
        return int(node.run("curl", *options, f"http://127.0.0.1{path}").stdout)

    def shell(self, node, script):
        done = node.run("/opt/mesosphere/bin/dcos-shell", "bash", "-ec", script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def restart(self, node, name):
        """Returns a new token."""
        self.shell(node, f"systemctl stop dcos-{name}; systemctl start dcos-{name}")
        return self.login(node)

    def cluster_id(self, node):
        return self.shell(node, "cat /var/lib/dcos/cluster-id")

    def test_the_secret_in_zookeeper(self):
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        config = config.replace("oauth_enabled: 'false'", "oauth_enabled: 'true'")
        (node,) = self.install("1.12.5", config, world.MASTERS[:1])
        old = self.login(node)
        for path in (USERS, "/metadata"):
            self.assertEqual([self.status(node, one, path) for one in (old, "wrong")], [200, 401])
        wrong = ACCOUNT | {"password": "wrong"}
        self.assertEqual(node.send("POST", f"http://127.0.0.1{LOGIN}", wrong)[0], 401)

        clusters.znode(node, "/dcos/auth-token-secret", "restored")
        self.assertEqual(self.restart(node, "adminrouter"), old)
        self.assertEqual(self.status(node, old), 200)
        new = self.restart(node, "oauth")
        self.assertEqual([self.status(node, one) for one in (old, new)], [200, 401])
        self.restart(node, "adminrouter")
        self.assertEqual([self.status(node, one) for one in (old, new)], [401, 200])

        clusters.znode(node, "/cluster-id", "restored")
        self.shell(node, "bootstrap dcos-adminrouter")
        self.assertEqual(self.cluster_id(node), "restored")

    def test_the_key_in_the_iam_database(self):
        first, second, _ = nodes = self.install("1.13.10", world.CONFIG, world.MASTERS)
        old = self.login(first)
        self.assertEqual([self.status(node, old) for node in nodes], [200] * 3)
        self.assertEqual(self.status(first, "wrong"), 401)
        self.assertEqual(self.status(first, "wrong", "/metadata"), 200)

        clusters.znode(first, "/cluster-id", "restored")
        self.shell(first, "iam-database-backup | sed s/key-of/other/ >/tmp/dump")
        self.shell(first, "iam-database-restore /tmp/dump")
        self.restart(second, "mesos-dns")
        self.assertNotEqual(self.cluster_id(second), "restored")
        self.assertEqual(self.restart(second, "bouncer"), old)
        self.shell(second, "rm /run/dcos/dcos-bouncer/bouncer_private.key")
        new = self.restart(second, "bouncer")
        self.assertEqual([self.status(second, one) for one in (old, new)], [200, 401])
        self.restart(second, "adminrouter")
        self.assertEqual([self.status(second, one) for one in (old, new)], [401, 200])
        self.assertEqual(self.status(first, new), 401)
        self.assertEqual(self.cluster_id(second), "restored")


if __name__ == "__main__":
    unittest.main()
