//! Garbage collection of objects that no manifest references. A bucket listing only provides
//! candidates. One is deleted only if no live manifest references it and it is older than the grace
//! period by the store's clock.

use std::collections::{BTreeSet, HashSet};

use bytes::Bytes;
use headwater_log::PartitionKey;
use headwater_log::planted::{self, Bug};
use headwater_record::Offset;
use uuid::Uuid;

use crate::error::TierError;
use crate::fence::FenceWatch;
use crate::keys::{self, PartitionObject};
use crate::limits::{LIST_PAGE_SIZE, MANIFEST_NUMBERS_TRIED_MAX};
use crate::manifest::Manifest;
use crate::store::{ListedObject, ObjectMeta, StoreErrorKind};
use crate::tier::Tier;

/// On average, one in this many collections also cleans up leftover clock objects.
const CLOCK_CLEANUP_PERIOD: u128 = 4;

/// The inputs for collecting one partition's garbage.
#[derive(Clone, Debug)]
pub struct GcJob {
    pub key: PartitionKey,
    /// Local monotonic time at which this broker was known to lead the partition and the other
    /// fields were up to date.
    pub as_of_ms: u64,
    /// Numbers of the live manifests: the head, and those that were the head within the grace
    /// period or that a compaction step reads.
    pub live_manifests: Vec<u64>,
    /// Uploads in flight or waiting for a manifest, and the pages of the manifest in flight.
    pub in_progress: HashSet<Uuid>,
    /// Minimum age, by the store's clock, of an object to delete.
    pub grace_ms: u64,
    /// Clusters whose prefixes are collected: this one, and an adopted one.
    pub clusters: Vec<Uuid>,
    /// A fresh UUID that names the temporary object written to read the store's clock.
    pub clock_object_id: Uuid,
}

/// The result of a garbage collection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GcReport {
    /// Number of objects deleted.
    pub deleted: u64,
    pub deleted_bytes: u64,
    /// Number of unreferenced objects still within the grace period.
    pub waiting: u64,
    /// Number of unreferenced objects past the grace period that another cluster holds.
    pub held: u64,
    /// Whether a restore would prefer an uncommitted manifest to the head, so that its objects had
    /// to be kept.
    pub has_newer_manifest: bool,
}

#[derive(Default)]
struct References {
    objects: HashSet<Uuid>,
    /// The pages (objects that hold a manifest's older entries) that were already read, each with
    /// the offset from which its entries are in use. Successive manifests share most pages, and
    /// this set avoids reading a page again.
    read_pages: HashSet<(Uuid, Offset)>,
}

