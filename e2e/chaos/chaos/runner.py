"""One run: forms the cluster, injects faults one after another, and checks the result."""

import json
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import asdict, dataclass
from itertools import cycle
from pathlib import Path
from random import Random

from . import topics
from .batches import decode_segment
from .brokers import MEMORY_LIMIT_MIB
from .checker import Check, Violation, check_history, check_replica
from .clients.probe import PROBES
from .clients.workload import CLIENT_TIMEOUT_S, Workload
from .cluster import Cluster
from .faults import FAULTS
from .faults.episode import Episode, Fault
from .history import History, Logs, Record
from .report import EpisodeResult, Report
from .system import HarnessError, log, now

_RECOVERY_TIMEOUT_S = 60
# On a busy machine, the JVMs need minutes to start.
_START_TIMEOUT_S = 300


@dataclass(frozen=True)
class Options:
    programs: Path
    output: Path
    broker_count: int
    seed: int
    # None runs each fault once.
    seconds: int | None
    # Empty selects all faults, in random order.
    faults: list[str]
    hold_s: float
    records_per_s: int

    @property
    def data_dir(self) -> Path:
        return self.output / "data"


def schedule(options: Options) -> Iterator[Fault]:
    """Yields every selected fault before it repeats one."""
    if options.faults:
        names = cycle(options.faults) if options.seconds else options.faults
        yield from (FAULTS[name] for name in names)
        return
    random = Random(options.seed)
    yield from random.sample(list(FAULTS.values()), len(FAULTS))
    while options.seconds:
        yield from random.sample(list(FAULTS.values()), len(FAULTS))


