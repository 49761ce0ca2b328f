"""A node's packages are enough to run the generator again, and to set up another node."""

import hashlib
import json
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

import world

HOME = "/opt/mesosphere"
WRAPPER = Path(
    world.RELEASE, "../../Sources/DCOSForgeCore/Pure/NodeProtocol/Scripts/recovered-installer.sh"
)
SECRET = "planted-s3cret"


def output(node, *command):
    return subprocess.run(node.enter(*command), stdout=subprocess.PIPE, check=True).stdout


def read_json(node, path):
    return json.loads(output(node, "cat", f"{HOME}/{path}"))


def recover(node, folder):
    """The variables and the payload of the file that `dcosforge recover-installer` writes."""
    about = read_json(node, "etc/dcos-version.json")
    ids = json.loads(read_json(node, "etc/expanded.config.json")["package_ids"])
    names = ["dcos-image"]
    for name in names:
        needed = read_json(node, f"active/{name}/pkginfo.json").get("requires", [])
        names += [other for other in needed if other not in names]
    sums = ""
    for package in ids:
        path = f"packages/{package.partition('--')[0]}/{package}.tar.xz"
        data = output(node, "tar", "-c", "-I", "xz -0", "-C", f"{HOME}/packages/{package}", ".")
        (folder / path).parent.mkdir(parents=True)
        (folder / path).write_bytes(data)
        sums += f"{hashlib.sha256(data).hexdigest()}  {path}\n"
    (folder / "SHA256SUMS").write_text(sums)
    variables = {
        "commit": about["dcos-image-commit"],
        "bootstrap_id": about["bootstrap-id"],
        "payload": hashlib.sha256(sums.encode()).hexdigest(),
        "packages": ids,
        "core": [package for package in ids if package.partition("--")[0] in names],
        "environment": [f"LD_LIBRARY_PATH={HOME}/lib", f"PATH={HOME}/bin:/usr/bin:/bin:/sbin"],
    }
    return variables, subprocess.check_output(["tar", "-c", "SHA256SUMS", "packages"], cwd=folder)


class Recovery(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        original = world.Bootstrap(f"{world.CONFIG}exhibitor_admin_password: {SECRET}\n")
        cls.addClassCleanup(original.remove)
        done = original.generate()
        assert done.returncode == 0, done.stderr
        cls.ids = original.package_ids()
        lan = world.Lan(original)
        cls.addClassCleanup(lan.stop)
        cls.donor = lan.add(world.AGENT)
        done = cls.donor.install("slave")
        assert done.returncode == 0, done.stdout + done.stderr
        cls.variables, cls.payload = recover(cls.donor, Path(original.folder, "recovered"))

    def setUp(self):
        self.bootstrap = world.Bootstrap(
            output(self.donor, "cat", f"{HOME}/etc/user.config.full.yaml").decode(),
            output(self.donor, "cat", f"{HOME}/bin/detect_ip").decode(),
        )
        self.addCleanup(self.bootstrap.remove)

    def generate(self, **changes):
        """The package ids that the recovered file gives for the donor's parameters."""
        header = "".join(
            f"{name}=({shlex.join(value)})\n" if isinstance(value, list) else f"{name}={value}\n"
            for name, value in (self.variables | changes).items()
        )
        file = Path(self.bootstrap.folder, "dcos_generate_config.sh")
        file.write_bytes(header.encode() + WRAPPER.read_bytes() + b"#EOF#\n" + self.payload)
        # The wrapper keeps what it has extracted for as long as the payload is the same.
        for tree in file.parent.glob("dcos-genconf.*"):
            shutil.rmtree(tree)
        done = world.run("bash", file, cwd=file.parent)
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.bootstrap.package_ids()

    def test_a_new_node_gets_the_same_packages(self):
        self.assertEqual(self.generate(), self.ids)
        lan = world.Lan(self.bootstrap)
        self.addCleanup(lan.stop)
        node = lan.add(world.OTHER_AGENT)
        done = node.install("slave")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(node.run(f"{HOME}/bin/pkgpanda", "active").stdout.split(), self.ids)
        world.wait_for("the units", lambda: node.processes("standin diagnostics"))
        listing = (
            f"cd {HOME}; find packages bin/ etc/ lib/ -printf '%p %m %l\\n' "
            "-type f -exec sha256sum {} + | sort"
        )
        self.assertEqual(output(node, "sh", "-c", listing), output(self.donor, "sh", "-c", listing))

    def test_the_configuration_id_depends_on_the_build(self):
        for change in (
            {"commit": "0" * 40},
            {"bootstrap_id": "0" * 40},
            {"packages": self.variables["packages"][::-1]},
        ):
            (config,) = (name for name in self.generate(**change) if "dcos-config--" in name)
            self.assertNotIn(config, self.ids, change)

    def test_the_public_expanded_configuration_has_no_secret(self):
        full = read_json(self.donor, "etc/expanded.config.full.json")
        self.assertEqual(full.pop("exhibitor_admin_password"), SECRET)
        self.assertEqual(read_json(self.donor, "etc/expanded.config.json"), full)

    def test_pkgpanda_refuses_a_set_without_a_required_package(self):
        rest = [name for name in self.ids if not name.startswith("components--")]
        done = self.donor.run(f"{HOME}/bin/pkgpanda", "activate", *rest)
        self.assertEqual(done.returncode, 1)
        self.assertIn("requires components", done.stderr)
