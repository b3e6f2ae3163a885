//! One broker's Raft log: a snapshot and the entries after it, in memory and on disk.

use std::sync::Arc;

use bytes::Bytes;
use headwater_log::Disk;
use prost::Message as _;

use super::entry::{Entry, Payload, Position, decode_error};
use super::message::Snapshot;
use super::voters::Voters;
use crate::ids::BrokerId;
use crate::metadata::{
    Contents, EntryLog, Format, Image, MetadataError, decode_image, encode_image, unreadable,
};
use crate::pb::quorum as pb;

/// The Raft log. Changes are made in memory and are not durable until [`Log::save`].
pub(super) struct Log {
    file: EntryLog,
    /// Position of the snapshot. The first entry follows it.
    start: Position,
    pub(super) start_checksum: u32,
    entries: Vec<Entry>,
    /// Number of entries at the start of `entries` that are already persisted.
    saved_count: usize,
    /// Number of entries in the file. It exceeds the saved count after a truncation that is not yet
    /// persisted.
    file_entry_count: usize,
    /// Voter configurations with the index at which each takes effect. Never empty: the first is
    /// the snapshot's.
    pub(super) voters: Vec<(u64, Voters)>,
}

impl Log {
    /// Opens the log and decodes its snapshot.
    pub(super) fn open(disk: Arc<dyn Disk>) -> Result<(Log, Image), MetadataError> {
        let opened = EntryLog::open(disk, read)?;
        let (file, (snapshot, entries)) =
            opened.ok_or_else(|| unreadable("there is no quorum log"))?;
        let image = decode_image(&snapshot.image).map_err(decode_error)?;
        let mut log = Log::new(file, &snapshot);
        for (index, entry) in (snapshot.last.index + 1..).zip(entries) {
            if !entry.checksum_matches(index, log.last_checksum()) {
                return Err(unreadable(
                    "an entry's checksum does not chain to the previous entry",
                ));
            }
            log.push_entry(entry)?;
        }
        log.saved_count = log.entries.len();
        log.file_entry_count = log.saved_count;
        Ok((log, image))
    }

    /// Creates an empty log.
    pub(super) fn create(disk: Arc<dyn Disk>, image: &Image) -> Result<Log, MetadataError> {
        let snapshot = Snapshot {
            last: Position::default(),
            checksum: 0,
            voters: Voters::default(),
            image: encode_image(image).into(),
        };
        let bytes = pb::Snapshot::from(&snapshot).encode_to_vec();
        let file = EntryLog::create(disk, Format::Quorum, 0, &bytes)?;
        Ok(Log::new(file, &snapshot))
    }

    fn new(file: EntryLog, snapshot: &Snapshot) -> Log {
        Log {
            file,
            start: snapshot.last,
            start_checksum: snapshot.checksum,
            entries: Vec::new(),
            saved_count: 0,
            file_entry_count: 0,
            voters: vec![(snapshot.last.index, snapshot.voters.clone())],
        }
    }

    /// Returns the position of the snapshot.
    pub(super) fn start(&self) -> Position {
        self.start
    }

    /// The last entry's position.
    pub(super) fn last(&self) -> Position {
        self.entries.last().map_or(self.start, |last| Position {
            term: last.term,
            index: self.start.index + self.entries.len() as u64,
        })
    }

    fn last_checksum(&self) -> u32 {
        let last = self.entries.last();
        last.map_or(self.start_checksum, |last| last.checksum)
    }

    /// Converts a log index to an index into `entries`.
    fn slot(&self, index: u64) -> Option<usize> {
        usize::try_from(index.checked_sub(self.start.index + 1)?).ok()
    }

    pub(super) fn entry(&self, index: u64) -> Option<&Entry> {
        self.entries.get(self.slot(index)?)
    }

    /// Returns the entries after `index`, which must not precede the snapshot.
    pub(super) fn entries_after(&self, index: u64) -> &[Entry] {
        let slot = self.slot(index + 1);
        slot.and_then(|slot| self.entries.get(slot..))
            .unwrap_or_default()
    }

    /// Returns the position with this index, or `None` if it is before the snapshot or after the
    /// end.
    pub(super) fn position(&self, index: u64) -> Option<Position> {
        if index == self.start.index {
            return Some(self.start);
        }
        let term = self.entry(index)?.term;
        Some(Position { term, index })
    }

