"""The blocking client for Headwater. `headwater.aio` has the same API for asyncio."""

from headwater._blocking import Client, Delivery, Queues, Topics, Worker
from headwater._config import ClientOptions
from headwater._errors import Error, FailedRecord, FlushError, LockLostError
from headwater._group import BlockingGroupConsumer as GroupConsumer
from headwater._producer import BlockingProducer as Producer
from headwater._queues import Queue, QueuePartition, QueueSettings, RedriveResult
from headwater._records import Record, RecordMetadata, TopicPartition
from headwater._topics import Topic

__all__ = [
    "Client",
    "ClientOptions",
    "Delivery",
    "Error",
    "FailedRecord",
    "FlushError",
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
    "TopicPartition",
    "Topics",
    "Worker",
]
