//! Removes deleted topic directories and quarantines unknown ones.
//!
//! A deleted topic's directory is first renamed to `topics/<uuid>.deleted`, which is fast and
//! durable, and then unlinked in bounded steps. After a crash, the deletion resumes at the next
//! startup. The same applies to a replica that was moved to other brokers, under the name
//! `topics/<uuid>.<partition>.deleted`. The caller can [postpone](Trash::keep) the unlinking of such a
//! directory. The directory of an unknown topic is moved to `quarantine/` and never deleted by the
//! broker: it may be the last copy of a user's data. Entries with foreign names are left alone.
//!
//! Files are unlinked only after this process has synced the rename, because an earlier process may
//! have been killed before its own sync. A power loss could otherwise undo the rename, and keep
//! only some of the unlinks.

mod removal;

use crate::disk::create_dir_all_synced;
use crate::files::{TOPICS_DIR, partition_dir};
use crate::layout::PathKind;
use crate::{Disk, LogEnv, LogError, PartitionKey};
use removal::{empty_dir, remove_emptied, remove_replica_dir};
use std::collections::{HashSet, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use uuid::Uuid;

const QUARANTINE_DIR: &str = "quarantine";
const DELETED_SUFFIX: &str = ".deleted";
/// Name of a replica's deleted directory inside an earlier one that is still kept.
pub(crate) const LATER_COPY: &str = "later";
/// Size of the reads with which a file is copied to another file system.
const COPY_CHUNK_BYTES: usize = 1 << 20;

/// The state, according to the metadata, of a topic that has a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopicDisposition {
    /// The topic exists.
    Keep,
    /// The topic is marked as deleted.
    Delete,
    /// The metadata does not know the topic.
    Unknown,
}

/// The result of one deletion step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrashStep {
    /// The topic whose deletion this step durably completed.
    pub finished_topic: Option<Uuid>,
    /// Whether there is work for another step.
    pub has_more: bool,
}

/// Deleted topics and replicas that still have files to unlink.
pub struct Trash {
    env: LogEnv,
    /// Topics whose directory has been renamed.
    topics: VecDeque<Uuid>,
    /// Replicas whose directory has been renamed. They are deleted before topics.
    replicas: VecDeque<PartitionKey>,
    /// Deleted replicas whose directory has been renamed, but must not be unlinked until `release`
    /// allows it.
    kept: Vec<PartitionKey>,
}

impl Trash {
    /// Scans the topic directories at startup: resumes deletions, deletes topics marked as deleted
    /// and quarantines unknown ones. Returns the newly quarantined names. Call this before
    /// opening any log.
    pub fn open(
        env: LogEnv,
        disposition: impl Fn(Uuid) -> TopicDisposition,
    ) -> Result<(Trash, Vec<String>), LogError> {
        let topics = Path::new(TOPICS_DIR);
        create_dir_all_synced(&*env.disk, topics).map_err(io_error("create", topics))?;
        let mut trash = Trash {
            env,
            topics: VecDeque::new(),
            replicas: VecDeque::new(),
            kept: Vec::new(),
        };
        let mut quarantined = Vec::new();
        let names = trash
            .env
            .disk
            .list(topics)
            .map_err(io_error("list", topics))?;
        for (name, is_dir) in names {
            match Entry::parse(&name) {
                None => {}
                // The file would be in the way of a directory of that name.
                Some(_) if !is_dir => quarantined.push(name),
                Some(Entry::DeletedTopic(topic)) => trash.queue_topic(topic)?,
                Some(Entry::DeletedReplica(key)) => trash.queue_replica(key)?,
                Some(Entry::Topic(topic)) => match disposition(topic) {
                    TopicDisposition::Keep => {}
                    TopicDisposition::Delete => trash.delete(topic)?,
                    TopicDisposition::Unknown => quarantined.push(name),
                },
            }
        }
        quarantined
            .iter()
            .try_for_each(|name| trash.quarantine(&topics.join(name), name).map(drop))?;
        Ok((trash, quarantined))
    }

    /// Durably renames a topic's directory for deletion by `step`. None of its logs may be open.
    /// Idempotent: a missing directory is not an error.
    pub fn delete(&mut self, topic: Uuid) -> Result<(), LogError> {
        let (dir, deleted) = (topic_dir(topic), deleted_dir(topic));
        self.env.files.invalidate_dir(&dir);
        let disk = &*self.env.disk;
        if disk.exists(&dir).map_err(io_error("stat", &dir))? {
            disk.rename(&dir, &deleted)
                .map_err(io_error("rename", &dir))?;
        }
        self.queue_topic(topic)
    }

