//! Commits the group offsets that a mirror has copied from its source cluster.

use std::num::NonZeroU64;

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::baseline::{Baseline, ChangedSide};
use super::coordinator::GroupCoordinator;
use super::messages::{Rejection, Response};
use super::offsets::Committer;
use super::state::CommittedOffset;
use super::topology::ReadOnly;
use crate::ids::{Revision, TopicId};
use crate::names::GroupKey;

/// The [`CommitMirrored::serial`] of offsets that were restored from a backup. A serial is a
/// metadata revision, and a mirror never replaces an offset whose serial is higher than its own. A
/// restore may set the revision back, so with their old serials the mirror could not update the
/// restored offsets.
pub(super) const LOWEST_SERIAL: NonZeroU64 = NonZeroU64::MIN;

/// One group's part of a mirror's checkpoint, which copies the source's committed offsets. The
/// group is created if missing. [`ChangedSide`] decides on each offset, and none changes while the
/// group has members.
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
    /// Whether this offset replaces a client's commit from before the topic was mirrored. Set only
    /// for an adopted topic: one that already had records when the mirror linked it to the source.
    pub replaces_own: bool,
}

impl CommitMirrored {
    /// Returns, for each offset of the request, whether it was accepted. An offset also counts as
    /// accepted if the group has one from a later checkpoint, or has moved to this cluster.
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

/// The effect of one mirrored offset.
enum Action {
    Store,
    /// Keeps a client's commit of the same offset, and records that both sides agree.
    Rebase(CommittedOffset),
    Keep,
    Reject,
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
        let mut rebased = Vec::new();
        for offset in commit.offsets {
            results.push(match self.action(key, serial, &offset) {
                Action::Store => {
                    let committed = CommittedOffset {
                        metadata: offset.metadata.into(),
                        checkpoint: Some(serial),
                        ..CommittedOffset::at(offset.offset)
                    };
                    writes.push((offset.partition, committed));
                    None
                }
                Action::Rebase(committed) => {
                    rebased.push((offset.partition, committed));
                    Some(Ok(()))
                }
                Action::Keep => Some(Ok(())),
                Action::Reject => Some(Err(Rejection::OffsetSuperseded)),
            });
        }
        let mut written = self
            .store_offsets(key, &Committer::NonMember, writes)?
            .into_iter();
        self.write_baselines(key, rebased);
        let results = results
            .into_iter()
            .filter_map(|it| it.or_else(|| written.next()));
        Ok(Response::Partitions(results.collect()))
    }

    fn action(&self, key: &GroupKey, serial: NonZeroU64, offset: &MirroredOffset) -> Action {
        if self.is_queue(key) {
            return Action::Reject;
        }
        let topology = &self.state.topology;
        let group = self.state.groups.get(key);
        let stored = group.and_then(|it| it.committed(offset.partition));
        if stored.is_some_and(|it| it.checkpoint > Some(serial)) {
            return Action::Keep;
        }
        let own = stored.filter(|it| it.checkpoint.is_none());
        // A delayed checkpoint may arrive after the promotion, when clients' commits have no
        // baselines any more.
        let cause = topology.read_only.get(&TopicId(offset.partition.topic));
        let is_protected = own.is_some() && cause != Some(&ReadOnly::Mirrored);
        let is_idle =
            self.check_empty(key).is_ok() && !self.state.pending.is_pending(key, offset.partition);
        let stores_baselines = !topology.is_below_gaps_level;
        let side = ChangedSide::of(stored, offset, stores_baselines);
        let side = match side {
            ChangedSide::Local | ChangedSide::Both => {
                planted::substitute(Bug::MirrorOverwritesCommit, side, ChangedSide::Source)
            }
            _ => side,
        };
        match (side, own) {
            _ if is_protected => Action::Reject,
            (ChangedSide::Source, _) | (ChangedSide::Neither, None) if is_idle => Action::Store,
            (ChangedSide::Neither, Some(own)) if stores_baselines && !own.is_copy() => {
                Action::Rebase(own.with_baseline(Some(Baseline::at(offset.offset))))
            }
            (ChangedSide::Neither | ChangedSide::Local, _) => Action::Keep,
            (ChangedSide::Source | ChangedSide::Both, _) => Action::Reject,
        }
    }
}
