//! Periodic maintenance: sessions and leases, stepping down, membership changes, and fencing or
//! retiring brokers.

use std::collections::BTreeSet;

use super::entry::{Entry, Payload};
use super::{Context, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::lease;
use crate::limits::{
    QUORUM_ELECTION_TIMEOUT_MS_MAX, QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_SESSION_MS,
    QUORUM_VOTER_REPLACE_MS,
};
use crate::metadata::{
    AdminState, Broker, Command, EncodedCommand, Image, MetadataError, OUTCOMES_LEVEL, SAFETY_LEVEL,
};

/// The longest time, by a follower's clock, for which a deposed leader continues to lead. The leader
/// steps down after [`QUORUM_ELECTION_TIMEOUT_MS_MAX`] by its own clock. The follower's clock may run
/// a fifth faster, which is the difference that a [`lease`] tolerates.
pub(super) const DEPOSED_LEADER_MS_MAX: u64 = QUORUM_ELECTION_TIMEOUT_MS_MAX * 6 / 5;

impl Quorum {
    /// Returns the send time of this broker's latest message that the quorum has certainly
    /// received. If this broker is the leader, a majority of the voters must have received the
    /// message. Otherwise the leader must have received it.
    pub(super) fn confirmed_ms(&self, context: &Context) -> Option<u64> {
        let confirmed_by = |broker: BrokerId| self.peer_timestamps.get(&broker)?.confirmed_ms();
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

    /// Returns the time at which the session was last renewed. This is [`Quorum::confirmed_ms`], or
    /// a value confirmed under the previous leader if it is less than the maximum election timeout
    /// old, so that a change of leader does not end the session. That is safe because a new leader
    /// waits longer than this timeout before it fences a silent broker.
    pub(super) fn session_renewed_at_ms(&self, context: &Context) -> Option<u64> {
        let is_recent =
            |ms: &u64| context.now_ms.saturating_sub(*ms) < QUORUM_ELECTION_TIMEOUT_MS_MAX;
        let previous = self.last_confirmed_ms.filter(is_recent);
        self.confirmed_ms(context).max(previous)
    }

    /// Renews the lease that lets this broker act as a partition leader.
    ///
    /// A valid lease is extended whenever the quorum confirms a message from this broker. On a
    /// quorum follower, the lease starts no later than the last time at which its metadata was
    /// current. The reason is that the follower may have missed a planned handover of a partition,
    /// after which the new leader waits for only one lease period.
    ///
    /// After the lease has expired, other brokers may have taken over this broker's partitions.
    /// Renewal then also requires metadata that is up to date and shows this broker as unfenced.
    pub(super) fn renew_lease(&mut self, context: &Context) {
        let is_valid = |ms: u64| !lease::is_expired(ms, context.now_ms);
        let (is_current, limit_ms) = match &self.role {
            Role::Leader(_) => (self.is_leader_up_to_date(), Some(context.now_ms)),
            Role::Follower | Role::Candidate(_) => (
                self.caught_up_ms.is_some_and(is_valid),
                self.caught_up_ms.max(self.lease_renewed_at_ms),
            ),
        };
        let may_renew =
            self.lease_renewed_at_ms.is_some_and(is_valid) || (is_current && self.is_unfenced());
        self.lease_renewed_at_ms = self
            .session_renewed_at_ms(context)
            .min(limit_ms)
            .filter(|_| may_renew && !self.image.is_diverged());
    }

    /// Whether this broker is unfenced in the image, and no entry that is still uncommitted would
    /// fence it.
    ///
    /// A fenced broker requests unfencing only after it has stopped leading its partitions.
    fn is_unfenced(&self) -> bool {
        let fences = |entry: &Entry| {
            matches!(entry.command(), Ok(Some(Command::FenceBroker(it))) if it.broker == self.id)
                || matches!(entry.outcome(), Ok(Some(outcome)) if outcome.fences(self.id))
        };
        self.image
            .broker(self.id)
            .is_some_and(|broker| !broker.fenced)
            && !self
                .log
                .entries_after(self.applied_index)
                .iter()
                .any(fences)
    }

    /// Returns a time T such that every entry committed before T is applied on this broker.
    ///
    /// A follower's leader may already have been deposed without knowing it. Its successor can
    /// commit at once, as after a transfer, so a follower subtracts all of
    /// [`DEPOSED_LEADER_MS_MAX`] from the time at which it had caught up.
    pub(super) fn fresh_as_of_ms(&self, context: &Context) -> Option<u64> {
        match &self.role {
            _ if self.image.is_diverged() => None,
            Role::Leader(_) if !self.is_leader_up_to_date() => None,
            Role::Leader(_) => self.confirmed_ms(context),
            Role::Follower | Role::Candidate(_) => {
                self.caught_up_ms?.checked_sub(DEPOSED_LEADER_MS_MAX)
            }
        }
    }

    pub(super) fn maintain_leadership(&mut self, context: &Context) -> Result<(), MetadataError> {
        let Role::Leader(leader_state) = &self.role else {
            return Ok(());
        };
        let confirmed_ms = self.confirmed_ms(context).unwrap_or(0);
        let voters = self.log.voters();
        let is_term_and_config_committed = self.commit_index
            >= self
                .log
                .voters_since_index()
                .max(leader_state.term_start_index);
        let is_removed = is_term_and_config_committed && !voters.contains(self.id);
        let is_transferring = (is_removed || self.is_resigning) && self.drive_transfer(context);
        let has_lost_majority =
            context.now_ms.saturating_sub(confirmed_ms) > QUORUM_ELECTION_TIMEOUT_MS_MAX;
        if has_lost_majority || (is_removed && !is_transferring) {
            self.become_follower(None);
            self.reset_election_timer(context);
            return Ok(());
        }
        if !is_term_and_config_committed || is_transferring || self.has_backlog() {
            return Ok(());
        }
        if let Some(voters) = self.next_voters(context) {
            self.log
                .push(self.hard_state.term(), Payload::Voters(voters));
        }
        self.fence_and_retire_brokers(context)?;
        self.raise_feature_level()
    }

    /// Raises a multi-broker cluster to [`SAFETY_LEVEL`] or [`OUTCOMES_LEVEL`] once all its brokers
    /// support that. No client request triggers these upgrades, so the leader has to propose them.
    fn raise_feature_level(&mut self) -> Result<(), MetadataError> {
        let due_level = |image: &Image| {
            let is_due = |level: &u32| {
                image.feature_level() < *level
                    && image.brokers().nth(1).is_some()
                    && image.supports_feature_level(*level)
            };
            [OUTCOMES_LEVEL, SAFETY_LEVEL].into_iter().find(is_due)
        };
        // Uncommitted entries may already raise the level, or register an older broker.
        if let Some(level) = due_level(&self.image)
            && self
                .speculative_image()?
                .is_some_and(|image| due_level(&image) == Some(level))
        {
            self.append_own_command(&Command::RaiseFeatureLevel { level })?;
        }
        Ok(())
    }

    fn append_own_command(&mut self, command: &Command) -> Result<(), MetadataError> {
        let command = EncodedCommand::encode(command, &self.image);
        self.append_command(command.expect("the command is small and supported"))?;
        Ok(())
    }

    /// Proposes to fence brokers that have stopped or whose session has expired, and to retire
    /// decommissioned brokers that no longer hold replicas or vote.
    fn fence_and_retire_brokers(&mut self, context: &Context) -> Result<(), MetadataError> {
        let voters = self.log.voters();
        let command_for = |broker: &Broker| {
            let may_lead = broker.id != self.id && !broker.fenced;
            if may_lead
                && (self.is_session_expired(context, broker)
                    || self.should_fence_early(context, broker.id))
            {
                return Some((broker.id, Command::FenceBroker(broker.peer())));
            }
            // The leader leaves its own retirement to its successor, because brokers ignore the
            // messages of a retired broker, including `TimeoutNow`.
            let has_left = broker.admin_state == AdminState::Leaving
                && broker.id != self.id
                && broker.replica_count == 0
                && !voters.contains(broker.id);
            let retire = Command::RetireBroker { broker: broker.id };
            has_left.then_some((broker.id, retire))
        };
        let commands: Vec<(BrokerId, Command)> =
            self.image.brokers().filter_map(command_for).collect();
        for (broker, command) in commands {
            let is_early = matches!(command, Command::FenceBroker(_))
                && self.should_fence_early(context, broker);
            let Role::Leader(leader_state) = &mut self.role else {
                break;
            };
            // A broker can return and stop again within a session.
            let previous_index = leader_state.early_fence_indexes.get(&broker);
            let is_new = is_early && previous_index.is_none_or(|it| *it <= self.applied_index);
            let proposed_ms = leader_state.removal_proposed_ms.entry(broker).or_insert(0);
            if is_new || context.now_ms.saturating_sub(*proposed_ms) >= QUORUM_SESSION_MS {
                *proposed_ms = context.now_ms;
                if is_early {
                    tracing::warn!(%broker, "fencing a broker that refuses connections");
                    let index = self.log.last().index + 1;
                    leader_state.early_fence_indexes.insert(broker, index);
                }
                self.append_own_command(&command)?;
            }
        }
        Ok(())
    }

    fn is_session_expired(&self, context: &Context, broker: &Broker) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        // Brokers only talk to the leader, so a new leader does not know when they were last alive
        // and starts a full session for each. The previous term's leader had already been silent for
        // an election timeout, unless it transferred its leadership, so its session starts earlier.
        let previous_term = self.hard_state.term() - 1;
        let start_ms = leader_state.elected_at_ms.max(self.sessions_start_ms_min);
        let since_ms = if self.last_known_leader == Some((broker.id, previous_term)) {
            start_ms.saturating_sub(QUORUM_ELECTION_TIMEOUT_MS_MIN)
        } else {
            start_ms
        };
        let responded_ms = self.responded_ms(broker.id).unwrap_or(0).max(since_ms);
        context.now_ms.saturating_sub(responded_ms) >= QUORUM_SESSION_MS
    }

    /// Whether a broker has not responded to this leader for so long that it should be replaced as
    /// a voter.
    fn is_dead(&self, context: &Context, broker: BrokerId) -> bool {
        let Role::Leader(leader_state) = &self.role else {
            return false;
        };
        let responded_ms = self
            .responded_ms(broker)
            .unwrap_or(0)
            .max(leader_state.elected_at_ms);
        broker != self.id && context.now_ms.saturating_sub(responded_ms) >= QUORUM_VOTER_REPLACE_MS
    }

    /// Returns the next voter configuration, if it should change.
    ///
    /// - The set grows once enough brokers have caught up. It has one, three or five members.
    /// - A broker that is being decommissioned stays a voter until another broker can replace it
    ///   or, if no other one responds, until it holds no replicas.
    /// - A dead broker stays a voter until a learner can replace it.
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
        let mut new_voters: Vec<BrokerId> = candidates.map(|broker| broker.id).collect();
        // Prefer current voters, the leader first.
        new_voters.sort_by_key(|id| {
            (
                self.is_dead(context, *id),
                !current.contains(id),
                !is_available(*id),
                *id != self.id,
            )
        });
        // Alternate between racks, so that no rack holds a majority of the voters. Do this only if
        // all candidates are available; otherwise an unavailable broker could be chosen just for
        // its rack.
        if new_voters.iter().all(|id| is_available(*id)) {
            new_voters = self.image.racks().interleave(&new_voters);
        }
        new_voters.truncate(match new_voters.len() {
            0..3 => 1,
            3..5 => 3,
            _ => 5,
        });
        let new_voters: BTreeSet<BrokerId> = new_voters.into_iter().collect();
        let is_draining_voter = |broker: &Broker| {
            broker.admin_state == AdminState::Leaving
                && broker.replica_count > 0
                && current.contains(&broker.id)
        };
        // A learner is behind the commit index whenever the voters acknowledge an entry before it.
        let can_vote_soon = |broker: &&Broker| {
            broker.admin_state != AdminState::Leaving
                && (current.contains(&broker.id) || self.is_responsive(context, broker.id))
        };
        let must_wait = new_voters.len() < current.len()
            && (self.image.brokers().any(is_draining_voter)
                || self.image.brokers().filter(can_vote_soon).count() >= current.len());
        // A new configuration takes effect as soon as it is appended. Unless a majority of the new
        // voters is available, nothing could ever commit again.
        let has_majority =
            2 * new_voters.iter().filter(|id| is_available(**id)).count() > new_voters.len();
        (has_majority && new_voters != *current && !must_wait).then(|| Voters {
            current: new_voters,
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
            .is_some_and(|follower| follower.match_index >= self.commit_index);
        is_caught_up && self.is_responsive(context, broker)
    }

    pub(super) fn responded_ms(&self, broker: BrokerId) -> Option<u64> {
        self.peer_timestamps.get(&broker)?.responded_ms()
    }

    /// Whether a broker has responded within the shortest election timeout.
    pub(super) fn is_responsive(&self, context: &Context, broker: BrokerId) -> bool {
        self.responded_ms(broker)
            .is_some_and(|ms| context.now_ms.saturating_sub(ms) < QUORUM_ELECTION_TIMEOUT_MS_MIN)
    }
}
