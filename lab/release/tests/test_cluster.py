"""Three masters and two agents, each in its own namespaces, with real ZooKeeper: install,
quorum, work, failover."""

import json
import os
import signal
import time
import unittest

import clusters
import world
from clusters import APP

STATUS = "http://127.0.0.1:8181/exhibitor/v1/cluster/status"


class Cluster(clusters.Cluster):
    """The tests run in the order of their names: later ones need what earlier ones built."""

    def test_01_two_of_three_masters_do_not_go_on(self):
        for node in self.masters.values():
            clusters.shorten_pings(node)
        for address in world.MASTERS[:2]:
            done = self.masters[address].install("master")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertEqual(
                done.stdout.splitlines()[-4:],
                [
                    "Creating directories under /etc/mesosphere",
                    "Creating role file for master",
                    "Configuring DC/OS",
                    "Setting and starting DC/OS",
                ],
            )
        first = self.masters[world.MASTERS[0]]
        codes = world.wait_for(
            "two serving",
            lambda: (lambda seen: seen if seen == [3, 3, 1] else None)(
                [one["code"] for one in self.exhibitor(first)]
            ),
        )
        self.assertEqual(codes, [3, 3, 1])
        world.wait_for(
            "the gate to say so",
            lambda: (
                "Expected 3 servers and 1 leader, got 2 servers" in first.log("dcos-net.service")
            ),
        )
        self.assertNotIn("DNS answers", first.log("dcos-net.service"))

    def test_02_third_master_completes_the_ensemble(self):
        self.assertEqual(self.masters[world.MASTERS[2]].install("master").returncode, 0)
        for node in self.masters.values():
            status = world.wait_for(
                "all serving",
                lambda node=node: [
                    seen for seen in [self.exhibitor(node)] if all(one["code"] == 3 for one in seen)
                ],
            )[0]
            self.assertEqual([one["hostname"] for one in status], world.MASTERS)
            self.assertEqual(sum(one["isLeader"] for one in status), 1)
            word = node.get_json("http://127.0.0.1:8181/exhibitor/v1/cluster/4ltr/ruok")
            self.assertEqual(word, "imok")

    def test_03_masters_become_ready(self):
        leader = world.wait_for("one elected master", self.one_leader, 120)
        for address, node in self.masters.items():
            world.wait_for(
                "the replicated log",
                lambda node=node, address=address: (
                    self.metric(node, address, "registrar/log/recovered") == 1
                ),
            )
            version = world.wait_for(
                "admin router",
                lambda node=node: node.get_json("http://127.0.0.1/dcos-metadata/dcos-version.json"),
                120,
            )
            self.assertEqual(version["version"], "1.11.13")
            for path in (
                "/exhibitor/exhibitor/v1/cluster/status",
                "/mesos/state-summary",
                "/marathon/v2/info",
                "/service/metronome/v1/jobs",
                "/acs/api/v1/groups",
                "/dcos-history-service/ping",
            ):
                world.wait_for(
                    path, lambda node=node, path=path: node.get(f"http://127.0.0.1{path}")
                )
            self.assertEqual(node.get("http://127.0.0.1/dcos-history-service/ping"), "pong")
            self.assertEqual(node.get("http://127.0.0.1:8080/ping"), "pong")
            named = node.get_json("http://127.0.0.1:8123/v1/hosts/leader.mesos")
            self.assertEqual(named[0]["ip"], leader)
            self.assertEqual(
                node.run("getent", "ahostsv4", "zk-2.zk").stdout.split()[0], world.MASTERS[1]
            )

        def named_masters():
            found = self.master().run("getent", "ahostsv4", "master.mesos").stdout
            return sorted({line.split()[0] for line in found.splitlines()})

        world.wait_for("master.mesos", lambda: named_masters() == world.MASTERS)
        identities = {
            node.get_json("http://127.0.0.1/metadata")["CLUSTER_ID"]
            for node in self.masters.values()
        }
        self.assertEqual(len(identities), 1)
        other = next(address for address in world.MASTERS if address != leader)
        moved = (
            self.masters[other]
            .run(
                "curl",
                "-s",
                "-o",
                "/dev/null",
                "-w",
                "%{http_code} %{redirect_url}",
                f"http://{other}:5050/master/slaves",
            )
            .stdout
        )
        self.assertEqual(moved, f"307 http://{leader}:5050/master/slaves")
        answer = (
            self.masters[other]
            .run("curl", "-sL", "--json", '{"type":"GET_MASTER"}', f"http://{other}:5050/api/v1")
            .stdout
        )
        self.assertEqual(json.loads(answer)["get_master"]["master_info"]["hostname"], leader)
        tls = self.masters[leader].run(
            "curl", "-sk", "https://127.0.0.1/dcos-metadata/dcos-version.json"
        )
        self.assertIn("1.11.13", tls.stdout)

    def test_04_agents_register(self):
        for address, node in self.agents.items():
            done = node.install("slave")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for address, node in self.agents.items():
            world.wait_for(
                "registration",
                lambda address=address, node=node: (
                    self.metric(node, address, "slave/registered", 5051) == 1
                ),
                120,
            )
        world.wait_for(
            "the list of agents", lambda: self.active_agents().keys() == self.agents.keys()
        )
        world.wait_for(
            "the agent's router",
            lambda: (
                self.agent.get_json(f"http://{world.AGENT}:61001/system/health/v1")["node_role"]
                == "agent"
            ),
        )

    def test_05_all_nodes_become_healthy_and_finish_their_setup(self):
        first = self.masters[world.MASTERS[0]]
        nodes = world.wait_for(
            "health",
            lambda: (
                lambda seen: (
                    seen if len(seen) == 5 and not any(one["health"] for one in seen) else None
                )
            )(first.get_json("http://127.0.0.1/system/health/v1/nodes")["nodes"]),
            120,
        )
        self.assertEqual(
            {one["host_ip"]: one["role"] for one in nodes},
            {**dict.fromkeys(world.MASTERS, "master"), **dict.fromkeys(self.agents, "agent")},
        )
        for node in (*self.masters.values(), *self.agents.values()):
            self.assertEqual(node.run("test", "-e", "/opt/mesosphere/active").returncode, 0)
            self.assertEqual(node.run("test", "-e", "/opt/mesosphere/bootstrap").returncode, 1)
            self.assertEqual(node.run("test", "-L", "/etc/profile.d/dcos.sh").returncode, 0)
            done = node.run(
                "/opt/mesosphere/bin/dcos-shell", "dcos-diagnostics", "check", "node-poststart"
            )
            verdict = json.loads(done.stdout)
            self.assertEqual((done.returncode, verdict["status"]), (0, 0), verdict)
            self.assertIn("ip_detect_script", verdict["checks"])

    def test_06_a_dead_unit_shows(self):
        first = self.masters[world.MASTERS[0]]
        (marathon,) = first.processes("standin marathon")
        os.kill(marathon, signal.SIGSTOP)
        try:
            with self.assertRaises(OSError):
                first.get("http://127.0.0.1:8080/ping")
        finally:
            os.kill(marathon, signal.SIGCONT)
        world.wait_for("Marathon to answer again", lambda: first.get("http://127.0.0.1:8080/ping"))

    def test_07_public_clients_believe_it(self):
        clients = f"{os.path.dirname(world.RELEASE)}/clients"
        self.assertEqual(world.run(clients, "--install").returncode, 0)
        done = self.lan.hub.run(clients, world.MASTERS[1])
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_08_front_ends_answer(self):
        for address, node in self.masters.items():
            for port, title in ((8080, "<h1>Marathon</h1>"), (5050, "<h1>Mesos master</h1>")):
                page = node.run("curl", "-sL", f"http://{address}:{port}/").stdout
                self.assertIn(title, page)

    def test_09_tasks_outlive_the_agents_program(self):
        spread = APP | {"constraints": [["hostname", "UNIQUE"]]}
        status, _ = self.marathon("/v2/apps", "POST", spread)
        self.assertEqual(status, 201)
        self.assertEqual(self.marathon("/v2/apps", "POST", APP)[0], 409)
        tasks, agents, processes = self.running(), self.active_agents(), self.sleepers()
        self.assertEqual(sorted(tasks.values()), sorted(self.agents))
        for node in self.agents.values():
            (program,) = node.processes("standin mesos agent")
            os.kill(program, signal.SIGKILL)
        world.wait_for("the agents to be away", lambda: not self.active_agents())
        world.wait_for("their return", lambda: self.active_agents() == agents)
        self.assertEqual(self.running(), tasks)
        self.assertEqual(self.sleepers(), processes)

    def test_10_a_silent_agent_is_unreachable_and_comes_back(self):
        agents, leader = self.active_agents(), self.one_leader()
        (program,) = self.agent.processes("standin mesos agent")
        os.kill(program, signal.SIGSTOP)
        try:
            world.wait_for(
                "the agent to be unreachable",
                lambda: self.metric(self.masters[leader], leader, "master/slaves_unreachable"),
            )
            self.assertEqual(list(self.active_agents()), [world.OTHER_AGENT])
        finally:
            os.kill(program, signal.SIGCONT)
        world.wait_for("the agent's return", lambda: self.active_agents() == agents)

    def test_11_leader_dies_and_another_one_leads(self):
        leader, tasks, agents = self.one_leader(), self.running(), self.active_agents()
        self.masters[leader].stop()
        following = world.wait_for("another leader", lambda: self.one_leader(not_this=leader), 90)
        node = self.masters[following]
        world.wait_for("the agents at the new leader", lambda: self.active_agents() == agents, 60)
        self.assertEqual(self.metric(self.agent, world.AGENT, "slave/registered", 5051), 1)
        named, alive = "http://127.0.0.1:8123/v1/hosts/master.mesos", set(world.MASTERS) - {leader}
        world.wait_for("master.mesos", lambda: {one["ip"] for one in node.get_json(named)} == alive)
        world.wait_for(
            "the frameworks",
            lambda: (
                [
                    one["active"]
                    for one in node.get_json(f"http://{following}:5050/master/state")["frameworks"]
                ]
                == [True, True]
            ),
        )
        self.assertEqual(self.running(), tasks)
        began = time.monotonic()
        status = json.loads(node.run("curl", "-s", STATUS).stdout)
        self.assertGreater(time.monotonic() - began, 1, "Exhibitor did not wait for its peer")
        self.assertEqual({one["hostname"]: one["code"] for one in status}[leader], 1)

    def test_12_an_agent_leaves_for_good(self):
        world.wait_for("a task there", lambda: self.sleepers()[world.AGENT])
        leader, gone = self.one_leader(), self.active_agents()[world.AGENT]
        status, _ = self.masters[leader].send(
            "POST",
            f"http://{leader}:5050/master/api/v1",
            {"type": "MARK_AGENT_GONE", "mark_agent_gone": {"agent_id": {"value": gone}}},
        )
        self.assertEqual(status, 200)
        world.wait_for("its tasks to end", lambda: not self.sleepers()[world.AGENT])
        self.assertEqual(list(self.active_agents()), [world.OTHER_AGENT])

    def test_13_without_a_majority_nobody_serves(self):
        leader = self.one_leader()  # it must find out that it leads no longer
        (other,) = (
            address
            for address in world.MASTERS
            if self.masters[address].holder.poll() is None and address != leader
        )
        self.masters[other].stop()
        last = self.masters[leader]
        world.wait_for(
            "no quorum",
            lambda: (
                [one["code"] for one in self.exhibitor(last) if one["hostname"] == leader] == [2]
            ),
        )
        answer = last.run(
            "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/2181; echo -n srvr >&3; cat <&3"
        ).stdout
        self.assertIn("This ZooKeeper instance is not currently serving requests", answer)
        world.wait_for("nobody elected", lambda: not self.elected())


if __name__ == "__main__":
    unittest.main()
