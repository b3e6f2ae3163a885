//! Removes deleted topic directories and quarantines unknown ones.
//!
//! A deleted topic's directory is first renamed to `topics/<uuid>.deleted`, which is fast and
//! durable, and then unlinked in bounded steps. After a crash, the deletion resumes at the next
//! startup. The same applies to a replica that was moved to other brokers, under the name
//! `topics/<uuid>.<partition>.deleted`. The caller can [postpone](Trash::keep) the unlinking of such a
//! directory. An unknown directory is moved to `quarantine/` and never deleted by the broker: it may
//! be the last copy of a user's data.
//!
//! Files are unlinked only after this process has synced the rename, because an earlier process may
//! have been killed before its own sync. A power loss could otherwise undo the rename, and keep
//! only some of the unlinks.

use crate::disk::create_dir_all_synced;
use crate::files::{TOPICS_DIR, partition_dir};
use crate::{Disk, LogEnv, LogError, PartitionKey};
use std::collections::{HashSet, VecDeque};
use std::io;
use std::path::{Path, PathBuf};
use uuid::Uuid;

const QUARANTINE_DIR: &str = "quarantine";
const DELETED_SUFFIX: &str = ".deleted";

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
    /// Replicas whose directory has been renamed, and stays until it is released.
    kept: Vec<PartitionKey>,
}

impl Trash {
    /// Scans the topic directories at startup: resumes deletions, deletes topics marked as deleted
    /// and quarantines unknown entries. Returns the newly quarantined names. Call this before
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
            match Entry::parse(&name).filter(|_| is_dir) {
                Some(Entry::DeletedTopic(topic)) => trash.queue_topic(topic)?,
                Some(Entry::DeletedReplica(key)) => trash.queue_replica(key)?,
                Some(Entry::Topic(topic)) => match disposition(topic) {
                    TopicDisposition::Keep => {}
                    TopicDisposition::Delete => trash.delete(topic)?,
                    TopicDisposition::Unknown => quarantined.push(name),
                },
                None => quarantined.push(name),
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
            remove_dir(disk, &deleted, &mut { usize::MAX })?;
            self.replicas.retain(|it| *it != key);
        }
        if self.kept.contains(&key) {
            // The kept log may have more records than this one, so both stay.
            let name = unused_name(disk, &deleted, "later")?;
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

    /// Makes `step` skip the deleted replicas that `is_needed` selects. This is not stored, so the
    /// caller repeats it after [`Trash::open`].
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

    /// Lets `step` unlink the kept replicas that `is_needed` no longer selects. Returns whether there
    /// were any.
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

    /// Removes the journal data and the sync mark before a replica's directory moves. Otherwise,
    /// after a crash, they could be applied to a future log of this partition.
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
        // Fails if other partitions remain.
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
            if remove_dir(&*self.env.disk, &dir, &mut { files_max })? {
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
        if exists && !empty_dir(disk, &dir, &mut { files_max })? {
            return Ok(TrashStep {
                finished_topic: None,
                has_more: true,
            });
        }
        // Remove the sync marks before the directory. If the broker crashes in between, the
        // directory makes the next startup resume the deletion.
        self.env.marks.remove_topic(topic)?;
        if exists {
            disk.remove_dir(&dir).map_err(io_error("remove", &dir))?;
        }
        let topics = Path::new(TOPICS_DIR);
        disk.sync_dir(topics).map_err(io_error("sync", topics))?;
        self.topics.pop_front();
        Ok(TrashStep {
            finished_topic: Some(topic),
            has_more: !self.topics.is_empty(),
        })
    }

    /// Moves an entry to quarantine, and returns its unique name there. A topic's sync marks stay, in
    /// case it is moved back.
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
/// log. Does nothing if the partition has no directory. A repeated call completes an interrupted one.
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
            linked => linked.map_err(io_error("link", &to))?,
        }
    }
    disk.sync_dir(&to).map_err(io_error("sync", &to))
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
enum Entry {
    Topic(Uuid),
    DeletedTopic(Uuid),
    DeletedReplica(PartitionKey),
}