impl Tier {
    /// Collects one partition's garbage. `now_ms` reads the local monotonic clock, and is called
    /// before each deletion.
    pub async fn collect_garbage(
        &self,
        job: &GcJob,
        fence: &FenceWatch,
        now_ms: &(dyn Fn() -> u64 + Send + Sync),
    ) -> Result<GcReport, TierError> {
        let lowest = job.live_manifests.iter().min().copied().unwrap_or(0);
        let mut referenced = References::default();
        for &number in &job.live_manifests {
            let manifest = self.manifest(job.key, number).await?;
            self.add_references(&manifest, &mut referenced).await?;
        }
        let has_newer_manifest = self.add_uncommitted(job, &mut referenced).await?;
        let is_garbage = |object: PartitionObject| match object {
            PartitionObject::Segment(upload) | PartitionObject::Page(upload) => {
                !referenced.objects.contains(&upload) && !job.in_progress.contains(&upload)
            }
            PartitionObject::Manifest(number) => number < lowest,
        };
        let store_now_ms = self.store_time(job.clock_object_id).await?;
        // The job's lists of live objects are as of `as_of_ms`. That is safe only if every object
        // old enough to delete already existed then. If the job was delayed by a whole grace
        // period, objects uploaded since, by this process or another leader, could be old enough
        // too, so abort.
        let delay_ms = now_ms().saturating_sub(job.as_of_ms);
        if planted::substitute(Bug::SweepHeldUp, delay_ms >= job.grace_ms, false) {
            return Err(TierError::Delayed { delay_ms });
        }
        let mut report = GcReport {
            has_newer_manifest,
            ..GcReport::default()
        };
        // Clean up clock objects only in a random fraction of the runs: leftovers are rare, and
        // each check costs a request.
        if job
            .clock_object_id
            .as_u128()
            .is_multiple_of(CLOCK_CLEANUP_PERIOD)
        {
            self.delete_old_clock_objects(store_now_ms, job.grace_ms, &mut report)
                .await?;
        }
        for &cluster in &job.clusters {
            let prefix = keys::partition_prefix(cluster, job.key);
            let is_own_cluster = cluster == self.cluster();
            let mut after = None;
            loop {
                let listed = self
                    .store()
                    .list(&prefix, after.as_deref(), LIST_PAGE_SIZE)
                    .await?;
                for ListedObject { key, meta } in &listed {
                    let garbage =
                        keys::parse_in_partition(key, &prefix).filter(|&object| match object {
                            // The adopting cluster writes its own manifests, so all manifests of
                            // the adopted cluster are garbage.
                            PartitionObject::Manifest(_) if !is_own_cluster => true,
                            object => {
                                planted::substitute(Bug::SweepByListing, is_garbage(object), true)
                            }
                        });
                    if garbage.is_none() {
                        continue;
                    }
                    let old = is_old(*meta, store_now_ms, job.grace_ms);
                    if planted::substitute(Bug::SweepForgetsGrace, !old, false) {
                        report.waiting += 1;
                        continue;
                    }
                    if report.held == 0 && self.delete_unless_held(key, fence, now_ms).await? {
                        report.deleted += 1;
                        report.deleted_bytes += meta.size_bytes;
                    } else {
                        report.held += 1;
                    }
                }
                match listed.last() {
                    Some(last) if listed.len() >= LIST_PAGE_SIZE => after = Some(last.key.clone()),
                    _ => break,
                }
            }
        }
        Ok(report)
    }

    async fn add_references(
        &self,
        manifest: &Manifest,
        referenced: &mut References,
    ) -> Result<(), TierError> {
        let References {
            objects,
            read_pages,
        } = referenced;
        objects.extend(manifest.pages.iter().map(|page| page.upload_id));
        objects.extend(manifest.entries.iter().map(|entry| entry.upload_id));
        for page in &manifest.pages {
            if read_pages.insert((page.upload_id, page.start.max(manifest.start))) {
                let entries = self.page(manifest.key, page).await?;
                let live = entries.iter().filter(|entry| entry.end > manifest.start);
                objects.extend(live.map(|entry| entry.upload_id));
            }
        }
        Ok(())
    }

    /// Adds to `referenced` the objects of manifests that were written but never committed, and
    /// returns whether there are any such manifests.
    ///
    /// A restore may prefer an uncommitted manifest to the committed one, so all objects of an
    /// uncommitted manifest must be kept. This holds even where both manifests cover the same
    /// offsets: after a compaction or a repeated upload, they hold those records in different
    /// objects.
    async fn add_uncommitted(
        &self,
        job: &GcJob,
        referenced: &mut References,
    ) -> Result<bool, TierError> {
        let Some(&number) = job.live_manifests.iter().max() else {
            return Ok(false);
        };
        let head = self.manifest(job.key, number).await?;
        let mut is_found = false;
        for number in self.manifests_after(job.key, number).await? {
            let added = async {
                let manifest = self.manifest(job.key, number).await?;
                if manifest.leader_epoch >= head.leader_epoch {
                    is_found = true;
                    self.add_references(&manifest, referenced).await?;
                }
                Ok::<(), TierError>(())
            };
            match added.await {
                Err(error) if error.is_stored_damage() => {}
                added => added?,
            }
        }
        Ok(is_found)
    }

    /// Returns the numbers of the manifests that are newer than `head`, the committed one. A
    /// listing may be stale and omit some. Writers take consecutive numbers, so this finds the
    /// omitted manifests by requesting each next number directly.
    async fn manifests_after(
        &self,
        key: PartitionKey,
        head: u64,
    ) -> Result<BTreeSet<u64>, TierError> {
        let prefix = keys::partition_prefix(self.cluster(), key);
        let manifests = keys::manifest_prefix(self.cluster(), key);
        let object = |number| keys::manifest(self.cluster(), key, number);
        let mut numbers = BTreeSet::new();
        for listed in self
            .store()
            .list(&manifests, Some(&object(head)), LIST_PAGE_SIZE)
            .await?
        {
            if let Some(PartitionObject::Manifest(number)) =
                keys::parse_in_partition(&listed.key, &prefix)
            {
                numbers.insert(number);
            }
        }
        for number in head + 1..=head + MANIFEST_NUMBERS_TRIED_MAX {
            match self.store().stat(&object(number)).await {
                Ok(_) => numbers.insert(number),
                Err(error) if error.kind == StoreErrorKind::NotFound => break,
                Err(error) => return Err(error.into()),
            };
        }
        Ok(numbers)
    }

