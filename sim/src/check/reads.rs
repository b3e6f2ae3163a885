//! Read invariants: a read returns exactly the committed bytes, or a justified error.

use headwater_log::ReadSlice;
use headwater_record::Offset;
use headwater_tier::TierError;

use super::Check;
use crate::bucket::Bucket;

impl Check {
    /// Checks the batches that a read at `from` returned.
    pub(crate) fn read(&self, from: Offset, slice: &ReadSlice) -> Result<(), String> {
        let mut rest = &slice.bytes[..];
        let mut at = from;
        for batch in self.history.from(from) {
            if rest.is_empty() {
                break;
            }
            let Some(behind) = rest.strip_prefix(&batch.bytes()[..]) else {
                return Err(format!(
                    "a read at {from} gave other records than were committed at {at}"
                ));
            };
            rest = behind;
            at = batch.header().end_offset();
        }
        if rest.is_empty() && at == slice.next_offset {
            Ok(())
        } else {
            Err(format!(
                "a read at {from} went on to {}, committed was up to {at}",
                slice.next_offset
            ))
        }
    }

    /// Checks the error of a tier read at `from`.
    pub(crate) fn failed_read(
        &self,
        bucket: &Bucket,
        from: Offset,
        error: &TierError,
    ) -> Result<(), String> {
        let untrue = |what: &str| Err(format!("a read at {from} failed with {error}, but {what}"));
        match error {
            TierError::Store(error) if error.is_transient() => Ok(()),
            TierError::DataLoss { range, object, .. } if self.damaged.contains(object) => {
                let mut entries = self
                    .named
                    .values()
                    .flat_map(|named| &named.entries)
                    .filter(|entry| entry.object_key(self.key) == *object);
                // Heads replaced long ago are no longer tracked.
                let fits = entries
                    .next()
                    .is_none_or(|entry| entry.start <= range.start && range.end <= entry.end);
                if fits && range.contains(&from) {
                    Ok(())
                } else {
                    untrue("the range is another")
                }
            }
            // A read corrupted in transit is retried once, and may be corrupted again.
            TierError::DataLoss { object, .. } | TierError::Damaged { object, .. } => {
                if bucket.falsified(object) > 0 && bucket.get(object).is_some() {
                    Ok(())
                } else {
                    untrue("the object is sound")
                }
            }
            _ => untrue("that is no reason"),
        }
    }
}
