//! The leader's side of one follower broker's stream: decides which partition gets which response.

mod transfers;

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_log::{LogError, Now, PartitionKey};
use headwater_record::Offset;

use super::response::{FetchResponse, Payload, PlannedResponse, Update};
use super::{FetchUpdate, MoveThrottle};
use crate::ids::BrokerId;
use crate::limits::REPLICATION_HIGH_WATERMARK_DELAY_MS;
use crate::metadata::Image;
use crate::node::PublishedState;
use crate::node::transfer::Offers;
use crate::replica::Fetch;

/// A local partition, as a session sees it.
pub trait LeaderPartition {
    /// Returns the published state, or `None` while the partition is not open.
    fn published(&self) -> Option<Arc<PublishedState>>;

    fn is_opening(&self) -> bool;

    /// Requests one call of [`FetchSession::wake`] with `token` at the next publication.
    fn watch(&self, token: usize);
}

/// The pending fetches of one follower broker.
pub struct FetchSession<P> {
    follower: BrokerId,
    partitions: HashMap<usize, FollowedPartition<P>>,
    tokens: HashMap<PartitionKey, usize>,
    next_token: usize,
    /// Tokens of the partitions to check.
    ready: VecDeque<usize>,
    /// Fetches for partitions that this broker has no replica of.
    unmatched_fetches: BTreeMap<PartitionKey, FetchUpdate>,
    /// Tokens of partitions whose update is delayed, either until it can be sent with new records
    /// or until `deferred_until_ms`.
    deferred: BTreeSet<usize>,
    deferred_until_ms: Option<u64>,
    /// Deferred partitions whose delay has expired.
    overdue: BTreeSet<usize>,
    /// The transfer objects offered to the follower. `None` if the brokers share no tier.
    offers: Option<Offers>,
    /// Tokens of the partitions whose records are on their way through the bucket.
    awaiting_transfer: BTreeSet<usize>,
}

struct FollowedPartition<P> {
    key: PartitionKey,
    handle: P,
    /// The pending fetch; `None` once it has a response.
    fetch: Option<Fetch>,
    /// Whether the session has registered to be woken when the partition next publishes its state.
    is_watched: bool,
    /// The [`bounds`] last sent to the follower.
    sent_bounds: Option<[Offset; 3]>,
    /// Whether the leader has not responded to the pending fetch yet. Also cleared when an empty
    /// response is forced for an offline replica, so that this happens only once per fetch.
    lacks_response: bool,
    /// See [`FetchUpdate::has_readers`].
    has_readers: bool,
    /// Unlike `sent_bounds`, a new fetch does not reset it.
    sent_high_watermark: Offset,
    /// Whether a read has failed, so that the error is logged only once.
    has_failed: bool,
    /// The log end offset when the follower started copying the partition for a replica move. Only
    /// records before it are throttled.
    backlog_end: Option<Offset>,
}

enum Poll {
    Pending,
    Ready(Update, Arc<PublishedState>),
    Closed,
    /// The fetch is for an earlier leader epoch.
    Outdated,
}

impl<P: LeaderPartition> FetchSession<P> {
    pub fn new(follower: BrokerId) -> FetchSession<P> {
        FetchSession {
            follower,
            partitions: HashMap::new(),
            tokens: HashMap::new(),
            next_token: 0,
            ready: VecDeque::new(),
            unmatched_fetches: BTreeMap::new(),
            deferred: BTreeSet::new(),
            deferred_until_ms: None,
            overdue: BTreeSet::new(),
            offers: None,
            awaiting_transfer: BTreeSet::new(),
        }
    }

    /// Registers a follower's request for records. `lookup` finds a local partition.
    pub fn add_fetch(&mut self, update: FetchUpdate, lookup: impl Fn(PartitionKey) -> Option<P>) {
        let FetchUpdate {
            key,
            fetch,
            has_readers,
            ..
        } = update;
        // The follower may have ignored earlier responses, or could not apply their high watermark
        // yet, so it gets the bounds again. A leaving follower needs a response in any case.
        let sent_bounds = (!fetch.is_leaving).then_some([Offset::ZERO; 3]);
        if let Some(&token) = self.tokens.get(&key)
            && let Some(partition) = self.partitions.get_mut(&token)
        {
            if partition.handle.published().is_some() {
                partition.fetch = Some(fetch);
                partition.has_readers = has_readers;
                partition.lacks_response = true;
                partition.sent_bounds = planted::substitute(
                    Bug::BoundsSentOnce,
                    sent_bounds,
                    sent_bounds.and(partition.sent_bounds),
                );
                return self.ready.push_back(token);
            }
            // The replica may have been closed and reopened under another handle.
            self.remove_partition(token);
        }
        let Some(handle) = lookup(key) else {
            self.unmatched_fetches.insert(key, update);
            return;
        };
        self.unmatched_fetches.remove(&key);
        let token = self.next_token;
        self.next_token += 1;
        self.tokens.insert(key, token);
        let partition = FollowedPartition {
            key,
            handle,
            fetch: Some(fetch),
            is_watched: false,
            lacks_response: true,
            sent_bounds,
            has_readers,
            sent_high_watermark: Offset::ZERO,
            has_failed: false,
            backlog_end: None,
        };
        self.partitions.insert(token, partition);
        self.ready.push_back(token);
    }

