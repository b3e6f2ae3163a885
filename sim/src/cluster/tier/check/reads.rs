//! A read from the tier returns exactly the committed records, or a justified error.

use headwater_log::{PartitionKey, ReadSlice};
use headwater_record::Offset;
use headwater_tier::{Head, TierError, keys};

use super::{History, TierCheck};
use crate::cluster::check::Isolation;

/// The start of a read or a timestamp lookup.
#[derive(Clone, Copy, Debug)]
pub(in crate::cluster::tier) struct ReadRequest {
    pub key: PartitionKey,
    pub head: Head,
    pub from: Offset,
    pub isolation: Isolation,
}

impl TierCheck {
    pub(in crate::cluster::tier) fn on_read(
        &self,
        history: History<'_>,
        request: ReadRequest,
        result: &Result<ReadSlice, TierError>,
        now_ms: u64,
    ) {
        match result {
            Ok(slice) => {
                let end = history.check_batches(
                    slice.bytes.clone(),
                    request.from,
                    request.isolation,
                    "a cold read",
                );
                assert!(end > request.from, "{request:?} returns nothing");
                assert_eq!(end, slice.next_offset, "the end of {request:?}");
            }
            Err(error) => self.check_error(request, error, now_ms),
        }
    }

    pub(in crate::cluster::tier) fn on_lookup(
        &self,
        history: History<'_>,
        (request, timestamp_ms): (ReadRequest, i64),
        result: &Result<Option<(Offset, i64)>, TierError>,
        now_ms: u64,
    ) {
        let found = match result {
            Ok(found) => *found,
            Err(error) => return self.check_error(request, error, now_ms),
        };
        let expected = history
            .since_time(request.from, request.head.end, timestamp_ms)
            .find(|it| Some(*it) == found || !history.may_be_removed(it.0));
        // A lookup skips unreadable objects, so it may find a later record, but no earlier one.
        let may_skip = !self.corrupted_in_transit.is_empty()
            || !self.damaged.is_empty()
            || !self.is_readable(request, now_ms);
        let is_later = expected.is_some() && (found.is_none() || found > expected);
        assert!(
            found == expected || !history.knows(request.from) || (may_skip && is_later),
            "{request:?} finds {found:?} instead of {expected:?} for time {timestamp_ms}"
        );
    }

    /// Returns whether the request's head is the current one, or within its grace period.
    fn is_readable(&self, request: ReadRequest, now_ms: u64) -> bool {
        let manifest = keys::manifest(self.cluster, request.key, request.head.number);
        self.is_protected(&manifest, now_ms)
    }

    fn check_error(&self, request: ReadRequest, error: &TierError, now_ms: u64) {
        let is_justified = match error {
            _ if !self.is_readable(request, now_ms) => true,
            TierError::Store(error) => error.is_transient(),
            TierError::DataLoss { range, object, .. } if self.damaged.contains_key(object) => {
                let mut entries = self.partitions[&request.key].entries.iter();
                let entry = entries.find(|entry| entry.object_key(request.key) == *object);
                range.contains(&request.from)
                    && entry.is_none_or(|it| it.start <= range.start && range.end <= it.end)
            }
            // A corrupted read is retried once, and may be corrupted again.
            TierError::DataLoss { object, .. } | TierError::Damaged { object, .. } => {
                self.corrupted_in_transit.contains(object)
            }
            _ => false,
        };
        assert!(is_justified, "{request:?} fails: {error}");
    }
}
