"""When a scheduler may revive or suppress offers: Marathon's min_revive_offers_interval.

Up to 1.7, ReviveOffersActor spaces out only the revivals. In 1.8, ReviveOffersStreamLogic throttles
both calls. From 1.9 on, its RateLimiterFlow throttles every change of any instance instead, and
lets two pass after a quiet time.
"""

SECONDS = 5
SECONDS_IN_1_8 = 30


class Revival:
    def __init__(self, marathon: tuple[int, ...], has_real_timing: bool) -> None:
        self._marathon = marathon
        self._seconds = SECONDS_IN_1_8 if marathon == (1, 8) and has_real_timing else SECONDS
        self._opens_at = 0.0
        self._demand: list[str] | None = None
        self._is_due = False
        self.changes = 0  # of instances, which have not passed yet

    @property
    def deadline(self) -> float | None:
        return self._opens_at if self.changes else None

    def repeat(self) -> None:
        self._demand = None

    def call(self, demand: list[str], now: float) -> str | None:
        """The call that is to be sent now, if any."""
        if demand != self._demand:
            self._demand, self._is_due, self.changes = demand, True, max(self.changes, 1)
        if self._marathon < (1, 9):
            self.changes = int(self._is_due and (bool(demand) or self._marathon == (1, 8)))
        while self.changes and now >= self._opens_at:
            since = now if self._marathon < (1, 9) else self._opens_at
            self._opens_at, self.changes = max(now, since + self._seconds), self.changes - 1
        self.changes = min(self.changes, 1)  # the buffer holds only the latest
        if self.changes or not self._is_due:
            return None
        self._is_due = False
        return "REVIVE" if demand else "SUPPRESS"
