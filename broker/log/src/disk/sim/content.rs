//! Contents of one simulated file: the page cache, the device, and their state after power loss.

use super::image::{Image, PAGE_BYTES, Page, for_each_page, read_page};
use super::rng::Rng;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Selects the unsynced state that survives power loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survival {
    /// Only synced state survives.
    Nothing,
    /// Everything survives, as when a process is killed.
    Everything,
    /// The seed decides for each page and each directory change.
    Seeded(u64),
}

/// The contents of a file, in the page cache and on the device. If a page is not dirty but differs
/// between the two, a failed sync has lost its update.
#[derive(Clone, Default)]
pub(super) struct Content {
    /// The page cache.
    cache: Image,
    device: Image,
    /// Pages that the next sync writes to the device.
    dirty: BTreeSet<usize>,
    /// The lengths that the file has had since the last sync, as inclusive ranges. After power loss
    /// the file may have any of these lengths.
    unsynced_lens: Vec<(u64, u64)>,
}

impl Content {
    /// Creates a fully synced file.
    pub(super) fn durable(bytes: &[u8]) -> Content {
        let mut content = Content::default();
        content.write(bytes, 0);
        content.sync();
        content
    }

    pub(super) fn len(&self) -> u64 {
        self.cache.len
    }

    pub(super) fn allocated_pages(&self) -> u64 {
        self.cache.allocated_count()
    }

    /// Returns how many bytes of a write fit if only `pages_max` pages can be allocated.
    pub(super) fn fitting_bytes(&self, position: u64, count: usize, mut pages_max: u64) -> usize {
        let mut fitting_bytes = count;
        for_each_page(position, count, |number, _, at| {
            if self.cache.page(number).is_none() {
                match pages_max.checked_sub(1) {
                    Some(remaining) => pages_max = remaining,
                    None => fitting_bytes = fitting_bytes.min(at),
                }
            }
        });
        fitting_bytes
    }

    pub(super) fn read(&self, buf: &mut [u8], position: u64) -> usize {
        self.cache.read(buf, position)
    }

    /// Evicts the range's clean pages from the page cache, then reads. This exposes data lost by a
    /// failed sync.
    pub(super) fn read_uncached(&mut self, buf: &mut [u8], position: u64) -> usize {
        for_each_page(position, buf.len(), |number, _, _| {
            if !self.dirty.contains(&number) && number < self.cache.page_count() {
                self.cache.copy_page(number, &self.device);
            }
        });
        self.cache.read(buf, position)
    }

    pub(super) fn write(&mut self, bytes: &[u8], position: u64) {
        for_each_page(position, bytes.len(), |number, within, at| {
            let piece = &bytes[at..at + within.len()];
            self.cache.bytes_mut(number, within).copy_from_slice(piece);
            self.dirty.insert(number);
        });
        let end = position + bytes.len() as u64;
        if end > self.cache.len && !bytes.is_empty() {
            self.unsynced_lens.push((self.cache.len, end));
            self.cache.len = end;
        }
    }

    pub(super) fn set_len(&mut self, len: u64) {
        if len < self.cache.len {
            let first = len as usize / PAGE_BYTES;
            self.dirty
                .extend(first..self.cache.page_count().max(self.device.page_count()));
        }
        self.cache.set_len(len);
        self.unsynced_lens.push((len, len));
    }

    /// Fills the holes below `len` with zero pages. Returns false, and changes nothing, if that
    /// needs more than `pages_max` pages.
    pub(super) fn allocate(&mut self, len: u64, pages_max: u64) -> bool {
        let pages = len.div_ceil(PAGE_BYTES as u64) as usize;
        let holes: Vec<usize> = (0..pages)
            .filter(|number| self.cache.page(*number).is_none())
            .collect();
        if holes.len() as u64 > pages_max {
            return false;
        }
        let zeros = Page::default();
        for number in holes {
            self.cache.set_page(number, Some(Arc::clone(&zeros)));
        }
        if len > self.cache.len {
            self.cache.len = len;
            self.unsynced_lens.push((len, len));
        }
        true
    }

