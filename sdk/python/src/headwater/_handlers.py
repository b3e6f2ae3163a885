"""Calls of the application's handlers and hooks. A function whose body would never run is an error."""

import inspect
from collections.abc import Callable

from headwater._errors import invalid_setting

_GENERATOR = "the handler is a generator, so its body would never run; remove its `yield`"
_ASYNCHRONOUS = "the handler is asynchronous; run it with a client from headwater.aio"


def require_handler(handler: Callable[..., object], *, is_blocking: bool) -> None:
    if not callable(handler):
        raise TypeError(f"a handler must be callable, not {type(handler).__name__}")
    if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
        raise invalid_setting(_GENERATOR)
    if is_blocking and inspect.iscoroutinefunction(handler):
        raise invalid_setting(_ASYNCHRONOUS)


def require_finished(result: object) -> None:
    """Checks the result of a handler, which may only wrap a generator or a coroutine."""
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise invalid_setting(_GENERATOR)
    if inspect.iscoroutine(result):
        result.close()
        raise invalid_setting(_ASYNCHRONOUS)


async def finish(result: object) -> None:
    """Awaits the result of a handler, unless that is a plain function."""
    if inspect.isawaitable(result):
        await result
    else:
        require_finished(result)
