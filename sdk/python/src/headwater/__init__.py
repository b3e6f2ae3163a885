"""The blocking client for Headwater. `headwater.aio` has the same API for asyncio."""

from headwater._blocking import Client, Delivery, GroupConsumer, Producer, Queues, Topics, Worker
from headwater._config import ClientOptions
from headwater._errors import Error, LockLostError
from headwater._queues import Queue, QueuePartition, QueueSettings, RedriveResult
from headwater._records import Record, RecordMetadata
from headwater._topics import Topic

__all__ = [
    "Client",
    "ClientOptions",
    "Delivery",
    "Error",
    "GroupConsumer",
    "LockLostError",
    "Producer",
    "Queue",
    "QueuePartition",
    "QueueSettings",
    "Queues",
    "Record",
    "RecordMetadata",
    "RedriveResult",
    "Topic",
    "Topics",
    "Worker",
]
