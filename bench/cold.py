"""From a power cut to a healthy cluster. Run it inside the lab, on a cluster that is up."""

import functools
import os
import sys
from collections.abc import Callable, Iterator

from measuring import DCOSFORGE, Cost, said

FIGURES = ["wall"]
BY_HAND = 'for name; do virsh start "$name" & done; wait; exec "$0" wait --timeout 20m'


def after_power_cut(command: list[object], domains: list[str]) -> Cost:
    said(DCOSFORGE, "exec", "--all", "--", "sync")
    for name in domains:
        said("virsh", "destroy", name)
    return Cost(command)


def versions() -> list[str]:
    """What is compared."""
    return [f"virsh {said('virsh', '--version')}"]


def cases() -> Iterator[tuple[str, dict[str, Callable[[], Cost]]]]:
    """Gives a title and {way: function that gives its cost}."""
    if "DCOSFORGE_LAB_URI" not in os.environ:
        sys.exit("after `make up`, run: lab/lab run bench/run cold")
    domains = said("virsh", "list", "--name").split()
    ways: dict[str, list[object]] = {
        "virsh start, then wait": ["sh", "-c", BY_HAND, DCOSFORGE, *domains],
        "dcosforge up": [DCOSFORGE, "up"],
    }
    yield (
        f"{len(domains)} nodes",
        {
            name: functools.partial(after_power_cut, command, domains)
            for name, command in ways.items()
        },
    )
