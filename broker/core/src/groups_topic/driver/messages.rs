//! The context, inputs and outputs of a [`Driver`](super::Driver).

use std::sync::Arc;

use headwater_record::{LeaderEpoch, Offset};

use crate::coordinator::LoadError;
use crate::group::queue::DeadLetterCall;
use crate::group::{MemberId, Rejection, Response, Topology};
use crate::groups_topic::{Input, Replay};
use crate::names::GroupKey;
use crate::replica::{self, Append};
use crate::step::{StepContext, Ticket};
use crate::transaction::Call;

/// The broker's state at the start of a step.
#[derive(Clone, Copy, Debug)]
pub struct DriverContext {
    pub step: StepContext,
    /// The epoch in which the metadata makes this broker the leader, from
    /// [`led_epoch`](crate::coordinator::led_epoch). The replica may not have reached it yet.
    pub led_epoch: Option<LeaderEpoch>,
    /// From [`may_have_predecessor`](crate::coordinator::may_have_predecessor).
    pub may_have_predecessor: bool,
    pub replica: ReplicaStatus,
    /// The end offset of the log's known damage, from
    /// [`LogView::damage_end`](headwater_log::LogView::damage_end). The coordinator rewrites its
    /// state, so that the damaged records can be deleted.
    pub damage_end: Offset,
    /// See [`MemoryContext::is_restoring`](crate::coordinator::MemoryContext::is_restoring).
    pub is_restoring: bool,
}

impl DriverContext {
    /// Returns the leader epoch and the high watermark, if image and replica agree that this broker
    /// leads. A follower's high watermark may cover other records than the coordinator wrote.
    pub(super) fn leadership(&self) -> Option<(LeaderEpoch, Offset)> {
        match self.replica {
            ReplicaStatus::Serving {
                epoch,
                high_watermark,
            } if self.led_epoch == Some(epoch) => Some((epoch, high_watermark)),
            _ => None,
        }
    }
}

/// The published state of the local replica of a groups partition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ReplicaStatus {
    /// The log is being opened, which includes recovery.
    Opening,
    /// The log could not be opened, or was closed.
    Offline,
    /// The replica does not exist yet, follows, or leads with a log that may be incomplete.
    NotServing,
    /// See [`Replica::leader_epoch`](crate::replica::Replica::leader_epoch).
    Serving {
        epoch: LeaderEpoch,
        high_watermark: Offset,
    },
}

/// An input to the driver.
#[derive(Debug)]
pub enum DriverInput {
    /// A request, a cancellation or a new topology for the coordinator.
    Coordinator(Input),
    /// The result of [`DriverOutput::Load`], with the current topology.
    Loaded(Box<Result<Replay, LoadError>>, Arc<Topology>),
    /// The result of a [`DriverOutput::Append`]. Each append must get exactly one.
    Appended(Result<(), replica::Rejection>),
    /// The broker is shutting down.
    Stop,
}

/// An action for the broker. Actions must be started in order.
#[derive(Debug)]
pub enum DriverOutput {
    /// Runs [`Replay::load`] on the view that was published with this step's [`ReplicaStatus`].
    Load,
    /// Passes an append to the local replica. The caller replaces the ticket.
    Append(Append),
    /// Each request gets exactly one response, unless it was cancelled.
    Response(Ticket, Result<Response, Rejection>),
    /// See [`Output::Assigned`](crate::groups_topic::Output::Assigned).
    Assigned { group: GroupKey, member: MemberId },
    /// See [`Output::Call`](crate::groups_topic::Output::Call).
    Call(Call),
    /// See [`Output::DeadLetters`](crate::groups_topic::Output::DeadLetters).
    DeadLetters(DeadLetterCall),
    /// Deletes the records before this offset. A failure only lengthens the next replay.
    AdvanceLogStart(Offset),
    /// Frees a part of the disk reserve, so that consumers can commit on a full disk.
    ReleaseReserve,
}
