//! `sync_file_range`, which rustix lacks. Calling it through libc needs `unsafe`.
#![expect(unsafe_code, reason = "a foreign function")]

use crate::disk::WriteBack;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd as _;
use std::sync::atomic::{AtomicBool, Ordering};

/// Set once a sandbox or a file system has refused the call.
static IS_REFUSED: AtomicBool = AtomicBool::new(false);

/// Sends all dirty pages of a file to the device.
pub(super) fn write_back(file: &File, stage: WriteBack) -> io::Result<()> {
    if IS_REFUSED.load(Ordering::Relaxed) {
        return Ok(());
    }
    let flags = match stage {
        WriteBack::Start => libc::SYNC_FILE_RANGE_WRITE,
        WriteBack::Wait => libc::SYNC_FILE_RANGE_WAIT_BEFORE,
    };
    // SAFETY: the call takes no pointer, and `file` keeps the descriptor open.
    if unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, flags) } == 0 {
        return Ok(());
    }
    match stage {
        // The kernel keeps a failed write's error for the next call that waits. So the sync that
        // follows reports any real failure, and otherwise does all the work.
        WriteBack::Start => {
            let errno = io::Error::last_os_error().raw_os_error();
            if !matches!(errno, Some(libc::EIO | libc::ENOSPC | libc::ENOMEM)) {
                IS_REFUSED.store(true, Ordering::Relaxed);
            }
            Ok(())
        }
        // The kernel reports a failed write only once, so that sync would succeed.
        WriteBack::Wait => Err(io::Error::last_os_error()),
    }
}
