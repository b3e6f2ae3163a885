//! A leader that lacks records resigns instead of making its followers truncate them.

use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::metadata::LogEnd;
use crate::replica::fetch::Fetch;

/// A leader that was elected with the log it had just loaded from disk, before any other replica
/// confirmed that log. The disk may have been restored from an old copy, so the log may lack
/// committed records.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnverifiedLeader {
    /// The log end when the broker became leader.
    pub(super) end: LogEnd,
    /// The other in-sync and eligible replicas, which could take over as leader.
    pub(super) successors: Vec<BrokerId>,
}

impl UnverifiedLeader {
    /// Whether the follower that sent `fetch` may hold acknowledged records that this leader lacks.
    /// If so, the follower is not told to truncate until a replica with all committed records has
    /// either confirmed the leader's log or taken over as leader.
    pub fn is_behind_follower(&self, fetch: &Fetch) -> bool {
        let end = LogEnd {
            leader_epoch: fetch.last_epoch,
            offset: fetch.fetch_offset,
        };
        !self.successors.is_empty() && end > self.end
    }
}

/// Whether a leader must resign in favour of a follower whose log diverges from the leader's log.
///
/// If the leader has itself committed other records at the diverging offsets, it does not resign.
/// Either choice would then lose committed records, so it is not made automatically.
pub(super) fn must_resign(
    unverified: Option<&UnverifiedLeader>,
    committed: Offset,
    (follower, fetch): (Peer, &Fetch),
) -> bool {
    let follower_has_committed_more = fetch
        .rejected_truncation
        .is_some_and(|from| committed <= from);
    let has_successor = |it: &UnverifiedLeader| {
        it.successors.contains(&follower.broker) && it.is_behind_follower(fetch)
    };
    follower_has_committed_more || unverified.is_some_and(has_successor)
}
