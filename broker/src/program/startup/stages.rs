//! The stages of startup, each of which produces the next: the listeners are bound, the data
//! directory is identified, it belongs to a cluster, its logs are open, and clients are served.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use headwater_broker_grpc as grpc;
use headwater_broker_grpc::internal::ServingHandles;
use headwater_core::ids::ClusterId;
use headwater_core::node::Admission;
use headwater_core::node::TierPlacement;
use headwater_proto::internal::v1::recovery_service_server::RecoveryServiceServer;
use prometheus_client::registry::Registry as MetricsRegistry;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tonic::service::Routes;
use uuid::Uuid;

use super::data;
use super::directory::{self, LockedDirectory};
use super::form::Network;
use super::join;
use super::listen::{listen, listen_optionally, listeners};
use super::managed_restore::Restorer;
use super::recovery_service::RecoveryServer;
use super::registration::{ClusterMembership, RetiredError};
use super::running::{Addresses, Process};
use super::serve::LogsOpen;
use crate::config::Settings;
use crate::metadata::MetadataHandle;
use crate::peer::Peers;
use crate::protocol::admin_http::{self, HttpState, MetricsGate};
use crate::runtime::lifecycle::{BootstrapRequest, BrokerStatus, LifecycleHandle, Phase};
use crate::runtime::limits::{DIRECTORY_POLL_INTERVAL, DIRECTORY_WAIT, HTTP_CONNECTION_TIMEOUT};
use crate::runtime::metrics::Metrics;
use crate::runtime::net::{INTERNAL_LISTENER, Listeners};
use crate::runtime::secret::Secret;
use crate::runtime::task::spawn;
use crate::runtime::tls::{Listener, Tls};
use crate::tier::BrokerTier;
use crate::tier::store::StoreMetrics;

/// State that is passed through all stages.
pub(super) struct StartupContext {
    pub(super) process: Process,
    pub(super) settings: Arc<Settings>,
    /// The client listener, which is served last.
    pub(super) client_listener: TcpListener,
    /// The Kafka listener, if enabled.
    pub(super) kafka_listener: Option<TcpListener>,
    pub(super) kafka_mapped_listener: Option<TcpListener>,
    pub(super) external_listener: Option<TcpListener>,
    pub(super) web_listener: Option<TcpListener>,
    #[cfg_attr(
        not(feature = "schemas"),
        expect(dead_code, reason = "this build rejects listen.registry")
    )]
    pub(super) registry_listener: Option<TcpListener>,
    pub(super) secret: Option<Arc<Secret>>,
    /// Lets `/metrics` check logins once the broker serves.
    pub(super) metrics_gate: Option<MetricsGate>,
    /// The advertised addresses.
    pub(super) advertised_addresses: Listeners,
    /// Connections to other brokers; `None` without an internal listener.
    pub(super) peers: Option<Arc<Peers>>,
    pub(super) tls: Option<Arc<Tls>>,
    pub(super) metrics: Metrics,
    store_metrics: StoreMetrics,
}

impl StartupContext {
    fn set_cluster(&self, cluster: Option<ClusterId>) {
        if let (Some(peers), Some(cluster)) = (&self.peers, cluster) {
            peers.set_cluster_id(cluster);
        }
    }
}

/// The startup stage in which all listeners are bound, and metrics and health are served.
pub(super) struct ListenersBound {
    base: StartupContext,
    internal: Option<(TcpListener, Arc<Secret>)>,
}

