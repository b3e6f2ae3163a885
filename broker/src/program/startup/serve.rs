//! The last stage of startup: gives each task and listener its dependencies, and starts it.

use std::sync::Arc;

use anyhow::Context as _;
use futures::{StreamExt as _, TryStreamExt as _};
use headwater_broker_console as console;
use headwater_broker_grpc as grpc;
use headwater_broker_grpc::internal::ServingHandles;
use headwater_broker_kafka as kafka;
use headwater_core::groups_topic::GroupConfig;
use headwater_core::node::MoveThrottle;
use parking_lot::Mutex;
use tokio::sync::watch;

use super::data::OpenData;
use super::restored_groups::commit_restored_offsets;
use super::running::{Addresses, RunningBroker};
use super::stages::StartupContext;
use super::{defaults, replicas, security};
use crate::background::compaction::{self, CompactionParts};
use crate::background::maintenance::Maintenance;
use crate::background::scrub::{self, ScrubParts};
use crate::background::{self, cleanup, retirement, unfence};
use crate::facade::{Broker, BrokerParts, CLIENT_LISTENER};
use crate::group::{self, Groups};
use crate::metadata::leader_proposals;
use crate::peer::contact::{self, QuorumConnectivity};
use crate::peer::forward::Forwarding;
use crate::peer::replication::{Leaders, TransferParts, Transfers};
use crate::program::restore::report_holds;
use crate::protocol::external;
use crate::runtime::auth::Audit;
use crate::runtime::findings::{Finding, FindingReason};
use crate::runtime::lifecycle::Readiness;
use crate::runtime::lifecycle::{BrokerStatus, Phase};
use crate::runtime::limits::ADMISSION_TIMEOUT;
use crate::runtime::memory::{Memory, relieve_pressure, return_freed_pages};
use crate::runtime::net::{Admission, ConnectionLimit, Incoming, LoginGate, SocketBudget};
use crate::runtime::task::spawn;
use crate::runtime::tls::Listener;
use crate::tier::{self, BrokerTier, HostParts};

/// The startup stage in which every log is open.
pub(super) struct LogsOpen {
    pub(super) base: StartupContext,
    pub(super) data: OpenData,
    pub(super) tier: Option<Arc<BrokerTier>>,
    pub(super) serving: watch::Sender<Option<ServingHandles>>,
}

impl LogsOpen {
    /// Serves clients.
    pub(super) async fn serve(mut self) -> anyhow::Result<RunningBroker> {
        let audit = Audit::open(self.base.settings.security.audit_log.clone());
        let audit = audit.context("cannot open the file of security.audit_log")?;
        let mut memory = Memory::new(&self.base.settings.memory, self.tier.is_some());
        memory.groups.tenants = self.data.tenants.clone();
        let groups = Arc::<Groups>::default();
        let contact = watch::Sender::default();
        let forwarding = self
            .base
            .peers
            .clone()
            .map(|peers| Arc::new(Forwarding::new(peers, self.data.image_source())));
        let transfers = self.start_transfers(&memory);
        self.start_leader_proposals();
        self.start_peer_tasks(&memory, transfers.clone())?;
        let metadata = self.data.metadata.clone();
        let clock = self.data.clock.clone();
        let watch_clock = background::clock::run(metadata.clone(), clock.clone());
        self.base.process.spawn_until_stop(watch_clock);
        self.base
            .process
            .spawn_until_stop(cleanup::end_pause_when_due(metadata, clock));
        self.start_coordinators(&groups, &memory);
        let leaders = Arc::new(self.leaders(&memory, transfers.clone()));
        let (base, data) = (&self.base, &self.data);
        let broker = Arc::new(Broker::new(BrokerParts {
            settings: base.settings.clone(),
            identity: data.ids,
            advertised_address: base
                .advertised_addresses
                .get(CLIENT_LISTENER)
                .cloned()
                .unwrap_or_default(),
            metadata: data.metadata.clone(),
            session: data.session.clone(),
            storage: data.storage.clone(),
            metrics: base.metrics.clone(),
            findings: data.findings.clone(),
            tls: base.tls.clone(),
            tier: self.tier.clone(),
            transfers,
            registry: data.registry.clone(),
            groups: groups.clone(),
            forwarding: forwarding.clone(),
            clock: data.clock.clone(),
            priority: data.priority.clone(),
            audit,
            memory,
            producer_memory: data.producer_memory.clone(),
            draining: base.process.draining.subscribe(),
            quorum_contact: contact.clone(),
        }));
        security::prepare(&broker, &base.settings).await?;
        if let Some(tls) = &base.tls {
            tls.on_rejection
                .get_or_init(|| security::audit_certificates(&broker));
        }
        if let Some(gate) = &base.metrics_gate {
            gate.get_or_init(|| Arc::downgrade(&broker));
        }
        commit_restored_offsets(&broker, &groups, &data.registry, &*data.storage.env().disk)
            .await?;
        self.serving.send_replace(Some(ServingHandles {
            broker: broker.clone(),
            leaders,
            findings: data.findings.clone(),
        }));
        self.start_monitors(broker.clone(), groups, forwarding, contact);
        self.start_tier();
        self.start_scrub()?;
        self.start_compaction()?;
        self.start_console(&broker)?;
        Ok(self.start_listeners(broker))
    }

