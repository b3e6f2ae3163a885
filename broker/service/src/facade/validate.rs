//! Validation of produced batches. Small ones are decompressed on the runtime, larger ones on a few blocking threads.

use std::sync::Arc;

use headwater_core::ids::TopicId;
use headwater_core::metadata::Topic;
use headwater_record::{Batch, Compression, Decoding, Record, RecordError, Validated};
use tokio::sync::Semaphore;
use tokio::task::coop::consume_budget;

use super::{Broker, Route, blocking_with_permit};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    RECORD_ERRORS_MAX, VALIDATE_BUDGET_BYTES, VALIDATE_BUFFERED_BYTES_MAX,
    VALIDATE_INLINE_BYTES_MAX, VALIDATE_INLINE_RATIO, VALIDATE_WINDOW_DIVISOR, VALIDATIONS_MAX,
};

/// Permits for the blocking threads. Streamed validations can take seconds, so ordinary batches do not queue behind them.
pub(super) struct ValidationPermits {
    buffered: Arc<Semaphore>,
    streamed: Arc<Semaphore>,
}

impl Default for ValidationPermits {
    fn default() -> ValidationPermits {
        ValidationPermits {
            buffered: Arc::new(Semaphore::new(VALIDATIONS_MAX)),
            streamed: Arc::new(Semaphore::new(1)),
        }
    }
}

impl Broker {
    /// Checks the records of a client's batch and corrects its header. If
    /// `produce.validate_batches` is off, the records are checked only if the topic requires keys
    /// or limits the size of a record.
    pub async fn validate(&self, partition: &Route, batch: Batch) -> Result<Batch, BrokerError> {
        // The topic decides the timestamp type, not the producer.
        let batch = batch.with_create_time();
        let topic = TopicId(partition.key().topic);
        let requires_keys = self.requires_keys(topic);
        let record_bytes_max = match batch.header().compression() {
            Compression::None => None,
            _ => self
                .image()
                .topic_by_id(topic)
                .and_then(|it| it.config.kafka.decompressed_record_bytes_max()),
        };
        if !self.settings.validate_batches && !requires_keys && record_bytes_max.is_none() {
            return Ok(batch);
        }
        let job = Job {
            batch,
            keyless_max: if requires_keys { RECORD_ERRORS_MAX } else { 0 },
            record_bytes_max,
        };
        let (validated, keyless) = self.run_validation(&job).await?;
        match keyless.split_first() {
            None => Ok(validated.batch),
            Some((first, others)) => Err(BrokerError::KeyRequired {
                topic: partition.topic().to_string(),
                first: *first,
                others: others.to_vec(),
            }),
        }
    }

    /// Rejects plain records for a compacted topic unless all have a key.
    pub(super) fn check_keys(
        &self,
        topic: &Topic,
        records: &[(Record, bool)],
    ) -> Result<(), BrokerError> {
        match records.iter().position(|(record, _)| record.key.is_none()) {
            Some(first) if self.requires_keys(topic.id) => Err(BrokerError::KeyRequired {
                topic: topic.name.to_string(),
                first: first as u32,
                others: Vec::new(),
            }),
            _ => Ok(()),
        }
    }

    fn requires_keys(&self, topic: TopicId) -> bool {
        let (image, defaults) = (self.image(), self.settings.topics.effective());
        let topic = image.topic_by_id(topic);
        topic.is_some_and(|topic| image.compaction_config(topic, &defaults).is_some())
    }

    /// Returns the largest zstd window or snappy block that validation accepts, in bytes.
    pub(super) fn window_bytes_max(&self) -> usize {
        let bytes = self.settings.memory.limit.bytes / VALIDATE_WINDOW_DIVISOR;
        usize::try_from(bytes).unwrap_or(usize::MAX)
    }

    async fn run_validation(&self, job: &Job) -> Validation {
        let batch = &job.batch;
        let ratio = match batch.header().compression() {
            Compression::None => 1,
            _ => VALIDATE_INLINE_RATIO,
        };
        let mut result = None;
        if batch.bytes().len() * ratio <= VALIDATE_INLINE_BYTES_MAX {
            result = unless_too_large(validate_inline(job).await);
        }
        let validations = &self.shared.validation_permits;
        if result.is_none() {
            let bytes_max = VALIDATE_BUFFERED_BYTES_MAX;
            let decoding = Decoding::Buffered { bytes_max };
            result =
                unless_too_large(validate_on_thread(job, decoding, &validations.buffered).await);
        }
        match result {
            Some(result) => result,
            None => {
                let window_bytes_max = self.window_bytes_max();
                let decoding = Decoding::Streamed { window_bytes_max };
                validate_on_thread(job, decoding, &validations.streamed).await
            }
        }
    }
}

/// The corrected batch, and the indexes of the first records without a key.
type Validation = Result<(Validated, Vec<u32>), RecordError>;

#[derive(Clone)]
struct Job {
    batch: Batch,
    /// Maximum number of records without a key to report.
    keyless_max: usize,
    record_bytes_max: Option<usize>,
}

impl Job {
    fn run(&self, decoding: Decoding) -> Validation {
        let mut keyless = Vec::new();
        let validated = self.batch.validate_with(decoding, |index| {
            if keyless.len() < self.keyless_max {
                keyless.push(index);
            }
        })?;
        if let Some(bytes_max) = self
            .record_bytes_max
            .filter(|it| validated.decoded_bytes > *it)
        {
            self.batch.check_record_sizes(decoding, bytes_max)?;
        }
        Ok((validated, keyless))
    }
}

fn unless_too_large(result: Validation) -> Option<Validation> {
    Some(result).filter(|result| !matches!(result, Err(RecordError::DecodedTooLarge { .. })))
}

/// Charges the work to the task's budget, so that a request with many batches yields to other tasks.
async fn validate_inline(job: &Job) -> Validation {
    let bytes_max = VALIDATE_INLINE_BYTES_MAX;
    let result = job.run(Decoding::Buffered { bytes_max });
    let bytes = result.as_ref().map_or(bytes_max, |ok| ok.0.decoded_bytes);
    for _ in 0..bytes.div_ceil(VALIDATE_BUDGET_BYTES) {
        consume_budget().await;
    }
    result
}

async fn validate_on_thread(job: &Job, decoding: Decoding, permits: &Arc<Semaphore>) -> Validation {
    let job = job.clone();
    blocking_with_permit(permits.clone(), move || job.run(decoding)).await
}
