//! Finds the newest metadata and records of a cluster in its bucket.

use std::cell::Cell;
use std::collections::BTreeSet;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use headwater_core::ids::ProducerId;
use headwater_log::{PartitionKey, highest_producer_id};
use uuid::Uuid;

use super::error::{RecoveryError, during};
use super::partition::{self, PartitionScan, ScanCounters, ScanProgress};
use super::source::SourceMetadata;
use crate::{Tier, VerifyDepth};

/// Number of partitions processed concurrently.
pub(super) const PARTITION_CONCURRENCY: usize = 8;

/// Number of producer ids to skip, because the old cluster may have allocated ids that the bucket
/// does not record.
const PRODUCER_ID_GAP: i64 = 1_000_000;

#[derive(Clone, Copy)]
pub struct ScanOptions<'a> {
    /// The depth to which objects are verified. With `None`, only the lists of objects (manifests
    /// and their pages) are read.
    pub depth: Option<VerifyDepth>,
    /// Leaves out the records appended after this Unix time.
    pub until_ms: Option<i64>,
    pub on_progress: &'a dyn Fn(ScanProgress),
}

impl Default for ScanOptions<'_> {
    fn default() -> Self {
        ScanOptions {
            depth: None,
            until_ms: None,
            on_progress: &|_| {},
        }
    }
}

pub struct BucketScan {
    pub source: SourceMetadata,
    /// Sorted by key.
    pub partition_scans: Vec<PartitionScan>,
}

impl BucketScan {
    /// Scans the partitions of the topics in `source`.
    pub(super) async fn read(
        tier: &Tier,
        source: SourceMetadata,
        options: ScanOptions<'_>,
    ) -> Result<BucketScan, RecoveryError> {
        let ScanOptions {
            depth,
            until_ms,
            on_progress,
        } = options;
        let partitions: Vec<_> = source
            .image
            .topics()
            .flat_map(|topic| {
                topic
                    .keyed_partitions()
                    .map(|(key, partition)| (&topic.name, key, partition.tier))
            })
            .collect();
        let counts = Cell::new(ScanProgress {
            partitions_total: partitions.len(),
            ..ScanProgress::default()
        });
        let counters = &ScanCounters {
            counts,
            on_progress,
        };
        let mut partition_scans: Vec<PartitionScan> = stream::iter(partitions)
            .map(|(topic, key, head)| async move {
                let scan = partition::scan(tier, key, head, depth, until_ms, counters).await;
                scan.map_err(during(format!("scanning {topic}/{}", key.index)))
            })
            .buffer_unordered(PARTITION_CONCURRENCY)
            .try_collect()
            .await?;
        partition_scans.sort_by_key(|partition_scan| partition_scan.key);
        Ok(BucketScan {
            source,
            partition_scans,
        })
    }

    pub fn partition(&self, key: PartitionKey) -> Option<&PartitionScan> {
        let index = self
            .partition_scans
            .binary_search_by_key(&key, |scan| scan.key);
        self.partition_scans.get(index.ok()?)
    }

    /// Returns the first unreadable manifest or page, without which the set of live objects is
    /// unknown.
    pub fn first_unreadable(&self) -> Option<&str> {
        let mut unreadable = self
            .partition_scans
            .iter()
            .filter_map(|partition_scan| partition_scan.unreadable_object.as_deref());
        unreadable.next()
    }

    /// Returns the clusters that wrote the objects found.
    pub fn origins(&self) -> BTreeSet<Uuid> {
        self.partition_scans
            .iter()
            .flat_map(|partition_scan| &partition_scan.origins)
            .copied()
            .collect()
    }

    /// Returns a producer id above every id of the old cluster.
    pub(super) fn next_producer_id(&self) -> ProducerId {
        let snapshots = self
            .partition_scans
            .iter()
            .filter_map(|partition_scan| partition_scan.seed.producers.as_deref());
        let highest_seen = snapshots.filter_map(highest_producer_id).max();
        let after_seen = highest_seen.map_or(0, |highest_seen| highest_seen.saturating_add(1));
        let next_in_metadata = self.source.image.next_producer_id().0;
        ProducerId(
            next_in_metadata
                .max(after_seen)
                .saturating_add(PRODUCER_ID_GAP),
        )
    }
}
