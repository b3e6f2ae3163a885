//! Offset commits inside transactions. The groups' coordinator takes part like a partition: it holds
//! the offsets until it gets the marker, and rejects those of a serial that has ended.

use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;

use super::{Change, PendingOffset, VerifiedTransaction, encode, pending_changes};
use crate::group::coordinator::GroupCoordinator;
use crate::group::messages::{
    CommitCondition, CommitInTransaction, Output, Rejection, Response, TransactionMember,
};
use crate::group::offsets::Committer;
use crate::limits::GROUPS_TOPIC_PARTITIONS;
use crate::names::GroupKey;
use crate::step::Ticket;
use crate::transaction::limits::{ENDED_SERIAL_RETENTION_MS, OWNER_CHECK_MS};
use crate::transaction::{
    self, Call, CallResult, CallTarget, Decision, Participant, Request, Serial, TransactionError,
    TransactionOutcome,
};

/// Log under this module's former path, because users' log filters still name that path.
const LOG_TARGET: &str = "headwater_core::group::transaction::offsets";

impl GroupCoordinator<'_> {
    pub(in crate::group) fn commit_in_transaction(
        &mut self,
        key: &GroupKey,
        commit: CommitInTransaction,
    ) -> Result<Response, Rejection> {
        let CommitInTransaction {
            transaction,
            member,
            offsets,
        } = commit;
        let pending = &self.state.pending;
        let producer_id = transaction.producer_id;
        let has_ended = pending.has_ended(producer_id, transaction.serial)
            || pending
                .get(producer_id)
                .is_some_and(|it| it.transaction.serial > transaction.serial);
        if planted::substitute(Bug::OffsetsSerialIgnored, has_ended, false) {
            return Err(TransactionError::PartitionNotAdded.into());
        }
        let committer = match &member {
            None => Committer::NonMember,
            Some(TransactionMember::Grpc { id, epoch }) => {
                Committer::Consumer(id, *epoch, CommitCondition::Always)
            }
            Some(TransactionMember::Kafka(caller)) if self.hosts_classic_members(key) => {
                Committer::Kafka(&caller.member, self.committer_epoch(key, caller)?)
            }
            Some(TransactionMember::Kafka(caller)) => {
                self.check_classic_committer(key, caller)?;
                Committer::Classic
            }
        };
        let results = self.check_offsets(key, &committer, &offsets)?;
        let written_at = self.outbox.end();
        let accepted = offsets
            .into_iter()
            .zip(&results)
            .filter(|(_, result)| result.is_ok());
        let accepted: Vec<_> = accepted
            .map(|((partition, offset), _)| (partition, Some(PendingOffset { offset, written_at })))
            .collect();
        if self.state.groups.get(key).is_none() && !accepted.is_empty() {
            self.admit_group(key)?;
        }
        self.write_pending(&transaction, key, &accepted);
        if let Some(pending) = self.state.pending.by_producer.get_mut(&producer_id) {
            pending.is_received = true;
        }
        Ok(Response::Partitions(results))
    }

    /// Handles a [`Request::HasReceivedOffsets`]. The response is a hint, and waits for no record.
    pub(crate) fn report_received_offsets(&mut self, ticket: Ticket, producer_id: i64) {
        let pending = self.state.pending.get(producer_id);
        let is_received = pending.is_some_and(|it| it.is_received);
        let response =
            Response::Transaction(transaction::Response::HasReceivedOffsets(is_received));
        self.outbox
            .release_after(Offset::ZERO, Output::Response(ticket, Ok(response)));
    }

    fn write_pending(
        &mut self,
        transaction: &VerifiedTransaction,
        key: &GroupKey,
        offsets: &[(PartitionKey, Option<PendingOffset>)],
    ) {
        for change in pending_changes(transaction, key, offsets) {
            let end = self.write_pending_change(change);
            if let Some(group) = self.state.groups.get_mut(key) {
                group.written_end = end;
            }
        }
    }

    /// Cancels the partitions' pending offsets that were stored before the given log offsets, so that
    /// they cannot overwrite a later change.
    pub(in crate::group) fn cancel_pending(
        &mut self,
        key: &GroupKey,
        partitions: impl IntoIterator<Item = (PartitionKey, Offset)>,
    ) {
        if self.state.pending.is_empty() {
            return;
        }
        for (partition, before) in partitions {
            let pending = self.state.pending.of_partition(key, partition);
            let earlier = pending.filter(|(_, it)| it.written_at < before);
            for transaction in earlier
                .map(|(it, _)| it.clone())
                .collect::<Vec<VerifiedTransaction>>()
            {
                self.write_pending(&transaction, key, &[(partition, None)]);
            }
        }
    }

    /// Writes a change to the log and applies it. Returns the offset after its record.
    fn write_pending_change(&mut self, change: Change) -> Offset {
        let end = self.outbox.write(encode(&change), self.context.now.wall_ms);
        self.state.pending.apply(change, end);
        end
    }

    /// Handles a [`Request::EndOffsets`].
    pub(crate) fn handle_marker(&mut self, ticket: Ticket, decision: Decision) {
        let result = self.check_storage().map(|()| {
            self.end_offsets(decision);
            Response::Transaction(transaction::Response::Done)
        });
        self.outbox
            .release_after(self.outbox.end(), Output::Response(ticket, result));
    }

    /// Applies a marker. If this is interrupted, the marker is sent again.
    fn end_offsets(&mut self, decision: Decision) {
        let (producer_id, serial) = (decision.producer.id, decision.serial);
        if self.state.pending.has_ended(producer_id, serial) {
            return;
        }
        let pending = self.state.pending.get(producer_id);
        let is_committed =
            |serial| decision.outcome == TransactionOutcome::Commit && decision.serial == serial;
        let committed = pending.filter(|it| is_committed(it.transaction.serial));
        for (key, mut offsets) in committed.map(|it| it.groups.clone()).unwrap_or_default() {
            offsets.retain(|partition, _| self.state.topology.partition(*partition).is_some());
            let is_empty = self.check_empty(&key).is_ok();
            let values = offsets
                .iter()
                .map(|(partition, it)| (*partition, it.offset.clone()));
            self.write_offsets(&key, is_empty, values);
            self.cancel_pending(
                &key,
                offsets
                    .iter()
                    .map(|(partition, it)| (*partition, it.written_at)),
            );
        }
        self.write_offsets_ended(producer_id, serial);
    }

    fn write_offsets_ended(&mut self, producer_id: i64, serial: Serial) {
        let time_ms = self.context.now.wall_ms;
        self.write_pending_change(Change::OffsetsEnded {
            producer_id,
            serial,
            time_ms,
        });
    }

    /// Asks about the offsets that have been pending for a whole round. Their owner is missing only
    /// after a loss of committed records.
    pub(crate) fn check_offset_owners(&mut self) {
        let (now, end) = (self.context.now, self.outbox.end());
        let round = self
            .state
            .owner_check
            .get_or_insert((now.monotonic_ms, end));
        if now.monotonic_ms < round.0 + OWNER_CHECK_MS {
            return;
        }
        let (_, checked_end) = std::mem::replace(round, (now.monotonic_ms, end));
        if !self.context.wall_clock_suspect {
            let time_ms = now.wall_ms.saturating_sub(ENDED_SERIAL_RETENTION_MS);
            self.state.pending.expire_ended(time_ms);
        }
        for pending in self
            .state
            .pending
            .all()
            .filter(|it| it.first_end <= checked_end)
        {
            let Some(group) = pending.groups.keys().next() else {
                continue;
            };
            let request = Request::FindOwner {
                producer_id: pending.transaction.producer_id,
                participant: Participant::Offsets(group.partition(GROUPS_TOPIC_PARTITIONS)),
                confirms: true,
            };
            let call = Call {
                target: CallTarget::Coordinator(pending.transaction.id.partition(), request),
                sent_ms: now.monotonic_ms,
            };
            self.outbox.release_after(Offset::ZERO, Output::Call(call));
        }
    }

    /// Discards the offsets of a disowned producer, if they were pending when the call was sent.
    pub(crate) fn on_owner_checked(&mut self, producer_id: i64, result: &CallResult) {
        if !matches!(result.result, Ok(transaction::Response::Owned(false, _))) {
            return;
        }
        let round = self
            .state
            .owner_check
            .filter(|(since_ms, _)| *since_ms == result.call.sent_ms);
        if let (Some((_, end)), Some(pending)) = (round, self.state.pending.get(producer_id))
            && pending.first_end <= end
            && !self.context.storage_full
        {
            let VerifiedTransaction { id, serial, .. } = &pending.transaction;
            tracing::warn!(target: LOG_TARGET, %id, "discarding pending offsets that no coordinator owns; their marker was lost");
            self.write_offsets_ended(producer_id, *serial);
        }
    }
}
