"""What a client that moves replicas off an agent reads from Marathon, and does through it."""

import os
import signal
import time
import unittest
from typing import Any

import test_frameworks
import world
from clusters import APP
from test_frameworks import APP_PATH, Json
from test_volumes import RESIDENT

FLAG = "/tmp/healthy"
# Responds to /healthy with 200 while FLAG exists, and otherwise with 404.
SERVER = {"cmd": "cd /tmp; exec python3 -m http.server $PORT0", "instances": 1}
TIMING = {"intervalSeconds": 1, "timeoutSeconds": 5, "delaySeconds": 0}
HTTP = {"protocol": "HTTP", "path": "/healthy"} | TIMING
CONTAINER = {
    "name": "main",
    "exec": {"command": {"shell": APP["cmd"]}},
    "resources": {"cpus": 0.1, "mem": 16},
}
POD = {"id": "/test/pod", "containers": [CONTAINER]}
POD_PATH = "/v2/pods/test/pod"
PINNED = {"instances": 1, "constraints": [["hostname", "CLUSTER", world.AGENT]]}


class TwoAgents(test_frameworks.Frameworks):
    """Helpers for the cases below. Only the first agent has the attribute `rack`."""

    version: str

    @classmethod
    def setUpClass(cls) -> None:
        config = world.CONFIG.replace(", 10.1.1.50, 10.1.1.51", "")
        cls.bootstrap = world.Bootstrap(config, version=cls.version)
        cls.bootstrap.generate().check_returncode()
        cls.lan = world.Lan(cls.bootstrap)
        cls.masters = {world.MASTERS[0]: cls.lan.add(world.MASTERS[0])}
        cls.agents = {address: cls.lan.add(address) for address in (world.AGENT, world.OTHER_AGENT)}
        script = "mkdir -p /var/lib/dcos; echo MESOS_ATTRIBUTES=rack:a >/var/lib/dcos/$0"
        cls.agents[world.AGENT].run("sh", "-c", script, "mesos-slave-common").check_returncode()
        cls.install()

    def setUp(self) -> None:
        super().setUp()
        self.set_healthy(False)

    def set_healthy(self, is_healthy: bool) -> None:
        for node in self.agents.values():
            node.run(*(["touch"] if is_healthy else ["rm", "-f"]), FLAG).check_returncode()

    def app(self) -> Any:
        (app,) = self.marathon("/v2/apps?embed=apps.failures&embed=apps.readiness")[1]["apps"]
        return app

    def task(self, state: str = "TASK_RUNNING", other_than: str = "") -> Any:
        def find() -> Json | None:
            tasks = (one for one in self.app()["tasks"] if one["id"] != other_than)
            return next((one for one in tasks if one["state"] == state), None)

        return world.wait_for(state, find)

    def wait_for_counts(self, healthy: int, unhealthy: int) -> None:
        def match() -> bool:
            app = self.app()
            return (app["tasksHealthy"], app["tasksUnhealthy"]) == (healthy, unhealthy)

        world.wait_for(f"{healthy} healthy and {unhealthy} unhealthy", match, 30)

    def wait_for_reasons(self, **expected: int) -> Any:
        def find() -> Json | None:
            for entry in self.marathon("/v2/queue")[1]["queue"]:
                steps = entry["processedOffersSummary"]["rejectSummaryLastOffers"]
                if {one["reason"]: one["declined"] for one in steps if one["declined"]} == expected:
                    return entry
            return None

        return world.wait_for(str(expected), find, 30)

    def schedule(self, *machines: Json, start: float = 0) -> None:
        unavailability = {"start": {"nanoseconds": int((time.time() + start) * 1e9)}}
        window = {"machine_ids": machines, "unavailability": unavailability}
        url = f"http://{world.MASTERS[0]}:5050/maintenance/schedule"
        status, _ = self.master().send("POST", url, {"windows": [window] if machines else []})
        self.assertEqual(status, 200)

    def close(self, address: str, start: float = 0) -> None:
        self.addCleanup(self.schedule)
        self.schedule({"hostname": address, "ip": address}, start=start)

    def create_pod(self, **fields: object) -> None:
        self.assertEqual(self.marathon("/v2/pods", "POST", POD | fields)[0], 201)
        self.addCleanup(world.wait_for, "no process", lambda: not any(self.sleepers().values()))
        self.addCleanup(self.marathon, f"{POD_PATH}?force=true", "DELETE")

    def pod_instance(self, status: str = "STABLE", other_than: str = "") -> Any:
        def find() -> Json | None:
            (pod,) = self.marathon("/v2/pods/::status")[1]
            for one in pod["instances"]:
                if (
                    one["status"] == status
                    and one["containers"][0].get("containerId") != other_than
                ):
                    return one
            return None

        return world.wait_for(status, find, 30)


