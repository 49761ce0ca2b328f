"""`up` and `wipe --rejoin`, beside the same work by hand as a shell script (up.sh).

In a round, each side starts on an empty hypervisor of the lab's. The output of each side,
dcosforge's journal and all measurements stay in .lab-bench-logs.
"""

import argparse
import hashlib
import json
import os
import pathlib
import pty
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from types import SimpleNamespace

from critical_path import OWN_PARTS, own_seconds
from measuring import DCOSFORGE, HERE, Cost, said

SCRIPT = HERE / "up.sh"
LOGS = HERE.parent / ".lab-bench-logs"
MEASUREMENTS = LOGS / "measurements.ndjson"
FIRST, AGAIN, WIPE = "first up", "up after destroy --keep-image (warm)", "wipe --rejoin (warm)"
CASES = {"small": [FIRST], "realistic": [FIRST, AGAIN, WIPE]}  # by release
STATUS, QUESTION = "status", "wipe --rejoin, until its question"
# Makes the warm `up` generate DC/OS anew, and changes nothing that takes time.
CHANGED_PARAMETER = "mesos_max_completed_tasks_per_framework: '500'"

Timings = Iterator[tuple[str, float]]  # a case and its seconds
Round = dict[tuple[str, str], float]  # seconds by side and case
Costs = dict[str, dict[str, list[SimpleNamespace]]]  # of all rounds, by case and side


def enter_lab(*releases: str) -> None:
    """Builds these releases and repeats this command inside the lab, unless it is there already."""
    if "DCOSFORGE_LAB_URI" in os.environ:
        return
    os.environ.setdefault("DCOSFORGE_LAB", str(HERE.parent / ".lab-bench"))
    os.environ["DCOSFORGE"] = str(DCOSFORGE)  # The lab would take a newer debug build.
    lab = HERE.parent / "lab/lab"
    subprocess.run([lab, "deps"], check=True)
    for release in releases:
        environment = os.environ | {"DCOSFORGE_LAB_RELEASE": release}
        subprocess.run([lab, "build"], check=True, env=environment)
    status = subprocess.run([lab, "run", *sys.argv], check=False).returncode
    subprocess.run([lab, "down"], check=True)
    sys.exit(status)


def new_log(name: str) -> pathlib.Path:
    LOGS.mkdir(exist_ok=True)
    return LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{name}.log"


def logged(log: pathlib.Path, *command: object) -> float:
    """Runs the command, and returns its seconds."""
    cost = Cost(["bash", "-o", "pipefail", "-c", '"$@" 2>&1 | tee -a "$0"', log, *command])
    return float(cost.wall)


def until_question(*command: object) -> float:
    """The seconds until the command asks at a terminal. The answer declines."""
    terminal, other_end = pty.openpty()
    began = time.monotonic()
    words = [str(word) for word in command]
    with subprocess.Popen(words, stdin=other_end, stdout=other_end, stderr=other_end):
        os.close(other_end)
        output = b""
        while b"Type " not in output:
            output += os.read(terminal, 4096)  # This raises an error if the command has ended.
        seconds = time.monotonic() - began
        os.write(terminal, b"no\n")
    os.close(terminal)
    return seconds


def with_parts(case: str, seconds: float, events: str) -> Timings:
    """A run of dcosforge, and the parts of its own share."""
    yield case, seconds
    for part, own in own_seconds(list(map(json.loads, events.splitlines())), seconds).items():
        yield f"{case}: {part}", own


def settle() -> None:
    """Spares a run what only the first would pay for, and the writes of the previous one."""
    if domains := said("virsh", "list", "--all", "--name").split():
        raise SystemExit(f"the lab must be empty, but has {', '.join(domains)}")
    said("virsh", "capabilities")
    said("cksum", *(os.environ[f"DCOSFORGE_LAB_{key}"] for key in ("IMAGE", "INSTALLER", "NGINX")))
    os.sync()


def by_hand(release: str) -> Timings:
    log = new_log(f"{release}-shell")
    settle()
    logged(log, SCRIPT, "keys")
    seconds = logged(log, SCRIPT, "install")
    yield FIRST, seconds
    if AGAIN in CASES[release]:
        yield AGAIN, seconds  # by hand, one starts over
    if WIPE in CASES[release]:
        os.sync()
        yield WIPE, logged(log, SCRIPT, "wipe")
    logged(log, SCRIPT, "remove")


