//! Timestamp lookups.
//!
//! Some producers leave the maximum timestamp in a batch header unset. Older releases ignored such
//! batches when they wrote timestamps to manifests and footers, so those timestamps may be too low.
//! Objects are immutable and cannot be corrected, so a lookup uses append times to decide where
//! such batches could match, and scans there.

use std::ops::Range;

use futures::future::BoxFuture;
use headwater_log::PartitionKey;
use headwater_record::{Batch, Decoding, Offset, RecordError};

use super::ObjectReader;
use crate::error::TierError;
use crate::limits::{CHUNK_BYTES, UNSET_AHEAD_MS_MAX, UNSET_PROBE_BYTES, UNSET_PROBES_MAX};
use crate::manifest::{Entry, Manifest};
use crate::object::IndexEntry;
use crate::tier::Tier;

/// An offset and the timestamp of its record.
type Match = Option<(Offset, i64)>;

/// A function that runs [`Batch::find_time`] on a batch, within a range of offsets.
type BatchSearch<'a> = dyn Fn(Batch, Range<Offset>) -> BoxFuture<'static, Match> + Sync + 'a;

struct Lookup<'a> {
    from: Offset,
    timestamp_ms: i64,
    decoded_bytes_max: usize,
    search_large: &'a BatchSearch<'a>,
    probes_left: u32,
}

impl Lookup<'_> {
    /// Returns whether a batch with an unset maximum timestamp, appended no later than
    /// `latest_append_ms`, could contain the requested timestamp. The index does not show such
    /// batches.
    fn may_match_unset(&self, latest_append_ms: Option<i64>) -> bool {
        latest_append_ms.is_none_or(|ms| ms.saturating_add(UNSET_AHEAD_MS_MAX) >= self.timestamp_ms)
    }
}

