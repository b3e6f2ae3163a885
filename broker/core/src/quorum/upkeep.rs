//! Periodic duties: sessions and leases, stepping down, membership changes, and fencing or retiring
//! brokers.

use std::collections::BTreeSet;

use super::entry::Payload;
use super::{Context, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::lease;
use crate::limits::{
    QUORUM_PATIENCE_MS_MAX, QUORUM_PATIENCE_MS_MIN, QUORUM_SESSION_MS, QUORUM_VOTER_REPLACE_MS,
};
use crate::metadata::{Broker, Command, Duty, EncodedCommand, SAFETY_LEVEL};

impl Quorum {
    /// Returns the send time of this broker's latest message that the quorum has certainly
    /// received. For the leader that means a majority, for others the leader.
    pub(super) fn confirmed_ms(&self, context: &Context) -> Option<u64> {
        let of = |broker: BrokerId| self.contacts.get(&broker)?.confirmed_ms();
        match &self.role {
            Role::Leader(_) => {
                let confirmed = self
                    .log
                    .voters()
                    .reached(|broker| match broker == self.own {
                        true => context.now_ms,
                        false => of(broker).unwrap_or(0),
                    });
                Some(confirmed).filter(|ms| *ms > 0)
            }
            Role::Follower | Role::Candidate(_) => of(self.leader?),
        }
    }

    /// [`Quorum::confirmed_ms`], or a recent confirmation by the previous leader, so that a change of leader does not end the
    /// session. The next leader waits longer than that before it fences a broker.
    pub(super) fn session_ms(&self, context: &Context) -> Option<u64> {
        let is_recent = |ms: &u64| context.now_ms.saturating_sub(*ms) < QUORUM_PATIENCE_MS_MAX;
        let previous = self.last_confirmed_ms.filter(is_recent);
        self.confirmed_ms(context).max(previous)
    }

    /// Renews the lease. A broker whose lease has expired may have lost its partition leaderships,
    /// so it needs current metadata, not just one confirmed message.
    pub(super) fn renew_lease(&mut self, context: &Context) {
        let is_valid = |ms: u64| !lease::is_expired(ms, context.now_ms);
        let is_current = match &self.role {
            Role::Leader(leading) => self.committed >= leading.begun,
            Role::Follower | Role::Candidate(_) => self.followed_ms.is_some_and(is_valid),
        };
        let may_renew = self.lease_ms.is_some_and(is_valid) || (is_current && self.is_unfenced());
        self.lease_ms = self.session_ms(context).filter(|_| may_renew);
    }

    /// Also checks uncommitted entries. A fenced broker requests unfencing only after it has given
    /// up its leaderships.
    fn is_unfenced(&self) -> bool {
        let mut pending = (self.applied + 1..).map_while(|index| self.log.entry(index));
        self.image.broker(self.own).is_some_and(|own| !own.fenced)
            && !pending.any(|entry| {
                matches!(entry.command(), Ok(Some(Command::FenceBroker(it))) if it.broker == self.own)
            })
    }

    /// Returns the time before which this broker has applied everything committed. A deposed leader
    /// notices within [`QUORUM_PATIENCE_MS_MAX`], so followers subtract that.
    pub(super) fn informed_ms(&self, context: &Context) -> Option<u64> {
        match &self.role {
            Role::Leader(leading) if self.committed < leading.begun => None,
            Role::Leader(_) => self.confirmed_ms(context),
            Role::Follower | Role::Candidate(_) => {
                self.followed_ms?.checked_sub(QUORUM_PATIENCE_MS_MAX)
            }
        }
    }

    pub(super) fn keep_up(&mut self, context: &Context) {
        let Role::Leader(leading) = &self.role else {
            return;
        };
        let heard_ms = self.confirmed_ms(context).unwrap_or(0);
        let voters = self.log.voters();
        let is_settled = self.committed >= self.log.voters_since().max(leading.begun);
        let is_dismissed = is_settled && !voters.has(self.own);
        let is_transferring =
            (is_dismissed || self.is_resigning) && self.keep_transferring(context);
        let has_lost_majority = context.now_ms.saturating_sub(heard_ms) > QUORUM_PATIENCE_MS_MAX;
        if has_lost_majority || (is_dismissed && !is_transferring) {
            self.follow(None);
            return self.calm(context);
        }
        if !is_settled || is_transferring {
            return;
        }
        if let Some(voters) = self.next_voters(context) {
            self.log.push(self.ballot.term(), Payload::Voters(voters));
        }
        self.judge_brokers(context);
        self.raise_to_safety_level(context);
    }

    /// No request needs [`SAFETY_LEVEL`], so the leader raises it once every broker of several supports it.
    fn raise_to_safety_level(&mut self, context: &Context) {
        let Role::Leader(leading) = &mut self.role else {
            return;
        };
        let (image, level) = (&self.image, SAFETY_LEVEL);
        let has_expired = |ms: u64| context.now_ms.saturating_sub(ms) >= QUORUM_SESSION_MS;
        let is_due = image.feature_level() < level
            && leading.raise_proposed_ms.is_none_or(has_expired)
            && image.brokers().count() > 1
            && image.brokers().all(|it| it.feature_level_max >= level);
        if is_due {
            leading.raise_proposed_ms = Some(context.now_ms);
            let command = Command::RaiseFeatureLevel { level };
            let command =
                EncodedCommand::of(&command, image).expect("the command is small and supported");
            self.log
                .push(self.ballot.term(), Payload::Command(command.into()));
        }
    }

    /// Proposes to fence brokers whose session has expired, and to retire decommissioned ones that
    /// are empty.
    fn judge_brokers(&mut self, context: &Context) {
        let voters = self.log.voters();
        let verdict = |broker: &Broker| {
            let may_lead = broker.id != self.own && !broker.fenced;
            if may_lead && self.is_silent(context, broker) {
                return Some((broker.id, Command::FenceBroker(broker.peer())));
            }
            let has_left =
                broker.duty == Duty::Leaving && broker.replicas == 0 && !voters.has(broker.id);
            let retire = Command::RetireBroker { broker: broker.id };
            has_left.then_some((broker.id, retire))
        };
        let verdicts: Vec<(BrokerId, Command)> = self.image.brokers().filter_map(verdict).collect();
        let Role::Leader(leading) = &mut self.role else {
            return;
        };
        for (broker, command) in verdicts {
            let asked_ms = leading.judged_ms.entry(broker).or_insert(0);
            if context.now_ms.saturating_sub(*asked_ms) < QUORUM_SESSION_MS {
                continue;
            }
            *asked_ms = context.now_ms;
            let command = EncodedCommand::of(&command, &self.image)
                .expect("the command is small and supported");
            self.log
                .push(self.ballot.term(), Payload::Command(command.into()));
        }
    }

    fn is_silent(&self, context: &Context, broker: &Broker) -> bool {
        let Role::Leader(leading) = &self.role else {
            return false;
        };
        // Brokers only talk to the leader, so a new leader gives them a full session. The previous
        // leader has already been silent for an election timeout.
        let since_ms = match self.former_leader == Some(broker.id) {
            true => leading.since_ms.saturating_sub(QUORUM_PATIENCE_MS_MIN),
            false => leading.since_ms,
        };
        let responded_ms = self.responded_ms(broker.id).unwrap_or(0).max(since_ms);
        context.now_ms.saturating_sub(responded_ms) >= QUORUM_SESSION_MS
    }

    /// Whether a broker has not responded to this leader for so long that it should lose its vote.
    fn is_dead(&self, context: &Context, broker: BrokerId) -> bool {
        let Role::Leader(leading) = &self.role else {
            return false;
        };
        let responded_ms = self.responded_ms(broker).unwrap_or(0).max(leading.since_ms);
        broker != self.own && context.now_ms.saturating_sub(responded_ms) >= QUORUM_VOTER_REPLACE_MS
    }

    /// Returns the next voter configuration, if it should change. The set grows once enough brokers
    /// have caught up, and never has two members. A leaving broker votes until it can be replaced,
    /// or else until it holds no replicas. A dead one votes until a learner can replace it.
    fn next_voters(&self, context: &Context) -> Option<Voters> {
        let Voters { present, former } = self.log.voters();
        if !former.is_empty() {
            return Some(Voters {
                present: present.clone(),
                former: Default::default(),
            });
        }
        let is_here = |id| id == self.own || self.has_caught_up(context, id);
        let stays = |broker: &&Broker| {
            broker.duty != Duty::Leaving && (present.contains(&broker.id) || is_here(broker.id))
        };
        let staying = self.image.brokers().filter(stays);
        let mut next: Vec<BrokerId> = staying.map(|broker| broker.id).collect();
        // Prefer current voters, the leader first.
        next.sort_by_key(|id| {
            (
                self.is_dead(context, *id),
                !present.contains(id),
                !is_here(*id),
                *id != self.own,
            )
        });
        // No rack should hold a majority. Only interleave if all are available, so that an absent
        // broker is not chosen for its rack.
        if next.iter().all(|id| is_here(*id)) {
            next = self.image.racks().interleave(&next);
        }
        next.truncate(match next.len() {
            0..3 => 1,
            3..5 => 3,
            _ => 5,
        });
        let next: BTreeSet<BrokerId> = next.into_iter().collect();
        let leaves_later = |broker: &Broker| {
            broker.duty == Duty::Leaving && broker.replicas > 0 && present.contains(&broker.id)
        };
        let waits = next.len() < present.len() && self.image.brokers().any(leaves_later);
        // The change takes effect immediately, so without a live majority of the new voters nothing
        // could commit again.
        let has_majority = 2 * next.iter().filter(|id| is_here(**id)).count() > next.len();
        (has_majority && next != *present && !waits).then(|| Voters {
            present: next,
            former: present.clone(),
        })
    }

    fn has_caught_up(&self, context: &Context, broker: BrokerId) -> bool {
        let Role::Leader(leading) = &self.role else {
            return false;
        };
        let has_all = leading
            .followers
            .get(&broker)
            .is_some_and(|other| other.has >= self.committed);
        has_all && self.is_responsive(context, broker)
    }

    pub(super) fn responded_ms(&self, broker: BrokerId) -> Option<u64> {
        self.contacts.get(&broker)?.responded_ms()
    }

    /// Whether a broker has responded within the shortest election timeout.
    pub(super) fn is_responsive(&self, context: &Context, broker: BrokerId) -> bool {
        let responded_ms = self.responded_ms(broker);
        responded_ms.is_some_and(|ms| context.now_ms.saturating_sub(ms) < QUORUM_PATIENCE_MS_MIN)
    }
}
