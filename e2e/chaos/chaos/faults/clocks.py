"""Jumps of one broker's wall clock."""

import time

from .. import clock
from ..system import log, now
from .episode import Episode, also_on_quorum_leader, on_any_node

# Below and above the broker's threshold for a jump, and beyond the topics' retention of 7 days.
_JUMPS_S = (5 * 60, 2 * 3600, 30 * 86400)


def clock_forward(episode: Episode) -> None:
    """One broker's clock jumps ahead by minutes, hours and weeks, and then returns."""
    _jump(episode, sign=1)


def clock_back(episode: Episode) -> None:
    """One broker's clock jumps back by minutes, hours and weeks, and then returns."""
    _jump(episode, sign=-1)


def clock_strobe(episode: Episode) -> None:
    """One broker's clock jumps in either direction several times a second."""
    pid = episode.cluster.brokers.pid(episode.node)
    deadline = now() + episode.hold_s
    while now() < deadline:
        limit_s = episode.random.choice(_JUMPS_S)
        clock.set_offset(pid, episode.random.randint(-limit_s, limit_s))
        time.sleep(0.3)
    clock.set_offset(pid, 0)


def _jump(episode: Episode, sign: int) -> None:
    pid = episode.cluster.brokers.pid(episode.node)
    for seconds in _JUMPS_S:
        log(f"  clock offset {sign * seconds} s")
        clock.set_offset(pid, sign * seconds)
        episode.hold_available(1 / len(_JUMPS_S))
    clock.set_offset(pid, 0)


FAULTS = (
    also_on_quorum_leader(clock_forward, clock_back) + on_any_node(clock_strobe)
    if clock.IS_SUPPORTED
    else []
)