impl ListenersBound {
    pub(super) fn bind(settings: Settings) -> anyhow::Result<ListenersBound> {
        settings.descriptors.log();
        let (listener, client) = listen("client", settings.listen.client)?;
        let (http_listener, http) = listen("HTTP", settings.listen.http)?;
        let kafka = listen_optionally("Kafka", "listen.kafka", settings.listen.kafka)?;
        let kafka_mapped = settings.listen.kafka_mapped.as_ref();
        let kafka_mapped = kafka_mapped
            .map(|it| listen("mapped Kafka", it.address))
            .transpose()?;
        let web = listen_optionally("web", "listen.web", settings.listen.web)?;
        let schema_registry = settings.listen.registry;
        let schema_registry = schema_registry
            .map(|address| listen("schema registry", address))
            .transpose()?;
        let external = settings.listen.external.as_ref();
        let external = external
            .map(|it| listen("external", it.address))
            .transpose()?;
        let internal = match &settings.internal_secret_file {
            None => None,
            Some(path) => Some((
                listen("internal", settings.listen.internal)?,
                Arc::new(Secret::read(
                    path,
                    settings.internal_accepted_secrets_file.as_deref(),
                )?),
            )),
        };
        let mut registry = MetricsRegistry::default();
        let metrics = Metrics::register(&mut registry);
        let store_metrics = StoreMetrics::default();
        if settings.tier.is_some() {
            store_metrics.register(registry.sub_registry_with_prefix("headwater"));
        }
        let mut process = Process::new(Addresses {
            client,
            http,
            kafka: kafka.as_ref().map(|(_, address)| *address),
            external: external.as_ref().map(|(_, address)| *address),
            web: web.as_ref().map(|(_, address)| *address),
            registry: schema_registry.as_ref().map(|(_, address)| *address),
            internal: internal.as_ref().map(|((_, address), _)| *address),
        });
        let advertised_addresses = listeners(&settings, &process.addresses);
        let tls = settings.tls.clone().map(|tls| {
            let address = advertised_addresses.get(INTERNAL_LISTENER).cloned();
            Tls::load(tls, address, metrics.tls.clone()).map(Arc::new)
        });
        let tls = tls.transpose()?;
        if let Some(tls) = &tls {
            process.spawn_until_stop(tls.clone().watch());
        }
        let metrics_gate = settings
            .security
            .metrics_need_login
            .then(MetricsGate::default);
        let state = HttpState {
            registry: Arc::new(registry),
            readiness: process.readiness.subscribe(),
            metrics_gate: metrics_gate.clone(),
        };
        let http_server = admin_http::serve(
            http_listener,
            tls.as_ref().map(|it| it.offer(Listener::Http)),
            state,
            settings.descriptors.http,
            HTTP_CONNECTION_TIMEOUT,
            process.stopping(),
        );
        process.tasks.push(spawn(http_server));
        let base = StartupContext {
            advertised_addresses,
            peers: internal.as_ref().map(|(_, secret)| {
                Arc::new(Peers::new(
                    secret.clone(),
                    tls.clone(),
                    settings.memory.follower_windows_bytes(),
                ))
            }),
            tls,
            process,
            settings: Arc::new(settings),
            client_listener: listener,
            kafka_listener: kafka.map(|(listener, _)| listener),
            kafka_mapped_listener: kafka_mapped.map(|(listener, _)| listener),
            external_listener: external.map(|(listener, _)| listener),
            web_listener: web.map(|(listener, _)| listener),
            registry_listener: schema_registry.map(|(listener, _)| listener),
            secret: internal.as_ref().map(|(_, secret)| secret.clone()),
            metrics_gate,
            metrics,
            store_metrics,
        };
        let internal = internal.map(|((listener, _), secret)| (listener, secret));
        Ok(ListenersBound { base, internal })
    }