    /// Starts replication through the bucket, provided that the cluster can have other brokers and
    /// that they can reach the tier too.
    fn start_transfers(&mut self, memory: &Memory) -> Option<Arc<Transfers>> {
        let LogsOpen {
            base, data, tier, ..
        } = self;
        let transfers = Transfers::new(TransferParts {
            tier: tier
                .clone()
                .filter(|it| !it.is_private && base.peers.is_some())?,
            registration: data.registration,
            image: data.image_source(),
            registry: data.registry.clone(),
            clock: data.clock.clone(),
            memory: memory.transfers.clone(),
            metrics: base.metrics.transfers.clone(),
        });
        let task = transfers.clone().run(base.process.serving_stopped());
        base.process.tasks.push(spawn(task));
        Some(transfers)
    }

    /// Starts the task that sends the requests of partition leaders to the quorum: ISR changes, and
    /// reservations of offsets for new records. An append can wait for such a reservation. So even
    /// a broker without peers needs the task, and it runs until the last client has been served.
    fn start_leader_proposals(&mut self) {
        let LogsOpen { base, data, .. } = self;
        let (proposals, metadata) = (data.replication.proposals.clone(), data.metadata.clone());
        let stopped = base.process.serving_stopped();
        base.process.tasks.push(spawn(async move {
            tokio::select! {
                () = stopped => {}
                () = leader_proposals::run(&proposals, &metadata) => {}
            }
        }));
    }

    /// Starts the tasks that communicate with other brokers. Does nothing without an internal
    /// listener.
    fn start_peer_tasks(
        &mut self,
        memory: &Memory,
        transfers: Option<Arc<Transfers>>,
    ) -> anyhow::Result<()> {
        let LogsOpen { base, data, .. } = self;
        let Some(peers) = base.peers.clone() else {
            return Ok(());
        };
        let process = &mut base.process;
        // Replication keeps running until the last client has been served, because in-flight
        // requests wait for followers and for ISR changes.
        let replicas = replicas::run(
            &base.settings,
            data,
            peers.clone(),
            memory.followers.clone(),
            transfers,
            process.serving_stopped(),
        );
        process
            .tasks
            .push(spawn(replicas.context("starting the fetcher threads")?));
        let (settings, cluster) = (base.settings.clone(), data.ids.cluster_id);
        let (metadata, storage) = (data.metadata.clone(), data.storage.clone());
        process.spawn_until_stop(async move {
            futures::join!(
                defaults::set_if_unanimous(&settings, cluster, &metadata, &peers),
                retirement::stop_if_retired(cluster, &metadata, &storage, &peers),
            );
        });
        Ok(())
    }

