//! Establishes the data directory's cluster and this broker's id in it.

use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, bail};
use headwater_core::ids::{BrokerId, ClusterId, IncarnationId};
use headwater_core::metadata::{
    Command, FormCluster, Format, Identity, Image, LocalBackend, MetadataReport, RegisterBroker,
    Rejected, TypedCommand,
};
use headwater_core::quorum::Quorum;
use headwater_log::Disk;
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::join::discover_peers;
use super::registration::{ClusterMembership, RetiredError, registration};
use crate::config::Settings;
use crate::metadata::{InitialBackend, MetadataHandle, PendingReconciler, QuorumJoinConfig};
use crate::peer::{Peers, quorum_transport};
use crate::runtime::clock::{Clock, wall_ms};
use crate::runtime::error::BrokerError;
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::net::{INTERNAL_LISTENER, Listeners};
use crate::storage::session::Session;

/// This broker's addresses and its connections to other brokers.
pub(super) struct Network {
    /// This broker's addresses.
    pub(super) listeners: Listeners,
    /// Connections to other brokers; `None` without an internal listener.
    pub(super) peers: Option<Arc<Peers>>,
    /// Set as soon as the quorum service can respond to other brokers.
    pub(super) metadata: watch::Sender<Option<MetadataHandle>>,
}

impl Network {
    /// Returns what a broker needs to be part of a quorum, or `None` without an internal listener.
    pub(super) fn membership(
        &self,
        registration: &RegisterBroker,
        disk: &Arc<dyn Disk>,
    ) -> Option<QuorumJoinConfig> {
        Some(QuorumJoinConfig {
            registration: registration.clone(),
            start_transport: quorum_transport::transport_factory(
                self.peers.clone()?,
                self.listeners.get(INTERNAL_LISTENER)?.clone(),
            ),
            disk: disk.clone(),
        })
    }
}

/// The metadata while the data directory is being opened.
pub(super) enum Metadata {
    /// The local backend of a single broker.
    Local(LocalBackend),
    /// An already running quorum member. The last field is set if the other brokers report that
    /// this one is retired.
    Quorum(
        MetadataHandle,
        PendingReconciler,
        Arc<OnceLock<RetiredError>>,
    ),
}

impl Metadata {
    pub(super) fn image(&self) -> Arc<Image> {
        match self {
            Metadata::Local(local_backend) => local_backend.image().clone(),
            Metadata::Quorum(metadata, ..) => metadata.image(),
        }
    }

    /// Returns the report from opening the metadata.
    pub(super) fn report(&self) -> MetadataReport {
        match self {
            Metadata::Local(local_backend) => *local_backend.report(),
            Metadata::Quorum(..) => MetadataReport::default(),
        }
    }

    /// Proposes an idempotent command and blocks until it is decided, retrying for as long as there
    /// is no quorum.
    pub(super) fn propose<C: TypedCommand + Clone>(
        &mut self,
        command: C,
    ) -> anyhow::Result<C::Response> {
        let (metadata, retired) = match self {
            Metadata::Local(local_backend) => return Ok(local_backend.propose(command)?),
            Metadata::Quorum(metadata, _, retired) => (metadata, retired),
        };
        loop {
            match Handle::current().block_on(metadata.propose(command.clone())) {
                Err(error @ (BrokerError::NoQuorum | BrokerError::CommandOutcomeUnknown)) => {
                    if let Some(retired) = retired.get() {
                        return Err(retired.clone().into());
                    }
                    tracing::info!(reason = %error, "waiting for the other brokers");
                }
                // The cluster has removed this broker. It still receives this response: a removed
                // voter starts an election after a restart, which is how the leader finds it and
                // can reject its registration.
                Err(BrokerError::Metadata(rejected @ Rejected::BrokerRetired { .. })) => {
                    return Err(RetiredError(rejected.to_string()).into());
                }
                decided => return Ok(decided?),
            }
        }
    }
}

