//! Step 1 of an upload in `docs/internals/format/tier.md`: writes a local segment as an object and
//! verifies it. Committing it to a manifest is a separate step.

use std::ops::Range;

use async_trait::async_trait;
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use headwater_log::planted::{self, Bug};
use headwater_log::{
    AbortedTransactions, Epochs, LogError, PartitionKey, ReadSlice, SegmentContext, crc32c_append,
    transactional_range,
};
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

use crate::compact::Throttle;
use crate::error::TierError;
use crate::keys;
use crate::limits::{FOOTER_BYTES_MAX, VERIFY_PIECE_BYTES};
use crate::manifest::Entry;
use crate::object::{Footer, Indexer, TRAILER_BYTES, Trailer};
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

impl UploadJob {
    pub(crate) fn object_key(&self, cluster: Uuid) -> String {
        let (base_offset, epoch) = (self.base_offset, self.leader_epoch);
        keys::segment(cluster, self.key, base_offset, epoch, self.upload_id)
    }

    /// Returns a footer that only identifies the object.
    pub(crate) fn empty_footer(&self, cluster: Uuid) -> Footer {
        Footer {
            cluster,
            key: self.key,
            base_offset: self.base_offset,
            end_offset: self.end_offset,
            leader_epoch: self.leader_epoch,
            epochs: Epochs::default(),
            index: Vec::new(),
            max_timestamp_ms: i64::MIN,
            append_markers: Vec::new(),
            latest_append_ms: None,
            producers: None,
            aborted: AbortedTransactions::default(),
        }
    }
}

/// Reads the local segment to upload.
#[async_trait]
pub trait SegmentSource: Send {
    /// Returns the segment's metadata.
    async fn context(&mut self) -> Result<SegmentContext, LogError>;

    /// Reads whole, verified batches from `from` up to the segment's end. The segment may start
    /// below the log start, so use `LogView::read_sealed`, not `LogView::read`.
    async fn read(&mut self, from: Offset) -> Result<ReadSlice, LogError>;

    /// See `LogView::aborted`. Called only for a segment with transactional batches.
    async fn aborted(&mut self, offsets: Range<Offset>) -> Result<AbortedTransactions, LogError>;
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
        let context = source.context().await?;
        let epochs = Epochs::from_entries(&context.epochs).unwrap_or_default();
        let mut writer = self.create_segment(job).await?;
        let ((index, max_timestamp_ms), aborted) =
            match copy_batches(job, source, &mut writer).await {
                Ok((indexer, aborted)) => (indexer.finish(), aborted),
                Err(error) => {
                    writer.abort().await;
                    return Err(error);
                }
            };
        let footer = Footer {
            epochs: epochs.clone(),
            index,
            max_timestamp_ms,
            append_markers: context.append_markers,
            latest_append_ms: context.latest_append_ms,
            producers: context.producers,
            aborted,
            ..job.empty_footer(self.cluster())
        };
        let (entry, checksum) = writer.finish(job, footer).await?;
        self.verify_upload(job.key, &entry, checksum, None).await?;
        Ok(UploadedSegment { entry, epochs })
    }

    pub(crate) async fn create_segment(
        &self,
        job: &UploadJob,
    ) -> Result<SegmentWriter, StoreError> {
        Ok(SegmentWriter {
            writer: self.store().create(&job.object_key(self.cluster())).await?,
            crc: 0,
            segment_bytes: 0,
        })
    }

    /// Verifies a new object. It is read back, unless the store's `checksum` proves its contents.
    pub(crate) async fn verify_upload(
        &self,
        key: PartitionKey,
        entry: &Entry,
        checksum: Option<u32>,
        throttle: Option<&Throttle<'_>>,
    ) -> Result<(), TierError> {
        let verified = if checksum == Some(crc32c_append(entry.crc, &trailer_of(entry))) {
            // Still read the trailer, because a checksum does not prove that this broker can find,
            // read and decrypt the object.
            self.verify_trailer(key, entry).await
        } else {
            self.read_back(key, entry, throttle).await
        };
        planted::substitute(Bug::SkipVerify, verified, Ok(()))
    }

    /// Checks an object's length against its entry, and reads all of it to verify the checksum.
    pub async fn verify_object(&self, key: PartitionKey, entry: &Entry) -> Result<(), TierError> {
        self.read_back(key, entry, None).await
    }

    async fn read_back(
        &self,
        key: PartitionKey,
        entry: &Entry,
        throttle: Option<&Throttle<'_>>,
    ) -> Result<(), TierError> {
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
        // A request that is not polled during a throttled wait could time out.
        let concurrency = throttle.map_or(VERIFY_CONCURRENCY, |_| 1);
        let mut pieces = stream::iter(pieces).map(read).buffered(concurrency);
        let mut crc = 0;
        while let Some(piece) = pieces.try_next().await? {
            crc = crc32c_append(crc, &piece);
            if let Some(throttle) = throttle {
                throttle.pace(piece.len() as u64).await?;
            }
        }
        if crc != entry.crc {
            return Err(unverified("the checksum differs".to_owned()));
        }
        self.verify_trailer(key, entry).await
    }

    async fn verify_trailer(&self, key: PartitionKey, entry: &Entry) -> Result<(), TierError> {
        let object = entry.object_key(key);
        let end = entry.object_bytes();
        if self.store().read(&object, end - TRAILER_BYTES..end).await? == trailer_of(entry) {
            return Ok(());
        }
        let detail = "the trailer differs".to_owned();
        Err(TierError::Unverified { object, detail })
    }
}

