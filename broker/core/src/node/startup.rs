//! Opens a data directory: decides whether to form or join a cluster, then opens the metadata and
//! the state that all logs share.
//!
//! The order of a start is: [`Admission::decide`], `Identity::bind_cluster`, [`open_metadata`],
//! the registration, [`open_logs`], `Reconciler::start`, `Identity::confirm_registration`.

use std::sync::Arc;

use headwater_log::{
    Disk, DiskGuard, FileCache, GuardLimits, Journal, JournalLimits, JournalReport, LogEnv,
    LogError, MarkStore, TopicDisposition, Trash,
};

use super::storage::Storage;
use crate::ids::{BrokerId, ClusterId, IncarnationId, TopicId};
use crate::metadata::{
    Command, FormCluster, Format, Identity, Image, LocalBackend, MetadataError, Rejected,
};
use crate::node::Backend;
use crate::quorum::Quorum;

/// The way in which a data directory gets its cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// The directory already belongs to this cluster.
    Resume(ClusterId),
    /// Register through one of the configured brokers.
    Join,
    /// Form a new cluster.
    Form,
    /// Wait for the operator's request.
    Wait {
        /// False after an unfinished join. The directory then has the id of an existing cluster,
        /// and forming would create a second cluster with that id.
        may_form: bool,
    },
}

impl Admission {
    /// `join` and `form` say whether the broker is configured with brokers to join, and to form a
    /// cluster.
    pub fn decide(disk: &dyn Disk, identity: &Identity, join: bool, form: bool) -> Admission {
        if join && identity.broker().is_none() {
            return Admission::Join;
        }
        match identity.cluster() {
            Some(_) if has_unfinished_join(disk, identity) => Admission::Wait { may_form: false },
            Some(cluster) => Admission::Resume(cluster),
            None if form => Admission::Form,
            None => Admission::Wait { may_form: true },
        }
    }
}

/// Whether an earlier process exited after a cluster admitted it, but before it stored its broker
/// id. An interrupted attempt to form a cluster does not match: it creates local metadata before it
/// records its first incarnation.
fn has_unfinished_join(disk: &dyn Disk, identity: &Identity) -> bool {
    identity.broker().is_none()
        && !identity.incarnations().is_empty()
        && Format::detect(disk).is_none_or(|format| format == Format::Quorum)
}

/// A reason why a broker cannot start from its data directory.
#[derive(Debug, thiserror::Error)]
pub enum StartupError {
    #[error(transparent)]
    Metadata(#[from] MetadataError),
    #[error("the metadata is missing; restore the `metadata` directory")]
    MetadataMissing,
    #[error(
        "the identity file names cluster {identity}, but the metadata names {metadata}: the data \
         directory was assembled from two different ones; restore the one that belongs here"
    )]
    ClusterMismatch {
        identity: ClusterId,
        metadata: ClusterId,
    },
    #[error("{}", Rejected::BrokerRetired { broker: *.0 })]
    Retired(BrokerId),
}

/// The metadata of a starting broker.
pub struct OpenedMetadata {
    pub backend: Backend,
    /// Descriptions of the quorum's files that were damaged and set aside.
    pub damage: Vec<String>,
}

