//! The thread that owns the metadata backend. It orders commands and publishes each new image.

use std::sync::mpsc::Sender;
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwap;
use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{
    Command, Image, LocalBackend, MetadataError, REPLICAS_LEVEL, RegisterBroker,
};
use headwater_core::quorum::Quorum;
use headwater_log::Disk;
use tokio::runtime::Handle;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::timeout;

use super::failure::{Failure, PanicGuard};
use super::member::{Member, MemberEvent, MemberParts};
use super::{BackendMessage, Reply};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{METADATA_COMMANDS_PER_GROUP_MAX, QUORUM_TICK};
use crate::storage::data_dir::Storage;

/// The backend that orders commands.
pub(super) enum Backend {
    /// A local backend, for a single broker.
    Local(Box<LocalBackend>),
    /// The quorum of several brokers.
    Quorum(Box<Member>),
}

/// Everything that a single broker needs to bootstrap a quorum when another broker joins.
pub(super) struct QuorumBootstrap {
    pub(super) disk: Arc<dyn Disk>,
    /// This broker's registration. It is proposed again at bootstrap, because a cluster below
    /// feature level 3 has not stored the broker's addresses.
    pub(super) registration: RegisterBroker,
    pub(super) parts: MemberParts,
}

pub(super) struct Driver {
    pub(super) backend: Backend,
    /// `None` if this broker cannot communicate with other brokers, and so cannot form a quorum.
    pub(super) bootstrap: Option<QuorumBootstrap>,
    pub(super) failure: Arc<Failure>,
    pub(super) image: Arc<ArcSwap<Image>>,
    /// Notifies the reconciler of a new image.
    pub(super) image_changed: Sender<()>,
}

impl Driver {
    pub(super) fn run(
        mut self,
        mut mailbox: UnboundedReceiver<BackendMessage>,
        runtime: Option<Handle>,
    ) {
        let _guard = PanicGuard(self.failure.clone(), "metadata");
        // The loop ends at the first failure, because a failed write or sync is never retried.
        while self.failure.reason().is_none() {
            let first = match (&self.backend, &runtime) {
                (Backend::Quorum(_), Some(runtime)) => {
                    match runtime.block_on(async { timeout(QUORUM_TICK, mailbox.recv()).await }) {
                        Ok(None) => return,
                        Ok(first) => first,
                        Err(_) => None,
                    }
                }
                _ => match mailbox.blocking_recv() {
                    None => return,
                    first => first,
                },
            };
            // Group commit: all queued commands are written together and share the same syncs.
            let mut group = Vec::new();
            let mut stop = None;
            let rest = std::iter::from_fn(|| mailbox.try_recv().ok())
                .take(METADATA_COMMANDS_PER_GROUP_MAX - 1);
            for proposal in first.into_iter().chain(rest) {
                match proposal {
                    BackendMessage::Command { command, reply } => group.push((*command, reply)),
                    BackendMessage::Quorum(event) => self.handle_event(event),
                    BackendMessage::ClaimedByOtherCluster {
                        cluster: by,
                        broker,
                    } => self.stop_if_single_broker(by, broker),
                    BackendMessage::Stop { done } => stop = Some(done),
                }
            }
            self.propose(group);
            if let Some(done) = stop {
                drop(self);
                let _ = done.send(());
                return;
            }
        }
    }

    fn handle_event(&mut self, event: MemberEvent) {
        match (&mut self.backend, event, self.failure.storage.get()) {
            (Backend::Quorum(member), event, _) => member.handle_event(event),
            // Other brokers treat this one as a member of their quorum, but it uses the local
            // backend. Continuing as a single broker would split the cluster in two.
            (Backend::Local(_), MemberEvent::Input(_), Some(storage)) => storage.abort(
                "other brokers know this broker as a member of their cluster, but its data \
                 directory is from before they joined; replace the broker with an empty data \
                 directory",
            ),
            (Backend::Local(_), ..) => {}
        }
    }

