//! The pages of one simulated file, either in the page cache or on the device.

use std::ops::Range;
use std::sync::Arc;

/// Unit of write-back to the device, as on Linux.
pub(super) const PAGE_BYTES: usize = 4096;

/// The leading bytes of a page; the omitted rest is zero. This is cheaper than a full page: most
/// simulated files are much smaller than one, and each write after a sync copies a page.
pub(super) type Page = Arc<Vec<u8>>;

/// The contents of a file. Clones share their pages, so a snapshot of a whole disk is cheap.
#[derive(Clone, Default)]
pub(super) struct Image {
    /// `None` is a hole that reads as zeros.
    pages: Vec<Option<Page>>,
    allocated_count: u64,
    pub(super) len: u64,
}

impl Image {
    /// Returns the number of pages, including holes.
    pub(super) fn page_count(&self) -> usize {
        self.pages.len()
    }

    /// Returns the number of pages that are not holes.
    pub(super) fn allocated_count(&self) -> u64 {
        self.allocated_count
    }

    pub(super) fn page(&self, number: usize) -> Option<&Page> {
        self.pages.get(number)?.as_ref()
    }

    pub(super) fn set_page(&mut self, number: usize, page: Option<Page>) {
        if self.pages.len() <= number {
            self.pages.resize(number + 1, None);
        }
        self.allocated_count += u64::from(page.is_some());
        let replaced = std::mem::replace(&mut self.pages[number], page);
        self.allocated_count -= u64::from(replaced.is_some());
    }

    pub(super) fn copy_page(&mut self, number: usize, source: &Image) {
        self.set_page(number, source.page(number).cloned());
    }

    /// Returns the bytes `within` a page for writing. First allocates the page if it is a hole, or
    /// copies it if it is shared.
    pub(super) fn bytes_mut(&mut self, number: usize, within: Range<usize>) -> &mut [u8] {
        let stored = self.page(number);
        if stored.is_none_or(|page| Arc::strong_count(page) > 1) {
            let stored = stored.map_or(&[][..], |page| page);
            let mut copy = Vec::with_capacity(stored.len().max(within.end));
            copy.extend_from_slice(stored);
            self.set_page(number, Some(Arc::new(copy)));
        }
        let page = self.pages[number].as_mut().expect("the page is allocated");
        let page = Arc::make_mut(page);
        if page.len() < within.end {
            page.resize(within.end, 0);
        }
        &mut page[within]
    }

    /// Truncates or extends. Truncated bytes never reappear.
    pub(super) fn set_len(&mut self, len: u64) {
        self.len = len;
        let count = (len.div_ceil(PAGE_BYTES as u64) as usize).min(self.pages.len());
        self.allocated_count -= self.pages.drain(count..).flatten().count() as u64;
        let last = len as usize / PAGE_BYTES;
        let kept = len as usize % PAGE_BYTES;
        if let Some(Some(page)) = self.pages.get_mut(last)
            && kept < page.len()
        {
            Arc::make_mut(page).truncate(kept);
        }
    }

    pub(super) fn read(&self, buf: &mut [u8], position: u64) -> usize {
        let count = self.len.saturating_sub(position).min(buf.len() as u64) as usize;
        for_each_page(position, count, |number, within, at| {
            let piece = &mut buf[at..at + within.len()];
            read_page(self.page(number), within.start, piece);
        });
        count
    }
}

/// Fills `buf` with the bytes of a page or a hole, starting at `from`.
pub(super) fn read_page(page: Option<&Page>, from: usize, buf: &mut [u8]) {
    let stored = page.and_then(|page| page.get(from..)).unwrap_or_default();
    let (head, tail) = buf.split_at_mut(stored.len().min(buf.len()));
    head.copy_from_slice(&stored[..head.len()]);
    tail.fill(0);
}

/// Calls `f(page, range within the page, position within the whole range)` for each page that a
/// range overlaps.
pub(super) fn for_each_page(
    position: u64,
    count: usize,
    mut f: impl FnMut(usize, Range<usize>, usize),
) {
    let mut done = 0;
    while done < count {
        let at = position as usize + done;
        let from = at % PAGE_BYTES;
        let to = PAGE_BYTES.min(from + count - done);
        f(at / PAGE_BYTES, from..to, done);
        done += to - from;
    }
}