/// Opens the metadata, locally or as a quorum member, and records `incarnation`. `joined` is the id
/// that a cluster has just assigned to this broker.
pub fn open_metadata(
    disk: &Arc<dyn Disk>,
    identity: &mut Identity,
    (cluster, joined): (ClusterId, Option<BrokerId>),
    incarnation: IncarnationId,
    wall_ms: i64,
) -> Result<OpenedMetadata, StartupError> {
    let format = Format::detect(&**disk);
    // The format cannot be detected if the header of the metadata log is damaged. A broker id
    // together with quorum files still shows that this broker was a quorum member.
    let was_member = format.is_none() && identity.broker().is_some() && Quorum::has_files(&**disk)?;
    let is_member = joined.is_some() || was_member || format == Some(Format::Quorum);
    let Some(own_id) = joined.or(identity.broker()).filter(|_| is_member) else {
        let mut local = LocalBackend::open(disk.clone())?;
        form_cluster(identity, &mut local, cluster)?;
        identity.begin_incarnation(incarnation, wall_ms)?;
        return Ok(OpenedMetadata {
            backend: Backend::Local(Box::new(local)),
            damage: Vec::new(),
        });
    };
    let (quorum, damage) = if format.is_some() || was_member {
        Quorum::open_or_rejoin(disk.clone(), own_id, incarnation)?
    } else {
        (Quorum::join(disk.clone(), own_id)?, Vec::new())
    };
    if joined.is_some() {
        identity.record_broker_id(own_id)?;
    }
    if let Some(broker) = quorum.image().retired_broker_id(identity.storage()) {
        return Err(StartupError::Retired(broker));
    }
    identity.begin_incarnation(incarnation, wall_ms)?;
    Ok(OpenedMetadata {
        backend: Backend::Quorum(Box::new(quorum)),
        damage,
    })
}

/// Ensures that the identity file and the local metadata name the same cluster, forming it in the
/// metadata if necessary. Both writes are durable and idempotent, so after a crash between them the
/// next start completes the second.
fn form_cluster(
    identity: &Identity,
    backend: &mut LocalBackend,
    cluster: ClusterId,
) -> Result<(), StartupError> {
    if identity.broker().is_some() && backend.report().newly_created {
        return Err(StartupError::MetadataMissing);
    }
    match backend.image().cluster() {
        Some(formed) if formed.id == cluster => Ok(()),
        Some(formed) => Err(StartupError::ClusterMismatch {
            identity: cluster,
            metadata: formed.id,
        }),
        None => {
            backend.propose(Command::FormCluster(FormCluster {
                cluster,
                first_storage: identity.storage(),
            }))?;
            Ok(())
        }
    }
}

/// The sizes of the state that all logs share.
#[derive(Clone, Copy)]
pub struct StorageConfig {
    pub shard_count: usize,
    pub open_files_max: usize,
    pub journal: JournalLimits,
    /// Must be random, see `Journal::open`.
    pub journal_salt: u64,
    pub guard: GuardLimits,
}

/// The state that all logs share.
pub struct OpenedLogs {
    pub storage: Arc<Storage>,
    pub trash: Trash,
    pub journal_report: JournalReport,
}

/// Replays the journals and sorts the topic directories by `image`, which must contain the
/// registration of this start. If the disk is full, releases the guard's reserve and tries again.
pub fn open_logs(
    disk: &Arc<dyn Disk>,
    config: StorageConfig,
    mut guard: DiskGuard,
    image: &Image,
    own_id: BrokerId,
) -> Result<OpenedLogs, LogError> {
    let shards = config.shard_count;
    let marks = Arc::new(MarkStore::open(disk.clone(), shards)?);
    let (limits, salt) = (config.journal, config.journal_salt);
    let open_journal = || Journal::open(disk.clone(), &marks, shards, limits, salt);
    let (journal, journal_report) = match open_journal() {
        Err(error) if error.is_full() => {
            guard.release_reserve()?;
            open_journal()?
        }
        opened => opened?,
    };
    let env = LogEnv {
        disk: disk.clone(),
        marks,
        journal: Arc::new(journal),
        files: Arc::new(FileCache::new(config.open_files_max)),
    };
    let storage = Storage::new(env.clone(), guard, config.guard);
    storage.check_space()?;
    let disposition = |topic| match TopicId(topic) {
        topic if image.topic_by_id(topic).is_some() => TopicDisposition::Keep,
        topic if image.deleted_topics().any(|(id, _)| id == topic) => TopicDisposition::Delete,
        _ => TopicDisposition::Unknown,
    };
    let (mut trash, _) = Trash::open(env, disposition)?;
    let unconfirmed = image
        .deleted_topics()
        .filter(|(_, marker)| marker.pending_brokers.contains(&own_id));
    trash.await_confirmation(unconfirmed.map(|(id, _)| id.0));
    Ok(OpenedLogs {
        storage,
        trash,
        journal_report,
    })
}
