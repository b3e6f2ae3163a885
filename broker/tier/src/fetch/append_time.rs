//! Looks up when a record in the tier was appended. That time may differ from the record's own
//! timestamp.

use headwater_log::PartitionKey;
use headwater_log::limits::{APPEND_MARKER_MS_MIN, SKIPPED_BATCHES_MAX};
use headwater_record::{Offset, headers};

use crate::error::TierError;
use crate::tier::Tier;

/// Maximum number of object footers that are searched for an append time marker. Markers are about
/// a minute apart. If more objects than this lie between two markers, each object was filled within
/// seconds, so its own append time is precise enough.
const FOOTERS_MAX: usize = 16;

impl Tier {
    /// Estimates when the record at `offset` was appended. The estimate is the time of the last
    /// append time marker at or below `offset`, or else the latest append time of its object.
    ///
    /// `local_ms` is the lower bound that the local replica knows. It can be far too early if the
    /// replica has never had the record.
    pub async fn append_time_ms(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        offset: Offset,
        local_ms: Option<i64>,
    ) -> Result<Option<i64>, TierError> {
        let manifest = self.manifest(key, manifest_number).await?;
        let mut entry = self.entry_at(&manifest, offset).await?;
        let latest_ms = entry.latest_append_ms;
        let bounds = local_ms.zip(latest_ms);
        if bounds.is_some_and(|(first, last)| last.saturating_sub(first) <= APPEND_MARKER_MS_MIN) {
            return Ok(local_ms);
        }
        for _ in 0..FOOTERS_MAX {
            let footer = self.footer(key, &entry).await?;
            if let Some((_, ms)) = footer.append_markers.iter().rfind(|it| it.0 <= offset) {
                return Ok(local_ms.max(Some(*ms)));
            }
            if entry.start <= manifest.start {
                let next_ms = footer.append_markers.first().map(|it| it.1);
                return Ok(local_ms.or(next_ms).or(latest_ms));
            }
            entry = self
                .entry_at(&manifest, Offset::new(entry.start.get() - 1))
                .await?;
        }
        Ok(entry.latest_append_ms.min(latest_ms).max(local_ms))
    }

    /// Advances `offset` past fillers (batches without records) and transaction markers, but only
    /// for a limited distance.
    pub async fn skip_to_records(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        mut offset: Offset,
    ) -> Result<Offset, TierError> {
        let manifest = self.manifest(key, manifest_number).await?;
        for _ in 0..SKIPPED_BATCHES_MAX {
            if offset >= manifest.end {
                break;
            }
            let entry = self.entry_at(&manifest, offset).await?;
            let object = self.open_object(&manifest, entry).await;
            let slice = object.read(offset, entry.end, 1, true).await?;
            match headers(&slice.bytes).next() {
                Some(header) if header.is_filler() || header.is_control() => {
                    offset = header.end_offset()
                }
                _ => break,
            }
        }
        Ok(offset)
    }
}
