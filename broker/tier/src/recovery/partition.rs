//! Scans one partition in the tier and builds the seed for its log.

use std::cell::Cell;
use std::collections::BTreeSet;

use futures::{StreamExt as _, stream};
use headwater_log::limits::PRODUCERS_MAX;
use headwater_log::{LogSeed, PartitionKey, producers_after};
use headwater_record::Offset;
use uuid::Uuid;

use super::point_in_time;
use super::report::{PartitionReport, ProblemReport};
use crate::bucket::{self, Newest};
use crate::limits::MANIFEST_NUMBERS_TRIED_MAX;
use crate::{
    Entry, Head, Manifest, ObjectProblem, ProblemKind, Tier, TierError, VerifyDepth, keys,
};

/// Number of objects per partition that are checked concurrently.
const OBJECT_CONCURRENCY: usize = 8;

/// Number of objects, starting with the newest, whose footers are searched for a producer snapshot.
/// If none has one, the producer state is rebuilt from the batches of those objects.
const FOOTERS_SEARCHED_MAX: usize = 4;

/// Maximum problems listed per partition. All are counted.
const PROBLEMS_MAX: usize = 100;

/// Read size for rebuilding the producer state.
const READ_BYTES: usize = 4 << 20;

/// The cumulative counts of a bucket scan.
#[derive(Clone, Copy, Debug, Default)]
pub struct ScanProgress {
    pub partitions: usize,
    pub partitions_total: usize,
    pub objects: u64,
    /// Bytes of records in the checked objects.
    pub bytes: u64,
}

pub(super) struct ScanCounters<'a> {
    pub(super) counts: Cell<ScanProgress>,
    pub(super) on_progress: &'a dyn Fn(ScanProgress),
}

impl ScanCounters<'_> {
    fn add(&self, partitions: usize, objects: u64, bytes: u64) {
        let mut counts = self.counts.get();
        counts.partitions += partitions;
        counts.objects += objects;
        counts.bytes += bytes;
        self.counts.set(counts);
        (self.on_progress)(counts);
    }
}

/// The result of scanning one partition.
pub struct PartitionScan {
    pub key: PartitionKey,
    /// The newest readable manifest, as the old cluster wrote it.
    pub manifest: Option<Manifest>,
    /// The initial state of the new log.
    pub seed: LogSeed,
    /// The clusters that wrote the objects referenced by the manifest.
    pub origins: BTreeSet<Uuid>,
    /// The key of the first missing or damaged manifest or page. If there is one, not all live
    /// objects are known.
    pub unreadable_object: Option<String>,
    pub report: PartitionReport,
    /// Whether it may keep records from after the requested point in time.
    pub exceeds_time: bool,
}