    pub(super) fn sync(&mut self) {
        for number in std::mem::take(&mut self.dirty) {
            self.device.copy_page(number, &self.cache);
        }
        self.device.set_len(self.cache.len);
        self.unsynced_lens.clear();
    }

    /// Simulates a failed write-back on Linux: some pages are written, and all are marked clean.
    pub(super) fn fail_sync(&mut self, rng: &mut Rng) {
        for number in std::mem::take(&mut self.dirty) {
            if rng.below(2) == 0 {
                self.device.copy_page(number, &self.cache);
            }
        }
    }

    /// May write back a random dirty page, as the kernel can at any time. The device may thus hold
    /// a page's state between two writes.
    pub(super) fn write_back_some(&mut self, rng: &mut Rng) {
        let pick = rng.below(self.dirty.len() as u64 + 1) as usize;
        if let Some(number) = self.dirty.iter().nth(pick).copied() {
            self.dirty.remove(&number);
            self.device.copy_page(number, &self.cache);
        }
    }

    /// Returns the file as power loss leaves it.
    pub(super) fn crashed(&self, survival: Survival, rng: &mut Rng) -> Content {
        let mut image = self.device.clone();
        for number in &self.dirty {
            let (new, old) = (self.cache.page(*number), self.device.page(*number));
            let kept = match survival {
                Survival::Nothing => old.cloned(),
                Survival::Everything => new.cloned(),
                Survival::Seeded(_) => match rng.below(4) {
                    0 => old.cloned(),
                    1 => new.cloned(),
                    2 => Some(torn(new, old, rng)),
                    _ => Some(torn(old, new, rng)),
                },
            };
            image.set_page(*number, kept);
        }
        let len = match survival {
            Survival::Nothing => self.device.len,
            Survival::Everything => self.cache.len,
            Survival::Seeded(_) => self.random_surviving_len(rng),
        };
        image.set_len(len);
        Content {
            cache: image.clone(),
            device: image,
            ..Content::default()
        }
    }

    fn random_surviving_len(&self, rng: &mut Rng) -> u64 {
        let pick = rng.below(self.unsynced_lens.len() as u64 + 1) as usize;
        let Some((first, last)) = self.unsynced_lens.get(pick) else {
            return self.device.len;
        };
        match rng.below(3) {
            0 => *first,
            1 => *last,
            _ => first + rng.below(last - first + 1),
        }
    }

    /// Simulates external corruption: flips a bit in both the cache and the device.
    pub(super) fn flip(&mut self, byte: u64, bit: u8) {
        assert!(
            byte < self.cache.len && bit < 8,
            "byte {byte} bit {bit} is in the file"
        );
        let (number, within) = (byte as usize / PAGE_BYTES, byte as usize % PAGE_BYTES);
        self.cache.bytes_mut(number, within..within + 1)[0] ^= 1 << bit;
        self.device.bytes_mut(number, within..within + 1)[0] ^= 1 << bit;
    }

    /// Simulates external corruption: truncates both the cache and the device.
    pub(super) fn truncate_durably(&mut self, len: u64) {
        self.set_len(len);
        self.sync();
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut bytes = vec![0; self.cache.len as usize];
        self.cache.read(&mut bytes, 0);
        bytes
    }
}

/// Builds a torn page: the bytes before a random position come from `head`, and the remaining bytes
/// from `tail`.
fn torn(head: Option<&Page>, tail: Option<&Page>, rng: &mut Rng) -> Page {
    let mut page = vec![0; PAGE_BYTES];
    let split_at = rng.below(PAGE_BYTES as u64 + 1) as usize;
    read_page(head, 0, &mut page[..split_at]);
    read_page(tail, split_at, &mut page[split_at..]);
    Arc::new(page)
}
