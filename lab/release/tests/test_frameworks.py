"""The Marathon and Metronome stand-ins as frameworks of real Mesos, on nodes made of namespaces."""

# mypy: allow-untyped-calls

import os
import signal
import time
import unittest
from typing import Any

import clusters
import world
from clusters import APP

Json = dict[str, Any]

PUBLIC_AGENT = "10.1.1.15"
APP_PATH = f"/v2/apps{APP['id']}"
PORTS = {"marathon": 8080, "metronome": 9000}


class Frameworks(clusters.Cluster):
    """Helpers for the cases below."""

    bootstrap: world.Bootstrap
    lan: world.Lan
    masters: dict[str, world.Node]
    agents: dict[str, world.Node]

    @classmethod
    def install(cls) -> None:
        for node in cls.masters.values():
            clusters.shorten_pings(node)
            assert node.install("master").returncode == 0
        for address, node in cls.agents.items():
            role = "slave_public" if address == PUBLIC_AGENT else "slave"
            assert node.install(role).returncode == 0

    def setUp(self) -> None:
        world.wait_for("the agents", lambda: self.active_agents().keys() == self.agents.keys(), 120)
        world.wait_for("the frameworks", lambda: self.subscribed().keys() == PORTS.keys(), 120)
        world.wait_for("Marathon's API", lambda: self.marathon("/ping")[0] == 200)
        world.wait_for("Metronome's API", lambda: self.jobs("")[0] == 200)

    def mesos(self, path: str) -> Any:
        return self.master().get_json(f"http://{self.one_leader()}:5050{path}")

    def operate(self, kind: str, agent_id: str) -> None:
        call = {"type": kind, kind.lower(): {"agent_id": {"value": agent_id}}}
        url = f"http://{self.one_leader()}:5050/api/v1"
        self.assertEqual(self.master().send("POST", url, call)[0], 200)

    def subscribed(self) -> dict[str, Json]:
        frameworks = self.mesos("/master/state")["frameworks"]
        return {one["name"]: one for one in frameworks if one["active"]}

    def framework_ids(self) -> list[str]:
        """Inactive ones too, which a second registration would leave behind."""
        return sorted(one["id"] for one in self.mesos("/master/state")["frameworks"])

    def jobs(self, path: str, method: str = "GET", value: object = None) -> Any:
        return self.master().send(method, f"http://127.0.0.1:9000/v1/jobs{path}", value)

    def history(self, job: str) -> tuple[int, int]:
        summary = self.jobs(f"/{job}?embed=historySummary")[1]["historySummary"]
        return summary["successCount"], summary["failureCount"]

    def add_job(self, name: str, command: str, policy: str = "NEVER") -> None:
        run = {"cmd": command, "cpus": 0.1, "mem": 16, "restart": {"policy": policy}}
        job = {"id": name, "labels": {"team": "a"}, "run": run}
        self.assertEqual(self.jobs("", "POST", job)[0], 201)
        self.addCleanup(self.jobs, f"/{name}?stopCurrentJobRuns=true", "DELETE")

    def deploy(self, count: int | None = 2, **fields: object) -> dict[str, str]:
        """Creates the app for this test, and returns {task: host} once `count` tasks run."""
        self.assertEqual(self.marathon("/v2/apps", "POST", APP | fields)[0], 201)
        self.addCleanup(self.delete_app)
        return dict(self.running(count)) if count else {}

    def delete_app(self) -> None:
        self.assertEqual(self.marathon(f"{APP_PATH}?force=true", "DELETE")[0], 200)
        world.wait_for("no deployment", lambda: self.marathon("/v2/deployments") == (200, []))
        world.wait_for("no process", lambda: not any(self.sleepers().values()))
        self.assertEqual(self.marathon(APP_PATH)[0], 404)

    def replaced(self, before: dict[str, str], lost: set[str]) -> dict[str, str]:
        """The app's tasks once `lost` are replaced. The others must be untouched."""
        world.wait_for("replacements", lambda: not lost & self.running(len(before)).keys(), 90)
        after = dict(self.running(len(before)))
        self.assertEqual(before.keys() & after.keys(), before.keys() - lost)
        return after

    def control(self, verb: str, name: str, *addresses: str) -> None:
        for address in addresses or self.masters:
            node = self.masters[address]
            # systemd sends SIGTERM first; the tests' imitation of it sends only SIGKILL.
            for process in node.processes(f"standin {name}"):
                os.kill(process, signal.SIGTERM)
                world.wait_for("its exit", lambda p=process: not os.path.exists(f"/proc/{p}"))
            done = node.run("systemctl", verb, f"dcos-{name}")
            self.assertEqual(done.returncode, 0, done.stderr)

    def check_clients(self) -> None:
        clients = f"{os.path.dirname(world.RELEASE)}/clients"
        self.assertEqual(world.run(clients, "--install").returncode, 0)
        for address in self.masters:
            world.wait_for("Admin Router", lambda a=address: self.lan.hub.get(f"http://{a}/"))
        done = self.lan.hub.run(clients, list(self.masters)[-1])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


