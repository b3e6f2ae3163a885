//! A deterministic simulated disk that loses unsynced data and fails on demand.
//!
//! It keeps two images: the page cache that processes see, and the device's contents.
//! [`SimDisk::crash`] derives from them the state after power loss: each unsynced page is kept,
//! lost or torn at any byte, and each unsynced directory change is kept or lost, regardless of
//! order.
#![expect(
    clippy::indexing_slicing,
    reason = "not for production: its own bugs should panic"
)]

mod content;
mod fault;
mod file;
mod image;
mod nodes;
mod rng;
#[cfg(test)]
mod tests;
mod tree;

pub use content::Survival;
pub use fault::{Fault, FaultId, SimOp};

use super::{Disk, DiskFile, DiskSpace, check_path};
use content::Content;
use fault::Faults;
use file::SimFile;
use image::PAGE_BYTES;
use nodes::NodeId;
use rng::Rng;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tree::Tree;

/// The default capacity of a simulated disk. It is in effect unlimited: the disk's pages are kept
/// in memory, which would run out first.
pub const DEFAULT_CAPACITY_BYTES: u64 = 1 << 40;

/// A simulated data directory. Clones share the same disk; `snapshot` and `crash` create
/// independent ones.
#[derive(Clone)]
pub struct SimDisk {
    state: Arc<Mutex<State>>,
}

struct State {
    tree: Tree,
    rng: Rng,
    capacity_bytes: u64,
    faults: Faults,
    call_count: u64,
    snapshots: Option<Vec<SimDisk>>,
}

impl SimDisk {
    /// An empty disk of 1 TiB.
    pub fn new(seed: u64) -> SimDisk {
        SimDisk::with_tree(Tree::new(), Rng::new(seed), DEFAULT_CAPACITY_BYTES)
    }

