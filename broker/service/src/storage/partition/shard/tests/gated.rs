//! A disk whose operations can be blocked.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, RwLock};

use headwater_log::{Disk, DiskFile, DiskSpace};

/// A disk whose directory syncs block while a gate is closed.
pub(super) struct GatedDisk {
    pub(super) disk: Arc<dyn Disk>,
    pub(super) gate: Arc<Gate>,
}

#[derive(Default)]
pub(super) struct Gate {
    pub(super) dir_syncs: RwLock<()>,
    /// Writes of sync marks block while this lock is held for writing.
    pub(super) marks: RwLock<()>,
    /// Set when a directory sync arrives at the gate.
    pub(super) reached: AtomicBool,
}

impl Disk for GatedDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        let file = self.disk.open(path, create)?;
        Ok(if path.starts_with("marks") {
            Arc::new(GatedMarksFile(file, self.gate.clone()))
        } else {
            file
        })
    }
    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.disk.exists(path)
    }
    fn list(&self, dir: &Path) -> io::Result<Vec<(String, bool)>> {
        self.disk.list(dir)
    }
    fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.disk.create_dir_all(dir)
    }
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.disk.rename(from, to)
    }
    fn link(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.disk.link(from, to)
    }
    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.disk.remove_file(path)
    }
    fn remove_dir(&self, path: &Path) -> io::Result<()> {
        self.disk.remove_dir(path)
    }
    fn link_target(&self, path: &Path) -> Option<PathBuf> {
        self.disk.link_target(path)
    }
    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.gate.reached.store(true, Ordering::SeqCst);
        let _open = self.gate.dir_syncs.read().unwrap();
        self.disk.sync_dir(dir)
    }
    fn space(&self) -> io::Result<DiskSpace> {
        self.disk.space()
    }
}

/// A file of sync marks.
struct GatedMarksFile(Arc<dyn DiskFile>, Arc<Gate>);

impl DiskFile for GatedMarksFile {
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.0.read_at(buf, position)
    }
    fn read_at_nowait(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.0.read_at_nowait(buf, position)
    }
    fn read_at_uncached(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.0.read_at_uncached(buf, position)
    }
    fn write_at(&self, slices: &[&[u8]], position: u64) -> io::Result<()> {
        let _open = self.1.marks.read().unwrap();
        self.0.write_at(slices, position)
    }
    fn sync(&self) -> io::Result<()> {
        self.0.sync()
    }
    fn truncate(&self, len: u64) -> io::Result<()> {
        self.0.truncate(len)
    }
    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }
    fn allocate(&self, len: u64) -> io::Result<()> {
        self.0.allocate(len)
    }
}
