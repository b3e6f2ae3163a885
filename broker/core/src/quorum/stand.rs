//! Leader election. After an election timeout a broker first runs a pre-vote, so that one returning
//! from a partition does not depose a healthy leader.

use std::collections::BTreeSet;

use super::message::Body;
use super::{Context, Position, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::limits::{
    QUORUM_BEAT_MS, QUORUM_PATIENCE_MS_MAX, QUORUM_PATIENCE_MS_MIN, QUORUM_SESSION_MS,
};

/// The state of a campaigning broker.
pub(super) struct Candidate {
    is_trial: bool,
    /// Voters that have granted their vote.
    votes: BTreeSet<BrokerId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Campaign {
    PreVote,
    Election,
    /// An election requested by the leader.
    Transfer,
}

impl Quorum {
    /// Restarts the election timer with a new random timeout.
    pub(super) fn calm(&mut self, context: &Context) {
        let spread_ms = QUORUM_PATIENCE_MS_MAX - QUORUM_PATIENCE_MS_MIN;
        self.calm_since_ms = context.now_ms;
        self.patience_ms = QUORUM_PATIENCE_MS_MIN + context.random % spread_ms;
    }

    pub(super) fn stand_if_due(&mut self, context: &Context) {
        let voters = self.log.voters();
        let is_alone = voters.has(self.own) && voters.all().len() == 1;
        let silent_ms = context.now_ms.saturating_sub(self.calm_since_ms);
        if self.may_campaign() && (is_alone || silent_ms >= self.patience_ms) {
            self.stand(context, Campaign::PreVote);
        } else if silent_ms >= QUORUM_SESSION_MS {
            // A learner that receives nothing must not keep proposing its own unfencing.
            self.follow(None);
        }
    }

    /// A removed voter campaigns until its removal is committed, because the remaining voters may lack that entry and still
    /// need its vote. Its own vote does not count (section 4.2.2 of the Raft thesis).
    fn may_campaign(&self) -> bool {
        let was_voter = |voters: &Voters| voters.has(self.own);
        self.log.voters().has(self.own)
            || (self.committed < self.log.voters_since()
                && self.log.previous_voters().is_some_and(was_voter))
    }

    pub(super) fn stand(&mut self, context: &Context, campaign: Campaign) {
        let is_trial = campaign == Campaign::PreVote;
        let is_transfer = campaign == Campaign::Transfer;
        self.follow(None);
        self.calm(context);
        if self.rejoin.is_some() {
            return;
        }
        let term = self.ballot.term() + 1;
        if !is_trial {
            self.ballot.enter(term);
            self.ballot.give(self.own);
        }
        self.role = Role::Candidate(Candidate {
            is_trial,
            votes: BTreeSet::from([self.own]),
        });
        let last = self.log.last();
        for voter in self.log.voters().all() {
            if voter != self.own {
                self.send(
                    context,
                    voter,
                    term,
                    Body::AskVote {
                        last,
                        is_trial,
                        is_transfer,
                    },
                );
            }
        }
        self.count_votes(context);
    }

    fn count_votes(&mut self, context: &Context) {
        let Role::Candidate(Candidate { is_trial, votes }) = &self.role else {
            return;
        };
        if self.log.voters().agree(|broker| votes.contains(&broker)) {
            match is_trial {
                true => self.stand(context, Campaign::Election),
                false => self.lead(context),
            }
        }
    }

    pub(super) fn has_live_leader(&self, context: &Context) -> bool {
        let silent_ms = context.now_ms.saturating_sub(self.calm_since_ms);
        let hears_leader = self.leader.is_some() && silent_ms < QUORUM_PATIENCE_MS_MIN;
        hears_leader || matches!(self.role, Role::Leader(_))
    }

    pub(super) fn asked_for_vote(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        last: Position,
        is_trial: bool,
    ) {
        if !is_trial && term > self.ballot.term() {
            self.enter(context, term);
        }
        let present = self.ballot.term();
        let is_granted = self.rejoin.is_none()
            && last >= self.log.last()
            && match is_trial {
                true => term > present,
                false => term == present && self.ballot.give(from),
            };
        if is_granted && !is_trial {
            self.calm(context);
        }
        let term = if is_granted { term } else { present };
        let vote = Body::Vote {
            is_granted,
            is_trial,
        };
        self.send(context, from, term, vote);
    }

    pub(super) fn voted(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        is_granted: bool,
        was_trial: bool,
    ) {
        let present = self.ballot.term();
        if !is_granted {
            if term > present {
                self.enter(context, term);
            } else if term == present && !was_trial && matches!(self.role, Role::Candidate(_)) {
                // The vote may be split. A winner would send a heartbeat shortly, so a full timeout
                // would only prolong the failover.
                self.calm_since_ms = context.now_ms;
                self.patience_ms = QUORUM_BEAT_MS + context.random % (2 * QUORUM_BEAT_MS);
            }
            return;
        }
        if let Role::Candidate(Candidate { is_trial, votes }) = &mut self.role
            && *is_trial == was_trial
            && term == present + u64::from(was_trial)
        {
            votes.insert(from);
            self.count_votes(context);
        }
    }
}
