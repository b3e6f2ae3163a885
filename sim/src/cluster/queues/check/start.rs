//! Checks that a queue's start offset passes only records that are finished, or that the log no
//! longer has.

use std::collections::BTreeSet;

use headwater_core::group::queue::{Outcome, Position, Request};
use headwater_record::{LeaderEpoch, Offset};

use super::QueueCase;
use super::deliveries::Delivery;
use super::order::{Arrival, Context, Stamp};
use super::partition::PartitionCheck;
use crate::cluster::check::{Checker, History, Isolation, records_of};

#[derive(Default)]
pub(super) struct StartCheck {
    /// The requests to initialize the queue's start offset in this partition. Each has the
    /// partition's leader epoch, and the offset that the reset policy has chosen.
    pub(super) requests: Vec<(Arrival, LeaderEpoch, Offset)>,
    /// The response that has proved that the queue's start offset is committed. Any later request
    /// to initialize the start offset has no effect.
    confirmed: Option<Stamp>,
    /// The log starts that workers have seen, each with its leader's epoch.
    pub(super) log_starts: BTreeSet<(LeaderEpoch, Offset)>,
    /// The partition's leader epoch in the newest read position that a coordinator has returned,
    /// and the stamp of that coordinator's first response with this epoch. It shows whether the
    /// coordinator knows about the partition's latest loss of records.
    aligned: Option<(LeaderEpoch, Stamp)>,
    pub(super) current: Option<Offset>,
    /// The records below this offset have been checked. `loss_count` is the number of times that
    /// the partition had lost records when they were checked.
    checked_end: Offset,
    loss_count: usize,
}

impl PartitionCheck {
    pub(super) fn on_position(
        &mut self,
        context: &Context,
        request: &Request,
        position: Position,
        stamp: Stamp,
    ) {
        let start = &mut self.start;
        start.confirmed.take_if(|it| !context.is_durable(it));
        match position {
            Position::NoOffset | Position::NewPartition => {
                assert!(
                    start.confirmed.is_none_or(|it| !context.binds(&it, &stamp)),
                    "a queue has lost its start offset in {:?}",
                    self.key
                );
            }
            Position::At {
                leader_epoch: Some(epoch),
                ..
            } => {
                if matches!(request, Request::Start { .. } | Request::Acquire(_)) {
                    start.confirmed.get_or_insert(stamp);
                }
                if start.aligned.is_none_or(|(known, first)| {
                    (first.coordinator, known) < (stamp.coordinator, epoch)
                }) {
                    start.aligned = Some((epoch, stamp));
                }
            }
            Position::At { .. } | Position::Unknown | Position::Full => {}
        }
    }

    /// Checks the start offset in a description of the queue. After the partition has lost records,
    /// the start offset refers to the old log until the next fetch, and is not checked meanwhile.
    pub(super) fn on_described(
        &mut self,
        context: &Context,
        start: Offset,
        stamp: Stamp,
        checker: &mut Checker,
    ) {
        let history = checker.history(self.key);
        let is_aligned = self.start.aligned.is_some_and(|(epoch, first)| {
            first.coordinator == stamp.coordinator
                && first.time_ms < stamp.arrival.time_ms
                && history.covers(epoch)
        });
        self.start.current = (is_aligned && !history.may_lose()).then_some(start);
        if self.start.current.is_some() {
            self.check_start(context, start, checker);
        }
    }

    pub(super) fn on_restore(
        &mut self,
        context: &Context,
        start: Option<Offset>,
        checker: &mut Checker,
    ) {
        self.start.confirmed = None;
        self.start.aligned = None;
        self.start.current = None;
        // The survivor of a recovery may have other records at the offsets that the disaster has lost.
        let kept_end = checker.history(self.key).inherited_end;
        for offsets in self.keys.values_mut() {
            offsets.retain(|it| *it < kept_end);
        }
        // A restore raises a start offset that is below the log start. Record that log start, so
        // that the check accepts the skipped records.
        let history = checker.history(self.key);
        self.start
            .log_starts
            .insert((history.first_epoch, history.deletable_end.min(history.end)));
        self.start.checked_end = self.start.checked_end.min(history.end);
        if let Some(start) = start.filter(|_| !history.is_abandoned) {
            self.check_start(context, start, checker);
            checker.counts.count_queue_case(QueueCase::StartRestored);
        }
    }

