//! Compares the logs that live brokers hold of a leaderless partition, so that an unclean election
//! can pick the best one.
//!
//! The metadata does not know how complete the logs outside of the ISR are, nor which former
//! replicas still have their files. The brokers are therefore queried right before the election.

use std::collections::BTreeMap;

use headwater_log::planted::{self, Bug};
use headwater_log::{LogView, PartitionKey};
use headwater_record::Offset;

use crate::ids::BrokerId;
use crate::metadata::{Image, LogEnd, Partition, RECOVERY_LEVEL};
use crate::offset_reuse::{LogEnds, lacks_committed};

/// The log of a replica or a former replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LogCopy {
    /// The log's end offset, with the leader epoch of its last record. The log may know a later
    /// epoch: a deposed leader may have started one without writing any record in it.
    pub end: LogEnd,
    /// The first offset of the leader epoch in `end`.
    pub epoch_start: Offset,
    /// The end of the last record that this replica knows to be committed, according to the highest
    /// high watermark that it has seen.
    pub committed: Option<LogEnd>,
    pub is_intact: bool,
}

impl LogCopy {
    pub fn of(view: &LogView, commit_mark: Offset, partition: &Partition) -> LogCopy {
        let Some(end) = partition.agreed_end(view, commit_mark) else {
            return LogCopy::without_recorded_epochs(view, commit_mark);
        };
        // `end` excludes any records that disagree with the leader epochs in the metadata. Without
        // such records, all replicas' logs are prefixes of the same log. So the end offset is
        // enough to rank them, and `epoch_start` and `committed` are not needed.
        LogCopy {
            end,
            epoch_start: Offset::ZERO,
            committed: None,
            is_intact: !view.is_damaged(),
        }
    }

    /// Describes a log whose partition has no leader epochs in the metadata, as below feature level
    /// 14. Such logs are ranked by the last record that each replica knows to be committed.
    pub(crate) fn without_recorded_epochs(view: &LogView, commit_mark: Offset) -> LogCopy {
        let ends = LogEnds::of(view, commit_mark);
        LogCopy {
            end: ends.end,
            epoch_start: ends.epoch_start,
            committed: ends.committed,
            is_intact: !view.is_damaged(),
        }
    }
}

/// The copies that brokers have reported.
#[derive(Debug, Default)]
pub struct Copies(BTreeMap<PartitionKey, BTreeMap<BrokerId, LogCopy>>);

impl Copies {
    /// Returns the live brokers, which must all report their copies. Returns an empty list if one
    /// of them runs a version that cannot report, because its copy could not be compared.
    pub fn brokers_to_query(image: &Image) -> Vec<BrokerId> {
        let live = || image.brokers().filter(|broker| !broker.fenced);
        if live().any(|broker| broker.feature_level_max < RECOVERY_LEVEL) {
            return Vec::new();
        }
        live().map(|broker| broker.id).collect()
    }

    pub fn insert(&mut self, key: PartitionKey, broker: BrokerId, copy: LogCopy) {
        self.0.entry(key).or_default().insert(broker, copy);
    }

    pub(super) fn contains(&self, key: PartitionKey, broker: BrokerId) -> bool {
        self.0
            .get(&key)
            .is_some_and(|copies| copies.contains_key(&broker))
    }

    /// Returns the broker with the best copy: `preferred`, unless another broker's copy is better.
    /// Copies are compared by these criteria, in order:
    ///
    /// - The records that a copy knows to be committed. A higher epoch does not imply more
    ///   committed records, because a leader can commit records of earlier epochs without writing
    ///   any.
    /// - The log end.
    /// - Damage. It matters least, because a damaged leader is repaired from its followers, whereas
    ///   a leader with a shorter log would truncate the longer copy.
    pub fn best(&self, key: PartitionKey, preferred: Option<BrokerId>) -> Option<BrokerId> {
        let copies = planted::substitute(Bug::LiveCopiesIgnored, self.0.get(&key), None);
        let copies = copies.into_iter().flatten();
        let committed = copies.clone().filter_map(|(_, copy)| copy.committed).max();
        let best = copies.max_by_key(|(id, copy)| {
            let is_complete = committed
                .is_none_or(|committed| !lacks_committed(copy.end, copy.epoch_start, committed));
            (
                is_complete,
                copy.end,
                copy.is_intact,
                Some(**id) == preferred,
            )
        });
        best.map(|(id, _)| *id).or(preferred)
    }
}
