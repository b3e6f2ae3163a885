//! Chooses the partitions to prepare, read and acquire from, and applies the results.
//!
//! A read is not tied to the fetch that caused it. If it is slow, that fetch takes another
//! partition's records, and a later fetch uses the result.

use headwater_core::group::queue::{Position, Request};
use headwater_core::reason::Reason;
use headwater_log::PartitionKey;
use tokio::time::Instant;

use super::super::cursor::{Job, State};
use super::super::leader::{Update, request_positions};
use super::super::pending::PendingFetch;
use super::Dispatcher;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{QUEUE_JOBS_MAX, QUEUE_SLOW_READ};
use crate::storage::partition::read::Isolation;

pub(super) enum Completion {
    Positions(Vec<PartitionKey>, Result<Vec<Position>, BrokerError>),
    Step(PartitionKey, Result<Update, BrokerError>),
    Acquisition {
        key: PartitionKey,
        fetch: Box<PendingFetch>,
        next: Result<Option<Position>, BrokerError>,
        keeps_buffer: bool,
    },
}

impl Dispatcher {
    pub(super) fn start_jobs(&mut self) {
        self.check_cursors();
        let readable = self
            .cursors
            .iter()
            .filter(|(_, cursor)| matches!(cursor.state, State::Readable(..)));
        let mut readable: Vec<_> = readable
            .map(|(key, cursor)| (cursor.served_at, *key))
            .collect();
        readable.sort_unstable();
        readable.retain(|(_, key)| self.start_acquisition(*key).is_none());
        if readable.is_empty() {
            return;
        }
        let demand = self
            .waiting
            .iter()
            .filter(|it| it.is_open())
            .take(QUEUE_JOBS_MAX)
            .count();
        let mut reads = self.count_jobs(Job::Read);
        for (_, key) in readable {
            if reads >= demand {
                self.wake_at = self.wake_at.min(self.now + QUEUE_SLOW_READ);
                break;
            }
            reads += usize::from(self.start_read(key).is_some());
        }
    }

    /// Counts the running jobs of one kind, to limit them. Slow jobs are left out, so that they
    /// cannot use up the limit and stop the other partitions.
    fn count_jobs(&self, job: Job) -> usize {
        let counts = |state: &State| matches!(state, State::Busy(it, since) if *it == job && self.now < *since + QUEUE_SLOW_READ);
        self.cursors.values().filter(|it| counts(&it.state)).count()
    }

    fn check_cursors(&mut self) {
        let isolation = if self.settings.reads_committed {
            Isolation::Committed
        } else {
            Isolation::Uncommitted
        };
        let mut stale = Vec::new();
        let mut preparations = self.count_jobs(Job::Prepare);
        for (&key, cursor) in &mut self.cursors {
            if matches!(cursor.state, State::Backoff(until) if until <= self.now) {
                cursor.state = State::Unchecked;
            }
            if matches!(cursor.state, State::Unchecked)
                && self
                    .waiting
                    .iter()
                    .any(|it| it.is_open() && it.includes(key))
            {
                if std::mem::take(&mut cursor.is_stale) {
                    cursor.state = State::Busy(Job::Call, self.now);
                    stale.push(key);
                    continue;
                }
                match cursor.check(&self.broker, key, isolation) {
                    Ok(None) => {}
                    Ok(Some(_)) if preparations >= QUEUE_JOBS_MAX => {
                        self.wake_at = self.wake_at.min(self.now + QUEUE_SLOW_READ)
                    }
                    Ok(Some((leader, step))) => {
                        preparations += 1;
                        cursor.state = State::Busy(Job::Prepare, self.now);
                        let broker = self.broker.clone();
                        let group = self.group.clone();
                        self.jobs.push(Box::pin(async move {
                            Completion::Step(key, leader.prepare(&broker, &group, step).await)
                        }));
                    }
                    Err(error) => cursor.fail(error, self.now),
                }
            }
            if let State::Backoff(until) = cursor.state {
                self.wake_at = self.wake_at.min(until);
            }
        }
        if !stale.is_empty() {
            let broker = self.broker.clone();
            let group = self.group.clone();
            self.jobs.push(Box::pin(async move {
                let positions = request_positions(
                    &broker,
                    &group,
                    Request::Positions(stale.clone()),
                    stale.len(),
                )
                .await;
                Completion::Positions(stale, positions)
            }));
        }
    }

