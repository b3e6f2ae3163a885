"""Power loss, and disks that fail, fill up, are lost or are restored."""

import time

from ..brokers import BACKGROUND_SYNC_INTERVAL_S
from .episode import Episode, also_on_quorum_leader, on_any_node

# Time for a background sync to finish once it is due.
_SYNC_MARGIN_S = 5


def power(episode: Episode) -> None:
    """One broker loses power, and restarts at once or after its failover."""
    episode.cluster.brokers.cut_power(episode.node)
    if episode.random.random() < 0.5:
        episode.hold_available(0.3)


def power_two(episode: Episode) -> None:
    """Two brokers lose power."""
    episode.cluster.brokers.cut_power(episode.node, episode.random.choice(episode.others))
    episode.hold(episode.random.choice([0, 0.4]))


def power_one_kill_others(episode: Episode) -> None:
    """One broker loses power at the moment when all others crash."""
    brokers = episode.cluster.brokers
    brokers.pause(*brokers.nodes)
    brokers.cut_power(episode.node)
    brokers.kill(*episode.others)


def power_all(episode: Episode) -> None:
    """All brokers lose power.

    With durability `replicated`, the records of the last sync interval may be lost. So the
    producers of those topics pause for that long before the cut, and all records must survive. The
    brokers cannot know that nothing is lost, so they still skip a range of offsets (a gap).
    """
    episode.workload.allow_gap("replicated")
    with episode.workload.paused("replicated"):
        time.sleep(BACKGROUND_SYNC_INTERVAL_S + _SYNC_MARGIN_S)
        episode.cluster.brokers.cut_power(*episode.cluster.nodes)


def disk_error(episode: Episode) -> None:
    """Every call to one disk fails, so its broker stops."""
    brokers = episode.cluster.brokers
    brokers.disks[episode.node].fail()
    episode.hold_available(0.6)
    brokers.kill(episode.node)
    brokers.disks[episode.node].reboot()


def disk_hang(episode: Episode) -> None:
    """Writes to one disk block."""
    with episode.cluster.brokers.disks[episode.node].frozen():
        episode.hold_available()


def disk_low(episode: Episode) -> None:
    """One disk has less free space than the broker's low water mark."""
    with episode.cluster.brokers.disks[episode.node].filled(free_bytes=30 << 20):
        episode.hold_available()


def disk_full(episode: Episode) -> None:
    """Another program takes every byte of one disk."""
    with episode.cluster.brokers.disks[episode.node].filled(free_bytes=0):
        episode.hold_available()


def wipe(episode: Episode) -> None:
    """One disk is lost, and its broker is replaced."""
    episode.cluster.replace(episode.node)


def wipe_restart(episode: Episode) -> None:
    """The same, but a supervisor first restarts the broker on the empty disk."""
    brokers = episode.cluster.brokers
    brokers.kill(episode.node)
    brokers.disks[episode.node].wipe()
    brokers.start(episode.node)
    episode.hold_available(0.5)
    episode.cluster.replace(episode.node)


def restore(episode: Episode) -> None:
    """One disk is restored from a snapshot, which may predate a restart of its broker."""
    brokers, node = episode.cluster.brokers, episode.node
    brokers.pause(node)
    # A write that has begun continues after SIGSTOP.
    with brokers.disks[node].frozen():
        brokers.disks[node].take_snapshot()
    brokers.resume(node)
    if episode.random.random() < 0.5:
        brokers.kill(node)
        brokers.start(node)
    episode.hold_available(0.7)
    brokers.kill(node)
    brokers.disks[node].restore_snapshot()


FAULTS = [
    *also_on_quorum_leader(power, disk_hang, disk_full, wipe, restore),
    *on_any_node(power_two, power_one_kill_others, power_all, disk_error, disk_low, wipe_restart),
]
