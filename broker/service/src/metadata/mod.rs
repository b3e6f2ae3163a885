//! The cluster's metadata in this process. One thread owns the backend and orders commands, locally
//! or through the quorum. A second thread opens and closes partitions to match the newest image.
//! All other code reads images and proposes commands.

mod barriers;
mod driver;
mod failure;
pub mod leader_proposals;
mod link;
mod reconcile;
mod replica_findings;

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;
use std::sync::Arc;
use std::sync::mpsc as threads;

use arc_swap::ArcSwap;
use bytes::Bytes;
use headwater_core::ids::{BrokerId, ClusterId, ProducerId, Revision};
use headwater_core::limits::PRODUCER_ID_BLOCK;
use headwater_core::metadata::{
    AllocateProducerIds, Applied, Command, EncodedCommand, Image, InitNamedProducer, TypedCommand,
    WireError,
};
use headwater_core::names::ProducerName;
use headwater_core::node::{
    Backend, ForwardOutcome, MetadataDriver, QuorumBootstrap, Reconciler, Session,
};
use headwater_core::quorum::{Message, Position, Status};
use headwater_core::step::Ticket;
use headwater_log::PartitionKey;
pub use reconcile::Replicas;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

use self::barriers::SharedBarriers;
use self::driver::MetadataThread;
use self::failure::{Failure, PanicGuard};
pub use self::link::StartTransport;
pub(crate) use self::link::{Outgoing, QuorumLink};
use crate::runtime::clock::{Clock, wall_ms};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::CATCH_UP_TIMEOUT;
use crate::runtime::net::INTERNAL_LISTENER;
use crate::runtime::task::spawn;
use crate::storage::data_dir::Storage;

/// Reads and changes the metadata. Cheap to clone.
#[derive(Clone)]
pub struct MetadataHandle {
    image: Arc<ArcSwap<Image>>,
    /// Revision of the last reconciled change of topics, leaders or brokers.
    topology: watch::Receiver<u64>,
    /// The last reconciled revision.
    reconciled: watch::Receiver<u64>,
    proposals: mpsc::UnboundedSender<BackendMessage>,
    quorum: watch::Receiver<Status>,
    /// Revision of the last security change.
    security: watch::Receiver<Revision>,
    own_id: BrokerId,
    failure: Arc<Failure>,
    metadata_log_addresses: Arc<BTreeSet<String>>,
    /// The unused producer ids of this broker's current block.
    producer_ids: Arc<Mutex<Range<i64>>>,
    barriers: Arc<Mutex<SharedBarriers>>,
}

/// The freshness of this broker's copy of the metadata, and whether this broker leads the quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumLeadership {
    /// A monotonic time T such that every entry committed before T is in the local image, and at
    /// which the quorum still recognised this process as this broker. [`u64::MAX`] in a
    /// single-broker cluster, because no other broker can change the metadata.
    pub confirmed_at_ms: u64,
    /// Whether this broker leads the quorum.
    pub is_quorum_leader: bool,
}

/// The result of a command.
type Decision = Result<Applied, BrokerError>;

type Reply = oneshot::Sender<Decision>;

/// A message to the backend's thread.
enum BackendMessage {
    Command {
        command: Box<Command>,
        reply: Reply,
    },
    Raft {
        from: BrokerId,
        message: Message,
    },
    /// A broker's address has refused a connection.
    Refused {
        by: BrokerId,
    },
    /// Another broker's command to append to the log.
    Append {
        command: EncodedCommand,
        reply: oneshot::Sender<Option<Position>>,
    },
    Forwarded {
        ticket: Ticket,
        outcome: ForwardOutcome,
    },
    /// This broker is shutting down. The reply says whether it is the quorum's leader and another
    /// voter can take over.
    Resign {
        reply: oneshot::Sender<bool>,
    },
    ClaimedByOtherCluster {
        cluster: ClusterId,
        broker: BrokerId,
    },
    Stop {
        done: oneshot::Sender<()>,
    },
}

/// Everything that a broker needs to join or bootstrap a quorum.
pub struct QuorumJoinConfig {
    pub bootstrap: QuorumBootstrap,
    pub start_transport: StartTransport,
}

