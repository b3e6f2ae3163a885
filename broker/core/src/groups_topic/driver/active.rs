//! A loaded coordinator, which is valid for one leader epoch.

use std::sync::Arc;

use headwater_record::{Batch, LeaderEpoch, Offset};

use super::messages::{DriverContext, DriverOutput};
use crate::coordinator::{Account, MemoryContext};
use crate::group::{Rejection, Request, Response, Topology, classic, queue};
use crate::groups_topic::limits::MEMORY_WARNING_INTERVAL_MS;
use crate::groups_topic::{Coordinator, GroupConfig, GroupMemory, Input, Output, Replay};
use crate::limits::QUORUM_SESSION_MS;
use crate::replica::{Acks, Append, DuplicateMatch, Origin, PipelinePosition};
use crate::step::{StepContext, Ticket};
use crate::transaction::TransactionError;

/// Log under this module's former path, because users' log filters still name that path.
const LOG_TARGET: &str = "headwater_core::group::driver::active";

pub(super) struct ActiveCoordinator {
    pub(super) epoch: LeaderEpoch,
    loaded_at_ms: u64,
    coordinator: Coordinator,
    memory: Account,
    next_memory_warning_ms: u64,
}

impl ActiveCoordinator {
    pub(super) fn new(
        epoch: LeaderEpoch,
        (config, memory): (GroupConfig, &GroupMemory),
        replay: Replay,
        topology: Arc<Topology>,
        context: &StepContext,
    ) -> ActiveCoordinator {
        let mut coordinator = Coordinator::new(config, replay, topology, context);
        coordinator.share_memory(memory);
        ActiveCoordinator {
            epoch,
            loaded_at_ms: context.now.monotonic_ms,
            memory: memory.pool.new_account(coordinator.memory_bytes()),
            coordinator,
            next_memory_warning_ms: 0,
        }
    }

    pub(super) fn step(
        &mut self,
        context: &DriverContext,
        inputs: impl IntoIterator<Item = Input>,
    ) -> Vec<DriverOutput> {
        self.coordinator.set_memory_context(MemoryContext {
            other_bytes: self.memory.other_bytes(),
            stored_bytes: self.memory.stored_bytes(),
            is_restoring: context.is_restoring,
        });
        self.coordinator.rewrite.damage_end = context.damage_end;
        let may_have_rival = context.may_have_predecessor
            && context.step.now.monotonic_ms < self.loaded_at_ms + QUORUM_SESSION_MS;
        let mut rejections = Vec::new();
        let inputs = inputs.into_iter().filter(|input| match input {
            Input::Request {
                ticket, request, ..
            } if may_have_rival && conflicts_with_predecessor(request) => {
                rejections.push(super::reject(*ticket));
                false
            }
            _ => true,
        });
        let outputs = self.coordinator.step(&context.step, inputs);
        self.memory.set(self.coordinator.memory_bytes());
        if context.is_restoring {
            self.memory.count_as_stored();
        }
        let translate = |output| match output {
            Output::Append { base_offset, batch } => {
                DriverOutput::Append(conditional_append(base_offset, batch))
            }
            // Without a lease, another broker may already coordinate these groups.
            Output::Response(ticket, Ok(_)) if context.step.lease_expired => super::reject(ticket),
            Output::Response(ticket, response) => {
                self.warn_if_out_of_memory(&response, context.step.now.monotonic_ms);
                DriverOutput::Response(ticket, response)
            }
            Output::Assigned { group, member, .. } => DriverOutput::Assigned { group, member },
            Output::Call(call) => DriverOutput::Call(call),
            Output::DeadLetters(call) => DriverOutput::DeadLetters(call),
            Output::AdvanceLogStart(start) => DriverOutput::AdvanceLogStart(start),
        };
        outputs
            .into_iter()
            .map(translate)
            .chain(rejections)
            .collect()
    }

    /// Rejects all pending requests.
    pub(super) fn abandon(self) -> impl Iterator<Item = DriverOutput> {
        let outputs = self.coordinator.abandon().into_iter();
        outputs.filter_map(|output| match output {
            Output::Response(ticket, _) => Some(super::reject(ticket)),
            _ => None,
        })
    }

    /// Logs a rate-limited warning if a request hit the group memory limit. Kafka clients receive
    /// only an error code, so the broker's log is the only place that shows the remedy.
    fn warn_if_out_of_memory(&mut self, response: &Result<Response, Rejection>, now_ms: u64) {
        let is_limit = |error: &&Rejection| {
            matches!(
                error,
                Rejection::MemoryLimitExceeded { .. }
                    | Rejection::Transaction(TransactionError::MemoryLimitExceeded { .. })
            )
        };
        let error = match response {
            Ok(
                Response::Partitions(results)
                | Response::Classic(classic::Response::Committed(results)),
            ) => results
                .iter()
                .filter_map(|result| result.as_ref().err())
                .find(is_limit),
            other => other.as_ref().err().filter(is_limit),
        };
        if let Some(error) = error
            && now_ms >= self.next_memory_warning_ms
        {
            self.next_memory_warning_ms = now_ms + MEMORY_WARNING_INTERVAL_MS;
            tracing::warn!(target: LOG_TARGET, %error, "rejected a group or transaction request");
        }
    }
}

/// Whether a request must wait until the previous coordinator's lease has ended. Until then, that
/// coordinator may still serve its outdated state.
fn conflicts_with_predecessor(request: &Request) -> bool {
    match request {
        // A producer that is not a group member could read the old offsets from the previous
        // coordinator, and then process the input of this transaction a second time.
        Request::CommitInTransaction(commit) => commit.member.is_none(),
        // Records must not be delivered yet. Otherwise a worker could accept a record here, and the
        // previous coordinator could still deliver the same record again.
        Request::Queue(queue::Request::Acquire(_)) => true,
        _ => false,
    }
}

/// The expected offset makes all appends after a rejected one fail too, so the log has no gaps.
fn conditional_append(base_offset: Offset, batch: Batch) -> Append {
    Append {
        ticket: Ticket(0),
        batch,
        acks: Acks::All,
        expected_offset: Some(base_offset),
        origin: Origin::Local,
        order: None,
        duplicate_match: DuplicateMatch::SameBytes,
        pipeline: PipelinePosition::Unknown,
        transaction: None,
    }
}
