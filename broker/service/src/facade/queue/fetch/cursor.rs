//! Tracks where this broker reads next in one partition of a queue. The coordinator has the true
//! state, so a cursor may be outdated. An outdated cursor is harmless: a fetch merely acquires
//! fewer records.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_core::group::queue::{FetchStep, Position};
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use headwater_record::Offset;
use tokio::time::Instant;

use super::buffer::{Buffer, Capacity};
use super::leader::{Leader, Preparation, Update};
use crate::facade::Broker;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{
    LEADER_POLL_INTERVAL, QUEUE_BUFFER_TIME, QUEUE_READ_BYTES_MAX, QUEUE_READ_BYTES_MIN,
    QUEUE_REFRESH_INTERVAL, QUEUE_REREAD_BYTES,
};
use crate::runtime::memory::Reservation;
use crate::storage::partition::read::{Bounds, Isolation};

pub(super) type Cursors = BTreeMap<PartitionKey, Cursor>;

pub(super) struct Cursor {
    pub(super) state: State,
    pub(super) position: Position,
    /// Whether the position must be requested from the coordinator before the next read.
    pub(super) is_stale: bool,
    /// The log's bounds as last reported by its leader, if that is another broker.
    pub(super) bounds: Option<Bounds>,
    /// The partition's last error. Fetches report it until the partition recovers.
    pub(super) error: Option<BrokerError>,
    /// The time at which the last read or acquisition started. The partition that has waited
    /// longest is served first.
    pub(super) served_at: Instant,
    pub(super) used_at: Instant,
    /// The highest offset at which a read has started. A read below it is for a redelivery.
    delivered_end: Offset,
    record_bytes: usize,
    /// The results of recent reads. Two are kept, so that a read for a redelivery does not displace
    /// the buffer of new records.
    buffers: Vec<CachedBuffer>,
    _memory: Reservation,
}

struct CachedBuffer {
    buffer: Arc<Buffer>,
    expires_at: Instant,
}

pub(super) enum State {
    Unchecked,
    /// The log has records at this offset.
    Readable(Leader, Offset),
    /// A job has been running since this time. A partition has one job at a time.
    Busy(Job, Instant),
    /// Waits for the log to grow beyond this offset, or for a redelivery.
    AtEnd(Leader, Offset),
    /// Waits until the coordinator has records to hand out. Usually the partition has reached its
    /// limit of unfinished records.
    Blocked,
    /// Waits until this time, after an error.
    Backoff(Instant),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Job {
    Prepare,
    Read,
    /// A request that involves only the coordinator, and not the partition's leader.
    Call,
}

impl Cursor {
    pub(super) fn new(now: Instant, memory: Reservation) -> Cursor {
        Cursor {
            state: State::Unchecked,
            position: Position::Unknown,
            is_stale: true,
            bounds: None,
            error: None,
            served_at: now,
            used_at: now,
            delivered_end: Offset::ZERO,
            record_bytes: 0,
            buffers: Vec::new(),
            _memory: memory,
        }
    }

    pub(super) fn is_idle(&self) -> bool {
        matches!(self.state, State::AtEnd(..) | State::Blocked)
    }

    /// Makes the dispatcher call [`Cursor::check`] again. A cursor that is busy or backing off
    /// keeps its state, because it is checked anyway when its job or its backoff ends.
    pub(super) fn recheck(&mut self) {
        if !matches!(self.state, State::Busy(..) | State::Backoff(_)) {
            self.state = State::Unchecked;
        }
    }

    pub(super) fn forget_position(&mut self) {
        self.is_stale = true;
        self.recheck();
    }

