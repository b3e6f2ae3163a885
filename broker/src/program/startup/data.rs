//! Opens a data directory and everything that depends on it.

#[cfg(test)]
mod tests;

use std::io;
use std::sync::Arc;
use std::time::Instant;

use anyhow::Context as _;
use headwater_core::compaction::CompactionBudget;
use headwater_core::ids::{IncarnationId, Peer};
use headwater_core::limits::RESERVED_OFFSETS_MIN;
use headwater_core::metadata::{Command, Identity, TIER_LEVEL};
use headwater_core::node::{
    Backend, OpenedLogs, Reconciler, ReconcilerConfig, Session, StorageConfig, TierPlacement,
    open_logs,
};
use headwater_core::security::TenantCache;
use headwater_log::{
    Disk, DiskGuard, JournalLimits, JournalReport, ProducerMemory, is_full, quarantined,
};
use uuid::Uuid;

use super::directory::LockedDirectory;
use super::form::{Metadata, Network};
use super::registration::ClusterMembership;
use super::{defaults, findings, form};
use crate::config::Settings;
use crate::facade::BrokerIdentity;
use crate::metadata::{MetadataHandle, Replicas};
use crate::peer::ImageSource;
use crate::runtime::clock::Clock;
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::limits::{
    INDEX_INTERVAL_BYTES, JOURNAL_BLOCK_BYTES_MIN, JOURNAL_DISK_DIVISOR, JOURNAL_FILES_MAX,
    JOURNAL_FILES_MIN,
};
use crate::runtime::metrics::Metrics;
use crate::runtime::priority::Priority;
use crate::storage::calls::CallQueue;
use crate::storage::data_dir::Storage;
use crate::storage::partition::registry::Registry;
use crate::storage::partition::shard;
use crate::storage::partition::syncer::ShardEnv;
use crate::storage::replication::{FetchQueues, SharedProposals};

/// The components of an opened data directory.
pub(super) struct OpenData {
    pub(super) identity: Identity,
    pub(super) ids: BrokerIdentity,
    pub(super) registration: Peer,
    pub(super) clock: Clock,
    pub(super) priority: Arc<Priority>,
    pub(super) session: Session,
    pub(super) storage: Arc<Storage>,
    pub(super) registry: Arc<Registry>,
    pub(super) metadata: MetadataHandle,
    pub(super) replication: ReplicationQueues,
    pub(super) findings: Findings,
    pub(super) disk: Arc<dyn Disk>,
    /// See [`LockedDirectory::lock`].
    pub(super) lock: Arc<dyn Disk>,
    pub(super) producer_memory: Arc<ProducerMemory>,
    pub(super) tenants: TenantCache,
    pub(super) compaction_budget: CompactionBudget,
}

impl OpenData {
    pub(super) fn image_source(&self) -> ImageSource {
        let metadata = self.metadata.clone();
        Arc::new(move || metadata.image())
    }
}

/// Queues for the requests that local replicas make: fetches from their leaders, ISR changes for
/// the quorum, and calls for transactions.
#[derive(Default)]
pub(super) struct ReplicationQueues {
    pub(super) fetches: Arc<FetchQueues>,
    pub(super) proposals: Arc<SharedProposals>,
    pub(super) calls: Arc<CallQueue>,
}

fn journal_limits(settings: &Settings, disk_bytes: u64) -> JournalLimits {
    let shards = settings.storage.shard_count;
    let share = disk_bytes / JOURNAL_DISK_DIVISOR / shards as u64;
    JournalLimits {
        block_bytes: share.clamp(
            JOURNAL_BLOCK_BYTES_MIN,
            settings.storage.journal_block_bytes_max,
        ),
        // A running checkpoint can hold as many files again, and readers need some too.
        files_max: (settings.descriptors.files / 3 / shards)
            .clamp(JOURNAL_FILES_MIN, JOURNAL_FILES_MAX),
        ..JournalLimits::SMALL
    }
}

