//! Remembers failed records until a flush reports them.
//!
//! Each batch has a ticket id, and the ids increase. A flush covers all batches that exist when it
//! starts, and reports the failures that no earlier flush has covered.
//!
//! That alone could hide a failure from the task that sent the record, because another task's flush
//! may cover it first. So a flush also reports the failures of its own task's records.

use std::collections::HashMap;
use std::sync::Arc;
use std::thread::{self, ThreadId};

use tokio::task;

use crate::error::Error;
use crate::limits::{FAILED_CALLERS_MAX, FAILURES_LISTED_MAX};

/// Records of one partition that have failed with the same error. See [`Error::RecordsFailed`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FailedRecords {
    /// The topic name, as given in the records.
    pub topic: Arc<str>,
    /// The partition number.
    pub partition: u32,
    /// The number of records.
    pub records: u64,
    /// The error of the first record's [`Delivery`](crate::Delivery).
    pub error: Error,
}

/// The task that calls the producer, or the thread if it is in `block_on`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Caller {
    Task(task::Id),
    Thread(ThreadId),
}

impl Caller {
    pub(super) fn current() -> Caller {
        task::try_id().map_or_else(|| Caller::Thread(thread::current().id()), Caller::Task)
    }
}

/// The failures of one flush.
#[derive(Debug, Default)]
pub(super) struct Report {
    /// The number of failed records, including those that are not in `listed`.
    pub(super) records: u64,
    pub(super) listed: Vec<FailedRecords>,
}

impl Report {
    pub(super) fn add(&mut self, failed: FailedRecords) {
        self.records += failed.records;
        if self.listed.len() < FAILURES_LISTED_MAX {
            self.listed.push(failed);
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Failures {
    /// The failures that no flush has covered yet, in order. Once there are more than a flush can
    /// list, one last entry counts all the rest.
    unreported: Vec<Tally>,
    /// For each caller, the failures of its records that none of its own flushes has covered yet.
    by_caller: HashMap<Caller, Tally>,
    /// A finished flush has covered the tickets below this id.
    reported_before: u64,
}

/// One or more failures, summed up. It has the details of the first, and the record count of all.
#[derive(Debug)]
struct Tally {
    failed: FailedRecords,
    last_ticket: u64,
}

impl Tally {
    fn add(&mut self, ticket: u64, records: u64) {
        self.failed.records += records;
        self.last_ticket = self.last_ticket.max(ticket);
    }
}

impl Failures {
    /// Stores a failure. `callers` tells how many of the failed records each caller has sent.
    pub(super) fn add(
        &mut self,
        ticket: u64,
        failed: &FailedRecords,
        callers: impl Iterator<Item = (Caller, u64)>,
    ) {
        let empty_tally = || Tally {
            failed: FailedRecords {
                records: 0,
                ..failed.clone()
            },
            last_ticket: ticket,
        };
        if self.unreported.len() <= FAILURES_LISTED_MAX {
            self.unreported.push(empty_tally());
        }
        let last = self.unreported.last_mut().expect("it is not empty");
        last.add(ticket, failed.records);
        for (caller, records) in callers {
            if self.by_caller.len() >= FAILED_CALLERS_MAX {
                self.forget_older_callers();
            }
            let tally = self.by_caller.entry(caller).or_insert_with(empty_tally);
            tally.add(ticket, records);
        }
    }

    /// Returns the earlier failures that a flush starting now must report. They stay stored until
    /// that flush has finished, so concurrent flushes all get them, and a cancelled flush loses
    /// none.
    pub(super) fn start_flush(&self, caller: Caller) -> Report {
        let own = self.by_caller.get(&caller);
        let reported_to_others = own.filter(|it| it.last_ticket < self.reported_before);
        let mut report = Report::default();
        for tally in reported_to_others.into_iter().chain(&self.unreported) {
            report.add(tally.failed.clone());
        }
        report
    }

    /// Forgets the failures of the tickets below `before`, which a flush has reported.
    pub(super) fn finish_flush(&mut self, caller: Caller, before: u64) {
        self.reported_before = self.reported_before.max(before);
        let is_covered = |tally: &Tally| tally.last_ticket < before;
        self.unreported.retain(|tally| !is_covered(tally));
        if self.by_caller.get(&caller).is_some_and(is_covered) {
            self.by_caller.remove(&caller);
        }
    }

    /// Bounds `by_caller` by forgetting the half with the oldest failures. Most of those callers
    /// are tasks that have ended without a flush.
    fn forget_older_callers(&mut self) {
        let mut tickets: Vec<_> = self.by_caller.values().map(|it| it.last_ticket).collect();
        let (_, &mut median, _) = tickets.select_nth_unstable(self.by_caller.len() / 2);
        self.by_caller.retain(|_, it| it.last_ticket > median);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn failures_without_a_flush_take_bounded_memory_and_are_all_counted() {
        let failed = FailedRecords {
            topic: "t".into(),
            partition: 0,
            records: 2,
            error: Error::Closed,
        };
        let mut failures = Failures::default();
        let count = 3 * FAILED_CALLERS_MAX as u64;
        let mut caller = Caller::current();
        for ticket in 0..count {
            caller = Caller::Task(tokio::spawn(async {}).id());
            failures.add(ticket, &failed, [(caller, 2)].into_iter());
        }
        assert!(failures.by_caller.len() <= FAILED_CALLERS_MAX);
        assert_eq!(failures.unreported.len(), FAILURES_LISTED_MAX + 1);
        let report = failures.start_flush(Caller::current());
        assert_eq!(report.records, 2 * count);
        assert_eq!(report.listed.len(), FAILURES_LISTED_MAX);

        failures.finish_flush(Caller::current(), count);
        assert_eq!(failures.start_flush(Caller::current()).records, 0);
        assert_eq!(failures.start_flush(caller).records, 2);
    }
}
