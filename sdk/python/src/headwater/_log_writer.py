"""A thread that writes the log lines of the SDK's event loop.

`logging` takes locks. A signal handler can interrupt an application thread that holds such a lock, and then call
`close`, which waits for the event loop. If the loop called `logging` itself, the two would deadlock.
"""

import logging
import queue
import threading
import traceback
from typing import NamedTuple

logger = logging.getLogger("headwater")

_WAIT = 1.0
_BACKLOG_MAX = 1000


class _Line(NamedTuple):
    level: int
    text: str
    error: BaseException | None
    written: threading.Event


class LogWriter(threading.Thread):
    def __init__(self) -> None:
        super().__init__(name="headwater-log", daemon=True)
        self._lines: queue.SimpleQueue[_Line | None] = queue.SimpleQueue()
        self._latest_written = threading.Event()
        self._latest_written.set()
        # Only the event loop changes `_dropped_count`, and only this thread changes `_reported_dropped_count`. So they
        # need no lock.
        self._dropped_count = 0
        self._reported_dropped_count = 0
        self.start()

    def write(self, level: int, text: str, error: BaseException | None) -> None:
        """Queues a line, and waits briefly until it is written.

        The application thus sees the line before the failure that the line explains. An earlier line that is still
        unwritten shows that a log handler is blocked. This method then does not wait.
        """
        if self._lines.qsize() >= _BACKLOG_MAX:
            self._dropped_count += 1
            return
        is_stuck = not self._latest_written.is_set()
        self._latest_written = threading.Event()
        self._lines.put(_Line(level, text, error, self._latest_written))
        if not is_stuck:
            self.wait()

    def wait(self) -> None:
        """Gives the queued lines a moment to be written."""
        self._latest_written.wait(_WAIT)

    def stop(self) -> None:
        self._lines.put(None)

    def run(self) -> None:
        while self._write_next():
            pass

    def _write_next(self) -> bool:
        line = self._lines.get()
        if line is None:
            return False
        try:
            logger.log(line.level, "%s", line.text, exc_info=line.error)
            if count := self._dropped_count - self._reported_dropped_count:
                self._reported_dropped_count += count
                logger.error("%d log lines were dropped, because a log handler was blocked", count)
        except Exception:  # The application's filter or handler has failed.
            traceback.print_exc()
        line.written.set()
        return True
