//! Creates a partition's directory from the tier's metadata: no records, but all the state needed
//! to append after them.

use crate::append_times::AppendTimeMarker;
use crate::config::PartitionKey;
use crate::disk::create_dir_all_synced;
use crate::env::LogEnv;
use crate::epochs::Epochs;
use crate::files::{self, APPEND_TIMES, EPOCHS, LOG, PRODUCERS, START};
use crate::log::Log;
use crate::producers::Producers;
use crate::start::StartOffsets;
use crate::{Disk, LogError, MarkState};
use headwater_record::{LeaderEpoch, Offset};
use std::io;
use std::path::{Path, PathBuf};

/// Extension of an incomplete directory. A later seeding replaces it.
pub(crate) const STAGING_EXTENSION: &str = "seed";

/// The initial state of a log whose records are all in the tier.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogSeed {
    /// First offset that may be read.
    pub log_start: Offset,
    /// Offset of the next record, and also the local start. All lower records are in the tier.
    pub end: Offset,
    /// Leader epochs with their start offsets. Both strictly increase.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Append time of the last record, in milliseconds since the Unix epoch. New records never get
    /// an earlier time.
    pub latest_append_ms: Option<i64>,
    /// The producer state at `end`, as in [`SegmentContext`](crate::SegmentContext). Without it, a
    /// retry of a batch from before the seeding is not detected as a duplicate.
    pub producers: Option<Vec<u8>>,
}

impl Log {
    /// Durably and atomically creates a partition's directory, which [`Log::open`] then opens as a
    /// log without local records. Fails with `AlreadyExists` if the partition has a directory.
    /// Blocking.
    pub fn seed(env: &LogEnv, key: PartitionKey, seed: &LogSeed) -> Result<(), LogError> {
        let dir = files::partition_dir(key);
        let contents = seed.files().map_err(|detail| LogError::Seed {
            path: dir.clone(),
            detail,
        })?;
        let disk = &*env.disk;
        if disk.exists(&dir).map_err(LogError::io("stat", &dir))? {
            let source = io::ErrorKind::AlreadyExists.into();
            return Err(LogError::io("seed", &dir)(source));
        }
        let staging = PathBuf::from(format!("{}.{STAGING_EXTENSION}", dir.display()));
        remove_staging_dir(disk, &staging)?;
        create_dir_all_synced(disk, &staging).map_err(LogError::io("create", &staging))?;
        for (name, bytes) in &contents {
            write_synced(disk, &staging.join(name), bytes)?;
        }
        sync_dir(disk, &staging)?;
        // A stale mark from a deleted directory must not apply to this one.
        if matches!(env.marks.get(key), MarkState::Valid { .. }) {
            env.marks.remove(key)?;
            env.marks.sync(env.marks.shard_of(key))?;
        }
        // Commit point.
        disk.rename(&staging, &dir)
            .map_err(LogError::io("rename", &staging))?;
        dir.parent()
            .map_or(Ok(()), |parent| sync_dir(disk, parent))?;
        // Write the sync mark last: a mark without its directory would look like data loss. If the
        // broker crashes before this write, recovery uses the local start as the mark.
        if seed.end > Offset::ZERO {
            env.marks.lower(key, seed.end)
        } else {
            Ok(())
        }
    }
}

impl LogSeed {
    /// Returns the names and contents of the files, or a description of the seed's inconsistency.
    fn files(&self) -> Result<Vec<(String, Vec<u8>)>, String> {
        let LogSeed { log_start, end, .. } = *self;
        if log_start > end {
            return Err(format!("log start {log_start} is above the log end {end}"));
        }
        let epochs = Epochs::from_entries(&self.epochs)
            .ok_or("leader epochs or their start offsets are not strictly increasing")?;
        if let Some((epoch, start)) = self.epochs.last().filter(|(_, start)| *start > end) {
            let LeaderEpoch(epoch) = epoch;
            return Err(format!(
                "leader epoch {epoch} starts at {start}, above the log end {end}"
            ));
        }
        let mut files = vec![
            (files::offset_name(end, LOG), Vec::new()),
            (EPOCHS.to_owned(), epochs.encode()),
            (START.to_owned(), StartOffsets::new(log_start, end).encode()),
        ];
        if let Some(bytes) = &self.producers {
            Producers::decode(bytes).ok_or("the producer snapshot is damaged")?;
            files.push((files::offset_name(end, PRODUCERS), bytes.clone()));
        }
        if let (Some(ms), Some(last)) = (self.latest_append_ms, end.get().checked_sub(1)) {
            let offset = Offset::new(last);
            let marker = AppendTimeMarker { offset, ms };
            files.push((APPEND_TIMES.to_owned(), marker.encode().to_vec()));
        }
        Ok(files)
    }
}

fn write_synced(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> Result<(), LogError> {
    let write = || {
        let file = disk.open(path, true)?;
        file.write_at(&[bytes], 0)?;
        file.sync()
    };
    write().map_err(LogError::io("write", path))
}

fn sync_dir(disk: &dyn Disk, dir: &Path) -> Result<(), LogError> {
    disk.sync_dir(dir).map_err(LogError::io("sync", dir))
}

/// Removes the leftovers of an interrupted seeding.
fn remove_staging_dir(disk: &dyn Disk, dir: &Path) -> Result<(), LogError> {
    let names = match disk.list(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        listed => listed.map_err(LogError::io("list", dir))?,
    };
    for (name, _) in names {
        files::remove(disk, &dir.join(name))?;
    }
    disk.remove_dir(dir).map_err(LogError::io("remove", dir))
}
