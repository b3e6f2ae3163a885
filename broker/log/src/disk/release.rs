//! Frees the blocks of unlinked files in small steps. A file system that frees and discards a whole
//! segment at once delays the syncs of all other files by tens of milliseconds.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this is a part of `OsDisk`, which the simulator replaces"
)]

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::sync::LazyLock;
use std::sync::mpsc::{self, SyncSender};
use std::thread;
use std::time::Duration;

const STEP_BYTES: u64 = 1024 * 1024;
const STEP_PAUSE: Duration = Duration::from_millis(2);
/// Further files are freed at once.
const QUEUED_FILES_MAX: usize = 8;

/// An unlinked file that is open for writing, and the directory that held it.
pub(super) struct Unlinked {
    pub(super) file: File,
    pub(super) dir: File,
}

static QUEUE: LazyLock<SyncSender<Unlinked>> = LazyLock::new(|| {
    let (sender, receiver) = mpsc::sync_channel::<Unlinked>(QUEUED_FILES_MAX);
    let thread = thread::Builder::new().name("release".to_owned());
    // After any failure, closing the file frees the rest.
    drop(thread.spawn(move || receiver.iter().for_each(|it| drop(it.shrink()))));
    sender
});

impl Unlinked {
    pub(super) fn release_in_background(self) {
        if self.file.metadata().is_ok_and(|it| it.len() > STEP_BYTES) {
            drop(QUEUE.try_send(self));
        }
    }

    fn shrink(&self) -> io::Result<()> {
        let metadata = self.file.metadata()?;
        // A backup may have a hard link.
        if metadata.nlink() > 0 {
            return Ok(());
        }
        // A crash must not bring the name back with truncated contents.
        self.dir.sync_all()?;
        for step in (0..metadata.len().div_ceil(STEP_BYTES)).rev() {
            self.file.set_len(step * STEP_BYTES)?;
            thread::sleep(STEP_PAUSE);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_truncated_only_if_it_has_no_other_link() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("backup");
        let unlinked = Unlinked {
            file: File::create(&path).unwrap(),
            dir: File::open(dir.path()).unwrap(),
        };
        let len = 2 * STEP_BYTES + 1;
        unlinked.file.set_len(len).unwrap();
        unlinked.shrink().unwrap();
        assert_eq!(unlinked.file.metadata().unwrap().len(), len);
        std::fs::remove_file(&path).unwrap();
        unlinked.shrink().unwrap();
        assert_eq!(unlinked.file.metadata().unwrap().len(), 0);
    }
}
