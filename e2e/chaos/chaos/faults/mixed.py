"""Faults that overlap, alone or with admin commands."""

import threading
import time
from random import Random

from ..checker import check_recreated
from ..clients.probe import Connection
from ..network import INTERNAL_PORT
from ..system import now
from ..topics import MOVING, RECREATED, REPLICATION_FACTOR
from .episode import Episode, on_any_node

_STEPS = ("kill", "restart", "pause", "split", "split", "cut", "block", "store", *["heal"] * 4)


def mixed(episode: Episode) -> None:
    """Crashes, pauses, partitions and store outages overlap, with no time to recover."""
    cluster, random = episode.cluster, episode.random
    deadline = now() + episode.hold_s * 3
    while now() < deadline:
        node, other = random.sample(cluster.nodes, 2)
        step = random.choice(_STEPS)
        cluster.admin.note(f"{step}: node {node}, other node {other}")
        match step:
            case "kill":
                cluster.brokers.kill(node)
            case "restart":
                cluster.brokers.kill(node)
                cluster.brokers.start(node)
            case "pause":
                cluster.brokers.pause(node)
            case "split":
                cluster.network.partition(node, cluster.brokers.others(node))
            case "cut":
                cluster.network.partition(node, [other])
            case "block":
                cluster.network.drop(other, node, f"tcp dport {INTERNAL_PORT}")
            case "store":
                cluster.store.kill()
            case "heal":
                cluster.heal()
        time.sleep(random.uniform(0.3, 5))


def mixed_admin(episode: Episode) -> None:
    """The same during moves, drains, changes of the replication factor and topic deletions."""
    operator, stop = _Operator(episode), threading.Event()
    thread = episode.workload.spawn(lambda: operator.run(stop))
    mixed(episode)
    stop.set()

    def follow_up() -> None:
        thread.join()
        operator.finish()

    episode.follow_up = follow_up


class _Operator:
    """Issues random admin commands, any of which may fail or time out."""

    def __init__(self, episode: Episode) -> None:
        self._episode = episode
        self._cluster = episode.cluster
        self._random = Random(episode.random.random())
        self._factor = REPLICATION_FACTOR
        self._acknowledged: set[str] = set()
        self._deleted: set[str] = set()

    def run(self, stop: threading.Event) -> None:
        steps = [self._move, self._move, self._change_factor, self._drain, self._recreate]
        steps.append(lambda: self._attempt("cluster", "rebalance"))
        while not stop.wait(0.7):
            self._random.choice(steps)()

    def finish(self) -> None:
        admin = self._cluster.admin
        for broker_id in self._cluster.broker_ids.values():
            admin.require("broker", "undrain", broker_id, "--yes")
        factor = f"--replication-factor={REPLICATION_FACTOR}"
        admin.require("topic", "edit", MOVING.name, factor, "--yes")
        admin.require(*self._cluster.creation_command(RECREATED))
        logs, _ = self._episode.workload.consumers.read_logs(self._cluster.partitions(RECREATED))
        self._episode.violations += check_recreated(self._deleted, logs)

    def _attempt(self, *arguments: object) -> bool:
        return self._cluster.admin.run(*arguments, "--yes", timeout_s=3).returncode == 0

    def _move(self) -> bool:
        brokers = self._random.sample(list(self._cluster.broker_ids.values()), self._factor)
        number = self._random.randrange(self._cluster.partition_count)
        target = ",".join(map(str, brokers))
        return self._attempt("cluster", "move", MOVING.name, number, f"--to={target}")

    def _change_factor(self) -> bool:
        self._factor = self._random.randint(2, len(self._cluster.nodes))
        return self._attempt("topic", "edit", MOVING.name, f"--replication-factor={self._factor}")

    def _drain(self) -> bool:
        broker_id = self._random.choice(list(self._cluster.broker_ids.values()))
        return self._attempt("broker", self._random.choice(["drain", "undrain"]), broker_id)

    def _recreate(self) -> bool:
        if self._attempt("topic", "delete", RECREATED.name):
            self._deleted |= self._acknowledged
        command = self._cluster.creation_command(RECREATED)
        if self._cluster.admin.run(*command, timeout_s=3).returncode != 0:
            return False
        # Three records fill a segment of partition 0, which is then uploaded.
        partition = self._cluster.partitions(RECREATED)[0]
        for node in self._cluster.nodes:
            connection = Connection(node)
            for _ in range(3):
                record_id = f"operator:{self._random.getrandbits(48)}"
                if connection.produce(partition, record_id) is None:
                    break
                self._acknowledged.add(record_id)
            connection.close()
        return True


FAULTS = on_any_node(mixed, mixed_admin)
