//! Replays a coordinator's log, and notes where an unclean election or damage has lost committed
//! records.

use std::ops::Range;

use headwater_log::{LogError, LogView};
use headwater_record::{Batch, LeaderEpoch, Offset, RecordError, batches};

use super::limits::REPLAY_READ_BYTES;
use super::lookup::partition_key;
use crate::ids::{BrokerId, PartitionIdx};
use crate::metadata::{Image, WireError};

/// Maximum size of a decompressed batch. The coordinator's own batches are uncompressed and at most
/// a quarter of this.
const DECODED_BYTES_MAX: usize = 64 << 20;

/// A failure to replay the log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReplayError {
    /// Batches are missing.
    #[error("records {expected} to {found} of the groups partition are missing")]
    Gap {
        expected: Offset,
        /// Base offset of the next batch.
        found: Offset,
    },
    #[error("the batch at offset {at} of the groups partition cannot be read: {error}")]
    Batch {
        /// Base offset of the batch.
        at: Offset,
        error: RecordError,
    },
    #[error("record {at} of the groups partition cannot be read: {error}")]
    Record { at: Offset, error: WireError },
}

/// A failure to read or replay the log.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Replay(#[from] ReplayError),
}

/// The facts from the metadata that a replay needs.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplayContext {
    /// The leader epoch in which the partition last lost committed records. Records may be missing
    /// just before the first batch of this epoch.
    pub loss_epoch: LeaderEpoch,
    /// Whether no other replica is both complete and undamaged. The replay skips damaged records
    /// only in that case.
    pub is_last_copy: bool,
}

impl ReplayContext {
    pub fn new(image: &Image, broker: BrokerId, partition: PartitionIdx) -> ReplayContext {
        let Some(partition) = partition_key(image, partition).and_then(|key| image.partition(key))
        else {
            return ReplayContext::default();
        };
        let mut complete = partition.isr.iter().chain(&partition.eligible);
        ReplayContext {
            loss_epoch: partition.loss_epoch,
            is_last_copy: complete.all(|id| *id == broker || partition.damaged.contains(id)),
        }
    }
}

/// Describes where committed records are missing from the log. State that was last written before
/// that place may be outdated.
#[derive(Debug, Default)]
pub(crate) struct Loss {
    /// The offset of the last place in the log where records are missing. Records that end at or
    /// below this offset were written before the loss.
    pub(crate) end: Offset,
    /// The offsets from the first to the last damaged record that the replay has skipped.
    pub(crate) damage: Option<Range<Offset>>,
}

/// Reads the log in order. Its methods call `apply` with each record's value and the offset that
/// follows the record.
#[derive(Debug)]
pub(crate) struct Replayer {
    /// The offset at which the next batch must start.
    pub(crate) end: Offset,
    pub(crate) log_bytes: u64,
    pub(crate) loss: Loss,
    /// The offset at which an unclean election has lost records. `None` once the replay has reached
    /// it.
    election_loss: Option<Offset>,
}

impl Replayer {
    pub(crate) fn new(log_start: Offset) -> Replayer {
        Replayer {
            end: log_start,
            log_bytes: 0,
            loss: Loss::default(),
            election_loss: None,
        }
    }

    pub(crate) fn at_start_of(view: &LogView, context: ReplayContext) -> Replayer {
        let before_loss = context.loss_epoch.0.checked_sub(1).map(LeaderEpoch);
        let epoch_end = before_loss.and_then(|epoch| view.epoch_end(epoch));
        Replayer {
            election_loss: epoch_end.map(|(_, end)| end),
            ..Replayer::new(view.log_start())
        }
    }

    /// Replays batches until it reaches a place where records are missing (returns `true`) or the
    /// log end (returns `false`). Blocking.
    pub(crate) fn read_to_gap(
        &mut self,
        view: &LogView,
        context: ReplayContext,
        mut apply: impl FnMut(&[u8], Offset) -> Result<(), WireError>,
    ) -> Result<bool, LoadError> {
        let end = self.election_loss.unwrap_or_else(|| view.end());
        while self.end < end.min(view.end()) {
            match view.read(self.end, end, REPLAY_READ_BYTES) {
                Ok(slice) => {
                    for batch in batches(slice.bytes) {
                        self.read_batch(
                            &batch.expect("the log has verified the batch"),
                            &mut apply,
                        )?;
                    }
                }
                Err(LogError::DataLoss { range })
                    if context.is_last_copy && range.contains(&self.end) && !view.is_stale() =>
                {
                    self.skip_damage(range.end.min(view.end()));
                    return Ok(true);
                }
                Err(error) => return Err(error.into()),
            }
        }
        let is_gap = self.election_loss.take().is_some();
        if is_gap {
            self.loss.end = self.end;
        }
        Ok(is_gap)
    }

    /// Records the offsets up to `end` as damaged, and continues the replay at `end`.
    fn skip_damage(&mut self, end: Offset) {
        self.loss.end = self.end;
        self.loss.damage.get_or_insert(self.end..end).end = end;
        self.end = end;
    }

    pub(crate) fn read_batch(
        &mut self,
        batch: &Batch,
        mut apply: impl FnMut(&[u8], Offset) -> Result<(), WireError>,
    ) -> Result<(), ReplayError> {
        let header = batch.header();
        let at = header.base_offset;
        if at > self.end {
            return Err(ReplayError::Gap {
                expected: self.end,
                found: at,
            });
        }
        self.end = header.end_offset();
        self.log_bytes += header.size_bytes as u64;
        if header.is_control() {
            return Ok(());
        }
        let batch_error = |error| ReplayError::Batch { at, error };
        for stored in batch.iter_records(DECODED_BYTES_MAX).map_err(batch_error)? {
            let stored = stored.map_err(batch_error)?;
            let at = stored.offset;
            let value = stored.record.value.unwrap_or_default();
            apply(&value, at.plus(1)).map_err(|error| ReplayError::Record { at, error })?;
        }
        Ok(())
    }
}
