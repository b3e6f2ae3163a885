//! The report of a log's recovery.

use headwater_record::Offset;
use std::ops::Range;

/// The problems found and the repairs made while opening a log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveryReport {
    /// Bytes of batches read for verification.
    pub scanned_bytes: u64,
    /// Set if the log was truncated above the sync mark.
    pub truncation: Option<TailTruncation>,
    /// Ranges below the mark that cannot be read.
    pub damaged: Vec<Range<Offset>>,
    /// The epochs file was damaged and was rebuilt from the batches.
    pub epochs_rebuilt: bool,
    /// The sync mark was unreadable in both of its slots, so recovery assumed that the whole log
    /// had been synced.
    pub mark_lost: bool,
    /// The `start` file was damaged, so records removed by delete-records may be visible again. The
    /// first local offset becomes the log start; if the tier holds older records, see
    /// `Log::restore_start`.
    pub start_lost: bool,
    /// An expected producer snapshot was absent or damaged.
    pub producers_rebuilt: bool,
    /// Number of sealed segments whose index was absent or damaged.
    pub indexes_rebuilt: usize,
}

/// Invalid bytes that recovery removed from the end of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TailTruncation {
    /// The new log end offset.
    pub offset: Offset,
    /// Number of bytes removed.
    pub bytes: u64,
    /// Number of removed bytes that were not zero. If 0, the tail was preallocated space, or the
    /// file grew before its data was written.
    pub nonzero_bytes: u64,
}
