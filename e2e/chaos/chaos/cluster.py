"""The system under test: network, store, brokers and topics."""

from pathlib import Path

from . import topics
from .admin import Admin
from .brokers import Brokers
from .network import Network
from .store import Store
from .system import HarnessError, last_lines, now, wait_until
from .topics import Partition, Topic

_JOIN_TIMEOUT_S = 90


class Cluster:
    def __init__(self, size: int, cli: Path, data: Path, logs: Path) -> None:
        self.nodes = list(range(1, size + 1))
        # Every broker leads one partition of each topic.
        self.partition_count = size
        self.network = Network(self.nodes)
        self.store = Store(data / "store", logs / "store.log")
        self.brokers = Brokers(self.nodes, cli, self.store, data, logs)
        self.admin = Admin(cli, self.nodes, logs / "admin.log")
        self.broker_ids: dict[int, int] = {}
        self.unexpected_exits: list[str] = []
        self._topic_ids: dict[str, str] = {}

    def form(self) -> None:
        for node in self.nodes:
            self.brokers.start(node, form=node == 1)
            self._await_registration(node, via=[1])
        for topic in topics.PERMANENT:
            self.admin.require(*self.creation_command(topic))

    def creation_command(self, topic: Topic) -> list[str]:
        partitions = f"--partitions={self.partition_count}"
        return ["topic", "create", topic.name, "--if-not-exists", partitions, *topic.flags()]

    def partitions(self, *selected: Topic) -> list[Partition]:
        return [each for topic in selected for each in topic.partitions(self.partition_count)]

    def heal(self) -> None:
        self.network.heal()
        self.store.heal()
        self.unexpected_exits += self.brokers.unexpected_exits()
        self.brokers.heal()

    def await_health(self, timeout_s: float) -> str | None:
        """Returns the problem that remains at the timeout, if any."""
        deadline = now() + timeout_s
        problem = None

        def is_decided() -> bool:
            nonlocal problem
            exits = self.brokers.unexpected_exits()
            problem = exits[0] if exits else self.admin.health_problem()
            return bool(exits) or problem is None

        wait_until(is_decided, timeout_s, interval_s=1)
        if problem is None and now() > deadline:
            return f"healthy only {now() - deadline:.0f} s after the timeout"
        return problem

    def quorum_leader(self) -> int:
        nodes = {broker_id: node for node, broker_id in self.broker_ids.items()}
        leader = None

        def is_known() -> bool:
            nonlocal leader
            leader = nodes.get(self.admin.query("quorum", "status").get("leader", -1))
            return leader is not None

        wait_until(is_known, _JOIN_TIMEOUT_S)
        if leader is None:
            raise HarnessError("the quorum has no leader")
        return leader

    def replica_nodes(self, *selected: Topic) -> dict[Partition, list[int]]:
        placements = self.admin.placements()
        if not placements:
            raise HarnessError("cannot list the partitions")
        return {
            partition: [
                node
                for node, broker_id in self.broker_ids.items()
                if broker_id in placements[partition].replicas
            ]
            for partition in self.partitions(*selected)
        }

    def replica_dir(self, node: int, partition: Partition) -> Path:
        if partition.topic not in self._topic_ids:
            description = self.admin.query("topic", "describe", partition.topic)
            if not description:
                raise HarnessError(f"cannot describe {partition.topic}")
            self._topic_ids[partition.topic] = description["topic"]["topic_id"]
        topic_dir = self.brokers.disks[node].data_dir / "topics" / self._topic_ids[partition.topic]
        return topic_dir / str(partition.number)

    def replace(self, node: int) -> None:
        """Wipes the node's disk, and follows the steps of docs/operations/replace-broker.md."""
        others = self.brokers.others(node)
        command = ("broker", "replace", self.broker_ids[node], "--yes")
        self.brokers.kill(node)
        self.brokers.disks[node].wipe()
        wait_until(lambda: node not in self.admin.live_brokers(others), _JOIN_TIMEOUT_S, 1)
        # Its exit status says that steps remain.
        self.admin.run(*command, via=others, timeout_s=30)
        self.brokers.start(node)
        self._await_registration(node, via=others)
        self.admin.require(*command, "--wait", via=others)

    def _await_registration(self, node: int, via: list[int]) -> None:
        previous = self.broker_ids.get(node, 0)

        def is_registered() -> bool:
            self.broker_ids[node] = self.admin.live_brokers(via).get(node, previous)
            return self.broker_ids[node] != previous

        wait_until(
            lambda: not self.brokers.is_running(node) or is_registered(), _JOIN_TIMEOUT_S, 0.5
        )
        if self.broker_ids.get(node, previous) == previous:
            output = last_lines(self.brokers.log_file(node))
            raise HarnessError(f"node {node} does not join: {output}")
