//! Linux's calls for the page cache and for preallocation.

use super::syscalls::Syscalls;
use crate::disk::WriteBack;
use bytes::Bytes;
use rustix::fs::{Advice, FallocateFlags, Mode, OFlags};
use rustix::io::{Errno, ReadWriteFlags, retry_on_intr};
use std::fs::File;
use std::io::{self, IoSliceMut};
use std::path::Path;

/// Alignment of the buffer, position and length of an `O_DIRECT` read: a multiple of the common
/// sector sizes.
const DIRECT_ALIGNMENT_BYTES: usize = 4096;

pub(super) struct Linux;

impl Syscalls for Linux {
    fn sync_data(&self, file: &File) -> io::Result<()> {
        Ok(rustix::fs::fdatasync(file)?)
    }

    fn write_back(&self, file: &File, stage: WriteBack) -> io::Result<()> {
        super::write_back::write_back(file, stage)
    }

    fn read_direct(&self, path: &Path, len: usize, position: u64) -> io::Result<Option<Bytes>> {
        match read_aligned(path, len, position) {
            // The file system does not support direct I/O, or needs a larger alignment.
            Err(Errno::INVAL) => Ok(None),
            read => Ok(Some(read?)),
        }
    }

    fn read_nowait(&self, file: &File, buf: &mut [u8], position: u64) -> io::Result<usize> {
        let mut done = 0;
        while let Some(rest) = buf.get_mut(done..).filter(|rest| !rest.is_empty()) {
            let mut slices = [IoSliceMut::new(rest)];
            let at = position + done as u64;
            let read = retry_on_intr(|| {
                rustix::io::preadv2(file, &mut slices, at, ReadWriteFlags::NOWAIT)
            });
            match read {
                Ok(0) => break,
                Ok(read) => done += read,
                // The data is not cached, or non-blocking reads are not supported.
                Err(Errno::AGAIN | Errno::OPNOTSUPP | Errno::NOSYS) => {
                    return Err(io::ErrorKind::WouldBlock.into());
                }
                Err(error) => return Err(error.into()),
            }
        }
        Ok(done)
    }

    fn evict(&self, file: &File) -> io::Result<()> {
        // Evict the whole file: the page cache keeps data written together in one folio, and does
        // not evict a folio that extends beyond the given range.
        Ok(rustix::fs::fadvise(file, 0, None, Advice::DontNeed)?)
    }

    fn allocate(&self, file: &File, len: u64) -> io::Result<()> {
        match retry_on_intr(|| rustix::fs::fallocate(file, FallocateFlags::empty(), 0, len)) {
            Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}

/// Reads with `O_DIRECT`. The kernel first writes back the dirty pages of the range.
fn read_aligned(path: &Path, len: usize, position: u64) -> rustix::io::Result<Bytes> {
    let flags = OFlags::RDONLY | OFlags::CLOEXEC | OFlags::DIRECT;
    let file = retry_on_intr(|| rustix::fs::open(path, flags, Mode::empty()))?;
    let lead = (position % DIRECT_ALIGNMENT_BYTES as u64) as usize;
    let aligned_len = (lead + len).next_multiple_of(DIRECT_ALIGNMENT_BYTES);
    let mut buffer = vec![0; aligned_len + DIRECT_ALIGNMENT_BYTES];
    let address = buffer.as_ptr().addr();
    let start = address.next_multiple_of(DIRECT_ALIGNMENT_BYTES) - address;
    let mut done = 0;
    while let Some(rest) = buffer.get_mut(start + done..start + aligned_len) {
        let at = position - lead as u64 + done as u64;
        let read = retry_on_intr(|| rustix::io::pread(&file, &mut *rest, at))?;
        done += read;
        // An unaligned count means the end of the file.
        if read == 0 || done == aligned_len || !done.is_multiple_of(DIRECT_ALIGNMENT_BYTES) {
            break;
        }
    }
    let end = done.clamp(lead, lead + len);
    Ok(Bytes::from(buffer).slice(start + lead..start + end))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::{Disk, DiskFile, OsDisk};

    const MIB: usize = 1 << 20;

    fn dir_on_a_device() -> tempfile::TempDir {
        const TMPFS_MAGIC: i64 = 0x0102_1994;
        // tmpfs has no backing device, and many systems mount it on /tmp.
        [std::env::temp_dir(), "/var/tmp".into()]
            .into_iter()
            .filter_map(|parent| tempfile::tempdir_in(parent).ok())
            .find(|dir| rustix::fs::statfs(dir.path()).unwrap().f_type as i64 != TMPFS_MAGIC)
            .expect("set TMPDIR to a directory on a disk, not on tmpfs")
    }

    /// A non-blocking read starts read-ahead, and succeeds if that completes at once. It never fails
    /// for a cached page, so one failure in many attempts proves that the page was not cached.
    fn assert_uncached_after(file: &dyn DiskFile, position: u64, mut action: impl FnMut()) {
        let would_block = (0..100).any(|_| {
            action();
            let read = file.read_at_nowait(&mut [0; 4096], position);
            read.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
        });
        assert!(would_block, "the page is cached");
    }

    #[test]
    fn direct_read_neither_evicts_nor_fills_the_page_cache() {
        let dir = dir_on_a_device();
        let disk = OsDisk::open(dir.path()).unwrap();
        let path = Path::new("f");
        let file = disk.open(path, true).unwrap();
        file.write_at(&[&vec![7; MIB]], 0).unwrap();
        file.sync().unwrap();
        let mut page = [0; 4096];
        assert_eq!(disk.read_direct(path, MIB, 0).unwrap(), vec![7; MIB]);
        assert_eq!(file.read_at_nowait(&mut page, 0).unwrap(), page.len());

        assert_uncached_after(&*file, 0, || {
            file.read_at_uncached(&mut [], 0).unwrap();
            assert_eq!(disk.read_direct(path, MIB, 0).unwrap().len(), MIB);
        });
    }

    #[test]
    fn uncached_read_of_part_of_a_large_write_evicts_all_of_it() {
        let dir = dir_on_a_device();
        let disk = OsDisk::open(dir.path()).unwrap();
        let file = disk.open(Path::new("f"), true).unwrap();
        file.write_at(&[&vec![7; 4 * MIB]], 0).unwrap();
        file.sync().unwrap();
        let mut part = vec![0; MIB / 4];
        assert_uncached_after(&*file, 3 * MIB as u64, || {
            let read = file.read_at_uncached(&mut part, MIB as u64).unwrap();
            assert_eq!((read, part[0]), (MIB / 4, 7));
        });
    }
}
