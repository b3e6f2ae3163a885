//! Records, acknowledgements and positions.

use std::sync::Arc;

use bytes::Bytes;
use headwater_proto::v1;
use headwater_record::{Header, Record};

use crate::wire::wire_offset;

/// A record to send with [`Producer::send`](crate::Producer::send).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProducerRecord {
    /// The topic, as `name` or `namespace/name`.
    pub topic: Arc<str>,
    /// The target partition.
    ///
    /// If `None`, it is chosen by the murmur2 hash of the key, as in Kafka. Records without a key
    /// are spread across partitions batch by batch.
    pub partition: Option<u32>,
    /// The key. It determines the partition if none is given, and is stored with the value.
    pub key: Option<Bytes>,
    /// The value. `None` is a null value (a tombstone).
    pub value: Option<Bytes>,
    /// The headers, in order. Names may repeat.
    pub headers: Vec<Header>,
    /// The timestamp in milliseconds since the Unix epoch. If `None`, the local time of sending is
    /// used.
    pub timestamp_ms: Option<i64>,
}

impl ProducerRecord {
    /// Creates a record with a value and no key, headers or timestamp.
    ///
    /// Pass the topic as an `Arc<str>` to avoid an allocation per record.
    pub fn new(topic: impl Into<Arc<str>>, value: impl Into<Bytes>) -> ProducerRecord {
        ProducerRecord {
            topic: topic.into(),
            partition: None,
            key: None,
            value: Some(value.into()),
            headers: Vec::new(),
            timestamp_ms: None,
        }
    }

    /// Sets the key.
    pub fn key(mut self, key: impl Into<Bytes>) -> ProducerRecord {
        self.key = Some(key.into());
        self
    }

    /// Sets the target partition, instead of deriving it from the key.
    pub fn partition(mut self, partition: u32) -> ProducerRecord {
        self.partition = Some(partition);
        self
    }

    /// Appends a header.
    pub fn header(mut self, name: impl Into<String>, value: impl Into<Bytes>) -> ProducerRecord {
        self.headers.push(Header {
            name: name.into(),
            value: Some(value.into()),
        });
        self
    }

    /// Sets the timestamp, in milliseconds since the Unix epoch.
    pub fn timestamp_ms(mut self, timestamp_ms: i64) -> ProducerRecord {
        self.timestamp_ms = Some(timestamp_ms);
        self
    }
}

/// The acknowledgement of a record: its partition, offset and append time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordMetadata {
    /// The topic name, as given in the record.
    pub topic: Arc<str>,
    /// The partition that the record was written to.
    pub partition: u32,
    /// The record's offset. `None` with [`Acks::None`](crate::Acks::None).
    pub offset: Option<u64>,
    /// The leader's time of the append, in milliseconds since the Unix epoch.
    pub append_time_ms: i64,
    /// Whether the broker recognized this as a retry of a record that it had already stored.
    pub duplicate: bool,
}

/// The acknowledgement of a batch: its partition, offsets and append time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchAck {
    /// The partition that the batch was written to.
    pub partition: u32,
    /// The offset of the first record. `None` with [`Acks::None`](crate::Acks::None).
    pub base_offset: Option<u64>,
    /// The offset of the last record. `None` with [`Acks::None`](crate::Acks::None).
    pub last_offset: Option<u64>,
    /// The leader's time of the append, in milliseconds since the Unix epoch.
    pub append_time_ms: i64,
    /// Whether the broker recognized this as a retry of a batch that it had already stored.
    pub duplicate: bool,
}

impl BatchAck {
    /// Converts an acknowledgement. Negative offsets become `None`.
    pub(crate) fn from_wire(partition: u32, ack: &v1::PartitionAck) -> BatchAck {
        BatchAck {
            partition,
            base_offset: u64::try_from(ack.base_offset).ok(),
            last_offset: u64::try_from(ack.last_offset).ok(),
            append_time_ms: ack.append_time_ms,
            duplicate: ack.duplicate,
        }
    }
}

/// A record returned by a consumer.
///
/// `key` and `value` share the buffer of the response that they arrived in. Copy them if you keep
/// them for long, so that the buffer can be freed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerRecord {
    /// The topic name. A [`Consumer`](crate::Consumer) returns the name as it was given in the
    /// subscription. Groups and queues return `namespace/name`. See
    /// [`topic_name`](ConsumerRecord::topic_name).
    pub topic: Arc<str>,
    /// The partition that the record was read from.
    pub partition: u32,
    /// The record's offset in its partition.
    pub offset: u64,
    /// The timestamp in milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
    /// The key. `None` is a null key.
    pub key: Option<Bytes>,
    /// The value. `None` is a null value (a tombstone).
    pub value: Option<Bytes>,
    /// The headers, in order. Names may repeat.
    pub headers: Vec<Header>,
}

impl ConsumerRecord {
    /// Returns the topic's name without its namespace: `orders` for `default/orders`. To
    /// distinguish topics of the same name in different namespaces, use
    /// [`topic`](ConsumerRecord#structfield.topic).
    pub fn topic_name(&self) -> &str {
        self.topic
            .split_once('/')
            .map_or(&self.topic, |(_, name)| name)
    }

    pub(crate) fn new(topic: Arc<str>, partition: u32, offset: u64, record: Record) -> Self {
        ConsumerRecord {
            topic,
            partition,
            offset,
            timestamp_ms: record.timestamp_ms,
            key: record.key,
            value: record.value,
            headers: record.headers,
        }
    }
}

/// A position in a partition from which to start reading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// An exact offset. It may equal the high watermark, to start at the next record written.
    Offset(u64),
    /// The first record with at least this timestamp, in milliseconds since the Unix epoch.
    /// Resolves to the high watermark if there is no such record.
    Timestamp(i64),
    /// The oldest readable record.
    Earliest,
    /// The high watermark, so that only new records are read.
    Latest,
    /// The oldest of this many newest records, or of all records if there are fewer. In a compacted
    /// topic the broker reads at most 128 MiB to count them, and may then select fewer.
    LastN(u64),
}

impl From<Position> for v1::Position {
    fn from(position: Position) -> v1::Position {
        use v1::position::Position as Wire;
        let wire = match position {
            Position::Offset(offset) => Wire::Offset(wire_offset(offset)),
            Position::Timestamp(timestamp_ms) => Wire::TimestampMs(timestamp_ms),
            Position::Earliest => Wire::Bound(v1::Bound::Earliest.into()),
            Position::Latest => Wire::Bound(v1::Bound::Latest.into()),
            Position::LastN(count) => Wire::LastN(wire_offset(count)),
        };
        v1::Position {
            position: Some(wire),
        }
    }
}

impl Position {
    /// Returns `None` for a kind of position that this version does not know.
    pub(crate) fn from_wire(position: v1::Position) -> Option<Position> {
        use v1::position::Position as Wire;
        Some(match position.position? {
            Wire::Offset(offset) => Position::Offset(offset.try_into().ok()?),
            Wire::TimestampMs(timestamp_ms) => Position::Timestamp(timestamp_ms),
            Wire::LastN(count) => Position::LastN(count.try_into().ok()?),
            Wire::Bound(bound) => match v1::Bound::try_from(bound).ok()? {
                v1::Bound::Earliest => Position::Earliest,
                v1::Bound::Latest => Position::Latest,
                v1::Bound::Unspecified => return None,
            },
        })
    }
}