impl Entry {
    fn parse(name: &str) -> Option<Entry> {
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

/// Recursively removes a directory, if it exists, and returns whether it is gone. Each removed
/// entry inside `dir` decrements `budget`, and the work stops when `budget` is 0.
fn remove_dir(disk: &dyn Disk, dir: &Path, budget: &mut usize) -> Result<bool, LogError> {
    if disk.exists(dir).map_err(io_error("stat", dir))? {
        if !empty_dir(disk, dir, budget)? {
            return Ok(false);
        }
        disk.remove_dir(dir).map_err(io_error("remove", dir))?;
    }
    Ok(true)
}

/// Removes a directory's contents, decrementing `budget` for each entry and stopping when it is 0.
/// Returns whether the directory is now empty.
fn empty_dir(disk: &dyn Disk, dir: &Path, budget: &mut usize) -> Result<bool, LogError> {
    for (name, is_dir) in disk.list(dir).map_err(io_error("list", dir))? {
        let path = dir.join(name);
        if is_dir && !empty_dir(disk, &path, budget)? {
            return Ok(false);
        }
        let Some(remaining) = budget.checked_sub(1) else {
            return Ok(false);
        };
        *budget = remaining;
        let removed = if is_dir {
            disk.remove_dir(&path)
        } else {
            disk.remove_file(&path)
        };
        removed.map_err(io_error("remove", &path))?;
    }
    Ok(true)
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> LogError {
    move |source| LogError::Io {
        action,
        path: path.to_owned(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::{Fault, SimDisk, SimOp, Survival};
    use crate::{FileCache, Journal, JournalLimits, MarkState, MarkStore, PartitionKey};
    use headwater_record::Offset;
    use std::sync::Arc;

    const KEPT: Uuid = Uuid::from_u128(1);
    const DELETED: Uuid = Uuid::from_u128(2);
    const UNKNOWN: Uuid = Uuid::from_u128(3);

    fn disposition_of(topic: Uuid) -> TopicDisposition {
        [
            TopicDisposition::Keep,
            TopicDisposition::Delete,
            TopicDisposition::Unknown,
        ][topic.as_u128() as usize - 1]
    }

    fn key(topic: Uuid, index: u32) -> PartitionKey {
        PartitionKey { topic, index }
    }

    fn env(disk: &SimDisk) -> LogEnv {
        let disk = Arc::new(disk.clone());
        let marks = Arc::new(MarkStore::open(disk.clone(), 2).unwrap());
        let (journal, _) = Journal::open(disk.clone(), &marks, 2, JournalLimits::SMALL, 1).unwrap();
        LogEnv {
            disk,
            marks,
            journal: Arc::new(journal),
            files: Arc::new(FileCache::new(10)),
        }
    }

    /// Three topics of two partitions with three files each, and their marks.
    fn setup() -> SimDisk {
        let disk = SimDisk::new(1);
        let marks = env(&disk).marks;
        for topic in [KEPT, DELETED, UNKNOWN] {
            for index in 0..2 {
                for file in ["a.log", "a.index", "epochs"] {
                    disk.put(
                        &topic_dir(topic).join(index.to_string()).join(file),
                        b"bytes",
                    );
                }
                marks.lower(key(topic, index), Offset::new(9)).unwrap();
            }
        }
        disk
    }

    fn files_below(disk: &SimDisk, dir: &Path) -> usize {
        disk.files()
            .iter()
            .filter(|(path, _)| path.starts_with(dir))
            .count()
    }

    fn finish(trash: &mut Trash, files_max: usize) -> (Vec<Uuid>, usize) {
        let (mut finished, mut steps) = (Vec::new(), 0);
        loop {
            let step = trash.step(files_max).unwrap();
            finished.extend(step.finished_topic);
            steps += 1;
            if !step.has_more {
                return (finished, steps);
            }
        }
    }

    /// Checks the invariants that must hold after a completed startup, regardless of when power was
    /// lost before it.
    fn check(disk: &SimDisk, context: &str) {
        let kept = files_below(disk, &topic_dir(KEPT));
        assert_eq!(kept, 6, "{context}: the kept topic is intact");
        assert!(!disk.exists(&topic_dir(DELETED)).unwrap(), "{context}");
        assert!(!disk.exists(&deleted_dir(DELETED)).unwrap(), "{context}");
        assert!(!disk.exists(&topic_dir(UNKNOWN)).unwrap(), "{context}");
        assert_eq!(
            quarantined(disk).unwrap(),
            [UNKNOWN.to_string()],
            "{context}"
        );
        assert_eq!(files_below(disk, Path::new(QUARANTINE_DIR)), 6, "{context}");
        let marks = env(disk).marks;
        let valid = MarkState::Valid {
            synced_end: Offset::new(9),
        };
        for index in 0..2 {
            assert_eq!(marks.get(key(KEPT, index)), valid, "{context}");
            assert_eq!(
                marks.get(key(UNKNOWN, index)),
                valid,
                "{context}: quarantine keeps marks"
            );
            assert_eq!(
                marks.get(key(DELETED, index)),
                MarkState::Absent,
                "{context}"
            );
        }
    }

    #[test]
    fn startup_removes_deleted_topics_and_quarantines_unknown_ones() {
        let disk = setup();
        let (mut trash, quarantined) = Trash::open(env(&disk), disposition_of).unwrap();
        assert_eq!(quarantined, [UNKNOWN.to_string()]);
        assert_eq!(files_below(&disk, &deleted_dir(DELETED)), 6);
        let (finished, _) = finish(&mut trash, 100);
        assert_eq!(finished, [DELETED]);
        assert_eq!(trash.step(1).unwrap(), TrashStep::default());
        check(&disk.crash(Survival::Nothing), "after all");
    }

    #[test]
    fn a_step_unlinks_at_most_files_max() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
        let mut remaining = 6;
        while trash.step(2).unwrap().has_more {
            let current = files_below(&disk, &deleted_dir(DELETED));
            assert!(current + 2 >= remaining);
            remaining = current;
        }
        let (mut trash, _) = Trash::open(env(&setup()), disposition_of).unwrap();
        // Six files and two partition directories.
        assert_eq!(finish(&mut trash, 1), (vec![DELETED], 8));
    }

    #[test]
    fn power_loss_at_any_moment_neither_stops_a_deletion_nor_loses_a_quarantined_topic() {
        let disk = setup();
        let disk = disk.crash(Survival::Everything);
        disk.record_snapshots();
        let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
        finish(&mut trash, 2);
        let images = disk.take_snapshots();
        assert!(images.len() > 30, "{} images", images.len());
        for (index, image) in images.iter().enumerate() {
            for seed in 0..20 {
                let crashed = image.crash(Survival::Seeded(seed));
                let (mut trash, _) = Trash::open(env(&crashed), disposition_of).unwrap();
                finish(&mut trash, 3);
                check(&crashed, &format!("image {index}, seed {seed}"));
            }
        }
    }

    #[test]
    fn a_confirmed_deletion_is_durable() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        trash.delete(DELETED).unwrap();
        trash.delete(DELETED).unwrap();
        for seed in 0..50 {
            let crashed = disk.crash(Survival::Seeded(seed));
            assert!(
                !crashed.exists(&topic_dir(DELETED)).unwrap(),
                "seed {seed}: the rename is durable"
            );
        }
        assert_eq!(finish(&mut trash, 100).0, [DELETED]);
        for seed in 0..50 {
            let crashed = disk.crash(Survival::Seeded(seed));
            assert!(
                !crashed.exists(&deleted_dir(DELETED)).unwrap(),
                "seed {seed}: the removal is durable"
            );
        }
        trash.delete(DELETED).unwrap();
        assert_eq!(
            finish(&mut trash, 100).0,
            [DELETED],
            "a topic without a directory is confirmed too"
        );
    }

    #[test]
    fn a_removed_replica_and_its_mark_are_deleted_despite_power_loss() {
        let disk = setup().crash(Survival::Everything);
        disk.record_snapshots();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        trash.delete_replica(key(KEPT, 1)).unwrap();
        let renamed = disk.take_snapshots().len();
        assert!(finish(&mut trash, 1).0.is_empty());
        for (index, image) in disk.take_snapshots().iter().enumerate() {
            for seed in 0..20 {
                let crashed = image.crash(Survival::Seeded(seed));
                let env = env(&crashed);
                let (mut trash, quarantined) =
                    Trash::open(env.clone(), |_| TopicDisposition::Keep).unwrap();
                finish(&mut trash, 3);
                let context = format!("image {renamed} + {index}, seed {seed}");
                assert!(quarantined.is_empty(), "{context}");
                let files = crashed.files();
                let of_topic = files
                    .iter()
                    .filter(|(path, _)| path.to_string_lossy().contains(&KEPT.to_string()));
                assert_eq!(
                    of_topic.count(),
                    3,
                    "{context}: the other partition is intact"
                );
                assert_eq!(env.marks.get(key(KEPT, 1)), MarkState::Absent, "{context}");
            }
        }
    }

    /// Checks that no power loss brings `dir` back with only some of its `file_count` files.
    fn check_whole_or_absent(disk: &SimDisk, dir: &Path, file_count: usize) {
        for seed in 0..20 {
            let crashed = disk.crash(Survival::Seeded(seed));
            if crashed.exists(dir).unwrap() {
                assert_eq!(files_below(&crashed, dir), file_count, "seed {seed}");
            }
        }
    }

    /// Kills the process after each disk call that `delete` makes, and resumes the deletion in a
    /// new process.
    fn resume_after_each_kill(delete: fn(&mut Trash), dir: &Path, file_count: usize) {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        disk.record_snapshots();
        delete(&mut trash);
        for killed in disk.finish_snapshots() {
            let (mut trash, _) = Trash::open(env(&killed), |_| TopicDisposition::Keep).unwrap();
            while trash.step(1).unwrap().has_more {
                check_whole_or_absent(&killed, dir, file_count);
            }
        }
    }

    #[test]
    fn a_kill_and_a_power_loss_bring_back_no_partly_deleted_replica() {
        let delete = |trash: &mut Trash| trash.delete_replica(key(KEPT, 1)).unwrap();
        resume_after_each_kill(delete, &partition_dir(key(KEPT, 1)), 3);
    }

    #[test]
    fn a_kill_and_a_power_loss_bring_back_no_partly_deleted_topic() {
        let delete = |trash: &mut Trash| trash.delete(DELETED).unwrap();
        resume_after_each_kill(delete, &topic_dir(DELETED), 6);
    }

    #[test]
    fn a_failed_sync_and_a_power_loss_bring_back_no_partly_deleted_replica() {
        let disk = setup();
        let dir = partition_dir(key(KEPT, 1));
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        // The first deletion is still queued when the second one fails.
        trash.delete_replica(key(KEPT, 1)).unwrap();
        for file in ["b.log", "epochs"] {
            disk.put(&dir.join(file), b"again");
        }
        disk.inject(Fault::once(SimOp::SyncDir).on_path(TOPICS_DIR));
        trash.delete_replica(key(KEPT, 1)).unwrap_err();
        finish(&mut trash, 1);
        check_whole_or_absent(&disk, &dir, 2);
    }

    #[test]
    fn the_stored_replicas_are_those_with_a_directory_in_use() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        trash.delete_replica(key(KEPT, 0)).unwrap();
        let mut stored = trash.stored_replicas().unwrap();
        stored.retain(|key| key.topic == KEPT);
        assert_eq!(stored, [key(KEPT, 1)]);
    }

    #[test]
    fn a_replica_can_be_deleted_again_before_its_files_are_gone() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        trash.delete_replica(key(KEPT, 1)).unwrap();
        disk.put(&topic_dir(KEPT).join("1/b.log"), b"again");
        trash.delete_replica(key(KEPT, 1)).unwrap();
        trash.delete_replica(key(KEPT, 0)).unwrap();
        finish(&mut trash, 2);
        let remaining: Vec<String> = disk
            .list(Path::new(TOPICS_DIR))
            .unwrap()
            .into_iter()
            .map(|(name, _)| name)
            .collect();
        assert_eq!(remaining, [DELETED.to_string(), UNKNOWN.to_string()]);
    }

    #[test]
    fn a_kept_replica_outlasts_a_later_deletion_until_it_is_released() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        let is_needed = |it| it == key(KEPT, 1);
        let count = |index| files_below(&disk, &deleted_replica_dir(key(KEPT, index)));
        trash.delete_replica(key(KEPT, 0)).unwrap();
        for expected in 3..6 {
            trash.delete_replica(key(KEPT, 1)).unwrap();
            trash.keep(is_needed);
            assert!(!trash.release(is_needed));
            finish(&mut trash, 2);
            assert_eq!([count(0), count(1)], [0, expected]);
            disk.put(&topic_dir(KEPT).join("1/a.log"), b"again");
        }
        assert!(trash.release(|_| false));
        finish(&mut trash, 2);
        assert!(!disk.exists(&deleted_replica_dir(key(KEPT, 1))).unwrap());
    }

