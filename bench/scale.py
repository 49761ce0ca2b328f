"""What a cluster costs by its size: the first row of each case is the smallest cluster.

Nothing is made: `plan` and `status` speak with libvirt's test driver, and no network leads to the
nodes; `rehearse` simulates two runs of `up`.
"""

import functools
import math
import pathlib
import shutil
import tempfile

from measuring import DCOSFORGE, Cost, said

FIGURES = ["processor", "memory"]
SIZES = [500, 1000, 2000, 5000]
COLORS = ["#d9534f", "#4a7ab0", "#5a9a5a", "#b08a3a"]

CLUSTER = """\
version: 1
cluster: scale
hypervisors: [{hosts}]
network: {{mode: bridge, name: br0, cidr: 10.0.0.0/16}}
image: {{source: {folder}/blank.qcow2}}
dcos: {{version: 1.11.13, installer: {{source: {folder}/installer}}, genconf: {folder}/genconf}}
nodes:
"""
HOST = '{{name: h{0}, uri: "test:///default?h={0}", allow_overcommit: true}}'
CONFIG = """\
cluster_name: scale
master_discovery: static
exhibitor_storage_backend: static
oauth_enabled: 'false'
telemetry_enabled: 'false'
"""
# The exit codes that are no fault here: there are changes, and the cluster is down.
RUN = 'unshare -n "$@"; status=$?; [ $status = 0 ] || [ $status = 2 ] || [ $status = 11 ]'


def cluster(folder, size, hosts):
    """Writes the file of a cluster: a bootstrap node, five masters, and agents."""
    roles = ["bootstrap"] + 5 * ["master"] + (size - 6) * ["agent"]
    file = folder / f"{size}-{hosts}.yaml"
    listed = ", ".join(map(HOST.format, range(hosts)))
    file.write_text(CLUSTER.format(folder=folder, hosts=listed) + "".join(
        f"  - {{names: n{number}, role: {role}, "
        f"address: 10.0.{1 + number // 250}.{2 + number % 250}}}\n"
        for number, role in enumerate(roles)))
    return file


def write_keys(state: pathlib.Path) -> None:
    """dcosforge does not connect to a node whose SSH keys are missing."""
    for directory in (state, state / "scale", state / "scale/hosts"):
        directory.mkdir(mode=0o700)
    key = state / "scale/id_ed25519"
    said("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
    for number in range(max(SIZES)):
        shutil.copy(key, state / f"scale/hosts/n{number}-1")


def run(file, command, *words):
    """The cost of a command on the cluster of that file."""
    return Cost(["sh", "-c", RUN, "sh", DCOSFORGE, command, "-c", file, *words])


def chart(results):
    """SVG: the processor's milliseconds for each node by the size of the cluster.

    A cost that grows with the nodes is a level line.
    """
    def across(size):
        return 60 + 480 * math.log(size / SIZES[0]) / math.log(SIZES[-1] / SIZES[0])

    parts = ['<text x="60" y="312">the processor\'s time for each node; '
             'each line has a scale of its own</text>']
    parts += [f'<text x="{across(size):.0f}" y="285" text-anchor="middle">{size} nodes</text>'
              f'<path d="M{across(size):.0f} 20V265" stroke="#ddd"/>' for size in SIZES]
    for number, (command, costs) in enumerate(results.items()):
        each = {int(name.split()[0]): 1000 * cost["processor"] for name, cost in costs.items()}
        each = {size: cost / size for size, cost in each.items()}
        # Each line has a scale of its own: its highest point is as high as those of the others.
        points = {size: 260 - 200 * cost / max(each.values()) for size, cost in each.items()}
        color = COLORS[number]
        line = " ".join(f"{across(size):.0f},{high:.0f}" for size, high in points.items())
        parts.append(f'<polyline points="{line}" fill="none" stroke="{color}" stroke-width="2"/>')
        parts.append(f'<text x="70" y="{200 + 16 * number}" fill="{color}">{command}: '
                     f'{min(each.values()):.2f} to {max(each.values()):.2f} ms a node</text>')
    return ('<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 720 320" fill="#777" '
            'font-family="sans-serif" font-size="12">\n' + "\n".join(parts) + "\n</svg>\n")


def versions():
    """What is measured."""
    return []


def cases():
    """Gives a title and {size: function that gives its cost}."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        said("qemu-img", "create", "-f", "qcow2", folder / "blank.qcow2", "1G")
        (folder / "installer").write_text("#!/bin/sh\n#EOF#\n")
        (folder / "genconf").mkdir()
        (folder / "genconf/cluster.yaml").write_text(CONFIG)
        (folder / "genconf/ip-detect").write_text("#!/bin/sh\n")
        write_keys(folder / "state")
        state = ["--state-dir", folder / "state"]
        for title, hosts, words in [
                ("plan", 1, ["plan", *state]), ("plan, 50 hosts", 50, ["plan", *state]),
                # As text, a cluster without VMs has no row for each node.
                ("status", 1, ["status", "-o", "json", *state]), ("rehearse", 1, ["rehearse"])]:
            yield title, {
                f"{size} nodes": functools.partial(run, cluster(folder, size, hosts), *words)
                for size in SIZES}
