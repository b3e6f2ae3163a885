//! Periodic maintenance: sessions and leases, stepping down, membership changes, and fencing or
//! retiring brokers.

use std::collections::BTreeSet;

use super::entry::Payload;
use super::{Context, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::lease;
use crate::limits::{
    QUORUM_ELECTION_TIMEOUT_MS_MAX, QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_SESSION_MS,
    QUORUM_VOTER_REPLACE_MS,
};
use crate::metadata::{AdminState, Broker, Command, EncodedCommand, SAFETY_LEVEL};

impl Quorum {
    /// Returns the send time of this broker's latest message that the quorum has certainly
    /// received. For the leader that means a majority, for others the leader.
    pub(super) fn confirmed_ms(&self, context: &Context) -> Option<u64> {
        let confirmed_by = |broker: BrokerId| self.contacts.get(&broker)?.confirmed_ms();
        match &self.role {
            Role::Leader(_) => {
                let confirmed = self.log.voters().majority_value(|broker| {
                    if broker == self.id {
                        context.now_ms
                    } else {
                        confirmed_by(broker).unwrap_or(0)
                    }
                });
                Some(confirmed).filter(|ms| *ms > 0)
            }
            Role::Follower | Role::Candidate(_) => confirmed_by(self.leader?),
        }
    }

    /// [`Quorum::confirmed_ms`], or a recent confirmation by the previous leader, so that a change of leader does not end the
    /// session. The next leader waits longer than that before it fences a broker.
    pub(super) fn session_ms(&self, context: &Context) -> Option<u64> {
        let is_recent =
            |ms: &u64| context.now_ms.saturating_sub(*ms) < QUORUM_ELECTION_TIMEOUT_MS_MAX;
        let previous = self.last_confirmed_ms.filter(is_recent);
        self.confirmed_ms(context).max(previous)
    }

    /// Renews the lease. A broker whose lease has expired may have lost its partition leaderships,
    /// so it needs current metadata, not just one confirmed message.
    pub(super) fn renew_lease(&mut self, context: &Context) {
        let is_valid = |ms: u64| !lease::is_expired(ms, context.now_ms);
        let is_current = match &self.role {
            Role::Leader(leader_state) => self.committed >= leader_state.term_start_index,
            Role::Follower | Role::Candidate(_) => self.caught_up_ms.is_some_and(is_valid),
        };
        let may_renew = self.lease_ms.is_some_and(is_valid) || (is_current && self.is_unfenced());
        self.lease_ms = self.session_ms(context).filter(|_| may_renew);
    }

    /// Also checks uncommitted entries. A fenced broker requests unfencing only after it has
    /// relinquished its leaderships.
    fn is_unfenced(&self) -> bool {
        let mut pending = (self.applied + 1..).map_while(|index| self.log.entry(index));
        self.image.broker(self.id).is_some_and(|broker| !broker.fenced)
            && !pending.any(|entry| {
                matches!(entry.command(), Ok(Some(Command::FenceBroker(it))) if it.broker == self.id)
            })
    }

    /// Returns the time before which this broker has applied everything committed. A deposed leader
    /// notices within [`QUORUM_ELECTION_TIMEOUT_MS_MAX`], so followers subtract that.
    pub(super) fn fresh_as_of_ms(&self, context: &Context) -> Option<u64> {
        match &self.role {
            Role::Leader(leader_state) if self.committed < leader_state.term_start_index => None,
            Role::Leader(_) => self.confirmed_ms(context),
            Role::Follower | Role::Candidate(_) => self
                .caught_up_ms?
                .checked_sub(QUORUM_ELECTION_TIMEOUT_MS_MAX),
        }
    }

    pub(super) fn maintain_leadership(&mut self, context: &Context) {
        let Role::Leader(leader_state) = &self.role else {
            return;
        };
        let confirmed_ms = self.confirmed_ms(context).unwrap_or(0);
        let voters = self.log.voters();
        let is_settled =
            self.committed >= self.log.voters_since().max(leader_state.term_start_index);
        let is_removed = is_settled && !voters.contains(self.id);
        let is_transferring = (is_removed || self.is_resigning) && self.drive_transfer(context);
        let has_lost_majority =
            context.now_ms.saturating_sub(confirmed_ms) > QUORUM_ELECTION_TIMEOUT_MS_MAX;
        if has_lost_majority || (is_removed && !is_transferring) {
            self.become_follower(None);
            return self.reset_election_timer(context);
        }
        if !is_settled || is_transferring {
            return;
        }
        if let Some(voters) = self.next_voters(context) {
            self.log
                .push(self.hard_state.term(), Payload::Voters(voters));
        }
        self.fence_and_retire_brokers(context);
        self.raise_to_safety_level(context);
    }

    /// No request needs [`SAFETY_LEVEL`], so the leader raises it once all brokers of a
    /// multi-broker cluster support it.
    fn raise_to_safety_level(&mut self, context: &Context) {
        let Role::Leader(leader_state) = &mut self.role else {
            return;
        };
        let (image, level) = (&self.image, SAFETY_LEVEL);
        let has_expired = |ms: u64| context.now_ms.saturating_sub(ms) >= QUORUM_SESSION_MS;
        let is_due = image.feature_level() < level
            && leader_state.raise_proposed_ms.is_none_or(has_expired)
            && image.brokers().count() > 1
            && image.brokers().all(|it| it.feature_level_max >= level);
        if is_due {
            leader_state.raise_proposed_ms = Some(context.now_ms);
            let command = Command::RaiseFeatureLevel { level };
            let command = EncodedCommand::encode(&command, image)
                .expect("the command is small and supported");
            self.log
                .push(self.hard_state.term(), Payload::Command(command.into()));
        }
    }

    /// Proposes to fence brokers whose session has expired, and to retire decommissioned ones that
    /// are empty.
    fn fence_and_retire_brokers(&mut self, context: &Context) {
        let voters = self.log.voters();
        let command_for = |broker: &Broker| {
            let may_lead = broker.id != self.id && !broker.fenced;
            if may_lead && self.is_session_expired(context, broker) {
                return Some((broker.id, Command::FenceBroker(broker.peer())));
            }
            let has_left = broker.admin_state == AdminState::Leaving
                && broker.replicas == 0
                && !voters.contains(broker.id);
            let retire = Command::RetireBroker { broker: broker.id };
            has_left.then_some((broker.id, retire))
        };
        let commands: Vec<(BrokerId, Command)> =
            self.image.brokers().filter_map(command_for).collect();
        let Role::Leader(leader_state) = &mut self.role else {
            return;
        };
        for (broker, command) in commands {
            let proposed_ms = leader_state.removal_proposed_ms.entry(broker).or_insert(0);
            if context.now_ms.saturating_sub(*proposed_ms) < QUORUM_SESSION_MS {
                continue;
            }
            *proposed_ms = context.now_ms;
            let command = EncodedCommand::encode(&command, &self.image)
                .expect("the command is small and supported");
            self.log
                .push(self.hard_state.term(), Payload::Command(command.into()));
        }
    }

    fn is_session_expired(&self, context: &Context, broker: &Broker) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        // Brokers only talk to the leader, so a new leader gives them a full session. The previous
        // leader has already been silent for an election timeout.
        let since_ms = if self.former_leader == Some(broker.id) {
            leader_state
                .since_ms
                .saturating_sub(QUORUM_ELECTION_TIMEOUT_MS_MIN)
        } else {
            leader_state.since_ms
        };
        let responded_ms = self.responded_ms(broker.id).unwrap_or(0).max(since_ms);
        context.now_ms.saturating_sub(responded_ms) >= QUORUM_SESSION_MS
    }

    /// Whether a broker has not responded to this leader for so long that it should lose its vote.
    fn is_dead(&self, context: &Context, broker: BrokerId) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        let responded_ms = self
            .responded_ms(broker)
            .unwrap_or(0)
            .max(leader_state.since_ms);
        broker != self.id && context.now_ms.saturating_sub(responded_ms) >= QUORUM_VOTER_REPLACE_MS
    }

    /// Returns the next voter configuration, if it should change. The set grows once enough brokers
    /// have caught up, and never has two members. A leaving broker votes until it can be replaced,
    /// or else until it holds no replicas. A dead one votes until a learner can replace it.
    fn next_voters(&self, context: &Context) -> Option<Voters> {
        let Voters { current, outgoing } = self.log.voters();
        if !outgoing.is_empty() {
            return Some(Voters {
                current: current.clone(),
                outgoing: Default::default(),
            });
        }
        let is_available = |id| id == self.id || self.has_caught_up(context, id);
        let is_candidate = |broker: &&Broker| {
            broker.admin_state != AdminState::Leaving
                && (current.contains(&broker.id) || is_available(broker.id))
        };
        let candidates = self.image.brokers().filter(is_candidate);
        let mut next: Vec<BrokerId> = candidates.map(|broker| broker.id).collect();
        // Prefer current voters, the leader first.
        next.sort_by_key(|id| {
            (
                self.is_dead(context, *id),
                !current.contains(id),
                !is_available(*id),
                *id != self.id,
            )
        });
        // No rack should hold a majority. Only interleave if all are available, so that an absent
        // broker is not chosen for its rack.
        if next.iter().all(|id| is_available(*id)) {
            next = self.image.racks().interleave(&next);
        }
        next.truncate(match next.len() {
            0..3 => 1,
            3..5 => 3,
            _ => 5,
        });
        let next: BTreeSet<BrokerId> = next.into_iter().collect();
        let is_draining_voter = |broker: &Broker| {
            broker.admin_state == AdminState::Leaving
                && broker.replicas > 0
                && current.contains(&broker.id)
        };
        let must_wait = next.len() < current.len() && self.image.brokers().any(is_draining_voter);
        // The change takes effect immediately, so without a live majority of the new voters nothing
        // could commit again.
        let has_majority = 2 * next.iter().filter(|id| is_available(**id)).count() > next.len();
        (has_majority && next != *current && !must_wait).then(|| Voters {
            current: next,
            outgoing: current.clone(),
        })
    }

    fn has_caught_up(&self, context: &Context, broker: BrokerId) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        let is_caught_up = leader_state
            .followers
            .get(&broker)
            .is_some_and(|follower| follower.match_index >= self.committed);
        is_caught_up && self.is_responsive(context, broker)
    }

    pub(super) fn responded_ms(&self, broker: BrokerId) -> Option<u64> {
        self.contacts.get(&broker)?.responded_ms()
    }

    /// Whether a broker has responded within the shortest election timeout.
    pub(super) fn is_responsive(&self, context: &Context, broker: BrokerId) -> bool {
        self.responded_ms(broker)
            .is_some_and(|ms| context.now_ms.saturating_sub(ms) < QUORUM_ELECTION_TIMEOUT_MS_MIN)
    }
}
