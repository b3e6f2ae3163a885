//! A stream's read positions in its partitions, which are read round-robin.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use headwater_broker_service::facade::{
    Broker, FetchEntry, FetchRequest, FetchedPartition, Payload, ReadFormat, Route,
};
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{LEADER_POLL_INTERVAL, LEADER_WAIT, THROTTLE_STEP};
use headwater_broker_service::runtime::memory::HeldMemory;
use headwater_broker_service::runtime::net::CloseHandle;
use headwater_broker_service::runtime::task::spawn_if_pending;
use headwater_broker_service::storage::partition::read::{Bounds, ColdRange, Isolation, Position};
use headwater_broker_service::storage::partition::wait::Waiter;
use headwater_core::reason::Reason;
use headwater_core::security::QuotaKind;
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_record::Offset;
use headwater_tier::limits::READ_AHEADS_MAX;
use tokio::time::{Instant, sleep};
use tokio_util::task::AbortOnDropHandle;

use super::fetched;

/// The read position in one partition.
pub(super) struct Cursor {
    pub(super) partition: Route,
    pub(super) next_offset: Offset,
    /// The offset to stop at, if the stream is bounded.
    pub(super) end_offset: Option<Offset>,
    /// The partition's log start and high watermark when it was last read.
    bounds: Option<Bounds>,
    /// While set, the cursor is idle. The task wakes the waiter when a remote or leaderless
    /// partition should be read again.
    wake_task: Option<AbortOnDropHandle<()>>,
    /// The time since which the leader has been unknown.
    leader_lost_since: Option<Instant>,
    /// Whether the cursor is in the stream's round-robin queue.
    is_queued: bool,
}

impl Cursor {
    pub(super) fn new(partition: Route, next_offset: Offset, until: Option<Offset>) -> Cursor {
        Cursor {
            partition,
            next_offset,
            end_offset: until,
            bounds: None,
            wake_task: None,
            leader_lost_since: None,
            is_queued: false,
        }
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.end_offset.is_some_and(|end| self.next_offset >= end)
    }

    /// Reports the cursor's position, without records.
    pub(super) fn position_report(&self) -> v1::PartitionData {
        let fetched = FetchedPartition {
            bounds: self.partition.bounds().or(self.bounds),
            next_offset: self.next_offset,
            result: Ok(Payload::Batches(Bytes::new())),
        };
        fetched::partition_data((&self.partition).into(), fetched)
    }

    fn cold_range(&self) -> Option<ColdRange> {
        match &self.partition {
            Route::Local(partition) => partition.cold_range(self.next_offset),
            Route::Remote(_) => None,
        }
    }

    /// Whether there is something to read. Also true on an error, so that the read reports it.
    fn may_have_data(&self) -> bool {
        match &self.partition {
            _ if self.wake_task.is_some() => false,
            Route::Local(partition) => {
                let bounds = partition.bounds();
                bounds.map_or(true, |bounds| self.next_offset < bounds.read_end())
            }
            Route::Remote(_) => true,
        }
    }
}

/// A stream's cursors, keyed by ids that are unique within the stream.
#[derive(Default)]
pub(super) struct Cursors {
    cursors: BTreeMap<usize, Cursor>,
    next_id: usize,
    /// Round-robin queue of the cursors that may have data, so that none is starved.
    ready: VecDeque<usize>,
    /// Woken when a cursor that is not in `ready` has data.
    waiter: Arc<Waiter>,
}

impl Cursors {
    pub(super) fn add(&mut self, mut cursor: Cursor) {
        // A cursor that was paused or moved is added again under a new id. Drop its wake task,
        // which still refers to the old id.
        cursor.wake_task = None;
        cursor.is_queued = true;
        self.ready.push_back(self.next_id);
        self.cursors.insert(self.next_id, cursor);
        self.next_id += 1;
    }

    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = &Cursor> {
        self.cursors.values()
    }

    pub(super) fn remove(&mut self, key: PartitionKey) -> Option<Cursor> {
        let is_target = |(_, cursor): &(&usize, &Cursor)| cursor.partition.key() == key;
        let cursor_id = *self.cursors.iter().find(is_target)?.0;
        self.cursors.remove(&cursor_id)
    }

    pub(super) fn get_mut(&mut self, cursor_id: usize) -> &mut Cursor {
        let cursor = self.cursors.get_mut(&cursor_id);
        cursor.expect("the cursor number was just returned")
    }

    /// Waits for data in a partition that had none.
    pub(super) async fn wait_for_data(&mut self) {
        let updated = self.waiter.updated().await;
        self.enqueue(updated);
    }

    fn enqueue(&mut self, woken: Vec<usize>) {
        for cursor_id in woken {
            if let Some(cursor) = self.cursors.get_mut(&cursor_id) {
                cursor.wake_task = None;
                if !std::mem::replace(&mut cursor.is_queued, true) {
                    self.ready.push_back(cursor_id);
                }
            }
        }
    }

    /// If this cursor's next records are only in the tier, returns the ranges that the cursors
    /// behind it in the queue will also read from the tier. The tier can then load those ranges in
    /// advance.
    fn cold_after(&self, cursor_id: usize) -> Vec<ColdRange> {
        let cold_range = |id: &usize| self.cursors.get(id)?.cold_range();
        if cold_range(&cursor_id).is_none() {
            return Vec::new();
        }
        let others = self.ready.iter().filter(|id| **id != cursor_id);
        others
            .filter_map(cold_range)
            .take(READ_AHEADS_MAX)
            .collect()
    }

