//! A test harness: a coordinator with a log that commits immediately or on demand.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_log::{Now, PartitionKey};
use headwater_record::{Batch, LeaderEpoch, Offset};
use uuid::Uuid;

use super::state::{Change, Groups};
use super::*;
use crate::ids::{PartitionIdx, TopicId};
use crate::names::TopicName;
use crate::replica::{Ticket, TurnContext};

pub(super) fn topic_id(number: u128) -> TopicId {
    TopicId(Uuid::from_u128(number))
}

pub(super) fn name(text: &str) -> TopicName {
    TopicName::parse(text, "default").unwrap()
}

/// Builds a topology from names and partition counts. Topic ids start at 1.
pub(super) fn topology(topics: &[(&str, u32)]) -> Topology {
    let shape = |(number, (text, partitions)): (u128, &(&str, u32))| {
        let id = topic_id(number);
        let partitions = *partitions;
        (name(text), TopicShape { id, partitions })
    };
    Topology::new((1..).zip(topics).map(shape))
}

/// Partition `index` of the topic with id `topic`.
pub(super) fn partition(topic: u128, index: u32) -> PartitionKey {
    topic_id(topic).partition(PartitionIdx(index))
}

pub(super) fn offset(offset: u64) -> CommittedOffset {
    CommittedOffset {
        offset: Offset::new(offset),
        leader_epoch: Some(LeaderEpoch(3)),
        metadata: "a note".into(),
        sentinel: None,
    }
}

pub(super) fn join(member: &str, topics: &[&str]) -> Join {
    Join {
        member: MemberId::new(member).unwrap(),
        epoch: GroupEpoch(0),
        instance: None,
        client: Client::default(),
        subscription: Subscription::new(topics.iter().map(|topic| name(topic)).collect(), None)
            .unwrap(),
        assignor: Assignor::Sticky,
        session_timeout_ms: 10_000,
        rebalance_timeout_ms: 30_000,
    }
}

pub(super) fn key(name: &str) -> GroupKey {
    GroupKey::new("default", name).unwrap()
}

/// Returns the persistent state of all groups.
pub(super) fn written(groups: &Groups) -> Vec<(GroupKey, Vec<Change>)> {
    let groups = groups.behind(None);
    groups
        .map(|(key, group)| (key.clone(), group.changes()))
        .collect()
}

/// A coordinator with its log.
pub(super) struct Bench {
    pub(super) coordinator: Coordinator,
    pub(super) config: GroupConfig,
    pub(super) context: TurnContext,
    pub(super) topology: Arc<Topology>,
    pub(super) log: Vec<Batch>,
    pub(super) log_start: Offset,
    committed: Offset,
    /// If set, each step during a rewrite compares a replay of the log with the coordinator's
    /// state.
    pub(super) watched: bool,
    /// While set, nothing is committed.
    pub(super) held_up: bool,
    answers: HashMap<Ticket, Result<Answer, Refusal>>,
    /// Members that were notified of a new assignment.
    pub(super) assigned: Vec<String>,
    pub(super) tickets: u64,
}

impl Bench {
    pub(super) fn new(topics: &[(&str, u32)]) -> Bench {
        Bench::with_config(topics, GroupConfig::default())
    }

    pub(super) fn with_config(topics: &[(&str, u32)], config: GroupConfig) -> Bench {
        let context = TurnContext {
            now: Now {
                monotonic_ms: 1_000_000,
                wall_ms: 1_700_000_000_000,
            },
            storage_full: false,
            wall_clock_suspect: false,
            cut_off: false,
            within_grace: false,
        };
        let topology = Arc::new(topology(topics));
        let replay = Replay::new(Offset::ZERO);
        Bench {
            coordinator: Coordinator::new(config, replay, topology.clone(), &context),
            config,
            context,
            topology,
            log: Vec::new(),
            log_start: Offset::ZERO,
            committed: Offset::ZERO,
            watched: false,
            held_up: false,
            answers: HashMap::new(),
            assigned: Vec::new(),
            tickets: 0,
        }
    }

    pub(super) fn log_end(&self) -> Offset {
        self.log
            .last()
            .map_or(Offset::ZERO, |batch| batch.header().end_offset())
    }

    /// Steps the coordinator, then keeps stepping until its records are committed.
    pub(super) fn turn(&mut self, inputs: Vec<Input>) {
        self.step(inputs);
        while !self.held_up && self.committed < self.log_end() {
            self.committed = self.log_end();
            self.step(vec![Input::Committed(self.committed)]);
        }
    }