    /// Locks the data directory. An operator-managed broker waits if another process holds it:
    /// Kubernetes may start a pod while the process of its force-deleted predecessor is still
    /// exiting.
    pub(super) async fn lock_directory(
        self,
        restart: CancellationToken,
    ) -> anyhow::Result<DirectoryLocked> {
        let ListenersBound { mut base, internal } = self;
        let lock_timeout = match internal {
            Some(_) => DIRECTORY_WAIT,
            None => Duration::ZERO,
        };
        let deadline = Instant::now() + lock_timeout;
        let directory = loop {
            let settings = base.settings.clone();
            let identified =
                tokio::task::spawn_blocking(move || directory::lock_and_read_identity(&settings));
            match identified.await.context("opening the data directory")? {
                Err(error) if directory::is_in_use(&error) && Instant::now() < deadline => {
                    tracing::info!(%error, "waiting for the other broker to exit");
                    base.process.set_not_ready(format!("{error:#}"));
                    tokio::time::sleep(DIRECTORY_POLL_INTERVAL).await;
                }
                identified => break identified?,
            }
        };
        // A broker that has run with such an address may have working clients on its own machine.
        // It starts, and raises a finding.
        if let Some(unreachable) = base.settings.listen.unreachable_address()
            && directory.identity.cluster().is_none()
        {
            bail!("{unreachable}");
        }
        base.process.status.send_replace(BrokerStatus {
            phase: Phase::Opening,
            cluster: directory.identity.cluster(),
            broker: directory.identity.broker(),
        });
        base.set_cluster(directory.identity.cluster());
        let (admissions, admission_receiver) = mpsc::channel(1);
        let (restore_requests, restore_receiver) = mpsc::channel(1);
        let restorer = Restorer::new(restore_receiver);
        let lifecycle = LifecycleHandle {
            storage: directory.identity.storage(),
            disk_empty: directory.is_empty,
            status: base.process.status.subscribe(),
            bootstrap_requests: admissions,
            restore: restorer.state(),
        };
        let recovery = RecoveryServiceServer::new(RecoveryServer {
            settings: base.settings.clone(),
            lifecycle: lifecycle.clone(),
            restore_requests,
            restart,
            files: Arc::default(),
            lineage: tokio::sync::OnceCell::new(),
        });
        let (serving, serving_receiver) = watch::channel(None);
        let (metadata, metadata_receiver) = watch::channel(None);
        if let (Some((listener, secret)), Some(peers)) = (internal, base.peers.clone()) {
            base.process.internal = Some(spawn(grpc::internal::serve(
                listener,
                base.settings.clone(),
                secret,
                lifecycle,
                grpc::internal::InternalDeps {
                    peers,
                    tls: base.tls.clone(),
                    metadata: metadata_receiver,
                    serving: serving_receiver,
                    stopped_serving: base.process.stopped_serving.subscribe(),
                    recovery: Routes::new(recovery),
                },
                base.process.serving_stopped(),
            )));
        }
        Ok(DirectoryLocked {
            base,
            directory,
            admissions: admission_receiver,
            restorer,
            serving,
            metadata,
        })
    }
}

/// The startup stage in which the data directory is locked, its identity is read, and the internal
/// listener is serving.
pub(super) struct DirectoryLocked {
    base: StartupContext,
    directory: LockedDirectory,
    /// Receives requests to form or join a cluster.
    admissions: mpsc::Receiver<BootstrapRequest>,
    restorer: Restorer,
    serving: watch::Sender<Option<ServingHandles>>,
    metadata: watch::Sender<Option<MetadataHandle>>,
}

impl DirectoryLocked {
    /// Forms or joins a cluster if the directory belongs to none.
    pub(super) async fn form_or_join(mut self) -> anyhow::Result<ClusterFormed> {
        let admission = self.admission().await?;
        let DirectoryLocked {
            base,
            directory,
            serving,
            metadata,
            ..
        } = self;
        let status = &base.process.status;
        status.send_modify(|status| status.phase = Phase::Opening);
        let (directory, cluster_membership) = match admission {
            BootstrapRequest::Form(cluster) => (
                directory,
                ClusterMembership {
                    cluster,
                    joined: None,
                },
            ),
            BootstrapRequest::Join(members) => {
                let peers = base
                    .peers
                    .clone()
                    .context("to join a cluster, set internal.secret_file")?;
                base.process
                    .set_not_ready("waiting for one of the brokers in the join setting");
                join::join(
                    &base.settings,
                    &base.advertised_addresses,
                    &peers,
                    &members,
                    directory,
                )
                .await?
            }
        };
        let cluster = cluster_membership.cluster;
        let directory = directory
            .update_identity(move |identity| identity.bind_cluster(cluster))
            .await?;
        status.send_modify(|status| status.cluster = Some(cluster));
        base.set_cluster(Some(cluster));
        base.process.set_not_ready("opening the log");
        Ok(ClusterFormed {
            base,
            directory,
            cluster_membership,
            serving,
            metadata,
        })
    }

