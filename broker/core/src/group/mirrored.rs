//! Commits the group offsets that a mirror has copied from its source cluster.

use std::num::NonZeroU64;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::coordinator::GroupCoordinator;
use super::messages::{Rejection, Response};
use super::offsets::Committer;
use super::state::CommittedOffset;
use crate::ids::Revision;
use crate::names::GroupKey;

/// The [`CommitMirrored::serial`] of offsets that were restored from a backup. A serial is a
/// metadata revision, and a mirror never replaces an offset whose serial is higher than its own. A
/// restore may set the revision back, so with their old serials the mirror could not update the
/// restored offsets.
pub(super) const LOWEST_SERIAL: NonZeroU64 = NonZeroU64::MIN;

/// One group's part of a mirror's checkpoint, which copies the source's committed offsets. The
/// group must be empty, and is created if missing.
#[derive(Clone, Debug)]
pub struct CommitMirrored {
    /// The metadata revision at which this checkpoint started. It orders the checkpoints: a delayed
    /// checkpoint from a broker that no longer controls the mirror has a lower revision, and so
    /// cannot overwrite newer offsets.
    pub serial: Revision,
    pub offsets: Vec<MirroredOffset>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MirroredOffset {
    pub partition: PartitionKey,
    pub offset: Offset,
    pub metadata: String,
    /// Whether this offset may replace a lower offset that a local client has committed. Set only
    /// for an adopted topic: one that already had records when the mirror linked it to the source.
    pub replaces_own: bool,
}

impl CommitMirrored {
    /// Returns, for each offset of the request, whether it was accepted. An offset also counts as
    /// accepted if the group already has an offset from a later checkpoint.
    ///
    /// # Errors
    /// Fails if a retry could store more offsets, as when the coordinator does not know a new
    /// partition yet.
    pub fn accepted(response: Response) -> Result<Vec<bool>, Rejection> {
        let Response::Partitions(results) = response else {
            return Err(Rejection::NotCoordinator);
        };
        let is_accepted = |result| match result {
            Ok(()) => Ok(true),
            Err(Rejection::OffsetSuperseded | Rejection::MetadataTooLong { .. }) => Ok(false),
            Err(rejection) => Err(rejection),
        };
        results.into_iter().map(is_accepted).collect()
    }
}

impl GroupCoordinator<'_> {
    pub(super) fn commit_mirrored(
        &mut self,
        key: &GroupKey,
        commit: CommitMirrored,
    ) -> Result<Response, Rejection> {
        let serial = NonZeroU64::new(commit.serial.0).unwrap_or(LOWEST_SERIAL);
        let mut results = Vec::new();
        let mut writes = Vec::new();
        for offset in commit.offsets {
            let result = self.result_without_write(key, serial, &offset);
            if result.is_none() {
                let committed = CommittedOffset {
                    metadata: offset.metadata.into(),
                    checkpoint: Some(serial),
                    ..CommittedOffset::at(offset.offset)
                };
                writes.push((offset.partition, committed));
            }
            results.push(result);
        }
        let mut written = self
            .store_offsets(key, &Committer::NonMember, writes)?
            .into_iter();
        let results = results
            .into_iter()
            .filter_map(|it| it.or_else(|| written.next()));
        Ok(Response::Partitions(results.collect()))
    }

    /// Returns the result for an offset that must not be stored, or `None` if it is to be stored.
    fn result_without_write(
        &self,
        key: &GroupKey,
        serial: NonZeroU64,
        offset: &MirroredOffset,
    ) -> Option<Result<(), Rejection>> {
        let is_pending = self.state.pending.is_pending(key, offset.partition);
        if self.check_empty(key).is_err() || is_pending || self.is_queue(key) {
            return Some(Err(Rejection::OffsetSuperseded));
        }
        let stored = self.state.groups.get(key)?.committed(offset.partition)?;
        let keeps_own = !offset.replaces_own || stored.offset > offset.offset;
        let keeps_own = planted::substitute(Bug::MirrorOverwritesCommit, keeps_own, false);
        match stored.checkpoint {
            Some(stored_serial) => (stored_serial > serial).then_some(Ok(())),
            None if !keeps_own => None,
            None if stored.offset == offset.offset && stored.sentinel.is_none() => Some(Ok(())),
            None => Some(Err(Rejection::OffsetSuperseded)),
        }
    }
}
