//! Early failover from a broker whose address refuses connections, as it does once its process has
//! ended. A slow or paused process still has its listener, so load causes no refused connection.
//!
//! A firewall or a proxy can also refuse, while the broker runs and holds its lease. ADR 37 explains
//! why that is safe.

use super::{Context, Quorum, Role};
use crate::ids::BrokerId;
use crate::limits::{
    QUORUM_CAMPAIGN_STAGGER_MS, QUORUM_HEARTBEAT_MS, QUORUM_REFUSED_GAP_MS_MAX, QUORUM_REFUSED_MS,
    QUORUM_SESSION_MS,
};

/// A series of refused connections to one broker, with no message from it in between.
#[derive(Clone, Copy, Debug)]
pub(super) struct RefusedConnections {
    first_ms: u64,
    last_ms: u64,
}

impl RefusedConnections {
    /// Measured between refused connections, so that a stall of this broker cannot prolong a single one.
    fn duration_ms(self) -> u64 {
        self.last_ms.saturating_sub(self.first_ms)
    }

    fn is_ongoing(self, context: &Context) -> bool {
        context.now_ms.saturating_sub(self.last_ms) <= QUORUM_REFUSED_GAP_MS_MAX
    }
}

impl Quorum {
    /// Ignores a broker that has not been in contact: it may be starting, or have another address.
    pub(super) fn record_refused_connection(&mut self, context: &Context, broker: BrokerId) {
        let last_ms = context.now_ms;
        let timestamps = self.peer_timestamps.get(&broker);
        let received_ms = timestamps.and_then(|it| it.received_ms());
        if received_ms.is_some_and(|ms| last_ms.saturating_sub(ms) < QUORUM_SESSION_MS) {
            let ongoing = self.ongoing_refused_connections(context, broker);
            let first_ms = ongoing.map_or(last_ms, |it| it.first_ms);
            self.refused_connections
                .insert(broker, RefusedConnections { first_ms, last_ms });
        }
    }

    fn ongoing_refused_connections(
        &self,
        context: &Context,
        broker: BrokerId,
    ) -> Option<RefusedConnections> {
        let refused_connections = self.refused_connections.get(&broker).copied();
        refused_connections.filter(|it| it.is_ongoing(context))
    }

    /// Whether the leader fences a broker before its session has expired.
    ///
    /// A majority must have confirmed the leader between the first refused connection and one in this step. A
    /// leader whose own firewall rejects all connections would otherwise fence every broker.
    pub(super) fn should_fence_early(&self, context: &Context, broker: BrokerId) -> bool {
        self.refused_connections.get(&broker).is_some_and(|it| {
            it.duration_ms() >= QUORUM_REFUSED_MS
                && it.last_ms == context.now_ms
                && self.confirmed_ms(context) >= Some(it.first_ms)
        })
    }

    /// Returns the current term's leader if it is presumed to have stopped, and the time for which
    /// it has been.
    pub(super) fn stopped_leader(&self, context: &Context) -> Option<(BrokerId, u64)> {
        let is_current = |(_, term): &(BrokerId, u64)| *term == self.hard_state.term();
        let (leader, _) = self.last_known_leader.filter(is_current)?;
        let refused_ms = self
            .ongoing_refused_connections(context, leader)?
            .duration_ms();
        Some((leader, refused_ms.checked_sub(QUORUM_REFUSED_MS)?))
    }

    /// Whether to start a pre-vote before the election timeout. All voters notice a stopped leader
    /// at once, so they take turns by id. The pre-vote repeats, because voters that have not noticed
    /// yet ignore it.
    pub(super) fn should_campaign_early(&self, context: &Context) -> bool {
        let Some((leader, stopped_ms)) = self.stopped_leader(context) else {
            return false;
        };
        let voters = self.log.voters().all().into_iter();
        let rank = voters.filter(|id| *id != leader && *id < self.id).count() as u64;
        stopped_ms >= rank * QUORUM_CAMPAIGN_STAGGER_MS
            && context.now_ms.saturating_sub(self.election_timer_start_ms) >= QUORUM_HEARTBEAT_MS
    }

    /// Whether a fenced broker may lack the entry that fenced it while its lease was valid. The
    /// leader sends it no echo, which would extend that lease. Any earlier term may hold such an entry.
    pub(super) fn may_have_missed_fence(&self, broker: BrokerId) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        let fence_index = leader_state.early_fence_indexes.get(&broker);
        let fence_index = *fence_index.unwrap_or(&leader_state.term_start_index);
        let follower = leader_state.followers.get(&broker);
        self.image.broker(broker).is_some_and(|it| it.fenced)
            && follower.is_none_or(|it| it.match_index < fence_index)
    }
}
