//! What the leader looks after: whether it still leads, who votes, and who is gone.

use std::collections::BTreeSet;

use super::entry::Payload;
use super::{Context, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::limits::{QUORUM_PATIENCE_MS_MAX, QUORUM_PATIENCE_MS_MIN, QUORUM_SESSION_MS};
use crate::metadata::{Broker, Command, Duty, EncodedCommand};

impl Quorum {
    /// When this broker sent the last message that the quorum has surely got: the leader goes by a majority, the others by
    /// the leader.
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

    /// Since when this broker may lack something that is committed. A leader that is deposed learns that within
    /// [`QUORUM_PATIENCE_MS_MAX`], and its followers with it.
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
        if is_dismissed || context.now_ms.saturating_sub(heard_ms) > QUORUM_PATIENCE_MS_MAX {
            self.follow(None);
            return self.calm(context);
        }
        if !is_settled {
            return;
        }
        if let Some(voters) = self.next_voters(context) {
            self.log.push(self.ballot.term(), Payload::Voters(voters));
        }
        self.judge_brokers(context);
    }

    /// Has brokers fenced that were not heard for a session, and retired that have left.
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
            let command = EncodedCommand::of(&command, &self.image).expect("it has bounds");
            self.log
                .push(self.ballot.term(), Payload::Command(command.into()));
        }
    }

    fn is_silent(&self, context: &Context, broker: &Broker) -> bool {
        let Role::Leader(leading) = &self.role else {
            return false;
        };
        // Brokers talk with the leader alone, so a new one gives them time. The leader before was last heard when the others
        // became impatient.
        let since_ms = match self.former_leader == Some(broker.id) {
            true => leading.since_ms.saturating_sub(QUORUM_PATIENCE_MS_MIN),
            false => leading.since_ms,
        };
        let heard_ms = self
            .contacts
            .get(&broker.id)
            .and_then(|contact| contact.heard_ms());
        let heard_ms = heard_ms.unwrap_or(0).max(since_ms);
        context.now_ms.saturating_sub(heard_ms) >= QUORUM_SESSION_MS
    }

    /// Who is to vote from now on, if others are. Voters become more when enough brokers have caught up, and never two. One
    /// that leaves the cluster votes until another one can in its place, or else until it holds nothing any more.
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
        // Those who vote go on, the leader first.
        next.sort_by_key(|id| (!present.contains(id), !is_here(*id), *id != self.own));
        // No rack should have a majority. A broker that is away must not be preferred for its rack.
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
        (!next.is_empty() && next != *present && !waits).then(|| Voters {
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
        let heard_ms = self
            .contacts
            .get(&broker)
            .and_then(|contact| contact.heard_ms());
        has_all && heard_ms.is_some_and(|ms| context.now_ms - ms < QUORUM_PATIENCE_MS_MIN)
    }
}
