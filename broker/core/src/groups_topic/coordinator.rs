//! The coordinator's step function. It passes each input to the groups or to the transactions.

use std::sync::Arc;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::config::GroupConfig;
use super::memory::GroupMemory;
use super::messages::{Input, Output};
use super::replay::Replay;
use crate::coordinator::{MemoryContext, Outbox, Rewrite};
use crate::group::limits::STALL_THRESHOLD_MS;
use crate::group::{self, Admission, GroupCoordinator, Rejection, Response, Topology, pending};
use crate::step::StepContext;
use crate::transaction::{self, CallTarget, TransactionCoordinator};

/// Manages the groups and the transactions of one partition of the groups topic.
#[derive(Debug)]
pub struct Coordinator {
    config: GroupConfig,
    pub(super) groups: group::State,
    pub(super) transactions: transaction::State,
    pub(super) outbox: Outbox<Output>,
    pub(super) rewrite: Rewrite,
    /// Context of the current step.
    context: StepContext,
    memory: MemoryContext,
    shared_memory: GroupMemory,
}

impl Coordinator {
    /// Takes over a fully replayed partition. All members get a full session timeout to reconnect.
    ///
    /// `topology` must be at least as recent as the metadata that made this broker the partition's
    /// leader. A topic that is missing from `topology` counts as deleted, and its offsets are
    /// removed.
    pub fn new(
        config: GroupConfig,
        replay: Replay,
        topology: Arc<Topology>,
        context: &StepContext,
    ) -> Coordinator {
        let mut coordinator = Coordinator {
            config,
            groups: replay.groups,
            transactions: replay.transactions,
            outbox: Outbox::new(replay.log.end, replay.log.log_bytes),
            rewrite: Rewrite::new(config.rewrite_threshold_bytes),
            context: *context,
            memory: MemoryContext::default(),
            shared_memory: GroupMemory::default(),
        };
        coordinator.groups.set_topology(topology);
        coordinator
            .groups
            .restart_sessions(context.now.monotonic_ms);
        if !planted::substitute(Bug::CoordinatorIgnoresLoss, false, true) {
            coordinator.groups().recover_from(&replay.log.loss);
            coordinator.transactions().recover_from_loss();
        }
        coordinator.groups().resume();
        coordinator.transactions().resume();
        coordinator
    }

    /// Applies the inputs in order and returns the resulting outputs.
    pub fn step(
        &mut self,
        context: &StepContext,
        inputs: impl IntoIterator<Item = Input>,
    ) -> Vec<Output> {
        let now_ms = context.now.monotonic_ms;
        if context.lease_expired || now_ms >= self.context.now.monotonic_ms + STALL_THRESHOLD_MS {
            self.groups.restart_sessions(now_ms);
        }
        self.context = *context;
        let log_end = self.outbox.end();
        let log_bytes = self.outbox.log_bytes();
        for input in inputs {
            self.apply(input);
        }
        if !context.lease_expired {
            self.groups().fire_due_timers();
            self.transactions().fire_due_timers();
            self.groups().check_offset_owners();
            self.transactions().expire_ids();
        }
        self.groups().flush_queues();
        if !context.lease_expired {
            self.rewrite(log_bytes);
        }
        self.check_invariants(log_end);
        self.outbox.take()
    }

    /// Shuts down after a failed append or a loss of leadership. All pending requests are rejected,
    /// though their records may be in the log. The next leader replays the log.
    pub fn abandon(self) -> Vec<Output> {
        let held = self.outbox.into_held().filter_map(|output| match output {
            Output::Response(ticket, _) => Some(ticket),
            _ => None,
        });
        self.groups
            .pending_tickets()
            .chain(self.transactions.pending_tickets())
            .chain(held)
            .map(|ticket| Output::Response(ticket, Err(Rejection::NotCoordinator)))
            .collect()
    }

    /// Returns the end of the log that this coordinator has replayed or written.
    pub fn log_end(&self) -> Offset {
        self.outbox.end()
    }

    /// Estimated memory of this coordinator's groups and transactions.
    pub fn memory_bytes(&self) -> usize {
        self.groups.bytes() + self.transactions.bytes()
    }

    /// Sets the memory context that all later steps use.
    pub fn set_memory_context(&mut self, context: MemoryContext) {
        self.memory = context;
    }

    /// Adds this coordinator to the broker's count of each tenant's memory.
    pub(super) fn share_memory(&mut self, memory: &GroupMemory) {
        self.groups.attach(&memory.groups);
        self.transactions.attach(&memory.transactional_ids);
        self.shared_memory = memory.clone();
    }

