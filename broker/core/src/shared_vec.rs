//! A vector whose copies share their unchanged parts.

use std::fmt;
use std::iter::FlatMap;
use std::ops::{Index, IndexMut};
use std::slice;
use std::sync::Arc;

/// A change copies one chunk's items, and a clone one pointer per chunk.
const CHUNK_ITEMS: usize = 32;

type Chunk<T> = Arc<Vec<T>>;
type Iter<'a, T> = FlatMap<slice::Iter<'a, Chunk<T>>, &'a [T], fn(&Chunk<T>) -> &[T]>;

/// A copy-on-write vector. All chunks but the last are full, and none is empty.
#[derive(Clone, PartialEq, Eq)]
pub struct SharedVec<T: Eq>(Vec<Chunk<T>>);

impl<T: Clone + Eq> SharedVec<T> {
    pub(crate) const fn new() -> SharedVec<T> {
        SharedVec(Vec::new())
    }

    pub fn len(&self) -> usize {
        self.0
            .split_last()
            .map_or(0, |(last, full)| full.len() * CHUNK_ITEMS + last.len())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get(&self, index: usize) -> Option<&T> {
        self.0.get(index / CHUNK_ITEMS)?.get(index % CHUNK_ITEMS)
    }

    pub fn first(&self) -> Option<&T> {
        self.get(0)
    }

    pub fn iter(&self) -> Iter<'_, T> {
        self.0.iter().flat_map(|chunk| chunk)
    }

    pub fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        Arc::make_mut(self.0.get_mut(index / CHUNK_ITEMS)?).get_mut(index % CHUNK_ITEMS)
    }

    /// Copies every shared chunk.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.0.iter_mut().flat_map(Arc::make_mut)
    }

    /// Returns the matching items, and copies only their chunks.
    pub(crate) fn filter_mut(
        &mut self,
        matches: impl Fn(&T) -> bool + Copy,
    ) -> impl Iterator<Item = &mut T> {
        self.0
            .iter_mut()
            .filter(move |chunk| chunk.iter().any(matches))
            .flat_map(Arc::make_mut)
            .filter(move |item| matches(item))
    }

    pub(crate) fn push(&mut self, item: T) {
        match self.0.last_mut().filter(|it| it.len() < CHUNK_ITEMS) {
            Some(chunk) => Arc::make_mut(chunk).push(item),
            None => self.0.push(Arc::new(vec![item])),
        }
    }

    /// Returns the index, old value and new value of each item that differs. Skips shared chunks.
    pub(crate) fn changes_since<'a>(
        &'a self,
        before: &'a SharedVec<T>,
    ) -> impl Iterator<Item = (usize, Option<&'a T>, Option<&'a T>)> {
        let len = self.len().max(before.len());
        let is_shared = |chunk: usize| {
            let chunks = self.0.get(chunk).zip(before.0.get(chunk));
            chunks.is_some_and(|(new, old)| Arc::ptr_eq(new, old))
        };
        (0..len.div_ceil(CHUNK_ITEMS))
            .filter(move |chunk| !is_shared(*chunk))
            .flat_map(move |chunk| chunk * CHUNK_ITEMS..len.min((chunk + 1) * CHUNK_ITEMS))
            .map(|index| (index, before.get(index), self.get(index)))
            .filter(|(_, old, new)| old != new)
    }
}

impl<T: Clone + Eq> Extend<T> for SharedVec<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        items.into_iter().for_each(|item| self.push(item));
    }
}

impl<T: Clone + Eq> From<Vec<T>> for SharedVec<T> {
    fn from(items: Vec<T>) -> SharedVec<T> {
        let chunks = 0..items.len().div_ceil(CHUNK_ITEMS);
        let mut items = items.into_iter();
        let next_chunk = |_| Arc::new(items.by_ref().take(CHUNK_ITEMS).collect());
        SharedVec(chunks.map(next_chunk).collect())
    }
}

impl<'a, T: Clone + Eq> IntoIterator for &'a SharedVec<T> {
    type Item = &'a T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}

impl<T: Clone + Eq> Index<usize> for SharedVec<T> {
    type Output = T;

    fn index(&self, index: usize) -> &T {
        self.get(index).expect("the index is in bounds")
    }
}

impl<T: Clone + Eq> IndexMut<usize> for SharedVec<T> {
    fn index_mut(&mut self, index: usize) -> &mut T {
        self.get_mut(index).expect("the index is in bounds")
    }
}

impl<T: Clone + Eq + fmt::Debug> fmt::Debug for SharedVec<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn numbers(len: usize) -> SharedVec<usize> {
        Vec::from_iter(0..len).into()
    }

    #[test]
    fn pushing_and_converting_agree_at_every_length() {
        let mut pushed = SharedVec::new();
        for len in 0..3 * CHUNK_ITEMS {
            assert_eq!(pushed, numbers(len));
            assert_eq!((pushed.len(), pushed.get(len)), (len, None));
            assert!(pushed.iter().copied().eq(0..len));
            let before = pushed.clone();
            pushed.push(len);
            assert!(pushed.changes_since(&before).eq([(len, None, Some(&len))]));
            assert!(before.changes_since(&pushed).eq([(len, Some(&len), None)]));
        }
    }

    #[test]
    fn a_change_copies_only_its_chunk() {
        let before = numbers(3 * CHUNK_ITEMS);
        let (mut after, last) = (before.clone(), before.len() - 1);
        after[1] = 0;
        after.filter_mut(|it| *it == last).for_each(|it| *it = 0);
        let changes = [(1, Some(&1), Some(&0)), (last, Some(&last), Some(&0))];
        assert!(after.changes_since(&before).eq(changes));
        assert!(after.0.iter().map(Arc::strong_count).eq([1, 2, 1]));
    }
}
