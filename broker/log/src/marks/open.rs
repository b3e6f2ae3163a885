//! Opens the mark files: reads them all, keeps each partition's newest mark and moves it to its
//! shard's file. Also clears unreadable slots once all logs are open.

use super::shard::{PAGE_PAIR_BYTES, PAIRS_PER_PAGE, Shard, slot_position};
use super::slot::{Mark, SLOT_BYTES, Slot};
use super::{LOST_FILE, MARKS_DIR, MarkDamage, MarkStore, shard_error, shard_of, shard_path};
use crate::disk::create_dir_all_synced;
use crate::files::TOPICS_DIR;
use crate::{Disk, DiskFile, LogError, PartitionKey};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};

/// A mark and the location of its slot.
#[derive(Clone, Copy)]
struct StoredMark {
    mark: Mark,
    pair: u64,
    side: u8,
}

/// The decoded contents of a mark file.
struct MarkFile {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    pair_count: u64,
    is_truncated: bool,
    /// The newer mark of each pair that has one.
    marks: Vec<StoredMark>,
    free_pairs: Vec<u64>,
    unreadable_pairs: Vec<u64>,
}

impl MarkStore {
    /// Reads all mark files, bypassing the page cache, and moves marks to their shard's file if the
    /// number of shards has changed. `shards` must be at least 1.
    pub fn open(disk: Arc<dyn Disk>, shards: usize) -> Result<MarkStore, LogError> {
        assert!(shards > 0, "there is at least one shard");
        let (mut in_use, mut retired) = (Vec::new(), Vec::new());
        // The marks directory is made durable before the first topic is created, so if topics exist
        // without it, it was lost. Record the loss in a marker file before recreating the
        // directory, or a later startup could not detect it.
        let is_missing = exists(&*disk, LOST_FILE)?
            || (!exists(&*disk, MARKS_DIR)? && exists(&*disk, TOPICS_DIR)?);
        if is_missing {
            set_lost_marker(&*disk, true)?;
        }
        create_files(&*disk, shards).map_err(LogError::io("open", Path::new(MARKS_DIR)))?;
        for shard in 0..shards {
            in_use.push(read(&*disk, shard_path(shard))?);
        }
        for (name, is_dir) in list(&*disk)? {
            if let Some(shard) = shard_number(&name).filter(|shard| !is_dir && *shard >= shards) {
                retired.push(read(&*disk, shard_path(shard))?);
            }
        }

        let newest = newest_mark_per_partition(in_use.iter().chain(&retired));
        let store = build(disk, &in_use, &retired, &newest)?;
        store.lock_damage().is_missing = is_missing;
        migrate_marks(&store, &in_use, &newest)?;
        drop_stale(&store, &in_use, &retired, &newest)?;
        Ok(store)
    }

    /// Clears the slots that were unreadable at open. Afterwards a partition without a mark is
    /// `Absent` again. Call this once all partitions are open and the lost marks have been
    /// rewritten. Blocking.
    pub fn clear_unreadable(&self) -> Result<(), LogError> {
        // Sync the rewritten marks before clearing the damage. Otherwise a crash could leave a
        // partition with neither a mark nor any sign that its mark was lost.
        (0..self.shards.len()).try_for_each(|shard| self.sync(shard))?;
        let mut unreadable = self.lock_damage();
        for (shard, pair) in unreadable.unreadable_pairs.drain(..) {
            self.lock(shard)
                .clear(pair)
                .map_err(shard_error("write", shard))?;
        }
        for shard in unreadable.truncated_shards.drain(..) {
            self.lock(shard)
                .set_len()
                .map_err(shard_error("extend", shard))?;
        }
        remove_files(&*self.disk, &unreadable.retired_files)?;
        if unreadable.is_missing {
            set_lost_marker(&*self.disk, false)?;
        }
        *unreadable = MarkDamage::default();
        drop(unreadable);
        (0..self.shards.len()).try_for_each(|shard| self.sync_file(shard))
    }
}

fn exists(disk: &dyn Disk, name: &str) -> Result<bool, LogError> {
    let path = Path::new(name);
    disk.exists(path).map_err(LogError::io("stat", path))
}

