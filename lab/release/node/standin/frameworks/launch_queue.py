"""Why offers did not serve an app that lacks instances, as OfferMatchStatistics counts it."""

import time
from collections import Counter

from .driver import Json
from .service import timestamp

# NoOfferMatchReason.reasonFunnel. An offer counts only for the first reason that applies.
REASONS = (
    "UnfulfilledRole",
    "UnfulfilledConstraint",
    "NoCorrespondingReservationFound",
    "AgentMaintenance",
    "InsufficientCpus",
    "InsufficientMemory",
    "InsufficientDisk",
    "InsufficientGpus",
    "InsufficientPorts",
    "DeclinedScarceResources",
)


class OfferStatistics:
    def __init__(self) -> None:
        self.created_at = time.time()
        self._processed = 0
        self._declined: Counter[str] = Counter()
        self._last_reasons: dict[str, str] = {}  # by agent id; a used offer does not clear one
        self._times: Json = {}

    def record_used(self) -> None:
        self._processed += 1
        self._times["lastUsedOfferAt"] = timestamp(time.time())

    def record_unused(self, agent_id: str, reason: str) -> None:
        self._processed += 1
        self._declined[reason] += 1
        self._last_reasons[agent_id] = reason
        self._times["lastUnusedOfferAt"] = timestamp(time.time())

    def summary(self) -> Json:
        last = Counter(self._last_reasons.values())
        return self._times | {
            "processedOffersCount": self._processed,
            "unusedOffersCount": self._declined.total(),
            "rejectSummaryLastOffers": _funnel(last, last.total()),
            "rejectSummaryLaunchAttempt": _funnel(self._declined, self._processed),
        }


def _funnel(declined: Counter[str], processed: int) -> list[Json]:
    steps = []
    for reason in REASONS:
        steps.append({"reason": reason, "declined": declined[reason], "processed": processed})
        processed -= declined[reason]
    return steps
