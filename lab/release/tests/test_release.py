"""The table of releases and the build."""

import hashlib
import os
import re
import sys
import tempfile
import unittest

import world

sys.path.insert(0, world.RELEASE)

import release  # noqa: E402
import units  # noqa: E402


def unit_names(version, role):
    return {unit for unit, roles in release.units(release.parse(version)) if role in roles}


class Tables(unittest.TestCase):
    def test_only_known_versions(self):
        self.assertEqual(release.parse("1.11.13"), (1, 11, 13))
        for text in ("1.10.0", "1.11.14", "2.3.0", "1.11", "latest", ""):
            with self.assertRaises(ValueError, msg=text):
                release.parse(text)

    def test_ports_by_release(self):
        def ports(version, role="master"):
            return {port for port, _ in release.ports(release.parse(version), role)}

        self.assertEqual(len(ports("1.11.2")), 23)
        self.assertEqual(ports("1.11.2", "slave"), {53, 5051, 61001, 61091, 61420, 62080, 62501})
        self.assertEqual(ports("1.11.2") - ports("1.12.0"), {61420})
        self.assertEqual(ports("2.0.0") - ports("1.12.0"), {62020})
        self.assertEqual(ports("2.1.0") - ports("2.0.0"), {179, 2379, 2380, 62091, 64000})
        self.assertEqual(ports("2.0.0") - ports("2.1.0"), {15055})
        self.assertIn((8101, "dcos-bouncer"), release.ports((2, 1, 0), "master"))

    def test_checks_by_release(self):
        def checks(version):
            return release.preflight_checks(release.parse(version))

        for version, check, present in (
            ("1.11.10", "check_docker_running", False),
            ("1.11.11", "check_docker_running", True),
            ("1.12.2", "check_docker_running", False),
            ("1.13.0", "check_docker_running", True),
            ("1.11.11", "check_docker_version", False),
            ("1.11.12", "check_docker_version", True),
            ("1.13.3", "check_docker_version", False),
            ("2.0.0", "check_docker_version", True),
            ("1.11.11", "check_nogroup", True),
            ("1.11.12", "check_nogroup", False),
            ("1.13.5", "check_nogroup", True),
            ("2.0.0", "check_nogroup", False),
            ("1.11.2", "check_xfs_ftype", False),
            ("1.11.3", "check_xfs_ftype", True),
            ("1.12.0", "check_ifconfig", True),
            ("1.13.0", "check_ifconfig", False),
            ("1.12.5", "warn_kernel_modules", False),
            ("1.13.0", "warn_kernel_modules", True),
        ):
            self.assertEqual(check in checks(version), present, (version, check))

    def test_units_by_release(self):
        master = unit_names("1.11.13", "master")
        self.assertLessEqual(
            {"dcos-exhibitor.service", "dcos-oauth.service", "dcos-signal.timer"}, master
        )
        self.assertIn("dcos-mesos-slave.service", unit_names("1.11.13", "slave"))
        self.assertNotIn("dcos-mesos-slave.service", unit_names("1.11.13", "slave_public"))
        self.assertIn("dcos-mesos-slave-public.service", unit_names("1.11.13", "slave_public"))
        self.assertNotIn("dcos-signal.timer", unit_names("1.11.13", "slave"))
        self.assertIn("dcos-signal.timer", unit_names("1.11.12", "slave"))
        self.assertNotIn("dcos-oauth.service", unit_names("1.13.0", "master"))
        self.assertIn("dcos-etcd.service", unit_names("2.1.0", "master"))

    def test_the_mesos_state_units_came_with_patch_releases(self):
        for version in ("1.11.13", "1.12.4", "1.12.5", "1.13.3", "1.13.4", "2.0.0"):
            present = "dcos-diagnostics-mesos-state.timer" in unit_names(version, "master")
            self.assertEqual(present, version in ("1.12.5", "1.13.4", "2.0.0"), version)

    def test_the_checks_are_a_simple_service_that_is_not_restarted(self):
        text = units.unit_text("dcos-checks-poststart.service", (1, 11, 13))
        self.assertNotRegex(text, "(?m)^(Type|Restart)=")

    def test_the_agent_needs_telegraf_in_1_13_10_and_from_2_1_2(self):
        for version in ("1.13.9", "1.13.10", "2.0.6", "2.1.1", "2.1.2", "2.2.0"):
            text = units.unit_text("dcos-mesos-slave.service", release.parse(version))
            needed = version in ("1.13.10", "2.1.2", "2.2.0")
            self.assertEqual(units.TELEGRAF in text, needed, version)

    def test_telegraf_needs_a_leader_in_1_13_10_in_2_0_6_and_from_2_1_1(self):
        for version in ("1.13.9", "1.13.10", "2.0.5", "2.0.6", "2.1.0", "2.1.1"):
            text = units.unit_text("dcos-telegraf.service", release.parse(version))
            needed = version in ("1.13.10", "2.0.6", "2.1.1")
            self.assertEqual(units.LEADER in text, needed, version)

    def test_changes_of_branch_2_1_reach_2_2_late_or_never(self):
        for version in ("2.1.1", "2.1.2", "2.1.3", "2.2.0", "2.2.1"):
            parsed = release.parse(version)
            etcd = units.unit_text("dcos-etcd.service", parsed)
            self.assertEqual("calico_enabled" in etcd, version == "2.1.3", version)
            plugin = units.unit_text("dcos-calico-libnetwork-plugin.service", parsed)
            self.assertEqual("After=" in plugin, version not in ("2.1.1", "2.2.0"), version)

    def test_the_database_settings_are_not_retried_from_2_2(self):
        for version, line in (("2.1.2", "Restart=on-failure"), ("2.2.0", "Type=oneshot")):
            text = units.unit_text("dcos-cockroachdb-config-change.service", release.parse(version))
            self.assertEqual(re.findall("(?m)^(?:Type|Restart)=.*", text), [line], version)

    def test_programs_come_with_their_units(self):
        for version in ("1.12.5", "1.13.0", "2.0.6", "2.1.0"):
            absent = release.absent_programs(release.parse(version))
            for program, unit in (("iam-database-backup", "cockroach"), ("etcd.sh", "etcd")):
                runs = f"dcos-{unit}.service" in unit_names(version, "master")
                self.assertEqual(program not in absent, runs, (version, program))

    def test_etcd_comes_with_its_unit(self):
        for version in ("2.0.6", "2.1.0"):
            runs = "dcos-etcd.service" in unit_names(version, "master")
            self.assertEqual(release.has_etcd(release.parse(version)), runs, version)

    def test_secrets_by_release(self):
        for version in ("1.11.10", "1.11.11", "1.12.3", "1.12.4", "1.13.0"):
            hidden = "aws_secret_access_key" in release.secret_parameters(release.parse(version))
            self.assertEqual(hidden, version not in ("1.11.10", "1.12.3"), version)

    def test_quorum_rule(self):
        for version, rule in (
            ("1.13.9", "all"),
            ("1.13.10", "majority"),
            ("2.0.5", "all"),
            ("2.0.6", "majority"),
            ("2.1.0", "all"),
            ("2.1.1", "local"),
            ("2.2.0", "local"),
        ):
            self.assertEqual(release.quorum_rule(release.parse(version)), rule, version)

    def test_every_unit_has_what_it_names(self):
        for (major, minor), patch in release.LAST_PATCH.items():
            version = (major, minor, patch)
            names = {unit for unit, _ in release.units(version)}
            for unit in names:
                text = units.unit_text(unit, version)
                if unit.endswith(".service"):
                    self.assertIn("ExecStart=", text, unit)
                else:
                    self.assertIn(f"{unit.rpartition('.')[0]}.service", names, unit)
            behind = units.services(version).keys() | units.oneshots(version).keys()
            known = {name for name, *_ in release.UNITS}
            self.assertLessEqual(behind, known)


class Build(unittest.TestCase):
    def test_same_bytes_and_small(self):
        first = world.installer()
        with tempfile.TemporaryDirectory() as cache:
            environment = dict(os.environ, DCOSFORGE_LAB_CACHE=cache)
            again = world.run(f"{world.RELEASE}/build", f"{cache}/out", env=environment)
            self.assertEqual(again.returncode, 0, again.stderr)
            sums = []
            for path in (first, f"{cache}/out"):
                with open(path, "rb") as file:
                    sums.append(hashlib.sha256(file.read()).hexdigest())
            self.assertEqual(sums[0], sums[1])
        self.assertLess(os.path.getsize(first), 30 << 20)

    def test_unknown_version(self):
        done = world.run(f"{world.RELEASE}/build", "/dev/null", "--version", "3.0.0")
        self.assertEqual(done.returncode, 2)
        self.assertIn("unknown DC/OS version '3.0.0'", done.stderr)


if __name__ == "__main__":
    unittest.main()
