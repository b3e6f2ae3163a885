"""Command-line parsing and JSON input and output, shared by the Python clients."""

import json
import os
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

# Large enough for a record of 1 MiB.
REQUEST_BYTES_MAX = 2 << 20
COMMIT_INTERVAL_MS = 200
RACK = os.environ.get("CLIENT_RACK", "")
ISOLATION_LEVEL = os.environ.get("ISOLATION_LEVEL", "read_uncommitted")
TIMEOUTS: dict[str, Any] = json.loads(os.environ.get("CLIENT_TIMEOUTS", "{}"))


class InputRecord(NamedTuple):
    """A record to produce, read from standard input."""

    partition: int
    timestamp: int | None
    key: str
    value: str | None
    headers: dict[str, str]

    def key_bytes(self) -> bytes:
        return self.key.encode()

    def value_bytes(self) -> bytes | None:
        return None if self.value is None else self.value.encode()

    def header_list(self) -> list[tuple[str, bytes]]:
        return [(name, value.encode()) for name, value in self.headers.items()]


def input_records() -> Iterator[InputRecord]:
    """Reads records from standard input."""
    for line in sys.stdin:
        yield InputRecord(**json.loads(line))


def print_json(**line: Any) -> None:
    """Prints a line of JSON."""
    # A single write, because several threads may print.
    sys.stdout.write(json.dumps(line) + "\n")
    sys.stdout.flush()


def text(value: bytes | None) -> str | None:
    """Decodes UTF-8, and preserves None."""
    return None if value is None else value.decode()


class Transactions(NamedTuple):
    """The commands of the step `transact`."""

    begin: Callable[[], object]
    send: Callable[[bytes], object]
    commit: Callable[[], object]
    abort: Callable[[], object]
    add_offset: Callable[[int], object] | None = None

    def run_commands(self) -> None:
        """Runs commands from standard input."""
        for line in sys.stdin:
            command, *args = line.split()
            match command:
                case "begin":
                    self.begin()
                case "send":
                    for key in args:
                        self.send(key.encode())
                case "offset" if self.add_offset:
                    self.add_offset(int(args[0]))
                case "commit":
                    self.commit()
                case "abort":
                    self.abort()
                case _:
                    sys.exit(f"unknown command: {command}")
            print_json(done=command)


def run(
    *,
    produce: Callable[[str, str, str], None],
    read: Callable[[str, str, int, int], None],
    group: Callable[[str, str, int, str], None],
    follow: Callable[[str, str, str], None],
    admin: Callable[[str, str], None] | None = None,
    transact: Callable[[str, str, str], None] | None = None,
) -> None:
    """Runs the step given on the command line: BOOTSTRAP STEP TOPIC ..."""
    bootstrap, step, topic, *args = sys.argv[1:]
    match step, args:
        case "produce", [codec]:
            produce(bootstrap, topic, codec)
        case "read", [count, since]:
            read(bootstrap, topic, int(count), int(since))
        case "group", [count, name]:
            group(bootstrap, topic, int(count), name)
        case "follow", [name]:
            follow(bootstrap, topic, name)
        case "admin", [] if admin:
            admin(bootstrap, topic)
        case "transact", [] | [_] if transact:
            try:
                transact(bootstrap, topic, args[0] if args else "")
            except Exception as error:
                print_json(error=repr(error))
        case _:
            sys.exit(f"unknown step: {step}")
