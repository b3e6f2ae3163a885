//! Establishes the data directory's cluster and this broker's id in it.

use std::sync::{Arc, OnceLock};

use anyhow::Context as _;
use headwater_core::ids::{IncarnationId, Peer};
use headwater_core::metadata::{
    Identity, Image, LocalBackend, MetadataReport, RegisterBroker, Rejected, TypedCommand,
};
use headwater_core::node::{
    Backend, QuorumBootstrap, Session, StartupError, claim_registration, open_metadata,
};
use headwater_log::Disk;
use tokio::runtime::Handle;
use tokio::sync::watch;

use super::join::discover_peers;
use super::registration::{ClusterMembership, RetiredError, registration};
use crate::config::Settings;
use crate::metadata::{MetadataHandle, PendingReconciler, QuorumJoinConfig};
use crate::peer::{Peers, quorum_transport};
use crate::runtime::clock::Clock;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::limits::QUORUM_RECONNECT_BACKOFF;
use crate::runtime::log_limit::LogLimit;
use crate::runtime::net::{INTERNAL_LISTENER, Listeners};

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
            bootstrap: QuorumBootstrap {
                registration: registration.clone(),
                disk: disk.clone(),
            },
            start_transport: quorum_transport::transport_factory(
                self.peers.clone()?,
                self.listeners.get(INTERNAL_LISTENER)?.clone(),
            ),
        })
    }
}

/// The metadata while the data directory is being opened.
pub(super) enum Metadata {
    /// The local backend of a single broker.
    Local(Box<LocalBackend>),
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
        let waiting = LogLimit::default();
        loop {
            match Handle::current().block_on(metadata.propose(command.clone())) {
                // A restored volume finds its name taken until its successor is replaced in turn.
                Err(
                    error @ (BrokerError::NoQuorum
                    | BrokerError::CommandOutcomeUnknown
                    | BrokerError::Metadata(Rejected::NodeNameTaken { .. })),
                ) => {
                    if let Some(retired) = retired.get() {
                        return Err(retired.clone().into());
                    }
                    if waiting.is_due() {
                        tracing::info!(reason = %error, "waiting for the other brokers");
                    }
                    // The proposal fails at once if the leader rejects this broker's calls.
                    std::thread::sleep(QUORUM_RECONNECT_BACKOFF);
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
    let cluster = (cluster_membership.cluster, cluster_membership.joined);
    let wall_ms = clock.trusted_wall_ms();
    let opened = match open_metadata(disk, identity, cluster, incarnation, wall_ms) {
        Err(error @ StartupError::Retired(_)) => return Err(RetiredError(error.to_string()).into()),
        opened => opened?,
    };
    let registration = registration(settings, identity, &network.listeners);
    let backend = match opened.backend {
        Backend::Local(local) => return Ok((Metadata::Local(local), registration)),
        quorum @ Backend::Quorum(_) => quorum,
    };
    let own_id = identity.broker().context("the broker has no id")?;
    for damage in opened.damage {
        let message = format!(
            "{damage}; the file was set aside, and the broker serves once it has the quorum's metadata"
        );
        let name = &settings.node_name;
        findings.add(Finding::new(FindingReason::MetadataDamaged, name, message));
    }
    let membership = network.membership(&registration, disk);
    let (membership, peers) = membership.zip(network.peers.clone()).context(
        "the data directory belongs to a cluster of several brokers: set internal.secret_file",
    )?;
    let (metadata, reconciler_starter) = MetadataHandle::start(
        backend,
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

/// Registers this start of the broker. A restarted process does not keep the leadership of the
/// previous one, so every partition gets a new leader epoch.
pub(super) fn register(
    settings: &Settings,
    identity: &mut Identity,
    metadata: &mut Metadata,
    incarnation: IncarnationId,
    registration: RegisterBroker,
    findings: &Findings,
) -> anyhow::Result<Peer> {
    let (registered, is_claimed) = match metadata.propose(registration.clone()) {
        Ok(registered) => (registered, false),
        Err(error) => match claim_registration(&metadata.image(), &registration) {
            Some(claim) => (metadata.propose(claim)?, true),
            None => return Err(error),
        },
    };
    if registered.rolled_back || is_claimed {
        findings.add(Finding::new(
            FindingReason::StorageRolledBack,
            settings.data_dir.display().to_string(),
            "the data directory is an old copy of itself; records acknowledged after the copy was \
             made are missing",
        ).for_cluster(&metadata.image(), registered.broker, "the data directory is an old copy of itself"));
    }
    identity.prune_incarnations(incarnation)?;
    Ok(Peer {
        broker: registered.broker,
        epoch: registered.epoch,
    })
}
