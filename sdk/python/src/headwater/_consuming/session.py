"""A member's `Consume` stream, which is reopened until the member leaves, and the assignment that it carries."""

import asyncio
import math
import uuid
from time import monotonic
from typing import Protocol

from grpc import StatusCode

from headwater._connection import Stream
from headwater._consuming.lookups import is_describe_denied, resolve_topic
from headwater._consuming.partition import Key, Partition, describe, moved
from headwater._errors import Error, from_entry, timed_out
from headwater._loop import Notifier
from headwater._transport import Transport
from headwater.v1 import consumer_service_pb2 as pb
from headwater.v1.cluster_service_pb2 import GetMetadataRequest, GetMetadataResponse
from headwater.v1.types_pb2 import Position

# An idle broker sends a heartbeat at this interval.
_BROKER_HEARTBEAT_INTERVAL = 5.0
# After a slightly longer silence, the member checks whether the broker hangs, so that it can reach another one within
# the default session timeout.
_SILENCE_MAX = _BROKER_HEARTBEAT_INTERVAL + 0.5
_SILENCE_CHECK_TIMEOUT = 2.0
# To retry unavailable partitions, the member opens a new stream after one of these delays. A new stream drops the
# prefetched records, so a member that has such records uses the longer delay.
_REOPEN_IDLE_DELAY = 1.0
_REOPEN_BUSY_DELAY = 10.0
_REJOIN_DELAY = 0.5
_LEAVE_TIMEOUT = 3.0
_TRANSIENT_CODES = (StatusCode.UNAVAILABLE, StatusCode.NOT_FOUND, StatusCode.RESOURCE_EXHAUSTED)


class Listener(Protocol):
    def on_joined(self) -> None: ...
    def on_committed(self, response: pb.ConsumeCommitted) -> None: ...
    def on_partitions_gone(self) -> None: ...