def with_dcosforge(release: str) -> Timings:
    """Starts without keys, checksums, an uploaded image or a prepared layer of an earlier round."""
    log = new_log(f"{release}-dcosforge")
    settle()
    with tempfile.TemporaryDirectory(dir=os.environ["DCOSFORGE_LAB"]) as folder:
        state, genconf = pathlib.Path(folder, "state"), pathlib.Path(folder, "genconf")
        shutil.copytree(os.environ["DCOSFORGE_LAB_GENCONF"], genconf)
        env = ["env", f"DCOSFORGE_STATE_DIR={state}", f"DCOSFORGE_LAB_GENCONF={genconf}"]
        journal = state / "dcos-lab/journal.ndjson"

        def timed(*arguments: str) -> tuple[float, str]:
            """The seconds of a command that leaves the cluster healthy, and its events."""
            earlier = set(journal.read_text().splitlines(True)) if journal.exists() else set()
            seconds = logged(log, *env, DCOSFORGE, *arguments)
            lines = journal.read_text().splitlines(True)
            events = "".join(line for line in lines if line not in earlier)
            with log.with_suffix(".ndjson").open("a") as file:
                file.write(events)
            logged(log, *env, SCRIPT, "check")
            return seconds, events

        def warm_wipe() -> tuple[float, str]:
            for _ in range(2):
                os.sync()
                seconds, events = timed("wipe", "lxb001", "--rejoin", "--yes")
                if '"step":"' not in events:
                    raise SystemExit(f"the journal has no step of the wipe; see {log}")
                if '"step":"prepared-layer"' not in events:
                    return seconds, events
            raise SystemExit(f"the second wipe built a prepared layer, too; see {log}")

        yield from with_parts(FIRST, *timed("up"))
        if WIPE in CASES[release]:
            yield from with_parts(WIPE, *warm_wipe())
            wipe = [*env, DCOSFORGE, "wipe", "lxb001", "--rejoin"]
            yield STATUS, logged(log, *env, DCOSFORGE, "status")
            yield QUESTION, until_question(*wipe)
        if AGAIN in CASES[release]:
            logged(log, *env, DCOSFORGE, "destroy", "--keep-image", "--yes")
            with (genconf / "cluster.yaml").open("a") as file:
                file.write(f"{CHANGED_PARAMETER}\n")
            settle()
            yield from with_parts(AGAIN, *timed("up"))
        logged(log, *env, DCOSFORGE, "destroy", "--yes")


SIDES = {"shell script": by_hand, "dcosforge": with_dcosforge}


def use_release(release: str) -> None:
    os.environ["DCOSFORGE_LAB_RELEASE"] = release
    installer, cluster_file = said(SCRIPT, "paths").splitlines()[-2:]
    os.environ.update(DCOSFORGE_LAB_INSTALLER=installer, DCOSFORGE_CONFIG=cluster_file)


def checksum(path: str | pathlib.Path) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def complete_rounds(release: str, setup: dict[str, object]) -> list[Round]:
    """The rounds of MEASUREMENTS in which both sides finished every case, oldest first."""
    rounds: dict[float, Round] = {}
    for line in MEASUREMENTS.read_text().splitlines() if MEASUREMENTS.exists() else []:
        entry = json.loads(line)
        if entry["setup"] == setup:
            rounds.setdefault(entry["round"], {})[entry["side"], entry["case"]] = entry["seconds"]
    wanted = {(side, case) for side in SIDES for case in CASES[release]}
    return [one for one in rounds.values() if wanted <= one.keys()]


def run_round(release: str, setup: dict[str, object], sides: list[str]) -> Round:
    began = time.time()
    result: Round = {}
    for side in sides:
        for case, seconds in SIDES[side](release):
            result[side, case] = seconds
            entry = {"round": began, "side": side, "case": case, "seconds": seconds, "setup": setup}
            with MEASUREMENTS.open("a") as file:
                file.write(json.dumps(entry) + "\n")
            print(f"  {release}, {case}, {side}: {seconds:.1f} s", file=sys.stderr)
    return result


