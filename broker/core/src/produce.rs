//! Assigns records to partitions, and gives them the sequence numbers that make a repeated request
//! safe.
//!
//! The client keeps the state in a [`ProduceCursor`]. A request with the same cursor and keys
//! yields the same batches on any broker, so the leaders recognise the batches that they have
//! already stored (ADR 49).

mod rack;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_record::{ProducerIdentity, partition_for_key};
use prost::Message;

pub use self::rack::{keyless_partition, nearest_broker};
use crate::cursor::{self, CursorKind, InvalidCursor};
use crate::ids::{ProducerId, TopicId};
use crate::limits::TOPIC_PARTITIONS_MAX;
use crate::metadata::{Image, Topic};
use crate::names::TopicName;

/// Sequences wrap from `i32::MAX` to 0, as Kafka's do.
const SEQUENCE_MASK: u32 = i32::MAX as u32;

/// The rule that selects each record's partition.
#[derive(Clone, Copy, Debug)]
pub enum Partitioner {
    Fixed(u32),
    /// Hashes keys as Kafka's Java client does. `turn` selects the partition of the records without
    /// a key.
    ByKey {
        partition_count: u32,
        turn: u64,
    },
}

impl Partitioner {
    /// Returns the indexes of each partition's records, in ascending order.
    pub fn split<'a>(
        self,
        keys: impl Iterator<Item = Option<&'a [u8]>>,
    ) -> BTreeMap<u32, Vec<usize>> {
        let mut parts: BTreeMap<u32, Vec<usize>> = BTreeMap::new();
        for (index, key) in keys.enumerate() {
            let partition = match self {
                Partitioner::Fixed(partition) => partition,
                Partitioner::ByKey {
                    partition_count,
                    turn,
                } => match key {
                    Some(key) => partition_for_key(key, partition_count),
                    None => (turn % u64::from(partition_count)) as u32,
                },
            };
            parts.entry(partition).or_default().push(index);
        }
        parts
    }
}

/// A producer's state in one topic, before its next request.
#[derive(Clone, PartialEq, Message)]
pub struct ProduceCursor {
    #[prost(int64, tag = "1")]
    producer_id: i64,
    #[prost(bytes = "vec", tag = "2")]
    topic_id: Vec<u8>,
    /// The topic's revision. If a broker does not know the topic, this tells whether the broker's
    /// metadata is stale or the topic was deleted.
    #[prost(uint64, tag = "3")]
    revision: u64,
    /// Keys are hashed with this count, so that a repeated request sends each record to the same
    /// partition even if partitions were added.
    #[prost(uint32, tag = "4")]
    partition_count: u32,
    #[prost(uint64, tag = "5")]
    request_count: u64,
    /// The next sequence number of each partition, by index. It is 0 for partitions beyond the end
    /// of the list.
    #[prost(uint32, repeated, tag = "6")]
    sequences: Vec<u32>,
    /// The partition of the request's keyless records. It is chosen in advance, so that a repeated
    /// request uses the same partition even if the leaders have changed.
    #[prost(uint32, optional, tag = "7")]
    keyless_partition: Option<u32>,
}

/// The reason why a cursor does not fit a broker's metadata.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CursorMismatch {
    /// The broker has not yet learnt of the topic or of its partitions.
    StaleImage,
    /// The topic was deleted, and perhaps created again.
    TopicGone,
    Invalid(InvalidCursor),
}

/// The records of a request that form one batch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Part {
    pub partition: u32,
    pub indexes: Vec<usize>,
    /// `None` for a request without a cursor.
    pub producer: Option<ProducerIdentity>,
}

impl ProduceCursor {
    pub fn new(producer: ProducerId, topic: &Topic) -> ProduceCursor {
        ProduceCursor {
            producer_id: producer.0,
            topic_id: topic.id.0.as_bytes().to_vec(),
            revision: topic.revision.0,
            partition_count: topic.partitions.len() as u32,
            request_count: 0,
            sequences: Vec::new(),
            keyless_partition: None,
        }
    }

