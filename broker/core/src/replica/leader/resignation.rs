//! A leader that lacks records resigns instead of making its followers truncate them.

use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::metadata::LogEnd;
use crate::replica::fetch::Fetch;

/// A leader that was elected straight from its disk, which may be an old copy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnverifiedLeader {
    /// The log end when the broker became leader.
    pub(super) end: LogEnd,
    /// The other in-sync and eligible replicas.
    pub(super) successors: Vec<BrokerId>,
}

impl UnverifiedLeader {
    /// Whether this follower may hold acknowledged records that the leader lacks. If so, it is not
    /// instructed to truncate until a complete replica has confirmed the leader's log or taken
    /// over.
    pub fn is_behind(&self, fetch: &Fetch) -> bool {
        let end = LogEnd {
            leader_epoch: fetch.last_epoch,
            offset: fetch.from,
        };
        !self.successors.is_empty() && end > self.end
    }
}

/// Whether a leader must resign in favour of a follower whose log diverges from its own.
///
/// A leader that has committed other records at those offsets stays, since no automatic choice
/// would keep both histories.
pub(super) fn is_due(
    unverified: Option<&UnverifiedLeader>,
    committed: Offset,
    (follower, fetch): (Peer, &Fetch),
) -> bool {
    let is_proven = fetch
        .rejected_truncation
        .is_some_and(|from| committed <= from);
    let has_successor =
        |it: &UnverifiedLeader| it.successors.contains(&follower.broker) && it.is_behind(fetch);
    is_proven || unverified.is_some_and(has_successor)
}
