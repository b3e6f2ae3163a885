//! The life cycle of the coordinator of one partition of the groups topic on one broker.
//!
//! ```text
//!          replica serves,            replayed
//!          no append in flight
//!   Idle ---------------------> Loading ------> Active
//!    ^ ^                           |             |  |
//!    | +------- Backoff <----------+-------------+  |  leader epoch ended
//!    |                    read or append failed     |
//!    +----------------------------------------------+
//! ```
//!
//! A coordinator trusts that the log holds exactly the records that it replayed or wrote. Two rules
//! ensure that:
//!
//! - It loads and runs only while the replica serves reads under one leader epoch. A follower's log
//!   can still grow or be truncated.
//! - It loads only after all appends of its predecessor on this broker have completed.

mod active;
mod messages;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_record::LeaderEpoch;

use self::active::ActiveCoordinator;
pub use self::messages::{DriverContext, DriverInput, DriverOutput, ReplicaStatus};
use super::limits::{BACKOFF_MS, COORDINATOR_WAIT_MS, QUEUED_REQUESTS_MAX};
use super::{GroupConfig, GroupMemory, Input, Replay};
use crate::coordinator::LoadError;
use crate::group::{Rejection, Topology};
use crate::ids::PartitionIdx;
use crate::replica;
use crate::step::Ticket;

/// Log under this module's former path, because users' log filters still name that path.
const LOG_TARGET: &str = "headwater_core::group::driver";

/// Starts, steps and abandons the coordinators of one partition. A broker has one driver for each
/// partition of the groups topic, whether it leads the partition or not.
pub struct Driver {
    partition: PartitionIdx,
    config: GroupConfig,
    memory: GroupMemory,
    state: State,
    /// Inputs for the next coordinator, each with the time at which it stops waiting.
    queued: VecDeque<(u64, Input)>,
    /// Includes the appends of an abandoned coordinator.
    appends_in_flight: usize,
    is_stopping: bool,
}

enum State {
    Idle,
    Loading(LeaderEpoch),
    Active(Box<ActiveCoordinator>),
    /// Requests are rejected, so that clients look up the coordinator again.
    Backoff {
        until_ms: u64,
    },
}

impl Driver {
    /// `memory` is shared by all drivers of the broker.
    pub fn new(partition: PartitionIdx, config: GroupConfig, memory: GroupMemory) -> Driver {
        Driver {
            partition,
            config,
            memory,
            state: State::Idle,
            queued: VecDeque::new(),
            appends_in_flight: 0,
            is_stopping: false,
        }
    }

    /// Applies the inputs. Must also be called when the context changes, and every
    /// [`TICK_MS`](super::limits::TICK_MS) while [`Driver::is_idle`] is false.
    pub fn step(
        &mut self,
        context: &DriverContext,
        inputs: impl IntoIterator<Item = DriverInput>,
    ) -> Vec<DriverOutput> {
        let mut outputs = Vec::new();
        let now_ms = context.step.now.monotonic_ms;
        for input in inputs {
            match input {
                DriverInput::Coordinator(input) => self.enqueue(input, now_ms, &mut outputs),
                DriverInput::Loaded(replay, topology) => self.on_loaded(context, *replay, topology),
                DriverInput::Appended(result) => self.on_appended(result, now_ms, &mut outputs),
                DriverInput::Stop => self.is_stopping = true,
            }
        }
        self.step_coordinator(context, &mut outputs);
        self.start_loading(context, &mut outputs);
        self.reject_queued(context, &mut outputs);
        outputs
    }

    /// Whether a coordinator is loaded. Only then does it need [`Input::Topology`].
    pub fn is_active(&self) -> bool {
        matches!(self.state, State::Active(_))
    }

    /// Whether the driver has no coordinator, no timer and no append in flight. After
    /// [`DriverInput::Stop`], it can then be dropped.
    pub fn is_idle(&self) -> bool {
        matches!(self.state, State::Idle) && self.queued.is_empty() && self.appends_in_flight == 0
    }

    /// Returns the number of requests that the next step may be given.
    pub fn capacity(&self) -> usize {
        QUEUED_REQUESTS_MAX.saturating_sub(self.queued.len())
    }

    fn enqueue(&mut self, input: Input, now_ms: u64, outputs: &mut Vec<DriverOutput>) {
        if let Input::Cancelled(ticket) = input {
            self.queued.retain(|it| ticket_of(&it.1) != Some(ticket));
        }
        match ticket_of(&input) {
            Some(ticket) if self.is_stopping => outputs.push(reject(ticket)),
            None if !self.is_active() => {}
            _ => self.queued.push_back((now_ms + COORDINATOR_WAIT_MS, input)),
        }
    }

