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
    /// Includes every entry of the log, because the commit index is not persisted.
    pub image: Image,
    /// The last entry of the log.
    pub last: Position,
    /// The newest configuration in the log.
    pub voters: Voters,
    /// The broker has not caught up after damage to its log or vote.
    pub is_rejoining: bool,
    disk: Arc<dyn Disk>,
    log: Log,
}

impl Survivor {
    /// Reads the log as a broker start does, truncating an incomplete last entry.
    pub fn open(disk: Arc<dyn Disk>) -> Result<Survivor, MetadataError> {
        let (log, mut image) = Log::open(disk.clone())?;
        let indexes = log.start().index + 1..=log.last().index;
        for entry in indexes.filter_map(|index| log.entry(index)) {
            if let Some(command) = entry.command()? {
                // Rejected commands are logged too.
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

    /// Makes `id` the only voter, with `image`. Renaming the new log is the commit point.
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