    fn with_tree(tree: Tree, rng: Rng, capacity_bytes: u64) -> SimDisk {
        let faults = Faults::default();
        let state = State {
            tree,
            rng,
            capacity_bytes,
            faults,
            call_count: 0,
            snapshots: None,
        };
        SimDisk {
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Returns the disk as power loss would leave it now. `self` is unchanged.
    pub fn crash(&self, survival: Survival) -> SimDisk {
        let state = self.lock();
        let mut rng = match survival {
            Survival::Seeded(seed) => Rng::new(seed),
            Survival::Nothing | Survival::Everything => state.rng.clone(),
        };
        let tree = state.tree.crashed(survival, &mut rng);
        SimDisk::with_tree(tree, rng, state.capacity_bytes)
    }

    /// Returns a copy-on-write copy of the synced and unsynced state, without the injected faults.
    pub fn snapshot(&self) -> SimDisk {
        self.lock().snapshot()
    }

    /// Starts recording a snapshot after every mutating call.
    pub fn record_snapshots(&self) {
        self.lock().snapshots = Some(Vec::new());
    }

    /// Returns the snapshots recorded since `record_snapshots` or the previous call.
    pub fn take_snapshots(&self) -> Vec<SimDisk> {
        self.lock()
            .snapshots
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }

    /// Like `take_snapshots`, but also stops recording snapshots.
    pub fn finish_snapshots(&self) -> Vec<SimDisk> {
        self.lock().snapshots.take().unwrap_or_default()
    }

    pub fn inject(&self, fault: Fault) -> FaultId {
        self.lock().faults.inject(fault)
    }

    /// Returns how often a fault has triggered. A test whose fault never triggered proves nothing.
    pub fn trigger_count(&self, fault: FaultId) -> u64 {
        self.lock().faults.trigger_count(fault)
    }

    /// Removes all injected faults.
    pub fn clear_faults(&self) {
        self.lock().faults = Faults::default();
    }

    /// Sets the size of the file system. A write that needs more space fails with ENOSPC.
    pub fn set_capacity(&self, bytes: u64) {
        self.lock().capacity_bytes = bytes;
    }

    /// Returns the number of calls so far, including failed ones.
    pub fn call_count(&self) -> u64 {
        self.lock().call_count
    }

    /// All files with their contents, sorted by path.
    pub fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        let state = self.lock();
        state
            .tree
            .files()
            .into_iter()
            .map(|(path, file)| (path, file.bytes()))
            .collect()
    }

    /// Returns the contents of a file, if it exists.
    pub fn read(&self, path: &Path) -> Option<Vec<u8>> {
        let state = self.lock();
        let file = state.tree.file(path).ok()?;
        Some(state.tree.content(file).bytes())
    }

    /// Flips a bit of a file, in the cache and on the device. Panics if the byte does not exist.
    pub fn corrupt(&self, path: &Path, byte: u64, bit: u8) {
        self.lock()
            .update_existing(path, |content| content.flip(byte, bit));
    }

    /// Truncates or extends a file, in the cache and on the device. Panics if the file does not
    /// exist.
    pub fn truncate(&self, path: &Path, len: u64) {
        self.lock()
            .update_existing(path, |content| content.truncate_durably(len));
    }

    /// Creates or replaces a file, and makes it and its directories durable.
    pub fn put(&self, path: &Path, bytes: &[u8]) {
        let mut state = self.lock();
        let parent = path.parent().expect("a file has a directory");
        state
            .tree
            .create_dir_all(parent)
            .expect("the directories can be made");
        let file = state.tree.open(path, true).expect("the file can be made");
        state.tree.close(file);
        state
            .tree
            .update_content(file, |content| *content = Content::durable(bytes));
        for dir in path.ancestors().skip(1) {
            state
                .tree
                .sync_dir(dir)
                .expect("the directory was just made");
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts a call, fails it if an injected fault matches, and records a snapshot of the result.
    fn call<T>(
        &self,
        op: SimOp,
        path: &Path,
        operation: impl FnOnce(&mut State) -> io::Result<T>,
    ) -> io::Result<T> {
        check_path(path)?;
        self.call_with_failure_effect(op, path, operation, |_| {})
    }

    /// Like `call`, for an operation that has side effects when it fails. The path is already checked.
    fn call_with_failure_effect<T>(
        &self,
        op: SimOp,
        path: &Path,
        operation: impl FnOnce(&mut State) -> io::Result<T>,
        on_failure: impl FnOnce(&mut State),
    ) -> io::Result<T> {
        let mut state = self.lock();
        state.call_count += 1;
        let result = match state.faults.check(op, path) {
            Ok(()) => operation(&mut state),
            Err(error) => {
                on_failure(&mut state);
                Err(error)
            }
        };
        state.record_snapshot(op);
        result
    }
}

impl State {
    fn snapshot(&self) -> SimDisk {
        let tree = self.tree.clone().without_handles();
        SimDisk::with_tree(tree, self.rng.clone(), self.capacity_bytes)
    }

    fn record_snapshot(&mut self, op: SimOp) {
        if matches!(op, SimOp::Read | SimOp::Stat) || self.snapshots.is_none() {
            return;
        }
        let snapshot = self.snapshot();
        self.snapshots
            .as_mut()
            .expect("snapshots are being recorded")
            .push(snapshot);
    }

    fn update_existing(&mut self, path: &Path, change: impl FnOnce(&mut Content)) {
        let file = self
            .tree
            .file(path)
            .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        self.tree.update_content(file, change);
    }

    fn free_pages(&self) -> u64 {
        (self.capacity_bytes / PAGE_BYTES as u64).saturating_sub(self.tree.used_pages())
    }

    fn write(&mut self, file: NodeId, bytes: &[u8], position: u64) -> io::Result<()> {
        let content = self.tree.content(file);
        let fitting = content.fitting_bytes(position, bytes.len(), self.free_pages());
        self.tree.update_content(file, |content| {
            content.write(&bytes[..fitting], position);
            if self.rng.below(4) == 0 {
                content.write_back_some(&mut self.rng);
            }
        });
        if fitting < bytes.len() {
            Err(fault::no_space())
        } else {
            Ok(())
        }
    }
}

impl Disk for SimDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        let file = self.call(SimOp::Open, path, |state| state.tree.open(path, create))?;
        Ok(Arc::new(SimFile {
            disk: self.clone(),
            file,
            path: path.to_owned(),
        }))
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.call(SimOp::Stat, path, |state| state.tree.exists(path))
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<(String, bool)>> {
        self.list_with_suffix(dir, "")
    }

    fn list_with_suffix(&self, dir: &Path, suffix: &str) -> io::Result<Vec<(String, bool)>> {
        self.call(SimOp::Stat, dir, |state| state.tree.list(dir, suffix))
    }

    fn create_dir_all(&self, dir: &Path) -> io::Result<()> {
        self.call(SimOp::CreateDir, dir, |state| {
            state.tree.create_dir_all(dir)
        })
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        check_path(to)?;
        self.call(SimOp::Rename, from, |state| state.tree.rename(from, to))
    }

    fn link(&self, from: &Path, to: &Path) -> io::Result<()> {
        check_path(from)?;
        self.call(SimOp::Link, to, |state| state.tree.link(from, to))
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.call(SimOp::Remove, path, |state| state.tree.remove_file(path))
    }

    fn remove_dir(&self, path: &Path) -> io::Result<()> {
        self.call(SimOp::Remove, path, |state| state.tree.remove_dir(path))
    }

    fn link_target(&self, _: &Path) -> Option<PathBuf> {
        None
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.call(SimOp::SyncDir, dir, |state| state.tree.sync_dir(dir))
    }

    fn space(&self) -> io::Result<DiskSpace> {
        let state = self.lock();
        let free_bytes = state.free_pages() * PAGE_BYTES as u64;
        Ok(DiskSpace {
            total_bytes: state.capacity_bytes,
            free_bytes,
        })
    }
}
