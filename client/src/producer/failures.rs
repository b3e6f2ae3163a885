//! Remembers failed records until a flush reports them.
//!
//! Batches have increasing ids, called tickets here. A flush *covers* all batches that exist when
//! it starts. It reports the failures in those batches that no earlier flush has covered.
//!
//! With only that rule, a task could miss its own failure: task A sends a record that fails, task B
//! flushes and gets the error, and A's flush then succeeds. So a flush also reports the failed
//! records that its own task has sent.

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

/// The task that calls the producer. Code in `block_on` has no task, so its thread identifies it.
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

/// The failures that one flush reports.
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
    /// The failures that no flush has reported yet, in order. The first [`FAILURES_LISTED_MAX`]
    /// have an entry each, and one more entry counts all further failures.
    unreported: Vec<Tally>,
    /// For each task, the failed records that it has sent. The entry stays until that task itself
    /// has flushed, even if another task's flush has reported the same records.
    by_caller: HashMap<Caller, Tally>,
    /// Finished flushes have reported the failures of all batches with an id below this one.
    reported_before: u64,
}

/// The sum of one or more failures. It keeps the topic, partition and error of the first failure,
/// and counts the records of all of them.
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

    /// Called when a flush by `caller` has finished. Forgets the failures that the flush has
    /// reported, which are those of the batches with an id below `before`.
    pub(super) fn finish_flush(&mut self, caller: Caller, before: u64) {
        self.reported_before = self.reported_before.max(before);
        let is_covered = |tally: &Tally| tally.last_ticket < before;
        self.unreported.retain(|tally| !is_covered(tally));
        if self.by_caller.get(&caller).is_some_and(is_covered) {
            self.by_caller.remove(&caller);
        }
    }

    /// Limits the size of `by_caller` by removing half of its entries, those with the oldest
    /// failures. Most of them belong to tasks that have ended without a flush.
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
