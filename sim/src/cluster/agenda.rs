//! The simulator's queue of scheduled events.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

/// A priority queue of items, ordered by their due times. A rank, which the caller supplies, orders
/// the items that are due at the same time.
pub(super) struct Agenda<T>(BinaryHeap<Entry<T>>);

struct Entry<T> {
    at_ms: u64,
    rank: u64,
    item: T,
}

impl<T> Agenda<T> {
    pub(super) fn new() -> Agenda<T> {
        Agenda(BinaryHeap::new())
    }

    pub(super) fn push(&mut self, at_ms: u64, rank: u64, item: T) {
        self.0.push(Entry { at_ms, rank, item });
    }

    pub(super) fn next_ms(&self) -> Option<u64> {
        self.0.peek().map(|entry| entry.at_ms)
    }

    /// Removes the first item if it is due by `end_ms`, and returns it with its time.
    pub(super) fn pop(&mut self, end_ms: u64) -> Option<(u64, T)> {
        self.next_ms().filter(|at_ms| *at_ms <= end_ms)?;
        self.0.pop().map(|entry| (entry.at_ms, entry.item))
    }
}

impl<T> Entry<T> {
    /// Packs the time and the rank into one number, so that a comparison needs no branch.
    fn position(&self) -> u128 {
        u128::from(self.at_ms) << 64 | u128::from(self.rank)
    }
}

/// The order is reversed, because `BinaryHeap` pops its greatest entry, which must be the earliest.
impl<T> Ord for Entry<T> {
    fn cmp(&self, other: &Entry<T>) -> Ordering {
        other.position().cmp(&self.position())
    }
}

impl<T> PartialOrd for Entry<T> {
    fn partial_cmp(&self, other: &Entry<T>) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Entry<T>) -> bool {
        self.position() == other.position()
    }
}

impl<T> Eq for Entry<T> {}
