//! Aborts open transactions that no coordinator owns. They exist only after a loss of committed
//! records, which has removed a marker or a coordinator's state.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::{Log, OpenTransaction};
use headwater_record::Offset;

use crate::ids::PartitionIdx;
use crate::limits::GROUPS_TOPIC_PARTITIONS;
use crate::replica::messages::{Append, Output, Ticket, TransactionRole};
use crate::transaction::limits::{OWNER_CHECK_MS, OWNER_CHECKS_MAX};
use crate::transaction::{
    Call, CallResult, CallTarget, Decision, Participant, Producer, Request, Response, Serial,
    TransactionOutcome,
};

/// No request waits for the abort, and drivers never reach this ticket.
const NO_TICKET: Ticket = Ticket(u64::MAX);

#[derive(Debug, Default)]
pub(super) struct OwnerChecks {
    /// The monotonic time and the log end at the start of the current round.
    round: Option<(u64, Offset)>,
    checks: BTreeMap<i64, Check>,
}

/// A search for the owner. It asks all coordinators twice, so that they write a record only if none
/// has claimed the transaction at first.
#[derive(Debug)]
struct Check {
    transaction: OpenTransaction,
    confirms: bool,
    awaited: BTreeSet<PartitionIdx>,
}

impl Check {
    fn start(
        log: &Log,
        transaction: OpenTransaction,
        confirms: bool,
        sent_ms: u64,
        outputs: &mut Vec<Output>,
    ) -> Check {
        let awaited: BTreeSet<PartitionIdx> =
            (0..GROUPS_TOPIC_PARTITIONS).map(PartitionIdx).collect();
        let request = Request::FindOwner {
            producer_id: transaction.producer_id,
            participant: Participant::Partition(log.key()),
            confirms,
        };
        outputs.extend(awaited.iter().map(|partition| {
            let target = CallTarget::Coordinator(*partition, request.clone());
            Output::Call(Call { target, sent_ms })
        }));
        Check {
            transaction,
            confirms,
            awaited,
        }
    }
}

impl OwnerChecks {
    /// Checks the transactions that have been open for a whole round.
    pub(super) fn tick(&mut self, log: &Log, now_ms: u64, outputs: &mut Vec<Output>) {
        if log.transactions().open_count() == 0 {
            *self = OwnerChecks::default();
            return;
        }
        let (since_ms, end) = *self.round.get_or_insert((now_ms, log.end()));
        if now_ms < since_ms + OWNER_CHECK_MS {
            return;
        }
        let old = log
            .transactions()
            .oldest_first()
            .take_while(|it| it.first_offset < end);
        let start = |it: &OpenTransaction| {
            (
                it.producer_id,
                Check::start(log, *it, false, now_ms, outputs),
            )
        };
        self.checks = old.take(OWNER_CHECKS_MAX).map(start).collect();
        self.round = Some((now_ms, log.end()));
    }

    /// Returns the abort to append, once all coordinators have disowned a transaction.
    pub(super) fn on_result(
        &mut self,
        log: &Log,
        CallResult { call, result }: &CallResult,
        outputs: &mut Vec<Output>,
    ) -> Option<Append> {
        let CallTarget::Coordinator(
            partition,
            Request::FindOwner {
                producer_id,
                confirms,
                ..
            },
        ) = call.target
        else {
            return None;
        };
        let check = self.checks.get_mut(&producer_id)?;
        let is_current = self
            .round
            .is_some_and(|(since_ms, _)| since_ms == call.sent_ms);
        let is_disowned =
            is_current && check.confirms == confirms && *result == Ok(Response::Owned(false));
        if !is_disowned || !check.awaited.remove(&partition) || !check.awaited.is_empty() {
            return None;
        }
        let open = check.transaction;
        if !confirms {
            *check = Check::start(log, open, true, call.sent_ms, outputs);
            return None;
        }
        let decision = Decision {
            producer: Producer {
                id: producer_id,
                epoch: open.producer_epoch,
            },
            serial: Serial(0),
            outcome: TransactionOutcome::Abort,
        };
        Some(Append {
            ticket: NO_TICKET,
            transaction: Some(TransactionRole::OrphanMarker(open.last_offset)),
            ..Append::marker(&decision)
        })
    }
}
