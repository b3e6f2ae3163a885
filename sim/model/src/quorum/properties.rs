//! The safety properties of figure 3.2 of the Raft thesis, and electability.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_core::quorum::Position;
use headwater_core::quorum::model::{State, Timer};

use super::nodes::{Event, Node, NodeId, Nodes, slot};

/// A property that must hold in every state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Invariant {
    /// A term has at most one leader.
    ElectionSafety,
    /// Two logs with the same term at an index are identical up to that index.
    LogMatching,
    /// A leader has every entry that was committed in its own or an earlier term.
    LeaderCompleteness,
    /// All brokers commit the same entries, and derive equal images from them.
    StateMachineSafety,
    /// If the faults stop, some broker can win an election.
    Electability,
    /// No step or restart fails.
    NoFailure,
}

impl Invariant {
    pub(super) fn name(self) -> &'static str {
        match self {
            Invariant::ElectionSafety => "election safety",
            Invariant::LogMatching => "log matching",
            Invariant::LeaderCompleteness => "leader completeness",
            Invariant::StateMachineSafety => "state machine safety",
            Invariant::Electability => "some broker can be elected",
            Invariant::NoFailure => "no step or restart fails",
        }
    }
}

/// The facts about a run that the brokers may since have forgotten.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct History {
    leaders: BTreeMap<u64, BrokerId>,
    committed: BTreeMap<u64, Commit>,
    /// The term, voter and candidate of each vote. Runs with different votes must not be merged.
    votes: BTreeSet<(u64, BrokerId, BrokerId)>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Commit {
    /// The entry's position, and its checksum, which also covers all earlier entries.
    entry: (Position, u32),
    /// The term of the first broker that committed it.
    term: u64,
}

impl History {
    /// Records the new state of a broker.
    pub(super) fn record(&mut self, Node { id, state, .. }: &Node) -> Result<(), Invariant> {
        if state.is_leader() && self.leaders.entry(state.term).or_insert(*id) != id {
            return Err(Invariant::ElectionSafety);
        }
        self.votes
            .extend(state.voted_for.map(|it| (state.term, *id, it)));
        let is_committed = |entry: &&(Position, u32)| entry.0.index <= state.commit_index;
        for &entry in state.log.iter().take_while(is_committed) {
            let term = state.term;
            let first = self.committed.entry(entry.0.index);
            if first.or_insert(Commit { entry, term }).entry != entry {
                return Err(Invariant::StateMachineSafety);
            }
        }
        Ok(())
    }

    /// Checks the logs of all brokers against each other and against the committed entries.
    pub(super) fn check_logs(&self, brokers: &[&State]) -> Result<(), Invariant> {
        for (count, broker) in brokers.iter().enumerate() {
            let conflicts = |(position, checksum): &(Position, u32)| {
                let mut others = brokers[..count]
                    .iter()
                    .filter_map(|it| entry(it, position.index));
                others.any(|other| other.0 == *position && other.1 != *checksum)
            };
            if broker.log.iter().any(conflicts) {
                return Err(Invariant::LogMatching);
            }
            // `record` has checked the snapshot, and thereby the entries before it.
            let mut after_snapshot = self.committed.range(broker.log[0].0.index..);
            let is_missing = |(index, commit): (&u64, &Commit)| {
                commit.term <= broker.term && entry(broker, *index) != Some(commit.entry)
            };
            if broker.is_leader() && after_snapshot.any(is_missing) {
                return Err(Invariant::LeaderCompleteness);
            }
        }
        Ok(())
    }
}

/// The image after each applied entry, across all runs: it may depend on nothing but the log.
#[derive(Default)]
pub(super) struct Images(BTreeMap<(Position, u32), Arc<Image>>);

impl Images {
    pub(super) fn record(&mut self, state: &State) -> Result<(), Invariant> {
        let applied = entry(state, state.applied_index).ok_or(Invariant::StateMachineSafety)?;
        let first = self.0.entry(applied).or_insert_with(|| state.image.clone());
        let is_equal = *first == state.image && !state.image.is_diverged();
        is_equal.then_some(()).ok_or(Invariant::StateMachineSafety)
    }
}

fn entry(state: &State, index: u64) -> Option<(Position, u32)> {
    let slot = index.checked_sub(state.log[0].0.index)?;
    state.log.get(slot as usize).copied()
}

/// Steps the brokers to find one that wins an election. All messages in flight are lost first, and
/// leaders step down.
pub(super) fn check_electability(nodes: &mut Nodes, brokers: &[NodeId]) -> Result<(), Invariant> {
    let timeout = Event::Expire(Timer::Election);
    let mut brokers = brokers.to_vec();
    for broker in &mut brokers {
        if nodes.nodes[*broker].state.is_leader() {
            let transition = nodes.apply(*broker, timeout);
            *broker = transition.map_err(|_| Invariant::NoFailure)?.node;
        }
    }
    // A voter with the most up-to-date log is the most likely winner, so try it first.
    let mut candidates: Vec<usize> = (0..brokers.len()).collect();
    candidates.sort_by_key(|it| nodes.nodes[brokers[*it]].state.log.last().copied());
    for &candidate in candidates.iter().rev() {
        let mut brokers = brokers.clone();
        // The first campaign may only teach the candidate the highest term.
        for _ in 0..2 {
            let mut events = vec![(candidate, timeout)];
            while let Some((broker, event)) = events.pop() {
                let transition = nodes.apply(brokers[broker], event);
                let transition = transition.map_err(|_| Invariant::NoFailure)?;
                brokers[broker] = transition.node;
                if nodes.nodes[transition.node].state.is_leader() {
                    return Ok(());
                }
                let delivery = |&it: &usize| (slot(nodes.messages[it].to), Event::Receive(it));
                events.extend(transition.sent.iter().map(delivery));
            }
        }
    }
    Err(Invariant::Electability)
}
