//! Verifies a log's batches on the device, a bounded part at a time.

use super::{LogView, ScanItem, SegmentView};
use crate::LogError;
use crate::limits::VERIFY_CHUNK_BYTES_MAX;
use crate::scan::{BatchScanner, ChunkReader, Step};
use crate::segment_name::SegmentName;
use crate::shared::Shared;
use headwater_record::Offset;
use std::io;
use std::ops::Range;
use std::sync::{Arc, Weak};

/// The next batch that [`LogView::verify`] reads. The default is the start of the log.
#[derive(Clone, Debug, Default)]
pub struct VerifyCursor {
    offset: Offset,
    /// Byte position of the batch in its segment.
    position: u64,
    /// The log, generation and segment in which `position` is known to be a batch boundary. In any other, an
    /// invalid batch there is no sign of damage.
    origin: Option<(Weak<Shared>, u64, SegmentName)>,
}

impl VerifyCursor {
    /// Restores a persisted cursor. If the batch is no longer at `position`, its segment is
    /// verified from the start.
    pub fn resume(offset: Offset, position: u64) -> VerifyCursor {
        VerifyCursor {
            offset,
            position,
            origin: None,
        }
    }

    pub fn offset(&self) -> Offset {
        self.offset
    }

    pub fn position(&self) -> u64 {
        self.position
    }
}

/// The result of one call of [`LogView::verify`].
#[derive(Debug, Default)]
pub struct Verification {
    /// Size of the batches that were found intact.
    pub intact_bytes: u64,
    /// Bytes read from the device, including read-ahead and the search for the end of damage.
    pub read_bytes: u64,
    /// [`LogError::DataLoss`] for a damaged range, which the log has recorded as it does for a read.
    /// [`LogError::Io`] if the segment is unreadable: that may be temporary, so it is not recorded.
    /// The cursor has passed the range or the segment.
    pub error: Option<LogError>,
}

impl LogView {
    /// Verifies about `bytes_max` bytes of one segment, at least one batch, and advances the cursor.
    /// Bypasses the page cache, the file cache and the indexes. Skips records that were deleted, and
    /// leaves the cursor for a newer view if the log was truncated during the call. Blocking.
    pub fn verify(&self, cursor: &mut VerifyCursor, bytes_max: usize) -> Verification {
        let view = &*self.0;
        let mut result = Verification::default();
        let from = cursor.offset.max(view.local_start);
        if from >= view.end {
            return result;
        }
        let at = view
            .segments
            .partition_point(|segment| segment.end_offset() <= from);
        // No segment has the offset only if the log was truncated.
        let Some(segment) = view.segment_view(at) else {
            return result;
        };
        let base = segment.segment.base_offset();
        if cursor.offset <= base {
            segment.seek(cursor, base, 0);
        }
        let verified = if at > 0 && from < base {
            Err(view.report_damage(from..base))
        } else {
            segment.verify(cursor, bytes_max, &mut result)
        };
        result.error = verified.err().filter(|error| match error {
            LogError::DataLoss { range } => range.start < range.end && !view.is_stale(),
            _ => true,
        });
        result
    }

    /// Returns the range around `offset` that is known to be unreadable, if there is one.
    pub fn damage_at(&self, offset: Offset) -> Option<Range<Offset>> {
        self.0.shared.damage_at(offset)
    }
}

impl<'a> SegmentView<'a> {
    fn verify(
        &self,
        cursor: &mut VerifyCursor,
        bytes_max: usize,
        result: &mut Verification,
    ) -> Result<(), LogError> {
        let error = match self.verify_batches(cursor, bytes_max, result) {
            Err(error @ LogError::Io { .. }) => error,
            verified => return verified,
        };
        if self.view.is_stale() {
            return Ok(());
        }
        self.seek(cursor, self.end, self.size_bytes);
        match &error {
            LogError::Io { source, .. } if self.is_lost(source) => Err(self
                .view
                .report_damage(self.segment.base_offset()..self.end)),
            LogError::Io { source, .. } if source.kind() == io::ErrorKind::NotFound => Ok(()),
            _ => Err(error),
        }
    }

    fn verify_batches(
        &self,
        cursor: &mut VerifyCursor,
        bytes_max: usize,
        result: &mut Verification,
    ) -> Result<(), LogError> {
        let mut scanner = self.direct_scanner(cursor, bytes_max);
        while let Step::Batch(_, batch) = scanner.step()? {
            result.intact_bytes += batch.header().size_bytes as u64;
            result.read_bytes = scanner.read_bytes();
            self.seek(cursor, scanner.offset, scanner.position);
            if cursor.offset >= self.end || result.intact_bytes >= bytes_max as u64 {
                return Ok(());
            }
        }
        result.read_bytes = scanner.read_bytes();
        drop(scanner);
        if !self.is_at_boundary(cursor) {
            self.seek(cursor, self.segment.base_offset(), 0);
            return Ok(());
        }
        // Damage is recorded permanently, so a second read must confirm it.
        let mut scanner = self.direct_scanner(cursor, bytes_max);
        let item = self.next_item(&mut scanner);
        result.read_bytes += scanner.read_bytes();
        let item = item?;
        if self.view.is_stale() {
            return Ok(());
        }
        self.seek(cursor, scanner.offset, scanner.position);
        match item {
            ScanItem::Damage(range) => return Err(self.view.report_damage(range)),
            ScanItem::Batch(_, batch) => result.intact_bytes += batch.header().size_bytes as u64,
            ScanItem::End => {}
        }
        Ok(())
    }

    fn direct_scanner(&self, cursor: &VerifyCursor, bytes_max: usize) -> BatchScanner<'a> {
        let disk = Arc::clone(&self.view.env.disk);
        let reader = ChunkReader::direct(disk, self.segment.log_path(), self.size_bytes)
            .chunk_bytes(bytes_max.min(VERIFY_CHUNK_BYTES_MAX));
        BatchScanner::new(reader, self.context(), cursor.position, cursor.offset)
    }

    /// Moves the cursor to a batch boundary of this view.
    fn seek(&self, cursor: &mut VerifyCursor, offset: Offset, position: u64) {
        *cursor = VerifyCursor {
            offset,
            position,
            origin: Some((
                Arc::downgrade(&self.view.shared),
                self.view.generation,
                self.segment.name(),
            )),
        };
    }

    fn is_at_boundary(&self, cursor: &VerifyCursor) -> bool {
        cursor
            .origin
            .as_ref()
            .is_some_and(|(shared, generation, name)| {
                shared.as_ptr() == Arc::as_ptr(&self.view.shared)
                    && *generation == self.view.generation
                    && *name == self.segment.name()
            })
    }
}
