//! Writes a manifest that references the uploaded segments (steps 2 and 3 of an upload in
//! `docs/internals/format/tier.md`). The metadata then commits it as the partition's current
//! manifest, called its head.

use bytes::Bytes;
use headwater_log::planted::{self, Bug};
use headwater_log::{PartitionKey, crc32c};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use crate::compact::{PASS_TIME_UNKNOWN, Rewrite};
use crate::error::TierError;
use crate::keys;
use crate::limits::{MANIFEST_NUMBERS_TRIED_MAX, REWRITTEN_PAGES_MAX};
use crate::manifest::{Entry, Head, Manifest, PageRef, encode_page};
use crate::store::StoreErrorKind;
use crate::tier::{Tier, damaged};
use crate::upload::UploadedSegment;

/// A manifest to be written.
#[derive(Clone, Debug)]
pub struct CommitJob {
    pub key: PartitionKey,
    /// The writer's leader epoch.
    pub leader_epoch: LeaderEpoch,
    /// The current head, which becomes the parent.
    pub parent: Option<Head>,
    /// Entries entirely below this offset are omitted.
    pub log_start: Offset,
    /// The segments after the parent's end, in order.
    pub uploaded: Vec<UploadedSegment>,
    /// The output of a compaction step that has read the parent's entries.
    pub rewrite: Option<Rewrite>,
    /// A time at which the parent was already the head, or `None` if the wall clock is suspect. The
    /// parent's passes get it, if they have none. A pass cannot time itself, because readers get
    /// the old values until its commit, which may take arbitrarily long.
    pub wall_ms: Option<i64>,
    /// UUID for the first new page, if one is needed. Further pages use the numerically following
    /// UUIDs, so those must be unused too.
    pub first_page_id: Uuid,
}

impl CommitJob {
    /// Returns the UUIDs for the job's pages, in order. A job can fill several pages, but at most
    /// one per segment, plus those that a rewrite replaces.
    pub fn page_ids(&self) -> impl Iterator<Item = Uuid> + use<> {
        let first = self.first_page_id.as_u128();
        let step = planted::substitute(Bug::PageTwice, 1, 0);
        let rewritten = self.rewrite.as_ref().map_or(0, |_| REWRITTEN_PAGES_MAX);
        (0..(self.uploaded.len() + rewritten) as u128)
            .map(move |at| Uuid::from_u128(first.wrapping_add(at * step)))
    }
}

impl Tier {
    /// Writes the manifest and returns the head to propose to the metadata.
    pub async fn write_manifest(&self, job: &CommitJob) -> Result<Head, TierError> {
        let cluster = self.cluster();
        let mut manifest = match job.parent {
            Some(head) => {
                let parent = self.manifest(job.key, head.number).await?;
                if (parent.leader_epoch, parent.end) != (head.leader_epoch, head.end) {
                    // The manifest under the head's number is not the one that was committed. This
                    // can happen if this process was deposed long ago: its head has since been
                    // garbage collected, and another deposed process has reused the number.
                    let object = keys::manifest(cluster, job.key, head.number);
                    return Err(damaged(&object)(
                        "is not the manifest that was committed as the head".to_owned(),
                    ));
                }
                parent.child(cluster, job.leader_epoch)
            }
            None => {
                let first = job.uploaded.first().map(|uploaded| uploaded.entry.start);
                let start = first.unwrap_or(job.log_start);
                Manifest::first(cluster, job.key, job.leader_epoch, start)
            }
        };
        manifest.advance(job.log_start.min(manifest.end));
        let mut pages = job.page_ids();
        for (_, time_ms) in &mut manifest.progress.passes {
            if *time_ms == PASS_TIME_UNKNOWN {
                *time_ms = job.wall_ms.unwrap_or(PASS_TIME_UNKNOWN);
            }
        }
        if let Some(rewrite) = &job.rewrite {
            self.apply_rewrite(&mut manifest, rewrite, &mut pages)
                .await?;
            if rewrite.result.is_some() {
                manifest.progress.last_pass_ms = job.wall_ms;
            }
        }
        for UploadedSegment { entry, epochs } in &job.uploaded {
            if entry.start > manifest.end {
                // This segment leaves a gap after the manifest's end. The gap is below the log
                // start, where no reader can reach it, so the tier can restart at this segment.
                assert!(
                    entry.start <= job.log_start,
                    "a gap in the tier must be below the log start"
                );
                manifest.advance(entry.start);
            }
            manifest.push(*entry, epochs);
            if manifest.entries.len() >= self.page_entries() {
                let page = pages
                    .next()
                    .expect("each page needs at least one new segment");
                let entries = std::mem::take(&mut manifest.entries);
                self.seal_page(&mut manifest, &entries, page).await?;
            }
        }
        // A new segment may begin with deleted records. Advance the start past them, so that a
        // restore does not bring them back.
        manifest.advance(job.log_start.min(manifest.end));
        let first = job.parent.map_or(1, |head| head.number + 1);
        for number in first..first + MANIFEST_NUMBERS_TRIED_MAX {
            manifest.number = number;
            if self.put_manifest(&manifest).await? {
                let head = manifest.head();
                self.cache_manifest(manifest);
                return Ok(head);
            }
        }
        let object = keys::manifest(cluster, job.key, first);
        let detail = format!("and {MANIFEST_NUMBERS_TRIED_MAX} numbers after it are taken");
        Err(TierError::Damaged { object, detail })
    }

