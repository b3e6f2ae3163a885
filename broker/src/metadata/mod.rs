//! The cluster's metadata in this process: one thread owns the backend and decides the order of
//! commands, alone or with other brokers; a second one opens and closes partitions as the newest image
//! says; everybody else reads images and proposes.

mod changes;
mod driver;
mod failure;
pub mod in_sync;
mod link;
pub mod log_ends;
mod member;
mod reconcile;
mod underway;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::sync::mpsc as threads;

use arc_swap::ArcSwap;
use bytes::Bytes;
use headwater_core::ids::{BrokerId, ClusterId, ProducerId};
use headwater_core::limits::PRODUCER_ID_BLOCK;
use headwater_core::metadata::{
    AllocateProducerIds, Answered, Applied, Command, EncodedCommand, Image, InitNamedProducer,
    LocalBackend, RegisterBroker, WireError,
};
use headwater_core::names::ProducerName;
use headwater_core::quorum::{Input, Message, Position, Quorum, Status, Voters};
use headwater_log::{Disk, PartitionKey};
pub use reconcile::Reconciler;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, mpsc, oneshot, watch};

use self::driver::{Backend, Driver, Founding};
use self::failure::{Failure, StopsOnPanic};
pub(crate) use self::link::{QuorumLink, StartTransport};
pub(crate) use self::member::Parcel;
use self::member::{FromOthers, Member, MemberParts};
pub(crate) use self::underway::Forwarded;
use crate::clock::{Clock, wall_ms};
use crate::error::BrokerError;
use crate::limits::CATCH_UP_TIMEOUT;
use crate::net::INTERNAL_LISTENER;
use crate::session::Session;
use crate::storage::Storage;

/// Reads and changes the metadata. Cheap to clone.
#[derive(Clone)]
pub struct MetadataHandle {
    image: Arc<ArcSwap<Image>>,
    /// The revision of the last change of topics, leaders or brokers that was carried out.
    topology: watch::Receiver<u64>,
    /// The revision that was carried out.
    carried_out: watch::Receiver<u64>,
    proposals: mpsc::UnboundedSender<Proposal>,
    quorum: watch::Receiver<Status>,
    own: BrokerId,
    failure: Arc<Failure>,
    logged_addresses: Arc<BTreeSet<String>>,
    /// Ids of this broker's block that are not handed out yet.
    producer_ids: Arc<Mutex<Range<i64>>>,
}

/// What this broker may take for granted by the metadata that it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    /// By the monotonic clock: the image here has all that the quorum had committed at this time, and the quorum had this
    /// process for the broker that it is. [`u64::MAX`] in a cluster of one, whose metadata nobody else changes.
    pub confirmed_ms: u64,
    /// Whether this broker leads the quorum.
    pub is_quorum_leader: bool,
}

/// What became of a command.
type Decision = Result<Applied, BrokerError>;

/// The way back of a decision.
type Reply = oneshot::Sender<Decision>;

/// What the backend's thread is told.
enum Proposal {
    Command { command: Box<Command>, reply: Reply },
    FromOthers(FromOthers),
    Claimed { by: ClusterId, broker: BrokerId },
    Stop { done: oneshot::Sender<()> },
}

/// Whose metadata it is.
pub(crate) enum Decider {
    /// This broker's, which is alone.
    Alone(LocalBackend),
    /// That of several brokers.
    Quorum(Box<Quorum>),
}

/// The way of a broker to others, and back.
pub(crate) struct Membership {
    /// How the broker has registered.
    pub(crate) registration: RegisterBroker,
    pub(crate) start_transport: StartTransport,
    /// The data directory.
    pub(crate) disk: Arc<dyn Disk>,
}

/// Metadata that is decided on, and that nobody carries out yet.
pub(crate) struct Undone {
    failure: Arc<Failure>,
    link: reconcile::Link,
}

impl Undone {
    /// Has every newer image carried out from now on. The reconciler has done so with the present one.
    pub(crate) fn begin(
        self,
        reconciler: Reconciler,
        storage: Arc<Storage>,
    ) -> std::io::Result<()> {
        if let Some(reason) = self.failure.attach(storage) {
            return Err(std::io::Error::other(reason));
        }
        let revision = reconciler.image.revision().0;
        self.link.topology.send_replace(revision);
        self.link.carried_out.send_replace(revision);
        let thread = std::thread::Builder::new().name("reconciler".to_owned());
        thread.spawn(move || {
            let _guard = StopsOnPanic(self.failure, "reconciler");
            reconciler.run(&self.link);
        })?;
        Ok(())
    }
}

