//! Accumulates records into batches. `send` fills it and the driver drains it.

mod outcomes;
mod owner;

use std::collections::{BTreeMap, HashMap};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_record::{Batch, BatchBuilder, Compression, Record, partition_for_key};
use tokio::sync::futures::OwnedNotified;
use tokio::sync::{Notify, Semaphore, SemaphorePermit};

use super::config::ProducerConfig;
use super::delivery::{BatchDelivery, Delivery};
use super::failures::{Caller, Failures};
use super::pending::PendingBatch;
use super::queue::{
    BatchContent, OpenBatch, Queue, Ticket, TopicState, UnsentBatch, encoded_size_max,
};
use crate::brokers::Leader;
use crate::clock::BootTime;
use crate::error::Error;

/// The topic metadata that a producer needs.
#[derive(Debug)]
pub(super) struct TopicInfo {
    /// `namespace/name`.
    pub(super) full_name: Arc<str>,
    pub(super) batch_bytes_max: usize,
    /// Indexed by partition. Never empty.
    pub(super) leaders: Vec<Leader>,
    /// The partitions for records without a key, in ascending order. Never empty.
    pub(super) keyless_partitions: Vec<u32>,
}

/// The topic's size limit divided by this value is kept as headroom, because a codec can enlarge
/// incompressible records (by 0.4% for lz4, less for the others).
const HEADROOM_DIVISOR: usize = 128;

/// Per-partition batch queues and the buffer budget. The queues are under one lock, which is never
/// held across an await.
#[derive(Debug)]
pub(super) struct Accumulator {
    config: ProducerConfig,
    state: Mutex<State>,
    /// Free buffer space, in bytes.
    free_bytes: Semaphore,
    /// Number of callers waiting for buffer space. While there are any, batches do not linger.
    waiter_count: AtomicUsize,
    /// Wakes the driver.
    wake_driver: Notify,
    /// Incremented whenever a partition's leader changes.
    leader_generation: AtomicU64,
}

#[derive(Debug, Default)]
struct State {
    topics: HashMap<Arc<str>, TopicState>,
    queues: Vec<Queue>,
    /// Queues that have become non-empty since the driver last checked.
    newly_active: Vec<usize>,
    next_ticket: u64,
    /// All batches without an outcome, by ticket id.
    pending: BTreeMap<u64, PendingBatch>,
    /// The buffer space of all pending batches.
    held_bytes: usize,
    /// Batches with a ticket id below this one are being flushed, so they are sent without
    /// lingering.
    flush_before_ticket: u64,
    failures: Failures,
    /// Identifies the current producer. It increases each time that a new producer takes over this
    /// accumulator from a dropped one.
    owner: u64,
    /// The time at which the producer was dropped. Set only while another producer can take over.
    released_at: Option<BootTime>,
    /// Once set, new records are rejected with this error.
    close_error: Option<Error>,
}

/// The result of polling a queue for a batch.
#[derive(Debug)]
pub(super) enum NextBatch {
    Ready(UnsentBatch),
    /// A batch is open and lingers until this time.
    Lingering(BootTime),
    Empty,
}

/// The reason a record was not accepted.
#[derive(Debug)]
pub(super) enum PushError {
    /// The topic must be looked up first.
    UnknownTopic,
    /// The partition has used up its share of the buffer. The caller should wait for this
    /// notification, and then try again.
    PartitionFull(OwnedNotified),
    /// The record is rejected with this error.
    Rejected(Error),
}

impl From<Error> for PushError {
    fn from(error: Error) -> PushError {
        PushError::Rejected(error)
    }
}

impl Accumulator {
    pub(super) fn new(config: ProducerConfig) -> Accumulator {
        Accumulator {
            free_bytes: Semaphore::new(config.buffer_bytes_max),
            config,
            state: Mutex::default(),
            waiter_count: AtomicUsize::new(0),
            wake_driver: Notify::new(),
            leader_generation: AtomicU64::new(0),
        }
    }

    pub(super) fn config(&self) -> &ProducerConfig {
        &self.config
    }

