"""Checks the application's handlers and hooks.

Calling a generator function, or a coroutine function without awaiting it, does not run its body. Records would then
count as processed although nothing has handled them, so these functions raise an error.
"""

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
    """Raises if a handler has returned a generator or a coroutine, for example `lambda it: async_function(it)`."""
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise invalid_setting(_GENERATOR)
    if inspect.iscoroutine(result):
        result.close()
        raise invalid_setting(_ASYNCHRONOUS)


async def finish(result: object) -> None:
    """Awaits the result of a handler if it is awaitable. Raises if the result is a generator."""
    if inspect.isawaitable(result):
        await result
    else:
        require_finished(result)
