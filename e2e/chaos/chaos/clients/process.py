"""A client in a process of its own, with one idempotent producer and one consumer."""

import os
import subprocess
import sys
import threading
from pathlib import Path

from .. import topics
from ..history import Ack, History, Record
from ..system import HarnessError, last_lines, now
from ..topics import Partition
from .progress import Progress

LIBRARIES = ("librdkafka", "java", "sdk")


def command(library: str, programs: Path) -> list[str]:
    if library == "sdk":
        return [str(programs / "chaos-client")]
    if library == "librdkafka":
        return [sys.executable, "-B", "-m", "chaos.clients.librdkafka"]
    installed = Path(os.environ["HEADWATER_KAFKA_CLIENTS"]) / "java"
    return [
        *("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m"),
        # The JVM's own warnings would otherwise go to standard output.
        *("-Xlog:disable", "-Xlog:all=warning:stderr"),
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
        *("-cp", f"{installed}/classes:{installed}/dependency/*", "headwater.ChaosClient"),
    ]


class ClientProcess:
    def __init__(
        self, name: str, arguments: list[str], logs: Path, history: History, progress: Progress
    ) -> None:
        self.name = name
        self.writes, self.reads = f"{name} writes", f"{name} reads"
        self._history = history
        self._progress = progress
        self._log_file = logs / f"{name}.log"
        self._sent_count = 0
        self._pending: dict[str, Partition] = {}
        self._is_stopping = False
        self._input_lock = threading.Lock()
        with self._log_file.open("w") as errors:
            self._process = subprocess.Popen(
                arguments,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                # A backtrace would displace the error from the end of the log.
                env=os.environ | {"RUST_BACKTRACE": "0"},
            )

    def send(self, partition: Partition) -> None:
        """Blocks while the client's buffer is full."""
        assert self._process.stdin
        with self._input_lock:
            self._sent_count += 1
            record_id = f"{self.name}:{self._sent_count}"
            self._history.sent[record_id] = self._pending[record_id] = partition
            prefix = f"{partition.topic} {partition.number} {record_id} ".encode()
            try:
                self._process.stdin.write(
                    prefix + topics.encode(partition.topic, record_id) + b"\n"
                )
                self._process.stdin.flush()
            except BrokenPipeError:
                # `read_events` reports the exit.
                return

    def pending(self) -> list[Partition]:
        """Returns the partition of each record that is neither acknowledged nor failed."""
        return list(self._pending.values())

    def read_events(self) -> None:
        assert self._process.stdout
        for line in self._process.stdout:
            if line.endswith(b"\n"):
                self._handle(line[:-1].decode(errors="replace"))
        status = self._process.wait()
        if not self._is_stopping:
            raise HarnessError(f"{self.name} exited with {status}: {last_lines(self._log_file)}")

    def stop(self) -> None:
        self._is_stopping = True
        self._process.kill()

    def _handle(self, line: str) -> None:
        match line.split(" "):
            case ["ack", record_id, offset]:
                known_offset = int(offset) if int(offset) >= 0 else None
                self._history.acks[record_id] = Ack(now(), known_offset)
                self._progress.record(self.writes, self._pending.pop(record_id))
            case ["failed", record_id, *message]:
                self._history.record_error(self.name, f"delivery failed: {' '.join(message)}")
                del self._pending[record_id]
            case ["read", topic, number, offset, *value]:
                partition = Partition(topic.removeprefix("default/"), int(number))
                record_id = topics.decode(partition.topic, " ".join(value).encode())
                self._history.record_read(partition, Record(int(offset), record_id), self.name)
                self._progress.record(self.reads, partition)
            case ["error", *message]:
                self._history.record_error(self.name, " ".join(message))
            case _:
                raise HarnessError(f"{self.name} printed {line[:200]!r}")
