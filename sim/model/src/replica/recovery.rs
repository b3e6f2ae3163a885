//! Checks that the cluster can recover from a state without an administrator.
//!
//! One schedule without further faults serves as the witness: the first protocol action that
//! changes anything is taken, until none does.

use std::collections::HashSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use headwater_core::metadata::ReplicaHealth;

use super::action::{Action, Executor, protocol_actions};
use super::properties::is_safe;
use super::records::RecordId;
use super::state::{Budget, State};

pub(super) const RECOVERY: &str = "every replica can get in sync, and an append can succeed";

/// A schedule that takes more actions than this is in a cycle.
const ACTIONS_MAX: usize = 500;

/// The record of the final append. No scenario uses it.
const PROBE: RecordId = RecordId(u8::MAX - 1);

#[derive(Default)]
pub(super) struct Recovery {
    /// Hashes of the states from which the schedule is known to succeed.
    recoverable: HashSet<u64>,
}

impl Recovery {
    pub(super) fn is_possible(&mut self, executor: &mut Executor, state: &State) -> bool {
        let mut state = State {
            delayed: Vec::new(),
            budget: Budget::default(),
            next_record: PROBE,
            ..state.clone()
        };
        let (mut path, mut has_timed_out) = (Vec::new(), false);
        let has_recovered = loop {
            let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(&state);
            if self.recoverable.contains(&hash) {
                break true;
            }
            // The search visits the states before the timeout and the final append itself, and
            // reports an unsafe one with its full trace.
            if !is_safe(&state) {
                break state.next_record == PROBE && !has_timed_out;
            }
            if path.len() == ACTIONS_MAX {
                break false;
            }
            path.push(hash);
            if let Some(next) = first_successor(executor, &state, |_| true) {
                state = next;
                continue;
            }
            let action = match state.leader() {
                Some(leader) if is_healthy(&state) && state.next_record == PROBE => {
                    Action::Append(leader)
                }
                Some(_) if is_healthy(&state) => {
                    break state.history.acknowledged.iter().any(|(_, it)| it == PROBE);
                }
                // A leader repeats its proposals, and reconsiders its followers, when time passes.
                Some(leader) if !std::mem::replace(&mut has_timed_out, true) => {
                    Action::Timeout(leader)
                }
                _ => break false,
            };
            match executor.next(&state, action) {
                Some(next) => state = next,
                None => break false,
            }
        };
        if has_recovered {
            self.recoverable.extend(path);
        }
        has_recovered
    }
}

/// Takes the first permitted protocol action that changes the state.
pub(super) fn first_successor(
    executor: &mut Executor,
    state: &State,
    is_permitted: impl Fn(Action) -> bool,
) -> Option<State> {
    let mut successor = None;
    protocol_actions(state, |action| {
        if successor.is_none() && is_permitted(action) {
            successor = executor.next(state, action);
        }
    });
    successor
}

/// Whether all replicas are in sync, fully committed and, unless all are damaged, intact. No other
/// broker may have a log.
fn is_healthy(state: &State) -> bool {
    let partition = state.partition();
    let leader_log = state.leader().and_then(|id| state.log(id));
    let end = leader_log.map(|log| log.end.offset);
    let is_beyond_repair = partition.damaged.len() == partition.replicas.len();
    let is_settled = |id| {
        let high_watermark = state.log(id).map(|log| log.high_watermark);
        (state.broker(id).health == ReplicaHealth::Healthy || is_beyond_repair)
            && high_watermark == end.filter(|_| state.is_in_sync(id))
    };
    partition.moving_to.is_empty()
        && partition.isr.len() == partition.replicas.len()
        && state.ids().all(is_settled)
}