class ThreeMasters(Frameworks):
    """DC/OS 1.11, Mesos 1.5. The last two tests cost an agent and a master."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.agents[PUBLIC_AGENT] = cls.lan.add(PUBLIC_AGENT)
        cls.install()

    def test_01_they_register_as_in_dcos(self) -> None:
        seen = {name: (one["role"], one["checkpoint"]) for name, one in self.subscribed().items()}
        self.assertEqual(seen, {"marathon": ("slave_public", True), "metronome": ("*", True)})

    def test_02_an_app_is_deployed_scaled_and_restarted(self) -> None:
        tasks = self.deploy()
        self.assertEqual(self.marathon("/v2/apps", "POST", APP)[0], 409)
        in_mesos = self.subscribed()["marathon"]["tasks"]
        self.assertEqual({one["id"] for one in in_mesos}, tasks.keys())
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 3})[0], 200)
        scaled = self.running(3)
        self.assertLess(tasks.items(), scaled.items())
        self.assertEqual(self.marathon(f"{APP_PATH}/restart", "POST")[0], 200)
        self.replaced(scaled, set(scaled))
        self.assertEqual(sum(len(found) for found in self.sleepers().values()), 3)

    def test_03_idle_frameworks_get_no_offers(self) -> None:
        self.deploy()
        declined = "master/messages_decline_offers"

        def is_quiet() -> bool:
            before = self.mesos("/metrics/snapshot")[declined]
            time.sleep(12)  # longer than a declined offer is withheld
            metrics = self.mesos("/metrics/snapshot")
            return (metrics[declined], metrics["master/outstanding_offers"]) == (before, 0)

        # After it subscribes, Marathon searches offers for leftover reservations for a minute.
        world.wait_for("no offers", is_quiet, 90)

    def test_04_only_the_role_slave_public_reaches_a_public_agent(self) -> None:
        self.deploy(None, instances=3, constraints=[["hostname", "UNIQUE"]])
        world.wait_for("two tasks", lambda: self.marathon(APP_PATH)[1]["app"]["tasksRunning"] == 2)
        time.sleep(2)
        self.assertEqual([one["count"] for one in self.marathon("/v2/queue")[1]["queue"]], [1])
        (deployment,) = self.marathon("/v2/deployments")[1]
        self.assertEqual(deployment["affectedApps"], [APP["id"]])
        public = {"instances": 1, "acceptedResourceRoles": ["slave_public"]}
        self.assertEqual(self.marathon(APP_PATH, "PUT", public)[0], 409)
        self.assertEqual(self.marathon(f"{APP_PATH}?force=true", "PUT", public)[0], 200)
        self.assertEqual(list(self.running(1).values()), [PUBLIC_AGENT])

    def test_05_invalid_definitions_are_refused(self) -> None:
        for fields in (
            {"id": "/Upper"},
            {"cmd": None},
            {"cmd": 5},
            {"cpus": "1"},
            {"instances": -1},
            {"instances": 1.5},
            {"env": {"A": 1}},
            {"constraints": [["hostname", "LIKE", "("]]},
            {"upgradeStrategy": {"minimumHealthCapacity": "all"}},
            {"container": {"docker": {"image": "nginx"}}},
        ):
            self.assertEqual(self.marathon("/v2/apps", "POST", APP | fields)[0], 422, fields)
        self.assertEqual(self.marathon("/v2/apps", "POST", [])[0], 400)
        self.assertEqual(self.marathon("/v2/apps"), (200, {"apps": []}))
        self.assertEqual(self.jobs("", "POST", {"id": "no-command"})[0], 422)

    def test_06_a_task_that_dies_or_is_killed_is_replaced(self) -> None:
        tasks = self.deploy(1, instances=1)
        (process,) = self.sleepers()[next(iter(tasks.values()))]
        os.kill(process, signal.SIGKILL)
        tasks = self.replaced(tasks, set(tasks))
        self.assertEqual(
            self.marathon(APP_PATH)[1]["app"]["lastTaskFailure"]["state"], "TASK_FAILED"
        )
        self.assertEqual(self.marathon("/v2/tasks/delete", "POST", {"ids": list(tasks)})[0], 200)
        self.replaced(tasks, set(tasks))

    def test_07_jobs_succeed_fail_and_stop(self) -> None:
        for name, command, outcome in (("good", "true", (1, 0)), ("bad", "exit 3", (0, 1))):
            self.add_job(name, command)
            self.assertEqual(self.jobs(f"/{name}/runs", "POST")[0], 201)
            world.wait_for(name, lambda name=name, outcome=outcome: self.history(name) == outcome)
        self.add_job("long", str(APP["cmd"]))
        run = self.jobs("/long/runs", "POST")[1]["id"]
        world.wait_for("its process", lambda: any(self.sleepers().values()))
        self.assertEqual(self.jobs("/long", "DELETE")[0], 409)
        self.assertEqual(self.jobs(f"/long/runs/{run}/actions/stop", "POST")[0], 200)
        world.wait_for("its end", lambda: not any(self.sleepers().values()))

    def test_08_public_clients(self) -> None:
        self.check_clients()

    def test_09_a_new_leader_keeps_the_framework_id_and_the_tasks(self) -> None:
        tasks, ids, processes = self.deploy(), self.framework_ids(), self.sleepers()
        self.add_job("regular", "true")
        schedule = {"id": "often", "cron": "* * * * *"}
        self.assertEqual(self.jobs("/regular/schedules", "POST", schedule)[0], 201)
        for name in PORTS:
            old = self.subscribed()[name]["hostname"]
            self.control("restart", name, old)
            # Sooner than its ZooKeeper session would expire.
            world.wait_for(
                f"another {name}",
                lambda name=name, old=old: self.subscribed()[name]["hostname"] != old,
                20,
            )
        self.setUp()
        self.assertEqual(self.framework_ids(), ids)
        self.assertEqual((self.running(), self.sleepers()), (tasks, processes))
        leader = f"{self.subscribed()['marathon']['hostname']}:8080"
        for node in self.masters.values():
            named = world.wait_for(
                "a proxy", lambda n=node: n.get_json("http://127.0.0.1:8080/v2/leader")
            )
            self.assertEqual(named, {"leader": leader})
        before = self.history("regular")[0]
        world.wait_for("a scheduled run", lambda: self.history("regular")[0] > before, 90)

    def test_10_tasks_of_an_unreachable_agent_are_replaced_and_killed_on_its_return(self) -> None:
        tasks = self.deploy(1, instances=1)
        (host,) = tasks.values()
        (agent,) = self.agents[host].processes("standin mesos agent")
        os.kill(agent, signal.SIGSTOP)
        try:
            after = self.replaced(tasks, set(tasks))
            self.assertEqual(len(self.sleepers()[host]), 1)
        finally:
            os.kill(agent, signal.SIGCONT)
        world.wait_for("the end of the old task", lambda: not self.sleepers()[host], 90)
        self.assertEqual(self.running(1), after)

    def test_11_reconciliation_finds_a_task_that_went_while_marathon_was_stopped(self) -> None:
        tasks = self.deploy(constraints=[["hostname", "LIKE", r"10\.1\.1\.1[34]"]])
        host = next(iter(tasks.values()))
        self.control("stop", "marathon")
        # Mesos sends TASK_GONE_BY_OPERATOR once, and does not retry it.
        self.operate("MARK_AGENT_GONE", self.active_agents()[host])
        self.agents.pop(host).stop()
        self.control("start", "marathon")
        after = self.replaced(tasks, {task for task in tasks if tasks[task] == host})
        self.assertNotIn(host, after.values())

    def test_12_they_follow_a_new_mesos_leader(self) -> None:
        tasks, ids, old = self.deploy(), self.framework_ids(), self.one_leader()
        self.masters[old].stop()
        world.wait_for("another leader", lambda: self.one_leader(not_this=old), 120)
        self.setUp()
        self.assertEqual((self.framework_ids(), self.running()), (ids, tasks))
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 3})[0], 200)
        self.assertLess(tasks.items(), self.running(3).items())


class OneMaster(Frameworks):
    """DC/OS 2.2, Mesos 1.11."""

    @classmethod
    def setUpClass(cls) -> None:
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        cls.bootstrap = world.Bootstrap(config, version="2.2.1")
        done = cls.bootstrap.generate()
        assert done.returncode == 0, done.stderr
        cls.lan = world.Lan(cls.bootstrap)
        cls.masters = {world.MASTERS[0]: cls.lan.add(world.MASTERS[0])}
        cls.agents = {address: cls.lan.add(address) for address in (world.AGENT, world.OTHER_AGENT)}
        cls.install()

    def drain_state(self, host: str) -> str:
        (agent,) = (one for one in self.mesos("/slaves")["slaves"] if one["hostname"] == host)
        return str(agent["drain_info"]["state"])

    def test_01_public_clients(self) -> None:
        self.check_clients()

    def test_02_a_drain_ends_when_marathon_acknowledges_the_kill(self) -> None:
        tasks = self.deploy(1, instances=1)
        (host,) = tasks.values()
        agent_id = self.active_agents()[host]
        self.control("stop", "marathon")
        self.operate("DRAIN_AGENT", agent_id)
        world.wait_for("the kill", lambda: not self.sleepers()[host])
        time.sleep(2)
        self.assertEqual(self.drain_state(host), "DRAINING")
        self.control("start", "marathon")
        world.wait_for("DRAINED", lambda: self.drain_state(host) == "DRAINED")
        self.assertNotIn(host, self.replaced(tasks, set(tasks)).values())
        self.operate("REACTIVATE_AGENT", agent_id)

    def test_03_marathon_registers_again_after_a_teardown(self) -> None:
        tasks, old = self.deploy(), self.subscribed()["marathon"]["id"]
        url = f"http://{world.MASTERS[0]}:5050/master/teardown"
        self.assertEqual(self.master().run("curl", "-fd", f"frameworkId={old}", url).returncode, 0)
        self.replaced(tasks, set(tasks))
        self.assertNotEqual(self.subscribed()["marathon"]["id"], old)

    def test_04_a_run_outlives_its_killed_task_only_if_it_restarts(self) -> None:
        def states() -> list[str]:
            (job,) = self.jobs("?embed=activeRuns")[1]
            return [task["status"] for run in job.get("activeRuns", []) for task in run["tasks"]]

        for policy, after in (("NEVER", []), ("ON_FAILURE", ["TASK_KILLED", "TASK_RUNNING"])):
            self.add_job("a.b", str(APP["cmd"]), policy)
            run = self.jobs("/a.b/runs", "POST")[1]
            self.assertEqual((run["status"], run["tasks"]), ("INITIAL", []))
            world.wait_for("its task", lambda: states() == ["TASK_RUNNING"])
            (task,) = self.subscribed()["metronome"]["tasks"]
            self.assertRegex(task["id"], rf"^a_b_{run['id']}\.[-0-9a-f]{{36}}$")
            self.assertEqual(task["name"], f"{run['id']}.b.a")
            self.assertEqual(task["labels"], [{"key": "team", "value": "a"}])
            self.operate("DRAIN_AGENT", task["slave_id"])
            world.wait_for(str(after), lambda after=after: states() == after)
            self.assertEqual(self.history("a.b"), (0, 0 if after else 1))
            (host,) = (s for s in self.mesos("/slaves")["slaves"] if s["id"] == task["slave_id"])
            world.wait_for("DRAINED", lambda h=host: self.drain_state(h["hostname"]) == "DRAINED")
            self.operate("REACTIVATE_AGENT", task["slave_id"])
            self.doCleanups()

    def test_05_they_exit_when_their_connection_to_zookeeper_breaks(self) -> None:
        def processes() -> set[int]:
            return {pid for name in PORTS for pid in self.master().processes(f"standin {name}")}

        before = processes()
        (server,) = self.master().processes("QuorumPeerMain")
        os.kill(server, signal.SIGKILL)
        world.wait_for("their exit", lambda: not before & processes(), 5)
        world.wait_for("Marathon's API", lambda: self.marathon("/ping")[0] == 200, 150)

    def test_06_the_lowest_number_leads_whatever_its_name(self) -> None:
        script = (
            "import sys; sys.path.insert(0, sys.argv[1]); from standin import zookeeper\n"
            "session = zookeeper.Session(['127.0.0.1'])\n"
            "session.follow('/marathon/leader-curator', lambda names: print(*names))\n"
            "for mark in ('_c_f-', '_c_0-', ''):\n"
            "    seat = zookeeper.Election(session, '/e', 'latch-', mark.encode(), mark=mark)\n"
            "print(seat.leader.decode())"
        )
        done = self.master().run("python3", "-Bc", script, f"{world.RELEASE}/node")
        self.assertRegex(done.stdout, r"^(_c_[-0-9a-f]{36}-latch-\d+\n)+_c_f-\n$", done.stderr)
        (record,) = self.master().get_json("http://127.0.0.1:8123/v1/hosts/marathon.mesos")
        self.assertEqual(record["ip"], world.MASTERS[0])

    def test_07_a_run_is_active_until_its_unreachable_task_is_expunged(self) -> None:
        self.add_job("lost", str(APP["cmd"]))
        self.assertEqual(self.jobs("/lost/runs", "POST")[0], 201)
        (host,) = world.wait_for("its task", lambda: [h for h, p in self.sleepers().items() if p])
        world.wait_for("its status", lambda: self.jobs("/lost/runs")[1][0]["tasks"])
        (agent,) = self.agents[host].processes("standin mesos agent")
        os.kill(agent, signal.SIGSTOP)
        try:
            world.wait_for("its loss", lambda: self.subscribed()["metronome"]["unreachable_tasks"])
            time.sleep(2)
            self.assertEqual([one["status"] for one in self.jobs("/lost/runs")[1]], ["ACTIVE"])
            world.wait_for("its failure", lambda: self.history("lost") == (0, 1))
        finally:
            os.kill(agent, signal.SIGCONT)

    def test_08_responses_without_a_leader(self) -> None:
        def status(port: int, path: str) -> int:
            return int(self.master().send("GET", f"http://127.0.0.1:{port}{path}")[0])

        self.assertEqual([status(9000, path) for path in ("/info", "/leader")], [200, 200])
        # After the restart below, a contender without an address is first: nobody leads.
        occupy = (
            "import sys; sys.path.insert(0, sys.argv[1]); from standin import zookeeper\n"
            f"session = zookeeper.Session(['{world.MASTERS[0]}'])\n"
            "for name in sys.argv[2:]: session.create(f'/{name}/leader-curator/latch-')"
        )
        done = self.master().run("python3", "-Bc", occupy, f"{world.RELEASE}/node", *PORTS)
        self.assertEqual(done.returncode, 0, done.stderr)
        for name in PORTS:
            self.control("restart", name)
        world.wait_for("Metronome's local /ping", lambda: status(9000, "/ping") == 200)
        self.assertEqual([status(9000, path) for path in ("/v1/jobs", "/leader")], [503, 503])
        world.wait_for("Marathon's port", lambda: status(8080, "/ping"))
        self.assertEqual([status(8080, path) for path in ("/ping", "/v2/leader")], [502, 502])


if __name__ == "__main__":
    unittest.main()