    /// Returns the next cursor that has data, round-robin. A cursor without data is registered with
    /// the waiter, unless it has reached its end.
    pub(super) fn next_ready(&mut self) -> Option<usize> {
        // Queue the cursors with new records first, so that a long replay of one partition does not
        // hold them back.
        self.enqueue(self.waiter.take_updated());
        while let Some(cursor_id) = self.ready.pop_front() {
            let cursor = self.cursors.get_mut(&cursor_id);
            let Some(cursor) = cursor.filter(|cursor| !cursor.is_at_end()) else {
                continue;
            };
            if !cursor.may_have_data() {
                if let Route::Local(partition) = &cursor.partition {
                    partition.handle.publisher.watch(&self.waiter, cursor_id);
                }
                // Check again, because data that arrived just before the registration would not
                // wake the waiter.
                if !cursor.may_have_data() {
                    cursor.is_queued = false;
                    continue;
                }
            }
            self.ready.push_back(cursor_id);
            return Some(cursor_id);
        }
        None
    }
}

/// The read settings of a stream.
pub(super) struct CursorReader {
    pub(super) isolation: Isolation,
    pub(super) principal: Principal,
    pub(super) format: ReadFormat,
    pub(super) bytes_max: usize,
    pub(super) close_handle: CloseHandle,
    /// Memory held by in-flight messages.
    pub(super) held_memory: HeldMemory,
}

impl CursorReader {
    /// Reads the available records at a cursor's position. Returns `None` if there are none,
    /// while the leader is being looked up, or while the client is over its quota.
    pub(super) async fn read(
        &self,
        broker: &Arc<Broker>,
        cursors: &mut Cursors,
        cursor_id: usize,
    ) -> Option<FetchedPartition> {
        let waiter = cursors.waiter.clone();
        let upcoming = cursors.cold_after(cursor_id);
        let cursor = cursors.get_mut(cursor_id);
        // The login layer ends the stream of an ended session as soon as the stream waits.
        if broker.check_session(&self.principal).is_err() {
            cursor.wake_task = Some(wake_after(THROTTLE_STEP, waiter, cursor_id));
            return None;
        }
        // Waiting here would also hold back the stream's heartbeats and assignments.
        let debt = broker.charge(&self.principal, QuotaKind::ConsumeBytes, 0);
        if !debt.is_zero() {
            cursor.wake_task = Some(wake_after(debt.min(THROTTLE_STEP), waiter, cursor_id));
            return None;
        }
        let entry = FetchEntry {
            partition: cursor.partition.clone(),
            position: Position::Offset(cursor.next_offset.to_i64()),
            leader_epoch: None,
            bytes_max: self.bytes_max,
        };
        let fetch = FetchRequest {
            entries: vec![Ok(entry.clone())],
            bytes_min: 0,
            bytes_max: self.bytes_max,
            wait: Duration::ZERO,
            format: self.format,
            reader: self.close_handle.clone(),
            upcoming,
        };
        let read = {
            let broker = broker.clone();
            let principal = self.principal.clone();
            Box::pin(async move { broker.fetch_nearest(&principal, fetch).await })
        };
        let (mut fetched, memory) = spawn_if_pending(read).await;
        let mut fetched = fetched.pop().expect("one result per entry");
        cursor.bounds = fetched.bounds.or(cursor.bounds);
        match fetched.result {
            Err(error) => {
                let error = match &cursor.partition {
                    Route::Local(partition) => broker.refine_offline_error(partition, error),
                    Route::Remote(_) => error,
                };
                if self.should_wait_for_leader(broker, cursor, &error) {
                    cursor.wake_task = Some(wake_after(LEADER_POLL_INTERVAL, waiter, cursor_id));
                    return None;
                }
                fetched.result = Err(error);
            }
            Ok(payload) => {
                cursor.leader_lost_since = None;
                if let Route::Remote(remote) = &cursor.partition
                    && fetched.next_offset == cursor.next_offset
                {
                    let broker = broker.clone();
                    let principal = self.principal.clone();
                    let leader = remote.leader;
                    let task = tokio::spawn(async move {
                        broker
                            .wait_for_remote_records(&principal, leader, &entry)
                            .await;
                        waiter.wake(cursor_id);
                    });
                    cursor.wake_task = Some(AbortOnDropHandle::new(task));
                    return None;
                }
                fetched.result = Ok(payload);
            }
        }
        self.held_memory.hold(memory);
        Some(fetched)
    }

    /// Returns whether to retry the read because the partition's leader has changed or is being
    /// elected, and updates the cursor's route. Always false for a client that connects to leaders
    /// directly, which gets the error instead.
    fn should_wait_for_leader(
        &self,
        broker: &Broker,
        cursor: &mut Cursor,
        error: &BrokerError,
    ) -> bool {
        let is_leader_change =
            matches!(error.reason(), Reason::NotLeader | Reason::PartitionOffline);
        if !is_leader_change || self.principal.is_direct() || !broker.can_forward() {
            return false;
        }
        if let Some(route) = broker.route_by_key(&self.principal, cursor.partition.key()) {
            cursor.partition = route.with_isolation(self.isolation);
        }
        cursor
            .leader_lost_since
            .get_or_insert_with(Instant::now)
            .elapsed()
            < LEADER_WAIT
    }
}

fn wake_after(delay: Duration, waiter: Arc<Waiter>, cursor_id: usize) -> AbortOnDropHandle<()> {
    AbortOnDropHandle::new(tokio::spawn(async move {
        sleep(delay).await;
        waiter.wake(cursor_id);
    }))
}