class Oldest(TwoAgents):
    version = "1.11.13"

    def test_a_maintenance_window_is_ignored(self) -> None:
        self.close(world.AGENT)
        self.deploy(1, **PINNED)
        self.assertEqual(len(self.mesos("/maintenance/schedule")["windows"]), 1)

    def test_the_queue_dates_from_the_first_launch(self) -> None:
        self.deploy(1, instances=1, constraints=[["hostname", "UNIQUE"]])
        started = self.task()["startedAt"]
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 3})[0], 200)
        self.assertLess(self.wait_for_reasons(UnfulfilledConstraint=2)["since"], started)

    def test_a_killed_pod_instance_is_replaced_by_another(self) -> None:
        self.create_pod()
        old = self.pod_instance()
        status, body = self.marathon(f"{POD_PATH}::instances/{old['id']}", "DELETE")
        self.assertEqual((status, body["instanceId"]), (200, {"idString": old["id"]}))
        new = self.pod_instance(other_than=old["containers"][0]["containerId"])
        self.assertNotEqual(new["id"], old["id"])

    def test_the_executor_kills_a_task_that_fails_its_check(self) -> None:
        self.set_healthy(True)
        check = HTTP | {"protocol": "MESOS_HTTP", "maxConsecutiveFailures": 2}
        (old,) = self.deploy(1, **SERVER, healthChecks=[check])
        self.set_healthy(False)
        self.assertEqual(self.task(other_than=old)["healthCheckResults"], [])
        self.assertNotIn("lastTaskFailure", self.app())


