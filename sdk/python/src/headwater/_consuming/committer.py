"""Commits the offsets up to which the application has processed its partitions."""

import asyncio
from collections.abc import Collection, Iterable

from headwater._consuming.partition import Partition, not_assigned
from headwater._consuming.session import Session
from headwater._errors import Error, from_entry, timed_out
from headwater.v1 import consumer_service_pb2 as pb

# The minimum interval between background commits. One commit costs as much CPU time as a few hundred records.
_AUTOMATIC_INTERVAL = 0.05


class Committer:
    """Sends one commit at a time. Progress that is made during a commit goes into the next commit."""

    def __init__(self, session: Session, held: Collection[Partition]) -> None:
        self.waiter_count = 0
        self._session = session
        self._held = held
        self._pause: asyncio.TimerHandle | None = None
        # For the commit in flight: each partition, with the `finished` and `finished_version` that were sent.
        self._in_flight: list[tuple[Partition, int, int]] = []

    def send_soon(self) -> None:
        if self._pause is None:
            self.send()

    def send(self) -> None:
        if self._in_flight or not self._session.is_joined:
            return
        request = pb.ConsumeRequest()
        for partition in self._held:
            if partition.committed_version == partition.finished_version or partition.commit_error:
                continue
            successor = self._session.assigned.get(partition.key)
            if partition.is_lost and not (successor and successor.may_continue(partition)):
                self._fail(partition, not_assigned(partition.key))
                continue
            topic, index = partition.key
            request.commit.offsets.add(topic=topic, partition=index, offset=partition.finished)
            self._in_flight.append((partition, partition.finished, partition.finished_version))
        if self._in_flight:
            self._session.send(request)
            self._pause = self._pause or asyncio.get_running_loop().call_later(_AUTOMATIC_INTERVAL, self._end_pause)

    def resend(self) -> None:
        """Repeats the commit that an earlier stream has left without a response."""
        self._in_flight = []
        self.send()

    def on_response(self, response: pb.ConsumeCommitted) -> None:
        sent = self._in_flight
        self._in_flight = []
        must_back_off = False
        for (partition, offset, version), result in zip(sent, response.offsets, strict=True):
            if not result.HasField("error"):
                partition.committed_version = version
                if not partition.is_lost:
                    partition.floor = offset
            elif result.error.retriable:
                must_back_off = True
                self._session.warn(from_entry(result.error))
            else:
                self._fail(partition, from_entry(result.error))
        if not must_back_off and (self.waiter_count or self._pause is None):
            self.send()

    async def wait(self, partitions: Iterable[Partition], deadline: float) -> Error | None:
        """Waits until each partition's `finished` offset is committed or rejected, and returns the first rejection.

        Raises if the broker cannot be reached before the deadline.
        """
        wanted = {it: it.finished_version for it in partitions}

        def uncommitted() -> list[Partition]:
            return [it for it, version in wanted.items() if it.committed_version < version]

        def is_decided() -> bool:
            return all(it.commit_error for it in uncommitted())

        self.send()
        session = self._session
        self.waiter_count += 1
        try:
            await session.changed.wait_until(
                lambda: is_decided() or session.failure or not session.is_running, deadline
            )
        finally:
            self.waiter_count -= 1
        if not is_decided():
            raise session.failure or timed_out(
                "the broker has not confirmed the commit; records may be delivered again"
            )
        return next((it.commit_error for it in uncommitted()), None)

    def _end_pause(self) -> None:
        self._pause = None
        self.send()

    def _fail(self, partition: Partition, error: Error) -> None:
        partition.commit_error = error
        self._session.warn(
            Error(error.code, error.reason, f"committing offset {partition.finished} failed: {error.message}")
        )
        self._session.notify()