def versions() -> list[str]:
    return [
        f"virsh {said('virsh', '--version')}",
        f"the stand-in for DC/OS {os.environ['DCOSFORGE_LAB_VERSION']}",
        f"{os.environ['DCOSFORGE_LAB_NODES']} nodes",
    ]


def table(title: str, cases: list[str], sides: list[str], rounds: list[Round]) -> str:
    """Markdown: the median seconds of each case, and the ratios of its pairs."""
    columns = [*sides, "ratio", "of each pair"] if len(sides) > 1 else sides
    lines = [f"| {title} | {' | '.join(columns)} |", "|---" + "|---:" * len(columns) + "|"]
    for case in cases:
        cells = [f"{statistics.median(one[side, case] for one in rounds):.0f} s" for side in sides]
        if len(sides) > 1:
            ratios = [one[sides[1], case] / one[sides[0], case] for one in rounds]
            cells += [f"{statistics.median(ratios):.2f}", ", ".join(f"{r:.2f}" for r in ratios)]
        lines.append(f"| {case} | {' | '.join(cells)} |")
    return "\n".join(lines)


def share_table(cases: list[str], rounds: list[Round]) -> str:
    """Markdown: the median seconds of the critical path in which no node works."""
    lines = [f"| own share | {' | '.join(OWN_PARTS)} | of the run |"]
    lines.append("|---" + "|---:" * (len(OWN_PARTS) + 1) + "|")
    for case in cases:
        parts = [[one["dcosforge", f"{case}: {part}"] for part in OWN_PARTS] for one in rounds]
        cells = [f"{statistics.median(part):.1f} s" for part in zip(*parts, strict=True)]
        totals = [one["dcosforge", case] for one in rounds]
        share = statistics.median(
            sum(own) / total for own, total in zip(parts, totals, strict=True)
        )
        lines.append(f"| {case} | {' | '.join(cells)} | {share:.0%} |")
    return "\n".join(lines)


def question_line(rounds: list[Round]) -> str:
    seconds = statistics.median(one["dcosforge", QUESTION] for one in rounds)
    ratio = statistics.median(
        one["dcosforge", QUESTION] / one["dcosforge", STATUS] for one in rounds
    )
    return (
        f"`wipe --rejoin` asks after {seconds:.1f} s, {ratio:.2f} times as long as `status` takes."
    )


def measure(options: argparse.Namespace) -> Iterator[tuple[str, str, Costs]]:
    """The name, table and costs of each release. A release's cases share their cluster."""
    releases = [release for release in CASES if options.only in release]
    if not releases:
        raise SystemExit(f"--only takes {' or '.join(CASES)}")
    os.environ.setdefault("DCOSFORGE_LAB_NODES", "native")
    enter_lab(*releases)
    kind, size = os.environ["DCOSFORGE_LAB_NODES"], os.environ["DCOSFORGE_LAB_SIZE"]
    nodes = 1 + sum(int(os.environ[f"DCOSFORGE_LAB_{role}"]) for role in ("MASTERS", "AGENTS"))
    sides = [side for side in SIDES if (options.side or "") in side]
    count = 1 if options.side else options.rounds
    for release in releases:
        use_release(release)
        setup = {
            "release": release,
            "nodes": nodes,
            "kind": kind,
            "executable": checksum(DCOSFORGE),
            "installer": checksum(os.environ["DCOSFORGE_LAB_INSTALLER"]),
        }
        rounds = complete_rounds(release, setup)[-count:] if options.resume else []
        for number in range(len(rounds), count):
            print(f"{release} release, round {number + 1} of {count}", file=sys.stderr)
            rounds.append(run_round(release, setup, sides[::-1] if number % 2 else sides))
        costs = {
            case: {side: [SimpleNamespace(wall=r[side, case]) for r in rounds] for side in sides}
            for case in CASES[release]
        }
        title = f"{nodes} {kind} nodes, {release} release"
        parts = [table(title, CASES[release], sides, rounds)]
        if "dcosforge" in sides:
            parts.append(share_table(CASES[release], rounds))
            parts += [question_line(rounds)] if WIPE in CASES[release] else []
        unusual = [word for word in (size, kind) if word not in ("seven", "native")]
        yield "-".join(["up", release, *unusual]), "\n\n".join(parts), costs
