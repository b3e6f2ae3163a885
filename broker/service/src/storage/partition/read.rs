//! Reads from partitions: resolves positions to offsets, and reads batches below the high
//! watermark.

use std::ops::Range;
use std::sync::Arc;

use headwater_core::epoch_history::EpochHistory;
use headwater_log::{LogError, PartitionKey, ReadSlice};
use headwater_record::{LeaderEpoch, Offset};

use super::handle::PartitionHandle;
use super::published::PublishedState;
use super::tail::{TailCache, TailRead};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::DECODED_BYTES_MAX;

/// A position in a partition to read from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Position {
    /// An exact offset.
    Offset(i64),
    /// The first record at or after this time, in milliseconds since the epoch.
    Timestamp(i64),
    /// The log start offset.
    Earliest,
    /// See [`Bounds::read_end`].
    Latest,
    /// The oldest of this many newest records.
    Last(u64),
}

/// The records of transactions that a reader sees.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Isolation {
    /// Only the records of committed transactions, and those outside of transactions. Reads stop at
    /// the last stable offset.
    #[default]
    Committed,
    Uncommitted,
}

/// A local partition: its name for messages, and its handle.
#[derive(Clone)]
pub struct PartitionRef {
    /// `namespace/name`.
    pub topic: Arc<str>,
    pub partition: u32,
    pub handle: Arc<PartitionHandle>,
    /// The consumer's rack, if the replica is read as a follower. Otherwise only a leader serves.
    pub follower_rack: Option<Arc<str>>,
    pub isolation: Isolation,
}

/// A partition's offsets, as reported in responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// The oldest offset that can be read.
    pub log_start: Offset,
    /// All records below this offset are committed.
    pub high_watermark: Offset,
    /// All transactions that start below this offset have ended.
    pub last_stable_offset: Offset,
    pub isolation: Isolation,
    /// The leader's current epoch.
    pub leader_epoch: LeaderEpoch,
}

/// A position resolved to an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResolvedPosition {
    pub offset: Offset,
    /// The record's timestamp, if a timestamp lookup found a record.
    pub timestamp_ms: Option<i64>,
    /// The partition's offsets at the time of the lookup.
    pub bounds: Bounds,
}

impl Bounds {
    fn of(published: &PublishedState, isolation: Isolation) -> Bounds {
        Bounds {
            log_start: published.view.log_start(),
            high_watermark: published.high_watermark,
            last_stable_offset: published.last_stable_offset,
            isolation,
            leader_epoch: published.serving_epoch.unwrap_or(published.role_epoch),
        }
    }

    /// Returns the offset at which this reader must wait.
    pub fn read_end(&self) -> Offset {
        match self.isolation {
            Isolation::Committed => self.last_stable_offset,
            Isolation::Uncommitted => self.high_watermark,
        }
    }

    /// Returns an error if the reader knows another leader epoch.
    pub fn check_epoch(&self, requested: Option<LeaderEpoch>) -> Result<(), BrokerError> {
        let actual = self.leader_epoch;
        match requested {
            Some(requested) if requested != actual => {
                Err(BrokerError::WrongEpoch { requested, actual })
            }
            _ => Ok(()),
        }
    }
}

/// The offsets of a partition that a reader has yet to read from the tier.
pub type ColdRange = (PartitionKey, Range<Offset>);

impl PartitionRef {
    /// Returns the range of offsets, starting at `from`, that is no longer on the local disk and
    /// must be read from the tier. Returns `None` if there is no such range.
    pub fn cold_range(&self, from: Offset) -> Option<ColdRange> {
        let local_start = self.handle.published()?.view.local_start();
        (from < local_start).then_some((self.handle.key, from..local_start))
    }

    /// Returns the published state, if this broker leads the partition or serves it as a follower.
    pub fn published(&self) -> Result<Arc<PublishedState>, BrokerError> {
        self.published_if_serving()
            .ok_or_else(|| self.offline_error())
    }

    /// Builds the error for a partition that this broker currently cannot serve.
    pub fn offline_error(&self) -> BrokerError {
        BrokerError::PartitionOffline {
            topic: self.topic.to_string(),
            partition: self.partition,
        }
    }

    /// A follower may lag behind what readers have already seen, so it serves only on request.
    fn published_if_serving(&self) -> Option<Arc<PublishedState>> {
        self.handle.published().filter(|published| {
            published.serving_epoch.is_some()
                || (self.is_follower_read() && published.leading_epoch.is_none())
        })
    }

    pub fn is_follower_read(&self) -> bool {
        self.follower_rack.is_some()
    }

    /// Whether a reader at `from` must wait for more records. It is ahead of a follower's high watermark
    /// if it has read from another replica before.
    pub fn is_at_end(&self, from: Offset, bounds: Bounds) -> bool {
        (bounds.read_end()..=bounds.high_watermark).contains(&from)
            || (self.is_follower_read() && from > bounds.high_watermark)
    }

    /// Returns the partition's offsets.
    pub fn bounds(&self) -> Result<Bounds, BrokerError> {
        Ok(Bounds::of(&*self.published()?, self.isolation))
    }

    /// Returns an error if the topic does not have the expected `id`. An empty `id` matches any
    /// topic.
    pub fn check_topic(&self, id: &str) -> Result<(), BrokerError> {
        let actual = self.handle.key.topic;
        if id.is_empty() || id == actual.to_string() {
            return Ok(());
        }
        Err(BrokerError::TopicReplaced {
            topic: self.topic.to_string(),
            id: actual,
        })
    }

    /// Returns an error if the reader's leader epoch is not the current one.
    pub fn check_epoch(&self, requested: Option<LeaderEpoch>) -> Result<(), BrokerError> {
        self.bounds()?.check_epoch(requested)
    }

