//! What a storage thread is told.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use headwater_core::ids::Peer;
use headwater_core::monitor::FollowerLags;
use headwater_core::replica::{Append, Fetch, Input, Replica, ReplicaConfig};
use headwater_core::role::Role;
use headwater_log::{LogError, PartitionKey, RecoveryReport};
use headwater_record::Offset;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::reply::ReplyTo;
use super::round::RoundDone;
use super::shown::Shown;

/// What a storage thread is told.
pub enum Message {
    /// Open a partition, making it if it is not there.
    Open(Box<Open>),
    /// Forget a partition. Its requests are answered; its files stay.
    Close {
        /// Which one.
        key: PartitionKey,
        /// Told when nothing holds its files any more.
        done: oneshot::Sender<()>,
    },
    /// Append a batch. The shard chooses the ticket.
    Append {
        /// Where.
        key: PartitionKey,
        /// What.
        append: Append,
        /// Where the outcome goes.
        reply: ReplyTo,
    },
    /// Move the log start.
    DeleteRecords {
        /// Where.
        key: PartitionKey,
        /// The new log start; `None` is the high watermark.
        before: Option<Offset>,
        /// Where the outcome goes.
        reply: ReplyTo,
    },
    /// Lead a partition from now on, or follow.
    Role(PartitionKey, Role),
    /// What a follower says to this leader.
    Fetched {
        /// Which partition.
        key: PartitionKey,
        /// Who.
        by: Peer,
        /// What it needs, and how far it has got.
        fetch: Fetch,
    },
    /// What the leader has answered to this follower.
    Replicate {
        /// Which partition.
        key: PartitionKey,
        /// Records, or where the logs part.
        input: Input,
        /// Given back when the replica has taken them.
        memory: ReplicationMemory,
    },
    /// Anything else that a replica is told, if it is here.
    To(PartitionKey, Input),
    /// Look at a replica, if it is here.
    Look(PartitionKey, Box<dyn FnOnce(&Replica) + Send>),
    /// Report the state of followers and of the syncer.
    Survey(oneshot::Sender<Survey>),
    /// From the syncer.
    RoundDone(RoundDone),
    /// From another shard: the data directory has failed.
    StorageFailed,
    /// Answer everything, sync and close all partitions, end the thread.
    Stop {
        /// The first error, if any.
        done: oneshot::Sender<Result<(), LogError>>,
    },
}

/// The response to [`Message::Survey`].
pub struct Survey {
    /// The followers of the partitions that the shard leads.
    pub followers: FollowerLags,
    /// Age of the running sync round; zero without one.
    pub syncing_for: Duration,
}

/// Room for one message of a leader, shared by the partitions that it is about.
/// Holds a slot of that leader's stream and bytes of the followers' share.
pub type ReplicationMemory = Arc<[OwnedSemaphorePermit; 2]>;

/// How much of a partition is in the tier.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tiered {
    /// First offset in the tier.
    pub start: Offset,
    /// Offset after the last.
    pub end: Offset,
    /// The tier is on the same disk: copies outside of it only take room.
    pub eager: bool,
}

impl From<Tiered> for Input {
    fn from(Tiered { start, end, eager }: Tiered) -> Input {
        Input::Tiered { start, end, eager }
    }
}

/// A partition to be opened.
pub struct Open {
    /// Where it is shown.
    pub shown: Arc<Shown>,
    /// Its settings.
    pub config: ReplicaConfig,
    /// What it is there for.
    pub role: Role,
    /// What of it is in the tier.
    pub tiered: Option<Tiered>,
    /// The broker was stopped cleanly: nothing has to be recovered.
    pub clean: bool,
    /// What was found.
    pub done: oneshot::Sender<Result<RecoveryReport, LogError>>,
}

/// The way to a shard. Bounded by the memory of those who send: every request holds its bytes.
#[derive(Clone)]
pub struct ShardMailbox(pub(super) mpsc::Sender<Message>);

impl ShardMailbox {
    /// Sends. After the shard has stopped the message is dropped, and with it the way back.
    pub fn send(&self, message: Message) {
        drop(self.0.send(message));
    }
}