    /// Returns entries from `index` on, up to `bytes_max`, but at least one if any exists.
    pub(super) fn entries_from(&self, index: u64, bytes_max: usize) -> Vec<Entry> {
        let slot = self.slot(index).unwrap_or(usize::MAX);
        let mut bytes = 0;
        let fits = |entry: &&Entry| {
            let is_first = bytes == 0;
            bytes += entry.size_bytes() + 1;
            is_first || bytes <= bytes_max
        };
        let entries = self.entries.get(slot..).unwrap_or_default();
        entries.iter().take_while(fits).cloned().collect()
    }

    /// Returns the latest voter configuration in the log, committed or not.
    pub(super) fn voters(&self) -> &Voters {
        let last = self.voters.last();
        &last.expect("the snapshot names voters").1
    }

    /// The voters before the last change; `None` if the snapshot includes that change.
    pub(super) fn previous_voters(&self) -> Option<&Voters> {
        self.voters.iter().rev().nth(1).map(|(_, voters)| voters)
    }

    /// Returns the index at which the current voters took effect.
    pub(super) fn voters_since_index(&self) -> u64 {
        self.voters.last().map_or(0, |(since, _)| *since)
    }

    /// Appends an entry as leader.
    pub(super) fn push(&mut self, term: u64, payload: Payload) -> Position {
        let position = Position {
            term,
            index: self.last().index + 1,
        };
        if let Payload::Voters(voters) = &payload {
            self.voters.push((position.index, voters.clone()));
        }
        let entry = Entry::new(position, self.last_checksum(), payload);
        self.entries.push(entry);
        position
    }

    /// Returns the first index at which `entries`, which follow `previous`, conflict with this log.
    pub(super) fn find_conflict(&self, previous: Position, entries: &[Entry]) -> Option<u64> {
        let differs = |(index, entry): &(u64, &Entry)| {
            let local = self.entry(*index);
            local.is_some_and(|local| local.term != entry.term)
        };
        (previous.index + 1..)
            .zip(entries)
            .find(differs)
            .map(|(index, _)| index)
    }

    /// Appends the leader's entries after `previous`, which must be in this log. A conflicting
    /// entry and all after it are truncated. Returns `false` at the first entry with a wrong
    /// checksum, dropping it and the rest.
    pub(super) fn append_from_leader(
        &mut self,
        previous: Position,
        entries: Vec<Entry>,
    ) -> Result<bool, MetadataError> {
        for (index, entry) in (previous.index + 1..).zip(entries) {
            match self.position(index) {
                Some(local) if local.term == entry.term => continue,
                Some(_) => self.truncate_from(index),
                None => {}
            }
            if !entry.checksum_matches(index, self.last_checksum()) {
                return Ok(false);
            }
            self.push_entry(entry)?;
        }
        Ok(true)
    }

    fn push_entry(&mut self, entry: Entry) -> Result<(), MetadataError> {
        let index = self.last().index + 1;
        if let Some(voters) = entry.voters()? {
            self.voters.push((index, voters));
        }
        self.entries.push(entry);
        Ok(())
    }

    /// Removes the entries from `index` on.
    fn truncate_from(&mut self, index: u64) {
        let slot = self.slot(index).expect("the entry is in the log");
        self.entries.truncate(slot);
        self.saved_count = self.saved_count.min(slot);
        self.voters.retain(|(since, _)| *since < index);
    }

    /// Persists all in-memory changes.
    pub(super) fn save(&mut self) -> Result<(), MetadataError> {
        if self.file_entry_count > self.saved_count {
            self.file.truncate(self.saved_count)?;
            self.file_entry_count = self.saved_count;
        }
        if self.saved_count < self.entries.len() {
            self.file
                .append(&self.encode_entries_from(self.saved_count))?;
            self.saved_count = self.entries.len();
            self.file_entry_count = self.saved_count;
        }
        Ok(())
    }

    /// Encodes the entries from slot `from` on.
    fn encode_entries_from(&self, from: usize) -> Vec<(u64, Vec<u8>)> {
        (self.start.index + 1..)
            .zip(&self.entries)
            .skip(from)
            .map(|(index, entry)| (index, pb::Entry::from(entry).encode_to_vec()))
            .collect()
    }

    /// Builds a snapshot at `applied`, for a follower that needs compacted entries. Fails if the
    /// image was corrupted in memory, so that the corruption neither spreads nor persists.
    pub(super) fn snapshot(&self, applied: u64, image: &Image) -> Result<Snapshot, MetadataError> {
        if !image.is_intact() {
            let detail = "the image in memory does not match its digest".to_owned();
            return Err(MetadataError::Diverged { detail });
        }
        let is_applied = |(since, _): &&(u64, Voters)| *since <= applied;
        let voters = self.voters.iter().rev().find(is_applied);
        let entry = self.entry(applied);
        Ok(Snapshot {
            last: self
                .position(applied)
                .expect("applied entries are in the log"),
            checksum: entry.map_or(self.start_checksum, |entry| entry.checksum),
            voters: voters.map(|(_, voters)| voters.clone()).unwrap_or_default(),
            image: encode_image(image).into(),
        })
    }

