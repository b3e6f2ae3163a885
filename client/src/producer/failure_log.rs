//! Logs failed records at a limited rate. Failures that occur between two log lines are added up
//! and reported in the next line, so every failed record is counted exactly once.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::failures::FailedRecords;
use crate::clock::BootTime;
use crate::limits::FAILURE_LOG_INTERVAL;
use crate::log;

#[derive(Debug, Default)]
pub(super) struct FailureLog {
    /// The failures that are not logged yet, by topic and reason.
    unwritten: BTreeMap<(Arc<str>, String), FailedRecords>,
    written_at: Option<BootTime>,
}

impl FailureLog {
    pub(super) fn add(&mut self, failed: FailedRecords) {
        let key = (Arc::clone(&failed.topic), failed.error.reason().to_owned());
        self.unwritten
            .entry(key)
            .and_modify(|first| first.records += failed.records)
            .or_insert(failed);
    }

    /// Logs the collected failures, unless the last lines were written too recently. In that case,
    /// returns the time at which to call again.
    pub(super) fn write_if_due(&mut self, now: BootTime) -> Option<BootTime> {
        if self.unwritten.is_empty() {
            return None;
        }
        let due = self.written_at.map(|at| at.after(FAILURE_LOG_INTERVAL));
        if due.is_some_and(|due| now < due) {
            return due;
        }
        self.written_at = Some(now);
        self.write();
        None
    }

    fn write(&mut self) {
        for ((topic, reason), failed) in std::mem::take(&mut self.unwritten) {
            let FailedRecords { records, error, .. } = failed;
            log::error(format_args!(
                "records for {topic} have failed with {reason}, {records} in all: {error}"
            ));
        }
    }
}

impl Drop for FailureLog {
    fn drop(&mut self) {
        self.write();
    }
}
