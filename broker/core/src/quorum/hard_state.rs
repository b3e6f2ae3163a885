//! Raft's hard state: the term and vote, persisted before any message reveals them.

use std::path::Path;

use headwater_log::Disk;
use headwater_log::planted::{self, Bug};

use crate::ids::BrokerId;
use crate::metadata::{MarkFile, MarkState, MetadataError, damaged};

pub(super) const FILE: &str = "metadata/vote";

/// The current term and this broker's vote in it. They are stored in a [`MarkFile`], the format of
/// the sync mark: its `generation` field holds the term, and its `end` field the id of the broker
/// voted for.
pub(super) struct HardState {
    file: MarkFile,
    term: u64,
    pub(super) voted_for: Option<BrokerId>,
}

impl HardState {
    /// Creates the file at term 0, in which no broker campaigns.
    pub(super) fn create(disk: &dyn Disk) -> Result<HardState, MetadataError> {
        HardState::create_in_term(disk, 0)
    }

    pub(super) fn create_in_term(disk: &dyn Disk, term: u64) -> Result<HardState, MetadataError> {
        let dir = Path::new("metadata");
        disk.create_dir_all(dir)
            .map_err(MetadataError::io("create", dir))?;
        let (mut file, _) = MarkFile::open(disk, Path::new(FILE))?;
        file.write_both(term, 0)?;
        disk.sync_dir(dir).map_err(MetadataError::io("sync", dir))?;
        Ok(HardState {
            file,
            term,
            voted_for: None,
        })
    }

    /// Reads the persisted term and vote.
    pub(super) fn open(disk: &dyn Disk) -> Result<HardState, MetadataError> {
        let (mut file, state) = MarkFile::open(disk, Path::new(FILE))?;
        match state {
            MarkState::Missing => Err(damaged(FILE, 0, "neither slot of the vote can be read")),
            MarkState::Found { mark, .. } => {
                // A crash may have left the file's two slots different. Rewrite both, because a
                // vote may be sent only once both slots hold it.
                file.write_both(mark.generation, mark.end)?;
                let candidate = u32::try_from(mark.end).unwrap_or(0);
                Ok(HardState {
                    file,
                    term: mark.generation,
                    voted_for: Some(BrokerId(candidate)).filter(|id| id.0 > 0),
                })
            }
        }
    }

    pub(super) fn term(&self) -> u64 {
        self.term
    }

    /// Advances to a later term and clears the vote.
    pub(super) fn enter_term(&mut self, term: u64) {
        assert!(term > self.term, "terms only rise");
        self.term = term;
        self.voted_for = None;
    }

    /// Votes for `candidate`. Returns `false` if this term's vote went to another broker.
    pub(super) fn try_vote(&mut self, candidate: BrokerId) -> bool {
        *self.voted_for.get_or_insert(candidate) == candidate
    }

    /// Persists the term and vote if they changed.
    pub(super) fn save(&mut self) -> Result<(), MetadataError> {
        let candidate = self.voted_for.map_or(0, |candidate| candidate.0.into());
        let saved = self.file.mark();
        if (saved.generation, saved.end) == (self.term, candidate) {
            return Ok(());
        }
        planted::unless(Bug::VoteUnwritten, || {
            self.file.write_both(self.term, candidate)
        })
    }
}