/// Logs the journal's replay. Returns a finding if frames were lost.
fn journal_finding(settings: &Settings, report: JournalReport) -> Option<Finding> {
    let JournalReport {
        frames_replayed: frames,
        bytes_replayed: bytes,
        frames_lost,
    } = report;
    if 0 < frames {
        tracing::info!(frames, bytes, "replayed the journal into the logs");
    }
    let message = format!(
        "{frames_lost} of {} frames of the journal cannot be read; acknowledged records that only \
         they held are lost",
        frames + frames_lost
    );
    let subject = settings.data_dir.display().to_string();
    (0 < frames_lost).then(|| Finding::new(FindingReason::JournalDamaged, subject, message))
}

/// Opens everything in a directory that belongs to a cluster.
pub(super) fn open(
    settings: &Arc<Settings>,
    metrics: &Metrics,
    directory: LockedDirectory,
    cluster_membership: ClusterMembership,
    network: Network,
    tier: Option<TierPlacement>,
) -> anyhow::Result<OpenData> {
    open_all(
        settings,
        metrics,
        directory,
        cluster_membership,
        network,
        tier,
    )
    .map_err(|error| {
        let mut causes = error.chain().filter_map(|cause| cause.downcast_ref());
        if causes.any(is_full) {
            error.context(format!(
                "the disk of the data directory {} is full, and startup must write to it: grow \
                 the volume, or remove unrelated files, and start again; nothing is lost",
                settings.data_dir.display()
            ))
        } else {
            error
        }
    })
}