/// Hands a command to the backend's thread; the outcome comes by what is returned.
fn send(
    proposals: &mpsc::UnboundedSender<Proposal>,
    command: Command,
) -> oneshot::Receiver<Result<Applied, BrokerError>> {
    let (reply, answer) = oneshot::channel();
    let command = Box::new(command);
    drop(proposals.send(Proposal::Command { command, reply }));
    answer
}

impl MetadataHandle {
    /// Starts the thread that decides.
    pub(crate) fn start(
        decider: Decider,
        membership: Option<Membership>,
        own: BrokerId,
        clock: Clock,
        session: Session,
    ) -> std::io::Result<(MetadataHandle, Undone)> {
        let image = match &decider {
            Decider::Alone(alone) => alone.image(),
            Decider::Quorum(quorum) => quorum.image(),
        };
        let image = Arc::new(ArcSwap::new(image.clone()));
        let logged_addresses = Arc::new(match &decider {
            Decider::Alone(_) => BTreeSet::new(),
            Decider::Quorum(quorum) => quorum.logged_addresses(INTERNAL_LISTENER),
        });
        let (changed, topology) = watch::channel(0);
        let (done, carried_out) = watch::channel(0);
        let (proposals, mailbox) = mpsc::unbounded_channel();
        let (news, images) = threads::channel();
        let is_alone = matches!(decider, Decider::Alone(_));
        let (status, quorum) = watch::channel(Status {
            leader: is_alone.then_some(own),
            informed_ms: is_alone.then_some(u64::MAX),
            voters: Voters::alone(own),
            ..Status::default()
        });
        let (post, parcels) = mpsc::unbounded_channel();
        let parts = MemberParts {
            post,
            clock,
            session,
            status,
        };
        let backend = match decider {
            Decider::Alone(alone) => Backend::Alone(Box::new(alone)),
            Decider::Quorum(quorum) => {
                Backend::Quorum(Box::new(Member::new(*quorum, parts.clone())))
            }
        };
        let failure = Arc::new(Failure::default());
        let founding = membership.map(|membership| {
            let link = QuorumLink {
                image: image.clone(),
                own,
                proposals: proposals.downgrade(),
            };
            (membership.start_transport)(link, parcels);
            Founding {
                disk: membership.disk,
                own: membership.registration,
                parts,
            }
        });
        let driver = Driver {
            backend,
            founding,
            failure: failure.clone(),
            image: image.clone(),
            news,
        };
        let runtime = Handle::try_current().ok();
        std::thread::Builder::new()
            .name("metadata".to_owned())
            .spawn(move || driver.run(mailbox, runtime))?;
        let link = reconcile::Link {
            image: image.clone(),
            news: images,
            proposals: proposals.downgrade(),
            topology: changed,
            carried_out: done,
        };
        let handle = MetadataHandle {
            image,
            topology,
            carried_out,
            proposals,
            quorum,
            own,
            failure: failure.clone(),
            logged_addresses,
            producer_ids: Arc::default(),
        };
        Ok((handle, Undone { failure, link }))
    }

    /// How the quorum stands. A broker that is alone leads it.
    pub fn quorum(&self) -> Status {
        self.quorum.borrow().clone()
    }

    /// The id of this broker.
    pub(crate) fn own(&self) -> BrokerId {
        self.own
    }

    /// Takes what another broker of the quorum says.
    pub(crate) fn deliver(&self, from: BrokerId, message: Bytes) -> Result<(), WireError> {
        let message = Message::decode(message)?;
        let input = FromOthers::Input(Input::Message { from, message });
        drop(self.proposals.send(Proposal::FromOthers(input)));
        Ok(())
    }

    /// Reports that another cluster's quorum has addressed this broker by its id. A cluster of one stops then.
    pub(crate) fn claimed_by(&self, cluster: ClusterId) {
        let (by, broker) = (cluster, self.own);
        drop(self.proposals.send(Proposal::Claimed { by, broker }));
    }

    /// Puts another broker's command into the log; `None` if this one does not lead the quorum.
    pub(crate) async fn place(&self, command: EncodedCommand) -> Option<Position> {
        let (reply, placed) = oneshot::channel();
        let place = FromOthers::Place { command, reply };
        drop(self.proposals.send(Proposal::FromOthers(place)));
        placed.await.ok().flatten()
    }

    /// The metadata as of now.
    pub fn image(&self) -> Arc<Image> {
        self.image.load_full()
    }

    /// How new the image is that [`MetadataHandle::image`] gives from now on. Ask first, then take the image.
    pub fn leadership(&self) -> Leadership {
        let status = self.quorum.borrow();
        Leadership {
            confirmed_ms: status.informed_ms.unwrap_or(0),
            is_quorum_leader: status.leader == Some(self.own),
        }
    }

    /// Rises with every change of topics, leaders and brokers.
    pub fn topology(&self) -> u64 {
        *self.topology.borrow()
    }

