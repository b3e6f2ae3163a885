//! A mirror's interface to the broker that runs it.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::BoxFuture;
pub use headwater_core::group::MirroredOffset;
use headwater_core::group::{self, GroupSummary};
use headwater_core::ids::{BrokerId, Revision, TopicId};
use headwater_core::metadata::{Command, Image, Mirror};
use headwater_core::names::GroupKey;
use headwater_core::replica::Rejection;
use headwater_log::{Now, PartitionKey};
use headwater_record::{Batch, Offset};

use crate::error::MirrorError;
use crate::report::{BrokerReport, LeaderState};
use crate::source::{Memory, Source};
use crate::timers::Timers;

/// A mirror's access to clocks, metadata, replicas and groups. The broker and the simulator each
/// implement it, and leave all decisions to this crate. Every call ends within a timeout, and may
/// be cancelled.
#[async_trait]
pub trait Host: Send + Sync {
    fn now(&self) -> Now;

    async fn sleep(&self, duration_ms: u64);

    fn timers(&self) -> Timers {
        Timers::default()
    }

    /// Runs work that decompresses batches where it cannot delay other tasks, and waits for it. The
    /// work may use [`DECODED_BYTES_MAX`](crate::limits::DECODED_BYTES_MAX) of memory.
    async fn run_blocking(&self, work: Box<dyn FnOnce() + Send>);

    fn broker_id(&self) -> BrokerId;

    /// Returns this cluster's id as Kafka clients see it.
    fn cluster_id(&self) -> String;

    fn default_namespace(&self) -> &str;

    fn is_quorum_leader(&self) -> bool;

    /// Whether this broker has tiered storage configured.
    fn has_tier(&self) -> bool;

    fn image(&self) -> Arc<Image>;

    fn new_topic_id(&self) -> TopicId;

    /// Proposes a metadata command, and returns once [`Host::image`] has the change. After
    /// [`MirrorError::Local`], the command may still take effect.
    async fn propose(&self, command: Command) -> Result<(), MirrorError>;

    /// Returns a client with its own connections, which it opens on demand. If the mirror has
    /// stored its source's cluster id, each connection checks that the broker reports this id.
    fn connect(&self, mirror: &Mirror) -> Arc<dyn Source>;

    /// Returns `None` unless this broker leads the partition and serves readers.
    fn leader_state(&self, key: PartitionKey) -> Option<LeaderState>;

    /// Submits all batches to this broker's replica as `Append::mirrored` before it returns. The
    /// future yields the first error, if any. `memory` is dropped when the last batch completes,
    /// even if the future is not polled.
    fn append(
        &self,
        key: PartitionKey,
        batches: Vec<Batch>,
        memory: Memory,
    ) -> BoxFuture<'static, Result<(), Rejection>>;

    /// Sends `Input::ApplyRetention` to this broker's replica.
    fn move_start(&self, key: PartitionKey, start: Offset);

    /// Reads from the partition's leader, on any broker, or from the tier. It does not wait for records.
    async fn read(
        &self,
        key: PartitionKey,
        from: Offset,
        bytes_max: usize,
    ) -> Result<LocalRead, MirrorError>;

    /// Returns [`Mirrors::report`](crate::Mirrors::report) of each broker that responds, including this one.
    async fn reports(&self, mirror: &str, topics: &[TopicId]) -> Vec<BrokerReport>;

    /// Lists this cluster's groups and queues, of all namespaces.
    async fn local_groups(&self) -> Result<Vec<GroupSummary>, MirrorError>;

    /// Sends a request to the coordinator of one of [`Host::local_groups`].
    async fn call_group(
        &self,
        group: &GroupKey,
        request: group::Request,
    ) -> Result<group::Response, MirrorError>;

    /// Commits offsets to the group with this [qualified id](crate::group_id). Returns
    /// [`group::CommitMirrored::accepted`].
    async fn commit_offsets(
        &self,
        group: &str,
        serial: Revision,
        offsets: &[MirroredOffset],
    ) -> Result<Vec<bool>, MirrorError>;

    /// Sends a request to the coordinator of a local queue. Returns `None` if no group has the key.
    async fn call_queue(
        &self,
        key: &GroupKey,
        request: group::Request,
    ) -> Result<Option<group::Response>, MirrorError>;

    /// Lists this cluster's queues, including those that store the progress of redrives.
    async fn queue_keys(&self) -> Result<Vec<GroupKey>, MirrorError>;
}

/// A read with the isolation level `read_committed`.
pub struct LocalRead {
    /// Whole batches, including control batches but no aborted ones. The first may start before the
    /// requested offset.
    pub batches: Bytes,
    /// The position of the next read.
    pub next: Offset,
    pub memory: Memory,
}

/// Returns the result of [`Host::run_blocking`].
pub(crate) async fn blocking<T: Send + 'static>(
    host: &dyn Host,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, MirrorError> {
    let (sender, receiver) = futures::channel::oneshot::channel();
    host.run_blocking(Box::new(move || drop(sender.send(work()))))
        .await;
    let stopped = |_| MirrorError::Local("the broker is stopping".to_owned());
    receiver.await.map_err(stopped)
}
