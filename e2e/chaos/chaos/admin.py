"""The `headwater` command line, as an operator uses it."""

import json
import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .network import GRPC_PORT, address, endpoints
from .system import HarnessError, now, wait_until
from .topics import Partition

_RETRY_TIMEOUT_S = 60
# Warnings that mean that the cluster has not recovered yet. Others may stay until a restart.
_DEGRADED = {
    "BROKER_FENCED",
    "BROKER_IMPAIRED",
    "BROKER_UNREACHABLE",
    "REPLICAS_BEHIND",
    "TIER_UNAVAILABLE",
}


@dataclass(frozen=True)
class Placement:
    """A partition's brokers, as ids."""

    leader: int | None
    replicas: list[int]
    in_sync: list[int]


class Admin:
    def __init__(self, program: Path, nodes: list[int], log_file: Path) -> None:
        self.findings_seen: set[str] = set()
        self._program = program
        self._nodes = nodes
        self._log_file = log_file

    def run(
        self, *arguments: object, via: Sequence[int] = (), timeout_s: int = 10
    ) -> subprocess.CompletedProcess[str]:
        """Runs a command once, through the given nodes or all, and logs it unless it is a query."""
        words = [str(argument) for argument in arguments]
        options = [f"--endpoint={endpoints(via or self._nodes, GRPC_PORT)}"]
        command = [str(self._program), *options, f"--timeout={timeout_s}s", *words]
        started = now()
        try:
            result = subprocess.run(
                command,
                text=True,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=timeout_s * 3 + 5,
                env={"HOME": str(self._log_file.parent)},
            )
        except subprocess.TimeoutExpired:
            result = subprocess.CompletedProcess(command, -1, "", "the command did not end\n")
        if "--output=json" not in words:
            outcome = f"exit {result.returncode} after {now() - started:.1f} s"
            self.note(f"$ headwater {' '.join(words)} ({outcome})\n{result.stdout}{result.stderr}")
        return result

    def require(self, *arguments: object, via: Sequence[int] = ()) -> None:
        """Repeats a command until it succeeds."""
        if not wait_until(
            lambda: self.run(*arguments, via=via, timeout_s=30).returncode == 0, _RETRY_TIMEOUT_S, 1
        ):
            raise HarnessError(f"{arguments} keeps failing; see {self._log_file}")

    def note(self, text: str) -> None:
        with self._log_file.open("a") as file:
            file.write(f"{time.strftime('%H:%M:%S', time.gmtime())} {text.rstrip()}\n")

    def query(self, *arguments: object, via: Sequence[int] = ()) -> dict[str, Any]:
        """Returns an empty result if the command fails."""
        output = self.run(*arguments, "--output=json", via=via, timeout_s=5).stdout
        return dict(json.loads(output)) if output.startswith("{") else {}

    def live_brokers(self, via: Sequence[int] = ()) -> dict[int, int]:
        """Returns the id of each node's newest live broker."""
        brokers = self.query("cluster", "brokers", via=via).get("brokers", [])
        return {
            node: broker["broker_id"]
            for broker in sorted(brokers, key=lambda broker: broker["broker_id"])
            for node in self._nodes
            if broker["state"] == "live" and broker["address"] == f"{address(node)}:{GRPC_PORT}"
        }

    def placements(self, via: Sequence[int] = ()) -> dict[Partition, Placement]:
        return {
            Partition(row["topic"].removeprefix("default/"), row["partition"]): Placement(
                row.get("leader"), row["replicas"], row["in_sync_replicas"]
            )
            for row in self.query("cluster", "partitions", via=via).get("partitions", [])
        }

    def health_problem(self) -> str | None:
        """Returns None if every broker reports a healthy cluster with all replicas in sync."""
        for node in self._nodes:
            if problem := self._health_problem_at(node):
                return f"node {node}: {problem}"
        if moving := self.query("cluster", "partitions", "--moving").get("partitions"):
            return f"still moving: {moving[0]}"
        return None

    def _health_problem_at(self, node: int) -> str | None:
        health = self.query("cluster", "health", via=[node])
        if not health:
            return "no response"
        self.findings_seen.update(finding["reason"] for finding in health["findings"])
        for finding in health["findings"]:
            if finding["severity"] == "critical" or finding["reason"] in _DEGRADED:
                return f"{finding['reason']}: {finding['message']}"
        if not health["healthy"]:
            return f"the status is {health['status']}"
        placements = self.placements(via=[node])
        for partition, placement in placements.items():
            is_led = placement.leader in placement.replicas
            if not is_led or set(placement.in_sync) != set(placement.replicas):
                return f"{partition}: {placement}"
        return None if placements else "no partitions"
