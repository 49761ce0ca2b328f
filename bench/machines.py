"""Seven machines defined and started, on a libvirtd of the lab's.

Each machine gets a disk over one blank image, which stops it at once, and a seed for cloud-init.
"""

import functools
import os
import pathlib
import subprocess
import sys
import tempfile

from measuring import DCOSFORGE, HERE, Cost, install, said

FIGURES = ["wall"]
PACKAGES = ["virtinst", "cloud-image-utils"]

CLUSTER = """\
version: 1
cluster: bench
hypervisor: {{uri: "{uri}", accelerator: "{accelerator}"}}
network: {{mode: isolated, cidr: 10.1.1.0/24}}
image: {{source: {folder}/blank.qcow2}}
dcos: {{version: 1.11.13, installer: {{source: "{installer}"}}, genconf: "{genconf}"}}
parallel: {{preparations: 7}}
sizes: {{default: {{memory: 256MiB, vcpus: 1, disk: 8GiB}}}}
"""
NETWORK = "<network><name>bench</name><ip address='10.1.2.1' netmask='255.255.255.0'/></network>"
DOMAIN = """\
<domain type='qemu'>
  <name>{name}</name><memory unit='MiB'>256</memory><vcpu>1</vcpu>
  <os><type machine='q35'>hvm</type></os><features><acpi/></features>
  <devices>
    <disk type='file'><driver name='qemu' type='qcow2'/><source file='{folder}/{name}.qcow2'/>
      <target dev='vda' bus='virtio'/></disk>
    <disk type='file'><source file='{folder}/{name}.iso'/><target dev='vdb' bus='virtio'/></disk>
    <interface type='network'><source network='bench'/><model type='virtio'/></interface>
    <console type='pty'/>
  </devices>
</domain>
"""
DISK = "qemu-img create -q -f qcow2 -F qcow2 -b blank.qcow2 $0.qcow2 8G"
WITH_VIRSH = f"{DISK} && cloud-localds $0.iso user-data && virsh define $0.xml && virsh start $0"
WITH_VIRT_INSTALL = f"""{DISK} && virt-install --name $0 --memory 256 --vcpus 1 --virt-type qemu \
  --osinfo linux2022 --import --disk $0.qcow2 --cloud-init user-data=user-data \
  --network network=bench --graphics none --noautoconsole"""


def enter_lab(*releases):
    """Runs this again in the lab's network, unless it is there already; builds these releases."""
    if "DCOSFORGE_LAB_URI" in os.environ:
        return
    os.environ.setdefault("DCOSFORGE_LAB", str(HERE.parent / ".lab-bench"))
    os.environ.setdefault("DCOSFORGE_LAB_NODES", "kvm emulated")
    os.environ["DCOSFORGE"] = str(DCOSFORGE)  # The lab would take a newer debug build.
    lab = HERE.parent / "lab/lab"
    subprocess.run([lab, "deps"], check=True)
    for choice in [{"DCOSFORGE_LAB_RELEASE": release} for release in releases] or [{}]:
        subprocess.run([lab, "build"], check=True, env=os.environ | choice)
    status = subprocess.run([lab, "run", *sys.argv]).returncode
    subprocess.run([lab, "down"], check=True)
    sys.exit(status)


def seven(folder, script):
    """The cost of a script on each of seven names, all at once; what it made is removed again."""
    names = [f"m{number}" for number in range(7)]
    (folder / "names").write_text("\n".join(names))
    cost = Cost(["xargs", "-a", "names", "-P7", "-I{}", "sh", "-c", script, "{}"], cwd=folder)
    running = said("virsh", "list", "--name").split()
    assert sorted(running) == names, f"{running} run"
    for name in names:
        said("virsh", "destroy", name)
        said("virsh", "undefine", name)
    return cost


def with_dcosforge(folder):
    """The same by `up`, which is ended as soon as the seventh machine has started."""
    place = ["-c", folder / "cluster.yaml", "--state-dir", folder / "state"]
    up = [DCOSFORGE, "up", *place, "--until", "machines", "--no-prepared-layer", "-o", "json"]
    cost = Cost(up, until=(7, '"outcome":"changed","schema":1,"step":"machine"'))
    running = said("virsh", "list", "--name").split()
    assert len(running) == 7, f"{running} run"
    said(DCOSFORGE, "destroy", *place, "--yes", "--keep-image")
    return cost


def versions():
    """What is compared."""
    return [f"{name} {said(name, '--version')}" for name in ("virsh", "virt-install")]


def cases():
    """Gives a title and {way: function that gives its cost}."""
    install(PACKAGES)
    enter_lab()
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        said("qemu-img", "create", "-f", "qcow2", folder / "blank.qcow2", "1G")
        (folder / "user-data").write_text("#cloud-config\n")
        (folder / "network.xml").write_text(NETWORK)
        (folder / "cluster.yaml").write_text(CLUSTER.format(folder=folder, **{
            key: os.environ[f"DCOSFORGE_LAB_{key.upper()}"]
            for key in ("uri", "accelerator", "installer", "genconf")}))
        for number in range(7):
            (folder / f"m{number}.xml").write_text(DOMAIN.format(name=f"m{number}", folder=folder))
        said("virsh", "net-create", folder / "network.xml")
        # Else each virt-install would define it, and they would collide.
        said("virsh", "pool-create-as", "disks", "dir", "--target", folder)
        # virt-install puts its seeds there.
        said("virsh", "pool-create-as", "boot", "dir", "--build",
             "--target", "/var/lib/libvirt/boot")
        yield "seven machines", {
            "dcosforge": functools.partial(with_dcosforge, folder),
            "virsh in a shell": functools.partial(seven, folder, WITH_VIRSH),
            "virt-install": functools.partial(seven, folder, WITH_VIRT_INSTALL)}
