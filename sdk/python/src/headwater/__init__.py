"""The blocking client for Headwater. `headwater.aio` has the same API for asyncio."""

from headwater._blocking import Client, GroupConsumer, Producer, Topics
from headwater._config import ClientOptions
from headwater._errors import Error
from headwater._records import Record, RecordMetadata
from headwater._topics import Topic

__all__ = [
    "Client",
    "ClientOptions",
    "Error",
    "GroupConsumer",
    "Producer",
    "Record",
    "RecordMetadata",
    "Topic",
    "Topics",
]
