//! Background maintenance: uploads metadata for restores, deletes the objects of deleted topics,
//! and probes a failing store.

use std::sync::Arc;

use bytes::Bytes;
use headwater_core::ids::TopicId;
use headwater_core::metadata::Image;
use headwater_tier::limits::HOLD_CHECK_INTERVAL_MS;
use headwater_tier::{StoreError, TierError, keys};
use uuid::Uuid;

use super::super::snapshots::Update;
use super::super::store::probe_multipart;
use super::super::{BrokerTier, RequestKind};
use super::Driver;
use super::jobs::Completion;
use crate::runtime::clock::Clock;
use crate::runtime::limits::{TIER_OBJECTS_PER_STEP, TIER_PROBE_INTERVAL};

impl Driver {
    pub(super) fn run_maintenance(&mut self, image: &Arc<Image>) {
        self.probe();
        let tier = &self.parts.tier;
        if tier.state.has_lost_ownership() || !tier.is_ready() {
            return;
        }
        let now_ms = self.parts.clock.now().monotonic_ms;
        let snapshot_ms = tier.settings.snapshot_interval.as_millis() as u64;
        let grace_ms = tier.settings.gc_grace.as_millis() as u64;
        self.check_holds_and_owner(now_ms);
        // The rest runs only on the quorum leader. Two brokers running it at once would do the same
        // work, which is harmless.
        if !self.leadership.is_quorum_leader || !self.is_confirmed(now_ms) {
            return;
        }
        if let Some(update) = self.snapshots.plan(image, snapshot_ms, now_ms) {
            let tier = self.parts.tier.clone();
            let clock = self.parts.clock.clone();
            self.spawn_small_request(async move {
                let result = write_snapshots(&tier, &update, &clock).await;
                Completion::Snapshot(update, result)
            });
        }
        if self.parts.tier.state.is_held() {
            return;
        }
        let (snapshots, writing) = (&self.snapshots, &self.writes_in_flight);
        let is_busy = |id| writing.contains_key(&id) || snapshots.is_writing(id);
        let deleted_topics = image.deleted_topics();
        let tiered =
            deleted_topics.filter_map(|(id, deleted_topic)| deleted_topic.tiered.then_some(id));
        if let Some(topic) = self.topic_deletions.plan(tiered, grace_ms, now_ms, is_busy) {
            self.delete_topic_objects(image, topic);
        }
        let exists = |id| image.topic_by_id(id).is_some();
        if let Some(topic) = self.superseded.plan(now_ms, exists) {
            self.trim_topic_metadata(topic, grace_ms);
        }
    }

    /// Checks for holds and for a new owner, even if there is nothing to delete. Operators need to
    /// see both in the status. Also, a new owner is detected by its numbered owner object, and old
    /// owner objects are eventually deleted, so infrequent checks could miss one.
    fn check_holds_and_owner(&mut self, now_ms: u64) {
        if self.is_checking_holds || now_ms < self.next_hold_check_at_ms {
            return;
        }
        self.is_checking_holds = true;
        self.next_hold_check_at_ms = now_ms + HOLD_CHECK_INTERVAL_MS;
        let tier = self.parts.tier.clone();
        let clock = self.parts.clock.clone();
        self.spawn_small_request(async move {
            let now_ms = clock.now().monotonic_ms;
            let holds = match tier.fence.check(&tier.tier, now_ms).await {
                Ok(()) => tier.fence.check_holds(&tier.tier, now_ms).await,
                Err(error) => Err(error),
            };
            Completion::Holds(holds)
        });
    }

    fn trim_topic_metadata(&mut self, topic: TopicId, grace_ms: u64) {
        let tier = self.parts.tier.clone();
        let clock = self.parts.clock.clone();
        self.spawn_small_request(async move {
            let now_ms = move || clock.now().monotonic_ms;
            let clock_id = Uuid::new_v4();
            let trimmed = tier
                .tier
                .trim_topic(topic.0, grace_ms, clock_id, &tier.fence, &now_ms);
            Completion::TrimTopicMetadata(topic, trimmed.await)
        });
    }