    /// Decides which cluster to form or join, from the disk, the settings or else the operator's
    /// request.
    async fn admission(&mut self) -> anyhow::Result<BootstrapRequest> {
        let StartupContext {
            settings, process, ..
        } = &self.base;
        let LockedDirectory { disk, identity, .. } = &self.directory;
        let join = !settings.join.is_empty();
        let may_form = match Admission::decide(&**disk, identity, join, settings.form_cluster) {
            Admission::Join => return Ok(BootstrapRequest::Join(settings.join.clone())),
            Admission::Resume(cluster) => return Ok(BootstrapRequest::Form(cluster)),
            Admission::Form => return Ok(BootstrapRequest::Form(ClusterId(Uuid::new_v4()))),
            Admission::Wait { may_form } => may_form,
        };
        if process.addresses.internal.is_none() {
            bail!(
                "the data directory {} belongs to no cluster; start with --form to make a new \
                 cluster of this one broker, set join to become a member of one, or set \
                 internal.secret_file to wait for FormCluster",
                settings.data_dir.display()
            );
        }
        tracing::info!(
            "the data directory belongs to no cluster; waiting for FormCluster or JoinCluster"
        );
        process
            .status
            .send_modify(|status| status.phase = Phase::Unformed);
        process.set_not_ready("waiting for FormCluster on the internal listener");
        loop {
            let restore = tokio::select! {
                admission = self.admissions.recv() => {
                    match admission.context("the internal listener stopped before the cluster was formed")? {
                        BootstrapRequest::Form(_) if !may_form => continue,
                        admission => return Ok(admission),
                    }
                }
                Some(restore) = self.restorer.requests.recv(), if may_form => restore,
            };
            let (settings, disk) = (settings.clone(), self.directory.disk.clone());
            let new_cluster = ClusterId(restore.new_cluster);
            if self
                .restorer
                .restore(restore, &settings, disk.clone())
                .await?
            {
                let lock = self.directory.lock.clone();
                let read = move || directory::read_identity(&settings, disk, lock);
                self.directory = tokio::task::spawn_blocking(read).await??;
                return Ok(BootstrapRequest::Form(new_cluster));
            }
        }
    }
}

/// The startup stage in which the data directory belongs to a cluster.
pub(super) struct ClusterFormed {
    base: StartupContext,
    directory: LockedDirectory,
    cluster_membership: ClusterMembership,
    serving: watch::Sender<Option<ServingHandles>>,
    metadata: watch::Sender<Option<MetadataHandle>>,
}

impl ClusterFormed {
    /// Opens the tier and every log.
    pub(super) async fn open_logs(self) -> anyhow::Result<LogsOpen> {
        let ClusterFormed {
            base,
            directory,
            cluster_membership,
            serving,
            metadata,
        } = self;
        let (settings, metrics) = (base.settings.clone(), base.metrics.clone());
        let tier = match &settings.tier {
            None => None,
            Some(tier) => {
                let (data_dir, metrics) = (&settings.data_dir, &base.store_metrics);
                let opened =
                    BrokerTier::open(tier, data_dir, cluster_membership.cluster, metrics).await;
                Some(opened.context("opening the tier")?)
            }
        };
        let placement = tier.as_ref().map(|tier| TierPlacement {
            shares_disk: tier.shares_disk,
            is_private: tier.is_private,
            segment_ms_max: tier
                .settings
                .segment_age_max()
                .map(|it| it.as_millis() as u64),
        });
        let network = Network {
            listeners: base.advertised_addresses.clone(),
            peers: base.peers.clone(),
            metadata,
        };
        let opening = move || {
            data::open(
                &settings,
                &metrics,
                directory,
                cluster_membership,
                network,
                placement,
            )
        };
        let data = tokio::task::spawn_blocking(opening).await;
        let data = match data.context("opening the data directory")? {
            Err(error) if error.is::<RetiredError>() => {
                // Do not exit: a supervisor would only restart the broker.
                tracing::warn!(
                    reason = format!("{error:#}"),
                    "this broker is no longer needed; stop it"
                );
                base.process.set_not_ready(format!("{error:#}"));
                std::future::pending().await
            }
            data => data?,
        };
        Ok(LogsOpen {
            base,
            data,
            tier,
            serving,
        })
    }
}
