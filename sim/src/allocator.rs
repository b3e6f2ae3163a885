//! A per-thread cache of small blocks in front of mimalloc.
//!
//! A run frees most blocks soon after it has allocated them. mimalloc reuses a freed block only
//! after the other free blocks of its page, by when it has left the CPU's cache. This allocator
//! reuses the last freed block first.
#![expect(unsafe_code, reason = "`GlobalAlloc` is an unsafe trait")]

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::ptr;

use mimalloc::MiMalloc;

/// Cached blocks are grouped into size classes. This is the step between two classes, and also the
/// alignment of every cached block.
const STEP_BYTES: usize = 16;
const CLASS_COUNT: usize = 128;
/// Maximum cached blocks per size class. A thread that exits leaks its cached blocks, at most 4 MiB
/// in all.
const CACHED_BLOCKS_MAX: usize = 32;

thread_local! {
    static FREE_LISTS: [FreeList; CLASS_COUNT] = const { [const { FreeList::new() }; CLASS_COUNT] };
}

/// A linked list of the freed blocks of one size class. Each block starts with the address of the
/// next.
struct FreeList {
    first: Cell<*mut u8>,
    count: Cell<usize>,
}

impl FreeList {
    const fn new() -> FreeList {
        FreeList {
            first: Cell::new(ptr::null_mut()),
            count: Cell::new(0),
        }
    }

    fn pop(&self) -> Option<*mut u8> {
        self.count.set(self.count.get().checked_sub(1)?);
        let block = self.first.get();
        // SAFETY: the list was not empty, so `push` has written an address to its first block.
        self.first.set(unsafe { block.cast::<*mut u8>().read() });
        Some(block)
    }

    /// Returns false if the list is full.
    ///
    /// # Safety
    /// The block must be unused, and have the layout of this list's class.
    unsafe fn push(&self, block: *mut u8) -> bool {
        let has_space = self.count.get() < CACHED_BLOCKS_MAX;
        if has_space {
            // SAFETY: the size and alignment of every class suffice for an address.
            unsafe { block.cast::<*mut u8>().write(self.first.replace(block)) };
            self.count.set(self.count.get() + 1);
        }
        has_space
    }
}

/// Returns the size class of `layout`, or `None` if it is too large or too strictly aligned to be
/// cached.
fn class_of(layout: Layout) -> Option<usize> {
    let class = layout.size().saturating_sub(1) / STEP_BYTES;
    (class < CLASS_COUNT && layout.align() <= STEP_BYTES).then_some(class)
}

fn layout_of(class: usize) -> Layout {
    Layout::from_size_align((class + 1) * STEP_BYTES, STEP_BYTES).expect("a class is small")
}

pub(crate) struct CachingAllocator;

// SAFETY: every block comes from mimalloc. A block that has a class is allocated and freed with the
// layout of that class, which covers all its requests, and it is either in use or in one list.
unsafe impl GlobalAlloc for CachingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let Some(class) = class_of(layout) else {
            return unsafe { MiMalloc.alloc(layout) };
        };
        let cached = FREE_LISTS.with(|lists| lists[class].pop());
        cached.unwrap_or_else(|| unsafe { MiMalloc.alloc(layout_of(class)) })
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        let Some(class) = class_of(layout) else {
            return unsafe { MiMalloc.dealloc(block, layout) };
        };
        if !FREE_LISTS.with(|lists| unsafe { lists[class].push(block) }) {
            unsafe { MiMalloc.dealloc(block, layout_of(class)) };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_layout_of_a_class_covers_its_requests() {
        for size in 1..=2 * CLASS_COUNT * STEP_BYTES {
            for align in [1, 8, 16, 32, 4096] {
                let request = Layout::from_size_align(size, align).unwrap();
                let block = class_of(request).map_or(request, layout_of);
                assert!(
                    size <= block.size() && align <= block.align(),
                    "{request:?}"
                );
            }
        }
    }

    #[test]
    fn blocks_in_use_are_distinct_also_when_the_cache_overflows() {
        let count = 3 * CACHED_BLOCKS_MAX;
        for _ in 0..3 {
            let blocks: Vec<Vec<usize>> = (0..count).map(|it| vec![it; 5]).collect();
            assert!((0..count).all(|it| blocks[it] == [it; 5]));
        }
    }
}
