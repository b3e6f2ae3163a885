//! Transactions: their messages, and their coordinator. `docs/internals/design/transactions.md` explains
//! the protocol.
//!
//! The participants' sides are part of [`crate::replica`] for records, and of [`crate::group`] for
//! offsets. All of them send [`Call`]s, which the broker only transports.

mod call;
mod coordinator;
mod error;
pub mod limits;
mod lookup;
mod messages;
mod receipt;
#[cfg(test)]
mod tests;

pub use call::{Call, CallResult, CallTarget};
#[cfg(test)]
pub(crate) use coordinator::IdState;
pub(crate) use coordinator::{
    Change, Config, LossEpochs, Output, Rejection, State, TransactionCoordinator, decode, encode,
};
pub use error::TransactionError;
pub use headwater_record::TransactionOutcome;
pub use lookup::look_up;
pub use messages::{
    Decision, Description, EndProtocol, Participant, Phase, Producer, Request, Response,
    TransactionRef,
};
pub use receipt::{CommitRun, Position, Receipt, Serial};
