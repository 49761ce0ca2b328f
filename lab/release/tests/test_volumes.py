"""Marathon's persistent volumes in real Mesos, and what older data in ZooKeeper do to them."""

import os
import signal
import time
import unittest

import clusters
import test_frameworks
import world
from clusters import APP
from test_frameworks import APP_PATH

VOLUMES = "/var/lib/mesos/slave/volumes/roles"
VOLUME = {"containerPath": "data", "mode": "RW", "persistent": {"size": 10}}
RESIDENT = {
    "instances": 1,
    "cmd": f"echo $MESOS_TASK_ID >>data/tasks; {APP['cmd']}",
    "container": {"type": "MESOS", "volumes": [VOLUME]},
}


class OneAgent(test_frameworks.Frameworks):
    version = "1.11.13"
    role = "slave_public"

    @classmethod
    def setUpClass(cls):
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        cls.bootstrap = world.Bootstrap(config, version=cls.version)
        cls.addClassCleanup(cls.bootstrap.remove)
        cls.bootstrap.generate().check_returncode()
        cls.lan = world.Lan(cls.bootstrap)
        cls.addClassCleanup(cls.lan.stop)
        cls.masters = {world.MASTERS[0]: cls.lan.add(world.MASTERS[0])}
        cls.agent = cls.lan.add(world.AGENT)
        cls.agents = {world.AGENT: cls.agent}
        cls.install()

    @classmethod
    def tearDownClass(cls):
        pass

    def reserved(self):
        (agent,) = self.mesos("/slaves")["slaves"]
        return agent["reserved_resources_full"].get(self.role, [])

    def directories(self):
        return self.agent.run("ls", f"{VOLUMES}/{self.role}").stdout.split()

    def wait_for_writers(self, volume_id, tasks):
        path = f"{VOLUMES}/{self.role}/{volume_id}/tasks"
        world.wait_for(tasks, lambda: self.agent.run("cat", path).stdout.split() == tasks)