    fn groups(&mut self) -> GroupCoordinator<'_> {
        GroupCoordinator {
            state: &mut self.groups,
            outbox: &mut self.outbox,
            context: self.context,
            config: self.config.for_groups(),
            memory: Admission {
                context: MemoryContext {
                    other_bytes: self.memory.other_bytes + self.transactions.bytes(),
                    ..self.memory
                },
                tenants: &self.shared_memory.tenants,
                groups: &self.shared_memory.groups,
                transactional_ids: &self.shared_memory.transactional_ids,
            },
        }
    }

    fn transactions(&mut self) -> TransactionCoordinator<'_> {
        TransactionCoordinator {
            state: &mut self.transactions,
            outbox: &mut self.outbox,
            context: self.context,
            config: self.config.for_transactions(),
            tenants: &self.shared_memory.tenants,
            losses: self.groups.topology(),
        }
    }

    fn apply(&mut self, input: Input) {
        use transaction::Request::{EndOffsets, FindOwner, HasReceivedOffsets};
        match input {
            // The lease has expired, so another broker may coordinate this partition by now.
            Input::Request { ticket, .. }
            | Input::List { ticket, .. }
            | Input::Transaction { ticket, .. }
                if self.context.lease_expired =>
            {
                let rejected = Output::Response(ticket, Err(Rejection::NotCoordinator));
                self.outbox.release_after(Offset::ZERO, rejected);
            }
            Input::Request {
                ticket,
                group,
                request,
            } => self.groups().handle(ticket, &group, request),
            Input::Transaction { ticket, request } => match request {
                EndOffsets(decision) => self.groups().handle_marker(ticket, decision),
                HasReceivedOffsets(id) => self.groups().report_received_offsets(ticket, id),
                _ => self.transactions().handle(ticket, request),
            },
            Input::CallCompleted(result) => match result.call.target {
                CallTarget::Coordinator(_, FindOwner { producer_id, .. }) => {
                    self.groups().on_owner_checked(producer_id, &result);
                }
                _ => self.transactions().on_call_completed(*result),
            },
            Input::Cancelled(ticket) => {
                self.groups().cancel_request(ticket);
                self.groups().cancel_watch(ticket);
            }
            Input::DeadLettersWritten(result) => self.groups().on_dead_letters(&result),
            Input::List {
                ticket,
                namespace,
                after,
                max,
                is_brief,
            } => {
                let groups = self
                    .groups
                    .list(namespace.as_deref(), after.as_ref(), max, is_brief);
                let response = Output::Response(ticket, Ok(Response::Groups(groups)));
                self.outbox.release_after(self.outbox.end(), response);
            }
            Input::Committed(high_watermark) => self.outbox.advance_committed(high_watermark),
            Input::Topology(topology) => self.groups().update_topology(topology),
            Input::Tick => {}
        }
    }

    /// Rewrites a part of the state if the log is too long or damaged. `log_bytes` is the log size
    /// before this step.
    fn rewrite(&mut self, log_bytes: u64) {
        if self.context.storage_full {
            return;
        }
        let groups = &mut self.groups;
        let transactions = &self.transactions;
        let state_bytes =
            groups.stored_bytes() + transactions.bytes() + transactions.receipt_bytes();
        let wall_ms = self.context.now.wall_ms;
        let write_part = |outbox: &mut Outbox<Output>, bytes_min| {
            let mut write = |value| _ = outbox.write(value, wall_ms);
            let is_last = groups.rewrite_groups(bytes_min, &mut write);
            // The transactions are small enough for one step.
            if is_last && planted::substitute(Bug::RewriteForgetsTransactions, true, false) {
                let ids = transactions.id_changes().map(|it| transaction::encode(&it));
                let offsets = groups.pending_changes().map(|it| pending::encode(&it));
                let receipts = transactions
                    .receipt_changes()
                    .map(|it| transaction::encode(&it));
                ids.chain(offsets).chain(receipts).for_each(write);
            }
            is_last
        };
        self.rewrite
            .step(&mut self.outbox, log_bytes, state_bytes, write_part);
    }

    /// Asserts the coordinator's invariants, in release builds too. The check visits no group, so
    /// it is cheap. A violation is always a bug, because no contents of the log can cause one.
    fn check_invariants(&self, end_before: Offset) {
        let end = self.outbox.end();
        assert!(
            end_before <= end,
            "the log end has moved back from {end_before} to {end}"
        );
        self.rewrite.check_invariants(end);
        self.groups.check_invariants();
        self.outbox.check_invariants();
        self.transactions.check_invariants();
    }
}
