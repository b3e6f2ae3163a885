//! Decides when `headwater consume -g --until` has read far enough.

use std::collections::BTreeMap;

use headwater_client::types::GroupState;
use headwater_client::{Admin, Client, ConsumerBatch, Error, GroupConsumer, GroupPartition};

use crate::failure::Outcome;
use crate::position::StartPosition;
use crate::records::read::{ReadPlan, resolve};

/// The offsets at which a member stops, as resolved when the command started.
pub(super) struct GroupEnd {
    admin: Admin,
    offsets: BTreeMap<GroupPartition, u64>,
    /// For each partition, the offset of the first record that was received but not printed,
    /// because it is beyond the end. No commit may pass it.
    withheld: BTreeMap<GroupPartition, u64>,
}

impl GroupEnd {
    pub(super) async fn resolve(client: &Client, plan: &ReadPlan) -> Outcome<GroupEnd> {
        let plan = ReadPlan {
            from: StartPosition::Begin,
            ..plan.clone()
        };
        let offsets = resolve(client, &plan).await?.into_iter().map(|range| {
            let topic = range.topic.into();
            let partition = range.partition;
            (
                GroupPartition { topic, partition },
                range.end.min(range.high_watermark),
            )
        });
        Ok(GroupEnd {
            admin: client.admin(),
            offsets: offsets.collect(),
            withheld: BTreeMap::new(),
        })
    }

    /// Returns the offset at which to stop in a partition. It is 0 for a partition that was added
    /// after the command started, because all its records are too new.
    fn offset(&self, partition: &GroupPartition) -> u64 {
        self.offsets.get(partition).copied().unwrap_or(0)
    }

    /// Removes the records at or beyond the end from the batch, and leaves them to the group's next
    /// consumer.
    pub(super) fn truncate(&mut self, batch: &mut ConsumerBatch, consumer: &mut GroupConsumer) {
        let partition = GroupPartition {
            topic: batch.topic.clone(),
            partition: batch.partition,
        };
        let end = self.offset(&partition);
        let count = batch.records.partition_point(|it| it.offset < end);
        if let Some(first) = batch.records.drain(count..).next() {
            let withheld = self.withheld.entry(partition.clone()).or_insert(u64::MAX);
            *withheld = first.offset.min(*withheld);
            consumer.mark_before(&partition, *withheld);
            consumer.pause(self.withheld.keys().cloned().collect());
        }
    }

    /// Forgets the withheld offsets of newly assigned partitions, because those partitions are read
    /// again from their committed offsets.
    pub(super) fn on_assigned(
        &mut self,
        partitions: &[GroupPartition],
        consumer: &mut GroupConsumer,
    ) {
        self.withheld.retain(|it, _| !partitions.contains(it));
        consumer.pause(self.withheld.keys().cloned().collect());
    }

    /// Whether the member has read all its partitions, and no rebalance is about to give it more.
    pub(super) async fn is_reached(
        &self,
        group: &str,
        consumer: &GroupConsumer,
    ) -> Result<bool, Error> {
        let owned = consumer.partitions();
        if !owned.iter().all(|it| {
            self.withheld.contains_key(it) || consumer.position(it) >= Some(self.offset(it))
        }) {
            return Ok(false);
        }
        if self.offsets.keys().all(|it| owned.contains(it)) {
            return Ok(true);
        }
        let described = match self.admin.get_group(group).await {
            Err(error) if error.retriable() => return Ok(false),
            described => described?,
        };
        let member_id = consumer.member_id();
        let member = described
            .members
            .iter()
            .find(|it| it.member_id == member_id);
        let assigned_count =
            member.map(|it| it.assigned.iter().map(|it| it.partitions.len()).sum());
        let is_stable = described
            .group
            .is_some_and(|it| it.state() == GroupState::Stable);
        Ok(is_stable && assigned_count == Some(owned.len()))
    }
}
