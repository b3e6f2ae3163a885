//! Builds the responses to one follower broker, with updates of many partitions in one message.
//!
//! The next message is built only after the connection has taken the previous one, so a stalled
//! follower holds little memory and blocks no other.

use std::collections::{BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::replica::{Diverged, Fetch};
use headwater_log::{LogError, LogView, PartitionKey, ReadSlice};
use headwater_proto::internal::v1;
use headwater_record::{LeaderEpoch, Offset};
use tokio::sync::{OwnedSemaphorePermit, mpsc, watch};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;

use super::leaders::Leaders;
use super::throttle::MoveThrottle;
use super::wire;
use crate::runtime::limits::{
    FETCH_STARVED_BYTES, REPLICATION_BYTES, REPLICATION_HIGH_WATERMARK_DELAY,
    REPLICATION_PARTITIONS_PER_RESPONSE,
};
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::published::PublishedState;
use crate::storage::partition::wait::Waiter;
use crate::storage::replication::fetches::FetchUpdate;

/// The response stream to one follower broker.
pub(super) struct Session {
    leaders: Arc<Leaders>,
    follower: BrokerId,
    fetches: mpsc::Receiver<Result<Vec<FetchUpdate>, Status>>,
    /// The task that reads requests. It is aborted with the session.
    _reading: AbortOnDropHandle<()>,
    partitions: HashMap<usize, FollowedPartition>,
    tokens: HashMap<PartitionKey, usize>,
    next_token: usize,
    waiter: Arc<Waiter>,
    /// Tokens of the partitions to check.
    ready: VecDeque<usize>,
    /// Fetches for partitions that this broker has no replica of. They are retried whenever a
    /// replica is added.
    unmatched_fetches: Vec<FetchUpdate>,
    replica_added: watch::Receiver<()>,
    /// Tokens of partitions whose update is delayed, either until it can be sent with new records
    /// or until `deferred_until`.
    deferred: BTreeSet<usize>,
    deferred_until: Option<Instant>,
    /// Deferred partitions whose delay has expired.
    overdue: BTreeSet<usize>,
    /// Memory reserved for the message that is being sent.
    memory: Option<OwnedSemaphorePermit>,
    stopped_serving: watch::Receiver<bool>,
    has_ended: bool,
}

/// A partition that the follower fetches.
struct FollowedPartition {
    key: PartitionKey,
    handle: Arc<PartitionHandle>,
    /// The pending fetch; `None` once it has a response.
    fetch: Option<Fetch>,
    /// Whether the session has registered to be woken when the partition next publishes its state.
    is_watched: bool,
    /// The high watermark and log start last sent to the follower.
    sent_bounds: Option<(Offset, Offset)>,
    /// Whether a read has failed, so that the error is logged only once.
    has_failed: bool,
    /// The log end offset when the follower started copying the partition for a replica move. Only
    /// records before it are throttled.
    backlog_end: Option<Offset>,
}

/// The update that a partition has for a follower.
enum Update {
    None,
    /// The high watermark or log start has changed.
    Bounds,
    Records,
    Divergence(Diverged),
    /// The partition is closed, or the fetch is for an earlier leader epoch.
    Closed,
}

impl Session {
    pub(super) fn new(
        leaders: Arc<Leaders>,
        follower: BrokerId,
        fetches: mpsc::Receiver<Result<Vec<FetchUpdate>, Status>>,
        reading: AbortOnDropHandle<()>,
    ) -> Session {
        Session {
            replica_added: leaders.registry.watch_added(),
            stopped_serving: leaders.stopped_serving.clone(),
            leaders,
            follower,
            fetches,
            _reading: reading,
            partitions: HashMap::new(),
            tokens: HashMap::new(),
            next_token: 0,
            waiter: Arc::default(),
            ready: VecDeque::new(),
            unmatched_fetches: Vec::new(),
            deferred: BTreeSet::new(),
            deferred_until: None,
            overdue: BTreeSet::new(),
            memory: None,
            has_ended: false,
        }
    }

    /// Returns the next message, or `None` at the end of the stream.
    pub(super) async fn next(&mut self) -> Option<Result<v1::ReplicateResponse, Status>> {
        self.memory = None;
        while !self.has_ended {
            let responses = self.collect_responses().await;
            if !responses.is_empty() {
                return Some(Ok(v1::ReplicateResponse { answers: responses }));
            }
            if let Err(status) = self.wait().await {
                self.has_ended = true;
                return Some(Err(status));
            }
        }
        None
    }

    /// Waits until there is a partition to check.
    async fn wait(&mut self) -> Result<(), Status> {
        let due = self.deferred_until;
        let is_due = async {
            match due {
                Some(due) => tokio::time::sleep_until(due).await,
                None => std::future::pending().await,
            }
        };
        let mut stopped_serving = self.stopped_serving.clone();
        let is_stopped = async {
            drop(
                stopped_serving
                    .wait_for(|stopped_serving| *stopped_serving)
                    .await,
            )
        };
        tokio::select! {
            updates = self.fetches.recv() => match updates {
                Some(updates) => updates?.into_iter().for_each(|update| self.add_fetch(update)),
                None => self.has_ended = true,
            },
            updated = self.waiter.updated() => {
                for token in updated {
                    if let Some(partition) = self.partitions.get_mut(&token) {
                        partition.is_watched = false;
                        self.ready.push_back(token);
                    }
                }
            }
            _ = self.replica_added.changed(), if !self.unmatched_fetches.is_empty() => {
                let absent = std::mem::take(&mut self.unmatched_fetches);
                absent.into_iter().for_each(|update| self.add_fetch(update));
            }
            () = is_stopped => self.has_ended = true,
            () = is_due => {
                self.deferred_until = None;
                self.ready.extend(&self.deferred);
                self.overdue.append(&mut self.deferred);
            }
        }
        Ok(())
    }

    /// Registers a follower's request for records.
    fn add_fetch(&mut self, update: FetchUpdate) {
        let FetchUpdate { key, fetch, .. } = update;
        if let Some(&token) = self.tokens.get(&key)
            && let Some(partition) = self.partitions.get_mut(&token)
        {
            if partition.handle.published().is_some() {
                partition.fetch = Some(fetch);
                partition.sent_bounds = partition.sent_bounds.filter(|_| !fetch.is_leaving);
                return self.ready.push_back(token);
            }
            // The replica may have been closed and reopened under another handle.
            self.remove_partition(token);
        }
        let Some(handle) = self.leaders.registry.get(key) else {
            self.unmatched_fetches.retain(|absent| absent.key != key);
            return self.unmatched_fetches.push(update);
        };
        let token = self.next_token;
        self.next_token += 1;
        self.tokens.insert(key, token);
        self.partitions.insert(
            token,
            FollowedPartition {
                key,
                handle,
                fetch: Some(fetch),
                is_watched: false,
                sent_bounds: (!fetch.is_leaving).then_some((Offset::ZERO, Offset::ZERO)),
                has_failed: false,
                backlog_end: None,
            },
        );
        self.ready.push_back(token);
    }

    /// Collects the available updates, as many as fit in one message.
    async fn collect_responses(&mut self) -> Vec<v1::ReplicateAnswer> {
        let mut responses = Vec::new();
        let (mut capacity, memory) = if self.ready.is_empty() {
            return responses;
        } else {
            match self.leaders.memory.reserve_for_follower(REPLICATION_BYTES) {
                Some((capacity, memory)) => (capacity, Some(memory)),
                None => (FETCH_STARVED_BYTES, None),
            }
        };
        while 0 < capacity && responses.len() < REPLICATION_PARTITIONS_PER_RESPONSE {
            let Some(token) = self.ready.pop_front() else {
                break;
            };
            if let Some(response) = self.partition_response(token, capacity).await {
                let producers = response
                    .divergence
                    .as_ref()
                    .map_or(0, |it| it.producers.len());
                capacity = capacity.saturating_sub(response.batches.len() + producers);
                responses.push(response);
            }
        }
        self.memory = memory.filter(|_| !responses.is_empty());
        responses
    }

    async fn partition_response(
        &mut self,
        token: usize,
        bytes_max: usize,
    ) -> Option<v1::ReplicateAnswer> {
        let partition = self.partitions.get_mut(&token)?;
        let fetch = partition.fetch?;
        let (update, published) = partition.poll_update(&fetch, &self.waiter, token);
        let is_overdue = self.overdue.remove(&token);
        let mut divergence = None;
        let mut batches = bytes::Bytes::new();
        let mut append_time_ms = None;
        let outcome = match update {
            Update::None => return None,
            Update::Closed => {
                self.remove_partition(token);
                return None;
            }
            Update::Bounds if is_overdue => Ok(()),
            Update::Bounds => {
                self.defer(token);
                return None;
            }
            Update::Divergence(diverged) => {
                let view = published.as_ref()?.view.clone();
                tokio::task::spawn_blocking(move || diverged.with_producers(&view))
                    .await
                    .unwrap_or(Err(LogError::Failed))
                    .map(|diverged| divergence = Some(wire::encode_divergence(&diverged)))
            }
            Update::Records => {
                let view = &published.as_ref()?.view;
                let leaders = &self.leaders;
                let is_move =
                    MoveThrottle::applies(&(leaders.image)(), partition.key, self.follower);
                partition.backlog_end =
                    is_move.then(|| partition.backlog_end.unwrap_or(view.end()));
                let is_backlog = partition
                    .backlog_end
                    .is_some_and(|end| fetch.fetch_offset < end);
                let throttle_now_ms = is_backlog.then(|| leaders.clock.now().monotonic_ms);
                if throttle_now_ms.is_some_and(|now_ms| !leaders.throttle.has_budget(now_ms)) {
                    self.defer(token);
                    return None;
                }
                read(view.clone(), fetch.fetch_offset, bytes_max)
                    .await
                    .map(|slice| {
                        append_time_ms = view.latest_append_ms(slice.next_offset);
                        batches = slice.bytes;
                        if let Some(now_ms) = throttle_now_ms {
                            leaders.throttle.charge(batches.len(), now_ms);
                        }
                    })
            }
        };
        if let Err(error) = outcome {
            if !std::mem::replace(&mut partition.has_failed, true) {
                tracing::error!(key = ?partition.key, %error, "cannot read records for a follower");
            }
            self.defer(token);
            return None;
        }
        let PublishedState {
            high_watermark,
            ref view,
            ..
        } = *published?;
        partition.sent_bounds = Some((high_watermark, view.log_start()));
        if divergence.is_some() || !batches.is_empty() {
            partition.fetch = None;
        }
        Some(v1::ReplicateAnswer {
            topic_id: partition.key.topic.into_bytes().to_vec().into(),
            partition: partition.key.index as i32,
            leader_epoch: fetch.leader_epoch.0 as i32,
            high_watermark: high_watermark.to_i64(),
            log_start: view.log_start().to_i64(),
            append_time_ms: append_time_ms.unwrap_or_else(|| self.leaders.clock.now().wall_ms),
            divergence,
            batches,
        })
    }

    fn defer(&mut self, token: usize) {
        self.deferred.insert(token);
        self.deferred_until
            .get_or_insert_with(|| Instant::now() + REPLICATION_HIGH_WATERMARK_DELAY);
    }

    fn remove_partition(&mut self, token: usize) {
        if let Some(partition) = self.partitions.remove(&token) {
            self.tokens.remove(&partition.key);
        }
    }
}

impl FollowedPartition {
    /// Returns the update for the follower. If there is nothing to send immediately, registers the
    /// session to be woken when the partition next publishes its state.
    fn poll_update(
        &mut self,
        fetch: &Fetch,
        waiter: &Arc<Waiter>,
        token: usize,
    ) -> (Update, Option<Arc<PublishedState>>) {
        loop {
            let published = self.handle.published();
            let update = self.compare(fetch, published.as_deref());
            if !matches!(update, Update::None | Update::Bounds) || self.is_watched {
                return (update, published);
            }
            // Loop to check again after registering, because a state published just before the
            // registration would not wake the session.
            self.handle.publisher.watch(waiter, token);
            self.is_watched = true;
        }
    }

    fn compare(&self, fetch: &Fetch, published: Option<&PublishedState>) -> Update {
        let Some(published) = published else {
            return if self.handle.publisher.is_opening() {
                Update::None
            } else {
                Update::Closed
            };
        };
        let view = &published.view;
        match published.leading_epoch {
            Some(epoch) if epoch == fetch.leader_epoch => {}
            Some(epoch) if epoch > fetch.leader_epoch => return Update::Closed,
            // The follower has learned of the new epoch before this broker.
            Some(LeaderEpoch(_)) | None => return Update::None,
        }
        if let Some(diverged) = fetch.divergence_in(view) {
            return match &published.unverified {
                Some(leader) if leader.is_behind_follower(fetch) => Update::None,
                _ => Update::Divergence(diverged),
            };
        }
        if fetch.fetch_offset < view.end() && !fetch.is_leaving {
            return Update::Records;
        }
        if self.sent_bounds == Some((published.high_watermark, view.log_start())) {
            Update::None
        } else {
            Update::Bounds
        }
    }
}

/// Reads batches up to the log end, because followers also store uncommitted records.
async fn read(view: LogView, from: Offset, bytes_max: usize) -> Result<ReadSlice, LogError> {
    if let Some(slice) = view.read_nowait(from, Offset::MAX, bytes_max) {
        return Ok(slice);
    }
    tokio::task::spawn_blocking(move || view.read_copy(from, bytes_max))
        .await
        .unwrap_or(Err(LogError::Failed))
}