/// A running metadata backend whose reconciler has not started yet.
pub struct PendingReconciler {
    failure: Arc<Failure>,
    link: reconcile::Link,
}

impl PendingReconciler {
    /// Starts the thread that reconciles every newer image. `reconciler` has already reconciled the
    /// current one.
    pub fn start(
        self,
        reconciler: Reconciler,
        replicas: Replicas,
        storage: Arc<Storage>,
    ) -> std::io::Result<()> {
        if let Some(reason) = self.failure.attach(storage) {
            return Err(std::io::Error::other(reason));
        }
        let revision = reconciler.image().revision().0;
        self.link.topology.send_replace(revision);
        self.link.reconciled.send_replace(revision);
        let thread = std::thread::Builder::new().name("reconciler".to_owned());
        thread.spawn(move || {
            let _guard = PanicGuard(self.failure, "reconciler");
            reconcile::run(reconciler, replicas, &self.link);
        })?;
        Ok(())
    }
}

/// Sends a command to the backend's thread, and returns the receiver for its result.
fn send(
    proposals: &mpsc::UnboundedSender<BackendMessage>,
    command: Command,
) -> oneshot::Receiver<Result<Applied, BrokerError>> {
    let (reply, response) = oneshot::channel();
    let command = Box::new(command);
    drop(proposals.send(BackendMessage::Command { command, reply }));
    response
}

impl MetadataHandle {
    /// Starts the backend's thread.
    pub fn start(
        backend: Backend,
        membership: Option<QuorumJoinConfig>,
        own_id: BrokerId,
        clock: Clock,
        session: Session,
    ) -> std::io::Result<(MetadataHandle, PendingReconciler)> {
        let image = Arc::new(ArcSwap::new(backend.image().clone()));
        let metadata_log_addresses = Arc::new(match &backend {
            Backend::Local(_) => BTreeSet::new(),
            Backend::Quorum(quorum) => quorum.logged_addresses(INTERNAL_LISTENER),
        });
        let (topology_sender, topology) = watch::channel(0);
        let (reconciled_sender, reconciled) = watch::channel(0);
        let (proposals, mailbox) = mpsc::unbounded_channel();
        let (image_changed, images) = threads::channel();
        let (outbox, outgoing) = mpsc::unbounded_channel();
        let failure = Arc::new(Failure::default());
        let bootstrap = membership.map(|membership| {
            let link = QuorumLink {
                image: image.clone(),
                own_id,
                proposals: proposals.downgrade(),
            };
            (membership.start_transport)(link, outgoing);
            membership.bootstrap
        });
        let driver = MetadataDriver::new(backend, own_id, bootstrap, session);
        let (status, quorum) = watch::channel(driver.status().clone());
        let (security_sender, security) = watch::channel(driver.image().security().revision());
        let thread = MetadataThread {
            driver,
            clock,
            failure: failure.clone(),
            image: image.clone(),
            image_changed,
            status,
            security: security_sender,
            outbox,
            replies: HashMap::new(),
            remote_replies: HashMap::new(),
            last_leader: None,
        };
        let runtime = Handle::try_current().ok();
        std::thread::Builder::new()
            .name("metadata".to_owned())
            .spawn(move || thread.run(mailbox, runtime))?;
        let link = reconcile::Link {
            image: image.clone(),
            image_changed: images,
            proposals: proposals.downgrade(),
            topology: topology_sender,
            reconciled: reconciled_sender,
        };
        let handle = MetadataHandle {
            image,
            topology,
            reconciled,
            proposals,
            quorum,
            security,
            own_id,
            failure: failure.clone(),
            metadata_log_addresses,
            producer_ids: Arc::default(),
            barriers: Arc::default(),
        };
        Ok((handle, PendingReconciler { failure, link }))
    }

    /// Returns the quorum's status. A single broker is its own leader.
    pub fn quorum(&self) -> Status {
        self.quorum.borrow().clone()
    }

    pub fn own_id(&self) -> BrokerId {
        self.own_id
    }

    /// Delivers a quorum message from another broker.
    pub(crate) fn deliver(&self, from: BrokerId, message: Bytes) -> Result<(), WireError> {
        let message = Message::decode(message)?;
        drop(self.proposals.send(BackendMessage::Raft { from, message }));
        Ok(())
    }

