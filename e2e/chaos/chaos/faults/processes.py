"""Brokers that stop, crash or pause."""

import signal

from .episode import Episode, also_on_quorum_leader, on_any_node


def terminate(episode: Episode) -> None:
    """SIGTERM to one broker."""
    episode.cluster.brokers.kill(episode.node, number=signal.SIGTERM)
    episode.hold_available(0.3)


def kill(episode: Episode) -> None:
    """SIGKILL to one broker."""
    episode.cluster.brokers.kill(episode.node)
    episode.hold_available()


def pause(episode: Episode) -> None:
    """SIGSTOP to one broker."""
    episode.cluster.brokers.pause(episode.node)
    episode.hold_available()


def kill_two(episode: Episode) -> None:
    """SIGKILL to two brokers."""
    episode.cluster.brokers.kill(episode.node, episode.random.choice(episode.others))
    episode.hold(0.7)


def kill_all(episode: Episode) -> None:
    """SIGKILL to all brokers."""
    episode.cluster.brokers.kill(*episode.cluster.nodes)
    episode.hold(0.1)


FAULTS = also_on_quorum_leader(terminate, kill, pause) + on_any_node(kill_two, kill_all)