    fn step(&mut self, inputs: Vec<Input>) {
        let log_start = self.log_start;
        for output in self.coordinator.turn(&self.context, inputs) {
            match output {
                Output::Append { at, batch } => {
                    assert_eq!(at, self.log_end(), "a coordinator knows where its log ends");
                    self.log.push(batch.stamped(at, LeaderEpoch(1)));
                }
                Output::Answer(ticket, result) => {
                    assert!(
                        self.answers.insert(ticket, result).is_none(),
                        "one response per request"
                    );
                }
                Output::Assigned { member, .. } => self.assigned.push(member.to_string()),
                Output::MoveStart(start) => self.log_start = start,
            }
        }
        let rewrites = self.coordinator.rewrite.is_some() || self.log_start > log_start;
        if self.watched && rewrites {
            let read = written(&self.replay(self.log_start).groups);
            assert_eq!(read, written(&self.coordinator.groups));
        }
    }

    /// Sends a request without waiting for the response.
    pub(super) fn send(&mut self, group: &str, request: Request) -> Ticket {
        self.tickets += 1;
        let ticket = Ticket(self.tickets);
        let group = key(group);
        self.turn(vec![Input::Request {
            ticket,
            group,
            request,
        }]);
        ticket
    }

    pub(super) fn answer(&mut self, ticket: Ticket) -> Option<Result<Answer, Refusal>> {
        self.answers.remove(&ticket)
    }

    pub(super) fn ask(&mut self, group: &str, request: Request) -> Result<Answer, Refusal> {
        let ticket = self.send(group, request);
        self.answer(ticket).expect("all records are committed")
    }

    pub(super) fn change_topics(&mut self, topics: &[(&str, u32)]) {
        self.set_topology(topology(topics));
    }

    pub(super) fn set_topology(&mut self, topology: Topology) {
        self.topology = Arc::new(topology);
        self.turn(vec![Input::Topology(self.topology.clone())]);
    }

    pub(super) fn pass(&mut self, ms: u64) {
        let now = &mut self.context.now;
        now.monotonic_ms += ms;
        now.wall_ms += ms as i64;
        self.turn(vec![Input::Tick]);
    }

    /// Replays the log from `start`.
    pub(super) fn replay(&self, start: Offset) -> Replay {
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
    pub(super) fn restart(&mut self) {
        let replay = self.replay(self.log_start);
        self.coordinator =
            Coordinator::new(self.config, replay, self.topology.clone(), &self.context);
        self.committed = Offset::ZERO;
        self.turn(Vec::new());
    }

    /// Drops the uncommitted tail of the log and starts a new coordinator.
    pub(super) fn lose_uncommitted(&mut self) {
        let committed = self.committed;
        self.log
            .retain(|batch| batch.header().end_offset() <= committed);
        self.held_up = false;
        self.restart();
    }
}

/// A member as its client sees it.
#[derive(Clone, Debug)]
pub(super) struct Consumer {
    pub(super) group: &'static str,
    pub(super) caller: Caller,
    pub(super) reads: Vec<PartitionKey>,
}

impl Consumer {
    pub(super) fn join(bench: &mut Bench, group: &'static str, join: Join) -> Consumer {
        let mut consumer = Consumer {
            group,
            caller: Caller {
                member: join.member.clone(),
                instance: join.instance.clone(),
                joined: GroupEpoch(0),
                epoch: GroupEpoch(0),
            },
            reads: Vec::new(),
        };
        match bench.ask(group, Request::Join(Box::new(join))) {
            Ok(Answer::Joined {
                joined, assignment, ..
            }) => {
                consumer.caller.joined = joined;
                consumer.take_over(assignment);
            }
            other => panic!("{other:?}"),
        }
        consumer
    }

    fn take_over(&mut self, assignment: Assignment) {
        self.caller.epoch = assignment.epoch;
        self.reads = assignment.partitions;
    }

    /// Sends a heartbeat and applies any new assignment. Returns whether there was one.
    pub(super) fn beat(&mut self, bench: &mut Bench) -> bool {
        match bench.ask(self.group, Request::Heartbeat(self.caller.clone())) {
            Ok(Answer::Heartbeat(assignment)) => {
                let is_new = assignment.is_some();
                if let Some(assignment) = assignment {
                    self.take_over(assignment);
                }
                is_new
            }
            other => panic!("{other:?}"),
        }
    }

    pub(super) fn commit(
        &self,
        bench: &mut Bench,
        partition: PartitionKey,
        at: u64,
    ) -> Result<(), Refusal> {
        let request = Request::Commit {
            by: Some(self.caller.clone()),
            offsets: vec![(partition, offset(at))],
        };
        match bench.ask(self.group, request)? {
            Answer::Partitions(mut results) => results.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }
}

/// Sends heartbeats for all consumers until their assignments are stable.
pub(super) fn settle(bench: &mut Bench, consumers: &mut [&mut Consumer]) {
    let mut quiet_rounds = 0;
    for _ in 0..200 {
        let beats = consumers.iter_mut().map(|consumer| consumer.beat(bench));
        let changed = beats.filter(|is_new| *is_new).count() > 0;
        // A partition that the last member releases in one round reaches the first member in the
        // next.
        quiet_rounds = if changed { 0 } else { quiet_rounds + 1 };
        if quiet_rounds == 2 {
            return;
        }
    }
    panic!("the assignments do not converge");
}
