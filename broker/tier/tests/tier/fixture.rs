//! Test fixture: a partition of batches with known values, and an in-memory tier.

use std::cell::Cell;
use std::ops::Range;
use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use headwater_log::AbortedTransactions;
use headwater_log::{LogError, PartitionKey, ReadSlice, SegmentContext};
use headwater_record::{Batch, BatchBuilder, Compression, LeaderEpoch, Offset, Record};
use headwater_tier::store::sim::QuietStore;
use headwater_tier::{
    CacheLimits, CommitJob, Entry, FenceWatch, Head, Members, Owner, SegmentSource, Tier,
    TierError, UploadJob, UploadedSegment, keys,
};
use uuid::Uuid;

pub(crate) const KEY: PartitionKey = PartitionKey {
    topic: Uuid::from_u128(0x70),
    index: 3,
};
pub(crate) const CLUSTER: Uuid = Uuid::from_u128(0xC1);
pub(crate) const EPOCH: LeaderEpoch = LeaderEpoch(4);

/// Runs a future on a runtime without timers or I/O, which these tests do not need.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap()
        .block_on(future)
}

pub(crate) fn at(offset: u64) -> Offset {
    Offset::new(offset)
}

pub(crate) struct Fixture {
    pub(crate) store: QuietStore,
    pub(crate) tier: Arc<Tier>,
    pub(crate) head: Option<Head>,
    /// The epoch in which objects and manifests are written.
    pub(crate) leader_epoch: LeaderEpoch,
    /// Uploads have a filler in place of the batch at this offset.
    pub(crate) filler: Option<Offset>,
    last_id: u128,
    /// Id for the next simulated broker process that takes ownership of the tier's objects.
    next_process_id: Cell<u128>,
}

/// Number of records per segment. Each record's timestamp equals its offset.
pub(crate) const RECORDS_PER_SEGMENT: u64 = 10;
pub(crate) const RECORDS_PER_BATCH: u64 = 5;

