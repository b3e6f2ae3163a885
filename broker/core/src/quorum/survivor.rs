//! Offline recovery: replaces a lost quorum with a single-voter one.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use headwater_log::Disk;

use super::hard_state::{self, HardState};
use super::log::Log;
use super::message::Snapshot;
use super::{Position, Voters, rejoin};
use crate::ids::{BrokerId, Revision};
use crate::limits::RECOVERY_GAP;
use crate::metadata::{Digest, Image, MarkFile, MetadataError, encode_image};

/// The Raft state of a stopped broker.
pub struct Survivor {
    /// The result of applying every entry in the log, including any uncommitted ones, because the
    /// commit index is not persisted.
    pub image: Image,
    /// The image's digest after each log entry that changed it, by revision. If a committed image
    /// has one of these revisions but a different digest, the survivor's entry was never committed.
    pub digests: BTreeMap<Revision, Digest>,
    /// The first entry that does not match the image. It and all later entries are not applied.
    pub diverged_at: Option<u64>,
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
        let (log, image) = Log::open(disk.clone())?;
        let (mut image, mut diverged_at) = (Arc::new(image), None);
        let start = log.start().index;
        let mut digests = BTreeMap::new();
        for (index, entry) in (start + 1..).zip(log.entries_after(start)) {
            let revision = image.revision();
            if entry.apply(&mut image)?.is_err() {
                diverged_at = Some(index);
                break;
            }
            if image.revision() != revision {
                digests.insert(image.revision(), image.digest());
            }
        }
        Ok(Survivor {
            image: Arc::unwrap_or_clone(image),
            digests,
            diverged_at,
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
