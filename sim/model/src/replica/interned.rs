//! Shared values that compare and hash as a number.

use std::collections::HashMap;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

/// A value from an [`Interner`]. Two are equal if their `Debug` output is.
pub(super) struct Interned<T> {
    id: usize,
    value: Arc<T>,
}

pub(super) struct Interner<T> {
    by_debug_output: HashMap<String, Interned<T>>,
}

impl<T: Debug> Interner<T> {
    pub(super) fn intern(&mut self, value: T) -> Interned<T> {
        let id = self.by_debug_output.len();
        let entry = self.by_debug_output.entry(format!("{value:?}"));
        let value = Arc::new(value);
        entry.or_insert(Interned { id, value }).clone()
    }
}

impl<T> Default for Interner<T> {
    fn default() -> Self {
        Interner {
            by_debug_output: HashMap::new(),
        }
    }
}

impl<T> Interned<T> {
    pub(super) fn id(&self) -> usize {
        self.id
    }
}

impl<T> Clone for Interned<T> {
    fn clone(&self) -> Self {
        Interned {
            id: self.id,
            value: Arc::clone(&self.value),
        }
    }
}

impl<T> Deref for Interned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> PartialEq for Interned<T> {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl<T> Eq for Interned<T> {}

impl<T> Hash for Interned<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id.hash(state);
    }
}

impl<T: Debug> Debug for Interned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}
