//! Producer state, which distinguishes a retry from a new batch. Derived only from batches.

use crate::append_times::AppendedBatch;
use crate::files::FieldReader;
use crate::frame::{frame, unframe};
use crate::limits::{
    LAST_MARKER_BYTES, PRODUCER_BATCH_BYTES, PRODUCER_BATCHES_MAX, PRODUCER_BATCHES_RESERVED,
    PRODUCER_BYTES, PRODUCER_HISTORY_MAX, PRODUCER_IDLE_MS_MIN,
};
use crate::transactions::Transactions;
use headwater_record::{BatchHeader, Marker, Offset, ProducerIdentity};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

const MAGIC: [u8; 4] = *b"HWPR";
/// The magic of a snapshot that starts with the state of transactions.
const TRANSACTIONS_MAGIC: [u8; 4] = *b"HWPT";

/// In a snapshot, these bytes take the place of the epoch and batch count, and mean that the
/// preceding producer id is the highest expired id.
const EXPIRED_ID_MARKER: [u8; 3] = [0; 3];

/// The result of checking a batch against the producer state before it is appended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProducerCheck {
    /// The batch has no producer id, is next in sequence, or is the first (sequence 0) of a new
    /// producer or epoch.
    Fresh,
    /// The sequence range and CRC match one of the last 16 batches. Holds the result of the
    /// original append.
    Duplicate(AppendedBatch),
    /// The sequence matches a stored batch, but the contents differ.
    SequenceReused {
        /// First sequence of the batch.
        base_sequence: i32,
        /// The stored batch with this sequence, if it has the same record count.
        stored: Option<AppendedBatch>,
    },
    /// Neither the next sequence nor one of the last 16 batches.
    OutOfOrder {
        expected: i32,
        /// First sequence of the batch.
        got: i32,
    },
    /// The same producer has already written with a newer epoch.
    Fenced { current_epoch: i16 },
    /// The producer is unknown to this partition, and the sequence is not 0.
    Unknown {
        /// Whether the producer may have been known and then expired: true if a producer with this
        /// or a higher id has expired in this partition.
        may_have_expired: bool,
        /// Whether the producer could be added without evicting a recently active producer.
        has_capacity: bool,
    },
    /// The producer is new, and there is no space for it. Either the memory for producers is full,
    /// or their number is at its limit and none has been idle long enough to evict.
    TooManyProducers {
        /// The current number of producers.
        max: usize,
    },
}

/// Applies batch headers to a producer snapshot and returns the new snapshot. This gives the state
/// at the end of a segment that has no snapshot or is not yet sealed.
///
/// Input and output are the bytes of a `.producers` file; a snapshot that fails verification is
/// treated as empty. Batch headers carry no append time, so the newest append time in the snapshot
/// is used for them. The result has no transactions.
pub fn producers_after(
    snapshot: Option<&[u8]>,
    headers: impl Iterator<Item = BatchHeader>,
    producers_max: usize,
) -> Vec<u8> {
    let mut producers = snapshot.and_then(Producers::decode).unwrap_or_default();
    let newest_ms = producers.by_id.values().map(Producer::idle_since_ms).max();
    for header in headers {
        producers.apply_sequence(&header, producers_max, newest_ms.unwrap_or(i64::MIN));
    }
    producers.encode()
}

/// A producer and its last batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActiveProducer {
    pub id: i64,
    pub epoch: i16,
    /// The sequence of its last record.
    pub last_sequence: i32,
    /// The append time of its last batch, in milliseconds since the epoch.
    pub append_time_ms: i64,
    /// The first offset of its open transaction.
    pub transaction_start: Option<Offset>,
}

/// Returns the highest producer id in the bytes of a `.producers` file, or `None` if there is none
/// or verification fails.
pub fn highest_producer_id(snapshot: &[u8]) -> Option<i64> {
    let producers = Producers::decode(snapshot)?;
    producers
        .by_id
        .keys()
        .max()
        .copied()
        .max(producers.expired_id_max)
}