    fn check_start(&mut self, context: &Context, start: Offset, checker: &mut Checker) {
        let history = &*checker.history(self.key);
        assert!(
            start <= history.end,
            "a queue starts at {start}, and will skip the records of {:?} from {}",
            self.key,
            history.end
        );
        let losses = history.losses.iter().skip(self.start.loss_count);
        let from = losses
            .map(|loss| loss.offsets.start)
            .fold(self.start.checked_end, Offset::min);
        self.start.checked_end = from.max(start);
        self.start.loss_count = history.losses.len();
        let batches = history.batches.range(..start).rev().map(|(_, batch)| batch);
        let mut cases = Vec::new();
        for batch in batches.take_while(|it| from < it.header().end_offset()) {
            let offsets = records_of(batch).into_iter().map(|it| it.offset);
            for offset in offsets.filter(|it| (from..start).contains(it)) {
                let record = batch.header().leader_epoch;
                let case = self
                    .outcome(context, offset, record)
                    .or_else(|| self.absence(context, history, offset, record));
                cases.push(case.unwrap_or_else(|| self.fail(offset, &format!("is unfinished, but the queue starts at {start}; its batch has {record:?}"))));
            }
        }
        for case in cases {
            checker.counts.count_queue_case(case);
        }
    }

    /// Returns how the record may have been finished: accepted, written as a dead letter, or
    /// discarded. `None` if it cannot be finished yet.
    fn outcome(&self, context: &Context, offset: Offset, record: LeaderEpoch) -> Option<QueueCase> {
        let deliveries = self.offsets.get(&offset)?;
        let mut granted = deliveries.granted.iter().filter(|it| it.record == record);
        let is_accepted = |it: &Delivery| {
            deliveries
                .attempts_of(it)
                .any(|it| it.outcome == Outcome::Accept)
        };
        if granted.clone().any(is_accepted) {
            Some(QueueCase::PassedAccepted)
        } else if context.settings.has_dead_letters {
            (deliveries.has_dead_letter_without_grant || granted.any(|it| it.has_dead_letter))
                .then_some(QueueCase::PassedDeadLetter)
        } else {
            (granted.next().is_some() && self.may_have_failed(context, offset))
                .then_some(QueueCase::PassedDiscarded)
        }
    }

    /// Returns the reason, if any, why the record never had to be delivered. For example, the reset
    /// policy may have started the queue after it.
    pub(super) fn absence(
        &self,
        context: &Context,
        history: &History,
        offset: Offset,
        record: LeaderEpoch,
    ) -> Option<QueueCase> {
        let precedes = |epoch: LeaderEpoch, start: Offset| record <= epoch && offset < start;
        let confirmed = self.start.confirmed.filter(|it| context.is_durable(it));
        let mut requests = self
            .start
            .requests
            .iter()
            .filter(|(arrival, ..)| confirmed.is_none_or(|it| arrival.time_ms <= it.time_ms));
        if requests.any(|(_, epoch, start)| precedes(*epoch, *start)) {
            Some(QueueCase::PassedByResetPolicy)
        } else if self
            .start
            .log_starts
            .iter()
            .any(|(epoch, start)| precedes(*epoch, *start))
        {
            Some(QueueCase::PassedDeleted)
        } else if history.may_be_aborted(offset)
            && (context.settings.isolation == Isolation::Committed
                || history.compaction.first_dirty_offset > Offset::ZERO)
        {
            Some(QueueCase::PassedAborted)
        } else {
            history
                .compaction
                .may_be_removed(offset)
                .then_some(QueueCase::PassedCompacted)
        }
    }
}
