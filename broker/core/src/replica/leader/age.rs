//! The limits on the timestamps of produced records.

use headwater_record::Batch;
use headwater_settings::MESSAGE_BYTES_MAX;

use crate::replica::Rejection;

/// Kafka's value for a record without a timestamp.
const NO_TIMESTAMP: i64 = -1;

/// Rejects a batch that contains a record more than `ahead_ms_max` in the future.
pub fn check_ahead(batch: &Batch, ahead_ms_max: u64, now_ms: i64) -> Result<(), Rejection> {
    let timestamp_ms = batch.header().max_timestamp_ms;
    if timestamp_ms > now_ms.saturating_add_unsigned(ahead_ms_max) {
        return Err(Rejection::TimestampAhead {
            timestamp_ms,
            ahead_ms_max,
        });
    }
    Ok(())
}

/// Rejects a batch that contains a record older than `behind_ms_max`.
///
/// The batch header does not contain the smallest timestamp, so the records have to be decoded, but
/// only for topics that set a limit. If they cannot be decoded within the memory limit, the
/// header's first timestamp is used.
pub(super) fn check_age(
    batch: &Batch,
    behind_ms_max: Option<u64>,
    now_ms: i64,
) -> Result<(), Rejection> {
    let Some(behind_ms_max) = behind_ms_max else {
        return Ok(());
    };
    let is_set = |timestamp_ms: &i64| *timestamp_ms != NO_TIMESTAMP;
    let smallest = match batch.iter_records(MESSAGE_BYTES_MAX as usize) {
        Ok(records) => records
            .map_while(Result::ok)
            .map(|it| it.record.timestamp_ms)
            .filter(is_set)
            .min(),
        Err(_) => Some(batch.header().base_timestamp_ms).filter(is_set),
    };
    match smallest.filter(|ms| *ms < now_ms.saturating_sub_unsigned(behind_ms_max)) {
        Some(timestamp_ms) => Err(Rejection::TimestampBehind {
            timestamp_ms,
            behind_ms_max,
        }),
        None => Ok(()),
    }
}