class Runner:
    def __init__(self, options: Options) -> None:
        self._options = options
        self._history = History()
        self._report = Report(options.seed, options.broker_count, self._history)
        cli = options.programs / "headwater"
        self._cluster = Cluster(options.broker_count, cli, options.data_dir, options.output)
        self._workload = Workload(self._cluster, self._history)

    def run(self) -> Report:
        self._start()
        seconds = self._options.seconds
        deadline = now() + seconds if seconds else float("inf")
        for number, fault in enumerate(schedule(self._options)):
            # After a violation, further faults would overwrite its evidence.
            if now() >= deadline or self._report.violations or self._history.fatal_errors:
                break
            self._run_episode(fault, Random(f"{self._options.seed}/{number}"))
        self._check()
        return self._report

    def _start(self) -> None:
        options = self._options
        self._cluster.form()
        if problem := self._cluster.await_health(_RECOVERY_TIMEOUT_S):
            raise HarnessError(f"the new cluster is not healthy: {problem}")
        self._workload.spawn(self._watch_memory)
        self._workload.start(options.programs, options.output, options.records_per_s, options.seed)
        if stalled := self._workload.await_progress(_START_TIMEOUT_S):
            raise HarnessError(f"clients make no progress without faults: {stalled[:5]}")

    def _run_episode(self, fault: Fault, random: Random) -> None:
        cluster, workload = self._cluster, self._workload
        leader = cluster.quorum_leader()
        node = leader if fault.targets_quorum_leader else random.choice(cluster.nodes)
        episode = Episode(cluster, workload, random, node, self._options.hold_s)
        title = f"{fault.name}: node {node}, quorum leader on node {leader}"
        log(title)
        cluster.admin.note(f"======== {title}")
        workload.progress.take_longest_gaps()
        started = now()

        self._attempt(episode, lambda: fault.inject(episode))
        healed = now()
        cluster.heal()
        self._await_health(episode)
        recovery_s = round(now() - healed, 1)
        if not episode.violations and (stalled := workload.await_progress(CLIENT_TIMEOUT_S)):
            episode.violations.append(Violation(Check.CLIENT_STALLED, ", ".join(stalled[:5])))
        gaps = workload.progress.take_longest_gaps()
        if episode.follow_up and not episode.violations:
            self._attempt(episode, episode.follow_up)
            self._await_health(episode)
        if not episode.violations:
            # Restores leaders to a restarted broker, so that the next fault can hit one.
            cluster.admin.run("cluster", "rebalance", "--yes", "--wait", timeout_s=30)
            self._await_health(episode)
            workload.consumers.fetch_group_offsets(cluster.partitions(*topics.STEADY))

        result = EpisodeResult(fault.name, node, round(started), recovery_s, gaps.pop(PROBES), gaps)
        self._record(result, episode.violations)

    def _attempt(self, episode: Episode, step: Callable[[], None]) -> None:
        """A step that fails ends the faults, but the records are still checked."""
        try:
            step()
        except HarnessError as error:
            episode.violations.append(Violation(Check.PROCEDURE, str(error)))

    def _await_health(self, episode: Episode) -> None:
        if problem := self._cluster.await_health(_RECOVERY_TIMEOUT_S):
            episode.violations.append(Violation(Check.UNHEALTHY, problem))
            self._cluster.admin.run("cluster", "health")
            self._cluster.admin.run("cluster", "partitions")

    def _record(self, result: EpisodeResult, violations: list[Violation]) -> None:
        self._report.episodes.append(result)
        with (self._options.output / "episodes.jsonl").open("a") as file:
            file.write(json.dumps(asdict(result)) + "\n")
        slowest = max(result.gaps_s, key=lambda activity: result.gaps_s[activity])
        log(
            f"  write gap {result.write_gap_s} s, recovery {result.recovery_s} s, "
            f"longest client gap {result.gaps_s[slowest]} s ({slowest})"
        )
        for check, detail in violations:
            log(f"  FAILED {check.value}: {detail}")
            self._add(check, [f"{result.fault} at {result.started_s} s: {detail}"])

    def _check(self) -> None:
        cluster, workload, report = self._cluster, self._workload, self._report
        log("checking the history")
        cluster.heal()
        if not workload.stop_writing():
            self._add(Check.CLIENT_STALLED, ["records stay pending after the last fault"])
        logs, unfinished = workload.consumers.read_logs(cluster.partitions(*topics.PERMANENT))
        self._add(Check.LOST, (f"cannot read {partition} to its end" for partition in unfinished))
        workload.stop_reading(logs)
        workload.consumers.fetch_group_offsets(cluster.partitions(*topics.STEADY))
        report.violations += check_history(self._history, logs)
        try:
            self._check_replicas(logs)
        except HarnessError as error:
            self._add(Check.REPLICA_DIFFERS, [str(error)])
        verification = cluster.admin.run("tier", "verify", timeout_s=120)
        if verification.returncode != 0:
            self._add(Check.TIER, [(verification.stdout + verification.stderr)[-400:]])

        exits = cluster.unexpected_exits + cluster.brokers.unexpected_exits()
        self._add(Check.BROKER_FAILED, exits + cluster.brokers.panics())
        self._add(Check.CLIENT_FAILED, self._history.fatal_errors)
        if report.memory_mib_max > MEMORY_LIMIT_MIB:
            self._add(Check.MEMORY, [f"{report.memory_mib_max} of {MEMORY_LIMIT_MIB} MiB"])
        report.findings = cluster.admin.findings_seen
        report.object_count = cluster.store.object_count()

    def _check_replicas(self, logs: Logs) -> None:
        for partition, nodes in self._cluster.replica_nodes(*topics.UNTIERED).items():
            for node in nodes:
                stored = [
                    Record(offset, topics.decode(partition.topic, value))
                    for path in sorted(self._cluster.replica_dir(node, partition).glob("*.log"))
                    for offset, value in decode_segment(path.read_bytes())
                ]
                name = f"{partition} on node {node}"
                self._report.violations += check_replica(name, stored, logs[partition])

    def _add(self, check: Check, details: Iterable[str]) -> None:
        self._report.violations += [Violation(check, detail) for detail in details]

    def _watch_memory(self) -> None:
        while True:
            memory_mib = self._cluster.brokers.memory_mib()
            self._report.memory_mib_max = max(self._report.memory_mib_max, memory_mib)
            time.sleep(0.5)
