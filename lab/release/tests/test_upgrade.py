"""Whole clusters from one release to the next: what goes, what stays, what masters wait for."""

import unittest

import clusters
import world
from clusters import APP


class Rolling(clusters.Cluster):
    """The tests run in the order of their names: later ones need what earlier ones built."""

    def wait_until_serving(self, address, version, mesos):
        """The gate after a master, and that it is the new release."""
        node = self.masters[address]
        world.wait_for(
            "all serving", lambda: {3} == {one["code"] for one in self.exhibitor(node)}, 120
        )
        world.wait_for(
            "the replicated log",
            lambda: self.metric(node, address, "registrar/log/recovered") == 1,
            120,
        )
        world.wait_for(
            "the router",
            lambda: (
                node.get_json("http://127.0.0.1/dcos-metadata/dcos-version.json")["version"]
                == version
            ),
            120,
        )
        self.assertEqual(node.get_json(f"http://{address}:5050/version")["version"], mesos)
        world.wait_for("a leader", self.one_leader)

    def upgrade(self, node, url):
        done = node.upgrade(url)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_01_an_app_runs_on_1_11_13(self):
        for role, nodes in (("master", self.masters), ("slave", self.agents)):
            for node in nodes.values():
                self.assertEqual(node.install(role).returncode, 0)
        world.wait_for("the agents", lambda: self.active_agents().keys() == self.agents.keys(), 120)
        world.wait_for("Marathon", lambda: self.marathon("/v2/apps", "POST", APP)[0] in (201, 409))
        type(self).before = self.running(), self.active_agents(), self.sleepers()

    def test_02_to_1_12_5_with_the_same_tasks(self):
        url = self.bootstrap.upgrade_url("1.11.13", "1.12.5")
        for address, node in self.masters.items():
            self.assertEqual(self.upgrade(node, url), "Upgrading DC/OS master 1.11.13 -> 1.12.5\n")
            with self.assertRaises(OSError):  # the script is content, and nothing works yet
                node.get("http://127.0.0.1:8080/ping")
            self.wait_until_serving(address, "1.12.5", "1.7.3")
        for node in self.agents.values():
            self.assertEqual(self.upgrade(node, url), "Upgrading DC/OS agent 1.11.13 -> 1.12.5\n")
        world.wait_for(
            "what was before",
            lambda: self.before == (self.running(), self.active_agents(), self.sleepers()),
            120,
        )

    def test_03_an_upgraded_master_waits_for_all_others(self):
        url = self.bootstrap.upgrade_url("1.12.5", "1.13.9")
        first, second, _ = self.masters.values()
        second.run("systemctl", "stop", "dcos-exhibitor")
        self.upgrade(first, url)
        world.wait_for(
            "two to serve",
            lambda: (
                "Exception: Expected 3 servers and 1 leader, got 2 servers and "
                "1 leaders" in first.log("dcos-net.service").rpartition("DNS answers")[2]
            ),
        )
        with self.assertRaises(OSError):
            first.get(f"http://{world.MASTERS[0]}:5050/version")
        second.run("systemctl", "start", "dcos-exhibitor")
        self.wait_until_serving(world.MASTERS[0], "1.13.9", "1.8.1")

    def test_04_to_1_13_9_with_the_same_tasks(self):
        url = self.bootstrap.upgrade_url("1.12.5", "1.13.9")
        for address in world.MASTERS[1:]:
            self.upgrade(self.masters[address], url)
            self.wait_until_serving(address, "1.13.9", "1.8.1")
        for node in self.agents.values():
            self.upgrade(node, url)
        world.wait_for(
            "what was before",
            lambda: self.before == (self.running(), self.active_agents(), self.sleepers()),
            120,
        )


class Blocking(unittest.TestCase):
    def test_2_2_returns_when_all_is_up(self):
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "").replace(
            "oauth_enabled: 'false'\n", ""
        )
        bootstrap = world.Bootstrap(config, version="2.1.2")
        self.addCleanup(bootstrap.remove)
        done = bootstrap.generate()
        self.assertEqual(done.returncode, 0, done.stderr)
        lan = world.Lan(bootstrap)
        self.addCleanup(lan.stop)
        node = lan.add(world.MASTERS[0])
        self.assertEqual(node.install("master").returncode, 0)

        def version():
            return node.get_json("http://127.0.0.1/dcos-metadata/dcos-version.json")["version"]

        world.wait_for("the router", lambda: version() == "2.1.2", 120)
        done = node.upgrade(bootstrap.upgrade_url("2.1.2", "2.2.1"))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(version(), "2.2.1")
        mesos = node.get_json(f"http://{world.MASTERS[0]}:5050/version")
        self.assertEqual(mesos["git_tag"], "1.11.0")


if __name__ == "__main__":
    unittest.main()
