"""What the Python clients share: the words they are started with, and their lines."""

import json
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

# Leaves room for a record of 1 MiB.
REQUEST_BYTES_MAX = 2 << 20
# The pause between automatic commits.
COMMIT_INTERVAL_MS = 200


class Given(NamedTuple):
    """A record as it comes in."""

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


def given() -> Iterator[Given]:
    """Reads records from standard input."""
    for line in sys.stdin:
        yield Given(**json.loads(line))


def show(**line: Any) -> None:
    """Prints a line of JSON."""
    # One write, for lines may come from several threads.
    sys.stdout.write(json.dumps(line) + "\n")
    sys.stdout.flush()


def text(value: bytes | None) -> str | None:
    """Text, or nothing."""
    return None if value is None else value.decode()


def run(
    *,
    produce: Callable[[str, str, str], None],
    read: Callable[[str, str, int, int], None],
    group: Callable[[str, str, int, str], None],
    follow: Callable[[str, str, str], None],
    admin: Callable[[str, str], None] | None = None,
    transact: Callable[[str, str], None] | None = None,
) -> None:
    """Does the step that the program was started for: BOOTSTRAP STEP TOPIC ..."""
    bootstrap, step, topic, *more = sys.argv[1:]
    match step, more:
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
        case "transact", [] if transact:
            try:
                transact(bootstrap, topic)
            except Exception as error:
                show(error=repr(error))
        case _:
            sys.exit(f"no such step: {step}")