    fn delete_topic_objects(&mut self, image: &Image, topic: TopicId) {
        let tier = self.parts.tier.clone();
        let clock = self.parts.clock.clone();
        let adopted = image.restored_from().filter(|from| from.adopted);
        let clusters = [
            Some(tier.tier.cluster()),
            adopted.map(|from| from.cluster.0),
        ];
        self.spawn_small_request(async move {
            let now_ms = move || clock.now().monotonic_ms;
            let mut deleted = Ok(0);
            for cluster in clusters.into_iter().flatten() {
                let step = tier.tier.delete_topic(
                    cluster,
                    topic.0,
                    TIER_OBJECTS_PER_STEP,
                    &tier.fence,
                    &now_ms,
                );
                deleted = match (deleted, step.await) {
                    (Ok(before), Ok(more)) => Ok(before + more),
                    (Err(error), _) | (_, Err(error)) => Err(error),
                };
            }
            Completion::DeleteTopic(topic, deleted)
        });
    }

    /// Takes ownership of the objects for this process.
    pub(super) fn take_over(&self) -> impl Future<Output = Result<(), StoreError>> + Send + use<> {
        let (tier, owner) = (self.parts.tier.clone(), self.owner);
        async move { tier.take_over(owner).await }
    }

    /// Probes the store and takes ownership of the objects, if that has not succeeded yet or the
    /// store has since returned a permanent error. Otherwise, if a kind of request is failing and
    /// none has been sent recently, sends a test request to detect recovery.
    fn probe(&mut self) {
        let now = self.parts.clock.now();
        if self.is_probing || now.monotonic_ms < self.next_probe_at_ms {
            return;
        }
        let tier = self.parts.tier.clone();
        let interval_ms = TIER_PROBE_INTERVAL.as_millis() as u64;
        let needs_probe = !tier.is_ready() || tier.state.needs_probe();
        let request_kind = match needs_probe {
            // Another process or cluster owns the objects.
            true if tier.state.has_lost_ownership() => return,
            true => None,
            false => match tier
                .state
                .idle_failing_kind(interval_ms as i64, now.wall_ms)
            {
                Some(request_kind) => Some(request_kind),
                None => return,
            },
        };
        self.is_probing = true;
        self.next_probe_at_ms = now.monotonic_ms + interval_ms;
        let take_over = self.take_over();
        self.running_jobs.spawn(async move {
            match request_kind {
                None => {
                    let probed = probe(&tier, take_over).await;
                    if let Err(error) = probed {
                        tracing::debug!(%error, "the tier cannot be used yet");
                    }
                }
                Some(request_kind) => check_recovery(&tier, request_kind).await,
            }
            Completion::Probe
        });
    }
}

async fn probe(
    tier: &BrokerTier,
    take_over: impl Future<Output = Result<(), StoreError>>,
) -> Result<(), StoreError> {
    if !tier.is_probed() || tier.state.needs_probe() {
        tier.probe().await?;
    }
    if !tier.is_ready() {
        take_over.await?;
    }
    Ok(())
}

/// Sends a test request. Its outcome is recorded in the tier's state.
async fn check_recovery(tier: &BrokerTier, request_kind: RequestKind) {
    let (store, cluster) = (tier.tier.store(), tier.tier.cluster());
    match request_kind {
        RequestKind::Read => drop(tier.tier.fenced_by(cluster).await),
        RequestKind::Write => {
            // Always use the same key, so that failed deletions leave at most one object.
            let key = keys::clock(cluster, Uuid::nil());
            drop(store.put_if_absent(&key, Bytes::new()).await);
            drop(store.delete(&key).await);
        }
        RequestKind::Multipart => drop(probe_multipart(store, cluster).await),
    }
}

async fn write_snapshots(
    tier: &BrokerTier,
    update: &Update,
    clock: &Clock,
) -> Result<(), TierError> {
    // Check ownership before each write: a restore trusts the newest objects, and writing many
    // topics can take minutes.
    let check = || tier.fence.check(&tier.tier, clock.now().monotonic_ms);
    for (topic, snapshot) in &update.topics {
        check().await?;
        tier.tier.put_topic(topic.0, snapshot).await?;
    }
    check().await?;
    tier.tier.put_snapshot(&update.snapshot).await
}
