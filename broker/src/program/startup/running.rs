//! A broker running in this process, and its clean shutdown.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use futures::future::BoxFuture;
use headwater_core::metadata::{Identity, Image};
use headwater_core::node::shutdown_command;
use headwater_log::{Disk, LogError};
use parking_lot::Mutex;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::timeout_at;

use crate::config::Settings;
use crate::facade::Broker;
use crate::metadata::MetadataHandle;
use crate::runtime::clock::Clock;
use crate::runtime::lifecycle::Readiness;
use crate::runtime::lifecycle::{BrokerStatus, Phase};
use crate::runtime::limits::{LEADERSHIP_TRANSFER_TIMEOUT, RELEASE_WAIT, RESIGN_TIMEOUT};
use crate::runtime::metrics::Metrics;
use crate::runtime::task::spawn;
use crate::storage::data_dir::{Storage, watch_failure};
use crate::storage::partition::message::Message;
use crate::storage::partition::registry::Registry;

/// The bound addresses of a broker's listeners.
pub(super) struct Addresses {
    pub(super) client: SocketAddr,
    pub(super) http: SocketAddr,
    pub(super) kafka: Option<SocketAddr>,
    pub(super) external: Option<SocketAddr>,
    pub(super) internal: Option<SocketAddr>,
    pub(super) web: Option<SocketAddr>,
    pub(super) registry: Option<SocketAddr>,
}

/// The broker's tasks, its published state and its shutdown signals.
pub(super) struct Process {
    pub(super) addresses: Addresses,
    pub(super) readiness: watch::Sender<Readiness>,
    pub(super) status: watch::Sender<BrokerStatus>,
    pub(super) draining: watch::Sender<bool>,
    pub(super) stopped: watch::Sender<bool>,
    /// Becomes `true` when the broker stops serving clients.
    pub(super) stopped_serving: watch::Sender<bool>,
    pub(super) tasks: Vec<JoinHandle<()>>,
    /// The client listeners, each of which exits once its connections have closed.
    pub(super) servers: Vec<JoinHandle<()>>,
    /// The internal listener. Client requests depend on other brokers, so it stops only after the
    /// client listeners.
    pub(super) internal: Option<JoinHandle<()>>,
}

impl Process {
    pub(super) fn new(addresses: Addresses) -> Process {
        let opening = Readiness::NotReady("opening the log".to_owned());
        Process {
            addresses,
            readiness: watch::Sender::new(opening),
            status: watch::Sender::new(BrokerStatus::default()),
            draining: watch::Sender::new(false),
            stopped: watch::Sender::new(false),
            stopped_serving: watch::Sender::new(false),
            tasks: Vec::new(),
            servers: Vec::new(),
            internal: None,
        }
    }

    /// Completes when the broker's shutdown is requested.
    pub(super) fn stopping(&self) -> BoxFuture<'static, ()> {
        wait_until_true(&self.stopped)
    }

    /// Completes when the broker has stopped serving clients.
    pub(super) fn serving_stopped(&self) -> BoxFuture<'static, ()> {
        wait_until_true(&self.stopped_serving)
    }

    /// Spawns a task that is cancelled when the broker begins to stop.
    pub(super) fn spawn_until_stop(&mut self, task: impl Future<Output = ()> + Send + 'static) {
        let stopping = self.stopping();
        self.tasks.push(spawn(async move {
            tokio::select! {
                () = task => {}
                () = stopping => {}
            }
        }));
    }

    /// Marks the broker as not ready, with the reason.
    pub(super) fn set_not_ready(&self, reason: impl Into<String>) {
        self.readiness
            .send_replace(Readiness::NotReady(reason.into()));
    }
}

fn wait_until_true(flag: &watch::Sender<bool>) -> BoxFuture<'static, ()> {
    let mut flag = flag.subscribe();
    Box::pin(async move { drop(flag.wait_for(|flag| *flag).await) })
}

/// A broker running in this process.
pub struct RunningBroker {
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
    pub(super) lock: Arc<dyn Disk>,
}

impl RunningBroker {
    /// Returns the address for gRPC clients.
    pub fn client_address(&self) -> SocketAddr {
        self.process.addresses.client
    }

    /// Returns the address for Kafka clients, if that listener is enabled.
    pub fn kafka_address(&self) -> Option<SocketAddr> {
        self.process.addresses.kafka
    }

    /// Returns the internal listener's address, if a cluster secret is configured.
    pub fn internal_address(&self) -> Option<SocketAddr> {
        self.process.addresses.internal
    }

    /// The bound address of the external listener, if it is enabled.
    pub fn external_address(&self) -> Option<SocketAddr> {
        self.process.addresses.external
    }

    /// Returns the address of the web console, if it is enabled.
    pub fn web_address(&self) -> Option<SocketAddr> {
        self.process.addresses.web
    }

    /// Returns the address of the schema registry's REST API, if it is enabled.
    pub fn registry_address(&self) -> Option<SocketAddr> {
        self.process.addresses.registry
    }

    /// Returns the address for metrics and health.
    pub fn http_address(&self) -> SocketAddr {
        self.process.addresses.http
    }

    /// Returns the facade that listeners call, for programs that embed a broker.
    pub fn facade(&self) -> &Arc<Broker> {
        &self.broker
    }

    /// Returns the metadata handle. Commands proposed through it bypass authorisation.
    pub fn metadata(&self) -> &MetadataHandle {
        &self.metadata
    }

