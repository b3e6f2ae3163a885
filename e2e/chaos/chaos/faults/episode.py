"""The definition of a fault, and the context in which it runs once."""

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random

from ..checker import Check, Violation
from ..clients.probe import PROBES
from ..clients.workload import Workload
from ..cluster import Cluster

_FAILOVER_TIMEOUT_S = 60


@dataclass
class Episode:
    cluster: Cluster
    workload: Workload
    random: Random
    # The target of the fault.
    node: int
    hold_s: float
    violations: list[Violation] = field(default_factory=list)
    # Runs when the cluster has been healed and is healthy again.
    follow_up: Callable[[], None] | None = None

    @property
    def others(self) -> list[int]:
        return self.cluster.brokers.others(self.node)

    def hold(self, share: float = 1) -> None:
        """Keeps a fault during which writes may stop."""
        time.sleep(self.hold_s * share)

    def hold_available(self, share: float = 1) -> None:
        """Keeps a fault that the cluster must tolerate, until every partition accepts writes."""
        self.hold(share)
        if stalled := self.workload.await_progress(_FAILOVER_TIMEOUT_S, only=PROBES):
            self.violations.append(Violation(Check.UNAVAILABLE, ", ".join(stalled)))
        # Logs the operator's view of the fault.
        self.cluster.admin.run("cluster", "health", via=self.others, timeout_s=3)


@dataclass(frozen=True)
class Fault:
    """The runner heals the network, the store and the brokers after `inject` returns."""

    name: str
    inject: Callable[[Episode], None]
    targets_quorum_leader: bool = False

    @property
    def description(self) -> str:
        return (self.inject.__doc__ or "").partition("\n")[0]


def on_any_node(*functions: Callable[[Episode], None]) -> list[Fault]:
    return [Fault(function.__name__.replace("_", "-"), function) for function in functions]


def also_on_quorum_leader(*functions: Callable[[Episode], None]) -> list[Fault]:
    faults = on_any_node(*functions)
    return faults + [Fault(f"{fault.name}-leader", fault.inject, True) for fault in faults]
