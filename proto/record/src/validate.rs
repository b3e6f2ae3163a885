//! Validation of a produced batch's records, and the correction of its header.

use crate::header::{APPEND_TIME, CRC_COVERS_FROM};
use crate::limits::BATCH_BYTES_MAX;
use crate::scan::scan;
use crate::{Batch, BatchHeader, Compression, RecordError};

/// The memory that [`Batch::validate`] may use for decompression. Uncompressed records need none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decoding {
    /// Decompresses into one buffer. Larger records give [`RecordError::DecodedTooLarge`].
    Buffered {
        /// Limit of the decompressed records.
        bytes_max: usize,
    },
    /// Decompresses up to 2 GiB, the most that a batch can hold uncompressed, and keeps only the codec's window.
    Streamed {
        /// Limit of a zstd window or a snappy block.
        window_bytes_max: usize,
    },
}

/// A batch that every consumer can decode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Validated {
    /// Its header has the real maximum timestamp. The records are the bytes that were sent.
    pub batch: Batch,
    /// Size of the decompressed records.
    pub decoded_bytes: usize,
}

impl Batch {
    /// Checks codec, record count, record structure and offset deltas, and corrects the maximum timestamp. Equal batches
    /// get equal corrections, so a retry keeps the checksum of the first attempt.
    pub fn validate(&self, decoding: Decoding) -> Result<Validated, RecordError> {
        self.header().compression().check_frame(self.payload())?;
        let mut max_timestamp_ms = i64::MIN;
        let decoded_bytes = self.scan(decoding, |_, timestamp_ms| {
            max_timestamp_ms = max_timestamp_ms.max(timestamp_ms);
        })?;
        let batch = self.with_header(BatchHeader {
            max_timestamp_ms,
            ..*self.header()
        });
        Ok(Validated {
            batch,
            decoded_bytes,
        })
    }

    /// Clears the flag that replaces each record's timestamp with the batch's append time.
    pub fn with_create_time(&self) -> Batch {
        self.with_header(BatchHeader {
            attributes: self.header().attributes & !APPEND_TIME,
            ..*self.header()
        })
    }

    /// Whether the batches are equal except for their stamps and what [`Batch::validate`] corrects.
    pub fn is_retry_of(&self, stored: &Batch) -> bool {
        let sent_fields = |header: &BatchHeader| {
            let append_time_ms = header.has_append_time().then_some(header.max_timestamp_ms);
            let times = (header.base_timestamp_ms, append_time_ms);
            (
                header.attributes,
                times,
                header.producer,
                header.record_count,
            )
        };
        sent_fields(self.header()) == sent_fields(stored.header())
            && self.payload() == stored.payload()
    }

    /// Passes the index and timestamp of each record to `visit`, and returns the size of the decompressed records.
    pub(crate) fn scan(
        &self,
        decoding: Decoding,
        visit: impl FnMut(u32, i64),
    ) -> Result<usize, RecordError> {
        let header = self.header();
        match (header.compression(), decoding) {
            (Compression::None, _) => scan(header, self.payload(), usize::MAX, visit),
            (codec, Decoding::Buffered { bytes_max }) => {
                let uncompressed =
                    codec.decompress(self.bytes().slice_ref(self.payload()), bytes_max)?;
                scan(header, &uncompressed[..], usize::MAX, visit)
            }
            (codec, Decoding::Streamed { window_bytes_max }) => {
                let uncompressed = codec.stream(self.payload(), window_bytes_max)?;
                scan(header, uncompressed, BATCH_BYTES_MAX, visit)
            }
        }
    }

    fn payload(&self) -> &[u8] {
        &self.bytes()[BatchHeader::SIZE_BYTES..]
    }

    /// Copies the batch if the header differs.
    fn with_header(&self, mut header: BatchHeader) -> Batch {
        if header == *self.header() {
            return self.clone();
        }
        let mut bytes = [&header.encode()[..], self.payload()].concat();
        header.crc = crc_fast::crc32_iscsi(&bytes[CRC_COVERS_FROM..]);
        bytes[..BatchHeader::SIZE_BYTES].copy_from_slice(&header.encode());
        Batch::from_encoded(header, bytes.into())
    }
}