    fn start_coordinators(&mut self, groups: &Arc<Groups>, memory: &Memory) {
        let LogsOpen { base, data, .. } = self;
        let parts = group::CoordinatorParts {
            config: GroupConfig {
                offsets_retention_ms: base.settings.offsets_retention.as_millis() as u64,
                abandoned_retention_ms: base.settings.offsets_retention.as_millis() as u64,
                first_rebalance_delay_ms: base.settings.first_rebalance_delay.as_millis() as u64,
                transaction_timeout_ms_max: base
                    .settings
                    .transaction_timeout_max
                    .as_millis()
                    .try_into()
                    .unwrap_or(u32::MAX),
                state_bytes_max: memory.groups.limit_bytes(),
                ..GroupConfig::default()
            },
            metadata: data.metadata.clone(),
            registry: data.registry.clone(),
            storage: data.storage.clone(),
            session: data.session.clone(),
            clock: data.clock.clone(),
            state_memory: memory.groups.clone(),
            findings: data.findings.clone(),
            append_memory: memory.peers.clone(),
            calls: data.replication.calls.clone(),
        };
        let coordinators = group::run(
            groups.clone(),
            Arc::new(parts),
            base.process.serving_stopped(),
        );
        base.process.tasks.push(spawn(coordinators));
    }

    fn leaders(&self, memory: &Memory, transfers: Option<Arc<Transfers>>) -> Leaders {
        let LogsOpen { base, data, .. } = self;
        Leaders {
            cluster: data.ids.cluster_id,
            image: data.image_source(),
            registry: data.registry.clone(),
            memory: memory.peers.clone(),
            clock: data.clock.clone(),
            throttle: MoveThrottle::new(base.settings.move_bytes_per_second),
            streams: Default::default(),
            own_id: data.ids.broker_id,
            transfers,
            cross_zone: base.metrics.cross_zone.clone(),
            stopped_serving: base.process.stopped_serving.subscribe(),
        }
    }

    /// Starts the tasks that monitor whether this broker is fenced, whether it can reach the
    /// quorum, and the consumer groups' lag.
    fn start_monitors(
        &mut self,
        broker: Arc<Broker>,
        groups: Arc<Groups>,
        forwarding: Option<Arc<Forwarding>>,
        contact: watch::Sender<QuorumConnectivity>,
    ) {
        let LogsOpen {
            base, data, tier, ..
        } = self;
        let process = &mut base.process;
        let unfence = unfence::run(
            data.registration,
            data.metadata.clone(),
            data.storage.clone(),
            process.readiness.clone(),
            process.stopped.subscribe(),
        );
        process.tasks.push(spawn(unfence));
        let parts = contact::MonitorParts {
            metadata: data.metadata.clone(),
            session: data.session.clone(),
            clock: data.clock.clone(),
            forwarding: forwarding.clone(),
            contact,
        };
        process.spawn_until_stop(contact::monitor(parts, process.readiness.clone()));
        // Requests in flight need these calls until the last client has been served.
        let calls = broker
            .clone()
            .run_calls(data.replication.calls.clone(), process.serving_stopped());
        process.tasks.push(spawn(calls));
        let parts = group::MonitorParts {
            metadata: data.metadata.clone(),
            registry: data.registry.clone(),
            session: data.session.clone(),
            clock: data.clock.clone(),
            tier: tier.clone(),
            forwarding,
            metrics: base.metrics.groups.clone(),
            replicas: broker.clone(),
            record_ends: broker,
        };
        let parts = Arc::new(parts);
        process.spawn_until_stop(group::run_backups(groups.clone(), parts.clone()));
        let lag = group::run_monitor(groups, parts, process.stopping());
        process.tasks.push(spawn(lag));
    }

    fn start_tier(&mut self) {
        let LogsOpen {
            base,
            data,
            tier: Some(tier),
            ..
        } = self
        else {
            return;
        };
        base.process
            .spawn_until_stop(report_holds(tier.clone(), data.findings.clone()));
        let parts = HostParts {
            tier: tier.clone(),
            registration: data.registration,
            metadata: data.metadata.clone(),
            registry: data.registry.clone(),
            storage: data.storage.clone(),
            clock: data.clock.clone(),
            metrics: base.metrics.clone(),
            defaults: base.settings.topics.effective(),
            retention_check_interval: base.settings.storage.retention_check_interval,
            compaction_check_interval_ms: base.settings.storage.compaction_check_interval_ms,
            compaction_budget: data.compaction_budget.clone(),
            priority: data.priority.clone(),
        };
        let stop = base.process.stopped.subscribe();
        base.process.tasks.push(spawn(tier::drive(parts, stop)));
    }

