"""Forwarding under high load."""

import threading
import time

from ..checker import Check, Violation
from ..topics import BULK
from .episode import Episode, on_any_node


def overload(episode: Episode) -> None:
    """Clients that reach one broker each send large records to one partition at full speed."""
    _await_completion(episode, _start(episode))


def overload_pause(episode: Episode) -> None:
    """The same while one of its replicas pauses, so that unacknowledged batches accumulate."""
    senders = _start(episode)
    episode.cluster.brokers.pause(episode.node)
    episode.hold(0.5)
    episode.cluster.heal()
    _await_completion(episode, senders)


def overload_kill(episode: Episode) -> None:
    """The same while one of its replicas crashes, with forwarded batches in flight."""
    senders = _start(episode)
    time.sleep(episode.random.uniform(0.3, 1.5))
    episode.cluster.brokers.kill(episode.node)
    episode.hold(0.3)
    episode.cluster.heal()
    _await_completion(episode, senders)


def _start(episode: Episode) -> list[threading.Thread]:
    replicas = episode.cluster.replica_nodes(BULK)
    candidates = [partition for partition, nodes in replicas.items() if episode.node in nodes]
    return episode.workload.start_overload(episode.random.choice(candidates or list(replicas)))


def _await_completion(episode: Episode, senders: list[threading.Thread]) -> None:
    is_sending = True
    while is_sending:
        is_sending = any(sender.is_alive() for sender in senders)
        if not episode.workload.await_deliveries([BULK]):
            episode.violations.append(Violation(Check.CLIENT_STALLED, "forwarding has stalled"))
            return


FAULTS = on_any_node(overload, overload_pause, overload_kill)
