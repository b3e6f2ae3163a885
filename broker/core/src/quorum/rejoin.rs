//! Rejoining the quorum after damage to the Raft log or the persisted vote.
//!
//! Such a broker may have forgotten a vote, and entries that it acknowledged. While it rejoins, it
//! therefore neither votes nor campaigns, acknowledges only committed entries, and does not confirm
//! any leader's lease.
//!
//! Rejoining ends when the broker applies the entry that registers its current process. A majority
//! has committed that entry without this broker's help. At that point the broker holds every
//! earlier entry, and no candidate can still win an election with the forgotten vote.

use std::path::Path;
use std::sync::Arc;

use headwater_log::Disk;

use super::hard_state::{self, HardState};
use super::log::Log;
use super::{Quorum, Voters};
use crate::ids::{BrokerId, IncarnationId};
use crate::metadata::{Image, MetadataError};

/// Marker file that exists while the broker is rejoining. It is written before a damaged file is
/// replaced, and removed once the broker has caught up.
const REJOIN_MARKER: &str = "metadata/rejoining";
const DIR: &str = "metadata";
const LOG: &str = "metadata/log";

pub(super) struct Rejoin {
    disk: Arc<dyn Disk>,
    incarnation: IncarnationId,
}

impl Quorum {
    /// Whether a data directory has files that only a member of a quorum writes.
    pub fn has_files(disk: &dyn Disk) -> Result<bool, MetadataError> {
        Ok(exists(disk, hard_state::FILE)? || exists(disk, REJOIN_MARKER)?)
    }

    /// Like [`Quorum::open`], but if the log or the vote file is damaged, renames it to `*.damaged`
    /// and starts rejoining. The caller must then register `incarnation`. Also returns a
    /// description of each damaged file.
    pub fn open_or_rejoin(
        disk: Arc<dyn Disk>,
        id: BrokerId,
        incarnation: IncarnationId,
    ) -> Result<(Quorum, Vec<String>), MetadataError> {
        let mut damage = Vec::new();
        let (log, image) = match Log::open(disk.clone()) {
            Ok(opened) => opened,
            Err(error) => {
                damage.push(describe_damage(error)?);
                write_marker(&*disk)?;
                quarantine(&*disk, LOG)?;
                let image = Image::default();
                (Log::create(disk.clone(), &image)?, image)
            }
        };
        let mut hard_state = match HardState::open(&*disk) {
            Ok(hard_state) => hard_state,
            Err(error) => {
                damage.push(describe_damage(error)?);
                // A sole voter does not rejoin. No other candidate can have received its forgotten
                // vote, and no other broker could commit its registration, so rejoining would never
                // end.
                if *log.voters() != Voters::single(id) {
                    write_marker(&*disk)?;
                }
                quarantine(&*disk, hard_state::FILE)?;
                HardState::create(&*disk)?
            }
        };
        if log.last().term > hard_state.term() {
            hard_state.enter_term(log.last().term);
        }
        let mut quorum = Quorum::new(id, log, hard_state, image);
        quorum.rejoin = exists(&*disk, REJOIN_MARKER)?.then_some(Rejoin { disk, incarnation });
        Ok((quorum, damage))
    }

    pub(super) fn finish_rejoin(&mut self) -> Result<(), MetadataError> {
        let (Some(rejoin), Some(leader)) = (&self.rejoin, self.leader) else {
            return Ok(());
        };
        let registered = self.image.broker(self.id).map(|broker| broker.incarnation);
        if registered == Some(rejoin.incarnation) {
            self.hard_state.try_vote(leader);
            self.hard_state.save()?;
            remove_marker(&*rejoin.disk)?;
            self.rejoin = None;
        }
        Ok(())
    }
}

/// Returns a description if `error` reports a damaged file. Any other error is propagated.
fn describe_damage(error: MetadataError) -> Result<String, MetadataError> {
    match error {
        MetadataError::Damaged {
            path,
            position,
            detail,
            ..
        } => Ok(format!(
            "{} is damaged at byte {position}: {detail}",
            path.display()
        )),
        error => Err(error),
    }
}

fn exists(disk: &dyn Disk, path: &str) -> Result<bool, MetadataError> {
    let path = Path::new(path);
    disk.exists(path).map_err(MetadataError::io("stat", path))
}

fn sync_dir(disk: &dyn Disk) -> Result<(), MetadataError> {
    let dir = Path::new(DIR);
    disk.sync_dir(dir).map_err(MetadataError::io("sync", dir))
}

fn write_marker(disk: &dyn Disk) -> Result<(), MetadataError> {
    let path = Path::new(REJOIN_MARKER);
    let created = disk.open(path, true).and_then(|file| file.sync());
    created.map_err(MetadataError::io("create", path))?;
    sync_dir(disk)
}

pub(super) fn is_rejoining(disk: &dyn Disk) -> Result<bool, MetadataError> {
    exists(disk, REJOIN_MARKER)
}

pub(super) fn remove_marker(disk: &dyn Disk) -> Result<(), MetadataError> {
    if is_rejoining(disk)? {
        let path = Path::new(REJOIN_MARKER);
        disk.remove_file(path)
            .map_err(MetadataError::io("remove", path))?;
    }
    sync_dir(disk)
}

fn quarantine(disk: &dyn Disk, file: &str) -> Result<(), MetadataError> {
    if exists(disk, file)? {
        let path = Path::new(file);
        disk.rename(path, &path.with_extension("damaged"))
            .map_err(MetadataError::io("rename", path))?;
    }
    sync_dir(disk)
}
