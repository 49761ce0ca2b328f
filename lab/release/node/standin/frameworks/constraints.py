"""Marathon's placement constraints on hostnames and attributes (Constraints.scala)."""

import re
from collections.abc import Sequence
from typing import NamedTuple

from .service import invalid


class Placement(NamedTuple):
    host: str
    attributes: dict[str, str]

    def value_of(self, field: str) -> str | None:
        return self.host if field in ("hostname", "@hostname") else self.attributes.get(field)


def validate(constraint: object) -> None:
    match constraint:
        case ["@region" | "@zone", operator, *_] if operator != "UNLIKE":
            raise invalid("/constraints", "the stand-in has no fault domains")
        case [str(), "UNIQUE" | "CLUSTER"] | [str(), "CLUSTER" | "IS", str()]:
            pass
        case [str(), "MAX_PER", str(limit)] if limit.isdecimal():
            pass
        case [str(), "LIKE" | "UNLIKE", str(pattern)]:
            try:
                re.compile(pattern)
            except re.error as error:
                raise invalid("/constraints", str(error)) from None
        case _:
            supported = "UNIQUE, CLUSTER, IS, MAX_PER, LIKE and UNLIKE"
            raise invalid("/constraints", f"the stand-in supports {supported}")


def is_met(constraint: Sequence[str], offered: Placement, placed: list[Placement]) -> bool:
    field, operator, operand, *_ = *constraint, ""
    value, taken = offered.value_of(field), [one.value_of(field) for one in placed]
    if value is None:
        return operator == "UNLIKE"
    match operator:
        case "UNIQUE":
            return value not in taken
        case "MAX_PER":
            return taken.count(value) < int(operand)
        case "LIKE" | "UNLIKE":
            return bool(re.fullmatch(operand, value)) == (operator == "LIKE")
        case "CLUSTER" if not operand:
            return not taken or taken[0] == value
    return value == operand
