//! A bounded cache of open segment files, shared by all partitions of a data directory.
//!
//! The least recently used file is evicted, and closes when its last reader or writer is done. They
//! hold an `Arc`, so eviction never breaks a read. More files than the cache holds can thus be open;
//! [`crate::BudgetedDisk`] limits the descriptors of all of them.

use crate::{Disk, DiskFile};
use std::collections::{BTreeMap, HashMap};
use std::ffi::{OsStr, OsString};
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// LRU cache of open files. Paths are compared as bytes, which is faster than by component, so a
/// file must always be named in the same way.
pub struct FileCache {
    files_max: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    open_files: HashMap<OsString, Entry>,
    /// The paths in `open_files`, ordered by last use.
    lru_order: BTreeMap<u64, OsString>,
    /// Logical clock for `lru_order`: the number of uses so far.
    use_count: u64,
    /// Incremented on every invalidation. If it changes while a file is being opened, the file may
    /// have been replaced in the meantime, so the new handle is not cached.
    invalidation_count: u64,
}

struct Entry {
    file: Arc<dyn DiskFile>,
    last_use: u64,
}

impl FileCache {
    /// Creates a cache of at most `open_files_max` files (at least 1).
    pub fn new(open_files_max: usize) -> FileCache {
        FileCache {
            files_max: open_files_max.max(1),
            state: Mutex::default(),
        }
    }

    /// Returns the cached file, or opens it. Never creates one: an absent file is `NotFound`.
    pub fn get(&self, disk: &dyn Disk, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.get_or_open(path, || disk.open(path, false))
    }

    /// Returns the file only if it is cached.
    pub(crate) fn get_cached(&self, path: &Path) -> Option<Arc<dyn DiskFile>> {
        self.lock().touch(path)
    }

    fn get_or_open(
        &self,
        path: &Path,
        open: impl FnOnce() -> io::Result<Arc<dyn DiskFile>>,
    ) -> io::Result<Arc<dyn DiskFile>> {
        let invalidations = {
            let mut state = self.lock();
            if let Some(file) = state.touch(path) {
                return Ok(file);
            }
            state.invalidation_count
        };
        // Open without the lock, so that a slow disk does not block other callers. If two callers
        // open the same file concurrently, one handle is cached and both work.
        let file = open()?;
        let mut state = self.lock();
        if state.invalidation_count == invalidations {
            state.insert(path, Arc::clone(&file), self.files_max);
        }
        Ok(file)
    }

    /// Caches a newly created file, so that the first read need not reopen it.
    pub fn put(&self, path: &Path, file: Arc<dyn DiskFile>) {
        self.lock().insert(path, file, self.files_max);
    }

    /// Evicts a file. Call this before removing or renaming it. Readers' handles stay usable.
    pub fn invalidate(&self, path: &Path) {
        let mut state = self.lock();
        state.invalidation_count += 1;
        state.remove_entry(path.as_os_str());
    }

    /// Evicts every file under a directory. Call this before removing or renaming the directory.
    pub fn invalidate_dir(&self, dir: &Path) {
        let mut state = self.lock();
        state.invalidation_count += 1;
        let paths: Vec<OsString> = state
            .open_files
            .keys()
            .filter(|path| Path::new(path).starts_with(dir))
            .cloned()
            .collect();
        for path in paths {
            state.remove_entry(&path);
        }
    }

    /// Returns the number of cached files.
    pub fn open_file_count(&self) -> usize {
        self.lock().open_files.len()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        // Poisoning is harmless: nothing can panic while the maps are inconsistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn touch(&mut self, path: &Path) -> Option<Arc<dyn DiskFile>> {
        let entry = self.open_files.get_mut(path.as_os_str())?;
        if entry.last_use == self.use_count {
            return Some(Arc::clone(&entry.file));
        }
        self.use_count += 1;
        let path = self
            .lru_order
            .remove(&entry.last_use)
            .expect("every open file is in the LRU order");
        entry.last_use = self.use_count;
        self.lru_order.insert(self.use_count, path);
        Some(Arc::clone(&entry.file))
    }

    fn insert(&mut self, path: &Path, file: Arc<dyn DiskFile>, files_max: usize) {
        let path = path.as_os_str();
        self.remove_entry(path);
        while self.open_files.len() >= files_max {
            let (_, oldest) = self
                .lru_order
                .pop_first()
                .expect("every open file is in the LRU order");
            self.open_files.remove(&oldest);
        }
        self.use_count += 1;
        self.lru_order.insert(self.use_count, path.to_owned());
        self.open_files.insert(
            path.to_owned(),
            Entry {
                file,
                last_use: self.use_count,
            },
        );
        assert_eq!(
            self.open_files.len(),
            self.lru_order.len(),
            "each open file is in the LRU order exactly once"
        );
    }

