//! Uses the tier to read records, and to look up timestamps and leader epochs.

use futures::FutureExt as _;
use headwater_boxed::boxed;
use headwater_core::epoch_history::EpochHistory;
use headwater_log::{PartitionKey, ReadSlice};
use headwater_record::{Batch, LeaderEpoch, Offset};
use headwater_tier::{Head, ReadPosition, StoreError, StoreErrorKind, TierError};
use tokio::time::timeout;

use super::super::Broker;
use crate::runtime::error::BrokerError;
use crate::runtime::findings::Finding;
use crate::runtime::limits::{DECODED_BYTES_MAX, TIER_READ_TIMEOUT};
use crate::storage::partition::read::{ColdRange, Isolation, PartitionRef};

impl Broker {
    pub(in crate::facade) fn tier_head(&self, partition: &PartitionRef) -> Option<Head> {
        let image = self.image();
        image.partition(partition.handle.key)?.tier
    }

    /// Reads records that are only in the tier. Returns at least one batch if any is available.
    pub(in crate::facade) async fn read_tier(
        &self,
        partition: &PartitionRef,
        from: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, BrokerError> {
        let tier = self.tier()?;
        let failed = |source: TierError| self.tier_error(partition, source);
        let not_in_tier = TierError::NotInTier {
            requested: from,
            start: from,
            end: from,
        };
        let key = partition.handle.key;
        let bounds = partition.bounds()?;
        let read = async {
            let _permit = tier.read_permits.acquire().await;
            // Load the head only after acquiring the permit. Once a head is replaced, its objects
            // are kept only for the grace period, which is longer than any read but may be shorter
            // than the wait for a permit.
            let head = self.tier_head(partition).ok_or(not_in_tier)?;
            let limit = bounds.read_end().min(head.end);
            let tier = &tier.tier;
            let number = head.number;
            match partition.isolation {
                Isolation::Committed => {
                    tier.read_committed(key, number, from, limit, bytes_max)
                        .await
                }
                Isolation::Uncommitted => tier.read(key, number, from, limit, bytes_max).await,
            }
        };
        let slice = with_read_timeout(key, read).await.map_err(failed)?;
        let bytes = slice.bytes.len() as u64;
        self.metrics.tier_read_bytes.inc_by(bytes);
        Ok(slice)
    }

    /// Starts loading the data that a reader will next need from the tier. It assumes that the
    /// reader visits each of `positions` in turn, and reads `read_bytes` there.
    pub(super) fn read_ahead<'a>(
        &self,
        positions: impl Iterator<Item = &'a ColdRange>,
        read_bytes: usize,
    ) {
        let Some(tier) = &self.tier else { return };
        let Ok(permit) = tier.read_ahead_permits.clone().try_acquire_owned() else {
            return;
        };
        let image = self.image();
        let mut positions = positions.filter_map(|(key, offsets)| {
            Some(ReadPosition {
                key: *key,
                manifest: image.partition(*key)?.tier?.number,
                offsets: offsets.clone(),
            })
        });
        let plan = tier.tier.plan_read_ahead(&mut positions, read_bytes as u64);
        let tier = tier.tier.clone();
        let clock = self.clock.clone();
        tokio::spawn(async move {
            let now_ms = || clock.now().monotonic_ms;
            drop(timeout(TIER_READ_TIMEOUT, tier.read_ahead(plan, &now_ms)).await);
            drop(permit);
        });
    }

    /// Whether the tier has a copy of the record at this offset.
    pub(super) fn is_in_tier(&self, partition: &PartitionRef, offset: Offset) -> bool {
        let head = self.tier.as_ref().and_then(|_| self.tier_head(partition));
        head.is_some_and(|head| (head.start..head.end).contains(&offset))
    }

