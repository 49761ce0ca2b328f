"""etcd on three masters."""

import json
import unittest

import world

HOME = "/var/lib/dcos/etcd"
DATA = f"{HOME}/default.etcd"
ETCDCTL = "/opt/mesosphere/bin/etcdctl"
V2 = "http://127.0.0.1:2379/v2/keys"


class Etcd(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        bootstrap = world.Bootstrap(version="2.2.1")
        cls.addClassCleanup(bootstrap.remove)
        bootstrap.generate().check_returncode()
        lan = world.Lan(bootstrap)
        cls.addClassCleanup(lan.stop)
        cls.masters = {address: lan.add(address) for address in world.MASTERS}
        cls.first, _, cls.last = cls.masters.values()
        for node in cls.masters.values():
            node.install("--no-block-dcos-setup", "master").check_returncode()

    def setUp(self):
        self.wait_until_active()

    def shell(self, node, script):
        done = node.run("bash", "-ec", script)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout.strip()

    def everywhere(self, script):
        return [self.shell(node, script) for node in self.masters.values()]

    def wait_until_active(self):
        script = f"systemctl is-active dcos-etcd.service && {ETCDCTL} endpoint health"
        for address, node in self.masters.items():
            try:
                world.wait_for(
                    address, lambda node=node: not node.run("sh", "-c", script).returncode, 180
                )
            except AssertionError as error:
                error.add_note(node.log("dcos-etcd.service")[-3000:])
                raise

    def members(self):
        listed = json.loads(self.shell(self.first, f"{ETCDCTL} member list -w json"))["members"]
        return {member["name"]: member["ID"] for member in listed}

    def put(self, key, value):
        self.shell(self.first, f"{ETCDCTL} put {key} {value}")
        self.shell(self.first, f"curl -fsS -X PUT -d value={value} {V2}{key}")

    def assert_stored(self, key, value):
        self.assertEqual(self.everywhere(f"{ETCDCTL} get --print-value-only {key}"), [value] * 3)
        for node in self.masters.values():
            self.assertEqual(node.get_json(f"{V2}{key}?quorum=true")["node"]["value"], value)

    def test_keys_of_both_apis_replicate(self):
        self.assertEqual(set(self.members()), {f"etcd-{address}" for address in self.masters})
        self.put("/replicated", "yes")
        self.assert_stored("/replicated", "yes")
        self.assertEqual(self.everywhere(f"stat -c %U {DATA}/member/wal"), ["dcos_etcd"] * 3)

    def test_a_member_rejoins_after_losing_its_data(self):
        self.put("/rejoined", "yes")
        before = self.members()
        self.shell(self.last, f"systemctl stop dcos-etcd; rm -r {HOME}/*")
        self.shell(self.last, "systemctl start dcos-etcd")
        self.wait_until_active()
        after = self.members()
        self.assertEqual(after.keys(), before.keys())
        replaced = [name for name in after if after[name] != before[name]]
        self.assertEqual(replaced, [f"etcd-{world.MASTERS[-1]}"])
        self.assert_stored("/rejoined", "yes")

    def test_all_return_after_a_full_stop(self):
        self.put("/restarted", "yes")
        before = self.members()
        self.everywhere("systemctl stop dcos-etcd dcos-exhibitor")
        self.everywhere("systemctl start dcos-exhibitor dcos-etcd")
        self.wait_until_active()
        self.assertEqual(self.members(), before)
        self.assert_stored("/restarted", "yes")

    def test_a_snapshot_restores_v3_keys_only(self):
        snapshot = f"{self.first.bootstrap.folder}/etcd.db"  # which all nodes see
        self.put("/restored", "old")
        endpoint = f"--endpoints=http://{world.MASTERS[0]}:2379"
        self.shell(self.first, f"{ETCDCTL} {endpoint} snapshot save {snapshot}")
        self.put("/restored", "new")
        self.everywhere(f"systemctl stop dcos-etcd; rm -r {DATA}")
        peers = ",".join(f"etcd-{address}=https://{address}:2380" for address in self.masters)
        for address, node in self.masters.items():
            self.shell(
                node,
                f"{ETCDCTL} snapshot restore {snapshot} --name etcd-{address} --data-dir {DATA}"
                f" --initial-cluster {peers} --initial-cluster-token etcd-dcos"
                f" --initial-advertise-peer-urls https://{address}:2380;"
                f" chown -R --reference={HOME} {DATA}",
            )
        self.everywhere("systemctl start dcos-etcd")
        self.wait_until_active()
        self.assertEqual(
            self.everywhere(f"{ETCDCTL} get --print-value-only /restored"), ["old"] * 3
        )
        self.assertEqual(self.first.send("GET", f"{V2}/restored")[0], 404)
