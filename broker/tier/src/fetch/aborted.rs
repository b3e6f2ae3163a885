//! Finds the aborted transactions of a read in the footers of its objects.

use headwater_log::{
    AbortedTransaction, AbortedTransactions, PartitionKey, ReadSlice, transactional_range,
};
use headwater_record::{BatchHeader, Offset, headers};

use crate::StoreErrorKind;
use crate::error::TierError;
use crate::tier::Tier;

impl Tier {
    /// Returns the aborted transactions that overlap `batches`, the result of a read of this manifest.
    ///
    /// # Errors
    /// [`TierError::DataLoss`] if a footer is damaged or missing, so that the outcomes are unknown.
    pub async fn aborted(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        batches: &[u8],
    ) -> Result<AbortedTransactions, TierError> {
        let Some(offsets) = transactional_range(batches) else {
            return Ok(AbortedTransactions::default());
        };
        let manifest = self.manifest(key, manifest_number).await?;
        let transactional = headers(batches).filter(BatchHeader::needs_marker);
        let last_offsets: Vec<Offset> = transactional.map(|it| it.last_offset()).collect();
        let (mut found, mut searched_end) = (Vec::new(), Offset::ZERO);
        for offset in last_offsets {
            if offset < searched_end {
                continue;
            }
            let entry = self.entry_at(&manifest, offset).await?;
            let footer = match self.intact_footer(key, &entry).await {
                // The batches were read from the cache.
                Err(TierError::Store(error)) if error.kind == StoreErrorKind::NotFound => None,
                footer => footer?,
            };
            let Some(footer) = footer else {
                return Err(TierError::DataLoss {
                    range: entry.start..entry.end,
                    object: entry.object_key(key),
                    detail: "has no intact footer, so its aborted transactions are unknown"
                        .to_owned(),
                });
            };
            // Apply an abort only to the offsets of the object whose footer lists it. After a loss
            // of committed records, the abort may be wrong for other objects. In a later object,
            // other transactions may have reused the offsets. An earlier object may have been
            // uploaded while this transaction still counted as committed.
            let aborted = footer
                .aborted
                .as_slice()
                .iter()
                .map(|it| AbortedTransaction {
                    first_offset: it.first_offset.max(searched_end),
                    marker_offset: it.marker_offset.min(entry.end),
                    ..*it
                });
            found.extend(
                aborted.filter(|it| it.first_offset < it.marker_offset && it.overlaps(&offsets)),
            );
            searched_end = entry.end;
        }
        Ok(found.into_iter().collect())
    }

    /// Like [`Tier::read`], with fillers in place of aborted batches.
    pub async fn read_committed(
        &self,
        key: PartitionKey,
        manifest_number: u64,
        from: Offset,
        mut limit: Offset,
        bytes_max: usize,
    ) -> Result<ReadSlice, TierError> {
        loop {
            let mut slice = self
                .read(key, manifest_number, from, limit, bytes_max)
                .await?;
            match self.aborted(key, manifest_number, &slice.bytes).await {
                // Return the batches before the damaged object. The next read reports the error.
                Err(TierError::DataLoss { range, .. })
                    if from < range.start && range.start < limit =>
                {
                    limit = range.start;
                }
                aborted => {
                    slice.bytes = aborted?.hide(slice.bytes);
                    return Ok(slice);
                }
            }
        }
    }
}