/// Durably creates or removes the marker file which records that all marks are lost.
fn set_lost_marker(disk: &dyn Disk, is_lost: bool) -> Result<(), LogError> {
    let (path, root) = (Path::new(LOST_FILE), Path::new(""));
    let result = if is_lost {
        disk.open(path, true).map(drop)
    } else {
        disk.remove_file(path)
    };
    result.map_err(LogError::io("write", path))?;
    disk.sync_dir(root).map_err(LogError::io("sync", root))
}

/// Durably creates the directory and every shard's file.
fn create_files(disk: &dyn Disk, shards: usize) -> io::Result<()> {
    let dir = Path::new(MARKS_DIR);
    create_dir_all_synced(disk, dir)?;
    (0..shards).try_for_each(|shard| disk.open(&shard_path(shard), true).map(drop))?;
    disk.sync_dir(dir)
}

fn list(disk: &dyn Disk) -> Result<Vec<(String, bool)>, LogError> {
    disk.list(Path::new(MARKS_DIR))
        .map_err(LogError::io("list", Path::new(MARKS_DIR)))
}

/// Parses the number of a canonical `shard-<n>` name.
fn shard_number(name: &str) -> Option<usize> {
    let number = name.strip_prefix("shard-")?.parse().ok()?;
    (shard_path(number).file_name()? == name).then_some(number)
}

fn read(disk: &dyn Disk, path: PathBuf) -> Result<MarkFile, LogError> {
    let file = disk
        .open(&path, false)
        .map_err(LogError::io("open", &path))?;
    // The marks read below are treated as durable, so sync any that a killed broker left in the
    // page cache.
    file.sync().map_err(LogError::io("sync", &path))?;
    let len = file.len().map_err(LogError::io("read", &path))?;
    let pages = len.div_ceil(PAGE_PAIR_BYTES);
    let mut mark_file = MarkFile {
        path,
        file,
        pair_count: pages * PAIRS_PER_PAGE,
        is_truncated: len % PAGE_PAIR_BYTES != 0,
        marks: Vec::new(),
        free_pairs: Vec::new(),
        unreadable_pairs: Vec::new(),
    };
    // Bytes past the end of a truncated file read as zero.
    let mut page = vec![0; PAGE_PAIR_BYTES as usize];
    for number in 0..pages {
        page.fill(0);
        mark_file
            .file
            .read_at_uncached(&mut page, number * PAGE_PAIR_BYTES)
            .map_err(LogError::io("read", &mark_file.path))?;
        for index in 0..PAIRS_PER_PAGE {
            mark_file.decode_pair(
                number * PAIRS_PER_PAGE + index,
                number * PAGE_PAIR_BYTES,
                &page,
            )?;
        }
    }
    Ok(mark_file)
}

impl MarkFile {
    /// Decodes and classifies one pair. `page` holds the file's bytes from `page_position` on.
    fn decode_pair(&mut self, pair: u64, page_position: u64, page: &[u8]) -> Result<(), LogError> {
        let mut newest: Option<StoredMark> = None;
        let mut is_unreadable = false;
        for side in [0, 1] {
            let position = slot_position(pair, side);
            let bytes = page
                .get((position - page_position) as usize..)
                .and_then(|bytes| bytes.first_chunk::<SLOT_BYTES>())
                .expect("a page pair holds both slots of its pairs");
            match Slot::decode(bytes) {
                Slot::Empty => {}
                Slot::Unreadable => is_unreadable = true,
                Slot::Mark(mark) => {
                    if newest.is_none_or(|other| other.mark.generation < mark.generation) {
                        newest = Some(StoredMark { mark, pair, side });
                    }
                }
                Slot::UnknownVersion(version) => {
                    let detail = format!(
                        "the slot at byte {position} has version {version}, which was written \
                         by a newer release"
                    );
                    return Err(LogError::Damaged {
                        path: self.path.clone(),
                        detail,
                    });
                }
            }
        }
        match newest {
            Some(stored) => self.marks.push(stored),
            None if is_unreadable => self.unreadable_pairs.push(pair),
            None => self.free_pairs.push(pair),
        }
        Ok(())
    }

    fn stale_marks<'a>(
        &'a self,
        newest: &'a BTreeMap<PartitionKey, Mark>,
        belongs_in_file: impl Fn(PartitionKey) -> bool + 'a,
    ) -> impl Iterator<Item = &'a StoredMark> {
        self.marks.iter().filter(move |stored| {
            newest[&stored.mark.key] != stored.mark || !belongs_in_file(stored.mark.key)
        })
    }
}