pub(crate) fn batch(base: u64) -> Batch {
    let mut builder = BatchBuilder::new(Compression::None);
    for offset in base..base + RECORDS_PER_BATCH {
        let record = Record {
            value: Some(Bytes::from(format!("record {offset}"))),
            timestamp_ms: offset as i64,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    builder.build().unwrap().stamped(at(base), EPOCH)
}

pub(crate) fn encoded_batches(from: u64, end: u64) -> Bytes {
    (from..end)
        .step_by(RECORDS_PER_BATCH as usize)
        .flat_map(|base| batch(base).bytes().to_vec())
        .collect()
}

struct Source {
    end: u64,
    filler: Option<Offset>,
}

#[async_trait]
impl SegmentSource for Source {
    async fn context(&mut self) -> Result<SegmentContext, LogError> {
        Ok(SegmentContext {
            epochs: vec![(EPOCH, Offset::ZERO)],
            latest_append_ms: Some(self.end as i64),
            ..SegmentContext::default()
        })
    }

    async fn aborted(&mut self, _: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        Ok(AbortedTransactions::default())
    }

    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError> {
        let next_offset = from.plus(RECORDS_PER_BATCH);
        let batch = if self.filler == Some(from) {
            Batch::filler(from..next_offset, EPOCH, None)
        } else {
            batch(from.get())
        };
        Ok(ReadSlice {
            bytes: batch.bytes().clone(),
            next_offset,
        })
    }
}

impl Fixture {
    pub(crate) fn new() -> Fixture {
        Fixture::with_pages_of(headwater_tier::limits::PAGE_ENTRIES)
    }

    pub(crate) fn with_pages_of(entries: usize) -> Fixture {
        let store = QuietStore::default();
        let fixture = Fixture {
            tier: Arc::new(tier(&store, 1 << 20).with_page_entries(entries)),
            store,
            head: None,
            leader_epoch: EPOCH,
            filler: None,
            last_id: 0,
            next_process_id: Cell::new(1),
        };
        fixture.store.wait(1_000);
        fixture
    }

    /// Replaces the tier with one that has empty caches, as on another broker.
    pub(crate) fn clear_caches(&mut self) {
        self.tier = Arc::new(tier(&self.store, 1 << 20));
    }

    /// Takes ownership of the tier's objects as a new process of a single-broker cluster, and
    /// returns that process's `FenceWatch`.
    pub(crate) fn watch(&self) -> FenceWatch {
        self.watch_with_epoch(1).unwrap()
    }

    /// Like `watch`, with the given broker epoch.
    pub(crate) fn watch_with_epoch(&self, epoch: u64) -> Result<FenceWatch, TierError> {
        let watch = FenceWatch::default();
        watch.update_members(Members::single_broker());
        let owner = Owner {
            broker: 1,
            epoch,
            process_id: Uuid::from_u128(
                self.next_process_id.replace(self.next_process_id.get() + 1),
            ),
        };
        block_on(watch.take_over(&self.tier, owner))?;
        Ok(watch)
    }

    /// Returns all keys except those of owner objects.
    pub(crate) fn keys(&self) -> Vec<String> {
        let owners = keys::owner_prefix(CLUSTER);
        self.store
            .keys()
            .into_iter()
            .filter(|key| !key.starts_with(&owners))
            .collect()
    }

    pub(crate) fn next_id(&mut self) -> Uuid {
        self.last_id += 1 << 64;
        Uuid::from_u128(self.last_id)
    }

    pub(crate) fn upload(&mut self, base: u64) -> UploadedSegment {
        let job = UploadJob {
            key: KEY,
            leader_epoch: self.leader_epoch,
            base_offset: at(base),
            end_offset: at(base + RECORDS_PER_SEGMENT),
            start: at(base),
            upload_id: self.next_id(),
        };
        let mut source = Source {
            end: base + RECORDS_PER_SEGMENT,
            filler: self.filler,
        };
        block_on(self.tier.upload(&job, &mut source)).unwrap()
    }

    /// Writes a manifest and makes it the head.
    pub(crate) fn commit(&mut self, uploaded: Vec<UploadedSegment>, log_start: u64) -> Head {
        let job = CommitJob {
            key: KEY,
            leader_epoch: self.leader_epoch,
            parent: self.head,
            log_start: at(log_start),
            uploaded,
            rewrite: None,
            wall_ms: None,
            first_page_id: self.next_id(),
        };
        let head = block_on(self.tier.write_manifest(&job)).unwrap();
        self.head = Some(head);
        head
    }

    /// Uploads `segments` segments from offset 0, and commits a new head after every `per_commit`
    /// segments.
    pub(crate) fn upload_and_commit(&mut self, segments: u64, per_commit: usize) {
        let bases: Vec<u64> = (0..segments).map(|n| n * RECORDS_PER_SEGMENT).collect();
        for bases in bases.chunks(per_commit) {
            let uploaded = bases.iter().map(|&base| self.upload(base)).collect();
            self.commit(uploaded, 0);
        }
    }

    pub(crate) fn read(
        &self,
        from: u64,
        limit: u64,
        bytes_max: usize,
    ) -> Result<ReadSlice, TierError> {
        let number = self.head.unwrap().number;
        block_on(self.tier.read(KEY, number, at(from), at(limit), bytes_max))
    }

    pub(crate) fn entries(&self) -> Vec<Entry> {
        let manifest = block_on(self.tier.manifest(KEY, self.head.unwrap().number)).unwrap();
        block_on(self.tier.entries(&manifest)).unwrap()
    }

    pub(crate) fn object_key_at(&self, offset: u64) -> String {
        let entries = self.entries();
        let contains_offset = |entry: &&Entry| entry.start <= at(offset) && at(offset) < entry.end;
        entries
            .iter()
            .find(contains_offset)
            .unwrap()
            .object_key(KEY)
    }
}

pub(crate) fn tier(store: &QuietStore, chunk_bytes: u64) -> Tier {
    let limits = CacheLimits {
        chunk_bytes,
        meta_bytes: 1 << 20,
    };
    Tier::new(Arc::new(store.clone()), CLUSTER, limits)
}
