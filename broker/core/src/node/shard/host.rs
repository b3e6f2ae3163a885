//! The interface between a shard and the process around it.

use headwater_log::{Now, PartitionKey};

use crate::ids::BrokerId;
use crate::metadata::ClockRepair;
use crate::node::{LeaderProposal, PublishedState, SyncRound};
use crate::replica::{Fetch, Outcome, Rejection};
use crate::transaction::Call;

/// The clock and the outputs of a [`Shard`](super::Shard). No method may block.
pub trait ShardHost {
    /// The destination of a request's outcome.
    type Reply;
    /// The slot in which a partition publishes its state.
    type Publisher;

    fn now(&self) -> Now;

    /// Whether the wall clock is too unreliable for time-based retention.
    fn is_wall_clock_suspect(&mut self) -> bool;

    fn clock_repair(&self) -> ClockRepair;

    fn reply(&mut self, reply: Self::Reply, result: Result<Outcome, Rejection>);

    /// Publishes a new state, or `None` for a partition that is closed or cannot be opened.
    fn publish(&mut self, publisher: &Self::Publisher, state: Option<PublishedState>);

    /// Replaces a follower's current fetch.
    fn fetch(&mut self, leader: BrokerId, key: PartitionKey, fetch: Fetch);

    fn stop_fetching(&mut self, leader: BrokerId, key: PartitionKey);

    fn propose(&mut self, key: PartitionKey, proposal: LeaderProposal);

    /// Sends a call. Its result goes to the partition as an `Input::CallCompleted`.
    fn call(&mut self, key: PartitionKey, call: Call);

    /// Sends a round to the syncer. Its result goes to `Shard::on_round_done`.
    fn start_round(&mut self, round: SyncRound);

    /// Reports that the files of all partitions closed so far may be deleted.
    fn on_files_released(&mut self);

    /// Runs a replica step that has appends, so that the host can time it.
    fn observe_appends<T>(&mut self, step: impl FnOnce() -> T) -> T {
        step()
    }

    /// Reports unlinked segments.
    fn on_reclaimed(&mut self, _segments: usize, _bytes: u64) {}
}
