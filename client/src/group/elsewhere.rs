//! A member's state for partitions that its coordinator does not lead. Their records do not arrive
//! on the member's stream, but are fetched from the leaders by the [`reader`](super::reader).

use super::member::{Member, Waiting};
use super::partition::{Elsewhere, Held};
use super::reader::{Arrival, Order, What};
use super::{GroupEvent, GroupPartition};
use crate::consumer::ConsumerBatch;
use crate::record::Position;

impl Member {
    /// Starts fetching a partition from its leader at `position`.
    pub(super) fn read_elsewhere(&mut self, partition: &GroupPartition, position: Position) {
        let Some(held) = self.partitions.get_mut(partition) else {
            return;
        };
        self.last_order += 1;
        let start = held.elsewhere.as_ref().and_then(|it| it.start);
        held.elsewhere = Some(Elsewhere {
            order: Some(self.last_order),
            start,
        });
        self.orders.push(Order::Read {
            number: self.last_order,
            partition: partition.clone(),
            position,
        });
    }

    /// Stops fetching a remote partition until it is started again.
    fn rest_elsewhere(&mut self, partition: &GroupPartition) {
        let held = self.partitions.get_mut(partition);
        let elsewhere = held.and_then(|held| held.elsewhere.as_mut());
        if elsewhere.is_some_and(|elsewhere| elsewhere.order.take().is_some()) {
            self.orders.push(Order::Leave(partition.clone()));
        }
    }

    /// Stops remote partitions that are revoked or paused, and restarts those that are neither.
    pub(super) fn follow_elsewhere(&mut self) {
        let is_elsewhere = |(_, held): &(&GroupPartition, &Held)| held.elsewhere.is_some();
        let held = self.partitions.iter().filter(is_elsewhere);
        let changed = held.filter_map(|(partition, held)| {
            let rests = held.is_revoked || self.paused.contains(partition);
            let elsewhere = held.elsewhere.as_ref()?;
            let position = Position::Offset(held.reading.position);
            let position = elsewhere.start.unwrap_or(position);
            let is_changed = rests == elsewhere.order.is_some();
            is_changed.then(|| (partition.clone(), rests, position))
        });
        for (partition, rests, position) in changed.collect::<Vec<_>>() {
            if rests {
                self.drop_waiting(|waiting| *waiting == partition);
                self.rest_elsewhere(&partition);
            } else {
                self.read_elsewhere(&partition, position);
            }
        }
    }

    /// Takes the pending commands for the reader.
    pub(super) fn orders(&mut self) -> Vec<Order> {
        std::mem::take(&mut self.orders)
    }

    /// Whether the member can accept a batch from the reader. It buffers at most one.
    pub(super) fn has_room(&self) -> bool {
        let is_batch = |waiting: &Waiting| matches!(waiting, Waiting::Batch(_));
        !self.waiting.iter().any(is_batch)
    }

    /// Handles a result from the reader.
    pub(super) fn arrive(&mut self, arrival: Arrival) {
        let Arrival {
            number,
            partition,
            what,
        } = arrival;
        let Some(held) = self.partitions.get_mut(&partition) else {
            return;
        };
        let Some(elsewhere) = held
            .elsewhere
            .as_mut()
            .filter(|it| it.order == Some(number))
        else {
            return;
        };
        match what {
            What::Began(offset) => {
                held.reading.position = offset;
                held.processed = offset;
                held.is_stopped = false;
                if elsewhere.start.take().is_some() {
                    // Commit the start offset. Otherwise a member that takes over before the next
                    // commit would resolve a different one.
                    self.begun.insert(partition, offset);
                }
            }
            What::Batch(batch) => self.waiting.push_back(Waiting::Batch(batch)),
            What::Failed(error) if held.is_stopped => {
                held.is_stopped = false;
                self.seek_error = Some(error);
            }
            What::Failed(error) => self.waiting.push_back(Waiting::Failed(error)),
        }
    }

    /// Delivers a remotely fetched batch, unless the partition is no longer assigned.
    pub(super) fn take_batch(&mut self, batch: ConsumerBatch) -> Option<GroupEvent> {
        let partition = GroupPartition {
            topic: batch.topic.clone(),
            partition: batch.partition,
        };
        let held = self.partitions.get_mut(&partition)?;
        held.reading.position = batch.next_offset;
        self.take_in_hand(partition, batch.next_offset);
        Some(GroupEvent::Batch(batch))
    }
}
