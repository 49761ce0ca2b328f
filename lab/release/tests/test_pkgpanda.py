"""An agent without masters, changed by dcos_node_upgrade.sh and pkgpanda: refusals, faults,
every instant at which they can be cut off, and the ways out."""

import glob
import json
import os
import unittest

import world

HOME = "/opt/mesosphere"
PKGPANDA = f"{HOME}/bin/pkgpanda"


class Agent(unittest.TestCase):
    """Each test begins with 1.11.13 on the node, its first set of packages."""

    @classmethod
    def setUpClass(cls):
        cls.bootstrap = world.Bootstrap()
        assert cls.bootstrap.generate().returncode == 0
        cls.first = cls.bootstrap.package_ids()
        cls.lan = world.Lan(cls.bootstrap)
        cls.node = cls.lan.add(world.AGENT)
        done = cls.node.install("slave")
        assert done.returncode == 0, done.stdout + done.stderr
        cls.url = cls.bootstrap.upgrade_url("1.11.13", "1.12.5")
        cls.next = cls.bootstrap.package_ids()

    @classmethod
    def tearDownClass(cls):
        cls.lan.stop()
        cls.bootstrap.remove()

    def setUp(self):
        if self.active() != self.first:  # by a way that is there whatever the test before has left
            done = self.node.run(
                f"{HOME}/packages/{self.first[0]}/bin/standin",
                "pkgpanda",
                "activate",
                "--no-block",
                *self.first,
            )
            self.assertEqual(done.returncode, 0, done.stderr)
        self.wait_for_units()

    def pkgpanda(self, *arguments):
        return self.node.run(PKGPANDA, *arguments)

    def active(self):
        return self.pkgpanda("active").stdout.split()

    def version(self):
        return json.loads(self.node.run("cat", f"{HOME}/etc/dcos-version.json").stdout)["version"]

    def wait_for_units(self):
        world.wait_for("the units", lambda: self.node.processes("standin diagnostics"))

    def there(self, *names):
        """Which of these names exist in /opt/mesosphere."""
        return [
            name for name in names if self.node.run("test", "-e", f"{HOME}/{name}").returncode == 0
        ]

    def refused(self, done, text):
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (1, [text]), done.stderr)
        self.assertEqual(self.active(), self.first)

    def cut_off(self, step):
        """An upgrade whose pkgpanda is killed at the end of a step."""
        self.node.run("bash", "-c", f"echo {step} >/run/standin-fault")
        done = self.node.upgrade(self.url, "--skip-checks")
        self.assertEqual(done.returncode, 137, done.stdout + done.stderr)

    def upgraded(self):
        """The script is run once more and comes to its end."""
        done = self.node.upgrade(self.url, "--skip-checks")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual((self.version(), self.active()), ("1.12.5", self.next))
        self.assertEqual(self.there("install_progress"), [])
        self.wait_for_units()

    # What is there

    def test_links_into_packages(self):
        (config,) = (name for name in self.first if name.startswith("dcos-config--"))
        for name, target in (
            ("active/dcos-config", ""),
            ("bin/detect_ip", "/bin/detect_ip"),
            ("etc/standin.json", "/etc/standin.json"),
        ):
            self.assertEqual(
                self.node.run("readlink", f"{HOME}/{name}").stdout,
                f"{HOME}/packages/{config}{target}\n",
            )
        exported = self.node.run(
            "bash", "-c", f"source {HOME}/environment.export; echo $PATH $DCOS_VERSION"
        )
        self.assertRegex(exported.stdout, f"^{HOME}/bin:.* 1.11.13\n$")
        self.assertEqual(
            self.node.run(f"{HOME}/bin/mesos-master", "--version").stdout, "mesos 1.5.3\n"
        )

    def test_list_and_remove(self):
        self.assertEqual(
            self.pkgpanda(
                "fetch", "--repository-url", "http://10.1.1.8:8080", *self.next
            ).stdout.count("Fetched: "),
            5,
        )
        versions = sorted(
            name.partition("--")[2] for name in self.first + self.next if "components" in name
        )
        self.assertEqual(
            self.pkgpanda("list").stdout.splitlines()[:3],
            ["components:", *(f"  {version}" for version in versions)],
        )
        others = set(self.node.run("ls", f"{HOME}/packages").stdout.split()) - set(self.first)
        done = self.pkgpanda("remove", *others, "no--thing")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.pkgpanda("list").stdout.split(), self.first)
        done = self.pkgpanda("remove", self.first[0])
        self.assertEqual(done.returncode, 1)
        self.assertIn("Refusing to remove active package", done.stderr)

    # What the script refuses

    def test_version_and_role(self):
        other = self.bootstrap.upgrade_url("1.11.2", "1.12.5")
        self.refused(
            self.node.upgrade(other),
            "ERROR: Expecting to upgrade DC/OS from 1.11.2 to 1.12.5. "
            "Version found on node: 1.11.13",
        )
        self.node.run("touch", "/etc/mesosphere/roles/master")
        try:
            self.refused(
                self.node.upgrade(self.url),
                "ERROR: Can't determine this node's role. One of master,"
                " slave, or slave_public must be present under /etc/mesosphere/roles.",
            )
        finally:
            self.node.run("rm", "/etc/mesosphere/roles/master")

    def test_checks_are_real_in_1_11_only(self):
        done = self.node.upgrade(self.bootstrap.upgrade_url("1.11.13"))
        self.refused(done, "Cannot proceed with upgrade, node checks failed")
        self.assertIn('"mesos_agent_registered_with_masters": {"status": 3', done.stderr)
        self.assertEqual(self.node.upgrade(self.url).returncode, 0)  # as unwell as before
        answer = self.node.run(
            f"{HOME}/bin/dcos-check-runner", "check", "node-poststart", "cluster"
        )
        self.assertEqual(
            (answer.returncode, json.loads(answer.stdout)), (0, {"status": 0, "checks": {}})
        )

    def test_arguments(self):
        self.refused(
            self.node.upgrade(self.bootstrap.upgrade_url("1.0", "1.12.5"), "word", "--flag"),
            "ERROR: Expecting to upgrade DC/OS from 1.0 to 1.12.5. Version found on node: 1.11.13",
        )
        later = self.bootstrap.upgrade_url("1.11.13", "1.13.9")
        done = self.node.upgrade(later, "--flag")
        self.assertEqual((done.returncode, done.stderr), (1, "Error: Unsupported flag --flag\n"))
        self.assertEqual(
            self.node.run("timeout", "2", "bash", "/run/upgrade.sh", "word").returncode, 124
        )
        done = self.node.run("setpriv", "--reuid=nobody", "bash", "/run/upgrade.sh")
        self.assertEqual((done.returncode, done.stderr), (1, "This script must be run as root\n"))
        for terminal, status in (("TERM=nothing", 3), ("-u TERM", 2)):
            done = self.node.run(
                "script", "-qec", f"env {terminal} bash /run/upgrade.sh", "/dev/null"
            )
            self.assertEqual(done.returncode, status, done.stdout)
        self.assertEqual(self.active(), self.first)

    def test_twice(self):
        self.upgraded()
        done = self.node.upgrade(self.url)
        self.assertEqual(
            (done.returncode, done.stdout),
            (
                1,
                "ERROR: Expecting to upgrade DC/OS from 1.11.13 "
                "to 1.12.5. Version found on node: 1.12.5\n",
            ),
        )

    # Faults

    def test_missing_package(self):
        self.pkgpanda("remove", *self.next)
        (path,) = glob.glob(
            f"{self.bootstrap.folder}/genconf/serve/packages/dcos-metadata/{self.next[3]}*"
        )
        os.rename(path, f"{path}.away")
        processes = self.node.processes("standin")
        done = self.node.upgrade(self.url, "--skip-checks")
        os.rename(f"{path}.away", path)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"ERROR: Unable to fetch package {self.next[3]}: ", done.stderr)
        self.assertIn(" 404", done.stderr)
        self.assertEqual((self.active(), self.node.processes("standin")), (self.first, processes))
        self.upgraded()

    def test_unit_that_never_starts(self):
        folder = "/etc/systemd/system/dcos-diagnostics.service.d"
        self.node.run(
            "bash",
            "-c",
            f"mkdir {folder}; printf '[Service]\\nExecStartPre=/bin/false\\n' >{folder}/fault.conf",
        )
        done = self.node.upgrade(self.url, "--skip-checks")
        self.assertEqual(done.returncode, 0, done.stderr)
        world.wait_for(
            "its failure",
            lambda: (
                "failed dcos-diagnostics.service: /bin/false"
                in self.node.run("cat", "/run/minisystemd/log").stdout
            ),
        )
        self.assertFalse(self.node.processes("standin diagnostics"))
        self.node.run("rm", "-r", folder)

    # Cut off at the end of each step

    def test_cut_off_before_units_stop(self):
        for step, left in (("fetch", []), ("build", ["active.new", "bin.new"])):
            self.pkgpanda("remove", *self.next)
            processes = self.node.processes("standin")
            self.cut_off(step)
            self.assertEqual(self.there("active.new", "bin.new", "install_progress"), left)
            self.assertEqual(self.node.processes("standin"), processes)
            self.assertEqual(bool(self.there(f"packages/{self.next[0]}_tmp")), step == "fetch")
        self.upgraded()

    def test_cut_off_when_units_have_stopped(self):
        self.cut_off("stop")
        self.assertEqual(
            self.there("bin.new", "bin.old", "install_progress"), ["bin.new", "install_progress"]
        )
        self.assertEqual((self.version(), self.node.processes("standin")), ("1.11.13", []))
        self.upgraded()

    def test_boot_finishes_the_swap_and_starts_nothing(self):
        self.cut_off("stop")
        self.assertEqual(self.node.run("systemctl", "start", "dcos-setup").returncode, 0)
        self.assertEqual((self.version(), self.there("install_progress")), ("1.12.5", []))
        self.assertEqual(self.node.processes("standin"), [])
        self.node.run("systemctl", "start", "dcos.target", "--no-block")
        self.wait_for_units()

    def test_cut_off_between_old_names(self):
        self.cut_off("archive")
        self.assertEqual(self.there("bin", "bin.old", "etc"), ["bin.old", "etc"])
        done = self.node.upgrade(self.url, "--skip-checks")
        self.assertEqual(done.returncode, 127, done.stderr)  # no pkgpanda
        self.assertNotEqual(self.node.run("systemctl", "start", "dcos-setup").returncode, 0)
        self.node.run("mv", f"{HOME}/bin.old", f"{HOME}/bin")
        self.upgraded()

    def test_cut_off_between_new_names(self):
        self.cut_off("move_new")
        self.assertEqual(
            self.there("bin", "bin.old", "etc", "etc.new", "active"), ["bin", "bin.old", "etc.new"]
        )
        self.assertEqual(self.node.upgrade(self.url).returncode, 1)  # no environment.export
        done = self.pkgpanda("setup")
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"Needed file {HOME}/bin.new doesn't exist", done.stderr)
        self.assertEqual(self.pkgpanda("activate", "--no-block", *self.next).returncode, 0)
        self.assertEqual((self.version(), self.active()), ("1.12.5", self.next))

    def test_boot_without_an_active_set_installs_again(self):
        self.cut_off("move_new")
        self.assertEqual(self.node.run("systemctl", "start", "dcos-setup").returncode, 0)
        self.assertEqual(
            (self.version(), self.there("bootstrap", "install_progress")), ("1.11.13", [])
        )

    def test_cut_off_before_the_start(self):
        self.cut_off("swap")
        self.assertEqual((self.version(), self.there("install_progress")), ("1.12.5", []))
        self.assertEqual(self.node.processes("standin"), [])
        self.assertEqual(self.node.upgrade(self.url).returncode, 1)  # it is the new version
        self.node.run("systemctl", "start", "dcos.target", "--no-block")
        self.wait_for_units()

    # Another configuration of the same version

    def test_changed_resolver_and_back(self):
        path = f"{self.bootstrap.folder}/genconf/config.yaml"
        with open(path, encoding="ascii") as file:
            config = file.read()
        with open(path, "w", encoding="ascii") as file:
            file.write(config.replace("resolvers: [10.1.1.1]", "resolvers: [10.1.1.2]"))
        url = self.bootstrap.upgrade_url("1.11.13")
        with open(path, "w", encoding="ascii") as file:
            file.write(config)
        changed = self.bootstrap.package_ids()
        self.assertEqual(changed[0], self.first[0])  # the components
        self.assertNotEqual(changed[1:], self.first[1:])
        for _ in range(2):  # it may be run again
            done = self.node.upgrade(url, "--skip-checks", "--verbose")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(f"Fetching: {self.first[0]}Package already added.\n", done.stdout)
        self.assertEqual(self.active(), changed)
        self.assertIn("upstream=(10.1.1.2)", self.node.run("cat", f"{HOME}/etc/gate.env").stdout)
        self.assertEqual(
            self.bootstrap.upgrade_url("1.11.13").rpartition("/")[0].count("/upgrade/"), 1
        )
        self.assertEqual(
            self.bootstrap.package_ids(), self.first
        )  # the same configuration, the same ids


if __name__ == "__main__":
    unittest.main()