class Session:
    """Keeps the `Consume` stream open, and tracks the partitions that the broker has assigned.

    The application's view of the assignment is `Member.held`, which changes only between batches.

    Attributes:
        names: Maps each `namespace/name` to the name that the application has given.
        failure: The error that has ended the attempts to connect.
        positioned_at: The time at which a partition was last assigned, or a seek was last sent.
        version: Increases with each notification of `changed`.
    """

    def __init__(self, transport: Transport, template: pb.ConsumeOpen, topics: list[str], listener: Listener) -> None:
        self.assigned: dict[Key, Partition] = {}
        self.paused: set[Key] = set()
        self.names: dict[str, str] = {}
        self.failure: Exception | None = None
        self.has_ever_joined = False
        self.positioned_at = -math.inf
        self.changed = Notifier()
        self.version = 0
        self._transport = transport
        self._template = template
        self._topics = topics
        self._listener = listener
        self._task: asyncio.Task[None] | None = None
        self._stream: Stream[pb.ConsumeResponse] | None = None
        self._check: asyncio.Task[None] | None = None
        # The revoked partitions that the application has not released. The member acknowledges the latest assignment's
        # epoch only when this set is empty.
        self._revoked: set[Partition] = set()
        self._epoch = 0
        self._acknowledged_epoch = 0
        self._unreturned_credit = 0
        self._timeout = template.session_timeout_ms / 1000
        self._heard_at = 0.0
        self._heartbeat_at = 0.0
        self._unavailable_since = math.inf

    @property
    def is_running(self) -> bool:
        return self._task is not None and not self._task.done()

    @property
    def is_joined(self) -> bool:
        return self._stream is not None and not self._stream.error and not self._may_have_expired()

    def start(self) -> None:
        if not self.is_running and not self.failure:
            # A process may fork after it has created the consumer. Generating the id only now gives each child its own.
            self._template.member_id = self._template.member_id or str(uuid.uuid4())
            self._task = asyncio.create_task(self._run())

    async def leave(self) -> None:
        """Leaves the group. If the broker does not respond, the partitions become free when the session times out."""
        task = self._task
        try:
            deadline = monotonic() + _LEAVE_TIMEOUT
            await self.changed.wait_until(lambda: self._stream or not self.is_running, deadline)
            if stream := self._stream:
                self._task = None
                stream.send(pb.ConsumeRequest(leave=pb.ConsumeLeave()))
                await self.changed.wait_until(lambda: stream.error, deadline)
        finally:
            self._task = None
            self._lose_all()
            if task:
                task.cancel()
                await asyncio.wait([task])

    def supervise(self, now: float) -> None:
        if not self._stream:
            return
        if now >= self._heartbeat_at:
            self._heartbeat()
        self._transport.seek_rack()
        is_busy = any(it.has_prefetched for it in self.assigned.values())
        is_retry_due = now >= self._unavailable_since + (_REOPEN_BUSY_DELAY if is_busy else _REOPEN_IDLE_DELAY)
        if is_retry_due or self._transport.has_moved_from(self._stream):
            self._stream.end()

    def send(self, request: pb.ConsumeRequest) -> None:
        if self._stream:
            self._stream.send(request)

    def release(self, partitions: list[Partition]) -> None:
        """Tells the broker that the application is done with revoked partitions, so other members may get them."""
        self._revoked.difference_update(partitions)
        self._heartbeat()

    def set_paused(self, paused: set[Key]) -> None:
        changed = [self.assigned[key] for key in paused ^ self.paused if key in self.assigned]
        self.paused = paused
        for partition in changed:
            partition.drop_prefetched()
            if partition.key not in paused:
                self.rewind(partition)
        self._send_paused()
        self.notify()

    def rewind(self, partition: Partition) -> None:
        """Asks the broker to continue at `partition.next_offset`. Call it after dropping the prefetched records."""
        if self._stream and partition.has_position:
            topic, index = partition.key
            seek = pb.ConsumeSeek(topic=topic, partition=index, position=Position(offset=partition.next_offset))
            partition.pending_seeks += 1
            self.positioned_at = monotonic()
            self._stream.send(pb.ConsumeRequest(seek=seek))

    def retry_later(self) -> None:
        self._unavailable_since = min(self._unavailable_since, monotonic())

    def return_credit(self, size: int) -> None:
        self._unreturned_credit += size
        if self._unreturned_credit >= self._template.credit_bytes // 4:
            self.send(pb.ConsumeRequest(credit=pb.ConsumeCredit(bytes=self._unreturned_credit)))
            self._unreturned_credit = 0

    def warn(self, error: Error) -> None:
        self._transport.warn(f"group {self._template.group}", error)

    async def wait_for_change(self, version: int, deadline: float) -> bool:
        return await self.changed.wait_until(lambda: self.version != version, deadline)

    def notify(self) -> None:
        self.version += 1
        self.changed.notify()

    async def _run(self) -> None:
        try:
            if not self.names:
                self.names = {await resolve_topic(self._transport, topic): topic for topic in self._topics}
            while self._task is asyncio.current_task():
                await self._serve_stream()
        except Exception as error:
            self.failure = error
        finally:
            if self._check:
                self._check.cancel()
            self.notify()

    async def _serve_stream(self) -> None:
        request = pb.ConsumeRequest(open=self._template)
        request.open.epoch = self._acknowledged_epoch
        positions = {key: it.next_offset for key, it in self.assigned.items() if it.has_position}
        for (topic, index), offset in positions.items():
            request.open.positions.add(topic=topic, partition=index, offset=offset)
        stream, (opened, first) = await self._transport.open(request, pb.ConsumeResponse, 2)
        try:
            if self.assigned and self._may_have_expired():
                # The group may have removed the member, in which case the positions in the request are outdated. Drop
                # the partitions and reconnect, so that reading starts at the committed offsets.
                self._lose_all()
                return
            if first.HasField("assignment"):
                self._on_opened(stream, opened.opened, first.assignment, positions)
            else:
                self._on_response(stream, first)
            while True:
                if not await stream.wait(_SILENCE_MAX):
                    await self._check_silence(stream)
                self._on_response(stream, await stream.receive(self._transport.config.request_timeout))
        except Error as error:
            failure = error
        finally:
            self._disconnect(stream)
        if failure.reason in ("UNKNOWN_MEMBER", "MEMBER_REPLACED"):
            self.warn(failure)
            self._lose_all()
            await asyncio.sleep(_REJOIN_DELAY)
        elif failure.reason in ("TOPIC_NOT_FOUND", "PARTITION_NOT_FOUND"):
            # The broker ends the stream if a request names a deleted topic. A retry helps, because the next stream gets
            # an assignment without that topic.
            self.warn(failure)
            await asyncio.sleep(_REJOIN_DELAY)
        else:
            await self._transport.recover(stream, failure)

    async def _check_silence(self, stream: Stream[pb.ConsumeResponse]) -> None:
        """Ends the stream if its broker ignores a request too. If it responds, the stream is merely slow."""
        request = GetMetadataRequest(topics=self._template.topics[:1])
        try:
            await stream.connection.call(request, GetMetadataResponse, _SILENCE_CHECK_TIMEOUT, stream.authorization)
        except Error as error:
            if error.code == StatusCode.DEADLINE_EXCEEDED and not await stream.wait(0):
                stream.end(timed_out(f"{stream.connection.address} has stopped responding"))

    def _disconnect(self, stream: Stream[pb.ConsumeResponse]) -> None:
        self._stream = None
        self._transport.release(stream)
        for partition in self.assigned.values():
            partition.drop_prefetched()
            partition.pending_seeks = 0
        self.notify()

    def _on_opened(
        self,
        stream: Stream[pb.ConsumeResponse],
        opened: pb.ConsumeOpened,
        assignment: pb.ConsumeAssignment,
        positions: dict[Key, int],
    ) -> None:
        self._stream = stream
        self.has_ever_joined = True
        self._heard_at = monotonic()
        self._unreturned_credit = 0
        self._unavailable_since = math.inf
        for topic in opened.missing_topics:
            self.warn(Error(StatusCode.NOT_FOUND, "TOPIC_NOT_FOUND", f"{topic} was deleted; the member waits for it"))
        for listed in assignment.partitions:
            partition = self.assigned.get((listed.topic, listed.partition))
            if partition is None:
                continue
            if not partition.has_position:
                partition.restart(listed.next_offset)
            elif listed.next_offset != positions.get(partition.key, listed.next_offset):
                # The broker has not resumed at the position that the member sent. It ignores that position only if the
                # member's ownership was interrupted, so the partition was lost in between.
                self._remove(partition, is_lost=True)
            elif listed.next_offset != partition.next_offset:
                self.rewind(partition)
        self._acknowledged_epoch = min(self._acknowledged_epoch, assignment.epoch)
        self._on_assignment(assignment)
        self._listener.on_joined()
        self.notify()

    def _on_response(self, stream: Stream[pb.ConsumeResponse], response: pb.ConsumeResponse) -> None:
        self._heard_at = monotonic()
        kind = response.WhichOneof("message")
        if kind == "data":
            self._on_data(response.data, response.charged_bytes)
        elif kind == "assignment":
            self._on_assignment(response.assignment)
        elif kind == "committed":
            self._listener.on_committed(response.committed)
        elif kind == "sought":
            self._on_sought(response.sought)
        elif kind == "draining" or response.heartbeat.quorum_lost:
            self._transport.avoid(stream)
            stream.end()
        self.notify()

    def _on_assignment(self, assignment: pb.ConsumeAssignment) -> None:
        listed = {(it.topic, it.partition): it for it in assignment.partitions}
        for key, partition in list(self.assigned.items()):
            if key not in listed or listed[key].topic_id != partition.topic_id:
                self._remove(partition, is_lost=key in listed)
        for key, entry in listed.items():
            if key not in self.assigned:
                self.assigned[key] = Partition(entry, self.names[entry.topic], self)
                self.positioned_at = monotonic()
            if entry.HasField("leader_address"):
                self.warn(Error(StatusCode.UNAVAILABLE, "PARTITION_OFFLINE", f"{describe(key)} has no leader"))
                self.retry_later()
        self._epoch = assignment.epoch
        self._heartbeat()
        if self.paused:
            self._send_paused()
        if self._check:
            self._check.cancel()
        unassigned = self.names.keys() - {topic for topic, _ in listed}
        self._check = asyncio.create_task(self._check_unassigned(unassigned))

    async def _check_unassigned(self, topics: set[str]) -> None:
        """Warns if the user is denied `describe` on a topic of which the member has no partition.

        Brokers before 0.3.0 assign no partition to such a user, and give no reason.
        """
        for topic in topics:
            if await is_describe_denied(self._transport, topic):
                message = (
                    f"the member has no partition of {topic}; "
                    "a login that is denied describe gets one only from a broker of version 0.3.0 or later"
                )
                self.warn(Error(StatusCode.PERMISSION_DENIED, "DENIED", message))

    def _on_data(self, data: pb.PartitionData, charged_bytes: int) -> None:
        partition = self.assigned.get((data.topic, data.partition))
        if partition is None or partition.pending_seeks or partition.error:
            self.return_credit(charged_bytes)
        elif data.HasField("error"):
            self._on_read_error(partition, data)
        elif partition.key in self.paused:
            partition.has_position = True
            self.return_credit(charged_bytes)
        else:
            partition.prefetch(data, charged_bytes)

    def _on_read_error(self, partition: Partition, data: pb.PartitionData) -> None:
        error = from_entry(data.error)
        if error.reason == "OFFSET_OUT_OF_RANGE":
            nearest = max(min(data.next_offset, data.high_watermark), data.log_start_offset)
            self.warn(moved(partition.key, data.next_offset, nearest))
            partition.seek(min(partition.position, nearest))
            self.rewind(partition)
        elif error.code in _TRANSIENT_CODES or error.retry_after is not None:
            self.warn(error)
            self.retry_later()
        else:
            # The application gets all other errors. For example, only a person can decide to skip damaged records.
            partition.error = error

    def _on_sought(self, sought: pb.ConsumeSought) -> None:
        partition = self.assigned.get((sought.topic, sought.partition))
        if partition is None or not partition.pending_seeks:
            return
        if sought.HasField("error"):
            # The seek stays in `pending_seeks`. `retry_later` leads to a new stream, which starts at the seek's offset.
            self.warn(from_entry(sought.error))
            self.retry_later()
        else:
            partition.pending_seeks -= 1

    def _remove(self, partition: Partition, *, is_lost: bool) -> None:
        del self.assigned[partition.key]
        partition.drop_prefetched()
        partition.is_lost = is_lost
        if partition.is_held:
            self._listener.on_partitions_gone()
            if not is_lost:
                self._revoked.add(partition)

    def _lose_all(self) -> None:
        for partition in list(self.assigned.values()):
            self._remove(partition, is_lost=True)
        while self._revoked:
            self._revoked.pop().is_lost = True
        self._epoch = 0
        self._acknowledged_epoch = 0
        self.notify()

    def _may_have_expired(self) -> bool:
        return monotonic() - self._heard_at > max(self._timeout, _BROKER_HEARTBEAT_INTERVAL + 1)

    def _heartbeat(self) -> None:
        if not self._revoked:
            self._acknowledged_epoch = self._epoch
        self._heartbeat_at = monotonic() + self._timeout / 4
        self.send(pb.ConsumeRequest(heartbeat=pb.ConsumeHeartbeat(epoch=self._acknowledged_epoch)))

    def _send_paused(self) -> None:
        pause = pb.ConsumePause()
        for topic, index in self.paused & self.assigned.keys():
            pause.partitions.add(topic=topic, partitions=[index])
        self.send(pb.ConsumeRequest(pause=pause))
