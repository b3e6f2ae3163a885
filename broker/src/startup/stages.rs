//! The stages of a start, each of which leads to the next: its addresses are listened on, the data directory is identified,
//! it belongs to a cluster, its logs are open, clients are served.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use headwater_core::ids::ClusterId;
use parking_lot::Mutex;
use prometheus_client::registry::Registry as MetricsRegistry;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use uuid::Uuid;

use super::data::{self, Data};
use super::directory::{self, Directory};
use super::form::Ways;
use super::listen::{listen, listen_for_kafka, listeners};
use super::registration::{Belonging, Retired};
use super::running::{Addresses, Process, Running};
use super::upkeep::Upkeep;
use super::{abandoned, back, defaults, join, replicas};
use crate::admin_http::{self, AdminState, Readiness};
use crate::auth::Authorizer;
use crate::config::Settings;
use crate::facade::{Broker, CLIENT_LISTENER};
use crate::group::{self, Groups};
use crate::grpc;
use crate::kafka;
use crate::limits::{DIRECTORY_LOOK_INTERVAL, DIRECTORY_WAIT, HTTP_CONNECTION_TIMEOUT};
use crate::memory::Memory;
use crate::metadata::MetadataHandle;
use crate::metrics::Metrics;
use crate::net::{Incoming, Listeners, Places};
use crate::peer::Peers;
use crate::peer::forward::Forwarding;
use crate::secret::Secret;
use crate::standing::{Admission, Member, Standing, Station};
use crate::tier::store::StoreMetrics;
use crate::tier::{BrokerTier, Driver, DriverParts};

/// What all stages hand on.
struct Base {
    process: Process,
    settings: Arc<Settings>,
    /// For clients, who are served last.
    listener: TcpListener,
    /// For Kafka clients, if there is one.
    kafka: Option<TcpListener>,
    /// Where others are told to connect.
    listeners: Listeners,
    /// The way to other brokers; `None` without an internal listener.
    peers: Option<Arc<Peers>>,
    metrics: Metrics,
    store_metrics: StoreMetrics,
}

impl Base {
    fn set_cluster(&self, cluster: Option<ClusterId>) {
        if let (Some(peers), Some(cluster)) = (&self.peers, cluster) {
            peers.set_cluster(cluster);
        }
    }
}

/// All addresses are listened on. Metrics and health are served.
pub(super) struct Listening {
    base: Base,
    internal: Option<(TcpListener, Arc<Secret>)>,
}

impl Listening {
    pub(super) fn begin(settings: Settings) -> anyhow::Result<Listening> {
        let (listener, client) = listen("client", settings.listen.client)?;
        let (http_listener, http) = listen("HTTP", settings.listen.http)?;
        let kafka = listen_for_kafka(settings.listen.kafka)?;
        let internal = match &settings.internal_secret_file {
            None => None,
            Some(path) => Some((
                listen("internal", settings.listen.internal)?,
                Arc::new(Secret::read(path)?),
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
            internal: internal.as_ref().map(|((_, address), _)| *address),
        });
        let state = AdminState {
            registry: Arc::new(registry),
            readiness: process.readiness.subscribe(),
        };
        let http_server = admin_http::serve(
            http_listener,
            state,
            HTTP_CONNECTION_TIMEOUT,
            process.stopping(),
        );
        process.tasks.push(tokio::spawn(http_server));
        let base = Base {
            listeners: listeners(&settings, &process.addresses),
            peers: internal
                .as_ref()
                .map(|(_, secret)| Arc::new(Peers::new(secret.clone()))),
            process,
            settings: Arc::new(settings),
            listener,
            kafka: kafka.map(|(listener, _)| listener),
            metrics,
            store_metrics,
        };
        let internal = internal.map(|((listener, _), secret)| (listener, secret));
        Ok(Listening { base, internal })
    }

    /// Locks the data directory. One that another broker holds is waited for where somebody operates this one: Kubernetes
    /// may start a pod while the process of the pod before it, removed by force, still ends.
    pub(super) async fn identify(self) -> anyhow::Result<Identified> {
        let Listening { mut base, internal } = self;
        let patience = match internal {
            Some(_) => DIRECTORY_WAIT,
            None => Duration::ZERO,
        };
        let deadline = Instant::now() + patience;
        let directory = loop {
            let settings = base.settings.clone();
            let identified = tokio::task::spawn_blocking(move || directory::identify(&settings));
            match identified.await.context("opening the data directory")? {
                Err(error) if directory::is_in_use(&error) && Instant::now() < deadline => {
                    tracing::info!(%error, "waits for the other broker to end");
                    base.process.waits(format!("{error:#}"));
                    tokio::time::sleep(DIRECTORY_LOOK_INTERVAL).await;
                }
                identified => break identified?,
            }
        };
        base.process.standing.send_replace(Standing {
            station: Station::Opening,
            cluster: directory.identity.cluster(),
            broker: directory.identity.broker(),
        });
        base.set_cluster(directory.identity.cluster());
        let (admissions, to_admit) = mpsc::channel(1);
        let member = Member {
            storage: directory.identity.storage(),
            disk_empty: directory.empty,
            standing: base.process.standing.subscribe(),
            admissions,
        };
        let (serving, served) = watch::channel(None);
        let (metadata, known) = watch::channel(None);
        if let (Some((listener, secret)), Some(peers)) = (internal, base.peers.clone()) {
            base.process.internal = Some(tokio::spawn(grpc::internal::serve(
                listener,
                base.settings.clone(),
                secret,
                member,
                grpc::internal::Answering {
                    peers,
                    metadata: known,
                    serving: served,
                    unserved: base.process.unserved.subscribe(),
                },
                base.process.unserved(),
            )));
        }
        Ok(Identified {
            base,
            directory,
            to_admit,
            serving,
            metadata,
        })
    }
}

/// The data directory is locked, and known. The internal listener answers.
pub(super) struct Identified {
    base: Base,
    directory: Directory,
    /// Which cluster to form or join, if somebody says so.
    to_admit: mpsc::Receiver<Admission>,
    serving: watch::Sender<Option<Arc<Broker>>>,
    metadata: watch::Sender<Option<MetadataHandle>>,
}

impl Identified {
    /// Makes the directory a cluster's, if it is nobody's.
    pub(super) async fn form(mut self) -> anyhow::Result<Formed> {
        let admission = self.admission().await?;
        let Identified {
            base,
            directory,
            serving,
            metadata,
            ..
        } = self;
        let standing = &base.process.standing;
        standing.send_modify(|standing| standing.station = Station::Opening);
        let (directory, belonging) = match admission {
            Admission::Form(cluster) => (
                directory,
                Belonging {
                    cluster,
                    joined: None,
                },
            ),
            Admission::Join(members) => {
                let peers = base.peers.clone();
                let peers = peers.context("to join a cluster, set internal.secret_file")?;
                base.process.waits("waits for a broker that join names");
                join::join(&base.settings, &base.listeners, &peers, &members, directory).await?
            }
        };
        let cluster = belonging.cluster;
        let directory = directory
            .change(move |identity| identity.form(cluster))
            .await?;
        standing.send_modify(|standing| standing.cluster = Some(cluster));
        base.set_cluster(Some(cluster));
        base.process.waits("opening the log");
        Ok(Formed {
            base,
            directory,
            belonging,
            serving,
            metadata,
        })
    }

