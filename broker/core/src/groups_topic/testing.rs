//! A test harness: a coordinator with a log that commits immediately or on demand.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_log::Now;
use headwater_record::{Batch, LeaderEpoch, Offset};

use super::{Coordinator, GroupConfig, Input, Output, Replay};
use crate::group::testing::{key, persistent_state, topology};
use crate::group::{self, Rejection, Request, Response, Topology};
use crate::metadata::ClockRepair;
use crate::step::{StepContext, Ticket};
use crate::transaction::Call;

/// A coordinator with its log.
pub(crate) struct Harness {
    pub(crate) coordinator: Coordinator,
    pub(crate) config: GroupConfig,
    pub(crate) context: StepContext,
    pub(crate) topology: Arc<Topology>,
    pub(crate) log: Vec<Batch>,
    pub(crate) log_start: Offset,
    committed: Offset,
    /// If set, each step during a rewrite compares a replay of the log with the coordinator's
    /// state.
    pub(crate) verify_rewrites: bool,
    /// While set, nothing is committed.
    pub(crate) commits_paused: bool,
    responses: HashMap<Ticket, Result<Response, Rejection>>,
    /// Members that were notified of a new assignment.
    pub(crate) notified_members: Vec<String>,
    /// The calls that the coordinator has sent.
    pub(crate) calls: Vec<Call>,
    pub(crate) dead_letters: Vec<group::queue::DeadLetterCall>,
    pub(crate) last_ticket: u64,
}

impl Harness {
    pub(crate) fn new(topics: &[(&str, u32)]) -> Harness {
        Harness::with_config(topics, GroupConfig::default())
    }

    pub(crate) fn with_config(topics: &[(&str, u32)], config: GroupConfig) -> Harness {
        let context = StepContext {
            now: Now {
                monotonic_ms: 1_000_000,
                wall_ms: 1_700_000_000_000,
            },
            storage_full: false,
            wall_clock_suspect: false,
            clock_repair: ClockRepair::NONE,
            lease_expired: false,
            within_lease_grace_period: false,
        };
        let topology = Arc::new(topology(topics));
        let replay = Replay::new(Offset::ZERO);
        Harness {
            coordinator: Coordinator::new(config, replay, topology.clone(), &context),
            config,
            context,
            topology,
            log: Vec::new(),
            log_start: Offset::ZERO,
            committed: Offset::ZERO,
            verify_rewrites: false,
            commits_paused: false,
            responses: HashMap::new(),
            notified_members: Vec::new(),
            calls: Vec::new(),
            dead_letters: Vec::new(),
            last_ticket: 0,
        }
    }

    pub(crate) fn log_end(&self) -> Offset {
        self.log
            .last()
            .map_or(Offset::ZERO, |batch| batch.header().end_offset())
    }

    /// Steps the coordinator, then keeps stepping until its records are committed.
    pub(crate) fn run(&mut self, inputs: Vec<Input>) {
        self.step(inputs);
        while !self.commits_paused && self.committed < self.log_end() {
            self.committed = self.log_end();
            self.step(vec![Input::Committed(self.committed)]);
        }
    }

    fn step(&mut self, inputs: Vec<Input>) {
        let log_start = self.log_start;
        for output in self.coordinator.step(&self.context, inputs) {
            match output {
                Output::Append { base_offset, batch } => {
                    assert_eq!(
                        base_offset,
                        self.log_end(),
                        "appends must start at the log end"
                    );
                    self.log.push(batch.stamped(base_offset, LeaderEpoch(1)));
                }
                Output::Response(ticket, result) => {
                    assert!(
                        self.responses.insert(ticket, result).is_none(),
                        "one response per request"
                    );
                }
                Output::Assigned { member, .. } => self.notified_members.push(member.to_string()),
                Output::Call(call) => self.calls.push(call),
                Output::DeadLetters(call) => self.dead_letters.push(call),
                Output::AdvanceLogStart(start) => self.log_start = start,
            }
        }
        let is_rewriting = self.coordinator.rewrite.is_running() || self.log_start > log_start;
        if self.verify_rewrites && is_rewriting {
            let replay = self.replay(self.log_start);
            let Coordinator {
                groups,
                transactions,
                ..
            } = &self.coordinator;
            assert!(
                replay
                    .transactions
                    .id_changes()
                    .eq(transactions.id_changes())
            );
            assert!(replay.groups.pending_changes().eq(groups.pending_changes()));
            assert!(
                replay
                    .transactions
                    .receipt_changes()
                    .eq(transactions.receipt_changes())
            );
            let replayed = persistent_state(&replay.groups);
            assert_eq!(replayed, persistent_state(groups));
        }
    }

    /// Sends a request without waiting for the response.
    pub(crate) fn send(&mut self, group: &str, request: Request) -> Ticket {
        self.last_ticket += 1;
        let ticket = Ticket(self.last_ticket);
        let group = key(group);
        self.run(vec![Input::Request {
            ticket,
            group,
            request,
        }]);
        ticket
    }

    pub(crate) fn take_response(&mut self, ticket: Ticket) -> Option<Result<Response, Rejection>> {
        self.responses.remove(&ticket)
    }

    pub(crate) fn request(&mut self, group: &str, request: Request) -> Result<Response, Rejection> {
        let ticket = self.send(group, request);
        self.take_response(ticket)
            .expect("all records are committed")
    }

    pub(crate) fn change_topics(&mut self, topics: &[(&str, u32)]) {
        self.set_topology(topology(topics));
    }

    pub(crate) fn set_topology(&mut self, topology: Topology) {
        self.topology = Arc::new(topology);
        self.run(vec![Input::Topology(self.topology.clone())]);
    }

    pub(crate) fn advance(&mut self, ms: u64) {
        let now = &mut self.context.now;
        now.monotonic_ms += ms;
        now.wall_ms += ms as i64;
        self.run(vec![Input::Tick]);
    }

    /// Replays the log from `start`.
    pub(crate) fn replay(&self, start: Offset) -> Replay {
        let mut replay = Replay::new(start);
        for batch in self
            .log
            .iter()
            .filter(|batch| batch.header().end_offset() > start)
        {
            replay.apply(batch).unwrap();
        }
        replay
    }

    /// Simulates a crash and a takeover by a new coordinator.
    pub(crate) fn restart(&mut self) {
        self.restart_from(self.replay(self.log_start));
    }

    pub(crate) fn restart_from(&mut self, replay: Replay) {
        self.coordinator =
            Coordinator::new(self.config, replay, self.topology.clone(), &self.context);
        self.committed = Offset::ZERO;
        self.run(Vec::new());
    }

    /// Drops the uncommitted tail of the log and starts a new coordinator.
    pub(crate) fn lose_uncommitted(&mut self) {
        let committed = self.committed;
        self.log
            .retain(|batch| batch.header().end_offset() <= committed);
        self.commits_paused = false;
        self.restart();
    }
}

impl Coordinator {
    pub(crate) fn group_state(&self) -> &group::State {
        &self.groups
    }

    pub(crate) fn log_bytes(&self) -> u64 {
        self.outbox.log_bytes()
    }
}

impl Replay {
    pub(crate) fn group_state(&self) -> &group::State {
        &self.groups
    }

    pub(crate) fn log_bytes(&self) -> u64 {
        self.log.log_bytes
    }

    /// Simulates missing records before the next batch.
    pub(crate) fn mark_loss(&mut self) {
        self.log.loss.end = self.log.end;
        self.transactions.mark_loss();
    }
}