    fn start_scrub(&mut self) -> anyhow::Result<()> {
        let LogsOpen { base, data, .. } = self;
        if let Some(config) = base.settings.storage.scrub {
            let scrub = scrub::start(ScrubParts {
                config,
                disk: data.disk.clone(),
                registry: data.registry.clone(),
                image: data.image_source(),
                clock: data.clock.clone(),
                findings: data.findings.clone(),
                metrics: base.metrics.scrub.clone(),
            });
            base.process
                .spawn_until_stop(scrub.context("starting the scrub's thread")?);
        }
        Ok(())
    }

    fn start_compaction(&mut self) -> anyhow::Result<()> {
        let LogsOpen { base, data, .. } = self;
        let compaction = compaction::start(CompactionParts {
            storage: data.storage.clone(),
            budget: data.compaction_budget.clone(),
            priority: data.priority.clone(),
            check_interval_ms: base.settings.storage.compaction_check_interval_ms,
            registry: data.registry.clone(),
            image: data.image_source(),
            clock: data.clock.clone(),
            findings: data.findings.clone(),
            metrics: base.metrics.compaction.disk.clone(),
        });
        base.process
            .spawn_until_stop(compaction.context("starting the thread of compaction")?);
        Ok(())
    }

    fn start_console(&mut self, broker: &Arc<Broker>) -> anyhow::Result<()> {
        let base = &mut self.base;
        base.process
            .spawn_until_stop(broker.clone().sample_traffic());
        if let Some((listener, address)) = base.web_listener.take().zip(base.process.addresses.web)
        {
            broker.set_console_address(address);
            let console = console::Console::new(
                broker.clone(),
                base.settings.web.clone(),
                address,
                base.secret.clone(),
            )?;
            let tls = base.tls.as_ref().map(|it| it.offer(Listener::Http));
            let connections_max = base.settings.descriptors.console;
            base.process
                .spawn_until_stop(console::serve(console, listener, tls, connections_max));
        }
        Ok(())
    }

