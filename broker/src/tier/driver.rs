//! The task that drives the tier: polls the partitions, executes their plans and commits their
//! heads.
//!
//! It makes no decisions: [`headwater_tier::Partition`] and the metadata do.

mod commit;
mod completion;
mod jobs;
mod maintenance;
mod partition_state;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{EffectiveConfig, Image, Topic};
use headwater_core::replica::TierView;
use headwater_log::PartitionKey;
use headwater_tier::limits::CONFIRMED_AGE_MS_MAX;
use headwater_tier::{Owner, Partition, Policy, Proposal, Retention};
use rand::Rng;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;
use uuid::Uuid;

use super::deleted::TopicDeletions;
use super::snapshots::Snapshots;
use super::superseded::SupersededObjects;
use super::{BrokerTier, head_from_metadata, members};
use crate::metadata::{MetadataHandle, QuorumLeadership};
use crate::runtime::clock::Clock;
use crate::runtime::limits::{
    TIER_CONCURRENT_VIEWS_MAX, TIER_PARTITIONS_PER_TICK_MAX, TIER_POLL_INTERVAL,
    TIER_PROBE_TIMEOUT, TIER_SMALL_REQUESTS_MAX, TIER_TICK_MAX, TIER_UPLOADS_WAITING_MAX,
    TIER_WAKE_DELAY,
};
use crate::runtime::metrics::Metrics;
use crate::storage::data_dir::Storage;
use crate::storage::partition::handle::PartitionHandle;
use crate::storage::partition::registry::Registry;

use self::jobs::Completion;
use self::partition_state::{PartitionState, backlog, log_state};

/// The dependencies of a [`Driver`].
pub struct DriverParts {
    pub tier: Arc<BrokerTier>,
    pub broker: BrokerId,
    /// Used to commit heads.
    pub metadata: MetadataHandle,
    pub registry: Arc<Registry>,
    pub storage: Arc<Storage>,
    pub clock: Clock,
    pub metrics: Metrics,
    /// Defaults for settings that a topic does not specify.
    pub defaults: EffectiveConfig,
    /// Interval between retention checks.
    pub retention_check_interval_ms: u64,
}

/// Drives the tier until the broker stops.
pub struct Driver {
    parts: DriverParts,
    /// The identity under which this process owns the objects.
    owner: Owner,
    /// This broker's quorum role, and the time when the quorum last confirmed that its metadata is
    /// current. Updated by `refresh_image`.
    leadership: QuorumLeadership,
    partitions: HashMap<PartitionKey, PartitionState>,
    running_jobs: JoinSet<Completion>,
    /// Heads waiting to be committed.
    proposals: Vec<Proposal>,
    is_committing: bool,
    next_commit_at_ms: u64,
    topic_deletions: TopicDeletions,
    snapshots: Snapshots,
    superseded: SupersededObjects,
    is_probing: bool,
    next_probe_at_ms: u64,
    is_checking_holds: bool,
    next_hold_check_at_ms: u64,
    upload_permits: Arc<Semaphore>,
    small_request_permits: Arc<Semaphore>,
    /// Number of uploads and manifest writes in flight, by topic.
    writes_in_flight: HashMap<TopicId, usize>,
    /// Number of uploads in flight or waiting for a permit.
    upload_count: usize,
    /// Partitions to poll before the next tick.
    woken: HashSet<PartitionKey>,
    wake_at: Option<Instant>,
}