/// Opens the metadata, locally or as a quorum member, and returns it with the registration for this
/// start.
pub(super) fn open(
    settings: &Arc<Settings>,
    identity: &mut Identity,
    cluster_membership: ClusterMembership,
    network: &Network,
    disk: &Arc<dyn Disk>,
    (clock, session, findings): (&Clock, &Session, &Findings),
    incarnation: IncarnationId,
) -> anyhow::Result<(Metadata, RegisterBroker)> {
    let format = Format::detect(&**disk);
    // The format cannot be detected if the header of the metadata log is damaged. A broker id
    // together with quorum files still shows that this broker was a quorum member.
    let was_member = format.is_none() && identity.broker().is_some() && Quorum::has_files(&**disk)?;
    let is_member =
        cluster_membership.joined.is_some() || was_member || format == Some(Format::Quorum);
    let own_id = cluster_membership.joined.or(identity.broker());
    let Some(own_id) = own_id.filter(|_| is_member) else {
        let mut local_backend = LocalBackend::open(disk.clone())?;
        ensure_cluster_formed(
            settings,
            identity,
            &mut local_backend,
            cluster_membership.cluster,
        )?;
        identity.begin_incarnation(incarnation, wall_ms())?;
        let registration = registration(settings, identity, &network.listeners);
        return Ok((Metadata::Local(local_backend), registration));
    };
    let (quorum, damage) = if format.is_some() || was_member {
        Quorum::open_or_rejoin(disk.clone(), own_id, incarnation)?
    } else {
        (Quorum::join(disk.clone(), own_id)?, Vec::new())
    };
    for damage in damage {
        let message = format!(
            "{damage}; the file was set aside, and the broker serves once it has the quorum's metadata"
        );
        let name = &settings.node_name;
        findings.add(Finding::new(FindingReason::MetadataDamaged, name, message));
    }
    if cluster_membership.joined.is_some() {
        identity.record_broker_id(own_id)?;
    }
    if let Some(broker) = quorum.image().retired_broker_id(identity.storage()) {
        return Err(RetiredError(Rejected::BrokerRetired { broker }.to_string()).into());
    }
    identity.begin_incarnation(incarnation, wall_ms())?;
    let registration = registration(settings, identity, &network.listeners);
    let membership = network.membership(&registration, disk);
    let (membership, peers) = membership.zip(network.peers.clone()).context(
        "the data directory belongs to a cluster of several brokers: set internal.secret_file",
    )?;
    let (metadata, reconciler_starter) = MetadataHandle::start(
        InitialBackend::Quorum(Box::new(quorum)),
        Some(membership),
        own_id,
        clock.clone(),
        session.clone(),
    )?;
    network.metadata.send_replace(Some(metadata.clone()));
    let retired = Arc::default();
    let discovery = discover_peers(
        settings.clone(),
        peers,
        metadata.clone(),
        registration.clone(),
        Arc::clone(&retired),
    );
    metadata.spawn_until_stopped(discovery);
    Ok((
        Metadata::Quorum(metadata, reconciler_starter, retired),
        registration,
    ))
}

/// Ensures that the identity file and the local metadata name the same cluster, forming it in the
/// metadata if necessary. Both writes are durable and idempotent, so after a crash between them the
/// next start completes the second.
pub(super) fn ensure_cluster_formed(
    settings: &Settings,
    identity: &Identity,
    backend: &mut LocalBackend,
    cluster: ClusterId,
) -> anyhow::Result<()> {
    if identity.broker().is_some() && backend.report().newly_created {
        bail!(
            "the metadata of the data directory {} is missing; restore its `metadata` directory",
            settings.data_dir.display()
        );
    }
    if backend.image().cluster().is_none() {
        let first_storage = identity.storage();
        backend.propose(Command::FormCluster(FormCluster {
            cluster,
            first_storage,
        }))?;
    }
    match backend.image().cluster() {
        Some(formed) if formed.id == cluster => Ok(()),
        other => bail!(
            "the identity file names cluster {cluster}, but the metadata names {}: the data \
             directory was assembled from two different ones; restore the one that belongs here",
            other.map_or_else(String::new, |other| other.id.to_string())
        ),
    }
}

/// Registers this start of the broker. A restarted process does not keep the leadership of the
/// previous one, so every partition gets a new leader epoch.
pub(super) fn register(
    settings: &Settings,
    identity: &mut Identity,
    metadata: &mut Metadata,
    incarnation: IncarnationId,
    registration: RegisterBroker,
    findings: &Findings,
) -> anyhow::Result<BrokerId> {
    let registered = metadata.propose(registration)?;
    if registered.rolled_back {
        findings.add(Finding::new(
            FindingReason::StorageRolledBack,
            settings.data_dir.display().to_string(),
            "the data directory is an old copy of itself; records acknowledged after the copy was \
             made are missing",
        ).for_cluster(&metadata.image(), registered.broker, "the data directory is an old copy of itself"));
    }
    identity.prune_incarnations(incarnation)?;
    Ok(registered.broker)
}