/// Scans a partition in the tier. Without a `depth`, reads only manifests and pages. Fails only if
/// a store request fails.
pub(super) async fn scan(
    old: &Tier,
    key: PartitionKey,
    committed: Option<Head>,
    depth: Option<VerifyDepth>,
    until_ms: Option<i64>,
    counters: &ScanCounters<'_>,
) -> Result<PartitionScan, TierError> {
    let Newest {
        value: found,
        skipped,
    } = bucket::newest_manifest(old.store(), old.cluster(), key).await?;
    let found = match found {
        Some(newest) => Some(longest_sibling(old, newest, committed).await?),
        None => None,
    };
    let mut problems = Problems::default();
    for (object, reason) in skipped {
        problems.add_manifest_problem(
            object,
            ProblemKind::Checksum,
            &reason,
            Offset::ZERO..Offset::ZERO,
        );
    }
    let committed_version = committed.map(|head| (head.leader_epoch, head.number));
    let newest = found
        .as_ref()
        .map(|manifest| (manifest.leader_epoch, manifest.number));
    if let Some(head) = committed
        && newest < committed_version
    {
        // The lost range starts at the end of the older manifest that was found, or at the head's
        // start if none was found.
        let from = found.as_ref().map_or(head.start, |manifest| manifest.end);
        let object = keys::manifest(old.cluster(), key, head.number);
        let detail = "the partition's last known manifest is missing";
        problems.add_manifest_problem(
            object,
            ProblemKind::Missing,
            detail,
            from..head.end.max(from),
        );
    }
    let Some(mut manifest) = found else {
        counters.add(1, 0, 0);
        // Never reuse offsets that are known to have been assigned.
        let start = committed.map_or(Offset::ZERO, |head| head.end);
        let seed = LogSeed {
            log_start: start,
            end: start,
            ..LogSeed::default()
        };
        return Ok(PartitionScan {
            key,
            manifest: None,
            exceeds_time: false,
            origins: BTreeSet::new(),
            report: problems.report(key, &seed, &[], false),
            unreadable_object: problems.unreadable_object,
            seed,
        });
    };
    let mut entries = read_entries(old, &manifest, &mut problems).await?;
    let mut exceeds_time = false;
    if let Some(until_ms) = until_ms {
        let cut = point_in_time::cut_at(old, &manifest, &entries, until_ms).await?;
        let end = cut.end.unwrap_or(manifest.end);
        // Compaction has removed the values that later records replace, so those must stay.
        let mut truncated = manifest.clone();
        let end_min = manifest.first_dirty_offset.max(manifest.mapped_end);
        let kept_end = point_in_time::batch_boundary(old, &manifest, end.max(end_min)).await?;
        truncated.truncate(kept_end, &entries);
        if truncated.check().is_ok() {
            manifest = truncated;
        }
        exceeds_time = cut.is_uncertain || manifest.end > end.max(manifest.start);
        entries.retain(|entry| entry.start.max(manifest.start) < manifest.end);
        if let Some(last) = entries.last_mut() {
            last.end = last.end.min(manifest.end);
        }
    }
    let mut seed = LogSeed {
        log_start: manifest.start,
        end: manifest.end,
        epochs: manifest.epochs.entries().to_vec(),
        latest_append_ms: entries
            .iter()
            .filter_map(|entry| entry.latest_append_ms)
            .max(),
        producers: None,
    };
    if let Some(depth) = depth {
        let mut checks = stream::iter(&entries)
            .map(|entry| async move { (entry, old.verify_entry(key, entry, depth).await) })
            .buffered(OBJECT_CONCURRENCY);
        while let Some((entry, problem)) = checks.next().await {
            counters.add(0, 1, entry.segment_bytes);
            if let Some(problem) = problem {
                problems.add_object_problem(problem);
            }
        }
        seed.producers = rebuild_producers(old, &manifest, &entries).await?;
    }
    counters.add(1, 0, 0);
    let is_newer = newest > committed_version;
    Ok(PartitionScan {
        key,
        report: problems.report(key, &seed, &entries, is_newer),
        unreadable_object: problems.unreadable_object,
        origins: entries
            .iter()
            .map(|entry| entry.origin_cluster)
            .chain(manifest.pages.iter().map(|page| page.origin_cluster))
            .collect(),
        manifest: Some(manifest),
        exceeds_time,
        seed,
    })
}

/// Returns the longest complete manifest that has the same parent and leader epoch as `newest`. The
/// manifest with the highest number need not be the committed one: after a commit times out, the
/// leader writes another manifest, but the first commit may still have succeeded.
async fn longest_sibling(
    old: &Tier,
    newest: Manifest,
    committed: Option<Head>,
) -> Result<Manifest, TierError> {
    let first = newest.parent.unwrap_or(0).saturating_add(1);
    let first = first.max(committed.map_or(0, |head| head.number));
    let numbers = (first..newest.number).rev();
    let mut longest = newest;
    for number in numbers.take(MANIFEST_NUMBERS_TRIED_MAX as usize) {
        let other = match old.manifest(longest.key, number).await {
            Ok(other) => other,
            Err(error) if error.is_store_failure() => return Err(error),
            Err(_) => continue,
        };
        let is_sibling =
            (other.parent, other.leader_epoch) == (longest.parent, longest.leader_epoch);
        if is_sibling
            && other.end >= longest.end
            && is_complete(old, &other).await?
            && (other.end > longest.end || !is_complete(old, &longest).await?)
        {
            longest = Manifest::clone(&other);
        }
    }
    Ok(longest)
}

