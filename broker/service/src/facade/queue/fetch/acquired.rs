//! Holds the records that a fetch has locked, until they are handed to its caller.

use std::mem::take;
use std::sync::Arc;

use headwater_core::group::MemberId;
use headwater_core::group::queue::{
    AcknowledgedRange, Acknowledgement, AcquiredRange, Outcome, Request,
};
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};

use super::buffer::{Buffer, Selection};
use super::messages::{QueueFetch, QueueFetched, QueueRecords};
use crate::facade::Broker;
use crate::runtime::memory::Tenant;

/// Records acquired for a member. Dropping this value returns them to the queue without counting
/// their deliveries.
pub(super) struct Acquired {
    pub(super) broker: Arc<Broker>,
    group: GroupKey,
    owner: MemberId,
    parts: Vec<Part>,
    pub(super) records: u64,
    pub(super) bytes: usize,
    /// The response so far, without its partitions. [`Acquired::deliver`] adds them from `parts`.
    pub(super) response: QueueFetched,
}

struct Part {
    partition: PartitionKey,
    topic: Arc<str>,
    leader_epoch: LeaderEpoch,
    offered_end: Offset,
    ranges: Vec<AcquiredRange>,
    selection: Selection,
}

impl Acquired {
    pub(super) fn new(broker: &Arc<Broker>, tenant: &Tenant, request: &QueueFetch) -> Acquired {
        Acquired {
            broker: broker.clone(),
            group: request.group.clone(),
            owner: request.holder.owner.clone(),
            parts: Vec::new(),
            records: 0,
            bytes: 0,
            response: QueueFetched {
                memory: broker.memory.responses.for_part(tenant),
                ..QueueFetched::default()
            },
        }
    }

    /// Whether this fetch may acquire more records from a partition, starting at `from`.
    ///
    /// `from` must lie after all offsets that this fetch has already requested from the
    /// coordinator. That keeps the fetch's ranges in order. It also keeps the fetch from going back
    /// to a record that the coordinator has skipped on purpose: a record that has failed repeatedly
    /// must be delivered alone.
    pub(super) fn may_continue(
        &self,
        partition: PartitionKey,
        epoch: LeaderEpoch,
        from: Offset,
    ) -> bool {
        let part = self.parts.iter().find(|it| it.partition == partition);
        part.is_none_or(|it| it.leader_epoch == epoch && it.offered_end <= from)
    }

    pub(super) fn add(
        &mut self,
        partition: PartitionKey,
        buffer: &Buffer,
        offered_end: Offset,
        ranges: Vec<AcquiredRange>,
    ) {
        let index = self.parts.iter().position(|it| it.partition == partition);
        let index = index.unwrap_or_else(|| {
            self.parts.push(Part {
                partition,
                topic: buffer.topic.clone(),
                leader_epoch: buffer.leader_epoch,
                offered_end,
                ranges: Vec::new(),
                selection: Selection::default(),
            });
            self.parts.len() - 1
        });
        let part = &mut self.parts[index];
        let bytes = buffer.contents.select(&ranges, &mut part.selection);
        self.bytes += bytes;
        self.records += ranges
            .iter()
            .map(|it| it.offsets.end.since(it.offsets.start))
            .sum::<u64>();
        part.offered_end = offered_end;
        part.ranges.extend(ranges);
        // The records are already locked, so count their bytes even if that exceeds the memory
        // budget. In that case the dispatcher drops the buffer, and the next read waits for memory.
        self.broker
            .memory
            .responses
            .charge(&mut self.response.memory, bytes);
        self.response.memory.share(buffer.memory.clone());
    }

    pub(super) fn deliver(mut self) -> QueueFetched {
        let parts = take(&mut self.parts);
        let mut response = take(&mut self.response);
        response
            .errors
            .retain(|(key, _)| parts.iter().all(|it| it.partition != *key));
        response
            .partitions
            .extend(parts.into_iter().map(|part| QueueRecords {
                partition: part.partition,
                topic: part.topic,
                ranges: part.ranges,
                payload: part.selection.into_payload(),
            }));
        response
    }
}

impl Drop for Acquired {
    fn drop(&mut self) {
        if self.parts.is_empty() {
            return;
        }
        let returned =
            |range: AcquiredRange| AcknowledgedRange::new(range.offsets, Outcome::Return);
        let entries = self.parts.drain(..).map(|part| Acknowledgement {
            partition: part.partition,
            owner: self.owner.clone(),
            ranges: part.ranges.into_iter().map(returned).collect(),
        });
        self.broker
            .spawn_release(self.group.clone(), Request::Acknowledge(entries.collect()));
    }
}