fn open_all(
    settings: &Arc<Settings>,
    metrics: &Metrics,
    directory: LockedDirectory,
    cluster_membership: ClusterMembership,
    network: Network,
    tier: Option<TierPlacement>,
) -> anyhow::Result<OpenData> {
    let findings = Findings::default();
    let data_dir = settings.data_dir.display();
    let LockedDirectory {
        disk,
        lock,
        mut identity,
        ..
    } = directory;
    let file_systems = disk
        .file_systems()
        .with_context(|| format!("measuring the disk of {data_dir}"))?;
    // One set of limits applies to all disks, so it must fit the smallest.
    let sizes = file_systems.iter().map(|it| it.space.total_bytes);
    let disk_bytes = sizes.min().unwrap_or_default();
    let guard_limits = settings.disk_guard.limits(disk_bytes);
    let mut guard = DiskGuard::open(disk.clone(), guard_limits)?;
    guard.release_reserve_if_low()?;
    identity.check_journal()?;
    let last_run = identity.startup_state().clone();
    let clock = Clock::start(last_run.last_wall_ms);
    let session = Session::never_expiring();
    let incarnation = IncarnationId(Uuid::new_v4());
    let cluster_id = cluster_membership.cluster;
    let (mut metadata, registration) = form::open(
        settings,
        &mut identity,
        cluster_membership,
        &network,
        &disk,
        (&clock, &session, &findings),
        incarnation,
    )
    .with_context(|| format!("in the data directory {data_dir}"))?;
    let own_peer = form::register(
        settings,
        &mut identity,
        &mut metadata,
        incarnation,
        registration.clone(),
        &findings,
    )?;
    let broker_id = own_peer.broker;
    if tier.is_some() {
        // The tier needs a higher feature level than clusters of the first release have.
        let level = TIER_LEVEL;
        metadata.propose(Command::RaiseFeatureLevel { level })?;
    }
    defaults::set_if_single_broker(settings, &mut metadata)?;
    let image = metadata.image();
    // No replica may run before the clock is checked. A background task proposes the result.
    clock.observe(&image, broker_id);
    findings::add_findings(
        &findings,
        &last_run,
        &metadata.report(),
        &settings.node_name,
    );
    findings::add_loss_finding(&findings, &last_run, &image, settings);

    let config = StorageConfig {
        shard_count: settings.storage.shard_count,
        open_files_max: settings.storage.open_files_max,
        journal: journal_limits(settings, disk_bytes),
        journal_salt: rand::random(),
        guard: guard_limits,
    };
    let OpenedLogs {
        storage,
        trash,
        journal_report,
    } = open_logs(&disk, config, guard, &image, broker_id)?;
    let marks = storage.env().marks.clone();
    if marks.is_missing() {
        findings.add(Finding::new(
            FindingReason::SyncMarksMissing,
            data_dir.to_string(),
            "the `marks` directory was missing; every log is treated as synced to its end, and \
             lost records at the end cannot be detected",
        ));
    }
    if let Some(finding) = journal_finding(settings, journal_report) {
        findings.add(finding.for_cluster(
            &image,
            broker_id,
            "frames of the journal cannot be read",
        ));
    }
    for name in quarantined(&*disk)? {
        let remedy =
            format!("inspect quarantine/{name} in the data directory; the broker never deletes it");
        let message = "the quarantine has records that may exist nowhere else";
        let quarantined = Finding::new(FindingReason::Quarantined, name, message);
        findings.add(quarantined.with_remedy(remedy));
    }
    let replication = ReplicationQueues::default();
    let check_interval = settings.storage.retention_check_interval;
    let priority = Priority::new(metrics.background_wait_seconds.clone());
    let env = Arc::new(ShardEnv {
        priority: priority.clone(),
        storage: storage.clone(),
        metrics: metrics.clone(),
        clock: clock.clone(),
        sync_interval_min: settings.storage.sync_interval_min,
        retention_interval: settings
            .tier
            .as_ref()
            .map_or(check_interval, |it| it.check_interval(check_interval)),
        fetches: replication.fetches.clone(),
        proposals: replication.proposals.clone(),
        calls: replication.calls.clone(),
        session: session.clone(),
    });
    let shards = (0..settings.storage.shard_count)
        .map(|index| shard::start(index, env.clone()))
        .collect::<io::Result<Vec<_>>>()?;
    for mailbox in &shards {
        shard::notify_on_failure(&storage, mailbox.clone());
    }
    let registry = Arc::new(Registry::new(shards, marks));
    let producer_memory =
        ProducerMemory::new(settings.memory.partitions_bytes + settings.memory.producers_bytes);
    let tenants = TenantCache::new(&settings.default_namespace);
    let config = ReconcilerConfig {
        producer_memory: producer_memory.clone(),
        tenants: tenants.clone(),
        defaults: settings.topics.effective(),
        background_sync_ms: settings.storage.background_sync_interval.as_millis() as u64,
        tier,
        index_interval_bytes: INDEX_INTERVAL_BYTES,
        segment_bytes_divisor: 1,
        reserved_offsets_min: RESERVED_OFFSETS_MIN,
    };
    let mut reconciler = Reconciler::new(broker_id, config, trash);
    let mut replicas = Replicas {
        own_id: broker_id,
        registry: registry.clone(),
        findings: findings.clone(),
        metrics: metrics.clone(),
    };
    let started = Instant::now();
    reconciler.start(&mut replicas, &storage, image, last_run.clean_shutdown)?;
    replicas.update_gauges(&reconciler);
    // Confirming the incarnation clears the recorded state of the previous run, so it must come
    // after the recovery that depends on that state.
    identity.confirm_registration(incarnation, broker_id)?;
    let (partitions, elapsed_ms) = (registry.count(), started.elapsed().as_millis() as u64);
    tracing::info!(
        partitions,
        elapsed_ms,
        clean = last_run.clean_shutdown,
        "the log is open"
    );
    let (metadata, reconciler_starter) = match metadata {
        Metadata::Quorum(metadata, reconciler_starter, _) => (metadata, reconciler_starter),
        Metadata::Local(local_backend) => {
            let membership = network.membership(&registration, &disk);
            let initial = Backend::Local(local_backend);
            MetadataHandle::start(
                initial,
                membership,
                broker_id,
                clock.clone(),
                session.clone(),
            )?
        }
    };
    reconciler_starter.start(reconciler, replicas, storage.clone())?;
    network.metadata.send_replace(Some(metadata.clone()));
    let ids = BrokerIdentity {
        cluster_id,
        broker_id,
    };
    let bytes_per_second = settings.storage.compaction_bytes_per_second;
    let compaction_limits = settings.memory.compaction_limits(bytes_per_second);
    Ok(OpenData {
        priority,
        producer_memory,
        tenants,
        identity,
        ids,
        registration: own_peer,
        clock,
        session,
        storage,
        registry,
        metadata,
        replication,
        findings,
        disk,
        lock,
        compaction_budget: CompactionBudget::new(compaction_limits),
    })
}
