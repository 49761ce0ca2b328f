"""`up` from nothing to healthy, beside the installation by hand as a shell script (up.sh).

Both start on an empty hypervisor of the lab's. The output of each run, and dcosforge's journal,
stay in .lab-bench-logs.
"""

import os
import pathlib
import shutil
import tempfile
import time
from collections.abc import Callable, Iterator

from machines import enter_lab
from measuring import DCOSFORGE, HERE, Cost, said

FIGURES = ["wall"]
SCRIPT = HERE / "up.sh"
LOGS = HERE.parent / ".lab-bench-logs"


def new_log(name: str) -> pathlib.Path:
    LOGS.mkdir(exist_ok=True)
    return LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}.log"


def logged(log: pathlib.Path, *command: object) -> Cost:
    return Cost(["bash", "-o", "pipefail", "-c", '"$@" 2>&1 | tee -a "$0"', log, *command])


def settle() -> None:
    """Spares a run what only the first would pay for, and the writes of the previous one."""
    if domains := said("virsh", "list", "--all", "--name").split():
        raise SystemExit(f"the lab must be empty, but has {', '.join(domains)}")
    said("virsh", "capabilities")
    said("cksum", *(os.environ[f"DCOSFORGE_LAB_{key}"] for key in ("IMAGE", "INSTALLER", "NGINX")))
    os.sync()


def by_hand() -> Cost:
    log = new_log("shell")
    settle()
    logged(log, SCRIPT, "keys")
    cost = logged(log, SCRIPT, "install")
    logged(log, SCRIPT, "remove")
    return cost


def with_dcosforge() -> Cost:
    """Without keys, checksums, an uploaded image or a prepared layer of an earlier run."""
    log = new_log("dcosforge")
    settle()
    with tempfile.TemporaryDirectory(dir=os.environ["DCOSFORGE_LAB"]) as state:
        os.environ["DCOSFORGE_STATE_DIR"] = state
        cost = logged(log, DCOSFORGE, "up")
        shutil.copy(f"{state}/dcos-lab/journal.ndjson", log.with_suffix(".ndjson"))
        logged(log, SCRIPT, "check")
        logged(log, DCOSFORGE, "destroy", "--yes")
    return cost


def versions() -> list[str]:
    return [
        f"virsh {said('virsh', '--version')}",
        f"the stand-in for DC/OS {os.environ['DCOSFORGE_LAB_VERSION']}",
        os.environ["DCOSFORGE_LAB_ACCELERATOR"],
    ]


def cases() -> Iterator[tuple[str, dict[str, Callable[[], Cost]]]]:
    enter_lab()
    nodes = 1 + sum(int(os.environ[f"DCOSFORGE_LAB_{role}"]) for role in ("MASTERS", "AGENTS"))
    yield f"{nodes} nodes", {"shell script": by_hand, "dcosforge": with_dcosforge}