    /// Writes a manifest under its number. Returns `false` if the number is taken.
    async fn put_manifest(&self, manifest: &Manifest) -> Result<bool, TierError> {
        let object = keys::manifest(manifest.cluster, manifest.key, manifest.number);
        let bytes = manifest.encode();
        match self.store().put_if_absent(&object, bytes.clone()).await {
            Ok(()) => self
                .verify_by_read_back(&object, &bytes)
                .await
                .map(|()| true),
            // The number was taken by an earlier attempt, by this leader or another, whose response
            // was lost. That manifest is never read or trusted; the caller tries the next number.
            Err(error) if error.kind == StoreErrorKind::Exists => {
                Ok(planted::substitute(Bug::ManifestTaken, false, true))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Writes a page and appends it to the manifest's pages.
    pub(crate) async fn seal_page(
        &self,
        manifest: &mut Manifest,
        entries: &[Entry],
        upload: Uuid,
    ) -> Result<(), TierError> {
        let cluster = self.cluster();
        let frame = encode_page(entries, cluster);
        let number = manifest.parent.map_or(1, |parent| parent + 1);
        let page = page_ref(entries, number, upload, cluster, &frame);
        let object = page.object_key(manifest.key);
        match self.store().put_if_absent(&object, frame.clone()).await {
            Ok(()) => {}
            // No other writer uses this UUID, so the object is from an earlier attempt of this
            // write whose response was lost.
            Err(error) if error.kind == StoreErrorKind::Exists => {}
            Err(error) => return Err(error.into()),
        }
        self.verify_by_read_back(&object, &frame).await?;
        manifest.pages.push(page);
        Ok(())
    }

    /// Reads a small object back and compares it with the bytes sent. Reads and restores depend on
    /// these objects, so they are verified as strictly as the records.
    pub(crate) async fn verify_by_read_back(
        &self,
        object: &str,
        sent: &Bytes,
    ) -> Result<(), TierError> {
        let stored = self.store().read(object, 0..sent.len() as u64 + 1).await?;
        if planted::substitute(Bug::SkipVerifyManifest, stored == *sent, true) {
            Ok(())
        } else {
            Err(TierError::Unverified {
                object: object.to_owned(),
                detail: "the contents differ".to_owned(),
            })
        }
    }
}

fn page_ref(entries: &[Entry], number: u64, upload: Uuid, origin: Uuid, frame: &[u8]) -> PageRef {
    let first = entries.first().expect("a page has entries");
    let last = entries.last().expect("a page has entries");
    // If any entry's time is unknown, so is the page's.
    let latest: Option<Vec<i64>> = entries.iter().map(|entry| entry.latest_append_ms).collect();
    PageRef {
        number,
        upload_id: upload,
        origin_cluster: origin,
        start: first.start,
        end: last.end,
        entry_count: entries.len() as u32,
        segment_bytes: entries.iter().map(Entry::counted_bytes).sum(),
        frame_bytes: frame.len() as u64,
        crc: crc32c(frame),
        max_timestamp_ms: entries
            .iter()
            .map(|entry| entry.max_timestamp_ms)
            .max()
            .unwrap_or(i64::MIN),
        has_exact_times: entries.iter().all(|entry| entry.has_exact_times),
        latest_append_ms: latest.and_then(|latest| latest.into_iter().max()),
    }
}
