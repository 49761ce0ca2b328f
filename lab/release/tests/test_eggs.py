"""The download of Mesos, against a package index on loopback."""

import contextlib
import hashlib
import http.server
import io
import os
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import world

sys.path[:0] = [world.RELEASE, f"{world.RELEASE}/node"]

import eggs  # noqa: E402
import release  # noqa: E402
from standin import mesos_launcher  # noqa: E402

EGG = b"the egg"
LINK = b'<a href="/mesos.scheduler-1.5.3-py2.7-linux-x86_64.egg">egg</a>'


class Index(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.paths.append(self.path)
        is_egg = self.path.endswith(".egg")
        body = self.server.downloads.pop(0) if is_egg else self.server.page
        self.send_response(200 if body else 503)
        self.send_header("Content-Type", "application/zip" if is_egg else "text/html")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Download(unittest.TestCase):
    def setUp(self):
        self.index = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Index))
        self.index.paths, self.index.page = [], LINK
        threading.Thread(target=self.index.serve_forever).start()
        self.addCleanup(self.index.shutdown)
        self.cache = Path(self.enterContext(tempfile.TemporaryDirectory()))
        url = f"http://127.0.0.1:{self.index.server_port}/simple"
        self.enterContext(mock.patch.dict(os.environ, PIP_INDEX_URL=url, no_proxy="127.0.0.1"))
        self.enterContext(mock.patch.dict(eggs.SHA256, {"1.5.3": hashlib.sha256(EGG).hexdigest()}))
        self.enterContext(mock.patch.object(eggs, "RETRY_SECONDS", (0, 0)))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def fetch(self, *downloads):
        self.index.downloads = list(downloads)
        return eggs.fetch("1.5.3", self.cache)

    def test_retries_then_caches_and_replaces_a_damaged_copy(self):
        egg = self.fetch(b"", EGG[:3], EGG)
        self.assertEqual(egg.read_bytes(), EGG)
        self.index.paths.clear()
        self.assertEqual((self.fetch(), self.index.paths), (egg, []))
        egg.write_bytes(b"damaged")
        self.assertEqual(self.fetch(EGG).read_bytes(), EGG)

    def test_checksum_mismatch_keeps_nothing(self):
        with self.assertRaisesRegex(eggs.EggError, "checksum mismatch: expected SHA-256"):
            self.fetch(*[b"another egg"] * 3)
        self.assertEqual(list(self.cache.iterdir()), [])

    def test_an_index_that_fails_is_not_asked_for_all_its_packages(self):
        self.index.page = b""
        with self.assertRaisesRegex(eggs.EggError, "cannot download mesos.scheduler 1.5.3"):
            self.fetch()
        self.assertEqual(set(self.index.paths), {"/simple/mesos.scheduler/"})

    def test_another_architecture(self):
        with (
            mock.patch("os.uname", return_value=mock.Mock(machine="aarch64")),
            self.assertRaisesRegex(eggs.EggError, "x86-64 only, and this machine is aarch64"),
        ):
            self.fetch()

    def test_every_release_has_an_egg_that_the_launcher_fits(self):
        wanted = {release.components(branch)["mesos"] for branch in release.LAST_PATCH}
        self.assertEqual(wanted, set(eggs.SHA256))
        self.assertEqual(wanted, set(mesos_launcher.BUILDS.values()))
