//! Finds the aborted transactions that overlap a read, from the abort indexes of its segment and
//! the following ones.

use std::ops::Range;

use headwater_record::{BatchHeader, Offset, headers};

use super::{LogView, ReadSlice, ScanItem, SegmentView, Snapshot};
use crate::files;
use crate::index::aborts::{AbortIndex, Fingerprint};
use crate::limits::{ABORTS_CACHED_MAX, SCAN_CHUNK_BYTES};
use crate::planted::{self, Bug};
use crate::scan::BatchScanner;
use crate::{AbortedTransaction, AbortedTransactions, LogError, transactional_range};

/// The state of a search.
struct Search {
    offsets: Range<Offset>,
    found: Vec<AbortedTransaction>,
    /// The highest last stable offset in the abort indexes that were searched so far.
    last_stable_offset: Offset,
    undecided: Option<Range<Offset>>,
}

impl Search {
    fn add(&mut self, index: &AbortIndex) {
        for range in &index.undecided {
            self.add_undecided(range.clone());
        }
        let overlapping = index.aborted.iter().filter(|it| it.overlaps(&self.offsets));
        self.found.extend(overlapping);
        self.last_stable_offset = self.last_stable_offset.max(index.last_stable_offset);
    }

    fn add_undecided(&mut self, range: Range<Offset>) {
        let start = range
            .start
            .max(self.last_stable_offset)
            .max(self.offsets.start);
        let range = start..range.end.min(self.offsets.end);
        if !range.is_empty() {
            self.undecided.get_or_insert(range);
        }
    }

    fn finish(self) -> Result<AbortedTransactions, LogError> {
        match self.undecided {
            Some(range) => Err(LogError::DataLoss { range }),
            None => Ok(self.found.into_iter().collect()),
        }
    }
}

impl LogView {
    /// Returns the aborted transactions that overlap `offsets`, which must be local and below the
    /// last stable offset. Fails with `DataLoss` if a marker for them may be damaged. Blocking.
    pub fn aborted(&self, offsets: Range<Offset>) -> Result<AbortedTransactions, LogError> {
        let from = offsets.start;
        let search = self
            .0
            .search(offsets, |segment, search| segment.search(search));
        let aborted = search.and_then(Search::finish);
        aborted.map_err(|error| self.0.classify_error(error, from))
    }

    /// Replaces the aborted batches of a read with fillers (batches without records). The read must
    /// be below the last stable offset. It is cut short at a batch whose transaction outcome is
    /// lost. Blocking.
    pub fn hide_aborted(&self, mut slice: ReadSlice) -> Result<ReadSlice, LogError> {
        let Some(offsets) = transactional_range(&slice.bytes) else {
            return Ok(slice);
        };
        match self.aborted(offsets) {
            Ok(aborted) => slice.bytes = aborted.hide(slice.bytes),
            Err(LogError::DataLoss { range }) => {
                let decided =
                    || headers(&slice.bytes).take_while(|it| it.end_offset() <= range.start);
                let Some(last) = decided().last() else {
                    return Err(LogError::DataLoss { range });
                };
                return self.hide_aborted(ReadSlice {
                    bytes: slice
                        .bytes
                        .slice(..decided().map(|it| it.size_bytes).sum::<usize>()),
                    next_offset: last.end_offset(),
                });
            }
            Err(error) => return Err(error),
        }
        Ok(slice)
    }

    /// Like [`LogView::hide_aborted`], but returns `None` instead of using the disk.
    pub fn hide_aborted_nowait(&self, mut slice: ReadSlice) -> Option<ReadSlice> {
        if let Some(offsets) = transactional_range(&slice.bytes) {
            let in_memory = |segment: &SegmentView<'_>, search: &mut Search| {
                segment.search_memory(search).then_some(()).ok_or(())
            };
            let aborted = self.0.search(offsets, in_memory).ok()?.finish().ok()?;
            slice.bytes = aborted.hide(slice.bytes);
        }
        Some(slice)
    }
}