class Volumes(OneAgent):
    def test_a_volume_outlives_its_tasks_but_not_its_app(self):
        self.addCleanup(world.wait_for, "no volume", lambda: not self.reserved())
        (first,) = self.deploy(1, **RESIDENT)
        instance = first.removesuffix(".1")
        (volume_id,) = self.directories()
        self.assertRegex(volume_id, r"^test_app#data#[0-9a-f-]{36}$")
        self.assertEqual(len(self.reserved()), 4)
        for resource in self.reserved():
            labels = resource["reservations"][0]["labels"]["labels"]
            self.assertEqual(
                {one["key"]: one["value"] for one in labels},
                {
                    "marathon_framework_id": self.subscribed()["marathon"]["id"],
                    "marathon_task_id": instance.removesuffix("._app"),
                },
            )
        self.wait_for_writers(volume_id, [first])
        self.control("restart", "marathon")
        for process in self.sleepers()[world.AGENT]:
            os.kill(process, signal.SIGKILL)
        self.wait_for_writers(volume_id, [first, f"{instance}.2"])
        self.running(1)
        self.assertEqual(self.marathon(f"{APP_PATH}/restart", "POST")[0], 200)
        self.assertEqual(list(self.running(1)), [f"{instance}.3"])
        for count in (0, 1):
            self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": count})[0], 200)
            world.wait_for("the deployment", lambda: self.marathon("/v2/deployments") == (200, []))
        self.wait_for_writers(volume_id, [f"{instance}.{n}" for n in (1, 2, 3, 4)])
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"mem": 32})[0], 422)
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks?wipe=true", "DELETE")[0], 200)
        world.wait_for("the wipe", lambda: volume_id not in self.directories())
        self.running(1)

    def test_a_volume_outlives_the_id_of_its_agent(self) -> None:
        self.addCleanup(world.wait_for, "no volume", lambda: not self.reserved())
        (first,) = self.deploy(1, **RESIDENT)
        (volume_id,) = self.directories()
        self.wait_for_writers(volume_id, [first])
        (old,) = self.mesos("/slaves")["slaves"]
        (agent,) = self.agent.processes("standin mesos agent ")
        os.kill(agent, signal.SIGUSR1)
        world.wait_for("its exit", lambda: not self.agent.processes("standin mesos agent "))
        renew = "systemctl stop $0; rm -f /var/lib/mesos/slave/meta/slaves/latest"
        self.agent.run("sh", "-c", f"{renew}; systemctl start $0", "dcos-mesos-slave")
        world.wait_for("the agent", lambda: self.mesos("/slaves")["slaves"])
        self.assertNotEqual(self.mesos("/slaves")["slaves"][0]["id"], old["id"])
        if self.version != "1.11.13":
            (task,) = self.marathon("/v2/tasks")[1]["tasks"]
            self.assertEqual(task["state"], "TASK_UNREACHABLE")
            self.control("restart", "marathon")  # which reconciles
        self.wait_for_writers(volume_id, [first, first.removesuffix(".1") + ".2"])

    def test_older_data_cost_the_newer_task_and_volume(self):
        (old_task,) = self.deploy(1, **RESIDENT)
        (old_volume,) = self.directories()
        backup = clusters.znode(self.master(), "/marathon/state")
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 2})[0], 200)
        self.running(2)
        self.assertEqual(len(self.directories()), 2)
        # The agent returns only after Marathon's first reconciliation.
        self.control("stop", "marathon")
        (agent,) = self.agent.processes("standin mesos agent ")
        os.kill(agent, signal.SIGSTOP)
        try:
            clusters.znode(self.master(), "/marathon/state", backup)
            for verb in ("stop", "start"):
                self.master().run("systemctl", verb, "dcos-mesos-master").check_returncode()
            self.control("start", "marathon")
            world.wait_for("Marathon", lambda: self.subscribed()["marathon"], 120)
        finally:
            os.kill(agent, signal.SIGCONT)
        world.wait_for("one volume", lambda: self.directories() == [old_volume], 90)
        world.wait_for("one reservation", lambda: len(self.reserved()) == 4)
        self.assertEqual(list(self.running(1)), [old_task])
        self.assertEqual(len(self.sleepers()[world.AGENT]), 1)
        self.doCleanups()
        world.wait_for("no volume", lambda: not self.reserved() and not self.directories())

    def test_invalid_definitions_are_refused(self):
        volumes = (
            VOLUME | {"containerPath": "/data"},
            VOLUME | {"mode": "RO"},
            VOLUME | {"persistent": {"size": 0}},
            VOLUME | {"persistent": {"size": "10"}},
            {"containerPath": "data", "hostPath": "/tmp", "mode": "RW"},
        )
        for fields in (
            *({"container": {"type": "MESOS", "volumes": [one]}} for one in volumes),
            {"upgradeStrategy": {"maximumOverCapacity": 1}},
            {"unreachableStrategy": {"inactiveAfterSeconds": 0}},
            {"acceptedResourceRoles": ["slave_public"]},
        ):
            with self.subTest(fields):
                self.assertEqual(self.marathon("/v2/apps", "POST", APP | RESIDENT | fields)[0], 422)


class VolumesOnNewestMesos(Volumes):
    version = "2.2.1"
    role = "test"

    def test_a_wiped_task_closes_its_data_before_they_are_erased(self):
        self.addCleanup(world.wait_for, "no volume", lambda: not self.reserved())
        slow = {"cmd": f"trap '' TERM; {RESIDENT['cmd']}", "taskKillGracePeriodSeconds": 4}
        (old,) = self.deploy(1, **RESIDENT | slow)
        self.assertRegex(old, r"^test_app\.instance-[-0-9a-f]{36}\._app\.1$")
        (volume_id,) = self.directories()
        self.wait_for_writers(volume_id, [old])
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{old}?wipe=true", "DELETE")[0], 200)
        self.assertNotIn(old, [one["id"] for one in self.marathon("/v2/tasks")[1]["tasks"]])
        self.assertTrue(self.sleepers()[world.AGENT] and volume_id in self.directories())
        world.wait_for("the wipe", lambda: volume_id not in self.directories())
        self.assertNotIn(old, self.running(1))


