//! The `scrub` file records how far the background check for damaged records has come, so that it
//! continues there after a restart (`docs/internals/format/data-directory.md`).

use std::io;
use std::path::Path;

use bytes::{Buf as _, BufMut as _};
use headwater_log::{Disk, LogView, PartitionKey, VerifyCursor, frame, unframe};
use headwater_record::Offset;
use uuid::Uuid;

const FILE: &str = "scrub";
const TEMPORARY_FILE: &str = "scrub.tmp";
const MAGIC: [u8; 4] = *b"HWSC";
/// More than the largest valid file.
const READ_BYTES: usize = 128;
/// Encodes an absent time.
const NEVER: i64 = i64::MIN;

/// The state of the scrub that survives a restart.
#[derive(Debug, Default)]
pub(super) struct Progress {
    /// Start of the current or last pass.
    pub(super) started_wall_ms: Option<i64>,
    pub(super) completed_wall_ms: Option<i64>,
    /// `None` between passes.
    pub(super) replica: Option<ReplicaProgress>,
}

/// The replica that is being verified.
#[derive(Debug)]
pub(super) struct ReplicaProgress {
    pub(super) key: PartitionKey,
    pub(super) cursor: VerifyCursor,
    /// The log end offset when the pass reached this replica.
    pub(super) end: Offset,
}

impl ReplicaProgress {
    pub(super) fn has_records_left(&self, view: &LogView) -> bool {
        self.cursor.offset().max(view.local_start()) < self.end.min(view.end())
    }
}

impl Progress {
    /// Returns `None` if the file is absent, unreadable or damaged.
    pub(super) fn load(disk: &dyn Disk) -> Option<Progress> {
        let file = disk.open(Path::new(FILE), false).ok()?;
        let bytes = file.read_vec(READ_BYTES, 0).ok()?;
        Progress::decode(unframe(MAGIC, &bytes).ok()?)
    }

    /// The directory is not synced: after a power cut, the previous file is good enough.
    pub(super) fn save(&self, disk: &dyn Disk) -> io::Result<()> {
        let file = disk.open(Path::new(TEMPORARY_FILE), true)?;
        file.truncate(0)?;
        file.write_at(&[&frame(MAGIC, &self.encode())], 0)?;
        file.sync()?;
        disk.rename(Path::new(TEMPORARY_FILE), Path::new(FILE))
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        bytes.put_i64_le(self.started_wall_ms.unwrap_or(NEVER));
        bytes.put_i64_le(self.completed_wall_ms.unwrap_or(NEVER));
        if let Some(ReplicaProgress { key, cursor, end }) = &self.replica {
            bytes.put_slice(key.topic.as_bytes());
            bytes.put_u32_le(key.index);
            bytes.put_u64_le(cursor.offset().get());
            bytes.put_u64_le(cursor.position());
            bytes.put_u64_le(end.get());
        }
        bytes
    }

    fn decode(mut bytes: &[u8]) -> Option<Progress> {
        let time = |wall_ms| (wall_ms != NEVER).then_some(wall_ms);
        let offset = |bytes: &mut &[u8]| Offset::from_i64(bytes.try_get_i64_le().ok()?);
        let mut progress = Progress {
            started_wall_ms: time(bytes.try_get_i64_le().ok()?),
            completed_wall_ms: time(bytes.try_get_i64_le().ok()?),
            replica: None,
        };
        if !bytes.is_empty() {
            progress.replica = Some(ReplicaProgress {
                key: PartitionKey {
                    topic: Uuid::from_u128(bytes.try_get_u128().ok()?),
                    index: bytes.try_get_u32_le().ok()?,
                },
                cursor: VerifyCursor::resume(offset(&mut bytes)?, bytes.try_get_u64_le().ok()?),
                end: offset(&mut bytes)?,
            });
        }
        Some(progress)
    }
}
