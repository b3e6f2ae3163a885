//! Tracks batches that an idempotent producer sent before it learned that an earlier one was
//! rejected.
//!
//! If the cause of the rejection has cleared by the time such a batch arrives, the replica sees a
//! sequence gap and returns `OUT_OF_ORDER_SEQUENCE_NUMBER`. librdkafka interprets that as a lost
//! batch: it bumps its epoch and resends all unacknowledged batches of all partitions, which
//! duplicates those that were stored. This module replaces that error with a retryable one.
//!
//! The state is kept per connection, because only the connection sees every rejection in order,
//! whichever broker or layer caused it. The state also tells the leader whether a producer that it
//! does not know may resume.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};

use headwater_broker_service::runtime::limits::KAFKA_REJECTED_PRODUCERS_MAX;
use headwater_core::replica::{Pipeline, PipelinePosition};
use headwater_kafka::ErrorCode;
use headwater_kafka::messages::produce::PartitionProduceResponse;
use headwater_record::{BatchHeader, ProducerIdentity};

use super::topic_ref::TopicRef;

/// Errors after which clients resend a batch with the same sequence.
const RETRYABLE: [ErrorCode; 8] = [
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::NotEnoughReplicas,
    ErrorCode::NotEnoughReplicasAfterAppend,
    ErrorCode::RequestTimedOut,
    ErrorCode::KafkaStorageError,
    ErrorCode::UnknownTopicOrPartition,
    ErrorCode::UnknownTopicId,
    ErrorCode::CorruptMessage,
];

/// The producers of one connection that have a batch in flight for a partition, or whose last batch
/// got a retryable error.
#[derive(Default)]
pub(super) struct Pipelines {
    hasher: RandomState,
    /// The pipeline of each producer and partition. The key is `(hash of the partition index and
    /// the producer, hash of the topic)`. The client chooses the topic names, so storing hashes
    /// keeps long names from taking more memory.
    pipelines: BTreeMap<(u64, u64), Pipeline>,
    /// Number of pipelines whose last batch was rejected.
    rejected_count: usize,
}

impl Pipelines {
    /// Registers a batch. [`Pipelines::complete`] must follow.
    pub(super) fn begin(
        &mut self,
        topic: &TopicRef,
        partition: i32,
        header: &BatchHeader,
    ) -> PipelinePosition {
        let Some(producer) = header.producer else {
            return PipelinePosition::Unknown;
        };
        let key = self.key(topic, partition, producer);
        let pipeline = self.pipelines.entry(key).or_default();
        let position = pipeline.begin(producer.base_sequence);
        // If the topic was recreated, it has a new id, and the producer's previous batch may still
        // be outstanding under the old id. So a batch that seems to be the first is also compared
        // with the producer's pipelines under other topic ids. A resent batch needs no such check,
        // because no batch is outstanding before it.
        let mut of_any_topic = self.pipelines.range((key.0, 0)..=(key.0, u64::MAX));
        match (position, topic) {
            (PipelinePosition::First, TopicRef::Id(_))
                if of_any_topic
                    .any(|(other, it)| *other != key && it.may_precede(producer.base_sequence)) =>
            {
                PipelinePosition::Behind
            }
            _ => position,
        }
    }

    /// Completes a batch; call it in request order. A sequence gap is turned into a retryable error
    /// if the batch directly follows one that got a retryable error. A batch that skips sequences,
    /// or is resent without its predecessor, still reports the gap.
    pub(super) fn complete(
        &mut self,
        topic: &TopicRef,
        header: &BatchHeader,
        response: &mut PartitionProduceResponse,
    ) {
        let Some(producer) = header.producer else {
            return;
        };
        let key = self.key(topic, response.index, producer);
        let pipeline = self
            .pipelines
            .get_mut(&key)
            .expect("the batch was registered");
        let is_gap = response.error_code == i16::from(ErrorCode::OutOfOrderSequenceNumber);
        if is_gap && pipeline.follows_rejection(producer.base_sequence) {
            response.error_code = ErrorCode::NotEnoughReplicas.into();
            let message = "the producer's previous batch was rejected: send both again";
            response.error_message = Some(message.into());
        }
        let is_retryable = RETRYABLE.map(i16::from).contains(&response.error_code);
        self.rejected_count -= usize::from(pipeline.is_rejected());
        self.rejected_count += usize::from(is_retryable);
        let next_sequence = producer.sequence_after(header.record_count);
        pipeline.complete(producer.base_sequence, next_sequence, is_retryable);
        if pipeline.is_idle() {
            self.pipelines.remove(&key);
        }
    }

    /// Whether too many rejections are tracked, so that the connection must close. The client then
    /// resends all unacknowledged batches in order, so the tracked state is no longer needed.
    pub(super) fn is_over_limit(&self) -> bool {
        self.rejected_count > KAFKA_REJECTED_PRODUCERS_MAX
    }

    fn key(&self, topic: &TopicRef, partition: i32, producer: ProducerIdentity) -> (u64, u64) {
        let key = (partition, producer.id, producer.epoch);
        (self.hasher.hash_one(key), self.hasher.hash_one(topic))
    }
}
