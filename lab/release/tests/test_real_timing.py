"""The waits that only the realistic release has."""

import json
import pathlib
import queue
import re
import sys
import tempfile
import threading
import unittest
from unittest import mock

import world

sys.path.insert(0, world.RELEASE)
sys.path.insert(0, f"{world.RELEASE}/node")

import release
import units
from standin import bootstrap, dns, mesos_dns, net, node, pkgpanda, web, zookeeper

OLD, NEW = (1, 11, 13), (2, 2, 1)
MASTERS = ["192.0.2.1", "192.0.2.2", "192.0.2.3"]
QUERY = b"id\1\0\0\1\0\0\0\0\0\0\6leader\5mesos\0\0\1\0\1"


def setting(unit: str, key: str, version=NEW, real_timing: bool = True) -> list[str]:
    return re.findall(f"(?m)^{key}=(.*)", units.unit_text(unit, version, real_timing))


def timing(is_real: bool):
    return mock.patch.object(node, "has_real_timing", return_value=is_real)


class Units(unittest.TestCase):
    def test_restart_pauses(self) -> None:
        pauses = {"net": 5, "etcd": 10, "mesos-master": 15, "marathon": 15, "bouncer": 20}
        for name, seconds in (pauses | {"bouncer-migrate-users": 30}).items():
            unit = f"dcos-{name}.service"
            self.assertEqual(setting(unit, "RestartSec"), [str(seconds)], name)
            self.assertEqual(setting(unit, "RestartSec", real_timing=False), ["5"], name)

    def test_every_pause_belongs_to_a_unit(self) -> None:
        self.assertLessEqual(units.RESTART_SECONDS.keys(), {name for name, *_ in release.UNITS})

    def test_exhibitor_waits_for_zookeeper_from_2_2(self) -> None:
        unit = "dcos-exhibitor.service"
        self.assertRegex(setting(unit, "ExecStartPost")[0], "^-.*timeout 60 .*port:2181.*sleep 5")
        self.assertEqual(setting(unit, "ExecStartPost", (2, 1, 2)), [])
        self.assertEqual(setting(unit, "ExecStartPost", real_timing=False), [])

    def test_dcos_net_needs_the_cluster_id_from_1_11_9(self) -> None:
        for version, needed in (((1, 11, 8), False), ((1, 11, 9), True), ((1, 12, 1), False)):
            steps = setting("dcos-net.service", "ExecStartPre", version)
            self.assertEqual(steps[-1].endswith("bootstrap dcos-net"), needed, version)

    def test_the_timer_of_resolv_conf_has_the_default_accuracy(self) -> None:
        self.assertEqual(setting("dcos-gen-resolvconf.timer", "AccuracySec", OLD), [])

    def test_the_installation_waits_for_the_first_start_of_each_unit(self) -> None:
        for is_real in (True, False):
            with (
                timing(is_real),
                mock.patch.multiple(
                    pkgpanda, flag=str, download=mock.Mock(), os=mock.Mock(), activate=mock.Mock()
                ),
                mock.patch.multiple(node, write=mock.Mock(), log=mock.Mock()),
                mock.patch("builtins.open", mock.mock_open(read_data="[]")),
            ):
                pkgpanda.setup(block=False)
                pkgpanda.activate.assert_called_once_with([], is_real)

    def test_sessions_end_after_ten_seconds(self) -> None:
        for is_real, seconds in ((True, 10), (False, 30)):
            with timing(is_real):
                self.assertEqual(zookeeper.session_seconds(), seconds)


class ClusterID(unittest.TestCase):
    def bootstrap(self, role: str, znodes: dict[str, bytes]) -> str:
        """The ID that `bootstrap dcos-net` writes."""
        session = mock.Mock(create=znodes.setdefault, get=znodes.get)
        write = mock.Mock()
        with (
            mock.patch.object(zookeeper, "Session", return_value=session),
            mock.patch.multiple(
                node, role=lambda: role, settings=mock.MagicMock(), write=write, log=mock.Mock()
            ),
        ):
            bootstrap.main("dcos-net")
        return write.call_args.args[1]

    def test_an_agent_fails_until_a_master_has_made_it(self) -> None:
        znodes: dict[str, bytes] = {}
        with self.assertRaises(SystemExit):
            self.bootstrap("slave", znodes)
        self.assertEqual(self.bootstrap("master", znodes), self.bootstrap("slave", znodes))


