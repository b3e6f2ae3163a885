//! Writes the files that commands create.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// The users who may read a file.
#[derive(Clone, Copy)]
pub(crate) enum Access {
    Owner = 0o600,
    Everyone = 0o644,
}

/// Replaces a file, so that a reader sees either all of the old text or all of the new one.
pub(crate) fn write_atomically(path: &Path, text: &str, access: Access) -> io::Result<()> {
    let temporary = path.with_added_extension("new");
    // Remove any file left by an earlier attempt, because the mode is set only when a file is
    // created.
    drop(fs::remove_file(&temporary));
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(access as u32)
        .open(&temporary)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&temporary, path)
}
