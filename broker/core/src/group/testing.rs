//! Topics, offsets and members for tests.

use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use super::*;
use crate::groups_topic::testing::Harness;
use crate::ids::{PartitionIdx, TopicId};
use crate::names::{GroupKey, TopicName};

pub(crate) fn topic_id(number: u128) -> TopicId {
    TopicId(Uuid::from_u128(number))
}

pub(crate) fn name(text: &str) -> TopicName {
    TopicName::parse(text, "default").unwrap()
}

/// Builds a topology from names and partition counts. Topic ids start at 1.
pub(crate) fn topology(topics: &[(&str, u32)]) -> Topology {
    let entry = |(number, (text, partitions)): (u128, &(&str, u32))| {
        let id = topic_id(number);
        let partitions = *partitions;
        (
            name(text),
            TopicInfo {
                id,
                partition_count: partitions,
            },
        )
    };
    Topology::new((1..).zip(topics).map(entry))
}

/// Partition `index` of the topic with id `topic`.
pub(crate) fn partition(topic: u128, index: u32) -> PartitionKey {
    topic_id(topic).partition(PartitionIdx(index))
}

pub(crate) fn offset(offset: u64) -> CommittedOffset {
    CommittedOffset {
        offset: Offset::new(offset),
        leader_epoch: Some(LeaderEpoch(3)),
        metadata: "a note".into(),
        sentinel: None,
        checkpoint: None,
        baseline: None,
    }
}

pub(crate) fn join(member: &str, topics: &[&str]) -> Join {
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

pub(crate) fn key(name: &str) -> GroupKey {
    GroupKey::new("default", name).unwrap()
}

/// Returns the persistent state of all groups.
pub(crate) fn persistent_state(state: &State) -> Vec<(GroupKey, Vec<Change>)> {
    state
        .groups
        .after(None)
        .map(|(key, group)| (key.clone(), group.changes()))
        .collect()
}

/// A member as its client sees it.
#[derive(Clone, Debug)]
pub(crate) struct Consumer {
    pub(crate) group: &'static str,
    pub(crate) caller: Caller,
    pub(crate) assigned: Vec<PartitionKey>,
}

impl Consumer {
    pub(crate) fn join(harness: &mut Harness, group: &'static str, join: Join) -> Consumer {
        let mut consumer = Consumer {
            group,
            caller: Caller {
                member: join.member.clone(),
                instance: join.instance.clone(),
                join_epoch: GroupEpoch(0),
                epoch: GroupEpoch(0),
            },
            assigned: Vec::new(),
        };
        match harness.request(group, Request::Join(Box::new(join))) {
            Ok(Response::Joined {
                join_epoch,
                assignment,
                ..
            }) => {
                consumer.caller.join_epoch = join_epoch;
                consumer.apply_assignment(assignment);
            }
            other => panic!("{other:?}"),
        }
        consumer
    }

    fn apply_assignment(&mut self, assignment: Assignment) {
        self.caller.epoch = assignment.epoch;
        self.assigned = assignment.partitions;
    }

    /// Sends a heartbeat and applies any new assignment. Returns whether there was one.
    pub(crate) fn heartbeat(&mut self, harness: &mut Harness) -> bool {
        match harness.request(self.group, Request::Heartbeat(self.caller.clone())) {
            Ok(Response::Heartbeat(assignment)) => {
                let is_new = assignment.is_some();
                if let Some(assignment) = assignment {
                    self.apply_assignment(assignment);
                }
                is_new
            }
            other => panic!("{other:?}"),
        }
    }

    pub(crate) fn commit(
        &self,
        harness: &mut Harness,
        partition: PartitionKey,
        position: u64,
    ) -> Result<(), Rejection> {
        let request = Request::Commit {
            caller: Some(self.caller.clone()),
            offsets: vec![(partition, offset(position))],
            condition: CommitCondition::Always,
        };
        match harness.request(self.group, request)? {
            Response::Partitions(mut results) => results.pop().unwrap(),
            other => panic!("{other:?}"),
        }
    }
}

/// Sends heartbeats for all consumers until their assignments are stable.
pub(crate) fn settle(harness: &mut Harness, consumers: &mut [&mut Consumer]) {
    let mut quiet_rounds = 0;
    for _ in 0..200 {
        let heartbeats = consumers
            .iter_mut()
            .map(|consumer| consumer.heartbeat(harness));
        let changed = heartbeats.filter(|is_new| *is_new).count() > 0;
        // A partition that the last member releases in one round reaches the first member in the
        // next.
        quiet_rounds = if changed { 0 } else { quiet_rounds + 1 };
        if quiet_rounds == 2 {
            return;
        }
    }
    panic!("the assignments do not converge");
}
