"""The tables and cases of the `up` benchmark, and how --only chooses among them."""

from dataclasses import dataclass

FIRST = "first up"
AGAIN = "up after destroy --keep-image (warm)"
START = "start after stop"
RESTART = "rolling restart of the masters"
WIPE = "wipe --rejoin (warm)"
CASES = {"first": FIRST, "warm": AGAIN, "start": START, "restart": RESTART, "wipe": WIPE}
# Measured beside WIPE, on dcosforge's side only.
STATUS, QUESTION = "status", "wipe --rejoin, until its question"


@dataclass(frozen=True)
class Table:
    """Its cases share their cluster."""

    name: str
    release: str
    cases: tuple[str, ...]
    version: str | None = None  # of DC/OS; by default the lab's


TABLES = (
    Table("small", "small", (FIRST,)),
    Table("realistic", "realistic", tuple(CASES.values())),
    Table("realistic-2.2.1", "realistic", (FIRST,), "2.2.1"),
)


def chosen(only: str) -> dict[Table, list[str]]:
    """The cases of `TABLE[:CASE,...]` by table; all of them for an empty text."""
    name, _, words = only.partition(":")
    tables = [table for table in TABLES if name in ("", table.name)]
    if not tables:
        raise SystemExit(f"--only takes one of the tables {', '.join(t.name for t in TABLES)}")
    known = [word for word, case in CASES.items() if any(case in t.cases for t in tables)]
    wanted = words.split(",") if words else known
    if not set(wanted) <= set(known):
        raise SystemExit(f"--only {name}: takes some of the cases {','.join(known)}")
    titles = [CASES[word] for word in wanted]
    found = {table: [case for case in table.cases if case in titles] for table in tables}
    return {table: cases for table, cases in found.items() if cases}