    pub fn has_unmatched_fetches(&self) -> bool {
        !self.unmatched_fetches.is_empty()
    }

    /// Retries the fetches for unknown partitions. Call it whenever a replica is added.
    pub fn retry_unmatched_fetches(&mut self, lookup: impl Fn(PartitionKey) -> Option<P>) {
        for update in std::mem::take(&mut self.unmatched_fetches).into_values() {
            self.add_fetch(update, &lookup);
        }
    }

    /// Reports that a watched partition has published a new state.
    pub fn wake(&mut self, token: usize) {
        if let Some(partition) = self.partitions.get_mut(&token) {
            partition.is_watched = false;
            self.ready.push_back(token);
        }
    }

    /// Returns the monotonic time at which [`FetchSession::expire_deferred`] is due.
    pub fn deadline_ms(&self) -> Option<u64> {
        self.deferred_until_ms
    }

    pub fn expire_deferred(&mut self) {
        self.deferred_until_ms = None;
        self.ready.extend(&self.deferred);
        self.overdue.append(&mut self.deferred);
    }

    /// Whether [`FetchSession::plan_response`] has a partition to check.
    pub fn is_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    /// Returns the next response. The caller reads its payload and passes both to
    /// [`FetchSession::complete`], before any other call.
    pub fn plan_response(
        &mut self,
        now_ms: u64,
        image: &Image,
        throttle: &MoveThrottle,
    ) -> Option<PlannedResponse> {
        loop {
            let token = self.ready.pop_front()?;
            let Some(partition) = self.partitions.get_mut(&token) else {
                continue;
            };
            let Some(fetch) = partition.fetch else {
                continue;
            };
            let is_overdue = self.overdue.remove(&token);
            let (update, published) = match partition.poll(&fetch, token) {
                Poll::Ready(update, published) => (update, published),
                // An offline replica discards its damaged log only after the leader has responded
                // to it. But the leader may have nothing to send, because its high watermark and
                // log start can stay at zero until that log is discarded. So force one response.
                Poll::Pending
                    if partition.lacks_response
                        && image
                            .partition(partition.key)
                            .is_some_and(|it| it.offline.contains(&self.follower)) =>
                {
                    partition.lacks_response = false;
                    partition.sent_bounds = None;
                    self.ready.push_back(token);
                    continue;
                }
                Poll::Pending => continue,
                Poll::Outdated => {
                    self.remove_partition(token);
                    continue;
                }
                // A follower does not repeat a fetch that has no response. The replica may be
                // reopened with an empty log, and then lead in the epoch of this fetch.
                Poll::Closed => {
                    let update = FetchUpdate {
                        key: partition.key,
                        fetch,
                        wants_records: true,
                        has_readers: partition.has_readers,
                    };
                    let current = image.partition(update.key);
                    if current.is_some_and(|it| it.leader_epoch <= fetch.leader_epoch) {
                        self.unmatched_fetches.insert(update.key, update);
                    }
                    self.remove_partition(token);
                    continue;
                }
            };
            let key = partition.key;
            let is_throttled = matches!(update, Update::Records(_)) && {
                let is_move = MoveThrottle::applies(image, key, self.follower);
                let backlog_end = partition.backlog_end.unwrap_or(published.view.end());
                partition.backlog_end = is_move.then_some(backlog_end);
                is_move && fetch.fetch_offset < backlog_end
            };
            let is_awaited =
                partition.has_readers && published.high_watermark > partition.sent_high_watermark;
            if (matches!(update, Update::Bounds) && !is_overdue && !is_awaited)
                || (is_throttled && !throttle.has_budget(now_ms))
            {
                self.defer(token, now_ms);
                continue;
            }
            let planned = PlannedResponse {
                token,
                key,
                fetch,
                published,
                update,
                is_throttled,
                is_routed: false,
            };
            if let Some(planned) = self.route(planned, is_awaited, image, now_ms) {
                return Some(planned);
            }
        }
    }