impl Tier {
    /// Returns the offset and timestamp of the first record at or after `from` whose timestamp is
    /// at least `timestamp_ms`. Opens only candidate objects and batches. Decodes each batch within
    /// `decoded_bytes_max`, and only one at a time across all lookups. Skips damaged records.
    pub async fn find_time(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        from: Offset,
        timestamp_ms: i64,
        decoded_bytes_max: usize,
    ) -> Result<Option<(Offset, i64)>, TierError> {
        let search = move |batch: Batch, offsets| -> BoxFuture<'static, Match> {
            Box::pin(async move { batch.find_time(timestamp_ms, offsets, decoded_bytes_max) })
        };
        self.find_time_with(
            key,
            manifest_number,
            from,
            timestamp_ms,
            decoded_bytes_max,
            &search,
        )
        .await
    }

    /// Like [`Tier::find_time`], but passes each batch whose decoded size exceeds
    /// `decoded_bytes_max` to `search_large`. Searching such a batch can take seconds, so a broker
    /// does it on another thread.
    pub async fn find_time_with(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        from: Offset,
        timestamp_ms: i64,
        decoded_bytes_max: usize,
        search_large: &BatchSearch<'_>,
    ) -> Result<Option<(Offset, i64)>, TierError> {
        let manifest = self.manifest(key, manifest_number).await?;
        let mut lookup = Lookup {
            from: from.max(manifest.start),
            timestamp_ms,
            decoded_bytes_max,
            search_large,
            probes_left: UNSET_PROBES_MAX,
        };
        for page in &manifest.pages {
            let may_match = page.max_timestamp_ms >= timestamp_ms
                || (!page.has_exact_times && lookup.may_match_unset(page.latest_append_ms));
            if page.end <= lookup.from || !may_match {
                continue;
            }
            for entry in self.page(key, page).await?.iter() {
                if let Some(found) = self.find_in(&manifest, *entry, &mut lookup).await? {
                    return Ok(Some(found));
                }
            }
        }
        for entry in &manifest.entries {
            if let Some(found) = self.find_in(&manifest, *entry, &mut lookup).await? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    async fn find_in(
        &self,
        manifest: &Manifest,
        entry: Entry,
        lookup: &mut Lookup<'_>,
    ) -> Result<Match, TierError> {
        let may_be_unset = !entry.has_exact_times
            && lookup.may_match_unset(entry.latest_append_ms)
            && (entry.max_timestamp_ms < 0 || lookup.probes_left > 0);
        let may_match = may_be_unset || entry.max_timestamp_ms >= lookup.timestamp_ms;
        if entry.end <= lookup.from || !may_match {
            return Ok(None);
        }
        let object = self.open_object(manifest, entry).await;
        match object.find_time(lookup, may_be_unset).await {
            Err(TierError::DataLoss { range, object, .. }) => {
                tracing::warn!(?range, object, "a timestamp lookup skipped lost records");
                Ok(None)
            }
            found => found,
        }
    }
}

impl ObjectReader<'_> {
    async fn find_time(
        &self,
        lookup: &mut Lookup<'_>,
        may_be_unset: bool,
    ) -> Result<Match, TierError> {
        let index_entry = self.locate_time(lookup.timestamp_ms);
        let (indexed, indexed_max_ms) = if self.entry.max_timestamp_ms >= lookup.timestamp_ms {
            (
                self.offset_of(index_entry),
                index_entry.max_timestamp_before_ms,
            )
        } else {
            (self.entry.end, self.entry.max_timestamp_ms)
        };
        let mut at = self.offset_of(self.locate(lookup.from).0);
        if may_be_unset {
            at = at.max(self.locate_append(lookup).min(indexed));
            // Probe in two places: at the first batch appended late enough to match, and where the
            // indexed timestamps stop rising, which suggests a producer that leaves the maximum
            // unset.
            let last_rise = self.offset_of(self.locate_time(indexed_max_ms));
            for start in [at, last_rise] {
                at = at.max(start);
                if at >= indexed {
                    break;
                }
                lookup.probes_left = lookup.probes_left.saturating_sub(1);
                if let Some(found) = self.scan(&mut at, lookup, UNSET_PROBE_BYTES).await? {
                    return Ok(Some(found));
                }
            }
        }
        self.scan(&mut at.max(indexed), lookup, u64::MAX).await
    }

    /// Searches from the batch at offset `at`, and advances `at` past each batch read. Stops after
    /// `bytes_max` bytes, unless it finds a batch with an unset maximum timestamp: then it scans to
    /// the end of the object.
    async fn scan(
        &self,
        at: &mut Offset,
        lookup: &Lookup<'_>,
        mut bytes_max: u64,
    ) -> Result<Match, TierError> {
        let limit = self.entry.end;
        let mut bytes = 0;
        while *at < limit && bytes < bytes_max {
            let slice = self.read(*at, limit, CHUNK_BYTES as usize, true).await?;
            bytes += slice.bytes.len() as u64;
            let mut rest = slice.bytes;
            while let Some(batch) = self.batch(&rest, *at) {
                let header = batch.header();
                if header.has_unset_max_timestamp() {
                    bytes_max = u64::MAX;
                }
                let _guard = self.tier.decode_lock().lock().await;
                let offsets = lookup.from.max(self.entry.start)..Offset::MAX;
                let bytes_max = lookup.decoded_bytes_max;
                let decoding = Decoding::Buffered { bytes_max };
                let found =
                    match batch.try_find_time(lookup.timestamp_ms, offsets.clone(), decoding) {
                        Err(RecordError::DecodedTooLarge { .. }) => {
                            (lookup.search_large)(batch.clone(), offsets).await
                        }
                        found => found.ok().flatten(),
                    };
                if found.is_some() {
                    return Ok(found);
                }
                *at = header.end_offset();
                rest = rest.slice(header.size_bytes..);
            }
            if *at != slice.next_offset {
                return Err(self.data_loss(*at..limit, "fails verification"));
            }
        }
        Ok(None)
    }

    fn locate_time(&self, timestamp_ms: i64) -> IndexEntry {
        let footer = self.footer.as_ref();
        footer.map_or(IndexEntry::FIRST, |footer| footer.locate_time(timestamp_ms))
    }

    /// Returns the offset of a batch before which all records were appended too early to match.
    fn locate_append(&self, lookup: &Lookup<'_>) -> Offset {
        let markers = self.footer.iter().flat_map(|footer| &footer.append_markers);
        let earlier = markers.take_while(|(_, ms)| !lookup.may_match_unset(Some(*ms)));
        let offset = earlier.last().map_or(Offset::ZERO, |(offset, _)| *offset);
        self.offset_of(self.locate(offset).0)
    }

    fn offset_of(&self, index_entry: IndexEntry) -> Offset {
        let relative_offset = u64::from(index_entry.relative_offset);
        self.entry.base_offset.plus(relative_offset)
    }
}
