//! Messages to a storage thread.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak, mpsc};
use std::time::Duration;

use headwater_core::ids::Peer;
use headwater_core::monitor::FollowerLags;
use headwater_core::node::{OpenReplica, SyncRoundResult};
use headwater_core::replica::{Append, Fetch, Input, Replica};
use headwater_core::role::Role;
use headwater_log::{LogError, PartitionKey, RecoveryReport};
use headwater_record::Offset;
use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::published::Publisher;
use super::reply::ReplyTo;

/// A message to a shard.
pub enum Message {
    /// Open a partition, creating it if necessary.
    Open(Box<OpenRequest>),
    /// Close a partition. Its pending requests are completed, and its files are kept.
    Close {
        key: PartitionKey,
        /// Signalled once its files are released.
        done: oneshot::Sender<()>,
    },
    /// Append a batch. The shard assigns the ticket.
    Append {
        key: PartitionKey,
        append: Append,
        reply: ReplyTo,
    },
    /// Advance the log start offset.
    DeleteRecords {
        key: PartitionKey,
        /// The new log start; `None` is the high watermark.
        before: Option<Offset>,
        reply: ReplyTo,
    },
    /// Become the partition's leader or a follower.
    Role(PartitionKey, Role),
    /// A follower's fetch request to this leader.
    FollowerFetch {
        key: PartitionKey,
        follower: Peer,
        /// The follower's request and progress.
        fetch: Fetch,
    },
    /// The leader's response to this follower.
    Replicate {
        key: PartitionKey,
        /// Records, or the point where the logs diverge.
        input: Input,
        /// Released once the replica has processed the input.
        memory: ReplicationMemory,
    },
    /// Any other input for a replica. Ignored if the replica is not open.
    Input(PartitionKey, Input),
    /// Run a closure on a replica. Ignored if the replica is not open.
    Inspect(PartitionKey, Box<dyn FnOnce(&Replica) + Send>),
    /// Report the lag of followers and the age of the running sync round.
    Health(oneshot::Sender<ShardHealth>),
    /// The syncer has completed a round.
    RoundDone(SyncRoundResult),
    /// Another thread has run a step of the shard, and left work that the shard's own thread must
    /// do.
    Wake,
    /// Another shard reports that the data directory has failed.
    StorageFailed,
    /// Exit the thread without closing anything, as in a crash. The next start recovers.
    Abandon,
    /// Complete all requests, sync and close all partitions, and exit the thread.
    Stop {
        /// The first error, if any.
        done: oneshot::Sender<Result<(), LogError>>,
    },
}

/// The response to [`Message::Health`].
pub struct ShardHealth {
    /// The lag of the followers of the partitions that the shard leads.
    pub followers: FollowerLags,
    /// Age of the running sync round; zero if there is none.
    pub syncing_for: Duration,
}

/// The permits for one replication response, shared by the partitions that it covers. One is a slot
/// in the stream from that leader, and the other is bytes of the followers' memory share.
pub type ReplicationMemory = Arc<[OwnedSemaphorePermit; 2]>;

/// A request to open a partition.
pub struct OpenRequest {
    /// The slot in which the partition publishes its state.
    pub publisher: Arc<Publisher>,
    pub replica: OpenReplica,
    /// Receives the recovery report.
    pub done: oneshot::Sender<Result<RecoveryReport, LogError>>,
}

/// Lets another thread run a step of a shard (handle messages, then advance the replicas), instead
/// of waking the shard's own thread.
pub(super) trait StepInPlace: Send + Sync {
    /// Handles the messages and steps the shard, unless it is busy or has earlier messages. Returns
    /// the messages that the shard's own thread must handle.
    fn try_step(&self, messages: Vec<Message>) -> Vec<Message>;
}

/// The sender to a shard. The channel is unbounded, but every request holds a memory reservation,
/// which limits how much can be queued.
#[derive(Clone)]
pub struct ShardMailbox {
    pub(super) sender: mpsc::Sender<Message>,
    /// Counts the messages that are sent and not handled yet.
    pub(super) queued: Arc<AtomicUsize>,
    pub(super) shard: Weak<dyn StepInPlace>,
}

impl ShardMailbox {
    /// Sends a message. If the shard has stopped, the message and its reply channel are dropped.
    pub fn send(&self, message: Message) {
        self.queued.fetch_add(1, Ordering::SeqCst);
        drop(self.sender.send(message));
    }

    /// If the shard is idle, handles the messages on the calling thread, which saves two thread
    /// switches. Otherwise sends them to the shard's thread. Handling them can wait for the disk,
    /// so a network thread must never call this.
    pub fn step_or_send(&self, mut messages: Vec<Message>) {
        if let Some(shard) = self.shard.upgrade() {
            messages = shard.try_step(messages);
        }
        messages.into_iter().for_each(|it| self.send(it));
    }
}
