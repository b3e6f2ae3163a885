//! The files that have handles: their current paths, and which of them have a descriptor.

use super::file::{CloseAttempt, Descriptor, SharedFile};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct FileId(u64);

/// A reference to a file of the table.
#[derive(Clone)]
pub(super) struct Entry {
    pub(super) id: FileId,
    pub(super) file: Arc<SharedFile>,
}

#[derive(Default)]
pub(super) struct Table {
    records: HashMap<FileId, Record>,
    by_path: BTreeMap<PathBuf, Entry>,
    /// The files with a descriptor that may be closed.
    closable: BTreeMap<FileId, Entry>,
    /// Removed files, which keep their descriptors because they cannot be opened again.
    pinned: BTreeSet<FileId>,
    last_id: FileId,
    /// The search for a descriptor to close continues after this file, so that all files take turns.
    last_chosen: FileId,
    /// The paths that are being opened, renamed or removed. See [`super::pool::Pool::claim`].
    pub(super) claims: Vec<PathBuf>,
}

struct Record {
    /// `None` once the file is removed or replaced.
    path: Option<PathBuf>,
    handle_count: usize,
}

/// The next step to free a descriptor. The caller takes it after it has unlocked the table.
pub(super) enum Eviction {
    Close(Descriptor),
    SyncFirst(Entry, Descriptor),
}

impl Table {
    pub(super) fn descriptor_count(&self) -> usize {
        self.closable.len() + self.pinned.len()
    }

    pub(super) fn pinned_count(&self) -> usize {
        self.pinned.len()
    }

    pub(super) fn path(&self, id: FileId) -> Option<&Path> {
        self.records.get(&id)?.path.as_deref()
    }

    /// Adds a file with one handle.
    pub(super) fn insert(&mut self, path: &Path, descriptor: Descriptor) -> Entry {
        self.last_id.0 += 1;
        let entry = Entry {
            id: self.last_id,
            file: Arc::default(),
        };
        let record = Record {
            path: Some(path.to_owned()),
            handle_count: 1,
        };
        self.records.insert(entry.id, record);
        self.by_path.insert(path.to_owned(), entry.clone());
        self.set_descriptor(&entry, descriptor);
        entry
    }

    pub(super) fn set_descriptor(&mut self, entry: &Entry, descriptor: Descriptor) {
        entry.file.set_descriptor(descriptor);
        self.closable.insert(entry.id, entry.clone());
    }

    /// Counts another handle of the file at `path`, if it has one already.
    pub(super) fn add_handle(&mut self, path: &Path) -> Option<Entry> {
        let entry = self.by_path.get(path)?.clone();
        self.record(entry.id).handle_count += 1;
        Some(entry)
    }

    /// Forgets the file with its last handle.
    pub(super) fn remove_handle(&mut self, id: FileId) {
        let record = self.record(id);
        record.handle_count -= 1;
        if record.handle_count == 0 {
            self.remove_path(id);
            self.records.remove(&id);
            self.closable.remove(&id);
            self.pinned.remove(&id);
        }
    }

    /// Records that the file no longer has a path. Only an open file can be pinned.
    pub(super) fn unlink(&mut self, id: FileId, is_pinned: bool) {
        self.remove_path(id);
        if is_pinned {
            self.closable.remove(&id);
            self.pinned.insert(id);
        }
    }

    /// Records the new path of a file, or of all files under a directory.
    pub(super) fn rename(&mut self, from: &Path, to: &Path) {
        // Paths are ordered by component, so the files under a directory follow it directly.
        let bounds = (Bound::Included(from), Bound::Unbounded);
        let moved: Vec<(PathBuf, Entry)> = self
            .by_path
            .range::<Path, _>(bounds)
            .map_while(|(path, entry)| {
                let suffix = path.strip_prefix(from).ok()?;
                Some((to.iter().chain(suffix).collect(), entry.clone()))
            })
            .collect();
        for (path, entry) in moved {
            self.remove_path(entry.id);
            self.record(entry.id).path = Some(path.clone());
            self.by_path.insert(path, entry);
        }
    }

    /// Chooses an idle file, and prefers one that needs no sync. Returns `None` if none is idle.
    pub(super) fn choose_eviction(&mut self) -> Option<Eviction> {
        let after = (Bound::Excluded(self.last_chosen), Bound::Unbounded);
        let before = self.closable.range(..=self.last_chosen);
        let mut chosen = None;
        for (id, entry) in self.closable.range(after).chain(before) {
            match entry.file.try_close() {
                CloseAttempt::Closed(descriptor) => {
                    chosen = Some((*id, Eviction::Close(descriptor)));
                    break;
                }
                CloseAttempt::Unsynced(descriptor) if chosen.is_none() => {
                    chosen = Some((*id, Eviction::SyncFirst(entry.clone(), descriptor)));
                }
                CloseAttempt::Unsynced(_) | CloseAttempt::InUse => {}
            }
        }
        let (id, eviction) = chosen?;
        self.last_chosen = id;
        if let Eviction::Close(_) = eviction {
            self.closable.remove(&id);
        }
        Some(eviction)
    }

    /// Takes the descriptor of a file that is idle and synced.
    pub(super) fn try_close(&mut self, id: FileId) -> Option<Descriptor> {
        let CloseAttempt::Closed(descriptor) = self.closable.get(&id)?.file.try_close() else {
            return None;
        };
        self.closable.remove(&id);
        Some(descriptor)
    }

    fn remove_path(&mut self, id: FileId) {
        if let Some(path) = self.record(id).path.take() {
            self.by_path.remove(&path);
        }
    }

    fn record(&mut self, id: FileId) -> &mut Record {
        let record = self.records.get_mut(&id);
        record.expect("a file has a record while it has a handle")
    }
}