    /// Makes the rename of a topic's directory durable, and then lets `step` unlink its files.
    fn queue_topic(&mut self, topic: Uuid) -> Result<(), LogError> {
        let topics = Path::new(TOPICS_DIR);
        let disk = &*self.env.disk;
        disk.sync_dir(topics).map_err(io_error("sync", topics))?;
        if !self.topics.contains(&topic) {
            self.topics.push_back(topic);
        }
        Ok(())
    }

    /// Durably renames a partition's directory for deletion by `step`. Its log must not be open.
    pub fn delete_replica(&mut self, key: PartitionKey) -> Result<(), LogError> {
        let (dir, deleted) = (partition_dir(key), deleted_replica_dir(key));
        self.forget_replica(key)?;
        let disk = &*self.env.disk;
        if !disk.exists(&dir).map_err(io_error("stat", &dir))? {
            return Ok(());
        }
        if self.replicas.contains(&key) {
            // An earlier deletion of this replica is still pending: finish it.
            remove_replica_dir(disk, &deleted, usize::MAX)?;
            self.replicas.retain(|it| *it != key);
        }
        if self.kept.contains(&key) {
            // An earlier deleted copy of this replica is still being kept, and may have more
            // records than this copy. Keep both, by moving this copy's directory into the earlier
            // one.
            let name = unused_name(disk, &deleted, LATER_COPY)?;
            disk.rename(&dir, &deleted.join(name))
                .map_err(io_error("rename", &dir))?;
            disk.sync_dir(&deleted)
                .map_err(io_error("sync", &deleted))?;
            self.kept.retain(|it| *it != key);
        } else {
            disk.rename(&dir, &deleted)
                .map_err(io_error("rename", &dir))?;
        }
        self.queue_replica(key)?;
        self.remove_topic_dir_if_empty(key.topic)
    }

    /// Makes the rename of a partition's directory durable, and then lets `step` unlink its files.
    fn queue_replica(&mut self, key: PartitionKey) -> Result<(), LogError> {
        let disk = &*self.env.disk;
        // Sync the directory that holds the new name first, so that a crash may leave both names,
        // but never neither.
        let topics = Path::new(TOPICS_DIR);
        disk.sync_dir(topics).map_err(io_error("sync", topics))?;
        // When a deletion resumes at startup, the topic's directory may no longer exist. The topic
        // may have been deleted since, or this may have been its last partition on this broker.
        let topic = topic_dir(key.topic);
        if disk.exists(&topic).map_err(io_error("stat", &topic))? {
            disk.sync_dir(&topic).map_err(io_error("sync", &topic))?;
        }
        self.replicas.push_back(key);
        Ok(())
    }

    /// Postpones the unlinking of the deleted replicas for which `is_needed` is true: `step` skips
    /// them. This choice is not stored on disk, so the caller must call this again after
    /// [`Trash::open`].
    pub fn keep(&mut self, is_needed: impl Fn(PartitionKey) -> bool) {
        let (kept, others): (Vec<_>, Vec<_>) =
            self.replicas.drain(..).partition(|it| is_needed(*it));
        self.kept.extend(kept);
        self.replicas = others.into();
    }

    /// Whether any replica waits for [`Trash::release`].
    pub fn has_kept(&self) -> bool {
        !self.kept.is_empty()
    }

    /// Ends the postponement that `keep` began, for each replica for which `is_needed` is now
    /// false. `step` then unlinks those replicas. Returns whether there were any.
    pub fn release(&mut self, is_needed: impl Fn(PartitionKey) -> bool) -> bool {
        let count = self.replicas.len();
        let released = self.kept.extract_if(.., |key| !is_needed(*key));
        self.replicas.extend(released);
        self.replicas.len() > count
    }

    /// Moves a partition's directory to quarantine, and returns its name there. Its log must not be
    /// open.
    pub fn quarantine_replica(&self, key: PartitionKey) -> Result<String, LogError> {
        self.forget_replica(key)?;
        let name = format!("{}-{}", key.topic, key.index);
        let name = self.quarantine(&partition_dir(key), &name)?;
        self.remove_topic_dir_if_empty(key.topic)?;
        Ok(name)
    }

    /// Removes a replica's journal data and its sync mark (the record of how far its log is synced)
    /// before its directory moves. Otherwise, after a crash, they could be applied to a future log
    /// of this partition.
    fn forget_replica(&self, key: PartitionKey) -> Result<(), LogError> {
        let env = &self.env;
        env.files.invalidate_dir(&partition_dir(key));
        let shard = env.marks.shard_of(key);
        env.journal.forget(key, shard)?;
        env.marks.remove(key)?;
        env.marks.sync(shard)
    }

