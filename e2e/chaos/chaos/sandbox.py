"""Runs the test as process 1 of new process, network and mount namespaces.

No packet can leave them. When that process ends, the kernel removes every other process, link,
mount and loop device of the run.
"""

import ctypes
import os
import signal
import sys
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import FrameType
from typing import NoReturn

from .system import HarnessError, execute, log

# From <sched.h> and <sys/prctl.h>.
_CLONE_NEWNS = 0x0002_0000
_CLONE_NEWPID = 0x2000_0000
_CLONE_NEWNET = 0x4000_0000
_PR_SET_PDEATHSIG = 1

_SIGNALS = (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM)
_NICENESS = -5
_EXIT_ERROR = 2
_EXIT_INTERRUPTED = 130
_libc = ctypes.CDLL(None, use_errno=True)


def run_isolated(test: Callable[[], int], timeout_s: int) -> int:
    """Returns the test's exit status, after all of its processes have ended."""
    _unshare(_CLONE_NEWPID)
    # Process 1 discards the signals that arrive before it has a handler, unless they are blocked.
    signal.pthread_sigmask(signal.SIG_BLOCK, _SIGNALS)
    child = os.fork()
    if child == 0:
        _run_as_init(test)

    def stop_child(number: int, _frame: FrameType | None) -> None:
        if number == signal.SIGALRM:
            log(f"the run has exceeded its limit of {timeout_s} s")
        os.kill(child, signal.SIGTERM)

    for number in (*_SIGNALS, signal.SIGALRM):
        signal.signal(number, stop_child)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _SIGNALS)
    signal.alarm(timeout_s)
    _, status = os.waitpid(child, 0)
    for number in (*_SIGNALS, signal.SIGALRM):
        signal.signal(number, signal.SIG_IGN)
    return os.WEXITSTATUS(status) if os.WIFEXITED(status) else _EXIT_ERROR


def _run_as_init(test: Callable[[], int]) -> NoReturn:
    status = _EXIT_ERROR
    try:
        for number in _SIGNALS:
            signal.signal(number, _interrupt)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, _SIGNALS)
        # Not SIGKILL: a frozen file system must be thawed, or its writers can never exit.
        _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGTERM)
        # Leaves the terminal's process group, so that Ctrl-C cannot hit the command that thaws.
        os.setsid()
        _unshare(_CLONE_NEWNET | _CLONE_NEWNS)
        execute("mount", "--make-rprivate", "/")
        execute("mount", "-t", "proc", "proc", "/proc")
        # For the names of the network namespaces.
        execute("mount", "-t", "tmpfs", "tmpfs", "/run")
        _raise_priority()
        status = test()
    except KeyboardInterrupt:
        status = _EXIT_INTERRUPTED
    except HarnessError as error:
        print(f"error: {error}", file=sys.stderr)
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(status)


def _raise_priority() -> None:
    """Keeps other load on the machine from acting as a further fault, where that is permitted."""
    with suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, 0, _NICENESS)
        # With autogroups, only the niceness of our new session counts against other sessions.
        Path("/proc/self/autogroup").write_text(str(_NICENESS))


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    for number in _SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def _unshare(flags: int) -> None:
    if _libc.unshare(flags) != 0:
        raise HarnessError(f"cannot create namespaces: {os.strerror(ctypes.get_errno())}")