    #[test]
    fn a_deletion_whose_confirmation_was_lost_is_confirmed_after_the_next_start() {
        let disk = setup();
        let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
        assert_eq!(finish(&mut trash, 100).0, [DELETED]);
        let disk = disk.crash(Survival::Everything);
        let (mut trash, _) = Trash::open(env(&disk), disposition_of).unwrap();
        trash.await_confirmation([DELETED].into_iter());
        assert_eq!(finish(&mut trash, 100).0, [DELETED]);
        check(&disk, "confirmed again");
    }

    #[test]
    fn an_open_file_of_a_deleted_topic_stays_readable() {
        let disk = setup();
        let env = env(&disk);
        let path = topic_dir(DELETED).join("0/a.log");
        let file = env.files.get(&*env.disk, &path).unwrap();
        let (mut trash, _) = Trash::open(env.clone(), disposition_of).unwrap();
        finish(&mut trash, 100);
        let mut bytes = [0; 5];
        file.read_at(&mut bytes, 0).unwrap();
        assert_eq!(&bytes, b"bytes");
        assert_eq!(env.files.open_file_count(), 0);
    }

    #[test]
    fn other_entries_are_quarantined_under_a_unique_name() {
        let disk = setup();
        let upper = format!("{:X}", Uuid::from_u128(0xabc).hyphenated());
        for name in ["note", upper.as_str(), "x.deleted"] {
            disk.put(&Path::new(TOPICS_DIR).join(name), b"?");
        }
        disk.put(&Path::new(QUARANTINE_DIR).join("note"), b"an earlier one");
        let (_, moved) = Trash::open(env(&disk), |_| TopicDisposition::Keep).unwrap();
        assert_eq!(moved, [upper.as_str(), "note", "x.deleted"]);
        let disk = disk.crash(Survival::Nothing);
        assert_eq!(
            disk.list(Path::new(TOPICS_DIR)).unwrap().len(),
            3,
            "the move is durable"
        );
        let quarantined = quarantined(&disk).unwrap();
        assert_eq!(quarantined, [upper.as_str(), "note", "note.2", "x.deleted"]);
        assert_eq!(
            disk.read(Path::new("quarantine/note")).unwrap(),
            b"an earlier one"
        );
    }
}