    /// Builds the response. If the payload could not be read, the partition is tried again later.
    pub fn complete(
        &mut self,
        planned: &PlannedResponse,
        payload: Result<Payload, LogError>,
        now: Now,
        throttle: &MoveThrottle,
    ) -> Option<FetchResponse> {
        let partition = self.partitions.get_mut(&planned.token)?;
        let view = &planned.published.view;
        let (references, references_end) = match &planned.update {
            Update::References(references, end) => (references.clone(), Some(*end)),
            _ => (Vec::new(), None),
        };
        let (batches, end, divergence) = match payload {
            Ok(Payload::None) => (Bytes::new(), references_end, None),
            Ok(Payload::Records(slice)) => (slice.bytes, Some(slice.next_offset), None),
            Ok(Payload::Divergence(diverged)) => (Bytes::new(), None, Some(diverged)),
            Err(error) => {
                if !std::mem::replace(&mut partition.has_failed, true) {
                    tracing::error!(key = ?planned.key, %error, "cannot read records for a follower");
                }
                self.defer(planned.token, now.monotonic_ms);
                return None;
            }
        };
        if planned.is_throttled {
            throttle.charge(batches.len(), now.monotonic_ms);
        }
        let append_time_ms = end.and_then(|end| view.latest_append_ms(end));
        let markers = end.map(|end| view.copy_append_markers(planned.fetch.fetch_offset..end));
        let response = FetchResponse {
            key: planned.key,
            leader_epoch: planned.fetch.leader_epoch,
            high_watermark: planned.published.high_watermark,
            log_start: view.log_start(),
            tombstone_removal_offset: view.compaction().tombstone_removal_offset,
            referenced_end: Some(view.referenced_end()),
            append_time_ms: append_time_ms.unwrap_or(now.wall_ms),
            append_markers: markers.unwrap_or_default(),
            divergence,
            batches,
            references,
        };
        if let Some(offers) = self.offers.as_ref().filter(|_| planned.is_routed) {
            offers.on_sent(&response, now);
        }
        partition.sent_bounds = Some(bounds(&planned.published));
        partition.lacks_response = false;
        partition.sent_high_watermark = response.high_watermark;
        if response.completes_fetch() {
            partition.fetch = None;
        }
        Some(response)
    }

    fn defer(&mut self, token: usize, now_ms: u64) {
        self.deferred.insert(token);
        self.deferred_until_ms
            .get_or_insert(now_ms + REPLICATION_HIGH_WATERMARK_DELAY_MS);
    }

    fn remove_partition(&mut self, token: usize) {
        if let Some(partition) = self.partitions.remove(&token) {
            self.tokens.remove(&partition.key);
        }
    }
}

/// Returns the offsets that a follower learns even without new records.
fn bounds(published: &PublishedState) -> [Offset; 3] {
    let view = &published.view;
    let tombstone_removal_offset = view.compaction().tombstone_removal_offset;
    [
        published.high_watermark,
        view.log_start(),
        tombstone_removal_offset,
    ]
}

impl<P: LeaderPartition> FollowedPartition<P> {
    /// Returns the update for the follower. If there is nothing to send immediately, registers the
    /// session to be woken when the partition next publishes its state.
    fn poll(&mut self, fetch: &Fetch, token: usize) -> Poll {
        loop {
            let poll = self.compare(fetch);
            if !matches!(poll, Poll::Pending | Poll::Ready(Update::Bounds, _)) || self.is_watched {
                return poll;
            }
            // Loop to check again after registering, because a state published just before the
            // registration would not wake the session.
            self.handle.watch(token);
            self.is_watched = true;
        }
    }

    fn compare(&self, fetch: &Fetch) -> Poll {
        // Read this first: the partition may finish opening between the two reads.
        let is_opening = self.handle.is_opening();
        let Some(published) = self.handle.published() else {
            return if is_opening {
                Poll::Pending
            } else {
                Poll::Closed
            };
        };
        let view = &published.view;
        match published.leading_epoch {
            Some(epoch) if epoch == fetch.leader_epoch => {}
            Some(epoch) if epoch > fetch.leader_epoch => return Poll::Outdated,
            // The follower has learned of the new epoch before this broker.
            Some(_) | None => return Poll::Pending,
        }
        if published.is_recovering {
            return Poll::Pending;
        }
        let update = match fetch.divergence_in(view) {
            Some(diverged) => match &published.unverified {
                Some(leader) if leader.is_behind_follower(fetch) => return Poll::Pending,
                _ => Update::Divergence(diverged),
            },
            None if fetch.fetch_offset < view.end() && !fetch.is_leaving => {
                Update::Records(Offset::MAX)
            }
            None if self.sent_bounds == Some(bounds(&published)) => {
                return Poll::Pending;
            }
            None => Update::Bounds,
        };
        Poll::Ready(update, published)
    }
}