    /// Accepts clients, starts the periodic maintenance, and reports the broker as ready.
    fn start_listeners(self, broker: Arc<Broker>) -> RunningBroker {
        let LogsOpen { base, data, .. } = self;
        let StartupContext {
            mut process,
            settings,
            metrics,
            ..
        } = base;
        let connection_limit = ConnectionLimit::new(
            settings.limits.connections_max,
            metrics.connections.clone(),
            metrics.connections_rejected.clone(),
        )
        .with_spare_slots(settings.descriptors.spare_clients);
        let open = broker.connections().clone();
        let metadata = data.metadata.clone();
        let is_required = move || metadata.image().security().is_login_required();
        let maintenance = security::maintain(
            broker.clone(),
            data.metadata.clone(),
            open.clone(),
            is_required(),
        );
        process.spawn_until_stop(maintenance);
        process.spawn_until_stop(broker.clone().enforce_storage_quotas());
        process.spawn_until_stop(broker.clone().run_mirrors());
        process.spawn_until_stop(broker.clone().run_balancer());
        process.spawn_until_stop(data.priority.clone().run());
        process.spawn_until_stop(return_freed_pages());
        process.spawn_until_stop(relieve_pressure(
            settings.memory.limit.bytes,
            broker.memory().responses.hot(),
            open.clone(),
            data.findings.clone(),
            settings.node_name.clone(),
        ));
        if let Some(unreachable) = settings.listen.unreachable_address() {
            let reason = FindingReason::AddressUnreachable;
            data.findings.add(Finding::new(
                reason,
                &settings.node_name,
                unreachable.to_string(),
            ));
        }
        let metadata = data.metadata.clone();
        let gate = LoginGate {
            has_tenants: Arc::new(move || metadata.image().security().has_accounts()),
            is_required: Arc::new(is_required),
            open: open.clone(),
        };
        let socket_budget = SocketBudget::new(settings.memory.limit.bytes);
        let accept = |socket, listener, admission| {
            let tls = base.tls.as_ref().map(|it| it.offer(listener));
            Incoming::new(socket, connection_limit.clone(), tls, admission)
                .with_login_gate(gate.clone())
                .with_socket_budget(socket_budget.clone())
        };
        let with_login = Admission::Authentication(ADMISSION_TIMEOUT, open.clone());
        let external = base
            .external_listener
            .map(|it| accept(it, Listener::External, with_login));
        let (external_kafka, external_grpc) = external::split(external, process.stopping());
        let is_mapping_configured =
            settings.listen.kafka_advertised.is_some() || settings.listen.kafka_mapped.is_some();
        if base.kafka_listener.is_some() && !is_mapping_configured {
            tracing::info!(
                "advertising this broker's own port to Kafka clients; behind a mapped port or a \
                 load balancer, set listen.kafka_advertised"
            );
        }
        let kafka = base
            .kafka_listener
            .map(|it| accept(it, Listener::Kafka, Admission::Immediate));
        let mapped = base
            .kafka_mapped_listener
            .map(|it| accept(it, Listener::Kafka, Admission::Immediate));
        let mapped = futures::stream::iter(mapped)
            .flatten()
            .map_ok(|mut connection| {
                connection.is_mapped = true;
                connection
            });
        let kafka = futures::stream::select(futures::stream::iter(kafka).flatten(), mapped);
        let kafka = futures::stream::select(kafka, external_kafka);
        process.servers.push(spawn(kafka::serve(
            broker.clone(),
            settings.clone(),
            kafka.boxed(),
        )));
        #[cfg(feature = "schemas")]
        if let Some(socket) = base.registry_listener {
            // Any HTTP/1 request is as long as the preface, so this closes only silent connections.
            let admission = Admission::Http2Preface(ADMISSION_TIMEOUT);
            let server = headwater_broker_registry::serve(
                broker.clone(),
                metrics.clone(),
                accept(socket, Listener::Http, admission).boxed(),
                process.stopping(),
            );
            process.servers.push(spawn(server));
        }
        let grpc = accept(
            base.client_listener,
            Listener::Client,
            Admission::Http2Preface(ADMISSION_TIMEOUT),
        );
        let stopping = process.stopping();
        process.servers.push(spawn(grpc::server::serve(
            broker.clone(),
            settings.clone(),
            metrics.clone(),
            futures::stream::select(grpc, external_grpc).boxed(),
            Box::pin(async move {
                stopping.await;
                open.close_unadmitted();
            }),
        )));
        let identity = Arc::new(Mutex::new(data.identity));
        let maintenance = Maintenance {
            broker: broker.clone(),
            metadata: data.metadata.clone(),
            storage: data.storage.clone(),
            clock: data.clock.clone(),
            identity: identity.clone(),
        };
        let stop = process.stopped.subscribe();
        process.tasks.push(spawn(maintenance.run(stop)));
        let ids = data.ids;
        process.status.send_replace(BrokerStatus {
            phase: Phase::Serving,
            cluster: Some(ids.cluster_id),
            broker: Some(ids.broker_id),
        });
        process.readiness.send_replace(Readiness::Ready);
        let Addresses {
            client,
            http,
            kafka,
            web,
            registry,
            ..
        } = process.addresses;
        let [kafka, web, registry] =
            [kafka, web, registry].map(|it| it.map(tracing::field::display));
        let (broker_id, cluster_id) = (ids.broker_id, ids.cluster_id);
        tracing::info!(%client, kafka, %http, web, registry, %broker_id, %cluster_id, "serving");
        RunningBroker {
            broker,
            settings,
            metadata: data.metadata,
            registry: data.registry,
            storage: data.storage,
            clock: data.clock,
            metrics,
            identity,
            process,
            lock: data.lock,
        }
    }
}
