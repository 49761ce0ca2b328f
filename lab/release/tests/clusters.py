"""Whole clusters for tests: three masters and two agents, each in its own namespaces."""

import unittest

import world

ELECTED = "master/elected"
APP = {"id": "/test/app", "cmd": "exec sleep $((5 * 1000))", "cpus": 0.1, "mem": 16, "instances": 2}


def shorten_pings(node):
    """Before a master is installed: it gives a silent agent up after 15 s, not after 5 minutes."""
    script = """
        folder=/etc/systemd/system/dcos-mesos-master.service.d
        mkdir -p $folder
        printf '%s\\n' MESOS_AGENT_PING_TIMEOUT=1secs MESOS_MAX_SLAVE_PING_TIMEOUTS=15 >/etc/pings
        printf '%s\\n' [Service] EnvironmentFile=/etc/pings >$folder/pings.conf
    """
    node.run("sh", "-efc", script).check_returncode()


def znode(node, path, *value):
    """The text of a znode, as seen on a master; with a value, it is replaced first."""
    script = (
        "import sys; sys.path.insert(0, sys.argv[1]); from standin import zookeeper\n"
        "session = zookeeper.Session(['127.0.0.1'])\n"
        "for value in sys.argv[3:]: session.set(sys.argv[2], value.encode())\n"
        "print(session.get(sys.argv[2]).decode(), end='')"
    )
    done = node.run("python3", "-Bc", script, f"{world.RELEASE}/node", path, *value)
    assert done.returncode == 0, done.stderr
    return done.stdout


class Cluster(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.bootstrap = world.Bootstrap()
        done = cls.bootstrap.generate()
        assert done.returncode == 0, done.stderr
        cls.lan = world.Lan(cls.bootstrap)
        cls.masters = {address: cls.lan.add(address) for address in world.MASTERS}
        cls.agent = cls.lan.add(world.AGENT)
        cls.agents = {world.AGENT: cls.agent, world.OTHER_AGENT: cls.lan.add(world.OTHER_AGENT)}

    @classmethod
    def tearDownClass(cls):
        cls.lan.stop()
        cls.bootstrap.remove()

    def metric(self, node, address, name, port=5050):
        return node.get_json(f"http://{address}:{port}/metrics/snapshot")[name]

    def elected(self):
        """Addresses of the masters that say they lead."""
        found = []
        for address, node in self.masters.items():
            try:
                found += [address] if self.metric(node, address, ELECTED) == 1 else []
            except OSError:
                pass
        return found

    def one_leader(self, not_this=None):
        leaders = self.elected()
        return leaders[0] if len(leaders) == 1 and leaders[0] != not_this else None

    def active_agents(self):
        """{address: id} of the agents that the leader lists as active."""
        leader = self.one_leader()
        found = self.masters[leader].get_json(f"http://{leader}:5050/master/slaves")["slaves"]
        return {one["hostname"]: one["id"] for one in found if one["active"]}

    def master(self):
        """Some master that runs."""
        return next(node for node in self.masters.values() if node.holder.poll() is None)

    def marathon(self, path, method="GET", value=None):
        return self.master().send(method, f"http://127.0.0.1:8080{path}", value)

    def running(self, count=2):
        """{task: address} once so many tasks of the app run and its deployment has ended."""

        def look():
            app = self.marathon(f"/v2/apps/{APP['id']}")[1]["app"]  # with one slash or two
            found = {
                task["id"]: task["host"] for task in app["tasks"] if task["state"] == "TASK_RUNNING"
            }
            return (
                found
                if len(found) == len(app["tasks"]) == count and not app["deployments"]
                else None
            )

        return world.wait_for("the app", look, 90)

    def sleepers(self):
        """{address: processes of the app}."""
        return {address: node.processes("sleep 5000") for address, node in self.agents.items()}

    def exhibitor(self, node):
        return node.get_json("http://127.0.0.1:8181/exhibitor/v1/cluster/status")
