"""Commands, deadlines and the progress log."""

import subprocess
import time
from collections.abc import Callable
from pathlib import Path

_STARTED = time.monotonic()
_COMMAND_TIMEOUT_S = 120


class HarnessError(Exception):
    """The test cannot continue."""


def now() -> float:
    """Returns the seconds since the start of the run."""
    return time.monotonic() - _STARTED


def log(message: str) -> None:
    print(f"{time.strftime('%H:%M:%S', time.gmtime())} {now():6.1f}  {message}", flush=True)


def execute(*arguments: object) -> None:
    command = [str(argument) for argument in arguments]
    result = subprocess.run(command, text=True, capture_output=True, timeout=_COMMAND_TIMEOUT_S)
    if result.returncode != 0:
        raise HarnessError(f"{' '.join(command)}: {result.stderr.strip()}")


def wait_until(condition: Callable[[], object], timeout_s: float, interval_s: float = 0.2) -> bool:
    """Returns whether the condition became true before the timeout."""
    deadline = now() + timeout_s
    while not condition():
        if now() >= deadline:
            return False
        time.sleep(interval_s)
    return True


def last_lines(path: Path) -> str:
    lines = path.read_text(errors="replace").splitlines()
    return " / ".join(line.strip() for line in lines[-4:])[-700:]