    /// Lets the oldest suitable fetch lock records from the partition's buffer. Returns `None` if
    /// there is no buffer or no such fetch.
    fn start_acquisition(&mut self, key: PartitionKey) -> Option<()> {
        let cursor = self.cursors.get_mut(&key)?;
        let (buffer, from) = cursor.buffer()?;
        let index = self.waiting.iter().position(|it| {
            it.request.format == buffer.format && it.accepts(key, buffer.leader_epoch, from)
        })?;
        let mut fetch = self.waiting.remove(index)?;
        let buffer = buffer.clone();
        cursor.state = State::Busy(Job::Call, self.now);
        cursor.served_at = self.now;
        let delivery_limit = self.settings.delivery_limit;
        self.jobs.push(Box::pin(async move {
            let next = fetch.acquire(key, &buffer, from, delivery_limit).await;
            let budget = &fetch.acquired.broker.memory.responses;
            let own = &fetch.acquired.response.memory;
            let keeps_buffer = budget.may_hold_idle(&buffer.memory)
                && (own.bytes() == 0 || budget.may_hold_idle(own));
            Completion::Acquisition {
                key,
                fetch,
                next,
                keeps_buffer,
            }
        }));
        Some(())
    }

    /// Starts a read of the partition for the oldest waiting fetch that accepts it. Returns `None`
    /// if there is no such fetch.
    fn start_read(&mut self, key: PartitionKey) -> Option<()> {
        let cursor = self.cursors.get_mut(&key)?;
        let State::Readable(ref leader, from) = cursor.state else {
            return None;
        };
        let fetch = self
            .waiting
            .iter()
            .find(|it| it.accepts(key, leader.epoch, from))?;
        let bytes_max = cursor.read_bytes(from, fetch.capacity());
        let format = fetch.request.format;
        let broker = self.broker.clone();
        let group = self.group.clone();
        let leader = leader.clone();
        let tenant = fetch.principal.tenant().clone();
        cursor.state = State::Busy(Job::Read, self.now);
        cursor.served_at = self.now;
        self.jobs.push(Box::pin(async move {
            Completion::Step(
                key,
                leader
                    .read(&broker, &group, &tenant, from, bytes_max, format)
                    .await,
            )
        }));
        Some(())
    }

    pub(super) fn on_completion(&mut self, completion: Completion) {
        self.now = Instant::now();
        let moved_to = |position| Update {
            position,
            ..Update::default()
        };
        match completion {
            Completion::Positions(keys, Ok(positions)) => {
                for (key, position) in keys.into_iter().zip(positions) {
                    self.end_job(key, Ok(moved_to(Some(position))));
                }
            }
            Completion::Positions(keys, Err(error)) => {
                for key in keys {
                    self.end_job(key, Err(error.duplicate()));
                }
            }
            Completion::Step(key, result) => self.end_job(key, result),
            Completion::Acquisition {
                key,
                fetch,
                next,
                keeps_buffer,
            } => {
                self.end_job(key, next.map(moved_to));
                if !keeps_buffer && let Some(cursor) = self.cursors.get_mut(&key) {
                    cursor.drop_buffers();
                }
                self.waiting.push_front(fetch);
            }
        }
    }

    fn end_job(&mut self, key: PartitionKey, result: Result<Update, BrokerError>) {
        use Reason::{GroupNotFound, GroupTypeMismatch, NotCoordinator};
        let Some(cursor) = self.cursors.get_mut(&key) else {
            return;
        };
        assert!(
            matches!(cursor.state, State::Busy(..)),
            "a job has ended that never started"
        );
        match result {
            Ok(update) => cursor.apply(update, self.now),
            Err(error)
                if matches!(
                    error.reason(),
                    NotCoordinator | GroupNotFound | GroupTypeMismatch
                ) =>
            {
                cursor.state = State::Unchecked;
                self.on_coordinator_error();
            }
            Err(error) => cursor.fail(error, self.now),
        }
    }
}