    /// Returns the metrics that `/metrics` exports.
    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// Returns the current metadata image.
    pub fn image(&self) -> Arc<Image> {
        self.metadata.image()
    }

    /// Returns a receiver that gets the reason when the data directory fails. The broker must then
    /// be stopped.
    pub fn failure(&self) -> watch::Receiver<Option<String>> {
        watch_failure(&self.storage)
    }

    /// Stops as [`RunningBroker::stop_for_exit`] does, and unlocks the data directory for the next start. A clone of
    /// [`RunningBroker::facade`] or an unresponsive connection keeps it locked, and delays the return by up to [`RELEASE_WAIT`].
    ///
    /// # Errors
    /// As [`RunningBroker::stop_for_exit`].
    pub async fn stop(self) -> anyhow::Result<()> {
        // Hold a reference so that the last one is dropped here. If another thread dropped the last
        // one, the count could reach zero before that thread has released the lock.
        let lock = self.lock.clone();
        let result = self.stop_for_exit().await;
        let released = async {
            while Arc::strong_count(&lock) > 1 {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        if tokio::time::timeout(RELEASE_WAIT, released).await.is_err() {
            tracing::warn!("the data directory is still in use, and remains locked");
        }
        result
    }

    /// Notifies clients, completes in-flight requests, then syncs and closes the logs. The data
    /// directory may stay locked until the process exits.
    ///
    /// # Errors
    /// When the data directory has failed, earlier or during the shutdown. The next start recovers.
    pub async fn stop_for_exit(self) -> anyhow::Result<()> {
        let started = Instant::now();
        let RunningBroker {
            settings,
            metadata,
            registry,
            storage,
            clock,
            identity,
            process,
            ..
        } = self;
        process.set_not_ready("the broker is about to stop");
        process
            .status
            .send_modify(|status| status.phase = Phase::Draining);
        // Give load balancers time to notice that this broker is not ready.
        tokio::time::sleep(settings.shutdown_delay).await;
        process.draining.send_replace(true);
        process.stopped.send_replace(true);
        transfer_leaderships(&metadata).await;
        let resigned = tokio::time::timeout(RESIGN_TIMEOUT, metadata.resign());
        if resigned.await.is_err() {
            tracing::warn!(
                "the quorum's leadership was not transferred; the other voters elect a leader"
            );
        }
        join_all_tasks(process, settings.shutdown_grace).await;
        metadata.stop().await;
        let mut result = Ok(());
        for shard in registry.shards() {
            let (done, stopped) = oneshot::channel();
            shard.send(Message::Stop { done });
            result = result.and(stopped.await.unwrap_or(Err(LogError::Failed)));
        }
        if let Some(reason) = storage.failure() {
            bail!("the data directory has failed: {reason}");
        }
        result.context("closing the log; the next start recovers it")?;
        let wall_ms = clock.trusted_wall_ms();
        tokio::task::spawn_blocking(move || identity.lock().mark_clean(wall_ms)).await??;
        tracing::info!(elapsed_ms = started.elapsed().as_millis() as u64, "stopped");
        Ok(())
    }
}

async fn transfer_leaderships(metadata: &MetadataHandle) {
    let Some(fence) = shutdown_command(&metadata.image(), metadata.own_id()) else {
        return;
    };
    let result = tokio::time::timeout(LEADERSHIP_TRANSFER_TIMEOUT, metadata.propose(fence)).await;
    match result {
        Ok(Ok(_)) => tracing::info!("leadership has moved to other brokers"),
        Ok(Err(error)) => {
            tracing::warn!(%error, "leadership moves only when this broker's session expires")
        }
        Err(_) => {
            tracing::warn!("no quorum; leadership moves only when this broker's session expires")
        }
    }
}

/// Waits for all servers and tasks to exit. Connections are closed after the grace period.
async fn join_all_tasks(process: Process, grace: Duration) {
    let deadline = tokio::time::Instant::now() + grace;
    for server in process.servers {
        join_or_abort(server, deadline).await;
    }
    process.stopped_serving.send_replace(true);
    if let Some(internal) = process.internal {
        join_or_abort(internal, deadline).await;
    }
    for task in process.tasks {
        drop(task.await);
    }
}

async fn join_or_abort(mut server: JoinHandle<()>, deadline: tokio::time::Instant) {
    if timeout_at(deadline, &mut server).await.is_err() {
        tracing::warn!("connections were closed after shutdown_grace");
        server.abort();
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use headwater_log::OsDisk;

    use super::*;

    #[tokio::test]
    async fn a_stop_waits_for_a_thread_that_holds_only_a_file() {
        let dir = tempfile::tempdir().unwrap();
        let settings = Settings::embedded(&[
            ("data_dir", dir.path().to_str().unwrap()),
            ("form", "true"),
            ("listen.client", "127.0.0.1:0"),
            ("listen.http", "127.0.0.1:0"),
            ("mirror.sources_dir", "none"),
            ("storage.shards", "1"),
            ("disk_guard.reserve_bytes", "1MiB"),
        ]);
        let broker = crate::start(settings.unwrap()).await.unwrap();
        let file = broker.storage.env().disk.open(Path::new("identity"), false);
        let file = file.unwrap();
        std::thread::spawn(move || {
            // Injected fault: a thread that is starved of CPU.
            std::thread::sleep(Duration::from_secs(2));
            drop(file);
        });
        broker.stop().await.unwrap();
        OsDisk::open(dir.path()).unwrap();
    }
}
