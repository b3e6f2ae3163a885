//! Access to a [`Quorum`]'s private state for the exhaustive search in `sim/model` (feature
//! `model`).
//!
//! The search has no clock. Every step runs at the same instant, with at most one expired
//! [`Timer`], and the search tries each timer in each state.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use super::message::Body;
use super::{Context, Input, Message, Output, Position, Quorum, Role, Voters};
use crate::ids::BrokerId;
use crate::limits::{QUORUM_ELECTION_TIMEOUT_MS_MAX, QUORUM_ELECTION_TIMEOUT_MS_MIN};
use crate::metadata::{Image, MetadataError, encode_image};

/// The instant of every step. A timer that started at 0 has expired by then.
const NOW: Context = Context {
    now_ms: 1_000_000,
    random: 0,
};

/// A timer that expires before a step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Timer {
    /// A follower's election timeout. A leader has had no confirmation from a majority for as long.
    Election,
    Heartbeat,
    /// The time that followers have to install a snapshot.
    Snapshot,
    /// The timeout of a leadership transfer, or the pause after it.
    Transfer,
    /// A broker has been silent for so long that the leader fences and replaces it.
    Silence(BrokerId),
}

/// A copy of a broker's state between two steps, without its timestamps.
pub struct State {
    pub term: u64,
    pub voted_for: Option<BrokerId>,
    /// The position and chained checksum of the snapshot, and then of each entry.
    pub log: Vec<(Position, u32)>,
    pub voters: Voters,
    pub commit_index: u64,
    pub applied_index: u64,
    pub image: Arc<Image>,
    pub is_rejoining: bool,
    /// A hash of the whole state.
    pub fingerprint: u64,
    role: Role,
    leader: Option<BrokerId>,
    is_resigning: bool,
}

impl State {
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }
}

impl Quorum {
    pub fn state(&self) -> State {
        // No `..`: a new field must be copied, or be listed here as irrelevant.
        let Quorum {
            log,
            hard_state,
            image,
            applied_index,
            commit_index,
            role,
            leader,
            rejoin,
            is_resigning,
            // Constant, or empty between steps.
            id: _,
            outputs: _,
            // Set by `step_with_timer`.
            election_timer_start_ms: _,
            election_timeout_ms: _,
            peer_timestamps: _,
            // Only makes timers expire sooner.
            refused_connections: _,
            // Used only for sessions and leases.
            sessions_start_ms_min: _,
            send_time_offset_ms: _,
            last_known_leader: _,
            commit_known_ms: _,
            caught_up_ms: _,
            last_confirmed_ms: _,
            lease_renewed_at_ms: _,
            // Used only to report addresses.
            announced_ms: _,
            // Only reported.
            divergence: _,
        } = self;
        let entries = (log.start().index + 1..)
            .map_while(|index| Some((log.position(index)?, log.entry(index)?.checksum)));
        let mut role = role.clone();
        if let Role::Leader(leader_state) = &mut role {
            leader_state.elected_at_ms = NOW.now_ms;
        }
        let mut state = State {
            term: hard_state.term(),
            voted_for: hard_state.voted_for,
            log: [(log.start(), log.start_checksum)]
                .into_iter()
                .chain(entries)
                .collect(),
            voters: log.voters().clone(),
            commit_index: *commit_index,
            applied_index: *applied_index,
            image: image.clone(),
            is_rejoining: rejoin.is_some(),
            fingerprint: 0,
            role,
            leader: *leader,
            is_resigning: *is_resigning,
        };
        let mut hasher = DefaultHasher::new();
        (state.term, state.voted_for, &state.log, encode_image(image)).hash(&mut hasher);
        (commit_index, applied_index, leader).hash(&mut hasher);
        (state.is_rejoining, is_resigning, image.is_diverged()).hash(&mut hasher);
        format!("{:?}", (&state.role, &log.voters)).hash(&mut hasher);
        state.fingerprint = hasher.finish();
        state
    }