impl Snapshot {
    /// Visits segments until all transactions that overlap `offsets` have ended.
    fn search<E>(
        &self,
        offsets: Range<Offset>,
        visit: impl Fn(&SegmentView<'_>, &mut Search) -> Result<(), E>,
    ) -> Result<Search, E> {
        let first = self
            .segments
            .partition_point(|it| it.base_offset() <= offsets.start);
        let mut searched_end = offsets.start;
        let mut search = Search {
            offsets,
            found: Vec::new(),
            last_stable_offset: Offset::ZERO,
            undecided: None,
        };
        for segment in (first.saturating_sub(1)..).map_while(|at| self.segment_view(at)) {
            if searched_end < segment.segment.base_offset() {
                search.add_undecided(Offset::ZERO..segment.segment.base_offset());
            }
            visit(&segment, &mut search)?;
            searched_end = segment.end;
            if planted::substitute(
                Bug::AbortsOfOneSegment,
                search.last_stable_offset >= search.offsets.end,
                true,
            ) {
                break;
            }
        }
        Ok(search)
    }
}

impl SegmentView<'_> {
    /// Returns `false` if the index in memory does not cover the segment.
    fn search_memory(&self, search: &mut Search) -> bool {
        let index = self.segment.aborts();
        let is_complete = index.end >= self.end && !self.view.is_stale();
        if is_complete {
            search.add(&index);
        }
        is_complete
    }

    fn search(&self, search: &mut Search) -> Result<(), LogError> {
        if self.search_memory(search) {
            return Ok(());
        }
        let mut index = self.segment.aborts().clone();
        if index.size_bytes == 0 {
            index = self.load_aborts()?.unwrap_or(index);
        }
        if index.end < self.end && planted::substitute(Bug::MissingAbortIndexIsEmpty, true, false) {
            self.scan_aborts(&mut index)?;
            if self.is_sealed() && !self.view.is_stale() {
                self.segment.write_aborts(&self.view.env, &index);
            }
        }
        // A truncation changes the generation before it resets the index.
        let mut cached = self.segment.aborts();
        if self.view.is_stale() {
            return Err(LogError::DataLoss {
                range: search.offsets.clone(),
            });
        }
        search.add(&index);
        if index.end > cached.end && (!self.is_sealed() || index.aborted.len() <= ABORTS_CACHED_MAX)
        {
            *cached = index;
        }
        Ok(())
    }

    fn is_sealed(&self) -> bool {
        let last = self.view.segments.last();
        last.is_some_and(|last| last.base_offset() > self.segment.base_offset())
    }

    /// Reads the index file, if it describes a prefix of this segment.
    fn load_aborts(&self) -> Result<Option<AbortIndex>, LogError> {
        let bytes = files::read_small(&*self.view.env.disk, &self.segment.aborts_path())?;
        let index = bytes.and_then(|bytes| AbortIndex::decode(&bytes));
        let Some(index) = index.filter(|it| it.size_bytes <= self.size_bytes) else {
            return Ok(None);
        };
        let position = index.last_batch.position;
        let mut reader = self.reader(&self.file()?, BatchHeader::SIZE_BYTES);
        let header = BatchHeader::decode(&reader.get(position, BatchHeader::SIZE_BYTES)?);
        let is_prefix = header.is_ok_and(|header| {
            header.end_offset() == index.end
                && Fingerprint::of(&header, position) == index.last_batch
        });
        Ok(is_prefix.then_some(index))
    }

    /// Extends `index` to the end of the segment.
    fn scan_aborts(&self, index: &mut AbortIndex) -> Result<(), LogError> {
        let file = match self.file() {
            Err(LogError::DataLoss { .. }) => {
                index.skip_damage(self.end, self.size_bytes);
                return Ok(());
            }
            file => file?,
        };
        let reader = self.reader(&file, SCAN_CHUNK_BYTES);
        let mut scanner = BatchScanner::new(reader, self.context(), index.size_bytes, index.end);
        loop {
            match self.next_item(&mut scanner)? {
                ScanItem::Batch(position, batch) => {
                    index.add(batch.header(), position, batch.marker())
                }
                ScanItem::Damage(range) => index.skip_damage(range.end, scanner.position),
                ScanItem::End => return Ok(()),
            }
        }
    }
}
