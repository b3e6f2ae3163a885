//! Ends open transactions that no coordinator owns. They exist only after a loss of committed
//! records, which has removed a marker or a coordinator's state.

use std::collections::{BTreeMap, BTreeSet};

use headwater_log::{Log, OpenTransaction};
use headwater_record::{LeaderEpoch, Offset};

use super::receipts::{is_inherited, lost_marker};
use crate::ids::PartitionIdx;
use crate::limits::GROUPS_TOPIC_PARTITIONS;
use crate::replica::messages::{Append, Output, TransactionRole};
use crate::step::Ticket;
use crate::transaction::limits::{INHERITED_CHECK_MS, OWNER_CHECK_MS, OWNER_CHECKS_MAX};
use crate::transaction::{
    Call, CallResult, CallTarget, Decision, Participant, Producer, Receipt, Request, Response,
    Serial, TransactionOutcome,
};

/// The ticket for appending a marker that no request waits for. Real tickets never reach this
/// value.
const NO_TICKET: Ticket = Ticket(u64::MAX);

#[derive(Debug, Default)]
pub(super) struct OwnerChecks {
    /// The monotonic time and the log end at the start of the current round.
    round: Option<(u64, Offset)>,
    /// The interval that preceded the last round of owner checks, which ask the coordinators
    /// whether they own the open transactions. For an inherited transaction, the next interval is
    /// twice as long.
    interval_ms: u64,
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
    pub(super) fn tick(
        &mut self,
        log: &Log,
        epoch: LeaderEpoch,
        now_ms: u64,
        outputs: &mut Vec<Output>,
    ) {
        let Some(oldest) = log.transactions().oldest_first().next() else {
            *self = OwnerChecks::default();
            return;
        };
        let interval_ms = if is_inherited(log, oldest, epoch) {
            (2 * self.interval_ms).clamp(INHERITED_CHECK_MS, OWNER_CHECK_MS)
        } else {
            OWNER_CHECK_MS
        };
        let (since_ms, end) = *self.round.get_or_insert((now_ms, log.end()));
        if now_ms < since_ms + interval_ms {
            return;
        }
        self.interval_ms = interval_ms;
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

    /// Handles a coordinator's answer to the question whether it owns an open transaction. Returns
    /// a marker that ends the transaction in two cases: the coordinator's
    /// [receipt](crate::transaction::Receipt) for the producer's last marker shows that the
    /// transaction has ended, or all coordinators have denied owning it.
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
        let Ok(Response::Owned(is_owned, receipt)) = *result else {
            return None;
        };
        let open = check.transaction;
        let producer = Producer {
            id: producer_id,
            epoch: open.producer_epoch,
        };
        if let Some(decision) = lost_marker(log, producer, receipt) {
            return Some(orphan_marker(&open, &decision, receipt));
        }
        let is_current = self
            .round
            .is_some_and(|(since_ms, _)| since_ms == call.sent_ms);
        let is_disowned = is_current && check.confirms == confirms && !is_owned;
        if !is_disowned || !check.awaited.remove(&partition) || !check.awaited.is_empty() {
            return None;
        }
        if !confirms {
            *check = Check::start(log, open, true, call.sent_ms, outputs);
            return None;
        }
        let decision = Decision {
            producer,
            serial: Serial(0),
            outcome: TransactionOutcome::Abort,
        };
        Some(orphan_marker(&open, &decision, None))
    }
}

fn orphan_marker(open: &OpenTransaction, decision: &Decision, receipt: Option<Receipt>) -> Append {
    Append {
        ticket: NO_TICKET,
        transaction: Some(TransactionRole::OrphanMarker(open.last_offset, receipt)),
        ..Append::marker(decision, None)
    }
}