    /// Deletes clock and probe objects left behind by a lost response or a stopped broker. Nothing
    /// reads them, so holds do not apply.
    async fn delete_old_clock_objects(
        &self,
        store_now_ms: i64,
        grace_ms: u64,
        report: &mut GcReport,
    ) -> Result<(), TierError> {
        let prefix = keys::clock_prefix(self.cluster());
        let listed = self.store().list(&prefix, None, LIST_PAGE_SIZE).await?;
        for ListedObject { key, meta } in listed {
            if is_old(meta, store_now_ms, grace_ms) {
                self.store().delete(&key).await?;
                report.deleted += 1;
            }
        }
        Ok(())
    }

    /// Deletes an object unless another cluster holds it. Returns whether it was deleted.
    pub(crate) async fn delete_unless_held(
        &self,
        key: &str,
        fence: &FenceWatch,
        now_ms: &(dyn Fn() -> u64 + Send + Sync),
    ) -> Result<bool, TierError> {
        match fence.check_deletion(self, now_ms).await {
            Err(TierError::Held { .. }) => return Ok(false),
            checked => checked?,
        }
        self.store().delete(key).await?;
        Ok(true)
    }

    /// Deletes at most `objects_max` objects of a deleted topic, and returns 0 if it had none left.
    /// Fails with [`TierError::Held`] while a cluster that was restored from this one still needs
    /// them.
    pub async fn delete_topic(
        &self,
        cluster: Uuid,
        topic: Uuid,
        objects_max: usize,
        fence: &FenceWatch,
        now_ms: &(dyn Fn() -> u64 + Send + Sync),
    ) -> Result<usize, TierError> {
        let prefix = keys::topic_prefix(cluster, topic);
        let marker = keys::deletion_marker(cluster, topic);
        let list = || {
            self.store()
                .list(&prefix, None, objects_max.min(LIST_PAGE_SIZE))
        };
        let mut listed = list().await?;
        // An empty listing does not prove that the objects are gone: it may be so stale that it
        // predates the topic. If objects remained, a recovery could bring the topic back. So write
        // a marker object and list again. A listing that shows the marker is newer than the topic's
        // deletion, and can be trusted.
        if listed.is_empty() && cluster == self.cluster() {
            fence.check_deletion(self, now_ms).await?;
            self.put(&marker, Bytes::new()).await?;
            listed = list().await?;
            if listed.is_empty() {
                return Ok(1);
            }
        }
        for ListedObject { key, .. } in &listed {
            fence.check_deletion(self, now_ms).await?;
            self.store().delete(key).await?;
        }
        Ok(listed.iter().filter(|it| it.key != marker).count())
    }

    /// Returns the store's current time in milliseconds since the Unix epoch, read from the
    /// modification time of a temporary object.
    pub(crate) async fn store_time(&self, clock: Uuid) -> Result<i64, TierError> {
        let key = keys::clock(self.cluster(), clock);
        self.put(&key, Bytes::new()).await?;
        let meta = self.store().stat(&key).await;
        self.store().delete(&key).await?;
        let no_timestamp = || TierError::Damaged {
            object: key.clone(),
            detail: "has no modification time, so the age of objects cannot be determined"
                .to_owned(),
        };
        meta?.modified_ms.ok_or_else(no_timestamp)
    }
}

pub(crate) fn is_old(meta: ObjectMeta, store_now_ms: i64, grace_ms: u64) -> bool {
    let grace_ms = i64::try_from(grace_ms).unwrap_or(i64::MAX);
    let old = |at| store_now_ms.saturating_sub(at) > grace_ms;
    meta.modified_ms.is_some_and(old)
}
