//! Reports the quorum's status from the broker with the most current view.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_boxed::boxed;
use headwater_core::ids::BrokerId;
use headwater_core::quorum::Progress;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_client::ClusterServiceClient;

use super::Reports;
use crate::peer::fan_out::Responses;
use crate::runtime::auth::Principal;
use crate::runtime::limits::REPORT_TIMEOUT;

/// The quorum's status according to its leader, or else the broker with the most current view.
pub struct QuorumView {
    pub leader: Option<BrokerId>,
    pub term: u64,
    pub voters: BTreeMap<BrokerId, VoterView>,
}

/// A voter's progress. Each field is `None` if the leader does not know it.
#[derive(Default)]
pub struct VoterView {
    /// Time since the voter's last response to the leader.
    pub last_contact_ms: Option<i64>,
    /// Number of committed entries that the voter lacks.
    pub lag: Option<i64>,
}

impl Reports<'_> {
    /// Queries all brokers, since only the leader knows the voters' progress.
    #[boxed]
    pub async fn quorum_view(&self) -> QuorumView {
        let principal = Principal::local();
        let view = self.quorum_status(&principal, REPORT_TIMEOUT).await;
        let voter = |id: &i32| {
            let progress = view.progress.iter().find(|it| it.broker_id == *id);
            let voter = progress.map(|progress| VoterView {
                last_contact_ms: progress.last_contact_ms,
                lag: progress.lag_entries,
            });
            (BrokerId(*id as u32), voter.unwrap_or_default())
        };
        QuorumView {
            leader: u32::try_from(view.leader).ok().map(BrokerId),
            term: view.term as u64,
            voters: view.voters.iter().map(voter).collect(),
        }
    }

    #[boxed]
    pub async fn quorum_status(
        &self,
        principal: &Principal,
        timeout: Duration,
    ) -> v1::GetQuorumResponse {
        if principal.is_direct() {
            return self.own_quorum_view();
        }
        let call = |channel, request| async move {
            ClusterServiceClient::new(channel).get_quorum(request).await
        };
        let (others, request) = (
            self.broker.remote_brokers().other_brokers(),
            v1::GetQuorumRequest {},
        );
        let responses = self
            .broker
            .remote_brokers()
            .fan_out(others, timeout, request, call)
            .await;
        best_view(self.own_quorum_view(), responses)
    }

    fn own_quorum_view(self) -> v1::GetQuorumResponse {
        let quorum = self.broker.quorum_status();
        let own_id = self.broker.id();
        let now_ms = self.broker.now().monotonic_ms;
        let ids = |brokers: BTreeSet<BrokerId>| brokers.iter().map(|id| id.0 as i32).collect();
        let to_wire = |(id, progress): (BrokerId, Progress)| v1::VoterProgress {
            broker_id: id.0 as i32,
            last_contact_ms: progress
                .responded_ms
                .map(|ms| now_ms.saturating_sub(ms) as i64),
            lag_entries: progress.lag.map(|lag| lag as i64),
        };
        let mut progress = quorum.progress;
        // A single broker runs no quorum, so nothing reports its progress. Add an entry for it
        // here.
        if quorum.leader == Some(own_id) {
            progress.entry(own_id).or_insert(Progress {
                responded_ms: Some(now_ms),
                lag: Some(0),
            });
        }
        v1::GetQuorumResponse {
            leader: quorum.leader.map_or(-1, |leader| leader.0 as i32),
            term: quorum.term as i64,
            voters: ids(quorum.voters.current),
            former_voters: ids(quorum.voters.outgoing),
            view_of: Some(own_id.0 as i32),
            in_quorum: Some(self.broker.in_quorum()),
            progress: progress.into_iter().map(to_wire).collect(),
            unanswered: Vec::new(),
        }
    }
}

/// Selects the most current view. In order of priority, prefers a broker that is in contact with
/// the quorum, the higher term, the leader's view, and this broker's own view.
fn best_view(
    local_view: v1::GetQuorumResponse,
    responses: Responses<v1::GetQuorumResponse>,
) -> v1::GetQuorumResponse {
    let rank = |view: &v1::GetQuorumResponse| {
        let is_leader = view.view_of == Some(view.leader);
        (view.in_quorum, view.term, is_leader)
    };
    let mut best = local_view;
    for (id, mut view) in responses.succeeded {
        // Brokers of older versions set neither `view_of` nor `in_quorum`.
        view.view_of = Some(id.0 as i32);
        view.in_quorum.get_or_insert(view.leader >= 0);
        if rank(&view) > rank(&best) {
            best = view;
        }
    }
    best.unanswered = responses.failed;
    best
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view(leader: i32, term: i64, in_quorum: Option<bool>) -> v1::GetQuorumResponse {
        v1::GetQuorumResponse {
            leader,
            term,
            view_of: Some(1),
            in_quorum,
            ..Default::default()
        }
    }

    #[test]
    fn the_current_leaders_view_replaces_a_stale_one() {
        let (yes, no) = (Some(true), Some(false));
        for (own, second, third, expected) in [
            (view(-1, 9, no), view(3, 5, yes), view(3, 5, yes), 3),
            (view(1, 4, yes), view(3, 5, yes), view(-1, 4, no), 2),
            (view(-1, 4, no), view(2, 5, None), view(2, 5, yes), 2),
            (view(-1, 4, no), view(-1, 4, None), view(-1, 4, no), 1),
        ] {
            let responses = Responses {
                succeeded: vec![(BrokerId(2), second), (BrokerId(3), third)],
                failed: Vec::new(),
            };
            assert_eq!(best_view(own, responses).view_of, Some(expected));
        }
    }
}
