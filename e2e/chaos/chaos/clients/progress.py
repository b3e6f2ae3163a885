"""The time of each client's last success on each partition."""

from collections.abc import Iterable

from ..system import now
from ..topics import Partition


class Progress:
    def __init__(self) -> None:
        self._last: dict[tuple[str, Partition], float] = {}
        self._longest_gap_s: dict[str, float] = {}

    def expect(self, activity: str, partitions: Iterable[Partition]) -> None:
        """Registers an activity, so that it counts as stalled even if it never succeeds."""
        self._longest_gap_s[activity] = 0
        self._last.update({(activity, partition): now() for partition in partitions})

    def record(self, activity: str, partition: Partition) -> None:
        if (last := self._last.get((activity, partition))) is not None:
            self._last[activity, partition] = now()
            self._longest_gap_s[activity] = max(self._longest_gap_s[activity], now() - last)

    def stalled(self, since: float, only: str | None = None) -> list[str]:
        return [
            f"{activity} {partition}"
            for (activity, partition), last in list(self._last.items())
            if last <= since and only in (None, activity)
        ]

    def take_longest_gaps(self) -> dict[str, float]:
        """Returns each activity's longest time without a success since the previous call."""
        gaps, self._longest_gap_s = self._longest_gap_s, dict.fromkeys(self._longest_gap_s, 0)
        return {activity: round(seconds, 1) for activity, seconds in gaps.items()}
