"""A cluster's installation and restarts, beside the same work by hand as a shell script (up.sh).

This file runs the rounds in the lab. The output of each side, dcosforge's journal and all
measurements stay in .lab-bench-logs.
"""

import argparse
import hashlib
import os
import pathlib
import subprocess
import sys
from collections.abc import Iterable, Iterator
from types import SimpleNamespace

from measuring import DCOSFORGE, HERE, said
from up_cases import Table, chosen
from up_results import Store, report
from up_sides import LOGS, SCRIPT, SIDES

LAB = HERE.parent / "lab"
Costs = dict[str, dict[str, list[SimpleNamespace]]]  # of all rounds, by case and side


def variables(table: Table, lab_version: str) -> dict[str, str]:
    version = table.version or lab_version
    return {"DCOSFORGE_LAB_RELEASE": table.release, "DCOSFORGE_LAB_VERSION": version}


def enter_lab(tables: Iterable[Table]) -> None:
    """Builds their releases and repeats this command inside the lab, unless it is there already."""
    if "DCOSFORGE_LAB_URI" in os.environ:
        return
    os.environ.setdefault("DCOSFORGE_LAB", str(HERE.parent / ".lab-bench"))
    os.environ["DCOSFORGE"] = str(DCOSFORGE)  # The lab would take a newer debug build.
    subprocess.run([LAB / "lab", "deps"], check=True)
    for table in tables:
        environment = os.environ | variables(table, os.environ.get("DCOSFORGE_LAB_VERSION", ""))
        subprocess.run([LAB / "lab", "build"], check=True, env=environment)
    status = subprocess.run([LAB / "lab", "run", *sys.argv], check=False).returncode
    subprocess.run([LAB / "lab", "down"], check=True)
    sys.exit(status)


def checksum(path: str | pathlib.Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def use_release(table: Table, lab_version: str) -> None:
    os.environ.update(variables(table, lab_version))
    installer, cluster_file = said(SCRIPT, "paths").splitlines()[-2:]
    os.environ.update(DCOSFORGE_LAB_INSTALLER=installer, DCOSFORGE_CONFIG=cluster_file)


def current_store() -> Store:
    # The image's path holds the hash of its sources.
    setup = {key.lower(): os.environ[f"DCOSFORGE_LAB_{key}"] for key in ("SIZE", "NODES", "IMAGE")}
    files: dict[str, str | pathlib.Path] = {
        "installer": os.environ["DCOSFORGE_LAB_INSTALLER"],
        "script": SCRIPT,
        "guide": LAB / "lib/by-hand.sh",
    }
    setup |= {name: checksum(path) for name, path in files.items()}
    return Store(LOGS / "measurements.ndjson", setup, checksum(DCOSFORGE))


def run_side(table: Table, side: str, cases: list[str], store: Store) -> None:
    for timing in SIDES[side](table.name, cases):
        case, seconds, _ = timing
        if case in table.cases:
            store.add(side, timing)
            print(f"  {table.name}, {case}, {side}: {seconds:.1f} s", file=sys.stderr)


def run_rounds(
    table: Table, cases: list[str], sides: list[str], count: int, resumes: bool, store: Store
) -> None:
    for number in range(count):
        print(f"{table.name}, round {number + 1} of {count}", file=sys.stderr)
        for side in sides[::-1] if number % 2 else sides:
            due = [case for case in cases if not resumes or len(store.find(side, case)) <= number]
            if due:
                run_side(table, side, due, store)


def versions() -> list[str]:
    return [
        f"virsh {said('virsh', '--version')}",
        f"the stand-in for DC/OS {os.environ['DCOSFORGE_LAB_VERSION']}",
        f"{os.environ['DCOSFORGE_LAB_NODES']} nodes",
    ]


def measure(options: argparse.Namespace) -> Iterator[tuple[str, str, Costs]]:
    """The name, text and costs of each chosen table, with the stored rows of its other cases."""
    work = chosen(options.only)
    os.environ.setdefault("DCOSFORGE_LAB_NODES", "native")
    os.environ["DCOSFORGE_LAB_OPEN"] = "0"
    enter_lab(work)
    kind, size = os.environ["DCOSFORGE_LAB_NODES"], os.environ["DCOSFORGE_LAB_SIZE"]
    lab_version = os.environ["DCOSFORGE_LAB_VERSION"]
    nodes = 1 + sum(int(os.environ[f"DCOSFORGE_LAB_{role}"]) for role in ("MASTERS", "AGENTS"))
    sides = [side for side in SIDES if (options.side or "") in side]
    count = 1 if options.side else options.rounds
    for table, cases in work.items():
        use_release(table, lab_version)
        store = current_store()
        run_rounds(table, cases, sides, count, options.resume, store)
        rows = store.rows(list(table.cases), sides, count)
        costs = {
            case: {side: [SimpleNamespace(wall=one.seconds) for one in row[side]] for side in sides}
            for case, row in rows.items()
        }
        title = f"{nodes} {kind} nodes, {table.release} release"
        title += f", DC/OS {table.version}" if table.version else ""
        unusual = [word for word in (size, kind) if word not in ("seven", "native")]
        name = "-".join(["up", table.name, *unusual])
        yield name, report(title, list(table.cases), sides, rows), costs