/// Whether all objects of a manifest exist. If the manifest was never committed, garbage collection
/// may have deleted some.
async fn is_complete(old: &Tier, manifest: &Manifest) -> Result<bool, TierError> {
    let mut problems = Problems::default();
    for entry in read_entries(old, manifest, &mut problems).await? {
        match old
            .store()
            .stat(&entry.object_key(manifest.key))
            .await
            .map_err(TierError::from)
        {
            Ok(_) => {}
            Err(error) if error.is_store_failure() => return Err(error),
            Err(_) => return Ok(false),
        }
    }
    Ok(problems.count == 0)
}

/// Returns all readable entries, oldest first.
async fn read_entries(
    old: &Tier,
    manifest: &Manifest,
    problems: &mut Problems,
) -> Result<Vec<Entry>, TierError> {
    let mut entries = Vec::new();
    for page in &manifest.pages {
        match old.page(manifest.key, page).await {
            Ok(page) => entries.extend(page.iter().filter(|entry| entry.end > manifest.start)),
            Err(error) if error.is_store_failure() => return Err(error),
            Err(error) => {
                let ObjectProblem {
                    object,
                    range,
                    kind,
                    detail,
                } = ObjectProblem::from_error(&error, page.start..page.end);
                problems.add_manifest_problem(object, kind, &detail, range);
            }
        }
    }
    entries.extend(&manifest.entries);
    Ok(entries)
}

/// Rebuilds the producer state as of the manifest's end offset, from the newest snapshot in an
/// object footer and the batches after that snapshot. Unreadable batches are skipped, so their
/// producers become unknown, as if they had expired.
async fn rebuild_producers(
    old: &Tier,
    manifest: &Manifest,
    entries: &[Entry],
) -> Result<Option<Vec<u8>>, TierError> {
    let key = manifest.key;
    let mut snapshot = None;
    let mut from = manifest.end;
    for entry in entries.iter().rev().take(FOOTERS_SEARCHED_MAX) {
        match old.footer(key, entry).await {
            Ok(footer) if footer.producers.is_some() && footer.end_offset == entry.end => {
                snapshot.clone_from(&footer.producers);
                from = entry.end;
                break;
            }
            Err(error) if error.is_store_failure() => return Err(error),
            _ => from = entry.start.max(manifest.start),
        }
    }
    let mut headers = Vec::new();
    while from < manifest.end {
        match old
            .read(key, manifest.number, from, manifest.end, READ_BYTES)
            .await
        {
            Ok(slice) if slice.next_offset > from => {
                headers.extend(headwater_record::headers(&slice.bytes));
                from = slice.next_offset;
            }
            Ok(_) => break,
            Err(TierError::DataLoss { range, .. }) if range.end > from => from = range.end,
            Err(error) if error.is_store_failure() => return Err(error),
            Err(_) => break,
        }
    }
    if snapshot.is_none() && headers.is_empty() {
        return Ok(None);
    }
    let producers = producers_after(snapshot.as_deref(), headers.into_iter(), PRODUCERS_MAX);
    Ok(Some(producers))
}

#[derive(Default)]
struct Problems {
    listed: Vec<ProblemReport>,
    count: u64,
    unreadable_object: Option<String>,
}

impl Problems {
    fn add_manifest_problem(
        &mut self,
        object: String,
        kind: ProblemKind,
        detail: &str,
        range: std::ops::Range<Offset>,
    ) {
        self.unreadable_object.get_or_insert_with(|| object.clone());
        self.add_object_problem(ObjectProblem {
            object,
            range,
            kind,
            detail: detail.to_owned(),
        });
    }

    fn add_object_problem(&mut self, problem: ObjectProblem) {
        self.count += 1;
        if self.listed.len() < PROBLEMS_MAX {
            self.listed.push(problem.into());
        }
    }

    fn report(
        &mut self,
        key: PartitionKey,
        seed: &LogSeed,
        entries: &[Entry],
        newer_than_snapshot: bool,
    ) -> PartitionReport {
        PartitionReport {
            partition: key.index,
            log_start_offset: seed.log_start.get(),
            end_offset: seed.end.get(),
            next_offset: seed.end.get(),
            objects: entries.len() as u64,
            bytes: entries.iter().map(|entry| entry.segment_bytes).sum(),
            newer_than_snapshot,
            problems: std::mem::take(&mut self.listed),
            problems_total: self.count,
        }
    }
}