fn trailer_of(entry: &Entry) -> Bytes {
    let trailer = Trailer {
        segment_bytes: entry.segment_bytes,
        footer_bytes: entry.footer_bytes,
        crc: entry.crc,
    };
    trailer.encode()
}

async fn copy_batches(
    job: &UploadJob,
    source: &mut dyn SegmentSource,
    writer: &mut SegmentWriter,
) -> Result<(Indexer, AbortedTransactions), TierError> {
    let mut indexer = Indexer::new(job.base_offset);
    let mut at = job.base_offset;
    let mut first_transactional = None;
    while at < job.end_offset {
        let slice = source.read(at).await?;
        if slice.next_offset <= at {
            let range = at..job.end_offset;
            return Err(LogError::DataLoss { range }.into());
        }
        indexer.add_batches(&slice.bytes);
        first_transactional =
            first_transactional.or_else(|| Some(transactional_range(&slice.bytes)?.start));
        at = slice.next_offset;
        writer.write(slice.bytes).await?;
    }
    let aborted = match first_transactional {
        Some(first) => source.aborted(first..job.end_offset).await?,
        None => AbortedTransactions::default(),
    };
    Ok((indexer, aborted))
}

/// A segment object being written.
pub(crate) struct SegmentWriter {
    writer: Box<dyn ObjectWriter>,
    crc: u32,
    segment_bytes: u64,
}

impl SegmentWriter {
    pub(crate) fn segment_bytes(&self) -> u64 {
        self.segment_bytes
    }

    /// Appends whole batches. After an error, the caller must abort.
    pub(crate) async fn write(&mut self, batches: Bytes) -> Result<(), StoreError> {
        if batches.is_empty() {
            return Ok(());
        }
        self.crc = crc32c_append(self.crc, &batches);
        self.segment_bytes += batches.len() as u64;
        self.writer.write(batches).await
    }

    /// Discards the object, so that no billable parts remain.
    pub(crate) async fn abort(self) {
        if let Err(error) = self.writer.abort().await {
            tracing::debug!(%error, "cannot abort a multipart upload; its parts remain in the store");
        }
    }

    /// Writes the footer and the trailer, and returns the unverified entry and the store's checksum.
    pub(crate) async fn finish(
        mut self,
        job: &UploadJob,
        mut footer: Footer,
    ) -> Result<(Entry, Option<u32>), StoreError> {
        let mut frame = footer.encode();
        if frame.len() as u64 > FOOTER_BYTES_MAX {
            // Drop the producer state snapshot to make the footer fit. It is derived data, which a
            // restore can rebuild from the batches.
            footer.producers = None;
            frame = footer.encode();
        }
        let trailer = Trailer {
            segment_bytes: self.segment_bytes,
            footer_bytes: u32::try_from(frame.len()).unwrap_or(u32::MAX),
            crc: crc32c_append(self.crc, &frame),
        };
        for bytes in [frame, trailer.encode()] {
            if let Err(error) = self.writer.write(bytes).await {
                self.abort().await;
                return Err(error);
            }
        }
        let checksum = self.writer.close().await?;
        let entry = Entry {
            base_offset: job.base_offset,
            leader_epoch: job.leader_epoch,
            upload_id: job.upload_id,
            origin_cluster: footer.cluster,
            start: job.start,
            end: job.end_offset,
            segment_bytes: trailer.segment_bytes,
            footer_bytes: trailer.footer_bytes,
            is_truncated: false,
            crc: trailer.crc,
            max_timestamp_ms: footer.max_timestamp_ms,
            has_exact_times: true,
            latest_append_ms: footer.latest_append_ms,
        };
        Ok((entry, checksum))
    }
}
