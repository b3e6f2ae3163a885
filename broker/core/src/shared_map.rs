//! An ordered map whose copies share their unchanged parts.

use std::ops::RangeBounds;

use immutable_chunkmap::map::{Map, NodeRef};

/// Entries per tree node. A change copies one node's entries, and a diff compares those of each
/// node on the path to the change.
const NODE_ENTRIES: usize = 16;

/// A persistent map: a clone takes constant time, and a change logarithmic time.
#[derive(Clone, Debug)]
pub(crate) struct SharedMap<K: Ord + Clone, V: Clone>(Map<K, V, NODE_ENTRIES>);

/// A key with its old and its new value. The values differ.
pub(crate) type Change<'a, K, V> = (&'a K, Option<&'a V>, Option<&'a V>);

impl<K: Ord + Clone, V: Clone> SharedMap<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key)
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.0.get_mut_cow(key)
    }

    pub(crate) fn contains_key(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.0.insert_cow(key, value)
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.0.remove_cow(key)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.0.into_iter()
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// Copies every node that it visits, so the next diff visits them too.
    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.0.iter_mut_cow().map(|(_, value)| value)
    }

    pub(crate) fn range<'a>(
        &'a self,
        range: impl RangeBounds<K> + 'a,
    ) -> impl DoubleEndedIterator<Item = (&'a K, &'a V)> {
        self.0.range(range)
    }
}

impl<K: Ord + Clone, V: Clone + Eq> SharedMap<K, V> {
    /// Returns the differences from `before`, in key order. Shared subtrees are skipped, so the
    /// cost follows the changes if one map derives from the other.
    pub(crate) fn changes_since<'a>(
        &'a self,
        before: &'a Self,
    ) -> impl Iterator<Item = Change<'a, K, V>> {
        let (mut old, mut new) = (Cursor::new(before), Cursor::new(self));
        std::iter::from_fn(move || next_change(&mut old, &mut new))
    }
}

impl<K: Ord + Clone, V: Clone> Default for SharedMap<K, V> {
    fn default() -> Self {
        SharedMap(Map::new())
    }
}

impl<K: Ord + Clone, V: Clone + Eq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.changes_since(other).next().is_none()
    }
}

impl<K: Ord + Clone, V: Clone + Eq> Eq for SharedMap<K, V> {}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for SharedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        SharedMap(entries.into_iter().collect())
    }
}

/// The unvisited parts of a map, with the lowest keys last.
struct Cursor<'a, K: Ord + Clone, V: Clone>(Vec<Part<'a, K, V>>);

enum Part<'a, K: Ord + Clone, V: Clone> {
    Subtree(NodeRef<'a, K, V, NODE_ENTRIES>),
    Entry(&'a K, &'a V),
}

impl<'a, K: Ord + Clone, V: Clone> Cursor<'a, K, V> {
    fn new(map: &'a SharedMap<K, V>) -> Self {
        Cursor(map.0.root().map(Part::Subtree).into_iter().collect())
    }

    /// Replaces the next part with its children, if it is a subtree.
    fn descend(&mut self) {
        if let Some(Part::Subtree(node)) = self.0.pop_if(|it| matches!(it, Part::Subtree(_))) {
            self.0.extend(node.right().map(Part::Subtree));
            let start = self.0.len();
            let entries = node.pairs().map(|(key, value)| Part::Entry(key, value));
            self.0.extend(entries);
            self.0.split_at_mut(start).1.reverse();
            self.0.extend(node.left().map(Part::Subtree));
        }
    }
}

fn next_change<'a, K: Ord + Clone, V: Clone + Eq>(
    old: &mut Cursor<'a, K, V>,
    new: &mut Cursor<'a, K, V>,
) -> Option<Change<'a, K, V>> {
    use Part::{Entry, Subtree};
    loop {
        match (old.0.last(), new.0.last()) {
            (None, None) => return None,
            (Some(Subtree(one)), Some(Subtree(other))) if one.identity() == other.identity() => {
                old.0.pop();
                new.0.pop();
            }
            (Some(Subtree(_)), _) | (_, Some(Subtree(_))) => {
                old.descend();
                new.descend();
            }
            (Some(&Entry(key, before)), Some(&Entry(other, after))) if key == other => {
                old.0.pop();
                new.0.pop();
                if !std::ptr::eq(before, after) && before != after {
                    return Some((key, Some(before), Some(after)));
                }
            }
            (Some(&Entry(key, before)), Some(&Entry(other, _))) if key < other => {
                old.0.pop();
                return Some((key, Some(before), None));
            }
            (Some(&Entry(key, before)), None) => {
                old.0.pop();
                return Some((key, Some(before), None));
            }
            (_, Some(&Entry(key, after))) => {
                new.0.pop();
                return Some((key, None, Some(after)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::{BTreeMap, BTreeSet};

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn changes_equal_those_of_a_plain_map(
            edits in vec((0..500_u32, proptest::option::weighted(0.7, 0..3_u8)), 0..800),
            split in any::<prop::sample::Index>(),
        ) {
            let split = split.index(edits.len() + 1);
            let (mut map, mut model) = (SharedMap::default(), BTreeMap::new());
            let (mut before, mut model_before) = (map.clone(), model.clone());
            for (position, (key, value)) in edits.into_iter().enumerate() {
                if position == split {
                    (before, model_before) = (map.clone(), model.clone());
                }
                match value {
                    Some(value) => assert_eq!(map.insert(key, value), model.insert(key, value)),
                    None => assert_eq!(map.remove(&key), model.remove(&key)),
                }
            }
            let keys: BTreeSet<&u32> = model.keys().chain(model_before.keys()).collect();
            let expected: Vec<_> = keys
                .into_iter()
                .map(|key| (key, model_before.get(key), model.get(key)))
                .filter(|(_, old, new)| old != new)
                .collect();
            assert_eq!(map.changes_since(&before).collect::<Vec<_>>(), expected);
            assert_eq!(map == before, model == model_before);
            assert!(map.range(100..).eq(model.range(100..)));
            assert!(map.range(..300).rev().eq(model.range(..300).rev()));
        }
    }

    thread_local!(static COMPARISONS: Cell<usize> = const { Cell::new(0) });

    #[derive(Clone, Eq, PartialOrd, Ord, Debug)]
    struct CountedKey(u32);

    impl PartialEq for CountedKey {
        fn eq(&self, other: &Self) -> bool {
            COMPARISONS.set(COMPARISONS.get() + 1);
            self.0 == other.0
        }
    }

    #[test]
    fn finding_one_change_visits_a_small_part_of_a_large_map() {
        let mut map: SharedMap<_, _> = (0..20_000).map(|n| (CountedKey(2 * n), 0)).collect();
        for number in (0..40_000).step_by(397) {
            let before = map.clone();
            match number % 3 {
                0 if number % 2 == 0 => map.remove(&CountedKey(number)),
                _ => map.insert(CountedKey(number), 1),
            };
            COMPARISONS.set(0);
            assert_eq!(map.changes_since(&before).count(), 1);
            assert!(COMPARISONS.get() < 1_000, "{}", COMPARISONS.get());
        }
    }
}