    /// Reports that a broker of another cluster has contacted this process as one of its members.
    /// If this broker is a single-broker cluster, it shuts down.
    pub(crate) fn report_claimed_by(&self, cluster: ClusterId) {
        let (by, broker) = (cluster, self.own_id);
        drop(self.proposals.send(BackendMessage::ClaimedByOtherCluster {
            cluster: by,
            broker,
        }));
    }

    /// Appends another broker's command to the log. Returns `None` if this broker does not lead the
    /// quorum.
    pub(crate) async fn append(&self, command: EncodedCommand) -> Option<Position> {
        let (reply, appended) = oneshot::channel();
        drop(
            self.proposals
                .send(BackendMessage::Append { command, reply }),
        );
        appended.await.ok().flatten()
    }

    /// Returns the current metadata image.
    pub fn image(&self) -> Arc<Image> {
        self.image.load_full()
    }

    /// Returns the freshness of the metadata and whether this broker leads the quorum. Call this
    /// before [`MetadataHandle::image`]: the freshness only holds for images that are loaded
    /// afterwards.
    pub fn leadership(&self) -> QuorumLeadership {
        let status = self.quorum.borrow();
        QuorumLeadership {
            confirmed_at_ms: status.fresh_as_of_ms.unwrap_or(0),
            is_quorum_leader: status.leader == Some(self.own_id),
        }
    }

    /// Returns a revision that increases with every change of topics, leaders or brokers.
    pub fn topology_revision(&self) -> u64 {
        *self.topology.borrow()
    }

    /// Subscribes to changes of topics, leaders and brokers.
    pub fn watch_topology(&self) -> watch::Receiver<u64> {
        self.topology.clone()
    }

    /// Subscribes to changes of users, rules, quotas, issuers and the login switch.
    pub fn watch_security(&self) -> watch::Receiver<Revision> {
        self.security.clone()
    }

    /// Whether the metadata lists this broker as a replica of the partition. An open log does not
    /// imply that: a removed replica stays open for a while, but is stale.
    pub fn is_replica_of(&self, key: PartitionKey) -> bool {
        let (image, own_id) = (self.image(), self.own_id);
        image
            .partition(key)
            .is_some_and(|it| it.replicas.contains(&own_id))
    }

    /// Returns a message if this broker has been permanently removed from the cluster.
    pub fn decommission_message(&self) -> Option<String> {
        let own_id = self.own_id;
        self.image()
            .broker(own_id)
            .is_none()
            .then(|| format!("broker {own_id} was decommissioned"))
    }

    /// Proposes a command. On success it is durable and in the image.
    pub async fn propose<C: TypedCommand>(&self, command: C) -> Result<C::Response, BrokerError> {
        let response = send(&self.proposals, command.into()).await;
        let applied = response.unwrap_or_else(|_| {
            let reason = self.failure.reason();
            Err(reason.map_or(BrokerError::Draining, BrokerError::StorageFailed))
        })?;
        Ok(C::response(applied))
    }

    /// Like `propose`, for an idempotent command. An unknown outcome is reported as a retryable
    /// error.
    pub async fn propose_idempotent<C: TypedCommand>(
        &self,
        command: C,
    ) -> Result<C::Response, BrokerError> {
        self.propose(command).await.map_err(|error| match error {
            BrokerError::CommandOutcomeUnknown => BrokerError::NoQuorum,
            error => error,
        })
    }

    /// Raises the cluster's feature level to at least `level`, which prevents a downgrade.
    pub async fn raise_feature_level(&self, level: u32) -> Result<(), BrokerError> {
        if level > self.image().feature_level() {
            self.propose_idempotent(Command::RaiseFeatureLevel { level })
                .await?;
        }
        Ok(())
    }

    /// Waits until the image contains every change committed before this call, or until a timeout.
    /// Returns immediately in a single-broker cluster, or if the quorum has no leader.
    pub async fn catch_up(&self) {
        let image = self.image();
        if image.brokers().count() < 2 || self.quorum.borrow().leader.is_none() {
            return;
        }
        // A no-op barrier that is applied after all earlier commands.
        let level = image.feature_level();
        let barrier = self.propose(Command::RaiseFeatureLevel { level });
        drop(tokio::time::timeout(CATCH_UP_TIMEOUT, barrier).await);
    }