impl Driver {
    pub fn new(parts: DriverParts) -> Driver {
        let image = parts.metadata.image();
        let broker = image.broker(parts.broker);
        let owner = Owner {
            broker: parts.broker.0,
            epoch: broker
                .expect("a broker is registered before it serves")
                .epoch
                .0,
            process_id: Uuid::new_v4(),
        };
        Driver {
            owner,
            leadership: parts.metadata.leadership(),
            upload_permits: Arc::new(Semaphore::new(parts.tier.settings.upload_concurrency)),
            small_request_permits: Arc::new(Semaphore::new(TIER_SMALL_REQUESTS_MAX)),
            parts,
            partitions: HashMap::new(),
            running_jobs: JoinSet::new(),
            proposals: Vec::new(),
            is_committing: false,
            next_commit_at_ms: 0,
            topic_deletions: TopicDeletions::default(),
            snapshots: Snapshots::default(),
            superseded: SupersededObjects::default(),
            is_probing: false,
            next_probe_at_ms: 0,
            is_checking_holds: false,
            next_hold_check_at_ms: 0,
            writes_in_flight: HashMap::new(),
            upload_count: 0,
            woken: HashSet::new(),
            wake_at: None,
        }
    }

    /// Runs until `stop`. Work in flight is abandoned, which is safe because nothing takes effect
    /// until it is committed.
    pub async fn run(mut self, mut stop: watch::Receiver<bool>) {
        tokio::select! {
            () = async { drop(stop.wait_for(|stop| *stop).await) } => {}
            () = self.work() => {}
        }
    }

    /// Polls all partitions on every tick, and a partition soon after one of its jobs completes.
    async fn work(&mut self) {
        self.refresh_image();
        if self.parts.tier.is_probed() {
            // Take ownership of the objects before the first poll, because no upload can start
            // without it. If this fails, a later tick retries.
            let result = tokio::time::timeout(TIER_PROBE_TIMEOUT, self.take_over()).await;
            if let Ok(Err(error)) = result {
                tracing::warn!(%error, "cannot take ownership of the tier; will retry");
            }
        }
        let interval = self.parts.tier.settings.commit_interval.min(TIER_TICK_MAX);
        let mut tick = tokio::time::interval(interval);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            let wake_at = self.wake_at;
            let wake = async move {
                match wake_at {
                    Some(at) => tokio::time::sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                _ = tick.tick() => self.tick().await,
                () = wake => {
                    let image = self.refresh_image();
                    self.poll_partitions(&image, true).await;
                }
                Some(completion) = self.running_jobs.join_next() => match completion {
                    Ok(completion) => self.on_completion(completion),
                    Err(error) => self.reset(&error.to_string()),
                },
            }
        }
    }

    /// Returns the current metadata image, and refreshes the leadership and membership.
    fn refresh_image(&mut self) -> Arc<Image> {
        self.leadership = self.parts.metadata.leadership();
        let image = self.parts.metadata.image();
        let members = members(&image, self.leadership.confirmed_at_ms);
        self.parts.tier.fence.update_members(members);
        image
    }

    /// Returns whether the quorum has recently confirmed that this broker's metadata is current,
    /// and thus that it still leads the partitions that the metadata says it leads.
    fn is_confirmed(&self, now_ms: u64) -> bool {
        now_ms.saturating_sub(self.leadership.confirmed_at_ms) <= CONFIRMED_AGE_MS_MAX
    }

    async fn tick(&mut self) {
        self.commit();
        let image = self.refresh_image();
        let (state, broker) = (&self.parts.tier.state, self.parts.broker);
        self.partitions.retain(|key, partition_state| {
            let partition = image.partition(*key);
            let is_led =
                partition.is_some_and(|partition| partition_state.is_led_by(partition, broker));
            if !is_led {
                state.set_blocked(*key, None);
            }
            is_led
        });
        self.poll_partitions(&image, false).await;
        self.run_maintenance(&image);
        self.publish_status();
    }

    /// Plans jobs for all partitions that may have work, or with `only_woken` for the woken ones.
    async fn poll_partitions(&mut self, image: &Image, only_woken: bool) {
        self.wake_at = None;
        let keys = std::mem::take(&mut self.woken);
        // Start no job if another process owns the objects, because the result could never be
        // committed. Likewise if the quorum has not recently confirmed this broker's leadership,
        // because the result could not be committed soon.
        let now_ms = self.parts.clock.now().monotonic_ms;
        if self.parts.tier.state.has_lost_ownership() || !self.is_confirmed(now_ms) {
            return;
        }
        let handles = if only_woken {
            keys.iter()
                .filter_map(|key| self.parts.registry.get(*key))
                .collect()
        } else {
            self.parts.registry.handles()
        };
        let due = self.due_partitions(image, handles);
        for chunk in due.chunks(TIER_CONCURRENT_VIEWS_MAX) {
            let views = chunk.iter().map(|handle| handle.tier_view());
            let views = futures::future::join_all(views).await;
            for (handle, view) in chunk.iter().zip(views) {
                if let Some(view) = view {
                    self.plan(image, handle, view);
                }
            }
        }
    }

