//! Requests that a replica or a coordinator sends to another one, on any broker.

use headwater_log::PartitionKey;

use super::{Decision, Receipt, Request, Response, TransactionError};
use crate::ids::PartitionIdx;

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CallTarget {
    /// The coordinator of a partition of the groups topic.
    Coordinator(PartitionIdx, Request),
    /// The leader of a partition, which appends the marker. It responds with [`Response::Marked`]
    /// once the marker is committed, or if the topic was deleted. The receipt describes the
    /// producer's previous marker in that partition.
    Marker(PartitionKey, Decision, Option<Receipt>),
}

/// A call may be lost, delayed or executed twice. Its sender repeats it or gives up after
/// [`CALL_TIMEOUT_MS`](super::limits::CALL_TIMEOUT_MS).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Call {
    pub target: CallTarget,
    /// The sender's monotonic time, which distinguishes the attempts.
    pub sent_ms: u64,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CallResult {
    pub call: Call,
    pub result: Result<Response, TransactionError>,
}
