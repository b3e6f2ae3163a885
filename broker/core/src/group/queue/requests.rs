//! Dispatches the requests to queues, and handles those that a broker sends during a fetch.

use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::error::QueueError;
use super::fetch::Position;
use super::limits::WATCH_MS_MAX;
use super::messages::{Acknowledgement, Acquire, Request, Response};
use super::partition::Partition;
use super::record::StoredPartition;
use super::state::{DeferredResponse, Slot};
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::{Output, Rejection, Response as GroupResponse};
use crate::group::state::Change;
use crate::ids::TopicId;
use crate::metadata::QueueSettings;
use crate::names::GroupKey;
use crate::step::Ticket;

impl GroupCoordinator<'_> {
    /// Handles a request to a queue. Returns the response, or `None` if the response is sent
    /// through the outbox instead, now or later.
    pub(in crate::group) fn handle_queue(
        &mut self,
        ticket: Ticket,
        key: &GroupKey,
        request: Request,
    ) -> Result<Option<GroupResponse>, Rejection> {
        self.rebalance_if_topology_changed(key);
        match request {
            Request::Heartbeat(it) => {
                return self
                    .share_heartbeat(key, *it)
                    .map(|it| Some(GroupResponse::Consumer(it)));
            }
            Request::Subscribe(topics) => return self.subscribe_queue(key, &topics).map(Some),
            Request::Reset(offsets) => return self.reset_queue(key, offsets).map(Some),
            Request::CopyStarts(copy) => {
                self.copy_starts(key, &copy)?;
                self.defer(ticket, key, GroupResponse::Done);
            }
            Request::Finish { partition, ranges } => {
                self.finish_offsets(key, partition, &ranges)?;
                self.defer(ticket, key, GroupResponse::Done);
            }
            _ if !self.is_queue(key) => {
                return Err(QueueError::NotFound { group: key.clone() }.into());
            }
            Request::Topics => {
                let topics = self
                    .state
                    .groups
                    .get(key)
                    .into_iter()
                    .flat_map(|it| it.topics.keys());
                self.respond_after(
                    Offset::ZERO,
                    ticket,
                    Response::Topics(topics.copied().collect()),
                );
            }
            Request::Positions(partitions) => {
                let positions = self.positions(key, partitions);
                self.respond_with_positions(ticket, positions);
            }
            Request::Finished(partition) => {
                let partition = self.load_partition(&Slot::new(key, partition));
                let ranges = partition.map(|it| it.finished()).unwrap_or_default();
                self.defer(
                    ticket,
                    key,
                    GroupResponse::Queue(Response::Finished(ranges)),
                );
            }
            Request::Watch { known, wait_ms } => self.watch(ticket, key, &known, wait_ms),
            _ if self.context.storage_full => return Err(Rejection::StorageFull),
            Request::Start {
                partition,
                offset,
                leader_epoch,
                epochs,
            } => {
                self.start(
                    key,
                    partition,
                    StoredPartition::starting_at(offset, Some((leader_epoch, epochs))),
                )?;
                let positions = Response::Positions(self.positions(key, [partition]));
                return Ok(Some(GroupResponse::Queue(positions)));
            }
            Request::Align(align) => {
                let settings = self.queue_settings(key);
                self.change_partition(&Slot::new(key, align.partition), &settings, |it, _| {
                    it.align(&align)
                });
                let positions = self.positions(key, [align.partition]);
                self.respond_with_positions(ticket, positions);
            }
            Request::Acquire(acquire) => self.acquire(ticket, key, *acquire)?,
            Request::Acknowledge(entries) => self.acknowledge(ticket, key, &entries),
            Request::CloseSession(session) => {
                self.end_session(ticket, key, |it, settings, now_ms| {
                    it.close_session(session, settings, now_ms)
                })
            }
            Request::AbandonSession(session) => self.end_session(ticket, key, |it, _, now_ms| {
                it.abandon_session(session, now_ms)
            }),
        }
        Ok(None)
    }

    fn defer(&mut self, ticket: Ticket, key: &GroupKey, response: GroupResponse) {
        let group = key.clone();
        self.state.queues.deferred.push(DeferredResponse {
            ticket,
            group,
            response,
        });
    }

    fn respond_after(&mut self, offset: Offset, ticket: Ticket, response: Response) {
        self.outbox.release_after(
            offset,
            Output::Response(ticket, Ok(GroupResponse::Queue(response))),
        );
    }

    /// A position is only a hint for the next read, so the response waits for no commit.
    pub(super) fn respond_with_positions(&mut self, ticket: Ticket, positions: Vec<Position>) {
        self.respond_after(Offset::ZERO, ticket, Response::Positions(positions));
    }

    /// Returns the limit of unfinished records. It is 0 while the tenant's memory is full, so that
    /// only redeliveries continue.
    pub(super) fn unfinished_max(&self, key: &GroupKey, settings: &QueueSettings) -> u64 {
        self.admit_offset(key)
            .map_or(0, |()| settings.unfinished_max.into())
    }

    pub(super) fn positions(
        &mut self,
        key: &GroupKey,
        partitions: impl IntoIterator<Item = PartitionKey>,
    ) -> Vec<Position> {
        let settings = self.queue_settings(key);
        let unfinished_max = self.unfinished_max(key, &settings);
        let position = |partition| {
            let slot = Slot::new(key, partition);
            let loaded = self.state.queues.partitions.get(&slot);
            // A partition adopts a new order with its next change, but the position depends on it.
            if loaded.is_some_and(|it| it.order.is_some() != settings.is_ordered) {
                self.change_partition(&slot, &settings, |_, _| {});
            }
            self.position(&slot, unfinished_max)
        };
        partitions.into_iter().map(position).collect()
    }

    pub(super) fn position(&mut self, slot: &Slot, unfinished_max: u64) -> Position {
        if self.context.storage_full {
            return Position::Full;
        }
        if let Some(partition) = self.load_partition(slot) {
            return partition.position(unfinished_max);
        }
        let Slot {
            group: key,
            partition,
        } = slot;
        let topic = self
            .state
            .groups
            .get(key)
            .and_then(|it| it.topics.get(&TopicId(partition.topic)));
        match topic.filter(|_| self.state.topology.partition(*partition).is_some()) {
            None => Position::Unknown,
            Some(topic) if partition.index >= topic.initial_partitions => Position::NewPartition,
            Some(_) => Position::NoOffset,
        }
    }

    fn watch(
        &mut self,
        ticket: Ticket,
        key: &GroupKey,
        known: &[(PartitionKey, Position)],
        wait_ms: u32,
    ) {
        let positions = self.positions(key, known.iter().map(|(partition, _)| *partition));
        if positions
            .iter()
            .zip(known)
            .any(|(position, (_, known))| position.wakes(*known))
        {
            return self.respond_with_positions(ticket, positions);
        }
        let deadline_ms = self.context.now.monotonic_ms + u64::from(wait_ms.min(WATCH_MS_MAX));
        self.state.queues.add_watch(ticket, key, known, deadline_ms);
    }

    fn start(
        &mut self,
        key: &GroupKey,
        partition: PartitionKey,
        stored: StoredPartition,
    ) -> Result<(), Rejection> {
        let slot = Slot::new(key, partition);
        if matches!(
            self.position(&slot, 0),
            Position::NoOffset | Position::NewPartition
        ) {
            self.admit_offset(key)?;
            self.write(key, Change::QueuePartition(partition, stored));
            self.state.queues.touched.insert(slot);
        }
        Ok(())
    }

    fn acquire(
        &mut self,
        ticket: Ticket,
        key: &GroupKey,
        request: Acquire,
    ) -> Result<(), Rejection> {
        let read = &request.read;
        if !read.is_well_formed() {
            return Err(QueueError::InvalidRanges.into());
        }
        let slot = Slot::new(key, request.partition);
        let settings = self.queue_settings(key);
        // The reading broker does not know yet that the queue is ordered. This error makes it wait
        // briefly and read again.
        if settings.is_ordered && read.keys.is_empty() && !read.batches.is_empty() {
            return Err(Rejection::NotCoordinator);
        }
        let free_bytes = self.free_offset_bytes(key).unwrap_or(0);
        let now = self.context.now;
        let committed = self.outbox.high_watermark();
        let acquired = self.change_partition(&slot, &settings, |it, _| {
            // A lock whose response waits could expire, and count as a failed delivery. So the
            // response has no records in that case, and the broker asks again.
            let ranges = if it.has_revoked_lock || committed < it.delivery_barrier {
                Vec::new()
            } else {
                it.acquire(request, free_bytes, &settings, now)
            };
            (ranges, it.has_revoked_lock, it.delivery_barrier)
        });
        let (ranges, has_revoked_lock, barrier) = acquired.unwrap_or_default();
        let response = Response::Acquired {
            ranges,
            lock_duration_ms: settings.lock_duration_ms,
            next: self.position(&slot, self.unfinished_max(key, &settings)),
        };
        if has_revoked_lock {
            self.defer(ticket, key, GroupResponse::Queue(response));
        } else {
            self.respond_after(barrier, ticket, response);
        }
        Ok(())
    }

    fn acknowledge(&mut self, ticket: Ticket, key: &GroupKey, entries: &[Acknowledgement]) {
        let settings = self.queue_settings(key);
        let mut results = Vec::with_capacity(entries.len());
        for entries in entries.chunk_by(|a, b| a.partition == b.partition) {
            let applied = entries.first().and_then(|first| {
                self.change_partition(
                    &Slot::new(key, first.partition),
                    &settings,
                    |partition, now_ms| {
                        results.extend(
                            entries
                                .iter()
                                .map(|it| partition.acknowledge(it, &settings, now_ms)),
                        );
                    },
                )
            });
            if applied.is_none() {
                results.extend(entries.iter().map(|entry| match entry.ranges.first() {
                    Some(range) => Err(QueueError::NotLocked {
                        offset: range.offsets.start,
                    }),
                    None => Ok(()),
                }));
            }
        }
        let results = results
            .into_iter()
            .map(|it| it.map_err(Rejection::from))
            .collect();
        self.defer(ticket, key, GroupResponse::Partitions(results));
    }

    /// Applies `end` to each partition that has locks.
    fn end_session(
        &mut self,
        ticket: Ticket,
        key: &GroupKey,
        end: impl Fn(&mut Partition, &QueueSettings, u64),
    ) {
        let settings = self.queue_settings(key);
        let statuses = self
            .state
            .groups
            .get(key)
            .map(|group| self.state.queues.describe(key, group));
        for (partition, _) in statuses
            .into_iter()
            .flatten()
            .filter(|(_, status)| status.acquired > 0)
        {
            self.change_partition(&Slot::new(key, partition), &settings, |it, now_ms| {
                end(it, &settings, now_ms)
            });
        }
        self.defer(ticket, key, GroupResponse::Done);
    }
}
