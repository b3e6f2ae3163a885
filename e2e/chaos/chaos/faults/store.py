"""Outages of the S3 server."""

from ..network import STORE
from .episode import Episode, on_any_node


def store_kill(episode: Episode) -> None:
    """The store crashes and refuses connections."""
    episode.cluster.store.kill()
    episode.hold_available()


def store_hang(episode: Episode) -> None:
    """The store accepts connections, and serves their requests only after the fault."""
    episode.cluster.store.pause()
    episode.hold_available(2)


def store_unreachable(episode: Episode) -> None:
    """The store receives one broker's requests, but its responses are dropped."""
    episode.cluster.network.drop(STORE, episode.node)
    episode.hold_available()


def store_hang_failover(episode: Episode) -> None:
    """A broker crashes while the store hangs, so its uploads arrive after the failover."""
    episode.cluster.store.pause()
    episode.hold(0.5)
    episode.cluster.brokers.kill(episode.node)
    episode.hold_available(0.5)


FAULTS = on_any_node(store_kill, store_hang, store_unreachable, store_hang_failover)