    /// Removes an empty topic directory. If it stayed, it would be quarantined as unknown once the
    /// topic is deleted.
    fn remove_topic_dir_if_empty(&self, topic: Uuid) -> Result<(), LogError> {
        let disk = &*self.env.disk;
        let topics = Path::new(TOPICS_DIR);
        // Fails if other partitions remain, or if it is a link, which a later replica should use too.
        if disk.remove_dir(&topic_dir(topic)).is_ok() {
            disk.sync_dir(topics).map_err(io_error("sync", topics))?;
        }
        Ok(())
    }

    /// Returns the partitions that have a directory on this disk.
    pub fn stored_replicas(&self) -> Result<Vec<PartitionKey>, LogError> {
        let topics = Path::new(TOPICS_DIR);
        let list = |dir: &Path| self.env.disk.list(dir).map_err(io_error("list", dir));
        let mut stored = Vec::new();
        for (name, _) in list(topics)? {
            let Some(Entry::Topic(topic)) = Entry::parse(&name) else {
                continue;
            };
            for (name, _) in list(&topics.join(&name))? {
                let index = name.parse().ok();
                let index = index.filter(|index: &u32| index.to_string() == name);
                stored.extend(index.map(|index| PartitionKey { topic, index }));
            }
        }
        Ok(stored)
    }

    /// Queues deleted topics for which the metadata still awaits this broker's confirmation. `step`
    /// reports each as `finished_topic` even if it has no directory, because the broker may have
    /// crashed after deleting the files but before confirming.
    pub fn await_confirmation(&mut self, topics: impl Iterator<Item = Uuid>) {
        let queued: HashSet<Uuid> = self.topics.iter().copied().collect();
        self.topics
            .extend(topics.filter(|topic| !queued.contains(topic)));
    }

    /// Unlinks at most `files_max` (at least 1) files and directories of one topic, then its sync marks. Blocking.
    pub fn step(&mut self, files_max: usize) -> Result<TrashStep, LogError> {
        assert!(files_max > 0, "a step must unlink at least one file");
        if let Some(key) = self.replicas.front() {
            let dir = deleted_replica_dir(*key);
            if remove_replica_dir(&*self.env.disk, &dir, files_max)? {
                self.replicas.pop_front();
            }
            return Ok(TrashStep {
                finished_topic: None,
                has_more: !self.replicas.is_empty() || !self.topics.is_empty(),
            });
        }
        let Some(topic) = self.topics.front().copied() else {
            return Ok(TrashStep::default());
        };
        let dir = deleted_dir(topic);
        let disk = &*self.env.disk;
        let exists = disk.exists(&dir).map_err(io_error("stat", &dir))?;
        if exists && !empty_dir(disk, &dir, PathKind::Topic, files_max)? {
            return Ok(TrashStep {
                finished_topic: None,
                has_more: true,
            });
        }
        // Remove the sync marks before the directory. If the broker crashes in between, the
        // directory makes the next startup resume the deletion.
        self.env.marks.remove_topic(topic)?;
        if exists {
            remove_emptied(disk, &dir).map_err(io_error("remove", &dir))?;
        }
        let topics = Path::new(TOPICS_DIR);
        disk.sync_dir(topics).map_err(io_error("sync", topics))?;
        self.topics.pop_front();
        Ok(TrashStep {
            finished_topic: Some(topic),
            has_more: !self.topics.is_empty(),
        })
    }

    /// Moves an entry to quarantine, and returns its unique name there. A topic's sync marks (the
    /// records of how far its logs are synced) are kept, in case the topic is moved back.
    fn quarantine(&self, from: &Path, name: &str) -> Result<String, LogError> {
        let disk = &*self.env.disk;
        let quarantine = Path::new(QUARANTINE_DIR);
        create_dir_all_synced(disk, quarantine).map_err(io_error("create", quarantine))?;
        let unique = unused_name(disk, quarantine, name)?;
        disk.rename(from, &quarantine.join(&unique))
            .map_err(io_error("rename", from))?;
        // Sync the directory that holds the new name first, so that a crash may leave both names,
        // but never neither.
        for dir in [quarantine].into_iter().chain(from.parent()) {
            disk.sync_dir(dir).map_err(io_error("sync", dir))?;
        }
        Ok(unique)
    }
}

