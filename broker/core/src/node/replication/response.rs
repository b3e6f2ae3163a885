//! A leader's response to a follower, for one partition.

use std::sync::Arc;

use bytes::Bytes;
use headwater_log::{LogError, PartitionKey, ReadSlice};
use headwater_record::{LeaderEpoch, Offset, RecordError, batches};

use crate::node::PublishedState;
use crate::node::transfer::ObjectRange;
use crate::replica::{Diverged, Fetch, FetchedRecords, Input};

/// A response whose payload has yet to be read from the log.
pub struct PlannedResponse {
    pub(super) token: usize,
    pub(super) key: PartitionKey,
    pub(super) fetch: Fetch,
    pub(super) published: Arc<PublishedState>,
    pub(super) update: Update,
    pub(super) is_throttled: bool,
    /// Whether the records may be replicated through the bucket, even if this response carries them
    /// directly.
    pub(super) is_routed: bool,
}

/// The kind of a response.
pub(super) enum Update {
    /// Only the high watermark, the log start or the tombstone removal offset has changed.
    Bounds,
    /// The response carries the batches that start below this offset.
    Records(Offset),
    /// References to batches in transfer objects that the follower has downloaded, and the end
    /// offset of those batches.
    References(Vec<ObjectRange>, Offset),
    Divergence(Diverged),
}

/// The part of a response that is read from the log.
pub enum Payload {
    None,
    Records(ReadSlice),
    Divergence(Diverged),
}

impl PlannedResponse {
    /// Like [`PlannedResponse::read`], if that is possible without blocking.
    pub fn read_nowait(&self, bytes_max: usize) -> Option<Payload> {
        let (view, from) = (&self.published.view, self.fetch.fetch_offset);
        match self.update {
            Update::Bounds | Update::References(..) => Some(Payload::None),
            Update::Records(limit) => view
                .read_nowait(from, limit, bytes_max)
                .map(Payload::Records),
            Update::Divergence(_) => None,
        }
    }

    /// Reads the payload, up to the log end, because followers also store uncommitted records.
    /// Blocking.
    pub fn read(&self, bytes_max: usize) -> Result<Payload, LogError> {
        let (view, from) = (&self.published.view, self.fetch.fetch_offset);
        Ok(match &self.update {
            Update::Bounds | Update::References(..) => Payload::None,
            Update::Records(Offset::MAX) => Payload::Records(view.read_copy(from, bytes_max)?),
            Update::Records(limit) => Payload::Records(view.read(from, *limit, bytes_max)?),
            Update::Divergence(diverged) => {
                Payload::Divergence(diverged.clone().with_producers(view)?)
            }
        })
    }
}

/// A leader's response for one partition.
#[derive(Clone, Debug)]
pub struct FetchResponse {
    pub key: PartitionKey,
    pub leader_epoch: LeaderEpoch,
    pub high_watermark: Offset,
    pub log_start: Offset,
    /// See [`FetchedRecords::tombstone_removal_offset`].
    pub tombstone_removal_offset: Offset,
    /// See [`FetchedRecords::referenced_end`].
    pub referenced_end: Option<Offset>,
    /// Upper bound on the batches' append times, by the leader's wall clock.
    pub append_time_ms: i64,
    /// See [`FetchedRecords::append_markers`].
    pub append_markers: Vec<(Offset, i64)>,
    pub divergence: Option<Diverged>,
    /// Not yet verified.
    pub batches: Bytes,
    /// The locations of the batches in transfer objects, sent instead of `batches`. The follower's
    /// [`Resolver`](crate::node::transfer::Resolver) replaces them with the batches.
    pub references: Vec<ObjectRange>,
}

impl FetchResponse {
    /// Whether the fetch is complete. After a response with bounds only, it is still pending.
    pub fn completes_fetch(&self) -> bool {
        self.divergence.is_some() || !self.batches.is_empty() || !self.references.is_empty()
    }

    pub fn referenced_bytes(&self) -> usize {
        self.references.iter().map(|it| it.bytes.len()).sum()
    }

    pub fn payload_bytes(&self) -> usize {
        let producers = self.divergence.as_ref().map_or(0, |it| it.producers.len());
        self.batches.len()
            + producers
            + size_of_val(&*self.append_markers)
            + size_of_val(&*self.references)
    }

    /// Verifies the batches, and returns the input for the follower. Ignores `references`.
    pub fn into_input(self) -> Result<Input, RecordError> {
        if let Some(diverged) = self.divergence {
            return Ok(Input::Diverged(diverged));
        }
        Ok(Input::Replicate(FetchedRecords {
            leader_epoch: self.leader_epoch,
            batches: batches(self.batches).collect::<Result<_, _>>()?,
            append_time_ms: self.append_time_ms,
            append_markers: self.append_markers,
            high_watermark: self.high_watermark,
            log_start: self.log_start,
            tombstone_removal_offset: self.tombstone_removal_offset,
            referenced_end: self.referenced_end,
        }))
    }
}