    fn on_loaded(
        &mut self,
        context: &DriverContext,
        replay: Result<Replay, LoadError>,
        topology: Arc<Topology>,
    ) {
        let State::Loading(epoch) = self.state else {
            return;
        };
        self.state = match replay {
            Ok(replay) => {
                let shared = (self.config, &self.memory);
                let active = ActiveCoordinator::new(epoch, shared, replay, topology, &context.step);
                State::Active(Box::new(active))
            }
            Err(error) => {
                let partition = self.partition.0;
                tracing::error!(target: LOG_TARGET, %error, partition, "cannot load the groups of a partition");
                backoff(context.step.now.monotonic_ms)
            }
        };
    }

    fn on_appended(
        &mut self,
        result: Result<(), replica::Rejection>,
        now_ms: u64,
        outputs: &mut Vec<DriverOutput>,
    ) {
        self.appends_in_flight -= 1;
        if let Err(rejection) = result
            && self.is_active()
        {
            let partition = self.partition.0;
            tracing::warn!(target: LOG_TARGET, %rejection, partition, "an append to the groups topic was rejected");
            if rejection == replica::Rejection::StorageFull {
                outputs.push(DriverOutput::ReleaseReserve);
            }
            self.abandon(backoff(now_ms), outputs);
        }
    }

    fn step_coordinator(&mut self, context: &DriverContext, outputs: &mut Vec<DriverOutput>) {
        let State::Active(active) = &mut self.state else {
            return;
        };
        let leadership = context.leadership();
        let Some((_, high_watermark)) = leadership.filter(|(epoch, _)| *epoch == active.epoch)
        else {
            return self.abandon(State::Idle, outputs);
        };
        let queued = self.queued.drain(..).map(|(_, input)| input);
        let inputs = std::iter::once(Input::Committed(high_watermark)).chain(queued);
        for output in active.step(context, inputs) {
            self.appends_in_flight += usize::from(matches!(output, DriverOutput::Append(_)));
            outputs.push(output);
        }
        if self.is_stopping && self.appends_in_flight == 0 {
            self.abandon(State::Idle, outputs);
        }
    }

    fn abandon(&mut self, next: State, outputs: &mut Vec<DriverOutput>) {
        if let State::Active(active) = std::mem::replace(&mut self.state, next) {
            outputs.extend(active.abandon());
        }
        // The next coordinator is loaded with a newer topology.
        self.queued.retain(|(_, input)| ticket_of(input).is_some());
    }

    fn start_loading(&mut self, context: &DriverContext, outputs: &mut Vec<DriverOutput>) {
        if self.appends_in_flight > 0 {
            return;
        }
        if let State::Backoff { until_ms } = self.state
            && (context.step.now.monotonic_ms >= until_ms || self.is_stopping)
        {
            self.state = State::Idle;
        }
        if let (State::Idle, Some((epoch, _))) = (&self.state, context.leadership())
            && !self.is_stopping
        {
            self.state = State::Loading(epoch);
            outputs.push(DriverOutput::Load);
        }
    }

    /// Rejects the queued requests that no coordinator will handle soon. A request waits even if
    /// this broker does not lead, because its sender may have seen a newer image.
    fn reject_queued(&mut self, context: &DriverContext, outputs: &mut Vec<DriverOutput>) {
        let led_replica = context.led_epoch.map(|_| context.replica);
        let deadline_ms_max = match (&self.state, led_replica) {
            _ if self.is_stopping => u64::MAX,
            (State::Backoff { .. }, _) | (_, Some(ReplicaStatus::Offline)) => u64::MAX,
            (State::Loading(_), _) | (_, Some(ReplicaStatus::Opening)) => return,
            _ => context.step.now.monotonic_ms,
        };
        let expired = self.queued.partition_point(|it| it.0 <= deadline_ms_max);
        let tickets = self.queued.drain(..expired);
        outputs.extend(tickets.filter_map(|it| ticket_of(&it.1)).map(reject));
    }
}

fn backoff(now_ms: u64) -> State {
    let until_ms = now_ms + BACKOFF_MS;
    State::Backoff { until_ms }
}

fn reject(ticket: Ticket) -> DriverOutput {
    DriverOutput::Response(ticket, Err(Rejection::NotCoordinator))
}

/// Returns the ticket of an input that needs a response.
fn ticket_of(input: &Input) -> Option<Ticket> {
    match input {
        Input::Request { ticket, .. }
        | Input::List { ticket, .. }
        | Input::Transaction { ticket, .. } => Some(*ticket),
        Input::Cancelled(_)
        | Input::CallCompleted(_)
        | Input::DeadLettersWritten(_)
        | Input::Committed(_)
        | Input::Topology(_)
        | Input::Tick => None,
    }
}
