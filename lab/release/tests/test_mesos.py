"""Apache Mesos on one master and one agent: launcher, executor and what stands in front of them."""

import json
import os
import signal
import time
import unittest

import world
from framework import Framework

MASTER = world.MASTERS[0]
STUBBORN = "trap 'echo terminated' TERM; echo ready; while true; do sleep 0.1; done"
CAPABILITIES = "application/vnd.dcos.capabilities+json"


def policy(seconds):
    return {"kill_policy": {"grace_period": {"nanoseconds": int(seconds * 1e9)}}}


class Mesos(unittest.TestCase):
    """The tests are independent, but the upgrade comes last."""

    @classmethod
    def setUpClass(cls):
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        cls.bootstrap = world.Bootstrap(config, version="1.13.9")
        cls.addClassCleanup(cls.bootstrap.remove)
        cls.bootstrap.generate().check_returncode()
        cls.lan = world.Lan(cls.bootstrap)
        cls.addClassCleanup(cls.lan.stop)
        cls.master, cls.agent = cls.lan.add(MASTER), cls.lan.add(world.AGENT)
        cls.master.install("master").check_returncode()
        cls.agent.install("slave").check_returncode()
        world.wait_for("the agent", lambda: cls.get("/mesos/slaves")["slaves"], 120)
        # Through Admin Router, which has to pass the event stream on.
        cls.framework = Framework(cls.lan.hub, f"http://{MASTER}/mesos")
        cls.addClassCleanup(cls.framework.disconnect)

    @classmethod
    def get(cls, path):
        return cls.lan.hub.get_json(f"http://{MASTER}{path}")

    def stdout(self, task):
        url = f"http://{MASTER}/system/v1/logs/v2/task/{task}/file/stdout"
        return self.lan.hub.run("curl", "-sfL", url).stdout

    def run_task(self, name, command, **fields):
        self.framework.launch(name, command, **fields)
        self.framework.wait(name, "TASK_RUNNING")
        world.wait_for("its output", lambda: "ready" in self.stdout(name))

    def test_exit_status_output_environment_and_user(self):
        variables = [{"name": "GREETING", "value": "hello"}]
        command = {"value": 'echo "$GREETING $(id -un) $LD_LIBRARY_PATH."', "user": "nobody"}
        self.framework.launch("good", command | {"environment": {"variables": variables}})
        self.framework.wait("good", "TASK_FINISHED")
        self.assertEqual(self.stdout("good"), "hello nobody .\n")
        argv = {"shell": False, "value": "sh", "arguments": ["sh", "-c", "sleep 987 & exit 3"]}
        self.framework.launch("bad", argv)
        status = self.framework.wait("bad", "TASK_FAILED")
        self.assertEqual(status["message"], "Command exited with status 3")
        world.wait_for("its child to end", lambda: not self.agent.processes("sleep 987"))
        self.framework.launch("missing", {"shell": False, "value": "/no/such/program"})
        self.assertIn("No such file", self.framework.wait("missing", "TASK_FAILED")["message"])

    def test_kill_waits_for_the_grace_period_which_a_second_kill_shortens(self):
        self.run_task("stubborn", STUBBORN, **policy(600))
        task = {"task_id": {"value": "stubborn"}}
        self.framework.call("KILL", task)
        world.wait_for("SIGTERM", lambda: "terminated" in self.stdout("stubborn"))
        time.sleep(4)  # longer than the default
        self.assertEqual(self.framework.statuses["stubborn"]["state"], "TASK_RUNNING")
        self.framework.call("KILL", task | policy(1))
        status = self.framework.wait("stubborn", "TASK_KILLED")
        self.assertEqual(status["message"], "Command terminated with signal Killed")

    def test_the_operator_api_shows_the_result_of_each_kind_of_check(self):
        def wait_for_status(name, **expected):
            def matches():
                url, call = f"http://{MASTER}:5050/api/v1", {"type": "GET_TASKS"}
                tasks = self.master.send("POST", url, call)[1]["get_tasks"]["tasks"]
                (status,) = (one["statuses"][-1] for one in tasks if one["name"] == name)
                return status | expected == status

            world.wait_for(f"{name} with {expected}", matches, 20)

        timing = {"delay_seconds": 0, "interval_seconds": 0.5, "timeout_seconds": 5}
        health = timing | {"type": "COMMAND", "command": {"value": "true"}}
        server = "echo ready; until [ -e /run/$0 ]; do sleep 0.1; done; cd /run; exec python3"
        server += " -m http.server --bind 127.0.0.1 18080"
        command = {"command": {"value": "test -e /run/COMMAND || exit 7"}}
        for kind, target, before, after in (
            ("COMMAND", command, {"exit_code": 7}, {"exit_code": 0}),
            ("HTTP", {"port": 18080, "path": "/missing"}, {}, {"status_code": 404}),
            ("TCP", {"port": 18080}, {"succeeded": False}, {"succeeded": True}),
        ):
            key = kind.lower()
            check = timing | {"type": kind, key: target}
            self.run_task(kind, server.replace("$0", kind), check=check, health_check=health)
            wait_for_status(kind, healthy=True, check_status={"type": kind, key: before})
            self.agent.run("touch", f"/run/{kind}")
            wait_for_status(kind, healthy=True, check_status={"type": kind, key: after})
            self.framework.call("KILL", {"task_id": {"value": kind}})
            status = self.framework.wait(kind, "TASK_KILLED")
            self.assertEqual(status["check_status"], {"type": kind, key: {}})

    def test_a_signal_to_the_container_reaches_the_task(self):
        self.run_task("signalled", STUBBORN)
        for process in self.agent.processes("standin mesos-containerizer"):
            os.kill(process, signal.SIGTERM)
        self.framework.wait("signalled", "TASK_KILLED")
        self.assertIn("terminated", self.stdout("signalled"))

    def test_a_task_that_ends_while_the_agent_is_stopped_is_reported(self):
        self.run_task("lonely", "echo ready; until [ -e /run/go ]; do sleep 0.1; done; exit 7")
        self.agent.run("systemctl", "stop", "dcos-mesos-slave")
        self.agent.run("touch", "/run/go")
        world.wait_for("the task to end", lambda: not self.agent.processes("exit 7"))
        self.agent.run("systemctl", "start", "dcos-mesos-slave")
        status = self.framework.wait("lonely", "TASK_FAILED")
        self.assertEqual(status["message"], "Command exited with status 7")

    def test_a_public_agent_has_its_role_and_the_operators_attributes(self):
        node = self.lan.add(world.OTHER_AGENT)
        write = "mkdir -p /var/lib/dcos; echo $0 >/var/lib/dcos/mesos-slave-common"
        node.run("sh", "-c", write, "MESOS_ATTRIBUTES=public_ip:true;rack:r1")
        node.install("slave_public").check_returncode()
        self.addCleanup(node.run, "systemctl", "stop", "dcos-mesos-slave-public")
        listed = world.wait_for(
            "the public agent",
            lambda: {one["hostname"]: one for one in self.get("/mesos/slaves")["slaves"]}[
                world.OTHER_AGENT
            ],
        )
        self.assertEqual(listed["attributes"], {"public_ip": "true", "rack": "r1"})
        self.assertEqual(list(listed["reserved_resources"]), ["slave_public"])
        for prefix in ("slave", "agent"):
            self.assertEqual(self.get(f"/{prefix}/{listed['id']}/state")["id"], listed["id"])

    def test_the_launcher_refuses_another_library_and_a_bad_flag(self):
        done = self.agent.run("/opt/mesosphere/bin/standin", "mesos", "agent", "/bin/sh")
        self.assertEqual(done.returncode, 1)
        self.assertIn("/bin/sh: unsupported Mesos build", done.stderr)
        command = "/opt/mesosphere/bin/dcos-shell", "mesos-agent"
        done = self.agent.run(*command, MESOS_MASTER="zk://", MESOS_WORK_DIR="/tmp", MESOS_PORT="x")
        self.assertEqual(done.returncode, 1)
        self.assertIn("Failed to load flag 'port'", done.stderr)

    def test_cosmos_demands_its_exact_media_type(self):
        exact = f"{CAPABILITIES};charset=utf-8;version=v1"
        for accept, expected in (
            ("*/*", "400"),
            (CAPABILITIES, "400"),
            (f"{exact};q=0", "400"),
            (exact, "200"),
            (f"{exact}, */*", "200"),
        ):
            options = "-so", "/dev/null", "-w", "%{http_code}", "-H", f"Accept: {accept}"
            done = self.master.run("curl", *options, "http://127.0.0.1/capabilities")
            self.assertEqual(done.stdout, expected, accept)

    def test_exit_statuses_of_the_check_runner(self):
        def check():
            return self.agent.run(
                "/opt/mesosphere/bin/dcos-check-runner", "check", "node-poststart"
            )

        config = "/opt/mesosphere/etc/dcos-check-config.json"
        self.agent.run("mv", config, "/run/config")
        self.addCleanup(self.agent.run, "mv", "/run/config", config)
        done = check()
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        registered = "mesos_agent_registered_with_masters"
        for names, status, output in (
            ([registered], 3, {"status": 3}),
            (["tar", "nonsense"], 0, {"checks": ["nonsense: Check not found"]}),
        ):
            text = json.dumps({"node_checks": {"poststart": names}})
            self.agent.run("sh", "-c", f'echo "$0" >{config}', text)
            self.agent.run("systemctl", "stop", "dcos-mesos-slave")
            done = check()
            self.agent.run("systemctl", "start", "dcos-mesos-slave")
            self.assertEqual(done.returncode, status, done.stdout)
            self.assertEqual(json.loads(done.stdout) | output, json.loads(done.stdout))
        self.framework.offers.clear()
        world.wait_for("the agent's return", lambda: self.framework.offers)

    def test_upgrade_changes_mesos_and_keeps_the_task_which_a_drain_then_ends(self):
        self.run_task("kept", "echo ready; exec sleep 4321")
        before = self.agent.processes("sleep 4321")
        self.assertEqual(self.get("/mesos/version")["git_tag"], "1.8.1")
        self.framework.disconnect()
        url = self.bootstrap.upgrade_url("1.13.9", "2.0.6")
        for node in (self.master, self.agent):
            node.upgrade(url, "--skip-checks").check_returncode()
        (listed,) = world.wait_for(
            "the upgraded agent",
            lambda: [
                one for one in self.get("/mesos/slaves")["slaves"] if one["version"] == "1.9.0"
            ],
            120,
        )
        self.assertEqual(self.get("/mesos/version")["git_tag"], "1.9.0")
        self.assertEqual(self.agent.processes("sleep 4321"), before)

        def subscribed_roles():
            frameworks = self.get("/mesos/state")["frameworks"]
            return [one.get("roles") for one in frameworks if one["active"]]

        world.wait_for("Marathon with roles", lambda: ["slave_public"] in subscribed_roles())
        self.framework.subscribe()
        call = {"type": "DRAIN_AGENT", "drain_agent": {"agent_id": {"value": listed["id"]}}}
        self.assertEqual(self.master.send("POST", f"http://{MASTER}:5050/api/v1", call)[0], 200)
        status = self.framework.wait("kept", "TASK_KILLED")
        self.assertEqual(status["reason"], "REASON_AGENT_DRAINING")
        self.assertEqual(self.agent.processes("sleep 4321"), [])
