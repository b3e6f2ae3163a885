//! The transaction coordinator: it decides the outcomes (`requests`), and sends the markers (`ending`).

mod change;
mod describe;
mod ending;
mod ids;
mod receipts;
mod record;
mod requests;
mod state;

use headwater_record::LeaderEpoch;

pub(crate) use self::change::Change;
#[cfg(test)]
pub(crate) use self::change::IdState;
pub(crate) use self::record::{decode, encode};
pub(crate) use self::state::State;
use super::{Call, Participant, Response, TransactionError};
use crate::coordinator::Writer;
use crate::security::TenantCache;
use crate::step::{StepContext, Ticket};

/// A view of the coordinator for the duration of one step. Its methods change the transactions in
/// one partition of the groups topic.
pub(crate) struct TransactionCoordinator<'a> {
    pub(crate) state: &'a mut State,
    pub(crate) outbox: &'a mut dyn Writer<Output>,
    pub(crate) context: StepContext,
    pub(crate) config: Config,
    pub(crate) tenants: &'a TenantCache,
    pub(crate) losses: &'a dyn LossEpochs,
}

/// The coordinator's view of which partitions have lost records.
pub(crate) trait LossEpochs {
    /// Returns the leader epoch in which the participant last lost committed records, or 0 if it
    /// never has. Returns `None` below feature level 14.
    fn loss_epoch(&self, participant: Participant) -> Option<LeaderEpoch>;

    fn is_leaderless(&self, participant: Participant) -> bool;
}

pub(crate) struct Config {
    /// The longest timeout that a producer may choose.
    pub(crate) timeout_ms_max: u32,
    /// New transactional ids are rejected once the ids use this much memory. The receipts of
    /// markers have a separate budget of the same size.
    pub(crate) bytes_max: usize,
}

pub(crate) enum Output {
    Response(Ticket, Result<Response, Rejection>),
    Call(Call),
}

pub(crate) enum Rejection {
    StorageFull,
    Transaction(TransactionError),
}

impl From<TransactionError> for Rejection {
    fn from(error: TransactionError) -> Rejection {
        Rejection::Transaction(error)
    }
}

impl TransactionCoordinator<'_> {
    /// Retires the producer ids whose latest state may have been in lost records of the
    /// coordinator's log. If those ids stayed in use, the coordinator could issue the same producer
    /// epochs and transaction serial numbers twice.
    pub(crate) fn recover_from_loss(&mut self) {
        for id in std::mem::take(&mut self.state.lost_ids) {
            self.retire_producer(&id);
        }
    }

    /// Writes a change to the log and applies it.
    fn write(&mut self, change: Change) {
        let end = self.outbox.write(encode(&change), self.context.now.wall_ms);
        self.state.apply(change, end);
    }

    fn check_storage(&self) -> Result<(), Rejection> {
        if self.context.storage_full {
            Err(Rejection::StorageFull)
        } else {
            Ok(())
        }
    }
}