    /// Chooses the [`keyless_partition`] for the request that will carry this cursor. A repeated
    /// request must use the same partition, so call this only before the client has received the
    /// cursor. `topic` must be the topic that the cursor was made from.
    pub fn choose_keyless_partition(&mut self, image: &Image, topic: &Topic, rack: Option<&str>) {
        self.keyless_partition = keyless_partition(image, topic, rack, self.turn());
    }

    pub fn to_bytes(&self) -> Bytes {
        cursor::encode(CursorKind::Produce, self)
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<ProduceCursor, InvalidCursor> {
        let cursor: ProduceCursor = cursor::decode(CursorKind::Produce, bytes)?;
        let is_valid = cursor.producer_id >= 0
            && cursor.partition_count > 0
            && cursor.sequences.len() <= TOPIC_PARTITIONS_MAX as usize
            && cursor.sequences.iter().all(|it| *it <= SEQUENCE_MASK);
        is_valid.then_some(cursor).ok_or(InvalidCursor::Malformed)
    }

    /// Looks up the topic by name. Fails unless it is the cursor's topic and has all the partitions
    /// that the cursor knows.
    pub fn topic<'a>(
        &self,
        image: &'a Image,
        name: &TopicName,
    ) -> Result<&'a Topic, CursorMismatch> {
        let own = TopicId::from_slice(&self.topic_id).and_then(|id| image.topic_by_id(id));
        let partition_count = self.partition_count as usize;
        match own {
            Some(topic) if topic.name == *name && topic.partitions.len() >= partition_count => {
                Ok(topic)
            }
            _ if image.revision().0 < self.revision => Err(CursorMismatch::StaleImage),
            // A replaced topic has lost its name to a successor, so its clients see it as deleted.
            Some(topic) if topic.name != *name && topic.replacement.is_none() => {
                Err(CursorMismatch::Invalid(InvalidCursor::OtherTopic))
            }
            _ => Err(CursorMismatch::TopicGone),
        }
    }

    /// Splits a request into batches. Also returns the next cursor, which the client gets once all
    /// batches are acknowledged. `partition` must exist in `topic`.
    pub fn plan<'a>(
        &self,
        topic: &Topic,
        partition: Option<u32>,
        keys: impl Iterator<Item = Option<&'a [u8]>>,
    ) -> (Vec<Part>, ProduceCursor) {
        let mut next = ProduceCursor {
            request_count: self.request_count.wrapping_add(1),
            sequences: self.sequences.clone(),
            ..ProduceCursor::new(ProducerId(self.producer_id), topic)
        };
        let by_key = Partitioner::ByKey {
            partition_count: planted::substitute(
                Bug::RepeatUsesNewPartitions,
                self.partition_count,
                next.partition_count,
            ),
            turn: self.keyless_partition.map_or(self.turn(), u64::from),
        };
        let split = partition.map_or(by_key, Partitioner::Fixed).split(keys);
        let part = |(partition, indexes): (u32, Vec<usize>)| Part {
            producer: Some(next.take_sequences(partition, indexes.len())),
            partition,
            indexes,
        };
        (split.into_iter().map(part).collect(), next)
    }

    fn turn(&self) -> u64 {
        self.request_count.wrapping_add_signed(self.producer_id)
    }

    fn take_sequences(&mut self, partition: u32, count: usize) -> ProducerIdentity {
        let sequences = &mut self.sequences;
        let index = partition as usize;
        sequences.resize(sequences.len().max(index + 1), 0);
        let next = sequences.get_mut(index).expect("it was just added");
        let base_sequence = *next as i32;
        *next = next.wrapping_add(count as u32) & SEQUENCE_MASK;
        ProducerIdentity {
            id: self.producer_id,
            epoch: 0,
            base_sequence,
        }
    }
}
