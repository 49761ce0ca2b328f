"""Exhibitor's requests, with a process that only sleeps in ZooKeeper's place."""

import base64
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import world

sys.path.insert(0, f"{world.RELEASE}/node")

from standin import exhibitor, monitor, web

OWN, PEER = "192.0.2.1", "192.0.2.2"
LOGIN = {"authorization": f"Basic {base64.b64encode(b'admin:s3cret').decode()}"}


class Exhibitor(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.realm = pathlib.Path(folder, "realm")
        self.enterContext(
            mock.patch.multiple(
                exhibitor,
                HOME=folder,
                REALM=str(self.realm),
                zookeeper_command=lambda: ["sleep", "infinity"],
            )
        )
        self.enterContext(mock.patch.object(exhibitor.node, "log"))
        self.enterContext(mock.patch.object(web, "request", self.ask_peer))
        self.server = exhibitor.Server()
        self.addCleanup(self.server.kill)

    def ensemble(self, address: str = OWN) -> exhibitor.Ensemble:
        return exhibitor.Ensemble([OWN, PEER], address, self.server)

    def ask_peer(self, host, _port, path, headers=None, **_options) -> web.Message:
        return self.ensemble(host).handle(web.Message(path=path, headers=headers))

    def get(self, name: str, headers=None, ensemble=None) -> web.Message:
        request = web.Message(path=f"/exhibitor/v1/cluster/{name}", headers=headers)
        return (ensemble or self.ensemble()).handle(request)

    def first_poll(self, found: int) -> None:
        """Runs the monitor until its second pause."""
        clock = mock.Mock(monotonic=lambda: 0, sleep=mock.Mock(side_effect=[None, EOFError]))
        with (
            mock.patch.object(exhibitor, "ask", return_value=(found, False)),
            mock.patch.object(monitor, "time", clock),
            self.assertRaises(EOFError),
        ):
            monitor.run(2, self.ensemble().look, self.server.restart)

    def test_start_leaves_the_state_as_it_is(self) -> None:
        ensemble = self.ensemble()
        answer = self.get("start", ensemble=ensemble)
        self.assertEqual(answer.json(), {"message": "OK", "succeeded": True})
        self.assertIsNone(self.server.process.poll())
        state = self.get("state", ensemble=ensemble).json()
        self.assertEqual((state["description"], state["switches"]["restarts"]), ("latent", True))

    def test_a_second_start_leaves_one_server(self) -> None:
        self.get("start")
        first = self.server.process
        self.get("start")
        self.assertIs(self.server.process, first)
        self.assertIsNone(first.poll())

    def test_a_poll_kills_a_started_server_that_does_not_listen_yet(self) -> None:
        self.get("start")
        first = self.server.process
        self.first_poll(exhibitor.DOWN)
        self.assertIsNotNone(first.poll())
        self.assertIsNone(self.server.process.poll())

    def test_a_poll_spares_one_that_looks_for_a_leader(self) -> None:
        self.get("start")
        first = self.server.process
        self.first_poll(exhibitor.NOT_SERVING)
        self.assertIsNone(first.poll())

    def test_a_password_leaves_only_the_status_open(self) -> None:
        self.realm.write_text("admin: s3cret,admin\n")
        for name in ("start", "state", "list", "4ltr/ruok"):
            for headers in (None, {"authorization": "Basic YWRtaW46"}):
                self.assertEqual(self.get(name, headers).status, 401, name)
        self.assertIsNone(self.server.process)
        self.assertEqual([one["description"] for one in self.get("status").json()], ["latent"] * 2)
        self.assertEqual(self.get("start", LOGIN).status, 200)