/// State of all producers of a partition. Producers are evicted in the order of their newest
/// batch's offset, not by time, so that all replicas and recovery evict the same ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct Producers {
    by_id: BTreeMap<i64, Producer>,
    /// The offset of each producer's newest batch, with its id.
    by_recency: BTreeSet<(Offset, i64)>,
    /// The highest id that has expired.
    expired_id_max: Option<i64>,
    /// Number of remembered batches other than each producer's newest.
    older_batch_count: usize,
    /// Producers whose newest batch is below this offset have been trimmed to that one batch.
    /// `trim_history` resumes from here.
    trimmed_below: Offset,
    /// The total number of remembered batches that may be forgotten to free memory: those beyond
    /// the `PRODUCER_BATCHES_RESERVED` that a producer keeps even when memory is short.
    unreserved_batch_count: usize,
    /// The offset in `by_recency` at which the next `shrink_history_by` resumes.
    shrunk_below: Offset,
    /// A log end offset and the monotonic time at which it was sampled. A producer whose newest
    /// batch is below that offset has been idle at least since that time.
    idle_sample: Option<(Offset, u64)>,
    pub(crate) transactions: Transactions,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Producer {
    epoch: i16,
    /// The last batches of this epoch, oldest first; never empty.
    batches: VecDeque<ProducedBatch>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct ProducedBatch {
    base_sequence: i32,
    last_offset_delta: u32,
    crc: u32,
    base_offset: Offset,
    append_time_ms: i64,
}

impl ProducedBatch {
    fn next_sequence(&self) -> i32 {
        // Sequences wrap from i32::MAX to 0, as Kafka's do.
        let next = i64::from(self.base_sequence) + i64::from(self.last_offset_delta) + 1;
        (next % (i64::from(i32::MAX) + 1)) as i32
    }

    fn appended(&self) -> AppendedBatch {
        AppendedBatch {
            base_offset: self.base_offset,
            last_offset: self.base_offset.plus(u64::from(self.last_offset_delta)),
            append_time_ms: self.append_time_ms,
        }
    }
}

impl Producer {
    fn newest(&self) -> &ProducedBatch {
        self.batches.back().expect("a producer has a batch")
    }

    fn unreserved_batches(&self) -> usize {
        self.batches.len().saturating_sub(PRODUCER_BATCHES_RESERVED)
    }

    fn idle_since_ms(&self) -> i64 {
        self.newest().append_time_ms
    }
}

/// Returns the identity to use for sequence checks. Control batches have none, except for a filler
/// that stands for a producer's batch.
fn identity(header: &BatchHeader) -> Option<ProducerIdentity> {
    header.producer.filter(|producer| {
        !header.is_control() || (header.is_filler() && producer.base_sequence >= 0)
    })
}

impl Producers {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_id.is_empty() && self.transactions.is_empty()
    }

    pub(crate) fn count(&self) -> usize {
        self.by_id.len()
    }

    pub(crate) fn last_batch_of(&self, id: i64) -> Option<Offset> {
        Some(self.by_id.get(&id)?.newest().base_offset)
    }

    pub(crate) fn may_have_forgotten(&self, id: i64) -> bool {
        Some(id) <= self.expired_id_max && !self.by_id.contains_key(&id)
    }

    /// Estimates the memory of the producer state. Open transactions are left out, because the
    /// transaction coordinators limit them.
    pub(crate) fn bytes(&self) -> usize {
        self.by_id.len() * PRODUCER_BYTES
            + self.unreserved_batch_count * PRODUCER_BATCH_BYTES
            + self.transactions.marker_count() * LAST_MARKER_BYTES
    }

    /// Returns the offset of each producer's newest batch, in ascending order.
    pub(crate) fn newest_offsets(&self) -> impl Iterator<Item = Offset> {
        self.by_recency.iter().map(|(offset, _)| *offset)
    }

    pub(crate) fn active(&self) -> Vec<ActiveProducer> {
        let active = |(id, producer): (&i64, &Producer)| ActiveProducer {
            id: *id,
            epoch: self.fencing_epoch(*id).max(producer.epoch),
            transaction_start: self.transactions.open(*id).map(|it| it.first_offset),
            last_sequence: (producer.newest().next_sequence() - 1) & i32::MAX,
            append_time_ms: producer.newest().append_time_ms,
        };
        self.by_id.iter().map(active).collect()
    }

    /// Returns the epoch of the producer's last marker, or 0.
    fn fencing_epoch(&self, id: i64) -> i16 {
        self.transactions
            .last_marker(id)
            .map_or(0, |it| it.producer_epoch)
    }

    /// Returns for each producer the offset from which a follower must see its batches to build this
    /// state. If all its remembered batches could still be truncated, any earlier one may be needed.
    pub(crate) fn needed_from(&self, committed: Offset) -> BTreeMap<i64, Offset> {
        let needed = |(id, producer): (&i64, &Producer)| {
            let oldest = producer.batches.front().map(|batch| batch.base_offset);
            (*id, oldest.filter(|it| *it < committed).unwrap_or_default())
        };
        self.by_id.iter().map(needed).collect()
    }

    /// Returns the state without the batches at or above `end`.
    pub(crate) fn truncated_to(mut self, end: Offset) -> Producers {
        self.by_id.retain(|_, producer| {
            producer.batches.retain(|batch| batch.base_offset < end);
            !producer.batches.is_empty()
        });
        Producers::new(
            self.by_id,
            self.expired_id_max,
            self.transactions.truncated_to(end),
        )
    }

    fn new(
        by_id: BTreeMap<i64, Producer>,
        expired_id_max: Option<i64>,
        transactions: Transactions,
    ) -> Producers {
        let recency = |(id, producer): (&i64, &Producer)| (producer.newest().base_offset, *id);
        let history = |producer: &Producer| producer.batches.len() - 1;
        Producers {
            by_recency: by_id.iter().map(recency).collect(),
            older_batch_count: by_id.values().map(history).sum(),
            unreserved_batch_count: by_id.values().map(Producer::unreserved_batches).sum(),
            by_id,
            expired_id_max,
            transactions,
            ..Producers::default()
        }
    }

    /// Classifies a batch without changing the state.
    pub(crate) fn check(
        &self,
        header: &BatchHeader,
        producers_max: usize,
        wall_ms: i64,
        has_memory: impl FnOnce() -> bool,
    ) -> ProducerCheck {
        let Some(identity) = identity(header) else {
            return ProducerCheck::Fresh;
        };
        let got = identity.base_sequence;
        let current_epoch = self.fencing_epoch(identity.id);
        if identity.epoch < current_epoch {
            return ProducerCheck::Fenced { current_epoch };
        }
        let Some(producer) = self.by_id.get(&identity.id) else {
            return self.check_new(identity, producers_max, wall_ms, has_memory());
        };
        if identity.epoch < producer.epoch {
            return ProducerCheck::Fenced {
                current_epoch: producer.epoch,
            };
        }
        if identity.epoch > producer.epoch {
            return match got {
                0 => ProducerCheck::Fresh,
                _ => ProducerCheck::OutOfOrder { expected: 0, got },
            };
        }
        let recent = producer.batches.iter().rev();
        if let Some(stored_batch) = recent
            .into_iter()
            .find(|recent| recent.base_sequence == got)
        {
            let is_same_count = stored_batch.last_offset_delta == header.last_offset_delta;
            return if is_same_count && stored_batch.crc == header.crc {
                ProducerCheck::Duplicate(stored_batch.appended())
            } else {
                ProducerCheck::SequenceReused {
                    base_sequence: got,
                    stored: is_same_count.then(|| stored_batch.appended()),
                }
            };
        }
        match producer.newest().next_sequence() {
            expected if expected == got => ProducerCheck::Fresh,
            expected => ProducerCheck::OutOfOrder { expected, got },
        }
    }

    fn check_new(
        &self,
        identity: ProducerIdentity,
        producers_max: usize,
        wall_ms: i64,
        has_memory: bool,
    ) -> ProducerCheck {
        let is_expired = |producer: &Producer| {
            wall_ms.saturating_sub(producer.idle_since_ms()) >= PRODUCER_IDLE_MS_MIN
        };
        let oldest = self
            .by_recency
            .first()
            .and_then(|(_, id)| self.by_id.get(id));
        let has_capacity = if self.count() < producers_max {
            has_memory
        } else {
            oldest.is_some_and(is_expired)
        };
        match identity.base_sequence {
            0 if has_capacity => ProducerCheck::Fresh,
            0 => ProducerCheck::TooManyProducers { max: self.count() },
            _ => ProducerCheck::Unknown {
                may_have_expired: Some(identity.id) <= self.expired_id_max,
                has_capacity,
            },
        }
    }

    /// Applies a batch that is stored in the log. The log is authoritative, so the batch is not
    /// validated. `marker` is its contents, if it is one.
    pub(crate) fn apply(
        &mut self,
        header: &BatchHeader,
        marker: Option<Marker>,
        producers_max: usize,
        append_time_ms: i64,
    ) {
        self.transactions.apply(header, marker);
        self.apply_sequence(header, producers_max, append_time_ms);
    }

    fn apply_sequence(&mut self, header: &BatchHeader, producers_max: usize, append_time_ms: i64) {
        let Some(identity) = identity(header) else {
            return;
        };
        // A retry is recognised by stamping it with this time, so all replicas need the exact one.
        let append_time_ms = if header.has_append_time() {
            header.max_timestamp_ms
        } else {
            append_time_ms
        };
        let batch = ProducedBatch {
            base_sequence: identity.base_sequence,
            last_offset_delta: header.last_offset_delta,
            crc: header.crc,
            base_offset: header.base_offset,
            append_time_ms,
        };
        if !self.by_id.contains_key(&identity.id) {
            self.evict(producers_max.saturating_sub(1), Offset::MAX);
        }
        let producer = self.by_id.entry(identity.id).or_insert_with(|| Producer {
            epoch: identity.epoch,
            batches: VecDeque::with_capacity(1),
        });
        if let Some(newest) = producer.batches.back() {
            self.by_recency.remove(&(newest.base_offset, identity.id));
            self.older_batch_count -= producer.batches.len() - 1;
            self.unreserved_batch_count -= producer.unreserved_batches();
        }
        if producer.epoch != identity.epoch {
            producer.epoch = identity.epoch;
            producer.batches.clear();
        }
        if producer.batches.len() == PRODUCER_BATCHES_MAX {
            producer.batches.pop_front();
        }
        self.older_batch_count += producer.batches.len();
        producer.batches.push_back(batch);
        self.unreserved_batch_count += producer.unreserved_batches();
        self.by_recency.insert((batch.base_offset, identity.id));
        self.trim_history(PRODUCER_HISTORY_MAX);
    }

    /// Drops all but the newest batch of each producer, starting with the least recent producer,
    /// until at most `count_max` older batches remain in total.
    fn trim_history(&mut self, count_max: usize) {
        if self.older_batch_count <= count_max {
            return;
        }
        for (offset, id) in self.by_recency.range((self.trimmed_below, i64::MIN)..) {
            if let Some(producer) = self.by_id.get_mut(id) {
                self.older_batch_count -= producer.batches.len() - 1;
                self.unreserved_batch_count -= producer.unreserved_batches();
                producer.batches = VecDeque::from([*producer.newest()]);
            }
            self.trimmed_below = *offset;
            if self.older_batch_count <= count_max {
                return;
            }
        }
    }

    /// Frees `bytes` by forgetting the older batches of the least recently active producers, but
    /// leaves each producer `PRODUCER_BATCHES_RESERVED` batches. The `spared` most recently active
    /// producers keep all their batches. A retry of a forgotten batch is rejected as out of order.
    pub(crate) fn shrink_history_by(&mut self, bytes: usize, spared: usize) {
        let count_max = self
            .unreserved_batch_count
            .saturating_sub(bytes.div_ceil(PRODUCER_BATCH_BYTES))
            .max(spared * (PRODUCER_BATCHES_MAX - PRODUCER_BATCHES_RESERVED));
        for (offset, id) in self.by_recency.range((self.shrunk_below, i64::MIN)..) {
            if self.unreserved_batch_count <= count_max {
                return;
            }
            if let Some(producer) = self.by_id.get_mut(id) {
                let dropped = producer.unreserved_batches();
                producer.batches.drain(..dropped);
                producer.batches.shrink_to_fit();
                self.older_batch_count -= dropped;
                self.unreserved_batch_count -= dropped;
            }
            self.shrunk_below = *offset;
        }
    }

    /// Drops the least recent transaction markers and producers, to reduce the memory to
    /// `bytes_max`.
    pub(crate) fn shrink_to(&mut self, bytes_max: usize) {
        let surplus = |state: &Producers, item_bytes: usize| {
            state.bytes().saturating_sub(bytes_max).div_ceil(item_bytes)
        };
        let markers = self
            .transactions
            .marker_count()
            .saturating_sub(surplus(self, LAST_MARKER_BYTES));
        let markers_min = bytes_max / (PRODUCER_BYTES + LAST_MARKER_BYTES);
        self.transactions
            .evict_markers(markers.max(markers_min), Offset::MAX);
        let producers = self.count().saturating_sub(surplus(self, PRODUCER_BYTES));
        self.evict(producers.max(1), Offset::MAX);
    }

    /// Evicts the least recent producers whose newest batch is below `below`, until `count_max` remain.
    pub(crate) fn evict(&mut self, count_max: usize, below: Offset) {
        while self.by_id.len() > count_max
            && let Some(&(offset, id)) = self.by_recency.first()
            && offset < below
        {
            self.by_recency.pop_first();
            if let Some(producer) = self.by_id.remove(&id) {
                self.older_batch_count -= producer.batches.len() - 1;
                self.unreserved_batch_count -= producer.unreserved_batches();
            }
            self.expired_id_max = self.expired_id_max.max(Some(id));
        }
    }

    /// Evicts producers that this process has observed to be idle for [`PRODUCER_IDLE_MS_MIN`], but
    /// always keeps the `retained` most recent ones. Idle time is measured on the
    /// monotonic clock and not from stored append times, because a crash can lose those.
    pub(crate) fn expire(&mut self, retained: usize, log_end: Offset, monotonic_ms: u64) {
        if self.by_id.len().max(self.transactions.marker_count()) <= retained {
            self.idle_sample = None;
            return;
        }
        let (below, since_ms) = *self.idle_sample.get_or_insert((log_end, monotonic_ms));
        if monotonic_ms.saturating_sub(since_ms) >= PRODUCER_IDLE_MS_MIN.unsigned_abs() {
            self.evict(retained, below);
            self.transactions.evict_markers(retained, below);
            self.idle_sample = Some((log_end, monotonic_ms));
        }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let (mut payload, mut magic) = (Vec::new(), MAGIC);
        if !self.transactions.is_empty() {
            self.transactions.encode(&mut payload);
            magic = TRANSACTIONS_MAGIC;
        }
        if let Some(id) = self.expired_id_max {
            payload.extend_from_slice(&id.to_le_bytes());
            payload.extend_from_slice(&EXPIRED_ID_MARKER);
        }
        for (id, producer) in &self.by_id {
            payload.extend_from_slice(&id.to_le_bytes());
            payload.extend_from_slice(&producer.epoch.to_le_bytes());
            payload.push(producer.batches.len() as u8);
            for batch in &producer.batches {
                payload.extend_from_slice(&batch.base_sequence.to_le_bytes());
                payload.extend_from_slice(&batch.last_offset_delta.to_le_bytes());
                payload.extend_from_slice(&batch.crc.to_le_bytes());
                payload.extend_from_slice(&batch.base_offset.get().to_le_bytes());
                payload.extend_from_slice(&batch.append_time_ms.to_le_bytes());
            }
        }
        frame(magic, &payload)
    }

    /// Returns `None` unless the bytes are an output of [`Producers::encode`].
    pub(crate) fn decode(bytes: &[u8]) -> Option<Producers> {
        let (transactions, mut fields) = match unframe(TRANSACTIONS_MAGIC, bytes) {
            Ok(payload) => {
                let mut fields = FieldReader(payload);
                (Transactions::decode(&mut fields)?, fields)
            }
            Err(_) => (
                Transactions::default(),
                FieldReader(unframe(MAGIC, bytes).ok()?),
            ),
        };
        let (mut by_id, mut expired_id_max) = (BTreeMap::new(), None);
        while !fields.is_empty() {
            let id = fields.i64()?;
            let [e, p, count] = fields.array()?;
            if [e, p, count] == EXPIRED_ID_MARKER && by_id.is_empty() && expired_id_max.is_none() {
                expired_id_max = Some(id);
                continue;
            }
            let epoch = i16::from_le_bytes([e, p]);
            if count == 0 || usize::from(count) > PRODUCER_BATCHES_MAX {
                return None;
            }
            let mut batches = VecDeque::with_capacity(usize::from(count));
            for _ in 0..count {
                batches.push_back(ProducedBatch {
                    base_sequence: fields.i32()?,
                    last_offset_delta: fields.u32()?,
                    crc: fields.u32()?,
                    base_offset: fields.offset()?,
                    append_time_ms: fields.i64()?,
                });
            }
            by_id.insert(id, Producer { epoch, batches });
        }
        Some(Producers::new(by_id, expired_id_max, transactions))
    }
}