/// Keeps a partition's files in quarantine as hard links, so that they outlast their deletion from the
/// log. Files on another file system are copied. Does nothing if the partition has no directory. A
/// repeated call completes an interrupted one.
pub fn link_into_quarantine(
    disk: &dyn Disk,
    key: PartitionKey,
    suffix: &str,
) -> Result<(), LogError> {
    let from = partition_dir(key);
    let names = match disk.list(&from) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        names => names.map_err(io_error("list", &from))?,
    };
    let to = Path::new(QUARANTINE_DIR).join(format!("{}-{}.{suffix}", key.topic, key.index));
    create_dir_all_synced(disk, &to).map_err(io_error("create", &to))?;
    for (name, _) in names.iter().filter(|(_, is_dir)| !is_dir) {
        match disk.link(&from.join(name), &to.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            Err(error) if error.kind() == io::ErrorKind::CrossesDevices => {
                copy(disk, &from.join(name), &to.join(name)).map_err(io_error("copy to", &to))?;
            }
            linked => linked.map_err(io_error("link", &to))?,
        }
    }
    disk.sync_dir(&to).map_err(io_error("sync", &to))
}

/// Copies a file. The copy gets its name only when it is complete and synced.
fn copy(disk: &dyn Disk, from: &Path, to: &Path) -> io::Result<()> {
    let temporary = to.with_file_name("copy.tmp");
    let source = disk.open(from, false)?;
    let copy = disk.open(&temporary, true)?;
    copy.truncate(0)?;
    for position in (0..source.len()?).step_by(COPY_CHUNK_BYTES) {
        copy.write_at(&[&source.read_vec(COPY_CHUNK_BYTES, position)?], position)?;
    }
    copy.sync()?;
    disk.rename(&temporary, to)
}

/// Returns the names of all quarantined entries, for the health report.
pub fn quarantined(disk: &dyn Disk) -> Result<Vec<String>, LogError> {
    let dir = Path::new(QUARANTINE_DIR);
    match disk.list(dir) {
        Ok(entries) => Ok(entries.into_iter().map(|(name, _)| name).collect()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        Err(error) => Err(io_error("list", dir)(error)),
    }
}

/// A recognized name in the topics directory.
pub(crate) enum Entry {
    Topic(Uuid),
    DeletedTopic(Uuid),
    DeletedReplica(PartitionKey),
}

impl Entry {
    pub(crate) fn parse(name: &str) -> Option<Entry> {
        let deleted = name.strip_suffix(DELETED_SUFFIX);
        let (uuid, index) = match deleted.and_then(|deleted| deleted.split_once('.')) {
            Some((uuid, index)) => (uuid, Some(index.parse().ok()?)),
            None => (deleted.unwrap_or(name), None),
        };
        let topic = Uuid::try_parse(uuid).ok()?;
        let entry = match (deleted, index) {
            (None, _) => Entry::Topic(topic),
            (Some(_), None) => Entry::DeletedTopic(topic),
            (Some(_), Some(index)) => Entry::DeletedReplica(PartitionKey { topic, index }),
        };
        // Accept only the canonical spelling: any other would map to a different path.
        let dir = match entry {
            Entry::Topic(topic) => topic_dir(topic),
            Entry::DeletedTopic(topic) => deleted_dir(topic),
            Entry::DeletedReplica(key) => deleted_replica_dir(key),
        };
        (dir == Path::new(TOPICS_DIR).join(name)).then_some(entry)
    }
}

fn topic_dir(topic: Uuid) -> PathBuf {
    Path::new(TOPICS_DIR).join(topic.to_string())
}

fn deleted_dir(topic: Uuid) -> PathBuf {
    Path::new(TOPICS_DIR).join(format!("{topic}{DELETED_SUFFIX}"))
}

fn deleted_replica_dir(key: PartitionKey) -> PathBuf {
    let PartitionKey { topic, index } = key;
    Path::new(TOPICS_DIR).join(format!("{topic}.{index}{DELETED_SUFFIX}"))
}

/// Returns `name`, with a number appended if `dir` already has such an entry.
fn unused_name(disk: &dyn Disk, dir: &Path, name: &str) -> Result<String, LogError> {
    let mut unique = name.to_owned();
    let mut number = 1;
    while disk
        .exists(&dir.join(&unique))
        .map_err(io_error("stat", dir))?
    {
        number += 1;
        unique = format!("{name}.{number}");
    }
    Ok(unique)
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> LogError {
    move |source| LogError::Io {
        action,
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests;
