"""The broker processes. A node is a broker's host; its broker id changes with a replacement."""

import os
import re
import secrets
import shlex
import signal
import subprocess
from pathlib import Path

from .disks import Disk
from .network import GRPC_PORT, INTERNAL_PORT, KAFKA_PORT, endpoints, on_host
from .store import Store
from .system import HarnessError, last_lines

# Small, so that an overload exhausts the memory for forwarded requests.
MEMORY_LIMIT_MIB = 256
BACKGROUND_SYNC_INTERVAL_S = 10

_EXIT_TIMEOUT_S = 90


class Brokers:
    def __init__(self, nodes: list[int], cli: Path, store: Store, data: Path, logs: Path) -> None:
        self.nodes = nodes
        self.disks = {node: Disk(data / f"disk{node}") for node in nodes}
        self._logs = logs
        self._processes: dict[int, subprocess.Popen[bytes]] = {}
        # The binary runs the program that its name selects.
        self._program = data / "headwater-broker"
        self._program.symlink_to(cli)
        secret_file = data / "secret"
        secret_file.write_text(secrets.token_hex(32))
        self._settings = {
            "internal.secret_file": str(secret_file),
            "limits.connections_max": "500",
            "limits.partitions_max": "500",
            "listen.kafka": f"0.0.0.0:{KAFKA_PORT}",
            # Use two shards even on a small machine, where the default would be one.
            "storage.shards": "2",
            "memory.limit_bytes": f"{MEMORY_LIMIT_MIB}MiB",
            "storage.background_sync_interval": f"{BACKGROUND_SYNC_INTERVAL_S}s",
            "storage.retention_check_interval": "2s",
            "tier.url": store.url,
            "tier.credentials_dir": str(store.credentials_dir),
            "tier.gc_grace": "1m",
            "tier.gc_interval": "1m",
        }

    def others(self, node: int) -> list[int]:
        return [other for other in self.nodes if other != node]

    def log_file(self, node: int) -> Path:
        return self._logs / f"node{node}.log"

    def start(self, node: int, *, form: bool = False) -> None:
        join = f"--set=join={endpoints(self.others(node), INTERNAL_PORT)}"
        command = [
            *self._as_machine(node),
            str(self._program),
            f"--data-dir={self.disks[node].data_dir}",
            f"--node-name=node{node}",
            f"--advertised={endpoints([node], GRPC_PORT)}",
            "--form" if form else join,
            *(f"--set={key}={value}" for key, value in self._settings.items()),
        ]
        with self.log_file(node).open("a") as output:
            self._processes[node] = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env={"PATH": os.environ["PATH"], "NO_COLOR": "1"},
            )

    def pid(self, node: int) -> int:
        return self._processes[node].pid

    def is_running(self, node: int) -> bool:
        process = self._processes.get(node)
        return process is not None and process.poll() is None

    def pause(self, *nodes: int) -> None:
        self._signal(nodes, signal.SIGSTOP)

    def resume(self, *nodes: int) -> None:
        self._signal(nodes, signal.SIGCONT)

    def kill(self, *nodes: int, number: signal.Signals = signal.SIGKILL) -> None:
        """Waits for the exit. Also accepts a broker that has already exited by itself."""
        self._signal(nodes, number)
        for node in nodes:
            if process := self._processes.pop(node, None):
                try:
                    process.wait(_EXIT_TIMEOUT_S)
                except subprocess.TimeoutExpired:
                    raise HarnessError(f"node {node} ignores {number.name}") from None

    def cut_power(self, *nodes: int) -> None:
        self.pause(*nodes)
        for node in nodes:
            self.disks[node].fail()
        self.kill(*nodes)
        for node in nodes:
            self.disks[node].reboot()

    def unexpected_exits(self) -> list[str]:
        return [
            f"node {node} exited with {process.returncode}: {last_lines(self.log_file(node))}"
            for node, process in self._processes.items()
            if process.poll() is not None
        ]

    def heal(self) -> None:
        self.resume(*self.nodes)
        for node in self.nodes:
            if not self.is_running(node):
                self.start(node)

    def memory_mib(self) -> int:
        """Returns the largest resident memory of a broker, without its program's pages."""
        largest_kib = 0
        for process in list(self._processes.values()):
            try:
                status = Path(f"/proc/{process.pid}/status").read_text()
            except OSError:
                continue
            if match := re.search(r"RssAnon:\s*(\d+)", status):
                largest_kib = max(largest_kib, int(match[1]))
        return largest_kib >> 10

    def panics(self) -> list[str]:
        return [
            f"node {node}: {line}"
            for node in self.nodes
            for line in self.log_file(node).read_text(errors="replace").splitlines()
            if "panicked" in line
        ]

    def _signal(self, nodes: tuple[int, ...], number: signal.Signals) -> None:
        for node in nodes:
            if self.is_running(node):
                self._processes[node].send_signal(number)

    def _as_machine(self, node: int) -> list[str]:
        """Returns a prefix that gives a command the node's network, boot id and only its disk."""
        other_disks = [str(self.disks[other].mount_point) for other in self.others(node)]
        boot_id = [str(self.disks[node].boot_id_file), "/proc/sys/kernel/random/boot_id"]
        script = f"umount -l {shlex.join(other_disks)} && mount --bind {shlex.join(boot_id)}"
        return [*on_host(node), "unshare", "--mount", "sh", "-c", f'{script} && exec "$@"', "sh"]
