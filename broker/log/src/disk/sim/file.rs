//! An open file of a simulated disk.

use super::content::Content;
use super::fault::{self, SimOp};
use super::nodes::NodeId;
use super::{SimDisk, State};
use crate::disk::DiskFile;
use std::borrow::Cow;
use std::io;
use std::path::PathBuf;

pub(super) struct SimFile {
    pub(super) disk: SimDisk,
    pub(super) file: NodeId,
    pub(super) path: PathBuf,
}

impl SimFile {
    /// Like [`SimDisk::call`], but does not check the path, because that was done when the file was
    /// opened.
    fn call<T>(
        &self,
        op: SimOp,
        operation: impl FnOnce(&mut State) -> io::Result<T>,
    ) -> io::Result<T> {
        self.disk
            .call_with_failure_effect(op, &self.path, operation, |_| {})
    }
}

impl Drop for SimFile {
    fn drop(&mut self) {
        self.disk.lock().tree.close(self.file);
    }
}

impl DiskFile for SimFile {
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        let read = |state: &mut State| Ok(state.tree.content(self.file).read(buf, position));
        self.call(SimOp::Read, read)
    }

    fn read_at_nowait(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.read_at(buf, position)
    }

    fn read_at_uncached(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        let read = |content: &mut Content| content.read_uncached(buf, position);
        self.call(SimOp::Read, |state| {
            Ok(state.tree.update_content(self.file, read))
        })
    }

    fn write_at(&self, slices: &[&[u8]], position: u64) -> io::Result<()> {
        let bytes = match slices {
            [slice] => Cow::Borrowed(*slice),
            _ => Cow::Owned(slices.concat()),
        };
        let write = |state: &mut State| state.write(self.file, &bytes, position);
        let write_some = |state: &mut State| {
            let count = state.rng.below(bytes.len() as u64 + 1) as usize;
            let write = |content: &mut Content| content.write(&bytes[..count], position);
            state.tree.update_content(self.file, write);
        };
        self.disk
            .call_with_failure_effect(SimOp::Write, &self.path, write, write_some)
    }

    fn sync(&self) -> io::Result<()> {
        let sync = |state: &mut State| {
            state.tree.update_content(self.file, Content::sync);
            Ok(())
        };
        let fail = |state: &mut State| {
            let fail = |content: &mut Content| content.fail_sync(&mut state.rng);
            state.tree.update_content(self.file, fail);
        };
        self.disk
            .call_with_failure_effect(SimOp::Sync, &self.path, sync, fail)
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.call(SimOp::Truncate, |state| {
            state
                .tree
                .update_content(self.file, |content| content.set_len(len));
            Ok(())
        })
    }

    fn len(&self) -> io::Result<u64> {
        self.call(SimOp::Stat, |state| Ok(state.tree.content(self.file).len()))
    }

    fn allocate(&self, len: u64) -> io::Result<()> {
        self.call(SimOp::Allocate, |state| {
            let free_pages = state.free_pages();
            let allocate = |content: &mut Content| content.allocate(len, free_pages);
            let fits = state.tree.update_content(self.file, allocate);
            if fits { Ok(()) } else { Err(fault::no_space()) }
        })
    }
}