    /// Returns a bounded number of partitions that may have work. Cheap for idle partitions.
    fn due_partitions(
        &mut self,
        image: &Image,
        mut handles: Vec<Arc<PartitionHandle>>,
    ) -> Vec<Arc<PartitionHandle>> {
        let now = self.parts.clock.now();
        // Start at a random partition, so that the limit per tick does not always skip the same
        // partitions.
        let first = rand::rng().random_range(0..handles.len().max(1));
        handles.rotate_left(first);
        let mut due = Vec::new();
        for handle in handles {
            if due.len() >= TIER_PARTITIONS_PER_TICK_MAX {
                break;
            }
            let key = handle.key;
            let Some(published) = handle.published() else {
                continue;
            };
            let Some(epoch) = published.serving_epoch else {
                continue;
            };
            let topic = image.topic_by_id(TopicId(key.topic));
            let Some((topic, partition)) =
                topic.and_then(|topic| Some((topic, topic.partitions.get(key.index as usize)?)))
            else {
                continue;
            };
            // Skip the partition if the shard has not yet applied a new leadership, or another
            // broker now leads it.
            if (partition.leader, partition.leader_epoch) != (Some(self.parts.broker), epoch) {
                continue;
            }
            let current_head = partition.tier.map(head_from_metadata);
            let partition_state = self.partitions.get(&key);
            if partition_state
                .is_none_or(|partition_state| partition_state.partition.leader_epoch() != epoch)
            {
                let policy = self.policy(image, topic);
                let jitter_ms = rand::rng().random_range(0..=policy.gc_interval_ms / 4);
                let partition = Partition::new(key, epoch, current_head, now, &policy, jitter_ms);
                self.partitions
                    .insert(key, PartitionState::new(partition, topic.revision));
            }
            let Some(partition_state) = self.partitions.get_mut(&key) else {
                continue;
            };
            if partition_state.is_due(&published, current_head, topic.revision, now.monotonic_ms) {
                // Add jitter, so that partitions created together do not stay synchronized.
                let interval_ms = TIER_POLL_INTERVAL.as_millis() as u64;
                let jitter_ms = rand::rng().random_range(0..=interval_ms / 4);
                partition_state.poll_at_ms = now.monotonic_ms + interval_ms - jitter_ms;
                partition_state.revision = topic.revision;
                // During a backoff, planning starts no jobs and only updates the backlog. Keep the
                // partition dirty, so that it is planned again as soon as the backoff ends.
                partition_state.is_dirty = partition_state.is_backing_off(now.monotonic_ms);
                due.push(handle);
            }
        }
        due
    }

    fn policy(&self, image: &Image, topic: &Topic) -> Policy {
        let effective = image.effective_config(topic, &self.parts.defaults);
        let (ms, bytes) = effective.retention_limits();
        let settings = &self.parts.tier.settings;
        let mut clusters = vec![self.parts.tier.tier.cluster()];
        if let Some(from) = image.restored_from().filter(|from| from.adopted) {
            clusters.push(from.cluster.0);
        }
        Policy {
            tiering: effective.tiering,
            retention: Retention { ms, bytes },
            wall_clock_suspect: self.parts.clock.is_suspect(),
            retain_interval_ms: self.parts.retention_check_interval_ms,
            grace_ms: settings.gc_grace.as_millis() as u64,
            gc_interval_ms: settings.gc_interval.as_millis() as u64,
            clusters,
        }
    }

