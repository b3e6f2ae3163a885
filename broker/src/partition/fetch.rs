//! The parameters and results of a fetch, from a local or a remote leader.

use std::time::Duration;

use bytes::Bytes;
use headwater_log::ReadSlice;
use headwater_record::{LeaderEpoch, Offset, StoredRecord};

use super::read::{Bounds, Position};
use super::route::Route;
use crate::error::BrokerError;

/// How the partitions of one leader are read.
pub struct ReadTerms {
    /// Wait until there are this many bytes.
    pub bytes_min: usize,
    /// Answer with at most this many, but at least one batch.
    pub bytes_max: usize,
    /// Wait no longer than this.
    pub wait: Duration,
    /// Open the batches.
    pub records: bool,
}

/// One partition to read.
#[derive(Clone)]
pub struct FetchEntry<P = Route> {
    /// Which.
    pub partition: P,
    /// From where.
    pub position: Position,
    /// The reader's idea of the leadership.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Bound for this partition.
    pub bytes_max: usize,
}

/// What one partition gave.
pub struct FetchedPartition {
    /// The partition's offsets; of the last attempt, if any could be had.
    pub bounds: Option<Bounds>,
    /// Where to read next.
    pub next_offset: Offset,
    /// The data.
    pub result: Result<Payload, BrokerError>,
}

/// Data in the form that was asked for.
pub enum Payload {
    /// Whole batches.
    Batches(Bytes),
    /// Opened, from the position asked for.
    Records(Vec<StoredRecord>),
}

impl FetchedPartition {
    pub(crate) fn of(slice: ReadSlice, bounds: Bounds) -> FetchedPartition {
        FetchedPartition {
            bounds: Some(bounds),
            next_offset: slice.next_offset,
            result: Ok(Payload::Batches(slice.bytes)),
        }
    }

    /// Of a partition whose offsets are not known either.
    pub fn failed(error: BrokerError) -> FetchedPartition {
        FetchedPartition {
            bounds: None,
            next_offset: Offset::ZERO,
            result: Err(error),
        }
    }

    /// The next answer begins here.
    pub(crate) fn nothing(next_offset: Offset, bounds: Option<Bounds>) -> FetchedPartition {
        FetchedPartition {
            bounds,
            next_offset,
            result: Ok(Payload::Batches(Bytes::new())),
        }
    }
}