    /// Restores the volatile state of a broker that was just opened from the disk of `state`.
    pub fn restore(&mut self, state: &State) {
        if state.term > self.hard_state.term() {
            self.hard_state.enter_term(state.term);
        }
        self.hard_state.voted_for = state.voted_for;
        self.image = state.image.clone();
        self.applied_index = state.applied_index;
        self.commit_index = state.commit_index;
        self.role = state.role.clone();
        self.leader = state.leader;
        self.is_resigning = state.is_resigning;
    }

    pub fn request_resignation(&mut self) {
        self.resign(&NOW);
    }

    /// Calls [`Quorum::step`] with only `timer` expired. Unless it says otherwise, all `brokers`
    /// have just responded. A follower has waited long enough to grant votes, since ignoring a
    /// request has the same effect as losing it.
    pub fn step_with_timer(
        &mut self,
        brokers: impl Iterator<Item = BrokerId>,
        timer: Option<Timer>,
        inputs: Vec<Input>,
    ) -> Result<Vec<Output>, MetadataError> {
        self.election_timer_start_ms = NOW.now_ms - QUORUM_ELECTION_TIMEOUT_MS_MIN;
        self.election_timeout_ms = QUORUM_ELECTION_TIMEOUT_MS_MAX;
        let response = Message {
            term: 0,
            sent_ms: NOW.now_ms,
            echo_ms: NOW.now_ms,
            body: Body::AppendResponse {
                match_index: 0,
                is_rejected: false,
            },
        };
        self.peer_timestamps.clear();
        for broker in brokers {
            let timestamps = self.peer_timestamps.entry(broker).or_default();
            timestamps.record_message(NOW.now_ms, 0, &response);
        }
        if let Some(timer) = timer {
            self.expire(timer);
        }
        self.step(&NOW, inputs)
    }

    fn expire(&mut self, timer: Timer) {
        let Role::Leader(leader_state) = &mut self.role else {
            if timer == Timer::Election {
                self.election_timer_start_ms = 0;
            }
            return;
        };
        let followers = leader_state.followers.values_mut();
        match timer {
            Timer::Election => self.peer_timestamps.clear(),
            Timer::Heartbeat => followers.for_each(|it| it.last_sent_ms = None),
            Timer::Snapshot => followers.for_each(|it| {
                it.snapshot_sent_ms = it.snapshot_sent_ms.map(|_| 0);
            }),
            Timer::Transfer => match (
                &mut leader_state.transfer,
                &mut leader_state.failed_transfer,
            ) {
                (Some(transfer), _) => transfer.started_at_ms = 0,
                (None, Some((_, failed_at_ms))) => *failed_at_ms = 0,
                (None, None) => {}
            },
            Timer::Silence(broker) => {
                leader_state.elected_at_ms = 0;
                self.peer_timestamps.remove(&broker);
            }
        }
    }
}

impl Message {
    /// Returns the message without timestamps, and before it each shorter append that a leader
    /// would send if the entries were large.
    pub fn variants(mut self) -> Vec<Message> {
        (self.sent_ms, self.echo_ms) = (0, 0);
        let mut variants = vec![self.clone()];
        while let Body::Append { entries, .. } = &mut self.body
            && entries.len() > 1
        {
            entries.pop();
            variants.insert(0, self.clone());
        }
        variants
    }

    /// Returns a short description for traces.
    pub fn summary(&self) -> String {
        let body = match &self.body {
            Body::Append {
                prev_log,
                entries,
                commit_index,
            } => {
                let terms: Vec<u64> = entries.iter().map(|entry| entry.term).collect();
                format!("Append of terms {terms:?} after {prev_log:?}, commit {commit_index}")
            }
            Body::InstallSnapshot(snapshot) => format!("InstallSnapshot at {:?}", snapshot.last),
            body => format!("{body:?}"),
        };
        format!("term {}, {body}", self.term)
    }
}