    /// Tells of every change of topics, leaders and brokers.
    pub fn watch_topology(&self) -> watch::Receiver<u64> {
        self.topology.clone()
    }

    /// Whether this broker is one of the partition's replicas. A removed replica stays open for a while, and is stale.
    pub fn holds(&self, key: PartitionKey) -> bool {
        let (image, own) = (self.image(), self.own);
        image
            .partition(key)
            .is_some_and(|it| it.replicas.contains(&own))
    }

    /// What to say of this broker if the cluster goes on without it for good.
    pub fn retired(&self) -> Option<String> {
        let own = self.own;
        let is_retired = self.image().broker(own).is_none();
        is_retired.then(|| format!("broker {own} was decommissioned"))
    }

    /// Proposes a command. It is durable, and in the image, when this returns.
    pub async fn propose<C: Answered>(&self, command: C) -> Result<C::Answer, BrokerError> {
        let answer = send(&self.proposals, command.into()).await;
        let applied = answer.unwrap_or_else(|_| {
            let reason = self.failure.reason();
            Err(reason.map_or(BrokerError::Draining, BrokerError::StorageFailed))
        })?;
        Ok(C::answer(applied))
    }

    /// The same for a command that does no harm if it is applied twice. A client may then retry after an unknown outcome.
    pub async fn propose_repeatable<C: Answered>(
        &self,
        command: C,
    ) -> Result<C::Answer, BrokerError> {
        self.propose(command).await.map_err(|error| match error {
            BrokerError::CommandUnknown => BrokerError::NoQuorum,
            error => error,
        })
    }

    /// Raises the cluster's feature level to at least `level`, which rules out a return to an older version.
    pub async fn raise_feature_level(&self, level: u32) -> Result<(), BrokerError> {
        if level > self.image().feature_level() {
            self.propose_repeatable(Command::RaiseFeatureLevel { level })
                .await?;
        }
        Ok(())
    }

    /// Waits until the image has every change that was committed before this call. Without a quorum it stays as it is.
    pub async fn catch_up(&self) {
        let image = self.image();
        if image.brokers().count() < 2 || self.quorum.borrow().leader.is_none() {
            return;
        }
        // Changes nothing, and is applied after all earlier commands.
        let level = image.feature_level();
        let barrier = self.propose(Command::RaiseFeatureLevel { level });
        drop(tokio::time::timeout(CATCH_UP_TIMEOUT, barrier).await);
    }

    /// Waits until partitions are open and closed as the present image says.
    pub async fn carried_out(&self) {
        let revision = self.image().revision().0;
        let mut carried_out = self.carried_out.clone();
        // Fails only if the broker stops.
        drop(carried_out.wait_for(|done| *done >= revision).await);
    }

    /// An id that nobody else will ever have.
    pub async fn allocate_producer_id(&self) -> Result<ProducerId, BrokerError> {
        let mut ids = self.producer_ids.lock().await;
        if ids.is_empty() {
            let count = PRODUCER_ID_BLOCK;
            let block = self
                .propose_repeatable(AllocateProducerIds { count })
                .await?;
            *ids = block.start.0..block.end.0;
        }
        Ok(ProducerId(ids.next().expect("a block is never empty")))
    }

    /// The next epoch of a named producer.
    pub async fn init_named_producer(
        &self,
        name: ProducerName,
    ) -> Result<(ProducerId, i16), BrokerError> {
        let time_ms = wall_ms();
        let producer = self
            .propose_repeatable(InitNamedProducer { name, time_ms })
            .await?;
        Ok((producer.id, producer.epoch))
    }

    /// Transfers the quorum's leadership, if this broker has it and another voter can take it. Waits for the successor.
    pub(crate) async fn resign(&self) {
        let (reply, has_successor) = oneshot::channel();
        let resign = FromOthers::Resign { reply };
        drop(self.proposals.send(Proposal::FromOthers(resign)));
        if has_successor.await == Ok(true) {
            let is_succeeded = |status: &Status| status.leader.is_some_and(|id| id != self.own);
            drop(self.quorum.clone().wait_for(is_succeeded).await);
        }
    }

    /// The internal addresses in the metadata log as it was at the start.
    pub(crate) fn logged_addresses(&self) -> &BTreeSet<String> {
        &self.logged_addresses
    }

    /// Ends both threads; what was proposed before is done.
    pub async fn stop(&self) {
        let (done, stopped) = oneshot::channel();
        drop(self.proposals.send(Proposal::Stop { done }));
        drop(stopped.await);
        let mut carried_out = self.carried_out.clone();
        // The reconciler ends when there is no more news.
        while carried_out.changed().await.is_ok() {}
    }
}
