//! Offline recovery: replaces a lost quorum with a single-voter one.

use std::path::Path;
use std::sync::Arc;

use headwater_log::Disk;

use super::hard_state::{self, HardState};
use super::log::Log;
use super::message::Snapshot;
use super::{Position, Voters, rejoin};
use crate::ids::BrokerId;
use crate::limits::RECOVERY_GAP;
use crate::metadata::{Image, MarkFile, MetadataError, encode_image};

/// The Raft state of a stopped broker.
pub struct Survivor {
    /// The result of applying every entry in the log, including any uncommitted ones, because the
    /// commit index is not persisted.
    pub image: Image,
    /// The last entry of the log.
    pub last: Position,
    /// The newest configuration in the log.
    pub voters: Voters,
    /// Whether the broker was still rejoining after damage to its Raft log or vote file.
    pub is_rejoining: bool,
    disk: Arc<dyn Disk>,
    log: Log,
}

impl Survivor {
    /// Reads the log in the same way as broker startup, which truncates an incomplete last entry.
    pub fn open(disk: Arc<dyn Disk>) -> Result<Survivor, MetadataError> {
        let (log, mut image) = Log::open(disk.clone())?;
        let indexes = log.start().index + 1..=log.last().index;
        for entry in indexes.filter_map(|index| log.entry(index)) {
            if let Some(command) = entry.command()? {
                // The log also contains commands that the image rejects, so errors are ignored.
                drop(image.apply(&command));
            }
        }
        Ok(Survivor {
            image,
            last: log.last(),
            voters: log.voters().clone(),
            is_rejoining: rejoin::is_rejoining(&*disk)?,
            disk,
            log,
        })
    }

    /// Replaces the Raft state with a new quorum whose only voter is `id` and whose metadata is
    /// `image`. The change takes effect atomically when the new log is renamed into place.
    pub fn form_quorum(mut self, id: BrokerId, image: &Image) -> Result<(), MetadataError> {
        let (vote, _) = MarkFile::open(&*self.disk, Path::new(hard_state::FILE))?;
        let term = vote.mark().generation.max(self.last.term) + RECOVERY_GAP;
        HardState::create_in_term(&*self.disk, term)?;
        self.log.install(&Snapshot {
            last: Position {
                term,
                index: self.last.index + RECOVERY_GAP,
            },
            checksum: 0,
            voters: Voters::single(id),
            image: encode_image(image).into(),
        })?;
        rejoin::remove_marker(&*self.disk)
    }
}