    /// Finds the first record with a timestamp of at least `timestamp_ms` among those only in the
    /// tier (at or after the log start, before the local start).
    #[boxed]
    pub(in crate::facade) async fn find_time_in_tier(
        &self,
        partition: &PartitionRef,
        local_start: Offset,
        timestamp_ms: i64,
    ) -> Result<Option<(Offset, i64)>, BrokerError> {
        let log_start = partition.bounds()?.log_start;
        if log_start >= local_start {
            return Ok(None);
        }
        let tier = self.tier()?;
        let key = partition.handle.key;
        let search = |batch: Batch, offsets| {
            self.run_time_lookup(move |bytes_max| batch.find_time(timestamp_ms, offsets, bytes_max))
                .boxed()
        };
        let find = async {
            let _permit = tier.read_permits.acquire().await;
            let Some(head) = self.tier_head(partition) else {
                return Ok(None);
            };
            let tier = &tier.tier;
            let number = head.number;
            tier.find_time_with(
                key,
                number,
                log_start,
                timestamp_ms,
                DECODED_BYTES_MAX,
                &search,
            )
            .await
        };
        let found = with_read_timeout(key, find)
            .await
            .map_err(|source| self.tier_error(partition, source))?;
        Ok(found.filter(|(offset, _)| *offset < local_start))
    }

    /// Returns the history of leader epochs with which a reader can detect a truncation.
    /// `requested` is the last epoch that the reader has seen. Older epochs come from the tier if
    /// necessary.
    #[boxed]
    pub async fn epoch_history(
        &self,
        partition: &PartitionRef,
        requested: LeaderEpoch,
    ) -> Result<EpochHistory, BrokerError> {
        let mut history = partition.local_epochs()?;
        let key = partition.handle.key;
        let head = self
            .image()
            .partition(key)
            .filter(|it| history.needs_tier(requested, it.loss_epoch))
            .and_then(|it| it.tier);
        if let Some(head) = head {
            // Boxed, so that this rare read does not enlarge the future of every lookup.
            let read = Box::pin(self.tier()?.tier.manifest(key, head.number));
            let manifest = with_read_timeout(key, read)
                .await
                .map_err(|source| self.tier_error(partition, source))?;
            history.prepend(manifest.epochs.clone());
        }
        Ok(history)
    }

    fn tier_error(&self, partition: &PartitionRef, source: TierError) -> BrokerError {
        let topic = partition.topic.to_string();
        let number = partition.partition;
        let is_missing = matches!(
            source,
            TierError::DataLoss { .. } | TierError::Damaged { .. }
        );
        // A missing object does not prove data loss: a leader that has been replaced without
        // noticing may read with a stale head, whose objects have since been deleted. Report the
        // loss only if the quorum has recently confirmed this broker's metadata.
        let now_ms = self.clock.now().monotonic_ms;
        let confirmed = self
            .tier
            .as_ref()
            .filter(|_| is_missing)
            .map(|tier| tier.fence.check_confirmed(now_ms));
        let source = match confirmed {
            Some(Err(unconfirmed)) => unconfirmed,
            _ => source,
        };
        if let TierError::DataLoss { range, object, .. } = &source {
            let lost = Finding::lost_object(&topic, number, range, object);
            self.findings.add(lost);
        }
        if let (
            TierError::NotInTier {
                requested: requested_offset,
                ..
            },
            Ok(bounds),
        ) = (&source, partition.bounds())
            && *requested_offset < bounds.log_start
        {
            // Retention has deleted the requested offset in the meantime.
            return BrokerError::OffsetOutOfRange {
                topic,
                partition: number,
                requested: requested_offset.to_i64(),
                start: bounds.log_start,
                end: bounds.high_watermark,
            };
        }
        BrokerError::TierRead {
            topic,
            partition: number,
            source,
        }
    }
}

/// Applies the tier read timeout, so that the reader gets an error if the store does not respond.
async fn with_read_timeout<T>(
    key: PartitionKey,
    read: impl Future<Output = Result<T, TierError>>,
) -> Result<T, TierError> {
    let timed_out = |_| {
        let detail = format!("no response within {} s", TIER_READ_TIMEOUT.as_secs());
        let key = format!("{}/{}", key.topic, key.index);
        Err(StoreError::new(StoreErrorKind::Unavailable, "read", &key, detail).into())
    };
    timeout(TIER_READ_TIMEOUT, read)
        .await
        .unwrap_or_else(timed_out)
}
