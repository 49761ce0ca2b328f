"""Usage: python3 -m random_operator [FILE]

Makes the moves in FILE (- is standard input), or random ones. It runs in the lab of the scenario
`operator`.
"""

import contextlib
import fileinput
import os
import sys
import tempfile
import time
from pathlib import Path

from . import moves
from .chance import Draw
from .session import Session, Stopped

# A longer series would test little but refusals.
MOST_MOVES_WHILE_UNHEALTHY = 6


def play_at_random(session: Session, seed: str, limit: int) -> None:
    deadline = time.monotonic() + 60 * float(os.environ.get("LAB_MINUTES", "2"))
    number = unhealthy = 0
    while time.monotonic() < deadline:
        number += 1
        session.make(Draw(seed, number, session.situation(), limit).move())
        unhealthy = 0 if session.is_healthy else unhealthy + 1
        if unhealthy >= MOST_MOVES_WHILE_UNHEALTHY:
            session.recover()
            unhealthy = 0


def read_moves() -> list[moves.Move]:
    with fileinput.input() as file:
        lines = [line.strip() for line in file]
    try:
        return [moves.parse(line) for line in lines if line and not line.startswith("#")]
    except ValueError as error:
        sys.exit(str(error))


def main() -> int:
    script = read_moves() if sys.argv[1:] else None
    seed, limit = os.environ.get("LAB_SEED", "1"), int(os.environ["LAB_LIMIT_SECONDS"])
    logs = Path(tempfile.mkdtemp(prefix="moves-", dir=os.environ["DCOSFORGE_LAB"]))
    os.chdir(logs)
    title = f"LAB_SEED={seed}" if script is None else "fixed moves"
    print(f"{title}, DC/OS {os.environ['DCOSFORGE_LAB_VERSION']}; output in {logs}", flush=True)
    session = Session(logs, limit, keeps_going=bool(os.environ.get("LAB_KEEP_GOING")))
    try:
        with contextlib.suppress(Stopped):
            session.settle()
            if script is None:
                play_at_random(session, seed, limit)
            for move in script or []:
                session.make(move)
            session.settle()
    finally:
        played = "".join(f"{move}\n" for move in session.moves)
        (logs / "moves").write_text(played)
    if not session.violations:
        print(f"ok  {len(session.moves)} moves without a violation")
        return 0
    print(f"\nThe moves so far ({title}), also in {logs / 'moves'}:\n{played}")
    for number, violation in session.violations:
        print(f"FAIL  move {number} ({violation.check}): {violation.text}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