    fn remove_entry(&mut self, path: &OsStr) {
        if let Some(entry) = self.open_files.remove(path) {
            self.lru_order.remove(&entry.last_use);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::sim::{Fault, SimDisk, SimOp};
    use std::path::PathBuf;

    fn disk_with(count: u32) -> (SimDisk, Vec<PathBuf>) {
        let disk = SimDisk::new(1);
        let paths: Vec<PathBuf> = (0..count).map(|n| format!("d/{n}").into()).collect();
        paths
            .iter()
            .for_each(|path| disk.put(path, path.to_string_lossy().as_bytes()));
        (disk, paths)
    }

    fn read(file: &dyn DiskFile) -> String {
        let mut bytes = [0; 10];
        let count = file.read_at(&mut bytes, 0).unwrap();
        String::from_utf8_lossy(&bytes[..count]).into_owned()
    }

    #[test]
    fn the_file_used_least_recently_is_closed_first() {
        let (disk, paths) = disk_with(3);
        let cache = FileCache::new(2);
        for path in [0, 1, 0, 2] {
            cache.get(&disk, &paths[path]).unwrap();
        }
        assert_eq!(cache.open_file_count(), 2);
        let opens = |path: usize| {
            let before = disk.call_count();
            cache.get(&disk, &paths[path]).unwrap();
            disk.call_count() - before
        };
        assert_eq!([opens(0), opens(2), opens(1)], [0, 0, 1]);
    }

    #[test]
    fn a_reader_keeps_its_file_after_eviction() {
        let (disk, paths) = disk_with(3);
        let cache = FileCache::new(1);
        let file = cache.get(&disk, &paths[0]).unwrap();
        cache.get(&disk, &paths[1]).unwrap();
        cache.invalidate(&paths[1]);
        disk.remove_file(&paths[0]).unwrap();
        assert_eq!(read(&*file), "d/0");
        assert_eq!(cache.open_file_count(), 0);
    }

    #[test]
    fn an_invalidated_file_is_reopened() {
        let (disk, paths) = disk_with(2);
        let cache = FileCache::new(10);
        cache.get(&disk, &paths[0]).unwrap();
        disk.rename(&paths[1], &paths[0]).unwrap();
        assert_eq!(
            read(&*cache.get(&disk, &paths[0]).unwrap()),
            "d/0",
            "still the old one"
        );
        cache.invalidate(&paths[0]);
        assert_eq!(read(&*cache.get(&disk, &paths[0]).unwrap()), "d/1");
        cache.invalidate_dir(Path::new("d"));
        assert_eq!(cache.open_file_count(), 0);
    }

    #[test]
    fn a_file_replaced_while_being_opened_is_not_cached() {
        let (disk, paths) = disk_with(2);
        let cache = FileCache::new(10);
        let open = || {
            let old = disk.open(&paths[0], false);
            disk.rename(&paths[1], &paths[0]).unwrap();
            cache.invalidate(&paths[0]);
            old
        };
        let old = cache.get_or_open(&paths[0], open).unwrap();
        assert_eq!(read(&*old), "d/0");
        assert_eq!(read(&*cache.get(&disk, &paths[0]).unwrap()), "d/1");
    }

    #[test]
    fn an_absent_file_is_an_error_and_is_not_created() {
        let (disk, _) = disk_with(0);
        let cache = FileCache::new(10);
        let error = cache.get(&disk, Path::new("none")).err().expect("an error");
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
        disk.put(Path::new("some"), b"");
        disk.inject(Fault::once(SimOp::Open));
        assert!(cache.get(&disk, Path::new("some")).is_err());
        assert!(
            cache.get(&disk, Path::new("some")).is_ok(),
            "a failure is not remembered"
        );
    }

    #[test]
    fn a_file_put_by_the_caller_is_not_reopened() {
        let (disk, paths) = disk_with(1);
        let cache = FileCache::new(10);
        cache.put(&paths[0], disk.open(&paths[0], true).unwrap());
        let before = disk.call_count();
        assert_eq!(read(&*cache.get(&disk, &paths[0]).unwrap()), "d/0");
        assert_eq!(disk.call_count(), before + 1, "only the read");
    }
}