    /// Shuts down a single-broker cluster that another cluster regards as its member. This happens
    /// when a broker loses its disk and restarts with `--form`; it would otherwise serve an empty
    /// cluster to the original cluster's clients.
    fn stop_if_single_broker(&self, cluster: ClusterId, broker: BrokerId) {
        if let (Backend::Local(_), Some(storage)) = (&self.backend, self.failure.storage.get()) {
            storage.abort(&format!(
                "brokers of cluster {cluster} know this address as their broker {broker}, but the data directory \
                 belongs to another cluster; if this broker lost its disk, run `headwater broker replace {broker}` and \
                 start it with an empty data directory and join instead of --form; otherwise stop those brokers"
            ));
        }
    }

    fn propose(&mut self, group: Vec<(Command, Reply)>) {
        if let Err(error) = self.bootstrap_quorum_on_join(&group) {
            return self.handle_failure(&error, group.into_iter().map(|(_, reply)| reply));
        }
        match &mut self.backend {
            Backend::Local(local) => {
                let (commands, replies): (Vec<Command>, Vec<Reply>) = group.into_iter().unzip();
                match retry_with_reserve(&self.failure.storage, || local.propose_all(&commands)) {
                    Ok(results) => {
                        publish(local.image(), &self.image, &self.image_changed);
                        for (reply, result) in replies.into_iter().zip(results) {
                            drop(reply.send(result.map_err(BrokerError::from)));
                        }
                    }
                    Err(error) => self.handle_failure(&error, replies),
                }
            }
            Backend::Quorum(member) => {
                for (command, reply) in group {
                    member.propose(&command, reply);
                }
                match retry_with_reserve(&self.failure.storage, || member.step()) {
                    Ok(()) => {
                        publish(member.image(), &self.image, &self.image_changed);
                        member.send_replies();
                    }
                    Err(error) => self.handle_failure(&error, []),
                }
            }
        }
    }

    /// Converts the local backend into a quorum when another broker first registers.
    fn bootstrap_quorum_on_join(
        &mut self,
        group: &[(Command, Reply)],
    ) -> Result<(), MetadataError> {
        let (Backend::Local(local), Some(bootstrap)) = (&mut self.backend, &self.bootstrap) else {
            return Ok(());
        };
        let is_joining = |(command, _): &(Command, Reply)| match command {
            Command::RegisterBroker(register) => register.storage != bootstrap.registration.storage,
            _ => false,
        };
        if !group.iter().any(is_joining) {
            return Ok(());
        }
        let level = REPLICAS_LEVEL;
        local.propose(Command::RaiseFeatureLevel { level })?;
        let own_id = local.propose(bootstrap.registration.clone())?.broker;
        let quorum = Quorum::bootstrap(bootstrap.disk.clone(), local, own_id)?;
        tracing::info!(%own_id, "another broker is joining; a quorum manages the metadata from now on");
        let member = Member::new(quorum, bootstrap.parts.clone());
        self.backend = Backend::Quorum(Box::new(member));
        Ok(())
    }

    fn handle_failure(&self, error: &MetadataError, replies: impl IntoIterator<Item = Reply>) {
        let is_full = error.is_full();
        let storage = if is_full {
            self.failure.storage.get()
        } else {
            self.failure.record(&error.to_string())
        };
        match storage {
            Some(storage) if is_full => storage.mark_full(),
            Some(storage) => storage.fail_with(&error.to_string()),
            None => tracing::error!(%error, "the metadata cannot be written"),
        }
        for reply in replies {
            drop(reply.send(Err(if is_full {
                BrokerError::StorageFull
            } else {
                BrokerError::StorageFailed(error.to_string())
            })));
        }
    }
}

/// Runs `write`. If the disk is full, releases the reserved disk space and retries once. Metadata
/// must stay writable on a full disk, because freeing space itself takes a command, such as a topic
/// deletion or a tier head commit that allows local copies to be dropped.
fn retry_with_reserve<T>(
    storage: &OnceLock<Arc<Storage>>,
    mut write: impl FnMut() -> Result<T, MetadataError>,
) -> Result<T, MetadataError> {
    let has_released = || {
        let storage = storage.get();
        storage.is_some_and(|storage| storage.release_reserve().is_ok())
    };
    match write() {
        Err(error) if error.is_full() && has_released() => write(),
        written => written,
    }
}

fn publish(image: &Arc<Image>, published: &ArcSwap<Image>, image_changed: &Sender<()>) {
    if !Arc::ptr_eq(image, &published.load()) {
        published.store(image.clone());
        let _ = image_changed.send(());
    }
}
