"""Starts, paces and stops all clients."""

import threading
import time
import traceback
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import cycle
from pathlib import Path

from .. import topics
from ..checker import GROUP
from ..cluster import Cluster
from ..history import History, Logs
from ..network import CLIENTS, GRPC_PORT, KAFKA_PORT, endpoints, on_host
from ..system import HarnessError, log, now, wait_until
from ..topics import Partition, Topic
from .consumers import Consumers
from .probe import PROBES, run_probe
from .process import LIBRARIES, ClientProcess, command
from .progress import Progress

# Time for the clients to resume, to flush, or to read to the end.
CLIENT_TIMEOUT_S = 90

_TICK_S = 0.25
_RECORDS_PER_BATCH = 2
# A producer with this many pending records skips its tick.
_PENDING_MAX = 2000
_OVERLOAD_BYTES_PER_CLIENT = 48 << 20


class Workload:
    def __init__(self, cluster: Cluster, history: History) -> None:
        self.progress = Progress()
        self.consumers = Consumers(endpoints(cluster.nodes, KAFKA_PORT), history, self.progress)
        self._cluster = cluster
        self._history = history
        self._partitions = cluster.partitions(*topics.STEADY)
        self._clients: list[ClientProcess] = []
        self._forwarded: list[ClientProcess] = []
        self._writers: list[threading.Thread] = []
        self._readers: list[threading.Thread] = []
        self._stop_writing = threading.Event()
        self._stop_reading = threading.Event()
        self._paused_durability: str | None = None

    def start(self, programs: Path, logs: Path, records_per_s: int, seed: int) -> None:
        nodes = self._cluster.nodes
        for gateway, library in zip(nodes, LIBRARIES, strict=False):
            port = GRPC_PORT if library == "sdk" else KAFKA_PORT
            program = command(library, programs)
            self._start_client(library, CLIENTS, [*program, endpoints(nodes, port)], logs)
            # As with `kubectl port-forward`, it reaches one broker, which forwards its requests.
            arguments = [*program, f"127.0.0.1:{port}"]
            self._start_client(f"{library}-forwarded", gateway, arguments, logs)
            self._forwarded.append(self._clients[-1])
        for client in self._clients:
            feed = partial(self._feed, client, records_per_s / len(self._clients))
            self._writers.append(self.spawn(feed))

        probed = self._cluster.partitions(topics.PROBE)
        self.progress.expect(PROBES, probed)
        for node in nodes:
            probe = partial(run_probe, node, probed, self._history, self.progress)
            self._writers.append(self.spawn(partial(probe, self._stop_writing)))

        self.progress.expect(GROUP, self._partitions)
        member = partial(self.consumers.run_group_member, self._stop_reading)
        cold = partial(self.consumers.run_cold_reader, self._partitions, seed, self._stop_reading)
        self._readers += [self.spawn(member), self.spawn(member), self.spawn(cold)]

    def spawn(self, function: Callable[[], None]) -> threading.Thread:
        """Starts a thread whose exception fails the run."""

        def run() -> None:
            try:
                function()
            except Exception as error:
                text = str(error) if isinstance(error, HarnessError) else traceback.format_exc()
                self._history.fatal_errors.append(text)
                log(text)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def await_progress(self, timeout_s: float, only: str | None = None) -> list[str]:
        """Waits for a new success of each activity on each partition. Returns the missing ones."""
        since = now()

        def stalled() -> list[str]:
            # A fatal error already fails the run, and its client would only time out.
            return [] if self._history.fatal_errors else self.progress.stalled(since, only)

        wait_until(lambda: not stalled(), timeout_s)
        return stalled()

    def await_deliveries(self, selected: Iterable[Topic]) -> bool:
        """Waits until no record of these topics is pending. Returns False if deliveries stall."""
        names = {topic.name for topic in selected}
        previous, changed_at = 0, now()
        while count := sum(it.topic in names for each in self._clients for it in each.pending()):
            if count != previous:
                previous, changed_at = count, now()
            if now() - changed_at > CLIENT_TIMEOUT_S:
                return False
            time.sleep(_TICK_S)
        return True

    @contextmanager
    def paused(self, durability: str) -> Iterator[None]:
        """Stops the writes to topics of one durability class, and waits for the pending ones."""
        self._paused_durability = durability
        time.sleep(_TICK_S)
        if not self.await_deliveries(it for it in topics.PERMANENT if it.durability == durability):
            raise HarnessError(f"records of {durability} topics stay pending without a fault")
        yield
        self._paused_durability = None

    def allow_gap(self, durability: str) -> None:
        """Lets each partition of one durability class get one more gap in its offsets."""
        selected = (topic for topic in topics.PERMANENT if topic.durability == durability)
        self._history.gaps_allowed.update(self._cluster.partitions(*selected))

    def start_overload(self, partition: Partition) -> list[threading.Thread]:
        """Makes the forwarded clients send large records as fast as they accept them."""
        count = _OVERLOAD_BYTES_PER_CLIENT // topics.BULK.value_bytes

        def flood(client: ClientProcess) -> None:
            for _ in range(count):
                client.send(partition)

        return [self.spawn(partial(flood, client)) for client in self._forwarded]

    def stop_writing(self) -> bool:
        """Returns whether every record has been acknowledged or has failed."""
        self._stop_writing.set()
        wait_until(lambda: not any(it.is_alive() for it in self._writers), CLIENT_TIMEOUT_S)
        return self.await_deliveries(topics.PERMANENT)

    def stop_reading(self, logs: Logs) -> None:
        """First gives the consumers time to reach the ends of these logs."""
        consumers = [GROUP, *(client.name for client in self._clients)]
        ends = {partition: log[-1].offset + 1 if log else 0 for partition, log in logs.items()}

        def have_finished() -> bool:
            # A list, because `position` also registers a consumer that has read nothing.
            lags = [
                ends[partition] - self._history.position(consumer, partition)
                for consumer in consumers
                for partition in self._partitions
            ]
            return max(lags) <= 0

        wait_until(have_finished, CLIENT_TIMEOUT_S)
        self._stop_reading.set()
        for client in self._clients:
            client.stop()
        wait_until(lambda: not any(it.is_alive() for it in self._readers), CLIENT_TIMEOUT_S)

    def _start_client(self, name: str, host: int, arguments: list[str], logs: Path) -> None:
        arguments = [*on_host(host), *arguments, *(topic.name for topic in topics.STEADY)]
        client = ClientProcess(name, arguments, logs, self._history, self.progress)
        self.progress.expect(client.writes, self._partitions)
        self.progress.expect(client.reads, self._partitions)
        self._clients.append(client)
        self._readers.append(self.spawn(client.read_events))

    def _feed(self, client: ClientProcess, records_per_s: float) -> None:
        partitions, due = cycle(self._partitions), 0.0
        while not self._stop_writing.wait(_TICK_S):
            if len(client.pending()) < _PENDING_MAX:
                due += records_per_s * _TICK_S
            while due >= _RECORDS_PER_BATCH:
                due -= _RECORDS_PER_BATCH
                partition = next(partitions)
                if topics.BY_NAME[partition.topic].durability != self._paused_durability:
                    for _ in range(_RECORDS_PER_BATCH):
                        client.send(partition)