    /// Compares the queue's position with the log's bounds, and updates the cursor's state. If
    /// another step must come first, such as looking up the bounds, returns that step instead.
    pub(super) fn check(
        &mut self,
        broker: &Broker,
        key: PartitionKey,
        isolation: Isolation,
    ) -> Result<Option<(Leader, Preparation)>, BrokerError> {
        let leader = Leader {
            epoch: broker
                .image()
                .partition(key)
                .map(|it| it.leader_epoch)
                .unwrap_or_default(),
            route: broker.route_to_leader(key)?.with_isolation(isolation),
        };
        let bounds = leader.route.bounds().or(self.bounds);
        let Some(bounds) =
            bounds.filter(|it| (it.leader_epoch, it.isolation) == (leader.epoch, isolation))
        else {
            return Ok(Some((leader, Preparation::FindBounds)));
        };
        self.state = match self.position.next_step(leader.epoch, bounds.log_start) {
            FetchStep::Start { is_log_start } => {
                return Ok(Some((leader, Preparation::Start { is_log_start })));
            }
            FetchStep::Align { previous } => {
                return Ok(Some((leader, Preparation::Align { previous })));
            }
            FetchStep::RefreshLeader => return Err(leader.offline_error()),
            FetchStep::Wait => State::Blocked,
            FetchStep::Read(from) if from < bounds.read_end() => {
                self.delivered_end = self.delivered_end.max(from);
                State::Readable(leader, from)
            }
            FetchStep::Read(_) => {
                self.drop_buffers();
                State::AtEnd(leader, bounds.read_end())
            }
        };
        if self.is_idle() {
            self.error = None;
        }
        Ok(None)
    }

    /// Returns the buffer that has the next offset of a readable partition.
    pub(super) fn buffer(&self) -> Option<(&Arc<Buffer>, Offset)> {
        let State::Readable(leader, from) = &self.state else {
            return None;
        };
        let mut buffers = self.buffers.iter().rev().map(|it| &it.buffer);
        let buffer = buffers
            .find(|it| it.leader_epoch == leader.epoch && it.contents.offsets.contains(from))?;
        let is_deleted = leader.route.bounds().is_some_and(|it| *from < it.log_start);
        (!is_deleted).then_some((buffer, *from))
    }

    pub(super) fn read_bytes(&self, from: Offset, capacity: Capacity) -> usize {
        if from < self.delivered_end {
            return QUEUE_REREAD_BYTES;
        }
        let estimate = self.record_bytes.saturating_mul(capacity.records as usize);
        estimate
            .min(capacity.bytes)
            .clamp(QUEUE_READ_BYTES_MIN, QUEUE_READ_BYTES_MAX)
    }

    /// Applies the result of a finished job.
    pub(super) fn apply(&mut self, update: Update, now: Instant) {
        self.state = State::Unchecked;
        self.bounds = update.bounds.or(self.bounds);
        self.position = update.position.unwrap_or(self.position);
        if let Position::At {
            leader_epoch: None, ..
        } = self.position
        {
            self.delivered_end = Offset::ZERO;
        }
        if let Some(buffer) = update.buffer {
            self.error = None;
            self.record_bytes = buffer
                .contents
                .mean_record_bytes()
                .unwrap_or(self.record_bytes);
            let end = self.delivered_end.max(buffer.contents.offsets.end);
            self.buffers
                .retain(|it| it.buffer.contents.offsets.end > end);
            self.buffers.truncate(1);
            self.buffers.push(CachedBuffer {
                buffer: Arc::new(buffer),
                expires_at: now + QUEUE_BUFFER_TIME,
            });
        }
    }

    pub(super) fn fail(&mut self, error: BrokerError, now: Instant) {
        let backoff = match error.reason() {
            Reason::PartitionOffline | Reason::NotLeader => LEADER_POLL_INTERVAL,
            _ => QUEUE_REFRESH_INTERVAL,
        };
        self.state = State::Backoff(now + backoff);
        // Request the position again before the retry: an operator may have moved the start offset
        // past damaged records.
        self.error = Some(error);
        self.is_stale = true;
        self.bounds = None;
        self.drop_buffers();
    }

    pub(super) fn drop_buffers(&mut self) {
        self.buffers.clear();
    }

    pub(super) fn expire_buffers(&mut self, now: Instant) {
        self.buffers.retain(|it| now < it.expires_at);
    }
}
