//! Leader election. After an election timeout a broker first runs a pre-vote, so that a broker
//! returning from a network partition does not depose a healthy leader.

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};

use super::message::Body;
use super::{Context, Position, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::limits::{
    QUORUM_ELECTION_TIMEOUT_MS_MAX, QUORUM_ELECTION_TIMEOUT_MS_MIN, QUORUM_HEARTBEAT_MS,
    QUORUM_SESSION_MS,
};

/// The state of a campaigning broker.
#[derive(Clone, Debug)]
pub(super) struct Candidate {
    is_pre_vote: bool,
    /// Voters that have granted their vote.
    votes: BTreeSet<BrokerId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Campaign {
    PreVote,
    Election,
    /// An election that the leader requested in order to transfer leadership.
    Transfer,
}

impl Quorum {
    /// Restarts the election timer with a new random timeout.
    pub(super) fn reset_election_timer(&mut self, context: &Context) {
        let spread_ms = QUORUM_ELECTION_TIMEOUT_MS_MAX - QUORUM_ELECTION_TIMEOUT_MS_MIN;
        self.election_timer_start_ms = context.now_ms;
        self.election_timeout_ms = QUORUM_ELECTION_TIMEOUT_MS_MIN + context.random % spread_ms;
    }

    pub(super) fn campaign_if_due(&mut self, context: &Context) {
        let voters = self.log.voters();
        let is_sole_voter = voters.is_only(self.id);
        let silent_ms = context.now_ms.saturating_sub(self.election_timer_start_ms);
        if self.may_campaign() && (is_sole_voter || silent_ms >= self.election_timeout_ms) {
            self.campaign(context, Campaign::PreVote);
        } else if self.may_campaign() && self.should_campaign_early(context) {
            self.sessions_start_ms_min = context.now_ms + QUORUM_ELECTION_TIMEOUT_MS_MIN;
            self.campaign(context, Campaign::PreVote);
        } else if silent_ms >= QUORUM_SESSION_MS {
            // Forget the leader after a whole session without messages. Otherwise a learner that
            // can send but not receive would keep proposing to be unfenced.
            self.become_follower(None);
        }
    }

    /// Makes a learner without a leader contact the voters in the next step, so that they learn its
    /// address. It may have missed its promotion, and then they need its vote.
    ///
    /// The message is a pre-vote request for term 0, which every version rejects.
    pub fn announce_if_due(&mut self, context: &Context) {
        let silent_ms = context.now_ms.saturating_sub(self.announced_ms);
        let is_due = self.leader.is_none() && silent_ms >= QUORUM_ELECTION_TIMEOUT_MS_MAX;
        if !is_due || self.may_campaign() {
            return;
        }
        self.announced_ms = context.now_ms;
        for voter in self.log.voters().all() {
            let request = Body::RequestVote {
                last_log: self.log.last(),
                is_pre_vote: true,
                is_transfer: false,
            };
            self.send(context, voter, 0, request);
        }
    }

    /// Whether this broker may campaign. A removed voter still may until its removal is committed,
    /// because the remaining voters may lack that entry and be unable to elect a leader without it.
    /// Its own vote does not count (section 4.2.2 of the Raft thesis).
    fn may_campaign(&self) -> bool {
        let was_voter = |voters: &Voters| voters.contains(self.id);
        let is_being_removed = self.commit_index < self.log.voters_since_index()
            && self.log.previous_voters().is_some_and(was_voter);
        self.log.voters().contains(self.id)
            || planted::substitute(Bug::RemovedVoterDoesNotCampaign, is_being_removed, false)
    }

    pub(super) fn campaign(&mut self, context: &Context, kind: Campaign) {
        let is_pre_vote = kind == Campaign::PreVote;
        let is_transfer = kind == Campaign::Transfer;
        self.become_follower(None);
        self.last_known_leader.take_if(|_| is_transfer);
        self.reset_election_timer(context);
        if self.rejoin.is_some() || self.image.is_diverged() {
            return;
        }
        let term = self.hard_state.term() + 1;
        if !is_pre_vote {
            self.hard_state.enter_term(term);
            self.hard_state.try_vote(self.id);
        }
        self.role = Role::Candidate(Candidate {
            is_pre_vote,
            votes: BTreeSet::from([self.id]),
        });
        let last = self.log.last();
        for voter in self.log.voters().all() {
            if voter != self.id {
                self.send(
                    context,
                    voter,
                    term,
                    Body::RequestVote {
                        last_log: last,
                        is_pre_vote,
                        is_transfer,
                    },
                );
            }
        }
        self.count_votes(context);
    }

    fn count_votes(&mut self, context: &Context) {
        let Role::Candidate(Candidate { is_pre_vote, votes }) = &self.role else {
            return;
        };
        if self
            .log
            .voters()
            .has_majority(|broker| votes.contains(&broker))
        {
            if *is_pre_vote {
                self.campaign(context, Campaign::Election)
            } else {
                self.become_leader(context)
            }
        }
    }

    pub(super) fn has_live_leader(&self, context: &Context) -> bool {
        let silent_ms = context.now_ms.saturating_sub(self.election_timer_start_ms);
        let has_recent_leader = self.leader.is_some()
            && silent_ms < QUORUM_ELECTION_TIMEOUT_MS_MIN
            && self.stopped_leader(context).is_none();
        has_recent_leader || matches!(self.role, Role::Leader(_))
    }

    pub(super) fn handle_vote_request(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        last: Position,
        is_pre_vote: bool,
    ) {
        if !is_pre_vote && term > self.hard_state.term() {
            self.enter_term(context, term);
        }
        let current_term = self.hard_state.term();
        let is_up_to_date = planted::substitute(
            Bug::VoteComparesLength,
            last >= self.log.last(),
            last.index >= self.log.last().index,
        );
        let is_granted = self.rejoin.is_none()
            && is_up_to_date
            && if is_pre_vote {
                term > current_term
            } else {
                term == current_term && self.hard_state.try_vote(from)
            };
        if is_granted && !is_pre_vote {
            self.reset_election_timer(context);
        }
        let term = if is_granted { term } else { current_term };
        let vote = Body::Vote {
            is_granted,
            is_pre_vote,
        };
        self.send(context, from, term, vote);
    }

    pub(super) fn handle_vote_response(
        &mut self,
        context: &Context,
        from: BrokerId,
        term: u64,
        is_granted: bool,
        was_pre_vote: bool,
    ) {
        let current_term = self.hard_state.term();
        if !is_granted {
            if term > current_term {
                self.enter_term(context, term);
            } else if term == current_term
                && !was_pre_vote
                && matches!(self.role, Role::Candidate(_))
            {
                // The vote may be split, so retry after a short timeout. If another candidate has
                // won, its heartbeat arrives before then. Waiting a full election timeout would
                // only prolong the failover.
                self.election_timer_start_ms = context.now_ms;
                self.election_timeout_ms =
                    QUORUM_HEARTBEAT_MS + context.random % (2 * QUORUM_HEARTBEAT_MS);
            }
            return;
        }
        if let Role::Candidate(Candidate { is_pre_vote, votes }) = &mut self.role
            && *is_pre_vote == was_pre_vote
            && term == current_term + u64::from(was_pre_vote)
        {
            votes.insert(from);
            self.count_votes(context);
        }
    }
}
