//! Unsent batches, by partition.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use headwater_record::{Batch, BatchBuilder, Record};
use tokio::sync::Notify;

use crate::brokers::Leader;
use crate::clock::BootTime;
use crate::limits::PARTITION_BUFFER_RATIO;

/// Maximum encoding overhead of a record, excluding that of its headers: three lengths, two deltas,
/// a count and the attributes.
const RECORD_OVERHEAD_BYTES: usize = 48;

/// Maximum encoding overhead of a header: two lengths.
const HEADER_OVERHEAD_BYTES: usize = 10;

/// The unsent batches of one partition.
#[derive(Debug)]
pub(super) struct Queue {
    pub(super) topic: Arc<str>,
    pub(super) partition: u32,
    pub(super) closed_batches: VecDeque<UnsentBatch>,
    pub(super) open_batch: Option<OpenBatch>,
    /// The buffer space of the partition's batches, including those in flight.
    pub(super) held_bytes: usize,
    /// Wakes the callers that wait because the partition has used its share of the buffer.
    pub(super) wake_senders: Arc<Notify>,
}

/// A batch that still accepts records.
#[derive(Debug)]
pub(super) struct OpenBatch {
    pub(super) ticket_id: u64,
    pub(super) builder: BatchBuilder,
    pub(super) created_at: BootTime,
}

/// A closed batch that has not been sent yet.
#[derive(Debug)]
pub(super) struct UnsentBatch {
    pub(super) ticket: Ticket,
    pub(super) content: BatchContent,
    pub(super) created_at: BootTime,
}

/// The content of an unsent batch: either individual records, or a complete batch built by the
/// caller.
#[derive(Debug)]
pub(super) enum BatchContent {
    Records(BatchBuilder),
    Batch(Batch),
}

/// Tracks the records of one batch until their outcome is known. It must be passed to
/// `Accumulator::resolve`, which notifies their callers and releases their buffer space.
#[derive(Debug)]
#[must_use = "callers wait for the outcome"]
pub(super) struct Ticket {
    pub(super) id: u64,
    /// The records that this ticket tracks, as indexes into the original batch. That is all of
    /// them, unless the batch was split.
    pub(super) records: Range<u32>,
}

/// Cached metadata and queues of a topic.
#[derive(Debug)]
pub(super) struct TopicState {
    /// `namespace/name`.
    pub(super) full_name: Arc<str>,
    pub(super) partition_count: u32,
    pub(super) batch_bytes_max: usize,
    /// The last known leaders, indexed by partition.
    pub(super) leaders: Vec<Leader>,
    /// False once an error suggests that the metadata is stale.
    pub(super) is_fresh: bool,
    /// The queue index of each partition that has been written to.
    pub(super) queue_indexes: Vec<Option<usize>>,
    /// The partitions that may receive records without a key, in ascending order.
    /// `sticky_partition` is one of them.
    pub(super) keyless_partitions: Vec<u32>,
    /// The partition that receives records without a key. It changes when its open batch is full or
    /// has been closed.
    pub(super) sticky_partition: u32,
}

impl TopicState {
    /// Sticky partitioner for records without a key: keeps the current partition while the record
    /// fits its open batch, then moves to the next. Batches stay large and are spread evenly.
    /// A partition that has used its share of the buffer is skipped.
    pub(super) fn sticky_partition(
        &mut self,
        queues: &[Queue],
        free_bytes: usize,
        fits: impl Fn(&OpenBatch) -> bool,
    ) -> u32 {
        let queue = *self.queue_index_mut(self.sticky_partition);
        let open = queue.and_then(|queue| queues[queue].open_batch.as_ref());
        if !open.is_some_and(fits) {
            let candidates = &self.keyless_partitions;
            let next = candidates.partition_point(|it| *it <= self.sticky_partition);
            let in_turn = candidates[next..].iter().chain(&candidates[..next]);
            let queue_of = |partition: &u32| {
                let index = self.queue_indexes.get(*partition as usize)?;
                Some(&queues[(*index)?])
            };
            let has_capacity = |it: &&u32| !queue_of(it).is_some_and(|it| it.is_full(free_bytes));
            let held_bytes = |it: &&u32| queue_of(it).map_or(0, |it| it.held_bytes);
            let chosen = in_turn.clone().find(has_capacity);
            let chosen = chosen.or_else(|| in_turn.min_by_key(held_bytes));
            self.sticky_partition = *chosen.expect("there is a candidate");
        }
        self.sticky_partition
    }

    /// Replaces the partitions that may receive records without a key. `candidates` must not be
    /// empty.
    pub(super) fn set_keyless_partitions(&mut self, candidates: Vec<u32>) {
        if !candidates.contains(&self.sticky_partition) {
            self.sticky_partition = candidates[rand::random_range(0..candidates.len())];
        }
        self.keyless_partitions = candidates;
    }

    /// The slot that holds a partition's queue index.
    pub(super) fn queue_index_mut(&mut self, partition: u32) -> &mut Option<usize> {
        let index = partition as usize;
        if self.queue_indexes.len() <= index {
            self.queue_indexes.resize(index + 1, None);
        }
        &mut self.queue_indexes[index]
    }
}

impl Queue {
    pub(super) fn new(topic: Arc<str>, partition: u32) -> Queue {
        Queue {
            topic,
            partition,
            closed_batches: VecDeque::new(),
            open_batch: None,
            held_bytes: 0,
            wake_senders: Arc::default(),
        }
    }

    /// Whether the partition has used up its share of the producer's buffer. `free_bytes` is the
    /// free space of the whole buffer.
    pub(super) fn is_full(&self, free_bytes: usize) -> bool {
        self.held_bytes > free_bytes.saturating_mul(PARTITION_BUFFER_RATIO)
    }

    /// Closes the open batch, if any.
    pub(super) fn close_open_batch(&mut self) {
        self.closed_batches
            .extend(self.open_batch.take().map(|open| UnsentBatch {
                ticket: Ticket {
                    id: open.ticket_id,
                    records: 0..open.builder.len() as u32,
                },
                content: BatchContent::Records(open.builder),
                created_at: open.created_at,
            }));
    }
}

/// Upper bound of a record's encoded size, before compression.
pub(super) fn encoded_size_max(record: &Record) -> usize {
    let bytes = |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, |bytes| bytes.len());
    let headers = record.headers.iter();
    let header_bytes = headers
        .map(|header| header.name.len() + bytes(&header.value) + HEADER_OVERHEAD_BYTES)
        .sum::<usize>();
    bytes(&record.key) + bytes(&record.value) + header_bytes + RECORD_OVERHEAD_BYTES
}
