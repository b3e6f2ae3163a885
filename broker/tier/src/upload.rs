//! Step 1 of an upload in `docs/format/tier.md`: writes a local segment as an object, then reads it
//! back to verify it. Committing it to a manifest is a separate step.

use async_trait::async_trait;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use headwater_log::planted::{self, Bug};
use headwater_log::{Epochs, LogError, PartitionKey, ReadSlice, SegmentContext, crc32c_append};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use crate::error::TierError;
use crate::keys;
use crate::limits::{FOOTER_BYTES_MAX, VERIFY_PIECE_BYTES};
use crate::manifest::Entry;
use crate::object::{Footer, Indexer, Trailer};
use crate::store::{ObjectWriter, StoreError};
use crate::tier::Tier;

/// Number of byte ranges that are read concurrently while verifying an object.
const VERIFY_CONCURRENCY: usize = 4;

/// A segment to be uploaded.
#[derive(Clone, Debug)]
pub struct UploadJob {
    pub key: PartitionKey,
    /// The uploader's leader epoch.
    pub leader_epoch: LeaderEpoch,
    /// Offset of the segment's first record.
    pub base_offset: Offset,
    /// Offset after its last record.
    pub end_offset: Offset,
    /// First offset that the object will serve. It can be after `base_offset`, in which case the
    /// earlier records are stored but not served from this object.
    pub start: Offset,
    /// A fresh UUID for the object's key.
    pub upload_id: Uuid,
}

/// Reads the local segment to upload.
#[async_trait]
pub trait SegmentSource: Send {
    /// Returns the segment's metadata.
    async fn context(&mut self) -> Result<SegmentContext, LogError>;

    /// Reads whole, verified batches from `from` up to the segment's end. The segment may start
    /// below the log start, so use `LogView::read_sealed`, not `LogView::read`.
    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError>;
}

/// An uploaded and verified object that no manifest references yet.
#[derive(Clone, Debug)]
pub struct UploadedSegment {
    /// The entry to add to the manifest for this object.
    pub entry: Entry,
    /// The leader epochs of the object's batches.
    pub epochs: Epochs,
}

impl Tier {
    /// Uploads a segment and verifies the object, which no manifest references yet. After an error,
    /// the next attempt uses a new UUID.
    pub async fn upload(
        &self,
        job: &UploadJob,
        source: &mut dyn SegmentSource,
    ) -> Result<UploadedSegment, TierError> {
        let cluster = self.cluster();
        let object = keys::segment(
            cluster,
            job.key,
            job.base_offset,
            job.leader_epoch,
            job.upload_id,
        );
        let context = source.context().await?;
        let epochs = Epochs::from_entries(&context.epochs).unwrap_or_default();
        let mut writer = self.store().create(&object).await?;
        let mut crc = 0;
        let mut segment_bytes = 0;
        let mut indexer = Indexer::new(job.base_offset);
        let mut at = job.base_offset;
        while at < job.end_offset {
            let slice = match source.read(at).await {
                Ok(slice) if slice.next_offset > at => slice,
                Ok(_) => {
                    writer.abort().await;
                    let range = at..job.end_offset;
                    return Err(LogError::DataLoss { range }.into());
                }
                Err(error) => {
                    writer.abort().await;
                    return Err(error.into());
                }
            };
            indexer.add_batches(&slice.bytes);
            crc = crc32c_append(crc, &slice.bytes);
            segment_bytes += slice.bytes.len() as u64;
            at = slice.next_offset;
            writer = write(writer, slice.bytes).await?;
        }
        let (index, max_timestamp_ms) = indexer.finish();
        let mut footer = Footer {
            cluster,
            key: job.key,
            base_offset: job.base_offset,
            end_offset: job.end_offset,
            leader_epoch: job.leader_epoch,
            epochs: epochs.clone(),
            index,
            max_timestamp_ms,
            append_markers: context.append_markers,
            latest_append_ms: context.latest_append_ms,
            producers: context.producers,
        };
        let mut frame = footer.encode();
        if frame.len() as u64 > FOOTER_BYTES_MAX {
            // Drop the producer state snapshot to make the footer fit. It is derived data, which a
            // restore can rebuild from the batches.
            footer.producers = None;
            frame = footer.encode();
        }
        crc = crc32c_append(crc, &frame);
        let trailer = Trailer {
            segment_bytes,
            footer_bytes: u32::try_from(frame.len()).unwrap_or(u32::MAX),
            crc,
        };
        writer = write(writer, frame).await?;
        writer = write(writer, trailer.encode()).await?;
        writer.close().await?;
        let entry = Entry {
            base_offset: job.base_offset,
            leader_epoch: job.leader_epoch,
            upload_id: job.upload_id,
            origin_cluster: cluster,
            start: job.start,
            end: job.end_offset,
            segment_bytes,
            footer_bytes: trailer.footer_bytes,
            crc,
            max_timestamp_ms,
            has_exact_times: true,
            latest_append_ms: footer.latest_append_ms,
        };
        let verified = self.verify_object(job.key, &entry).await;
        planted::substitute(Bug::SkipVerify, verified, Ok(()))?;
        Ok(UploadedSegment { entry, epochs })
    }

    /// Checks an object's length against its entry, and reads all of it to verify the checksum.
    pub async fn verify_object(&self, key: PartitionKey, entry: &Entry) -> Result<(), TierError> {
        let object = entry.object_key(key);
        let unverified = |detail: String| TierError::Unverified {
            object: object.clone(),
            detail,
        };
        let actual = self.store().stat(&object).await?.size_bytes;
        let expected = entry.object_bytes();
        if actual != expected {
            return Err(unverified(format!("has {actual} bytes, not {expected}")));
        }
        let checksummed_bytes = entry.segment_bytes + u64::from(entry.footer_bytes);
        let pieces = (0..checksummed_bytes).step_by(VERIFY_PIECE_BYTES as usize);
        let read = |start: u64| {
            let end = (start + VERIFY_PIECE_BYTES).min(checksummed_bytes);
            self.store().read(&object, start..end)
        };
        let crc = stream::iter(pieces)
            .map(read)
            .buffered(VERIFY_CONCURRENCY)
            .try_fold(0, |crc, piece: Bytes| {
                futures::future::ready(Ok(crc32c_append(crc, &piece)))
            });
        if crc.await? != entry.crc {
            return Err(unverified("the checksum differs".to_owned()));
        }
        let trailer = self
            .store()
            .read(&object, checksummed_bytes..expected)
            .await?;
        let expected_trailer = Trailer {
            segment_bytes: entry.segment_bytes,
            footer_bytes: entry.footer_bytes,
            crc: entry.crc,
        };
        if trailer == expected_trailer.encode() {
            Ok(())
        } else {
            Err(unverified("the trailer differs".to_owned()))
        }
    }
}

/// Writes bytes, and aborts the upload on failure so that no billable parts remain.
async fn write(
    mut writer: Box<dyn ObjectWriter>,
    bytes: Bytes,
) -> Result<Box<dyn ObjectWriter>, StoreError> {
    match writer.write(bytes).await {
        Ok(()) => Ok(writer),
        Err(error) => {
            writer.abort().await;
            Err(error)
        }
    }
}