    fn plan(&mut self, image: &Image, handle: &Arc<PartitionHandle>, view: TierView) {
        let key = handle.key;
        let Some(topic) = image.topic_by_id(TopicId(key.topic)) else {
            return;
        };
        let Some(partition) = topic.partitions.get(key.index as usize) else {
            return;
        };
        let mut policy = self.policy(image, topic);
        policy.tiering &= !self.parts.tier.is_private || partition.replicas.len() == 1;
        let Some(partition_state) = self.partitions.get_mut(&key) else {
            return;
        };
        let log = log_state(&view);
        let current_head = partition.tier.map(head_from_metadata);
        partition_state.backlog = backlog(&log, current_head, policy.tiering);
        partition_state.tiering = policy.tiering;
        // If many uploads are already waiting, defer this one instead of queueing it in memory.
        policy.tiering &= self.upload_count < TIER_UPLOADS_WAITING_MAX;
        let now = self.parts.clock.now();
        let new_uuid = &mut Uuid::new_v4;
        let confirmed_ms = self.leadership.confirmed_at_ms;
        let actions = partition_state.partition.plan(
            current_head,
            confirmed_ms,
            &log,
            &policy,
            now,
            new_uuid,
        );
        let reason = partition_state.partition.last_error();
        self.parts.tier.state.set_blocked(key, reason);
        for action in actions {
            self.start(action, handle, &view);
        }
    }

    /// Schedules a partition to be polled soon.
    fn wake(&mut self, key: PartitionKey) {
        if let Some(partition_state) = self.partitions.get_mut(&key) {
            partition_state.is_dirty = true;
            self.woken.insert(key);
            self.wake_at
                .get_or_insert_with(|| Instant::now() + TIER_WAKE_DELAY);
        }
    }

    /// Resets the driver after a task panicked, because anything waiting for its result would wait
    /// forever. This is safe: the durable state is in the metadata and the logs, and garbage
    /// collection waits for the full grace period again.
    fn reset(&mut self, error: &str) {
        tracing::error!(error, "a tier task has failed; restarting it");
        self.running_jobs.abort_all();
        self.running_jobs = JoinSet::new();
        self.partitions.clear();
        self.proposals.clear();
        self.writes_in_flight.clear();
        self.upload_count = 0;
        self.is_committing = false;
        self.is_probing = false;
        self.topic_deletions = TopicDeletions::default();
        self.snapshots = Snapshots::default();
        self.superseded = SupersededObjects::default();
        self.is_checking_holds = false;
    }

    fn publish_status(&self) {
        let mut backlog = (0, 0, None::<i64>);
        for partition_state in self.partitions.values() {
            let (bytes, segments, since_ms) = partition_state.backlog;
            backlog.0 += bytes;
            backlog.1 += segments;
            backlog.2 = backlog.2.into_iter().chain(since_ms).min();
        }
        self.parts
            .tier
            .state
            .set_backlog(backlog.0, backlog.1, backlog.2);
        let garbage = self
            .partitions
            .values()
            .map(|partition_state| partition_state.garbage_objects)
            .sum();
        let uploading = self
            .partitions
            .iter()
            .map(|(&key, partition_state)| (key, partition_state.partition.pending_upload_count()))
            .filter(|(_, segments)| *segments > 0)
            .collect();
        self.parts.tier.state.set_pending(garbage, uploading);
        let metrics = &self.parts.metrics;
        metrics.tier_backlog_bytes.set(backlog.0 as i64);
        metrics.tier_backlog_segments.set(backlog.1 as i64);
        let wall_ms = self.parts.clock.now().wall_ms;
        let age_ms = backlog.2.map_or(0, |ms| wall_ms.saturating_sub(ms).max(0));
        metrics.tier_backlog_age_seconds.set(age_ms / 1_000);
        let is_failing = self.parts.tier.state.is_failing();
        metrics.tier_unreachable.set(i64::from(is_failing));
        let (chunks, meta) = self.parts.tier.tier.cached_bytes();
        metrics.tier_cache_bytes.set((chunks + meta) as i64);
    }
}
