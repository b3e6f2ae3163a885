//! Validation of produced batches. Small ones are decompressed on the runtime, larger ones on a few blocking threads.

use std::sync::Arc;

use headwater_record::{Batch, Compression, Decoding, RecordError, Validated};
use tokio::sync::Semaphore;
use tokio::task::coop::consume_budget;

use super::{Broker, blocking};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    VALIDATE_BUDGET_BYTES, VALIDATE_BUFFERED_BYTES_MAX, VALIDATE_INLINE_BYTES_MAX,
    VALIDATE_INLINE_RATIO, VALIDATE_WINDOW_DIVISOR, VALIDATIONS_MAX,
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
    /// Checks the records of a client's batch and corrects its maximum timestamp, unless `produce.validate_batches` is off.
    pub async fn validate(&self, batch: Batch) -> Result<Batch, BrokerError> {
        if !self.settings.validate_batches {
            return Ok(batch);
        }
        let ratio = match batch.header().compression() {
            Compression::None => 1,
            _ => VALIDATE_INLINE_RATIO,
        };
        let mut result = None;
        if batch.bytes().len() * ratio <= VALIDATE_INLINE_BYTES_MAX {
            result = unless_too_large(validate_inline(&batch).await);
        }
        let validations = &self.shared.validation_permits;
        if result.is_none() {
            let bytes_max = VALIDATE_BUFFERED_BYTES_MAX;
            let decoding = Decoding::Buffered { bytes_max };
            result =
                unless_too_large(validate_on_thread(&batch, decoding, &validations.buffered).await);
        }
        let result = match result {
            Some(result) => result,
            None => {
                let window_bytes_max = self.settings.memory.limit.bytes / VALIDATE_WINDOW_DIVISOR;
                let window_bytes_max = usize::try_from(window_bytes_max).unwrap_or(usize::MAX);
                let decoding = Decoding::Streamed { window_bytes_max };
                validate_on_thread(&batch, decoding, &validations.streamed).await
            }
        };
        Ok(result?.batch)
    }
}

type Validation = Result<Validated, RecordError>;

fn unless_too_large(result: Validation) -> Option<Validation> {
    Some(result).filter(|result| !matches!(result, Err(RecordError::DecodedTooLarge { .. })))
}

/// Charges the work to the task's budget, so that a request with many batches yields to other tasks.
async fn validate_inline(batch: &Batch) -> Validation {
    let bytes_max = VALIDATE_INLINE_BYTES_MAX;
    let result = batch.validate(Decoding::Buffered { bytes_max });
    let bytes = result.as_ref().map_or(bytes_max, |ok| ok.decoded_bytes);
    for _ in 0..bytes.div_ceil(VALIDATE_BUDGET_BYTES) {
        consume_budget().await;
    }
    result
}

async fn validate_on_thread(
    batch: &Batch,
    decoding: Decoding,
    permits: &Arc<Semaphore>,
) -> Validation {
    // The blocking thread holds the permit, because it outlives a cancelled request.
    let permit = permits.clone().acquire_owned().await;
    let batch = batch.clone();
    blocking(move || {
        let _permit = permit;
        batch.validate(decoding)
    })
    .await
}