    /// Returns `true` once the image contains every change committed before this call, or `false` if
    /// the quorum does not confirm that.
    pub async fn confirm_image(&self) -> bool {
        let level = self.image().feature_level();
        self.propose(Command::RaiseFeatureLevel { level })
            .await
            .is_ok()
    }

    /// Like [`MetadataHandle::confirm_image`], for requests that any reader can cause. Concurrent
    /// callers share one entry of the metadata log, and give up after a short timeout.
    pub(crate) async fn confirm_image_shared(&self) -> bool {
        let requested_at = Instant::now();
        if self.image().brokers().count() < 2 {
            return true;
        }
        let confirm = async {
            let mut barriers = self.barriers.lock().await;
            if barriers.has_one_since(requested_at) {
                return true;
            }
            if let Some(deadline) = barriers.throttled_until(Instant::now()) {
                sleep_until(deadline).await;
            }
            let started_at = Instant::now();
            // A cancelled proposal stays queued, so callers that are about to time out start none.
            let is_confirmed = started_at < requested_at + CATCH_UP_TIMEOUT / 2
                && self.quorum.borrow().leader.is_some()
                && self.confirm_image().await;
            if is_confirmed {
                barriers.record(started_at);
            }
            is_confirmed
        };
        tokio::time::timeout(CATCH_UP_TIMEOUT, confirm).await == Ok(true)
    }

    /// Waits until the partitions have been opened and closed to match the current image.
    pub async fn wait_reconciled(&self) {
        let revision = self.image().revision().0;
        let mut reconciled = self.reconciled.clone();
        // Fails only if the broker is shutting down.
        drop(reconciled.wait_for(|done| *done >= revision).await);
    }

    /// Allocates a producer id that is unique in the cluster.
    pub async fn allocate_producer_id(&self) -> Result<ProducerId, BrokerError> {
        let mut ids = self.producer_ids.lock().await;
        if ids.is_empty() {
            let count = PRODUCER_ID_BLOCK;
            let block = self
                .propose_idempotent(AllocateProducerIds { count })
                .await?;
            *ids = block.start.0..block.end.0;
        }
        Ok(ProducerId(ids.next().expect("a block is never empty")))
    }

    /// Returns the id and next epoch of a named producer.
    pub async fn init_named_producer(
        &self,
        name: ProducerName,
    ) -> Result<(ProducerId, i16), BrokerError> {
        let time_ms = wall_ms();
        let producer = self
            .propose_idempotent(InitNamedProducer { name, time_ms })
            .await?;
        Ok((producer.id, producer.epoch))
    }

    /// Transfers the quorum's leadership, if this broker has it and another voter can take it. Waits for the successor.
    pub async fn resign(&self) {
        let (reply, has_successor) = oneshot::channel();
        drop(self.proposals.send(BackendMessage::Resign { reply }));
        if has_successor.await == Ok(true) {
            let has_new_leader =
                |status: &Status| status.leader.is_some_and(|id| id != self.own_id);
            drop(self.quorum.clone().wait_for(has_new_leader).await);
        }
    }

    /// Returns the internal addresses that the metadata log contained at startup.
    pub fn metadata_log_addresses(&self) -> &BTreeSet<String> {
        &self.metadata_log_addresses
    }

    /// Spawns a task that is cancelled when the metadata thread exits. A task that outlived the
    /// thread with a handle would keep the data directory locked.
    pub fn spawn_until_stopped(&self, task: impl Future<Output = ()> + Send + 'static) {
        let proposals = self.proposals.clone();
        spawn(async move {
            tokio::select! {
                () = task => {}
                () = proposals.closed() => {}
            }
        });
    }

    /// Stops both threads after all earlier proposals are processed.
    pub async fn stop(&self) {
        let (done, stopped) = oneshot::channel();
        drop(self.proposals.send(BackendMessage::Stop { done }));
        drop(stopped.await);
        let mut reconciled = self.reconciled.clone();
        // The reconciler exits once its notification channel is closed.
        while reconciled.changed().await.is_ok() {}
    }
}