    pub(crate) fn local_epochs(&self) -> Result<EpochHistory, BrokerError> {
        let published = self.published()?;
        let leader_epoch = Bounds::of(&published, self.isolation).leader_epoch;
        Ok(EpochHistory::new(&published.view, leader_epoch))
    }

    /// Resolves a position. Blocks for a timestamp, which needs a disk read. For
    /// [`Position::Last`], assumes that every offset has a record.
    pub fn resolve(&self, position: Position) -> Result<ResolvedPosition, BrokerError> {
        self.resolve_within(position, DECODED_BYTES_MAX)
    }

    /// Like [`PartitionRef::resolve`], but a lookup by timestamp may decompress at most
    /// `decoded_bytes_max` bytes of a batch.
    pub fn resolve_within(
        &self,
        position: Position,
        decoded_bytes_max: usize,
    ) -> Result<ResolvedPosition, BrokerError> {
        let published = self.published()?;
        let bounds = Bounds::of(&published, self.isolation);
        let at = |offset| ResolvedPosition {
            offset,
            timestamp_ms: None,
            bounds,
        };
        match position {
            Position::Offset(requested) => self.in_range(requested, &published).map(at),
            Position::Earliest => Ok(at(bounds.log_start)),
            Position::Latest => Ok(at(bounds.read_end())),
            Position::Last(count) => {
                let start = bounds.read_end().get().saturating_sub(count);
                Ok(at(Offset::new(start).max(bounds.log_start)))
            }
            Position::Timestamp(target_ms) => {
                let found = published
                    .view
                    .find_time(target_ms, bounds.read_end(), decoded_bytes_max)
                    .map_err(|source| self.read_error(source, bounds))?;
                Ok(
                    found.map_or(at(bounds.read_end()), |(offset, timestamp_ms)| {
                        ResolvedPosition {
                            timestamp_ms: Some(timestamp_ms),
                            ..at(offset)
                        }
                    }),
                )
            }
        }
    }

    /// Returns the offset at which a read from `requested` starts.
    fn in_range(&self, requested: i64, published: &PublishedState) -> Result<Offset, BrokerError> {
        let bounds = Bounds::of(published, self.isolation);
        let end = if self.is_follower_read() {
            published.view.end()
        } else {
            bounds.high_watermark
        };
        Offset::from_i64(requested)
            .filter(|offset| (published.lowest_position..=end).contains(offset))
            .map(|offset| offset.max(bounds.log_start))
            .ok_or_else(|| BrokerError::OffsetOutOfRange {
                topic: self.topic.to_string(),
                partition: self.partition,
                requested,
                start: bounds.log_start,
                end: bounds.high_watermark,
            })
    }

    /// Reads batches below [`Bounds::read_end`], starting with the one that contains `from`. Returns
    /// at least one if any is available. Blocks.
    pub fn read(&self, from: Offset, bytes_max: usize) -> Result<(ReadSlice, Bounds), BrokerError> {
        let published = self.published()?;
        let bounds = Bounds::of(&published, self.isolation);
        let from = self.in_range(from.to_i64(), &published)?;
        if self.is_at_end(from, bounds) {
            let empty = ReadSlice {
                bytes: bytes::Bytes::new(),
                next_offset: from,
            };
            return Ok((empty, bounds));
        }
        let view = &published.view;
        let mut slice = view.read(from, bounds.read_end(), bytes_max);
        if self.isolation == Isolation::Committed {
            slice = slice.and_then(|slice| view.hide_aborted(slice));
        }
        match slice {
            Ok(slice) => Ok((slice, bounds)),
            // The replica has lost its leadership and truncated its log.
            Err(_) if view.is_stale() => Err(self.offline_error()),
            Err(source) => Err(self.read_error(source, bounds)),
        }
    }

    /// Reads without blocking. Returns `None` if the read would wait for the disk; use
    /// [`PartitionRef::read`] then. Batches that another reader has just read are served from
    /// `tails`.
    pub fn try_read(
        &self,
        from: Offset,
        bytes_max: usize,
        tails: &TailCache,
    ) -> Option<(ReadSlice, Bounds)> {
        let published = self.published_if_serving()?;
        let bounds = Bounds::of(&published, self.isolation);
        let slice = match self.is_at_end(from, bounds) {
            true => ReadSlice {
                bytes: bytes::Bytes::new(),
                next_offset: from,
            },
            // The records have been deleted, but may still be in the cache, so skip it.
            false if from < bounds.log_start => return None,
            // Compaction may have replaced a sealed segment since it was cached.
            false if from < published.sealed_end => {
                let limit = bounds.read_end();
                published.view.read_nowait(from, limit, bytes_max)?
            }
            false => {
                let (view, limit) = (&published.view, bounds.read_end());
                let key = TailRead {
                    publisher_id: self.handle.publisher.id,
                    generation: view.generation(),
                    from,
                    limit,
                };
                tails.get(key, bytes_max, || view.read_nowait(from, limit, bytes_max))?
            }
        };
        match self.isolation {
            Isolation::Committed => Some((published.view.hide_aborted_nowait(slice)?, bounds)),
            Isolation::Uncommitted => Some((slice, bounds)),
        }
    }

    fn read_error(&self, source: LogError, bounds: Bounds) -> BrokerError {
        match source {
            LogError::OutOfRange {
                requested, start, ..
            } => BrokerError::OffsetOutOfRange {
                topic: self.topic.to_string(),
                partition: self.partition,
                requested: requested.to_i64(),
                start,
                end: bounds.high_watermark,
            },
            source => BrokerError::LogRead {
                topic: self.topic.to_string(),
                partition: self.partition,
                source,
            },
        }
    }
}
