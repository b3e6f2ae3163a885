"""Partitions and packet loss."""

import time
from itertools import combinations

from ..network import CLIENTS, INTERNAL_PORT, STORE
from ..system import now
from .episode import Episode, also_on_quorum_leader, on_any_node

_TO_INTERNAL_PORT = f"tcp dport {INTERNAL_PORT}"


def isolate(episode: Episode) -> None:
    """One broker reaches no other host."""
    episode.cluster.network.partition(episode.node, [*episode.others, STORE])
    episode.cluster.network.drop(CLIENTS, episode.node)
    episode.hold_available()


def split(episode: Episode) -> None:
    """One broker reaches clients and the store, but no other broker."""
    episode.cluster.network.partition(episode.node, episode.others)
    episode.hold_available()


def split_long(episode: Episode) -> None:
    """The same for four times as long, so that TCP backs off and voters are replaced."""
    episode.cluster.network.partition(episode.node, episode.others)
    episode.hold_available(4)


def split_minority(episode: Episode) -> None:
    """The largest minority is separated from the other brokers."""
    others = episode.random.sample(episode.others, len(episode.others))
    companions = len(episode.cluster.nodes) // 2 - 1
    for node in (episode.node, *others[:companions]):
        episode.cluster.network.partition(node, others[companions:])
    episode.hold()


def split_all(episode: Episode) -> None:
    """No broker reaches another."""
    for node, other in combinations(episode.cluster.nodes, 2):
        episode.cluster.network.partition(node, [other])
    episode.hold(0.7)


def reset(episode: Episode) -> None:
    """Connections between one broker and the others are reset."""
    network = episode.cluster.network
    network.partition(episode.node, episode.others, "ip protocol tcp", "reject with tcp reset")
    episode.hold_available()


def one_way(episode: Episode) -> None:
    """One broker's packets reach the others, but theirs are dropped."""
    for other in episode.others:
        episode.cluster.network.drop(other, episode.node)
    episode.hold_available()


def no_inbound(episode: Episode) -> None:
    """One broker can connect to the others, but they cannot connect to it."""
    for other in episode.others:
        episode.cluster.network.drop(other, episode.node, _TO_INTERNAL_PORT)
    episode.hold_available()


def no_outbound(episode: Episode) -> None:
    """One broker cannot connect to the others, but they can connect to it."""
    for other in episode.others:
        episode.cluster.network.drop(episode.node, other, _TO_INTERNAL_PORT)
    episode.hold_available()


def cut_link(episode: Episode) -> None:
    """Two brokers reach all brokers but each other."""
    episode.cluster.network.partition(episode.node, [episode.random.choice(episode.others)])
    episode.hold_available()


def lossy(episode: Episode) -> None:
    """30% of the packets between one broker and the others are dropped."""
    episode.cluster.network.partition(episode.node, episode.others, "numgen random mod 100 lt 30")
    episode.hold_available()


def mtu(episode: Episode) -> None:
    """One broker's large packets to the others are dropped."""
    for other in episode.others:
        episode.cluster.network.drop(episode.node, other, "meta length gt 1400")
    episode.hold_available()


def flap(episode: Episode) -> None:
    """One broker's links to the others fail and recover every few seconds."""
    deadline = now() + episode.hold_s
    while now() < deadline:
        episode.cluster.network.partition(episode.node, episode.others)
        time.sleep(episode.random.uniform(1, 4.5))
        episode.cluster.network.heal()
        time.sleep(episode.random.uniform(0.3, 2))


FAULTS = [
    *also_on_quorum_leader(isolate, split, split_minority, one_way, no_inbound, no_outbound),
    *also_on_quorum_leader(cut_link, mtu, flap),
    *on_any_node(split_long, split_all, reset, lossy),
]
