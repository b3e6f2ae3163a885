//! A leader that lacks records resigns, and does not have its followers truncate them.

use headwater_record::Offset;

use crate::ids::{BrokerId, Peer};
use crate::metadata::LogEnd;
use crate::replica::fetch::Fetch;

/// A leader that was elected straight from its disk, which may be an old copy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unverified {
    /// The log when the leadership began.
    pub(super) end: LogEnd,
    /// The other in-sync and eligible replicas.
    pub(super) successors: Vec<BrokerId>,
}

impl Unverified {
    /// Whether this follower may hold acknowledged records that the leader lacks. It is then not told to truncate: it could
    /// lead without any loss, and will.
    pub fn is_behind(&self, follower: BrokerId, fetch: &Fetch) -> bool {
        let end = LogEnd {
            leader_epoch: fetch.last_epoch,
            offset: fetch.from,
        };
        // Such a log holds all that the leader has, so it is complete if the leader's is.
        let extends = end.leader_epoch == self.end.leader_epoch || self.end.offset == Offset::ZERO;
        // Without another complete replica, the leader may have committed more since.
        let can_lead =
            self.successors.contains(&follower) || (extends && !self.successors.is_empty());
        can_lead && end > self.end
    }
}

/// A leader's request to hand over to a follower.
#[derive(Clone, Copy)]
pub(super) struct Resignation {
    pub(super) follower: Peer,
    /// The follower may take the leader's place in the ISR. Otherwise in-sync and eligible replicas come first.
    pub(super) is_complete: bool,
}

impl Resignation {
    /// Decides on a follower whose log differs from the leader's.
    ///
    /// A leader that has committed other records at those offsets stays. No automatic choice would keep both histories.
    pub(super) fn due(
        unverified: Option<&Unverified>,
        committed: Offset,
        (follower, fetch): (Peer, &Fetch),
    ) -> Option<Resignation> {
        let is_refused = fetch
            .refused_truncation
            .is_some_and(|from| committed <= from);
        let is_complete = fetch.stored_end >= fetch.from
            && unverified.is_some_and(|leader| leader.is_behind(follower.broker, fetch));
        (is_refused || is_complete).then_some(Resignation {
            follower,
            is_complete,
        })
    }
}