class GoneAgent(OneAgent):
    """Marathon 1.7, the last that waits for the volume of an agent that was marked gone."""

    version = "1.12.5"
    idle_state = "TASK_STAGING"

    def tasks(self, query=""):
        return self.marathon(f"/v2/tasks{query}")[1]["tasks"]

    def replace_agent(self):
        """Marks the agent gone, and lets a blank one register at its address."""
        (old,) = self.mesos("/slaves")["slaves"]
        self.operate("MARK_AGENT_GONE", old["id"])
        world.wait_for("no process", lambda: not any(self.sleepers().values()))
        erase = "systemctl stop $0; rm -rf /var/lib/mesos/slave/meta /var/lib/mesos/slave/volumes"
        self.agent.run("sh", "-c", f"{erase}; systemctl start $0", "dcos-mesos-slave")
        world.wait_for("a new agent", lambda: self.active_agents()[world.AGENT] != old["id"], 90)
        return old["id"]

    def assert_waits(self, task_id, agent_id, volume_id):
        time.sleep(5)  # Several rounds of offers pass.
        (task,) = self.tasks()
        self.assertEqual(
            (task["id"], task["state"], task["slaveId"], task["host"]),
            (task_id, self.idle_state, agent_id, world.AGENT),
        )
        self.assertEqual([one["persistenceId"] for one in task["localVolumes"]], [volume_id])
        self.assertFalse(task.keys() & {"stagedAt", "startedAt", "version"})
        self.assertEqual(self.tasks("?status=staging"), [])
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks")[1]["tasks"], [task])
        (app,) = self.marathon("/v2/apps?embed=apps.tasks")[1]["apps"]
        self.assertEqual((app["tasks"], app["tasksStaged"], app["tasksRunning"]), ([task], 0, 0))
        self.assertEqual(self.directories(), [])

    def assert_starts_afresh(self, old_volume):
        (task_id,) = self.running(1)
        (volume_id,) = self.directories()
        self.assertNotEqual(volume_id, old_volume)
        self.wait_for_writers(volume_id, [task_id])
        return task_id

    def start(self):
        self.addCleanup(world.wait_for, "no volume", lambda: not self.directories())
        (task_id,) = self.deploy(1, **RESIDENT)
        (volume_id,) = self.directories()
        return task_id, volume_id

    def test_the_agent_of_a_running_task_is_marked_gone(self):
        task_id, volume_id = self.start()
        agent_id = self.replace_agent()
        path = f"{APP_PATH}/tasks/{task_id}"
        self.assertEqual(self.marathon(path, "DELETE")[0], 200)
        self.assert_waits(task_id, agent_id, volume_id)
        self.assertEqual(self.marathon(f"{path}?wipe=true&scale=true", "DELETE")[0], 400)
        status, body = self.marathon(f"{path}?wipe=true", "DELETE")
        self.assertEqual((status, body["task"]["id"]), (200, task_id))
        self.assertEqual(self.marathon(f"{path}?wipe=true", "DELETE")[0], 404)
        self.assert_starts_afresh(volume_id)

    def test_the_agent_of_an_ended_task_is_marked_gone(self):
        task_id, volume_id = self.start()
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 0})[0], 200)
        world.wait_for("the deployment", lambda: self.marathon("/v2/deployments") == (200, []))
        agent_id = self.replace_agent()
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 1})[0], 200)
        self.assert_waits(task_id, agent_id, volume_id)
        self.assertEqual(self.marathon("/v2/pods/::status"), (200, []))
        path = "/v2/tasks/delete?wipe=true"
        for body in ({}, {"ids": task_id}, {"ids": [task_id, "invalid"]}):
            self.assertEqual(self.marathon(path, "POST", body)[0], 400)
        status, body = self.marathon(path, "POST", {"ids": [task_id, "unknown.task"]})
        self.assertEqual((status, [one["id"] for one in body["tasks"]]), (200, [task_id]))
        self.assert_starts_afresh(volume_id)


class GoneAgentFromMarathon18(GoneAgent):
    version = "1.13.10"
    idle_state = "TASK_KILLED"

    def test_the_agent_of_a_running_task_is_marked_gone(self):
        task_id, volume_id = self.start()
        self.replace_agent()
        self.assertEqual(self.assert_starts_afresh(volume_id), task_id.removesuffix(".1") + ".2")


if __name__ == "__main__":
    unittest.main()
