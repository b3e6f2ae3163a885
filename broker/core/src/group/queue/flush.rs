//! At the end of a coordinator's step, writes the state of each queue partition that the step has
//! changed. Several changes to one partition thus need only one write.

use std::collections::BTreeSet;

use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::dead_letters::{DeadLetterCall, DeadLetterResult};
use super::partition::Partition;
use super::record::StoredPartition;
use super::state::{DeferredResponse, Slot, Timer};
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::Output;
use crate::group::state::Change;
use crate::metadata::QueueSettings;
use crate::step::Ticket;

impl GroupCoordinator<'_> {
    pub(crate) fn on_dead_letters(&mut self, result: &DeadLetterResult) {
        let slot = Slot::new(&result.call.group, result.call.partition);
        let settings = self.queue_settings(&slot.group);
        self.change_partition(&slot, &settings, |it, now_ms| {
            it.finish_dead_letters(result, now_ms)
        });
    }

    pub(crate) fn cancel_watch(&mut self, ticket: Ticket) {
        self.state.queues.remove_watch(ticket);
    }

    pub(crate) fn flush_queues(&mut self) {
        let now_ms = self.context.now.monotonic_ms;
        // Nothing can be written while the disk is full or the lease has expired, so timers and
        // unwritten changes must wait. The deferred responses can still be sent. None of them
        // depends on an unwritten change, because requests that would change a partition are
        // rejected in that state.
        if !self.context.storage_full && !self.context.lease_expired {
            let queues = &mut self.state.queues;
            let due = queues
                .timers
                .iter()
                .take_while(|timer| timer.due_ms <= now_ms);
            queues.touched.extend(due.map(|timer| timer.slot.clone()));
            self.free_committed_keys();
            while let Some(slot) = self.state.queues.touched.first().cloned() {
                // Remove deleted topics from the queue first, so that no dead letters are written
                // for them.
                self.rebalance_if_topology_changed(&slot.group);
                let settings = self.queue_settings(&slot.group);
                self.flush_partition(&slot, &settings);
                self.wake_watchers(&slot, &settings);
                self.state.queues.touched.remove(&slot);
            }
        }
        for deferred in std::mem::take(&mut self.state.queues.deferred) {
            let DeferredResponse {
                ticket,
                group,
                response,
            } = deferred;
            let written_end = self
                .state
                .groups
                .get(&group)
                .map_or(self.outbox.end(), |it| it.written_end);
            let after =
                planted::substitute(Bug::QueueRespondsBeforeCommit, written_end, Offset::ZERO);
            self.outbox
                .release_after(after, Output::Response(ticket, Ok(response)));
        }
        while let Some(&(deadline_ms, ticket)) = self.state.queues.watch_deadlines.first()
            && deadline_ms <= now_ms
        {
            self.complete_watch(ticket);
        }
    }

    fn flush_partition(&mut self, slot: &Slot, settings: &QueueSettings) {
        let call = self.fire_partition_timer(slot, settings);
        let now = self.context.now;
        let queues = &mut self.state.queues;
        let Some(partition) = queues.partitions.get_mut(slot) else {
            return;
        };
        // Brokers below feature level 14 do not know stored locks.
        let with_locks = !self.state.topology.is_below_gaps_level;
        let locks_due_ms = |partition: &Partition| partition.locks_due_ms().filter(|_| with_locks);
        let has_revoked_lock = std::mem::take(&mut partition.has_revoked_lock);
        let is_dirty = partition.is_dirty
            || has_revoked_lock
            || locks_due_ms(partition).is_some_and(|it| it <= now.monotonic_ms);
        let stored = is_dirty.then(|| {
            partition.mark_written(now.monotonic_ms);
            StoredPartition::of(partition, now, with_locks)
        });
        let times_ms = [
            partition.due_ms,
            partition.dead_letters_due_ms(),
            locks_due_ms(partition),
        ];
        let timer_ms = times_ms.into_iter().flatten().min();
        let previous_ms = std::mem::replace(&mut partition.timer_ms, timer_ms);
        if let Some(previous_ms) = previous_ms {
            queues.remove_timer(previous_ms, slot);
        }
        if let Some(due_ms) = timer_ms {
            let slot = slot.clone();
            queues.timers.insert(Timer { due_ms, slot });
        }
        if let Some(stored) = stored {
            self.write(&slot.group, Change::QueuePartition(slot.partition, stored));
            self.await_commit(slot, has_revoked_lock);
        }
        if let Some(call) = call {
            // Commit the record's failure before its dead letter is written. Otherwise the next
            // coordinator could deliver a record that already has a dead letter.
            self.outbox
                .release_after(self.outbox.end(), Output::DeadLetters(call));
        }
    }

    /// Makes the keys that the partition's last write has finished wait for its commit, and all
    /// deliveries too if `holds_deliveries` is set.
    fn await_commit(&mut self, slot: &Slot, holds_deliveries: bool) {
        let written_end = self.outbox.end();
        let queues = &mut self.state.queues;
        let Some(partition) = queues.partitions.get_mut(slot) else {
            return;
        };
        if holds_deliveries {
            partition.delivery_barrier = written_end;
        }
        let order = partition.order.as_mut();
        if order.is_some_and(|it| it.mark_written(written_end)) {
            queues.freeing_keys.push_back((written_end, slot.clone()));
        }
    }

    fn free_committed_keys(&mut self) {
        let committed = self.outbox.high_watermark();
        let freeing = &mut self.state.queues.freeing_keys;
        let count = freeing.partition_point(|(end, _)| *end <= committed);
        let slots: BTreeSet<_> = freeing.drain(..count).map(|(_, slot)| slot).collect();
        for slot in slots {
            let settings = self.queue_settings(&slot.group);
            self.change_partition(&slot, &settings, |partition, _| {
                if let Some(order) = &mut partition.order {
                    order.free_committed(committed);
                }
            });
        }
    }

    fn fire_partition_timer(
        &mut self,
        slot: &Slot,
        settings: &QueueSettings,
    ) -> Option<DeadLetterCall> {
        let now_ms = self.context.now.monotonic_ms;
        let is_due = |time_ms: Option<u64>| time_ms.is_some_and(|it| it <= now_ms);
        let partition = self.load_partition(slot)?;
        if !is_due(partition.due_ms) && !is_due(partition.dead_letters_due_ms()) {
            return None;
        }
        let leader_epoch = partition.leader_epoch;
        // An earlier coordinator in this process may still have a call in flight. Derive the
        // attempt number from the time, so that the two calls have different numbers.
        let attempt = (self.state.queues.last_attempt + 1).max(now_ms << 16);
        self.state.queues.last_attempt = attempt;
        let ranges = self.change_partition(slot, settings, |partition, _| {
            match settings.dead_letter_topic {
                _ if !is_due(partition.dead_letters_due_ms()) => None,
                Some(_) => Some(partition.start_dead_letters(attempt, now_ms)),
                None => {
                    partition.discard_failed();
                    None
                }
            }
        })??;
        Some(DeadLetterCall {
            group: slot.group.clone(),
            partition: slot.partition,
            leader_epoch,
            attempt,
            ranges,
        })
    }

    fn wake_watchers(&mut self, slot: &Slot, settings: &QueueSettings) {
        let position = self.position(slot, self.unfinished_max(&slot.group, settings));
        let watchers = self.state.queues.watchers.get(slot).into_iter().flatten();
        let woken = watchers.filter(|(_, known)| position.wakes(**known));
        for ticket in woken.map(|(ticket, _)| *ticket).collect::<Vec<_>>() {
            self.complete_watch(ticket);
        }
    }

    fn complete_watch(&mut self, ticket: Ticket) {
        if let Some(watch) = self.state.queues.remove_watch(ticket) {
            let positions = self.positions(&watch.group, watch.partitions);
            self.respond_with_positions(ticket, positions);
        }
    }
}
