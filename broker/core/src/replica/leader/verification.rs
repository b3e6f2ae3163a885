//! Verification, as in KIP-890: before a producer's first batch of a transaction, the leader asks
//! the coordinator whether the transaction will send this partition a marker.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use headwater_log::ProducerCheck;
use headwater_log::limits::OPEN_TRANSACTIONS_MAX;
use headwater_log::planted::{self, Bug};
use headwater_record::LeaderEpoch;

use super::Leader;
use super::receipts::is_inherited;
use crate::replica::local::LocalLog;
use crate::replica::messages::{Append, Output, Rejection, TransactionRole};
use crate::step::StepContext;
use crate::transaction::limits::CALL_TIMEOUT_MS;
use crate::transaction::{
    Call, CallResult, CallTarget, Participant, Producer, Receipt, Request, Response, Serial,
    TransactionError, TransactionRef,
};

/// The coordinator's response. It is valid only within the step that receives it.
pub(super) type Verification = Result<(Serial, Option<Receipt>), TransactionError>;

/// The batches that wait for verification, by producer id. Each holds a memory reservation, which
/// limits their number.
#[derive(Debug, Default)]
pub(super) struct Verifications(BTreeMap<i64, Pending>);

#[derive(Debug)]
struct Pending {
    /// Sent for the first batch.
    call: Call,
    appends: Vec<Append>,
}

impl Verifications {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn contains(&self, producer_id: i64) -> bool {
        self.0.contains_key(&producer_id)
    }

    pub(super) fn take_all(&mut self) -> impl Iterator<Item = Append> + use<> {
        std::mem::take(&mut self.0)
            .into_values()
            .flat_map(|it| it.appends)
    }

    /// Queues a batch if it needs verification, or if an earlier batch of its producer is queued.
    /// Otherwise returns the batch, to be appended now.
    pub(super) fn defer(
        &mut self,
        local: &LocalLog,
        epoch: LeaderEpoch,
        context: &StepContext,
        append: Append,
        outputs: &mut Vec<Output>,
    ) -> Option<Append> {
        let Some((transaction, producer)) = claim(&append) else {
            return Some(append);
        };
        if let Some(pending) = self.0.get_mut(&producer.id) {
            pending.appends.push(append);
            return None;
        }
        let is_new = matches!(
            local.log.check_producer(&append.batch, context.now),
            ProducerCheck::Fresh | ProducerCheck::Unknown { .. }
        );
        if !is_new || is_verified(local, epoch, producer) {
            return Some(append);
        }
        let request = Request::AddPartitions {
            transaction: transaction.clone(),
            producer,
            participants: vec![Participant::Partition(local.log.key())],
        };
        let call = Call {
            target: CallTarget::Coordinator(transaction.id.partition(), request),
            sent_ms: context.now.monotonic_ms,
        };
        outputs.push(Output::Call(call.clone()));
        let appends = vec![append];
        self.0.insert(producer.id, Pending { call, appends });
        None
    }
}

/// Returns the transaction and the producer that a batch of records claims.
pub(super) fn claim(append: &Append) -> Option<(&TransactionRef, Producer)> {
    let Some(TransactionRole::Records(transaction)) = &append.transaction else {
        return None;
    };
    let header = append.batch.header();
    let producer = header.producer.filter(|_| header.needs_marker())?;
    Some((
        transaction,
        Producer {
            id: producer.id,
            epoch: producer.epoch,
        },
    ))
}

/// Whether a batch needs no verification, because its transaction is already open in this log. An
/// open transaction that was inherited from an earlier leader does not count. Its marker may have
/// been lost, and the batch may belong to the producer's next transaction.
fn is_verified(local: &LocalLog, epoch: LeaderEpoch, producer: Producer) -> bool {
    let open = local.log.transactions().open(producer.id);
    let is_open = open.is_some_and(|open| {
        open.producer_epoch == producer.epoch && !is_inherited(&local.log, open, epoch)
    });
    planted::substitute(Bug::NoVerification, is_open, true)
}

/// Checks that a new batch fits its producer's transaction, if it has one.
pub(super) fn check_transaction(
    local: &LocalLog,
    epoch: LeaderEpoch,
    append: &Append,
    verification: Option<Verification>,
) -> Result<(), Rejection> {
    let (header, state) = (append.batch.header(), local.log.transactions());
    let Some((_, producer)) = claim(append) else {
        let open = header.producer.and_then(|it| state.open(it.id));
        return open.map_or(Ok(()), |_| {
            Err(Rejection::Transaction(TransactionError::InvalidState))
        });
    };
    if is_verified(local, epoch, producer) {
        return Ok(());
    }
    let verification = verification.unwrap_or(Err(TransactionError::Unavailable));
    let (serial, _) = verification.map_err(Rejection::Transaction)?;
    // The marker has overtaken the response, or a deposed coordinator has responded.
    let has_ended = state
        .last_marker(producer.id)
        .is_some_and(|it| it.serial >= serial.0);
    if planted::substitute(Bug::VerificationSerialIgnored, has_ended, false) {
        return Err(Rejection::Transaction(TransactionError::PartitionNotAdded));
    }
    if state.open(producer.id).is_none() && state.open_count() >= OPEN_TRANSACTIONS_MAX {
        return Err(Rejection::TooManyProducers {
            max: OPEN_TRANSACTIONS_MAX,
        });
    }
    Ok(())
}

impl Leader {
    pub(super) fn on_verified(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        CallResult { call, result }: &CallResult,
        outputs: &mut Vec<Output>,
    ) {
        let CallTarget::Coordinator(
            _,
            Request::AddPartitions {
                transaction,
                producer,
                ..
            },
        ) = &call.target
        else {
            return;
        };
        let Entry::Occupied(pending) = self.verifications.0.entry(producer.id) else {
            return;
        };
        if pending.get().call != *call {
            return;
        }
        let verification = match result {
            Ok(Response::PartitionsAdded(serial, receipt)) => Ok((*serial, *receipt)),
            Ok(_) => Err(TransactionError::Unavailable),
            Err(error) => Err(*error),
        };
        let mut appends = pending.remove().appends.into_iter().peekable();
        // `held_appends` has the appends that wait for the leader epoch to be stored. They arrived
        // after the batches that were just verified. To keep the order of arrival, take them out
        // now and submit them again after those batches.
        let later = self.held_appends.as_mut().map(std::mem::take);
        while let Some(append) = appends.next_if(|it| claim(it) == Some((transaction, *producer))) {
            self.submit(local, context, append, Some(verification), outputs);
        }
        for append in appends.chain(later.into_iter().flatten()) {
            self.append(local, context, append, outputs);
        }
    }

    pub(super) fn expire_verifications(
        &mut self,
        local: &mut LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        let is_overdue =
            |it: &&Pending| it.call.sent_ms + CALL_TIMEOUT_MS <= context.now.monotonic_ms;
        let overdue = self.verifications.0.values().filter(is_overdue);
        for call in overdue.map(|it| it.call.clone()).collect::<Vec<Call>>() {
            let result = Err(TransactionError::Unavailable);
            self.on_verified(local, context, &CallResult { call, result }, outputs);
        }
    }
}