fn newest_mark_per_partition<'a>(
    files: impl Iterator<Item = &'a MarkFile>,
) -> BTreeMap<PartitionKey, Mark> {
    let mut newest: BTreeMap<PartitionKey, Mark> = BTreeMap::new();
    for stored in files.flat_map(|file| &file.marks) {
        let mark = newest.entry(stored.mark.key).or_insert(stored.mark);
        if mark.generation < stored.mark.generation {
            *mark = stored.mark;
        }
    }
    newest
}

fn build(
    disk: Arc<dyn Disk>,
    in_use: &[MarkFile],
    retired: &[MarkFile],
    newest: &BTreeMap<PartitionKey, Mark>,
) -> Result<MarkStore, LogError> {
    let mut unreadable = MarkDamage::default();
    let mut shards = Vec::with_capacity(in_use.len());
    for (number, mark_file) in in_use.iter().enumerate() {
        let mut shard = Shard::new(Arc::clone(&mark_file.file), mark_file.pair_count);
        mark_file
            .free_pairs
            .iter()
            .rev()
            .for_each(|pair| shard.adopt_free(*pair));
        for stored in &mark_file.marks {
            let belongs_in_file = shard_of(stored.mark.key, in_use.len()) == number;
            if belongs_in_file && newest[&stored.mark.key] == stored.mark {
                shard.adopt(&stored.mark, stored.pair, stored.side);
            }
        }
        unreadable.unreadable_pairs.extend(
            mark_file
                .unreadable_pairs
                .iter()
                .map(|pair| (number, *pair)),
        );
        unreadable
            .truncated_shards
            .extend(mark_file.is_truncated.then_some(number));
        shards.push(Mutex::new(shard));
    }
    for mark_file in retired
        .iter()
        .filter(|mark_file| mark_file.is_truncated || !mark_file.unreadable_pairs.is_empty())
    {
        unreadable.retired_files.push(mark_file.path.clone());
    }
    Ok(MarkStore {
        disk,
        shards,
        generation: AtomicU64::new(
            newest
                .values()
                .map(|mark| mark.generation)
                .max()
                .unwrap_or(0),
        ),
        damage: Mutex::new(unreadable),
        failed: AtomicBool::new(false),
    })
}

/// Copies the marks that are in the wrong file to their shard's file, and syncs them.
fn migrate_marks(
    store: &MarkStore,
    in_use: &[MarkFile],
    newest: &BTreeMap<PartitionKey, Mark>,
) -> Result<(), LogError> {
    for mark in newest.values() {
        let shard = store.shard_of(mark.key);
        if store.lock(shard).get(mark.key).is_none() {
            store.write(shard, &[(mark.key, mark.synced_end)])?;
            store.write_committed(mark.key, mark.committed)?;
        }
    }
    (0..in_use.len()).try_for_each(|shard| store.sync(shard))
}

/// Clears superseded marks. This is safe only after their replacements are durable.
fn drop_stale(
    store: &MarkStore,
    in_use: &[MarkFile],
    retired: &[MarkFile],
    newest: &BTreeMap<PartitionKey, Mark>,
) -> Result<(), LogError> {
    for (number, mark_file) in in_use.iter().enumerate() {
        let belongs_in_file = |key| store.shard_of(key) == number;
        for stored in mark_file.stale_marks(newest, belongs_in_file) {
            store
                .lock(number)
                .clear(stored.pair)
                .map_err(LogError::io("write", &mark_file.path))?;
        }
        store.sync(number)?;
    }
    let kept = store.lock_damage().retired_files.clone();
    let obsolete: Vec<PathBuf> = retired
        .iter()
        .map(|mark_file| mark_file.path.clone())
        .filter(|path| !kept.contains(path))
        .collect();
    remove_files(&*store.disk, &obsolete)
}

fn remove_files(disk: &dyn Disk, paths: &[PathBuf]) -> Result<(), LogError> {
    for path in paths {
        disk.remove_file(path)
            .map_err(LogError::io("remove", path))?;
    }
    disk.sync_dir(Path::new(MARKS_DIR))
        .map_err(LogError::io("sync", Path::new(MARKS_DIR)))
}