class Net(unittest.TestCase):
    def resolver(self, is_real: bool, exchange):
        self.enterContext(mock.patch.object(dns, "exchange", exchange))
        with timing(is_real):
            resolve = net.make_resolver(MASTERS, [])
        return lambda: dns.addresses(resolve(QUERY), QUERY)

    def test_no_answer_is_kept(self) -> None:
        records: list[str] = []
        lookup = self.resolver(True, lambda query, *_: dns.reply(query, records))
        self.assertEqual(lookup(), [])
        records.append(MASTERS[0])
        self.assertEqual(lookup(), MASTERS[:1])

    def test_a_silent_master_delays_nothing(self) -> None:
        answered = threading.Event()
        self.addCleanup(answered.set)

        def exchange(query, server, *_):
            if server[0] == MASTERS[0]:
                answered.wait()
            return dns.reply(query, [server[0]])

        lookup = self.resolver(True, exchange)
        for _ in range(20):
            self.assertIn(lookup()[0], MASTERS[1:])

    def test_it_asks_two_masters_and_then_prefers_the_third(self) -> None:
        asked = []

        def exchange(query, server, *_):
            asked.append(server)
            if server in asked[:2]:
                raise TimeoutError
            return dns.reply(query, [server[0]])

        lookup = self.resolver(True, exchange)
        self.assertEqual(lookup(), [])
        self.assertEqual(len(lookup()), 1)

    def test_only_the_small_release_has_resolv_conf_rewritten(self) -> None:
        for is_real in (True, False):
            with (
                timing(is_real),
                mock.patch.multiple(
                    node, settings=mock.MagicMock(), detect_ip=str, role=str, log=mock.Mock()
                ),
                mock.patch.multiple(
                    net, check_address=str, make_resolver=mock.Mock(), dns=mock.Mock()
                ),
                mock.patch.object(net, "web"),
                mock.patch.object(net, "threading") as threads,
            ):
                net.main()
                self.assertEqual(threads.Thread.called, not is_real)


class MesosDNS(unittest.TestCase):
    def setUp(self) -> None:
        self.frameworks: list[dict[str, str]] = []
        self.status = 200
        self.enterContext(mock.patch.object(web, "request", self.state))
        self.enterContext(mock.patch.object(node, "log"))
        self.names = mesos_dns.ReloadedNames()

    def state(self, host, *_, **__) -> web.Message:
        state = {"leader": f"master@{host}:5050", "frameworks": self.frameworks}
        return web.Message(self.status, json.dumps(state))

    def run_until(self, end: float, changes: list[float], marathon: float) -> dict[float, bool]:
        """Whether marathon.mesos resolves after each reload, by its second in virtual time."""
        now, seen = [0.0], {}

        def next_change(timeout: float) -> list[str]:
            if self.names.loaded.is_set():
                seen[now[0]] = bool(self.names.addresses("marathon.mesos"))
            now[0] = min([now[0] + timeout, *changes])
            if now[0] > end:
                raise EOFError
            if now[0] >= marathon:
                self.frameworks = [{"name": "marathon", "hostname": MASTERS[1]}]
            if now[0] not in changes:
                raise queue.Empty
            changes.remove(now[0])
            return MASTERS

        self.names.changes = mock.Mock(get=next_change)
        clock = mock.Mock(monotonic=lambda: now[0])
        with mock.patch.object(mesos_dns, "time", clock), self.assertRaises(EOFError):
            self.names.run()
        return seen

    def test_a_framework_is_found_at_the_next_half_minute(self) -> None:
        self.assertEqual(self.run_until(60, [2], marathon=5), {2: False, 30: True, 60: True})
        self.assertEqual(self.names.addresses("marathon.mesos"), [MASTERS[1]])

    def test_or_when_the_masters_change(self) -> None:
        self.assertEqual(self.run_until(30, [2, 9], marathon=5), {2: False, 9: True, 30: True})

    def test_a_failed_reload_keeps_the_records(self) -> None:
        self.status = 503
        self.names.reload(MASTERS)
        self.assertFalse(self.names.loaded.is_set())
        self.status = 200
        self.names.reload(MASTERS)
        self.status = 503
        self.names.reload(MASTERS[1:])
        self.assertEqual(self.names.addresses("leader.mesos"), MASTERS[:1])


class Scripts(unittest.TestCase):
    """On a node where nothing listens, time stands still, and `sleep` only notes its argument."""

    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp"))
        self.node = world.Node(mock.Mock(folder=folder, environment=lambda: None))
        self.addCleanup(self.node.stop)
        self.sleeps = pathlib.Path(folder, "sleeps")
        self.sleeps.touch()
        self.shell(f"""
            mkdir -p /opt/mesosphere/etc /opt/mesosphere/active/components /run/stubs
            echo 'masters=(127.0.0.1) upstream=(192.0.2.53)' >/opt/mesosphere/etc/gate.env
            printf '#!/bin/sh\\necho $1 >>{self.sleeps}' >/run/stubs/sleep
            echo 'unset SECONDS; SECONDS=0' >/run/stubs/clock
            chmod +x /run/stubs/sleep
            for n in 1 2 3; do ip address add 198.51.100.$n/32 dev lo; done""")

    def shell(self, script: str) -> str:
        stubs = f"export BASH_ENV=/run/stubs/clock PATH=/run/stubs:{world.RELEASE}/node/bin:$PATH"
        done = self.node.run("bash", "-ec", f"{stubs}\n{script}")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def slept(self) -> list[float]:
        return [float(word) for word in self.sleeps.read_text().split()]

    def test_resolv_conf_waits_for_each_silent_address(self) -> None:
        self.shell("gen-resolvconf")
        self.assertEqual(self.slept(), [])
        text = self.shell(f"touch {node.REAL_TIMING}; gen-resolvconf; cat /etc/resolv.conf")
        self.assertEqual(self.slept(), [5, 5, 5])
        self.assertIn("nameserver 192.0.2.53", text)

    def test_a_start_tries_zookeeper_for_fifteen_seconds(self) -> None:
        self.shell(f"touch {node.REAL_TIMING}; ! await direct-session")
        self.assertAlmostEqual(sum(self.slept()), 15)
