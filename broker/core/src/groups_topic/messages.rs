//! Inputs and outputs of a [`Coordinator`](super::Coordinator).

use std::sync::Arc;

use headwater_record::{Batch, Offset};

use crate::coordinator::LogOutput;
use crate::group::queue::{DeadLetterCall, DeadLetterResult};
use crate::group::{self, GroupEpoch, MemberId, Rejection, Request, Response, Topology};
use crate::names::GroupKey;
use crate::step::Ticket;
use crate::transaction::{self, Call, CallResult};

/// An input to the coordinator.
#[derive(Debug)]
pub enum Input {
    /// A request to one group.
    Request {
        ticket: Ticket,
        group: GroupKey,
        request: Request,
    },
    /// Lists groups. The response is [`Response::Groups`].
    List {
        ticket: Ticket,
        /// Only groups of this namespace.
        namespace: Option<String>,
        /// Only groups whose key sorts after this one.
        after: Option<GroupKey>,
        max: usize,
        /// Whether the descriptions omit members and offsets.
        is_brief: bool,
    },
    /// The response is [`Response::Transaction`].
    Transaction {
        ticket: Ticket,
        request: transaction::Request,
    },
    /// The result of an [`Output::Call`].
    CallCompleted(Box<CallResult>),
    /// The result of an [`Output::DeadLetters`].
    DeadLettersWritten(Box<DeadLetterResult>),
    /// A pending request was cancelled because its connection closed.
    Cancelled(Ticket),
    /// The new high watermark of the groups partition.
    Committed(Offset),
    /// Topics were created, deleted or given more partitions.
    Topology(Arc<Topology>),
    /// Lets timers fire when there is no other input.
    Tick,
}

/// An output of a coordinator step.
#[derive(Debug)]
pub enum Output {
    /// Appends this batch to the groups partition at exactly this offset, or not at all. The batch
    /// is smaller than 16 MiB.
    Append {
        /// The expected log end offset.
        base_offset: Offset,
        batch: Batch,
    },
    /// The response to a request.
    Response(Ticket, Result<Response, Rejection>),
    /// A member has a new assignment. The task that serves the member's connection then fetches the
    /// assignment by sending a heartbeat on the member's behalf.
    Assigned {
        group: GroupKey,
        member: MemberId,
        /// Epoch of the new assignment.
        epoch: GroupEpoch,
    },
    /// Send this call, and report its result with [`Input::CallCompleted`].
    Call(Call),
    /// Write these dead letters, and report the result with [`Input::DeadLettersWritten`].
    DeadLetters(DeadLetterCall),
    /// Advances the log start to this offset. The state held by earlier records has been written
    /// again after this offset, so they can be deleted.
    AdvanceLogStart(Offset),
}

impl From<LogOutput> for Output {
    fn from(output: LogOutput) -> Output {
        match output {
            LogOutput::Append { base_offset, batch } => Output::Append { base_offset, batch },
            LogOutput::AdvanceLogStart(start) => Output::AdvanceLogStart(start),
        }
    }
}

impl From<group::Output> for Output {
    fn from(output: group::Output) -> Output {
        match output {
            group::Output::Response(ticket, result) => Output::Response(ticket, result),
            group::Output::Assigned {
                group,
                member,
                epoch,
            } => Output::Assigned {
                group,
                member,
                epoch,
            },
            group::Output::DeadLetters(call) => Output::DeadLetters(call),
            group::Output::Call(call) => Output::Call(call),
        }
    }
}

impl From<transaction::Output> for Output {
    fn from(output: transaction::Output) -> Output {
        let rejection = |rejection| match rejection {
            transaction::Rejection::StorageFull => Rejection::StorageFull,
            transaction::Rejection::Transaction(error) => Rejection::Transaction(error),
        };
        match output {
            transaction::Output::Response(ticket, result) => {
                Output::Response(ticket, result.map(Response::Transaction).map_err(rejection))
            }
            transaction::Output::Call(call) => Output::Call(call),
        }
    }
}
