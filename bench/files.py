"""`validate` and `plan` of seven nodes, where nothing has been made yet.

Neither Debian nor PyPI has Terraform, so it takes part only where it is installed. Its provider for
libvirt comes from its own registry: here the nodes are `terraform_data`, which Terraform has built
in, so that it has less to do than for machines.
"""

import functools
import pathlib
import shutil
import tempfile

from measuring import DCOSFORGE, Cost, said

FIGURES = ["wall"]

TERRAFORM = """\
resource "terraform_data" "node" {
  for_each = toset(["lxcm02", "lxzk01", "lxzk02", "lxzk03", "lxb001", "lxb002", "lxb003"])
  input    = { name = each.key, memory = 8192, vcpus = 2, disk = 40 }
}
"""


def versions():
    """What is compared."""
    if not shutil.which("terraform"):
        return ["Terraform is not installed"]
    return [line for line in said("terraform", "-version").split("\n") if "Terraform v" in line]


def cases():
    """Gives titles and {program: function that gives its cost}."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        file = folder / "dcosforge.yaml"
        said(DCOSFORGE, "init", "-c", file)
        # libvirt's own driver for tests, which is a part of the client.
        file.write_text(file.read_text().replace(
            "uri: qemu:///system", "allow_overcommit: true\n  uri: test:///default"))
        (folder / "images").mkdir()
        (folder / "images/node.qcow2").write_bytes(b"QFI\xfb\0\0\0\3" + bytes(500))
        (folder / "dcos_generate_config.sh").write_text("#!/bin/bash\n#EOF#\n")
        (folder / "main.tf").write_text(TERRAFORM)
        if shutil.which("terraform"):
            said("terraform", f"-chdir={folder}", "init")
        for verb in "validate", "plan":
            forge = [DCOSFORGE, verb, "-c", file]
            if verb == "plan":
                # Its exit status 2 says that there is something to do.
                forge = ["sh", "-c", '"$@"; [ $? = 2 ]', "sh", *forge,
                         "--state-dir", folder / "state"]
            contenders = {"dcosforge": functools.partial(Cost, forge)}
            if shutil.which("terraform"):
                contenders["Terraform"] = functools.partial(
                    Cost, ["terraform", f"-chdir={folder}", verb])
            yield verb, contenders
