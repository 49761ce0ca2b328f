"""The stored measurements of the `up` benchmark, and their tables in Markdown."""

import json
import os
import pathlib
import statistics
import time
from dataclasses import asdict, dataclass

from up_cases import QUESTION, STATUS, WIPE
from up_sides import BY_HAND, OURS, Timing


@dataclass
class Measurement:
    setup: dict[str, str]  # all that both sides' times depend on
    executable: str  # dcosforge's checksum
    side: str
    case: str
    seconds: float
    details: dict[str, float]
    time: float  # of its end, in seconds since 1970
    load: float  # the average of the five minutes before that


Rows = dict[str, dict[str, list[Measurement]]]  # by case and side, as many for each


@dataclass
class Store:
    """The measurements of one setup. The script's hold for any executable."""

    file: pathlib.Path
    setup: dict[str, str]
    executable: str

    def add(self, side: str, timing: Timing) -> None:
        load = os.getloadavg()[1]
        new = Measurement(self.setup, self.executable, side, *timing, time.time(), load)
        with self.file.open("a") as file:
            file.write(json.dumps(asdict(new)) + "\n")

    def find(self, side: str, case: str) -> list[Measurement]:
        """Oldest first."""
        lines = self.file.read_text().splitlines() if self.file.exists() else []
        same = [Measurement(**one) for one in map(json.loads, lines) if one["setup"] == self.setup]
        return [
            one
            for one in same
            if (one.side, one.case) == (side, case)
            and (side == BY_HAND or one.executable == self.executable)
        ]

    def rows(self, cases: list[str], sides: list[str], count: int) -> Rows:
        """The newest `count` measurements of each case that has so many on all sides."""
        found = {case: {side: self.find(side, case)[-count:] for side in sides} for case in cases}
        return {
            case: row for case, row in found.items() if all(len(m) == count for m in row.values())
        }


def markdown(head: list[str], rows: list[list[str]]) -> str:
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    return "\n".join([lines[0], "|---" + "|---:" * (len(head) - 1) + "|", *lines[1:]])


def time_table(title: str, sides: list[str], rows: Rows) -> str:
    """The median seconds of each case, and the median ratio of its pairs."""
    lines = []
    for case, row in rows.items():
        cells = [f"{statistics.median(one.seconds for one in row[side]):.0f} s" for side in sides]
        if len(sides) > 1:
            pairs = zip(row[OURS], row[BY_HAND], strict=True)
            ratios = [ours.seconds / script.seconds for ours, script in pairs]
            cells.append(f"{statistics.median(ratios):.2f}")
        lines.append([case, *cells])
    return markdown([title, *sides, *(["ratio"] if len(sides) > 1 else [])], lines)


def question_line(wipes: list[Measurement]) -> str:
    seconds = statistics.median(one.details[QUESTION] for one in wipes)
    ratio = statistics.median(one.details[QUESTION] / one.details[STATUS] for one in wipes)
    return (
        f"`wipe --rejoin` asks after {seconds:.1f} s, {ratio:.2f} times as long as `status` takes."
    )


def report(title: str, cases: list[str], sides: list[str], rows: Rows) -> str:
    parts = [time_table(title, sides, rows)]
    if missing := [case for case in cases if case not in rows]:
        parts.append(f"Not measured: {'; '.join(missing)}.")
    if len({one.executable for row in rows.values() for side in sides for one in row[side]}) > 1:
        parts.append("The script's times include some from an earlier run of the benchmark.")
    if OURS in sides and WIPE in rows:
        parts.append(question_line(rows[WIPE][OURS]))
    return "\n\n".join(parts)
