//! A broker in this process, and its clean stop.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use headwater_core::metadata::{Command, Identity, Image};
use headwater_log::{Disk, LogError};
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout_at;

use crate::admin_http::Readiness;
use crate::clock::Clock;
use crate::config::Settings;
use crate::facade::Broker;
use crate::limits::{HAND_OVER_TIMEOUT, RELEASE_WAIT, RESIGN_TIMEOUT};
use crate::metadata::MetadataHandle;
use crate::metrics::Metrics;
use crate::partition::message::Message;
use crate::partition::registry::Registry;
use crate::standing::{Standing, Station};
use crate::storage::Storage;

/// Where a broker is reached.
pub(super) struct Addresses {
    pub(super) client: SocketAddr,
    pub(super) http: SocketAddr,
    pub(super) kafka: Option<SocketAddr>,
    pub(super) internal: Option<SocketAddr>,
}

/// What runs, how far it is for those who ask, and how it is told to end.
pub(super) struct Process {
    pub(super) addresses: Addresses,
    pub(super) readiness: watch::Sender<Readiness>,
    pub(super) standing: watch::Sender<Standing>,
    pub(super) draining: watch::Sender<bool>,
    pub(super) stopped: watch::Sender<bool>,
    /// Turns true when no client is served any more.
    pub(super) unserved: watch::Sender<bool>,
    pub(super) tasks: Vec<JoinHandle<()>>,
    /// The listeners for calls, which end when their connections have.
    pub(super) servers: Vec<JoinHandle<()>>,
    /// The listener for other brokers, without whom requests are not answered: it ends when no client is served.
    pub(super) internal: Option<JoinHandle<()>>,
}

impl Process {
    pub(super) fn new(addresses: Addresses) -> Process {
        let opening = Readiness::NotReady("opening the log".to_owned());
        Process {
            addresses,
            readiness: watch::Sender::new(opening),
            standing: watch::Sender::new(Standing::default()),
            draining: watch::Sender::new(false),
            stopped: watch::Sender::new(false),
            unserved: watch::Sender::new(false),
            tasks: Vec::new(),
            servers: Vec::new(),
            internal: None,
        }
    }

    /// Done when the broker is told to stop.
    pub(super) fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        is_true(&self.stopped)
    }

    /// Done when it has stopped serving clients.
    pub(super) fn unserved(&self) -> impl Future<Output = ()> + Send + use<> {
        is_true(&self.unserved)
    }

    /// Spawns a task that is cancelled when the broker is told to stop.
    pub(super) fn spawn_until_stop(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let stopping = self.stopping();
        self.tasks.push(tokio::spawn(async move {
            tokio::select! {
                () = task => {}
                () = stopping => {}
            }
        }));
    }

    /// Says why clients are not served.
    pub(super) fn waits(&self, why: impl Into<String>) {
        self.readiness.send_replace(Readiness::NotReady(why.into()));
    }
}

fn is_true(flag: &watch::Sender<bool>) -> impl Future<Output = ()> + Send + use<> {
    let mut flag = flag.subscribe();
    async move { drop(flag.wait_for(|flag| *flag).await) }
}

/// A broker in this process.
pub struct Running {
    pub(super) broker: Arc<Broker>,
    pub(super) settings: Arc<Settings>,
    pub(super) metadata: MetadataHandle,
    pub(super) registry: Arc<Registry>,
    pub(super) storage: Arc<Storage>,
    pub(super) clock: Clock,
    pub(super) metrics: Metrics,
    pub(super) identity: Arc<Mutex<Identity>>,
    pub(super) process: Process,
    /// Dropping the last reference unlocks the data directory.
    pub(super) disk: Arc<dyn Disk>,
}

impl Running {
    /// Where clients connect.
    pub fn client_address(&self) -> SocketAddr {
        self.process.addresses.client
    }

    /// Where Kafka clients connect, if they can.
    pub fn kafka_address(&self) -> Option<SocketAddr> {
        self.process.addresses.kafka
    }

    /// Where the operator connects, if there is a secret for it.
    pub fn internal_address(&self) -> Option<SocketAddr> {
        self.process.addresses.internal
    }

    /// Where metrics and health are.
    pub fn http_address(&self) -> SocketAddr {
        self.process.addresses.http
    }

    /// What listeners call, for programs that have a broker inside.
    pub fn facade(&self) -> &Arc<Broker> {
        &self.broker
    }

