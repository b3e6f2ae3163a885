//! Messages between members and the broker, with the context that the checks need.

use headwater_core::group::{GroupEpoch, Rejection, Request, Response};
use headwater_log::PartitionKey;

use super::check::Turn;

/// The reason for a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Why {
    /// The group has not read these partitions before, so this commits their start offsets.
    Begin,
    /// The member has made progress.
    Continue,
    /// The member is releasing the partitions.
    End,
}

/// A member's request, as the checks see it.
#[derive(Clone, Debug)]
pub(super) enum Question {
    Join,
    Heartbeat,
    Leave,
    /// Fetches the start offsets of the partitions assigned in this epoch.
    Fetch {
        epoch: GroupEpoch,
    },
    Commit {
        number: u64,
        places: Vec<(PartitionKey, u64)>,
        why: Why,
    },
}

/// A request in flight.
#[derive(Debug)]
pub(super) struct Asked {
    pub(super) place: usize,
    pub(super) connection: u64,
    pub(super) question: Question,
    pub(super) request: Request,
}

/// A response in flight.
#[derive(Debug)]
pub(super) struct Said {
    pub(super) connection: u64,
    pub(super) question: Question,
    /// The coordinator step that processed the request.
    pub(super) turn: Turn,
    pub(super) result: Result<Response, Rejection>,
}