    /// Reserves `bytes` of buffer space, waiting if necessary. The caller forgets the permit once
    /// the record is in a batch, and `resolve` returns the space.
    pub(super) async fn reserve(&self, bytes: usize) -> Result<SemaphorePermit<'_>, Error> {
        let limit = self.config.buffer_bytes_max;
        if bytes > limit {
            return Err(Error::RecordTooLarge {
                bytes,
                limit,
                limit_name: "buffer_bytes_max",
            });
        }
        // The cast cannot overflow, because `buffer_bytes_max` is at most 2 GiB.
        let permits = bytes as u32;
        if let Ok(permit) = self.free_bytes.try_acquire_many(permits) {
            return Ok(permit);
        }
        let _waiting = WaiterGuard::count(&self.waiter_count);
        self.wake_driver.notify_one();
        self.free_bytes
            .acquire_many(permits)
            .await
            .map_err(|_closed| self.state().close_error.clone().unwrap_or(Error::Closed))
    }

    /// Waits until a partition may have buffer space again. `notified` comes from
    /// [`PushError::PartitionFull`].
    pub(super) async fn wait_for_partition(&self, notified: OwnedNotified) {
        let _waiting = WaiterGuard::count(&self.waiter_count);
        self.wake_driver.notify_one();
        notified.await;
    }

    /// Adds a record to the open batch of its partition. The caller has reserved `held_bytes` of
    /// buffer space for the record.
    pub(super) fn push(
        &self,
        topic: &Arc<str>,
        partition: Option<u32>,
        record: &Record,
        held_bytes: usize,
    ) -> Result<Delivery, PushError> {
        let state = &mut *self.state();
        let size_max = encoded_size_max(record);
        let limit = |topic_limit: usize| {
            let limit = topic_limit - topic_limit / HEADROOM_DIVISOR;
            self.config.batch_bytes_max.min(limit)
        };
        let fits = |open: &OpenBatch, topic_limit: usize| {
            open.builder.size_bytes() + size_max <= limit(topic_limit)
        };
        let key = record.key.as_deref();
        let (queue, topic_limit) = state.route(topic, partition, key, &self.config, fits)?;
        let open = state.queues[queue].open_batch.as_ref();
        if !open.is_some_and(|open| fits(open, topic_limit)) {
            state.queues[queue].close_open_batch();
        }
        if let Some(open) = &mut state.queues[queue].open_batch {
            open.builder.push(record).map_err(Error::from)?;
        } else {
            let mut builder = BatchBuilder::new(self.config.compression);
            builder.push(record).map_err(Error::from)?;
            if self.config.compression == Compression::None {
                check_size(builder.size_bytes(), topic_limit)?;
            }
            let ticket_id = state.new_batch(queue);
            state.mark_active(queue);
            let created = BootTime::now();
            state.queues[queue].open_batch = Some(OpenBatch {
                ticket_id,
                builder,
                created_at: created,
            });
        }
        let open = state.queues[queue]
            .open_batch
            .as_ref()
            .expect("was opened above");
        let index = u32::try_from(open.builder.len() - 1).expect("2 GiB hold fewer records");
        let full = open.builder.size_bytes() >= limit(topic_limit);
        let batch = state.add_records(open.ticket_id, 1, held_bytes);
        if full {
            state.queues[queue].close_open_batch();
        }
        if index == 0 || full {
            self.wake_driver.notify_one();
        }
        Ok(Delivery {
            batch,
            topic: Arc::clone(topic),
            index,
        })
    }

    /// Appends a prebuilt batch to its partition's queue. The caller must have reserved buffer
    /// space for its size.
    pub(super) fn push_batch(
        &self,
        topic: &Arc<str>,
        partition: u32,
        batch: Batch,
    ) -> Result<BatchDelivery, PushError> {
        let state = &mut *self.state();
        let bytes = batch.bytes().len();
        let (queue, topic_limit) =
            state.route(topic, Some(partition), None, &self.config, |_, _| true)?;
        check_size(bytes, topic_limit)?;
        let ticket = Ticket {
            id: state.new_batch(queue),
            records: 0..batch.header().record_count,
        };
        let delivery = state.add_records(ticket.id, ticket.records.end, bytes);
        state.mark_active(queue);
        state.queues[queue].close_open_batch();
        let unsent = UnsentBatch {
            ticket,
            content: BatchContent::Batch(batch),
            created_at: BootTime::now(),
        };
        state.queues[queue].closed_batches.push_back(unsent);
        self.wake_driver.notify_one();
        Ok(delivery)
    }

    /// Stores a topic's freshly fetched metadata.
    pub(super) fn update_topic(&self, topic: &Arc<str>, info: TopicInfo) {
        let TopicInfo {
            full_name,
            batch_bytes_max,
            leaders,
            keyless_partitions,
        } = info;
        let partitions = u32::try_from(leaders.len()).unwrap_or(u32::MAX);
        let state = &mut *self.state();
        let topic_state = state
            .topics
            .entry(Arc::clone(topic))
            .or_insert_with(|| TopicState {
                full_name: Arc::clone(&full_name),
                partition_count: partitions,
                batch_bytes_max,
                leaders: Vec::new(),
                is_fresh: true,
                queue_indexes: Vec::new(),
                keyless_partitions: Vec::new(),
                sticky_partition: rand::random_range(0..partitions),
            });
        topic_state.full_name = full_name;
        topic_state.partition_count = partitions;
        topic_state.batch_bytes_max = batch_bytes_max;
        topic_state.set_keyless_partitions(keyless_partitions);
        topic_state.is_fresh = true;
        if topic_state.leaders != leaders {
            topic_state.leaders = leaders;
            self.leader_generation.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// A counter that changes whenever a partition's leader does.
    pub(super) fn leader_generation(&self) -> u64 {
        self.leader_generation.load(Ordering::Relaxed)
    }

    /// The last known leader of a queue's partition.
    pub(super) fn leader(&self, queue: usize) -> Leader {
        let State { topics, queues, .. } = &*self.state();
        let queue = &queues[queue];
        let leaders = &topics.get(&queue.topic)?.leaders;
        leaders.get(queue.partition as usize)?.clone()
    }

    /// Applies a broker's leader hint to a queue's partition.
    pub(super) fn set_leader(&self, queue: usize, leader: &str) {
        let State { topics, queues, .. } = &mut *self.state();
        let queue = &queues[queue];
        let current_leader = topics
            .get_mut(&queue.topic)
            .and_then(|topic| topic.leaders.get_mut(queue.partition as usize));
        if let Some(current_leader) =
            current_leader.filter(|current_leader| current_leader.as_deref() != Some(leader))
        {
            *current_leader = Some(leader.into());
            self.leader_generation.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Marks a topic's metadata as stale if the rejection `reason` suggests so. The next record
    /// then triggers a lookup.
    pub(super) fn invalidate_topic_on(&self, topic: &str, reason: &str) {
        if matches!(
            reason,
            "TOPIC_NOT_FOUND" | "PARTITION_NOT_FOUND" | "RECORD_TOO_LARGE"
        ) && let Some(topic_state) = self.state().topics.get_mut(topic)
        {
            topic_state.is_fresh = false;
        }
    }

    /// Returns all topics written to, as pairs of the application's name and the full name.
    pub(super) fn topics(&self) -> Vec<(Arc<str>, Arc<str>)> {
        let state = self.state();
        state
            .topics
            .iter()
            .map(|(name, topic)| (Arc::clone(name), Arc::clone(&topic.full_name)))
            .collect()
    }

    /// Waits until there may be new work for the driver.
    pub(super) async fn wait_for_work(&self) {
        self.wake_driver.notified().await;
    }

    /// Takes the queues that have become non-empty since the last call.
    pub(super) fn take_newly_active(&self) -> Vec<usize> {
        std::mem::take(&mut self.state().newly_active)
    }

    /// Topic and partition of a queue.
    pub(super) fn topic_partition(&self, queue: usize) -> (Arc<str>, u32) {
        let queue = &self.state().queues[queue];
        (Arc::clone(&queue.topic), queue.partition)
    }

    /// Takes a queue's next batch if it is due at `now`.
    pub(super) fn take_due_batch(
        &self,
        queue: usize,
        linger_min: Duration,
        now: BootTime,
    ) -> NextBatch {
        let state = &mut *self.state();
        let flush_before = state.flush_before_ticket;
        let queue = &mut state.queues[queue];
        if let Some(unsent) = queue.closed_batches.pop_front() {
            return NextBatch::Ready(unsent);
        }
        let Some(open) = &queue.open_batch else {
            return NextBatch::Empty;
        };
        let due = open.created_at.after(self.config.linger.max(linger_min));
        let skip_linger =
            open.ticket_id < flush_before || self.waiter_count.load(Ordering::Relaxed) > 0;
        if due > now && !skip_linger {
            return NextBatch::Lingering(due);
        }
        queue.close_open_batch();
        NextBatch::Ready(
            queue
                .closed_batches
                .pop_front()
                .expect("the open batch was closed"),
        )
    }

    /// Removes a queue's batches that were created before `created`.
    pub(super) fn take_older(&self, queue: usize, created: BootTime) -> Vec<Ticket> {
        let queue = &mut self.state().queues[queue];
        if queue
            .open_batch
            .as_ref()
            .is_some_and(|open| open.created_at < created)
        {
            queue.close_open_batch();
        }
        let count = queue
            .closed_batches
            .iter()
            .take_while(|unsent| unsent.created_at < created)
            .count();
        queue
            .closed_batches
            .drain(..count)
            .map(|unsent| unsent.ticket)
            .collect()
    }

    pub(super) fn is_empty(&self, queue: usize) -> bool {
        let queue = &self.state().queues[queue];
        queue.open_batch.is_none() && queue.closed_batches.is_empty()
    }

    /// Rejects further records with `error`. Buffered records are still sent.
    pub(super) fn close(&self, error: Error) {
        let state = &mut *self.state();
        state.close_error.get_or_insert(error);
        state.flush_before_ticket = u64::MAX;
        state.released_at = None;
        for queue in &state.queues {
            queue.wake_senders.notify_waiters();
        }
        self.free_bytes.close();
        self.wake_driver.notify_one();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.state().close_error.is_some()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic under the lock means a broken invariant, but the state is still usable.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Chooses a record's partition, and returns the index of its queue and the topic's batch size
    /// limit. A record without partition or key goes to a partition whose open batch has space for
    /// it, according to `fits`.
    fn route(
        &mut self,
        topic: &Arc<str>,
        partition: Option<u32>,
        key: Option<&[u8]>,
        config: &ProducerConfig,
        fits: impl Fn(&OpenBatch, usize) -> bool,
    ) -> Result<(usize, usize), PushError> {
        let free_bytes = config.buffer_bytes_max - self.held_bytes;
        let has_choice = partition.is_none() && key.is_none();
        let State {
            topics,
            queues,
            close_error: closed,
            ..
        } = self;
        if let Some(error) = closed {
            return Err(PushError::Rejected(error.clone()));
        }
        let topic_state = topics
            .get_mut(topic)
            .filter(|topic_state| topic_state.is_fresh)
            .ok_or(PushError::UnknownTopic)?;
        let limit = topic_state.batch_bytes_max;
        let partition = match (partition, key) {
            (Some(partition), _) if partition < topic_state.partition_count => partition,
            (Some(partition), _) => {
                return Err(PushError::Rejected(Error::NoSuchPartition {
                    topic: topic.to_string(),
                    partition,
                    partitions: topic_state.partition_count,
                }));
            }
            (None, Some(key)) => partition_for_key(key, topic_state.partition_count),
            (None, None) => {
                topic_state.sticky_partition(queues, free_bytes, |open| fits(open, limit))
            }
        };
        let queue = *topic_state
            .queue_index_mut(partition)
            .get_or_insert_with(|| {
                queues.push(Queue::new(Arc::clone(topic), partition));
                queues.len() - 1
            });
        if !has_choice && queues.len() > 1 && queues[queue].is_full(free_bytes) {
            let notified = Arc::clone(&queues[queue].wake_senders).notified_owned();
            return Err(PushError::PartitionFull(notified));
        }
        Ok((queue, limit))
    }

    /// Creates a pending batch without records, and returns its id. The batch's tickets carry that
    /// id.
    fn new_batch(&mut self, queue: usize) -> u64 {
        let id = self.next_ticket;
        self.next_ticket += 1;
        self.pending.insert(id, PendingBatch::new(queue));
        id
    }

    /// Adds `count` records to a pending batch, and notes the calling task as their sender. `bytes`
    /// is the buffer space that was reserved for them.
    fn add_records(&mut self, ticket_id: u64, count: u32, bytes: usize) -> BatchDelivery {
        let batch = self.pending.get_mut(&ticket_id);
        let batch = batch.expect("an unsent batch is pending");
        batch.add_records(count, Caller::current());
        batch.owner = self.owner;
        batch.reserved_bytes += bytes;
        self.queues[batch.queue].held_bytes += bytes;
        self.held_bytes += bytes;
        batch.delivery.clone()
    }

    /// Reports the queue to the driver if it is currently empty. Must be called before a batch is
    /// added to it.
    fn mark_active(&mut self, queue: usize) {
        let Queue {
            closed_batches: closed,
            open_batch: open,
            ..
        } = &self.queues[queue];
        if closed.is_empty() && open.is_none() {
            self.newly_active.push(queue);
        }
    }
}

/// Checks a batch size against the topic's limit.
fn check_size(bytes: usize, limit: usize) -> Result<(), Error> {
    let limit_name = "the topic's message_bytes_max";
    if bytes > limit {
        Err(Error::RecordTooLarge {
            bytes,
            limit,
            limit_name,
        })
    } else {
        Ok(())
    }
}

/// Counts a waiting caller until dropped. A guard is needed because the caller's future may be
/// cancelled at any await.
struct WaiterGuard<'a>(&'a AtomicUsize);

impl WaiterGuard<'_> {
    fn count(counter: &AtomicUsize) -> WaiterGuard<'_> {
        counter.fetch_add(1, Ordering::Relaxed);
        WaiterGuard(counter)
    }
}

impl Drop for WaiterGuard<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}
