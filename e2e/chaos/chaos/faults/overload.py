"""Forwarding under more load than the brokers have memory for."""

import threading
import time

from ..checker import Check, Violation
from ..clients.workload import CLIENT_TIMEOUT_S
from ..system import wait_until
from ..topics import BULK
from .episode import Episode, on_any_node


def overload(episode: Episode) -> None:
    """Clients that reach one broker each send large records at full speed."""
    _await_completion(episode, episode.workload.start_overload())


def overload_pause(episode: Episode) -> None:
    """The same while a broker pauses, so that unacknowledged batches fill the leaders' memory."""
    episode.cluster.brokers.pause(episode.node)
    senders = episode.workload.start_overload()
    episode.hold(0.3)
    episode.cluster.heal()
    _await_completion(episode, senders)


def overload_kill(episode: Episode) -> None:
    """The same while a broker crashes, with forwarded batches in flight."""
    senders = episode.workload.start_overload()
    time.sleep(episode.random.uniform(0.3, 1.5))
    episode.cluster.brokers.kill(episode.node)
    episode.hold(0.3)
    episode.cluster.heal()
    _await_completion(episode, senders)


def _await_completion(episode: Episode, senders: list[threading.Thread]) -> None:
    is_sent = wait_until(lambda: not any(it.is_alive() for it in senders), CLIENT_TIMEOUT_S)
    if not (is_sent and episode.workload.await_deliveries([BULK])):
        episode.violations.append(Violation(Check.CLIENT_STALLED, "forwarded records stay pending"))


FAULTS = on_any_node(overload, overload_pause, overload_kill)
