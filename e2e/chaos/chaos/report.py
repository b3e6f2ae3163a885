"""The results of a run, as text."""

from collections import Counter
from dataclasses import dataclass, field

from . import topics
from .checker import Check, Violation
from .history import History

_DETAILS_PER_CHECK = 5
_ERRORS_SHOWN = 15


@dataclass(frozen=True)
class EpisodeResult:
    fault: str
    node: int
    started_s: float
    # From the end of the fault until the cluster was healthy.
    recovery_s: float
    # The longest time in which a partition accepted no write on any broker.
    write_gap_s: float
    # The same for each client.
    gaps_s: dict[str, float]


@dataclass
class Report:
    seed: int
    broker_count: int
    history: History
    episodes: list[EpisodeResult] = field(default_factory=list)
    violations: list[Violation] = field(default_factory=list)
    findings: set[str] = field(default_factory=set)
    memory_mib_max: int = 0
    object_count: int = 0

    def render(self) -> str:
        sections = [
            self._faults(),
            self._records(),
            self._errors(),
            self._checks(),
            self._summary(),
        ]
        return "\n\n".join("\n".join(lines) for lines in sections if lines)

    def _faults(self) -> list[str]:
        lines = [f"{'FAULT':<24} {'RUNS':>5} {'WRITE GAP':>10} {'RECOVERY':>10}"]
        for fault in sorted({episode.fault for episode in self.episodes}):
            runs = [episode for episode in self.episodes if episode.fault == fault]
            gap, recovery = max(it.write_gap_s for it in runs), max(it.recovery_s for it in runs)
            lines.append(f"{fault:<24} {len(runs):>5} {gap:>8.1f} s {recovery:>8.1f} s")
        return lines

    def _records(self) -> list[str]:
        counts: Counter[tuple[str, str]] = Counter()
        for record_id in self.history.acks:
            producer = record_id.rpartition(":")[0].rstrip("0123456789")
            counts[producer, topics.BY_NAME[self.history.sent[record_id].topic].durability] += 1
        lines = [f"{'ACKNOWLEDGED TO':<24} {'FSYNC':>10} {'REPLICATED':>10}"]
        for name in sorted({producer for producer, _ in counts}):
            lines.append(f"{name:<24} {counts[name, 'fsync']:>10} {counts[name, 'replicated']:>10}")
        return lines

    def _errors(self) -> list[str]:
        errors = self.history.errors.most_common(_ERRORS_SHOWN)
        lines = [f"{count:>6} {error}" for error, count in errors]
        findings = [f"Findings during recovery: {', '.join(sorted(self.findings)) or 'none'}"]
        return findings + (["Client errors, which faults may cause:", *lines] if lines else [])

    def _checks(self) -> list[str]:
        lines = []
        for check in Check:
            details = [
                violation.detail for violation in self.violations if violation.check == check
            ]
            if details:
                lines.append(f"FAILED {check.value} ({len(details)} violations)")
                lines += [f"         {detail}" for detail in details[:_DETAILS_PER_CHECK]]
            else:
                lines.append(f"ok     {check.value}")
        return lines

    def _summary(self) -> list[str]:
        counts = Counter(violation.check for violation in self.violations)
        history = self.history
        commits = sum(map(len, history.commits.values()))
        slowest = max((episode.recovery_s for episode in self.episodes), default=0)
        return [
            f"{'FAILED' if self.violations else 'passed'}: seed {self.seed}, "
            f"{self.broker_count} brokers, {len(self.episodes)} faults, "
            f"slowest recovery {slowest:.1f} s, peak memory {self.memory_mib_max} MiB",
            f"{len(history.acks)} records acknowledged, {counts[Check.LOST]} lost, "
            f"{counts[Check.DUPLICATED]} duplicated, {counts[Check.REORDERED]} reordered",
            f"{history.read_count} records read, {commits} offsets committed, "
            f"{self.object_count} objects in the tier",
        ]
