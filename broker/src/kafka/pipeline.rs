//! Batches that an idempotent producer sent before it learnt that an earlier one was refused.
//!
//! The replica sees a gap in their sequences if the obstacle has ended in between. librdkafka takes
//! `OUT_OF_ORDER_SEQUENCE_NUMBER` for a lost batch: it bumps its epoch and resends all unacknowledged batches of all
//! partitions, which duplicates those that were stored. The connection is the one place that sees every refusal in order,
//! whichever broker or layer made it.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use headwater_kafka::ErrorCode;
use headwater_kafka::messages::produce::PartitionProduceResponse;
use headwater_record::BatchHeader;

use crate::limits::KAFKA_REFUSED_PRODUCERS_MAX;

/// Clients resend a batch with the same sequence after these.
const RETRYABLE: [ErrorCode; 7] = [
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::NotEnoughReplicas,
    ErrorCode::NotEnoughReplicasAfterAppend,
    ErrorCode::RequestTimedOut,
    ErrorCode::KafkaStorageError,
    ErrorCode::UnknownTopicOrPartition,
    ErrorCode::CorruptMessage,
];

/// The producers of one connection whose last batch for a partition got a retryable refusal.
#[derive(Default)]
pub(super) struct Pipelines {
    hasher: RandomState,
    /// The sequence that follows the refused batch. Keys are hashes, because clients choose the length of topic names.
    next_sequences: HashMap<u64, i32>,
}

impl Pipelines {
    /// Makes the refusal of a batch retryable if it directly follows a retryably refused one. A batch that skips
    /// sequences, or is resent without its predecessor, still reports the gap. Call it in request order.
    pub(super) fn amend(
        &mut self,
        topic: &str,
        header: &BatchHeader,
        response: &mut PartitionProduceResponse,
    ) {
        let Some(producer) = header.producer else {
            return;
        };
        if response.error_code == 0 && self.next_sequences.is_empty() {
            return;
        }
        let key = (topic, response.index, producer.id, producer.epoch);
        let key = self.hasher.hash_one(key);
        let follows_refusal = self.next_sequences.remove(&key) == Some(producer.base_sequence);
        if follows_refusal && response.error_code == i16::from(ErrorCode::OutOfOrderSequenceNumber)
        {
            response.error_code = ErrorCode::NotEnoughReplicas.into();
            let message = "the producer's previous batch was refused: send both again";
            response.error_message = Some(message.into());
        }
        if RETRYABLE.map(i16::from).contains(&response.error_code) {
            let next = producer.sequence_after(header.record_count);
            self.next_sequences.insert(key, next);
        }
    }

    /// The connection must close then. Its client resends all unacknowledged batches in order, which needs no state.
    pub(super) fn is_over_limit(&self) -> bool {
        self.next_sequences.len() > KAFKA_REFUSED_PRODUCERS_MAX
    }
}
