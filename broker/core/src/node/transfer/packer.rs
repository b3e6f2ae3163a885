//! The leader's state for replication through the bucket. Its flushes, uploads and fetch sessions
//! share it.

use std::sync::{Arc, Mutex};

use headwater_log::{Now, PartitionKey};

use super::backoff::{Backoffs, Failure, Step};
use super::flush::{Flush, Source};
use super::holds::Holds;
use super::index::Index;
use super::policy::{PackerConfig, remote_followers};
use crate::ids::{BrokerId, Peer, TopicId};
use crate::limits::TRANSFER_TIMEOUT_MS;
use crate::metadata::Image;
use crate::node::{PublishedState, lock};

/// Decides which batches go into transfer objects. After each tick, flush and upload, the caller
/// must poll the fetch sessions, which may be waiting for those batches.
pub struct Packer {
    pub(super) leader: Peer,
    pub(super) config: PackerConfig,
    pub(super) state: Mutex<State>,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) index: Index,
    pub(super) backoffs: Backoffs,
    pub(super) holds: Holds,
    /// Increases with each change that a waiting fetch may depend on.
    pub(super) version: u64,
    /// The objects below this sequence number are deleted, or being deleted.
    pub(super) first_undeleted: u64,
    /// The lowest sequence number whose upload has failed since the last deletions.
    pub(super) first_failed_upload: Option<u64>,
}

impl State {
    /// Whether a partition's new records for a follower should wait for the next flush.
    pub(super) fn packs_for(
        &mut self,
        key: PartitionKey,
        follower: BrokerId,
        config: &PackerConfig,
        now_ms: u64,
    ) -> bool {
        self.holds.packs(TopicId(key.topic), config, now_ms)
            && self.backoffs.allows(follower, now_ms)
    }

    fn fail_upload(&mut self, sequence: u64, error: String, now_ms: u64) {
        if self.index.objects.remove(&sequence).is_some() {
            let first = self.first_failed_upload.unwrap_or(sequence);
            self.first_failed_upload = Some(first.min(sequence));
            self.backoffs.fail(Step::Upload, error, now_ms);
        }
    }
}

impl Packer {
    pub fn new(leader: Peer, config: PackerConfig) -> Arc<Packer> {
        Arc::new(Packer {
            leader,
            config,
            state: Mutex::default(),
        })
    }

    /// Whether the host must call [`Packer::tick`]. An inactive packer becomes active only when a
    /// fetch starts to wait for a flush.
    pub fn is_active(&self) -> bool {
        let index = &lock(&self.state).index;
        !index.tails.is_empty() || !index.objects.is_empty()
    }

    /// Applies the timeouts, and returns a flush of the new records, if there are any. Call it
    /// every [`TRANSFER_INTERVAL_MS`](crate::limits::TRANSFER_INTERVAL_MS), after the previous
    /// flush has ended.
    pub fn tick(
        self: &Arc<Packer>,
        now: Now,
        image: &Image,
        lookup: impl Fn(PartitionKey) -> Option<Arc<PublishedState>>,
    ) -> Option<Flush> {
        let now_ms = now.monotonic_ms;
        let state = &mut *lock(&self.state);
        state.holds.forget_other_topics(image);
        state.version += 1;
        let objects = state.index.objects.iter();
        let overdue = objects.filter(|(_, it)| !it.is_uploaded && it.is_overdue(now_ms));
        for sequence in Vec::from_iter(overdue.map(|(sequence, _)| *sequence)) {
            state.fail_upload(
                sequence,
                format!("no response within {TRANSFER_TIMEOUT_MS} ms"),
                now_ms,
            );
        }
        state.index.expire(now_ms);
        let mut tails = std::mem::take(&mut state.index.tails);
        let mut sources = Vec::new();
        tails.retain(|&key, tail| {
            let Some(published) = lookup(key).filter(|it| tail.matches(it)) else {
                return false;
            };
            let mut followers = Vec::from_iter(remote_followers(image, key, self.leader.broker));
            followers.retain(|it| state.packs_for(key, *it, &self.config, now_ms));
            followers.sort_unstable();
            let committed = published.high_watermark;
            let end = published.view.end();
            let from = tail.flushed_end.max(committed);
            if followers.is_empty() {
                return !tail.extents.is_empty();
            }
            if from < end {
                sources.push(Source {
                    key,
                    published,
                    from,
                    followers,
                });
            }
            committed < end
        });
        state.index.tails = tails;
        (!sources.is_empty()).then(|| Flush::new(self.clone(), sources, now))
    }

    pub fn on_uploaded(&self, sequence: u64, result: Result<(), String>, now_ms: u64) {
        let state = &mut *lock(&self.state);
        state.version += 1;
        if let Err(error) = result {
            state.fail_upload(sequence, error, now_ms);
        } else if let Some(object) = state.index.objects.get_mut(&sequence) {
            object.is_uploaded = true;
        }
    }

    pub fn failures(&self, now_ms: u64) -> Vec<Failure> {
        lock(&self.state).backoffs.failures(now_ms)
    }

    /// Returns the topics that replicate directly, because the bucket's latency has limited their
    /// producers.
    pub fn held_topics(&self, image: &Image, now_ms: u64) -> Vec<TopicId> {
        let holds = &mut lock(&self.state).holds;
        // `tick` does this too, but it does not run while all topics are on hold.
        holds.forget_other_topics(image);
        holds.held_topics(&self.config, now_ms)
    }

    /// Returns the number of backoffs that have started since the last call.
    pub fn take_fallback_count(&self) -> u64 {
        std::mem::take(&mut lock(&self.state).backoffs.started_count)
    }
}