    /// Commands proposed through it bypass authorisation.
    pub fn metadata(&self) -> &MetadataHandle {
        &self.metadata
    }

    /// The values behind `/metrics`.
    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// The metadata as of now.
    pub fn image(&self) -> Arc<Image> {
        self.metadata.image()
    }

    /// Turns to the reason when the data directory fails; the broker must be stopped then.
    pub fn failure(&self) -> watch::Receiver<Option<String>> {
        self.storage.failure()
    }

    /// Stops as [`Running::stop_for_exit`] does, and unlocks the data directory for the next start. A clone of
    /// [`Running::facade`] or an unresponsive connection keeps it locked, and delays the return by up to [`RELEASE_WAIT`].
    ///
    /// # Errors
    /// As [`Running::stop_for_exit`].
    pub async fn stop(self) -> anyhow::Result<()> {
        // The last reference must be this one: another thread would unlock only after the count has dropped.
        let disk = self.disk.clone();
        let result = self.stop_for_exit().await;
        let released = async {
            while Arc::strong_count(&disk) > 1 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        if tokio::time::timeout(RELEASE_WAIT, released).await.is_err() {
            tracing::warn!("the data directory is still in use, and stays locked");
        }
        result
    }

    /// Notifies clients, completes requests in flight, then syncs and closes the logs. The data directory may stay locked
    /// until the process exits.
    ///
    /// # Errors
    /// When the data directory has failed, before or now; the next start recovers.
    pub async fn stop_for_exit(self) -> anyhow::Result<()> {
        let started = Instant::now();
        let Running {
            settings,
            metadata,
            registry,
            storage,
            clock,
            identity,
            process,
            ..
        } = self;
        process.waits("the broker is about to stop");
        process
            .standing
            .send_modify(|standing| standing.station = Station::Draining);
        // Whoever routes clients here needs a moment to see that it should not.
        tokio::time::sleep(settings.shutdown_delay).await;
        process.draining.send_replace(true);
        process.stopped.send_replace(true);
        hand_over(&metadata).await;
        let resigned = tokio::time::timeout(RESIGN_TIMEOUT, metadata.resign());
        if resigned.await.is_err() {
            tracing::warn!(
                "the quorum's leadership was not transferred; the other voters elect a leader"
            );
        }
        end_all(process, settings.shutdown_grace).await;
        metadata.stop().await;
        let mut result = Ok(());
        for shard in registry.shards() {
            let (done, stopped) = oneshot::channel();
            shard.send(Message::Stop { done });
            result = result.and(stopped.await.unwrap_or(Err(LogError::Failed)));
        }
        if let Some(reason) = storage.failure().borrow().clone() {
            bail!("the data directory has failed: {reason}");
        }
        result.context("closing the log; the next start recovers it")?;
        let wall_ms = clock.now().wall_ms;
        tokio::task::spawn_blocking(move || identity.lock().mark_clean(wall_ms)).await??;
        tracing::info!(elapsed_ms = started.elapsed().as_millis() as u64, "stopped");
        Ok(())
    }
}

/// Lets others lead what this broker leads, at once: by themselves they would find out within a session.
async fn hand_over(metadata: &MetadataHandle) {
    let image = metadata.image();
    let own = image.broker(metadata.own());
    let Some(own) = own.filter(|own| !own.fenced && image.brokers().count() > 1) else {
        return;
    };
    let fence = Command::FenceBroker(own.peer());
    let handed_over = tokio::time::timeout(HAND_OVER_TIMEOUT, metadata.propose(fence)).await;
    match handed_over {
        Ok(Ok(_)) => tracing::info!("leadership has moved to other brokers"),
        Ok(Err(error)) => {
            tracing::warn!(%error, "leadership moves only when this broker's session expires")
        }
        Err(_) => {
            tracing::warn!("no quorum; leadership moves only when this broker's session expires")
        }
    }
}

/// Waits for all that was told to end. Connections are cut after the grace.
async fn end_all(process: Process, grace: Duration) {
    let deadline = tokio::time::Instant::now() + grace;
    for server in process.servers {
        end(server, deadline).await;
    }
    process.unserved.send_replace(true);
    if let Some(internal) = process.internal {
        end(internal, deadline).await;
    }
    for task in process.tasks {
        drop(task.await);
    }
}

async fn end(mut server: JoinHandle<()>, deadline: tokio::time::Instant) {
    if timeout_at(deadline, &mut server).await.is_err() {
        tracing::warn!("connections were closed after shutdown_grace");
        server.abort();
    }
}
