"""Flipped bits and truncated files on one disk."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from random import Random

from .. import topics
from ..checker import Check, Violation
from ..system import log, wait_until
from ..topics import Partition
from .episode import Episode, Fault

_LEADERSHIP_TIMEOUT_S = 15
# Patterns within a replica's directory, and within the data directory.
_REPLICA_FILES = {"segment": "*.log", "tail": "*.log", "epochs": "epochs"}
_BROKER_FILES = {
    "journal": "journal/*",
    "marks": "marks/*",
    "metadata": "metadata/log",
    "vote": "metadata/vote",
}


def _fault(action: str, kind: str) -> Fault:
    def inject(episode: Episode) -> None:
        _damage(episode, action, kind)

    inject.__doc__ = {
        "rot": f"A bit flips in a {kind} file of a running broker.",
        "flip": f"A bit flips in a {kind} file of a crashed broker.",
        "truncate": f"A {kind} file of a crashed broker is truncated.",
    }[action]
    return Fault(f"{action}-{kind}", inject)


def _damage(episode: Episode, action: str, kind: str) -> None:
    cluster, node, random = episode.cluster, episode.node, episode.random
    replicas = cluster.replica_nodes(*topics.UNTIERED)
    partition = random.choice([each for each, nodes in replicas.items() if node in nodes])
    if kind in _REPLICA_FILES:
        directory, pattern = cluster.replica_dir(node, partition), _REPLICA_FILES[kind]
        episode.follow_up = partial(_read_from_replica, episode, partition, replicas[partition])
    else:
        directory, pattern = cluster.brokers.disks[node].data_dir, _BROKER_FILES[kind]
    if action != "rot":
        cluster.brokers.kill(node)

    paths = [path for path in sorted(directory.glob(pattern)) if path.stat().st_size]
    if kind == "tail":
        paths = paths[-1:]
    elif kind != "journal":
        paths = random.sample(paths, min(len(paths), 1))
    change: Callable[[Path, int], None] = _truncate if action == "truncate" else _flip
    for path in paths:
        position = _position(path, random, in_second_half=kind in ("journal", "tail"))
        log(f"  {action} {path.relative_to(directory)} at byte {position}")
        change(path, position)


def _position(path: Path, random: Random, in_second_half: bool) -> int:
    """Avoids the preallocated zeros, and a trailer after them."""
    used = max(len(path.read_bytes()[:-64].rstrip(b"\0")), 1)
    return random.randrange(used // 2 if in_second_half else 0, used)


def _truncate(path: Path, position: int) -> None:
    with path.open("r+b", buffering=0) as file:
        file.truncate(position)
        os.fsync(file.fileno())


def _flip(path: Path, position: int) -> None:
    with path.open("r+b", buffering=0) as file:
        (byte,) = os.pread(file.fileno(), 1, position)
        os.pwrite(file.fileno(), bytes([byte ^ 1 << position % 8]), position)
        os.fsync(file.fileno())


def _read_from_replica(episode: Episode, partition: Partition, nodes: list[int]) -> None:
    """Makes the damaged replica lead and reads it, so that it is repaired before the next fault."""
    admin, broker_ids = episode.cluster.admin, episode.cluster.broker_ids
    drained = [broker_ids[node] for node in nodes if node != episode.node]

    def is_leader() -> bool:
        placement = admin.placements().get(partition)
        return placement is not None and placement.leader == broker_ids[episode.node]

    for broker_id in drained:
        admin.require("broker", "drain", broker_id, "--yes")
    wait_until(is_leader, _LEADERSHIP_TIMEOUT_S)
    _, unfinished = episode.workload.consumers.read_logs([partition])
    if unfinished:
        episode.violations.append(Violation(Check.LOST, f"cannot read {partition} to its end"))
    for broker_id in drained:
        admin.require("broker", "undrain", broker_id, "--yes")


FAULTS = [
    _fault("rot", "segment"),
    *(_fault("flip", kind) for kind in ("segment", "epochs", "journal", "marks", "metadata")),
    *(
        _fault("truncate", kind)
        for kind in ("segment", "tail", "journal", "marks", "metadata", "vote")
    ),
]
