"""Trace context in record headers, for the option `opentelemetry`."""

from collections.abc import Iterator
from contextlib import contextmanager

from headwater._errors import invalid_setting
from headwater._records import Record


class Tracing:
    """Uses the application's global propagator, which defaults to W3C trace context and baggage."""

    def __init__(self) -> None:
        try:
            from opentelemetry import context, propagate
        except ImportError:
            raise invalid_setting("opentelemetry=True needs a package: pip install opentelemetry-api") from None
        self._context = context
        self._propagate = propagate

    def inject(self, headers: list[tuple[bytes, bytes | None]]) -> None:
        """Appends the current trace context to `headers`. Headers that the application has set take precedence."""
        carrier: dict[str, str] = {}
        self._propagate.inject(carrier)
        taken = {name for name, _ in headers}
        headers.extend((name.encode(), value.encode()) for name, value in carrier.items() if name.encode() not in taken)

    @contextmanager
    def context_of(self, record: Record) -> Iterator[None]:
        carrier = {name: value.decode(errors="replace") for name, value in record.headers if value is not None}
        token = self._context.attach(self._propagate.extract(carrier, self._context.get_current()))
        try:
            yield
        finally:
            self._context.detach(token)