    /// Replaces the applied entries with a snapshot once the log is large enough.
    pub(super) fn compact_if_needed(
        &mut self,
        applied: u64,
        image: &Image,
    ) -> Result<(), MetadataError> {
        if !self.file.needs_compaction()
            || applied == self.start.index
            || self.saved_count < self.entries.len()
        {
            return Ok(());
        }
        let snapshot = self.snapshot(applied, image)?;
        let bytes = pb::Snapshot::from(&snapshot).encode_to_vec();
        let frames = self.encode_entries_from(self.slot_after(&snapshot));
        if self.file.compact(applied, &bytes, &frames)? {
            self.start_at(&snapshot);
        }
        Ok(())
    }

    /// Replaces the entries that the leader's snapshot covers, and keeps the later ones. The
    /// snapshot's last entry must be in this log.
    pub(super) fn replace_prefix(&mut self, snapshot: &Snapshot) -> Result<(), MetadataError> {
        let bytes = pb::Snapshot::from(snapshot).encode_to_vec();
        let frames = self.encode_entries_from(self.slot_after(snapshot));
        self.file
            .replace(Format::Quorum, snapshot.last.index, &bytes, &frames)?;
        self.start_at(snapshot);
        Ok(())
    }

    fn slot_after(&self, snapshot: &Snapshot) -> usize {
        self.slot(snapshot.last.index + 1)
            .expect("the snapshot is after the log's start")
    }

    /// Drops the entries that a snapshot covers, after the file was rewritten without them.
    fn start_at(&mut self, snapshot: &Snapshot) {
        self.entries.drain(..self.slot_after(snapshot));
        self.start = snapshot.last;
        self.start_checksum = snapshot.checksum;
        self.saved_count = self.entries.len();
        self.file_entry_count = self.saved_count;
        self.voters
            .retain(|(since, _)| *since > snapshot.last.index);
        self.voters
            .insert(0, (snapshot.last.index, snapshot.voters.clone()));
    }

    #[cfg(any(test, feature = "planted"))]
    pub(super) fn set_compaction_threshold(&mut self, bytes: u64) {
        self.file.compaction_threshold_bytes = bytes;
    }

    /// Replaces the whole log with the leader's snapshot.
    pub(super) fn install(&mut self, snapshot: &Snapshot) -> Result<(), MetadataError> {
        replace(&mut self.file, snapshot)?;
        self.start = snapshot.last;
        self.start_checksum = snapshot.checksum;
        self.entries.clear();
        (self.saved_count, self.file_entry_count) = (0, 0);
        self.voters = vec![(snapshot.last.index, snapshot.voters.clone())];
        Ok(())
    }
}

/// Replaces a standalone broker's log with a Raft log, whose indexes continue from the last
/// revision.
pub(super) fn bootstrap(
    file: &mut EntryLog,
    image: &Image,
    id: BrokerId,
) -> Result<(), MetadataError> {
    let snapshot = Snapshot {
        last: Position {
            term: 0,
            index: image.revision().0,
        },
        checksum: 0,
        voters: Voters::single(id),
        image: encode_image(image).into(),
    };
    replace(file, &snapshot)
}

fn replace(file: &mut EntryLog, snapshot: &Snapshot) -> Result<(), MetadataError> {
    let bytes = pb::Snapshot::from(snapshot).encode_to_vec();
    file.replace(Format::Quorum, snapshot.last.index, &bytes, &[])
}

fn read(contents: &Contents<'_>) -> Result<(Snapshot, Vec<Entry>), MetadataError> {
    let bytes = |message: &[u8]| Bytes::copy_from_slice(message);
    if contents.format != Format::Quorum {
        return Err(unreadable("it is the log of a standalone broker"));
    }
    let first = &contents.snapshot;
    let snapshot = pb::Snapshot::decode(bytes(first.frame.message));
    let snapshot = Snapshot::from(snapshot.map_err(|error| first.damaged(&error.to_string()))?);
    let entry = |entry: &crate::metadata::Entry<'_>| {
        pb::Entry::decode(bytes(entry.frame.message))
            .map(Entry::from)
            .map_err(|error| entry.damaged(&error.to_string()))
    };
    let entries = contents
        .entries
        .iter()
        .map(entry)
        .collect::<Result<_, _>>()?;
    Ok((snapshot, entries))
}