class Newest(TwoAgents):
    version = "2.2.1"

    def setUp(self) -> None:
        """Marathon remembers an app's refusals even after its deletion."""
        self.control("restart", "marathon")
        super().setUp()

    def test_definitions_get_defaults_and_lose_empty_lists(self) -> None:
        self.deploy(None, instances=0)
        self.assertFalse(self.app().keys() & {"healthChecks", "constraints", "container"})
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"healthChecks": [{}]})[0], 200)
        timing = {"gracePeriodSeconds": 300, "intervalSeconds": 60, "timeoutSeconds": 20}
        rest = {"maxConsecutiveFailures": 3, "delaySeconds": 15, "ignoreHttp1xx": False}
        target = {"protocol": "HTTP", "ipProtocol": "IPv4", "portIndex": 0}
        self.assertEqual(self.app()["healthChecks"], [timing | rest | target])

    def test_invalid_definitions_are_refused(self) -> None:
        for fields in (
            {"healthChecks": [{"portIndex": 1}]},
            {"healthChecks": [{"portIndex": 0, "port": 80}]},
            {"healthChecks": [{"protocol": "COMMAND"}]},
            {"healthChecks": [{"protocol": "MESOS_TCP"}, {"protocol": "MESOS_HTTP"}]},
            {"healthChecks": ["HTTP"]},
            {"readinessChecks": [{"portName": "unknown"}]},
            {"unreachableStrategy": {"inactiveAfterSeconds": 9, "expungeAfterSeconds": 1}},
            {"constraints": [["rack", "MAX_PER", "some"]]},
        ):
            self.assertEqual(self.marathon("/v2/apps", "POST", APP | fields)[0], 422, fields)
        for fields in (
            {"containers": []},
            {"containers": [CONTAINER, CONTAINER | {"name": "second"}]},
            {"containers": [CONTAINER | {"image": {"kind": "DOCKER", "id": "nginx"}}]},
            {"containers": [CONTAINER | {"healthCheck": {"tcp": {"endpoint": "unknown"}}}]},
            {"scheduling": {"placement": {"constraints": [5]}}},
        ):
            self.assertEqual(self.marathon("/v2/pods", "POST", POD | fields)[0], 422, fields)

    def test_a_deployment_waits_for_each_kind_of_check(self) -> None:
        command = {"protocol": "COMMAND", "command": {"value": f"test -e {FLAG} -a -n $HOST"}}
        late = f"until test -e {FLAG}; do sleep 0.5; done; {SERVER['cmd']}"
        for check, cmd in (
            (HTTP, SERVER["cmd"]),
            (HTTP | {"protocol": "MESOS_HTTP"}, SERVER["cmd"]),
            (TIMING | {"protocol": "TCP"}, late),
            (TIMING | {"protocol": "MESOS_TCP"}, late),
            (TIMING | command, APP["cmd"]),
        ):
            with self.subTest(check["protocol"]):
                self.set_healthy(False)
                self.deploy(None, instances=1, cmd=cmd, healthChecks=[check])
                self.task()
                time.sleep(2.5)
                results = self.task()["healthCheckResults"]
                ignored = [] if check["protocol"] not in ("HTTP", "TCP") else [(False, 0)]
                self.assertEqual([(r["alive"], r["consecutiveFailures"]) for r in results], ignored)
                self.assertTrue(self.app()["deployments"])
                self.set_healthy(True)
                self.running(1)
                (result,) = self.task()["healthCheckResults"]
                self.assertEqual((result["alive"], result["consecutiveFailures"]), (True, 0))
                self.wait_for_counts(1, 0)
            self.doCleanups()

    def test_a_restart_keeps_the_old_task_until_the_new_one_is_healthy(self) -> None:
        (old,) = self.deploy(1, **SERVER)
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"healthChecks": [HTTP]})[0], 200)
        new = self.task(other_than=old)["id"]
        time.sleep(2)
        self.assertEqual(self.app()["tasksRunning"], 2)
        self.set_healthy(True)
        self.assertEqual(list(self.running(1)), [new])

    def test_marathon_kills_a_task_that_fails_its_check(self) -> None:
        self.set_healthy(True)
        (old,) = self.deploy(1, **SERVER, healthChecks=[HTTP])
        self.set_healthy(False)
        self.wait_for_counts(0, 1)
        self.task(other_than=old)
        failure = self.app()["lastTaskFailure"]
        self.assertEqual(failure["state"], "TASK_KILLED")
        self.assertIn("health check failed", failure["message"])

    def test_a_new_leader_knows_only_the_results_of_mesos(self) -> None:
        self.set_healthy(True)
        self.deploy(1, **SERVER, healthChecks=[HTTP, TIMING | {"protocol": "MESOS_TCP"}])
        self.assertEqual(len(self.task()["healthCheckResults"]), 2)
        self.control("stop", "marathon")
        self.set_healthy(False)
        self.control("start", "marathon")
        self.assertEqual([one["alive"] for one in self.task()["healthCheckResults"]], [True])

    def test_readiness_is_reported_only_during_a_deployment(self) -> None:
        check = {"portName": "default", "path": "/healthy", "intervalSeconds": 1}
        self.deploy(None, **SERVER, readinessChecks=[check])
        (result,) = world.wait_for("a result", lambda: self.app()["readinessCheckResults"], 30)
        self.assertEqual((result["taskId"], result["ready"]), (self.task()["id"], False))
        (deployment,) = self.marathon("/v2/deployments")[1]
        self.assertEqual(len(deployment["currentActions"][0]["readinessCheckResults"]), 1)
        self.set_healthy(True)
        self.running(1)
        self.assertEqual(self.app()["readinessCheckResults"], [])

    def test_a_killed_task_is_listed_until_its_instance_is_launched_again(self) -> None:
        self.set_healthy(True)
        check = TIMING | {"protocol": "COMMAND", "command": {"value": f"test -e {FLAG}"}}
        (old,) = self.deploy(1, **PINNED, healthChecks=[check])
        self.assertRegex(old, r"^test_app\.instance-[-0-9a-f]{36}\._app\.1$")
        agent_id = self.active_agents()[world.AGENT]
        self.operate("DEACTIVATE_AGENT", agent_id)
        try:
            self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{old}", "DELETE")[0], 200)
            self.assertNotIn("startedAt", self.task("TASK_KILLED"))
            self.assertEqual(self.wait_for_reasons(UnfulfilledConstraint=1)["count"], 1)
            self.set_healthy(False)
        finally:
            self.operate("REACTIVATE_AGENT", agent_id)
        new = self.task()
        self.assertEqual(new["id"], old.removesuffix("1") + "2")
        (inherited,) = new["healthCheckResults"]
        self.assertTrue(inherited["alive"])
        self.assertLess(inherited["lastSuccess"], new["startedAt"])

    def test_a_killed_task_is_replaced_only_after_it_has_ended(self) -> None:
        (old,) = self.deploy(1, instances=1, cmd=f"trap '' TERM; {APP['cmd']}")
        self.assertEqual(self.marathon("/v2/tasks/delete", "POST", {"ids": [old]})[0], 200)
        self.task("TASK_KILLING")
        time.sleep(1)
        self.assertEqual([one["id"] for one in self.app()["tasks"]], [old])
        self.task(other_than=old)

    def test_the_queue_counts_the_first_reason_of_each_agent(self) -> None:
        self.deploy(None, mem=10**8, constraints=[["rack", "IS", "a"]])
        entry = self.wait_for_reasons(UnfulfilledConstraint=1, InsufficientMemory=1)
        self.assertEqual((entry["app"]["id"], entry["count"]), (APP["id"], 2))
        steps = entry["processedOffersSummary"]["rejectSummaryLastOffers"]
        self.assertEqual([one["processed"] for one in steps], [2, 2, 1, 1, 1, 1, 0, 0, 0, 0])

    def test_refusals_outlive_launches_and_versions(self) -> None:
        self.deploy(None, instances=1, mem=10**8)
        self.wait_for_reasons(InsufficientMemory=2)
        self.assertEqual(self.marathon(f"{APP_PATH}?force=true", "PUT", {"mem": 16})[0], 200)
        (old,) = self.running(1)
        for agent_id in self.active_agents().values():
            self.operate("DEACTIVATE_AGENT", agent_id)
            self.addCleanup(self.operate, "REACTIVATE_AGENT", agent_id)
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{old}", "DELETE")[0], 200)
        entry = self.wait_for_reasons(InsufficientMemory=2)
        summary = entry["processedOffersSummary"]
        self.assertLess(summary["lastUnusedOfferAt"], summary["lastUsedOfferAt"])
        self.assertLess(summary["lastUsedOfferAt"], entry["since"])

    def test_a_wipe_makes_a_new_instance_with_a_grace_period(self) -> None:
        self.set_healthy(True)
        check = HTTP | {"intervalSeconds": 3, "maxConsecutiveFailures": 1}
        (first,) = self.deploy(1, **SERVER, healthChecks=[check])
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{first}", "DELETE")[0], 200)
        second = self.task(other_than=first)["id"]
        status, body = self.marathon(f"{APP_PATH}/tasks/{first}?wipe=true", "DELETE")
        self.assertEqual((status, body["task"]["id"]), (200, second))
        self.set_healthy(False)
        self.assertNotIn(second, [one["id"] for one in self.app()["tasks"]])
        new = self.task()["id"]
        self.assertNotEqual(new.split(".")[1], first.split(".")[1])
        time.sleep(10)
        (result,) = self.task()["healthCheckResults"]
        self.assertEqual((self.task()["id"], result["consecutiveFailures"]), (new, 0))

    def test_an_update_does_not_replace_a_wiped_instance_of_its_own(self) -> None:
        (old,) = self.deploy(1, **SERVER)
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"healthChecks": [HTTP]})[0], 200)
        new = self.task(other_than=old)["id"]
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{new}?wipe=true", "DELETE")[0], 200)
        time.sleep(8)  # longer than a revival takes
        self.assertEqual([one["id"] for one in self.app()["tasks"]], [old])
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{old}", "DELETE")[0], 200)
        self.assertEqual(self.task(other_than=old)["version"], self.app()["version"])

    def test_a_task_keeps_the_version_that_added_its_instance(self) -> None:
        (first,) = self.deploy(1, instances=1)
        created = self.app()["version"]
        scaled = self.marathon(APP_PATH, "PUT", {"instances": 2})[1]["version"]
        tasks = self.running(2)
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{first}", "DELETE")[0], 200)
        self.replaced(tasks, {first})
        self.assertEqual({one["version"] for one in self.app()["tasks"]}, {created, scaled})
        restarted = self.marathon(f"{APP_PATH}/restart", "POST")[1]["version"]
        for version, instances in ((created, 1), (scaled, 2), (restarted, 2)):
            app = self.marathon(f"{APP_PATH}/versions/{version}")[1]
            self.assertEqual((app["version"], app["instances"]), (version, instances))
            info = {"lastScalingAt": version, "lastConfigChangeAt": created}
            self.assertEqual(app["versionInfo"], info)
        self.assertEqual(self.marathon(f"{APP_PATH}/versions/2000-01-01T00:00:00.000Z")[0], 404)

    def test_an_instance_with_a_volume_shows_the_health_of_its_earlier_version(self) -> None:
        self.set_healthy(True)
        check = TIMING | {"protocol": "COMMAND", "command": {"value": f"test -e {FLAG}"}}
        (old,) = self.deploy(1, **RESIDENT, healthChecks=[check])
        failing = check | {"command": {"value": "false"}}
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"healthChecks": [failing]})[0], 200)
        new = self.task(other_than=old)
        self.assertEqual([one["alive"] for one in new["healthCheckResults"]], [True])
        self.assertTrue(self.app()["deployments"])

    def test_an_app_has_the_role_of_its_top_level_group(self) -> None:
        public = APP | {"role": "slave_public"}
        self.assertEqual(self.marathon("/v2/apps", "POST", public)[0], 422)
        self.deploy(1, instances=1)
        (task,) = self.subscribed()["marathon"]["tasks"]
        self.assertEqual({task["role"], self.app()["role"], self.task()["role"]}, {"test"})
        self.assertTrue(self.marathon("/v2/groups/test")[1]["enforceRole"])

    def test_a_start_renews_the_delay_after_a_failure(self) -> None:
        (first,) = self.deploy(1, instances=1, backoffSeconds=8)
        os.kill(self.sleepers()[self.task()["host"]][0], signal.SIGKILL)
        second = self.task(other_than=first)["id"]
        self.assertEqual(self.marathon(f"{APP_PATH}/tasks/{second}", "DELETE")[0], 200)
        self.task("TASK_KILLED")
        (entry,) = self.marathon("/v2/queue")[1]["queue"]
        self.assertFalse(entry["delay"]["overdue"])

    def test_constraints_on_attributes(self) -> None:
        for constraint, host in (
            (["rack", "MAX_PER", "2"], world.AGENT),
            (["rack", "UNLIKE", "a|b"], world.OTHER_AGENT),
        ):
            self.assertEqual(list(self.deploy(constraints=[constraint]).values()), [host, host])
            self.doCleanups()

    def test_a_maintenance_window_stops_launches_but_no_task(self) -> None:
        self.close(world.AGENT, start=3600)
        tasks = self.deploy(1, **PINNED)
        self.close(world.AGENT)
        time.sleep(2)
        self.assertEqual(self.running(1), tasks)
        self.assertEqual(self.marathon(APP_PATH, "PUT", {"instances": 2})[0], 200)
        self.wait_for_reasons(UnfulfilledConstraint=2)
        call = {"update_maintenance_schedule": {"schedule": {}}}
        call_type = {"type": "UPDATE_MAINTENANCE_SCHEDULE"}
        url = f"http://{world.MASTERS[0]}:5050/api/v1"
        self.assertEqual(self.master().send("POST", url, call | call_type)[0], 200)
        self.running(2)

    def test_a_resident_task_waits_for_its_agent(self) -> None:
        (old,) = self.deploy(1, **RESIDENT)
        host = self.task()["host"]
        agent_id = self.active_agents()[host]
        self.operate("DRAIN_AGENT", agent_id)
        self.task("TASK_KILLED")
        self.close(host)
        try:
            self.wait_for_reasons(NoCorrespondingReservationFound=1)
        finally:
            self.operate("REACTIVATE_AGENT", agent_id)
        self.wait_for_reasons(NoCorrespondingReservationFound=1, UnfulfilledConstraint=1)
        self.assertNotIn("lastTaskFailure", self.app())
        self.schedule()
        self.assertEqual(self.task(other_than=old)["host"], host)

    def test_a_pod_instance_is_stable_once_it_is_healthy(self) -> None:
        check = {"exec": {"command": {"shell": f"test -e {FLAG} -a -n $ENDPOINT_WEB"}}} | TIMING
        endpoints = [{"name": "web", "hostPort": 0}]
        self.create_pod(containers=[CONTAINER | {"healthCheck": check, "endpoints": endpoints}])
        self.pod_instance("DEGRADED")
        self.assertEqual(self.marathon("/v2/pods", "POST", POD)[0], 409)
        self.assertEqual(self.marathon("/v2/apps")[1], {"apps": []})
        self.assertEqual(self.marathon("/v2/tasks")[1], {"tasks": []})
        self.assertEqual(self.marathon("/v2/deployments")[1][0]["affectedPods"], [POD["id"]])
        self.set_healthy(True)
        old = self.pod_instance()
        self.assertEqual(old["agentId"], self.active_agents()[old["agentHostname"]])
        task_id = old["containers"][0]["containerId"]
        ignored = self.marathon("/v2/tasks/delete", "POST", {"ids": [task_id]})
        self.assertEqual(ignored, (200, {"tasks": []}))
        self.assertEqual(self.marathon(f"{POD_PATH}::instances/invalid", "DELETE")[0], 422)
        status, body = self.marathon(f"{POD_PATH}::instances/{old['id']}", "DELETE")
        self.assertEqual((status, body["instanceId"]), (200, old["id"]))
        self.assertEqual(self.pod_instance(other_than=task_id)["id"], old["id"])
        self.assertEqual(self.marathon(f"{POD_PATH}::status")[1]["status"], "STABLE")
        self.assertEqual(self.marathon(old["specReference"])[1]["id"], POD["id"])
        path = f"{POD_PATH}::instances/{old['id']}?wipe=true"
        self.assertEqual(self.marathon(path, "DELETE")[0], 200)
        self.assertNotEqual(self.pod_instance()["id"], old["id"])
        self.assertEqual(self.marathon(f"{POD_PATH}?force=true", "DELETE")[0], 202)
        self.assertEqual(self.marathon(f"{POD_PATH}::status")[0], 404)

    def test_an_unreachable_task_is_replaced_and_expunged_on_time(self) -> None:
        strategy = {"inactiveAfterSeconds": 5, "expungeAfterSeconds": 15}
        ((old, host),) = self.deploy(1, instances=1, unreachableStrategy=strategy).items()
        (agent,) = self.agents[host].processes("standin mesos agent")
        os.kill(agent, signal.SIGSTOP)
        try:
            self.task("TASK_UNREACHABLE")
            self.assertEqual((len(self.app()["tasks"]), self.app()["tasksRunning"]), (1, 0))
            new = self.task()["id"]
            self.assertEqual([one["id"] for one in self.app()["tasks"]], [old, new])
            self.assertEqual(list(self.running(1)), [new])
        finally:
            os.kill(agent, signal.SIGCONT)
        world.wait_for("the end of the old task", lambda: not self.sleepers()[host], 90)

    def test_the_output_of_an_ended_task_is_in_its_sandbox(self) -> None:
        self.deploy(None, **PINNED, cmd="echo result; echo reason >&2; exit 3", backoffSeconds=60)
        failure = world.wait_for("a failure", lambda: self.app()["lastTaskFailure"])
        agent = f"http://{world.AGENT}:5051"

        def sandbox() -> str | None:
            state = self.master().get_json(f"{agent}/state")
            frameworks = state["frameworks"] + state["completed_frameworks"]
            ended = (one for framework in frameworks for one in framework["completed_executors"])
            return next((one["directory"] for one in ended if one["id"] == failure["taskId"]), None)

        directory = world.wait_for("the sandbox", sandbox)
        for name, line in (("stdout", "result"), ("stderr", "reason")):
            read = self.master().get_json(f"{agent}/files/read?path={directory}/{name}&offset=0")
            self.assertIn(line, read["data"].splitlines())


if __name__ == "__main__":
    unittest.main()
