//! A cheap handle to a partition. Readers use its published state, and writers its shard's mailbox.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use headwater_core::limits::FOLLOWER_READERS_MS;
use headwater_core::replica::{Acks, Append, Input, Outcome, Rejection, Replica, TierView};
use headwater_log::compact::{Pass, PassRequest};
use headwater_log::{ActiveProducer, LogError, Now, PartitionKey, SegmentContext};
use headwater_record::Offset;
use tokio::sync::oneshot;

use super::message::{Message, ShardMailbox};
use super::published::{PublishedState, Publisher};
use super::reply::{ReplyRoute, ReplyTo};

/// A partition of this broker.
pub struct PartitionHandle {
    pub key: PartitionKey,
    /// The state published to readers.
    pub publisher: Arc<Publisher>,
    mailbox: ShardMailbox,
    /// The monotonic time until which this replica counts as a follower with consumers.
    follower_readers_until_ms: AtomicU64,
    /// The bytes that clients have read from this replica as the leader.
    fetched_bytes: AtomicU64,
}

impl PartitionHandle {
    /// Creates a handle that has no published state until its shard has opened the partition.
    pub fn new(key: PartitionKey, mailbox: ShardMailbox) -> Arc<PartitionHandle> {
        Arc::new(PartitionHandle {
            key,
            publisher: Arc::new(Publisher::new(key)),
            mailbox,
            follower_readers_until_ms: AtomicU64::new(0),
            fetched_bytes: AtomicU64::new(0),
        })
    }

    /// Returns the published state, or `None` while the partition is not open.
    pub fn published(&self) -> Option<Arc<PublishedState>> {
        self.publisher.published()
    }

    pub fn count_fetched(&self, bytes: u64) {
        self.fetched_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub fn fetched_bytes(&self) -> u64 {
        self.fetched_bytes.load(Ordering::Relaxed)
    }

    /// Records that a consumer reads from this replica as a follower.
    pub fn note_follower_reader(&self, now_ms: u64) {
        self.follower_readers_until_ms
            .store(now_ms + FOLLOWER_READERS_MS, Ordering::Relaxed);
    }

    pub fn has_follower_readers(&self, now_ms: u64) -> bool {
        now_ms < self.follower_readers_until_ms.load(Ordering::Relaxed)
    }

    /// Sends a batch to the owning shard. The outcome arrives through `reply`.
    pub fn append(&self, append: Append, reply: ReplyTo) {
        let key = self.key;
        self.mailbox.send(Message::Append { key, append, reply });
    }

    /// Advances the log start offset to `before`, or to the high watermark if it is `None`.
    pub async fn delete_records(&self, before: Option<Offset>) -> Result<Outcome, Rejection> {
        let (sender, response) = oneshot::channel();
        let reply = ReplyTo::new(ReplyRoute::Call(sender), None);
        let key = self.key;
        self.mailbox
            .send(Message::DeleteRecords { key, before, reply });
        response.await.unwrap_or(Err(Rejection::OutcomeUnknown))
    }

    /// Returns the tier's view of the log, or `None` once the partition is closed.
    pub async fn tier_view(&self) -> Option<TierView> {
        self.inspect(Replica::tier_view).await
    }

    /// Returns the epochs, append times and producer state that accompany a sealed segment's
    /// batches, or `None` once the partition is closed.
    pub async fn segment_context(
        &self,
        base: Offset,
        end: Offset,
    ) -> Option<Result<SegmentContext, LogError>> {
        self.inspect(move |replica| replica.log().segment_context(base, end))
            .await
    }

    /// Returns the producers known to the log, or `None` once the partition is closed.
    pub async fn active_producers(&self) -> Option<Vec<ActiveProducer>> {
        self.inspect(|replica| replica.log().active_producers())
            .await
    }

    /// See [`Replica::start_pass`].
    pub async fn start_pass(&self, request: PassRequest, now: Now) -> Option<Pass> {
        self.inspect(move |replica| replica.start_pass(request, now))
            .await?
    }

    async fn inspect<T: Send + 'static>(
        &self,
        inspect: impl FnOnce(&Replica) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, result) = oneshot::channel();
        let inspect = move |replica: &Replica| drop(sender.send(inspect(replica)));
        self.mailbox
            .send(Message::Inspect(self.key, Box::new(inspect)));
        result.await.ok()
    }

    /// Advances the log start as decided by retention over both disk and tier.
    pub fn retain(&self, start: Offset) {
        self.mailbox
            .send(Message::Input(self.key, Input::ApplyRetention { start }));
    }
}

/// Helpers for tests. The tests of startup, which are in another crate, use them too.
#[doc(hidden)]
impl PartitionHandle {
    /// Appends a record of 10,000 bytes and blocks for the outcome.
    pub fn append_one(&self) -> Result<Outcome, Rejection> {
        let outcome = self.start_append(Acks::Leader, 10_000);
        outcome.blocking_recv().unwrap()
    }

    /// Starts appending a record of `bytes` bytes.
    pub(crate) fn start_append(
        &self,
        acks: Acks,
        bytes: usize,
    ) -> oneshot::Receiver<Result<Outcome, Rejection>> {
        use headwater_core::replica::{DuplicateMatch, Origin, PipelinePosition};
        use headwater_core::step::Ticket;
        use headwater_record::{BatchBuilder, Compression, Record};

        let mut builder = BatchBuilder::new(Compression::None);
        let record = Record {
            value: Some(vec![7; bytes].into()),
            timestamp_ms: 1,
            ..Record::default()
        };
        builder.push(&record).unwrap();
        let append = Append {
            ticket: Ticket(0),
            batch: builder.build().unwrap(),
            acks,
            expected_offset: None,
            origin: Origin::Local,
            order: None,
            duplicate_match: DuplicateMatch::SameBytes,
            pipeline: PipelinePosition::Unknown,
            transaction: None,
        };
        let (sender, outcome) = oneshot::channel();
        let reply = ReplyTo::new(ReplyRoute::Call(sender), None);
        self.append(append, reply);
        outcome
    }
}