    /// What the disk or the settings say, or else the operator.
    async fn admission(&mut self) -> anyhow::Result<Admission> {
        let Base {
            settings, process, ..
        } = &self.base;
        let identity = &self.directory.identity;
        if !settings.join.is_empty() && identity.broker().is_none() {
            return Ok(Admission::Join(settings.join.clone()));
        }
        // To form would make a second cluster with the same UUID.
        let must_join = self.directory.has_unfinished_join();
        match identity.cluster() {
            Some(cluster) if !must_join => return Ok(Admission::Form(cluster)),
            None if settings.form => return Ok(Admission::Form(ClusterId(Uuid::new_v4()))),
            _ => {}
        }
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
            .standing
            .send_modify(|standing| standing.station = Station::Unformed);
        process.waits("waits to be formed: FormCluster on the internal listener");
        loop {
            match self
                .to_admit
                .recv()
                .await
                .context("nobody can form the cluster")?
            {
                Admission::Form(_) if must_join => {}
                admission => return Ok(admission),
            }
        }
    }
}

/// The data directory belongs to a cluster.
pub(super) struct Formed {
    base: Base,
    directory: Directory,
    belonging: Belonging,
    serving: watch::Sender<Option<Arc<Broker>>>,
    metadata: watch::Sender<Option<MetadataHandle>>,
}

impl Formed {
    /// Opens the tier and every log.
    pub(super) async fn open(self) -> anyhow::Result<Opened> {
        let Formed {
            base,
            directory,
            belonging,
            serving,
            metadata,
        } = self;
        let (settings, metrics) = (base.settings.clone(), base.metrics.clone());
        let tier = match &settings.tier {
            None => None,
            Some(tier) => {
                let (data_dir, metrics) = (&settings.data_dir, &base.store_metrics);
                let opened = BrokerTier::open(tier, data_dir, belonging.cluster, metrics).await;
                Some(opened.context("opening the tier")?)
            }
        };
        let eager = tier.as_ref().map(|tier| tier.eager);
        let ways = Ways {
            listeners: base.listeners.clone(),
            peers: base.peers.clone(),
            metadata,
        };
        let opening = move || data::open(&settings, &metrics, directory, belonging, ways, eager);
        let data = tokio::task::spawn_blocking(opening).await;
        let data = match data.context("opening the data directory")? {
            Err(error) if error.is::<Retired>() => {
                // Whatever starts it would only do so again.
                tracing::warn!(
                    reason = format!("{error:#}"),
                    "this broker is not needed any more; stop it"
                );
                base.process.waits(format!("{error:#}"));
                std::future::pending().await
            }
            data => data?,
        };
        Ok(Opened {
            base,
            data,
            tier,
            serving,
        })
    }
}

/// Every log is open.
pub(super) struct Opened {
    base: Base,
    data: Data,
    tier: Option<Arc<BrokerTier>>,
    serving: watch::Sender<Option<Arc<Broker>>>,
}

impl Opened {
    /// Serves clients.
    pub(super) async fn serve(self, authorizer: Box<dyn Authorizer>) -> anyhow::Result<Running> {
        let Opened {
            base,
            data,
            tier,
            serving,
        } = self;
        let mut process = base.process;
        let metadata = data.metadata.clone();
        let forwarding = base
            .peers
            .clone()
            .map(|peers| Arc::new(Forwarding::new(peers, Arc::new(move || metadata.image()))));
        let broker = Arc::new(Broker {
            advertised: base
                .listeners
                .get(CLIENT_LISTENER)
                .cloned()
                .unwrap_or_default(),
            memory: Memory::new(&base.settings.memory, tier.is_some()),
            settings: base.settings,
            identity: data.ids,
            metadata: data.metadata,
            session: data.session,
            storage: data.storage,
            metrics: base.metrics,
            findings: data.findings,
            tier,
            registry: data.registry,
            groups: Groups::default(),
            forwarding,
            clock: data.clock,
            authorizer,
            draining: process.draining.subscribe(),
            shared: Default::default(),
        });
        if let Some(peers) = base.peers.clone() {
            let (broker, stopping) = (broker.clone(), process.stopping());
            process.tasks.push(tokio::spawn(async move {
                let checks = futures::future::join(
                    defaults::set_if_unanimous(&broker, &peers),
                    abandoned::stop_if_abandoned(&broker, &peers),
                );
                tokio::select! {
                    _ = checks => {}
                    () = stopping => {}
                }
            }));
        }
        // Until nobody is served any more: requests wait for followers and in-sync sets.
        let replicas = replicas::run(
            broker.clone(),
            base.peers,
            data.replication,
            process.unserved(),
        );
        process.tasks.push(tokio::spawn(replicas));
        let groups = group::run(broker.clone(), process.unserved());
        process.tasks.push(tokio::spawn(groups));
        group::take_restored(&broker).await?;
        let places = Places::new(
            broker.settings.limits.connections_max,
            broker.metrics.connections.clone(),
            broker.metrics.connections_refused.clone(),
        );
        if let Some(listener) = base.kafka {
            let incoming = Incoming::new(listener, places.clone());
            let served = kafka::serve(broker.clone(), incoming);
            process.servers.push(tokio::spawn(served));
        }
        process.servers.push(tokio::spawn(grpc::server::serve(
            broker.clone(),
            Incoming::new(base.listener, places),
            process.stopping(),
        )));
        serving.send_replace(Some(broker.clone()));
        let identity = Arc::new(Mutex::new(data.identity));
        let upkeep = Upkeep {
            broker: broker.clone(),
            identity: identity.clone(),
        };
        let stop = process.stopped.subscribe();
        process.tasks.push(tokio::spawn(upkeep.run(stop.clone())));
        let back = back::run(broker.clone(), process.readiness.clone(), stop.clone());
        process.tasks.push(tokio::spawn(back));
        let (monitored, readiness) = (broker.clone(), process.readiness.clone());
        let stopping = process.stopping();
        process.tasks.push(tokio::spawn(async move {
            tokio::select! {
                () = crate::contact::monitor(&monitored, readiness) => {}
                () = stopping => {}
            }
        }));
        let lag = group::watch(broker.clone(), process.stopping());
        process.tasks.push(tokio::spawn(lag));
        if let Some(tier) = &broker.tier {
            let driver = Driver::new(DriverParts {
                tier: tier.clone(),
                broker: broker.identity.broker_id,
                metadata: broker.metadata.clone(),
                registry: broker.registry.clone(),
                storage: broker.storage.clone(),
                clock: broker.clock.clone(),
                metrics: broker.metrics.clone(),
                defaults: broker.settings.topics.effective(),
                retain_interval_ms: broker.settings.storage.retention_check_interval.as_millis()
                    as u64,
            });
            process.tasks.push(tokio::spawn(driver.run(stop)));
        }
        let ids = broker.identity;
        process.standing.send_replace(Standing {
            station: Station::Serving,
            cluster: Some(ids.cluster_id),
            broker: Some(ids.broker_id),
        });
        process.readiness.send_replace(Readiness::Ready);
        let Addresses {
            client,
            http,
            kafka,
            ..
        } = process.addresses;
        let kafka = kafka.map(tracing::field::display);
        let (broker_id, cluster_id) = (ids.broker_id, ids.cluster_id);
        tracing::info!(%client, kafka, %http, %broker_id, %cluster_id, "serving");
        Ok(Running {
            broker,
            identity,
            process,
            disk: data.disk,
        })
    }
}
