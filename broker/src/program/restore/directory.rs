//! The new broker's data directory, which goes from empty, to marked as unfinished, to complete.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, bail, ensure};
use headwater_core::group::RestoredOffsets;
use headwater_core::ids::{ClusterId, StorageId};
use headwater_core::metadata::{Cluster, Identity};
use headwater_log::{Disk, OsDisk};
use headwater_tier::recovery::{OffsetMargin, RestorePlan};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{RestoreOptions, Step, stop_if_requested};
use crate::runtime::clock::format_timestamp;
use crate::runtime::platform::boot_id;

/// Marker file that exists for the whole duration of a restore. No broker starts while it exists.
const MARKER: &str = "unfinished-restore";
const MARKER_NEW: &str = "unfinished-restore.new";

/// The entries that a restore creates. A restarted restore removes and recreates them.
const CREATED_ENTRIES: [&str; 7] = [
    "metadata",
    "topics",
    "marks",
    "identity",
    "identity.new",
    RestoredOffsets::FILE,
    RestoredOffsets::NEW_FILE,
];

/// Entries allowed in an otherwise empty directory: the lock file, a temporary marker, and
/// `lost+found` of a new file system.
const IGNORED_ENTRIES: [&str; 3] = ["LOCK", MARKER_NEW, "lost+found"];

/// The parameters of an unfinished restore, stored in the marker file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct UnfinishedRestore {
    /// The redacted URL of the source bucket.
    pub(super) from: String,
    /// The old cluster.
    pub(super) cluster: Uuid,
    /// The new cluster.
    pub(super) new_cluster: Uuid,
    /// Whether to adopt the old cluster's objects.
    pub(super) adopt: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) drill: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) until_ms: Option<i64>,
    #[serde(default, skip_serializing_if = "OffsetMargin::is_default")]
    pub(super) offset_margin: OffsetMargin,
    /// Whether the operator has requested it, and will request it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_managed: bool,
}

/// The state of the target directory.
#[derive(Debug)]
pub(super) enum DirectoryState {
    Empty,
    Unfinished(UnfinishedRestore),
}

/// Inspects the target directory. Fails unless it is empty or holds an unfinished restore.
pub(super) fn inspect(dir: &Path) -> anyhow::Result<DirectoryState> {
    let dir_display = dir.display();
    if let Some(unfinished) = read_marker(dir)? {
        return Ok(DirectoryState::Unfinished(unfinished));
    }
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(DirectoryState::Empty),
        entries => entries.with_context(|| format!("reading the data directory {dir_display}"))?,
    };
    for entry in entries {
        let name = entry
            .with_context(|| format!("listing {dir_display}"))?
            .file_name();
        ensure!(
            IGNORED_ENTRIES.iter().any(|known| name == *known),
            "the data directory {dir_display} is not empty (it contains {}): choose another with \
             --data-dir; a restore never overwrites a broker",
            name.display()
        );
    }
    Ok(DirectoryState::Empty)
}

pub(crate) fn is_unfinished(dir: &Path) -> bool {
    dir.join(MARKER).exists()
}

/// Fails if the directory holds an unfinished restore, or discards one that the operator will
/// repeat. Called at broker startup, under the directory's lock.
pub(crate) fn check_finished(dir: &Path) -> anyhow::Result<()> {
    match read_marker(dir)? {
        None => Ok(()),
        Some(unfinished) if unfinished.is_managed => {
            remove_created_entries(dir)?;
            fs::File::open(dir)?.sync_all()?;
            Ok(fs::remove_file(dir.join(MARKER))?)
        }
        Some(unfinished) => bail!(
            "a restore into the data directory {} was not finished; run it again: {}; or remove \
             the directory and start over",
            dir.display(),
            unfinished.command(dir)
        ),
    }
}

fn read_marker(dir: &Path) -> anyhow::Result<Option<UnfinishedRestore>> {
    let path = dir.join(MARKER);
    let text = match fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        text => text.with_context(|| format!("reading {}", path.display()))?,
    };
    serde_json::from_slice(&text).with_context(|| {
        format!(
            "{} marks an unfinished restore, but cannot be read: remove the directory and start \
             over",
            path.display()
        )
    }).map(Some)
}

impl UnfinishedRestore {
    /// Fails unless the new invocation requests the same restore.
    pub(super) fn check_same(&self, url: &str, options: &RestoreOptions) -> anyhow::Result<()> {
        let same = self.from == url
            && self.drill == options.drill
            && self.offset_margin == options.offset_margin
            && (self.adopt, self.until_ms) == (options.adopt, options.until_ms)
            && options
                .cluster
                .is_none_or(|requested_cluster| requested_cluster == self.cluster);
        ensure!(
            same,
            "the data directory {} holds an unfinished restore; finish it: {}; or remove the directory and start over",
            options.data_dir.display(),
            self.command(&options.data_dir)
        );
        Ok(())
    }

    fn command(&self, dir: &Path) -> String {
        let UnfinishedRestore {
            from,
            cluster,
            adopt,
            ..
        } = self;
        let adopt = if *adopt { " --adopt" } else { "" };
        let drill = if self.drill { " --drill" } else { "" };
        let until = self
            .until_ms
            .map(|ms| format!(" --until {}", format_timestamp(ms)));
        let dir = dir.display();
        let until = until.unwrap_or_default();
        let margin = Some(self.offset_margin).filter(|it| !it.is_default());
        let margin = margin.map_or(String::new(), |it| format!(" --offset-margin {}", it.get()));
        format!(
            "headwater restore --from '{from}' --data-dir '{dir}' --cluster {cluster}{adopt}{drill}{until}{margin}"
        )
    }
}

/// A locked directory that is marked as unfinished.
pub(super) struct Directory {
    disk: Arc<dyn Disk>,
    /// A running broker's directory is marked only when it is filled, so a failed scan leaves it empty.
    pending_marker: Option<UnfinishedRestore>,
}

/// Durably marks the directory as unfinished, and removes the leftovers of an earlier attempt.
pub(super) fn begin(dir: &Path, unfinished: &UnfinishedRestore) -> anyhow::Result<Directory> {
    let dir_display = dir.display();
    let disk =
        OsDisk::open(dir).with_context(|| format!("opening the data directory {dir_display}"))?;
    // Check again under the lock: another process may have started using the directory.
    inspect(dir)?;
    write_marker(&disk, unfinished)
        .with_context(|| format!("writing {MARKER} in {dir_display}"))?;
    remove_created_entries(dir)?;
    Ok(Directory {
        disk: Arc::new(disk),
        pending_marker: None,
    })
}

fn remove_created_entries(dir: &Path) -> anyhow::Result<()> {
    for name in CREATED_ENTRIES {
        remove(&dir.join(name)).with_context(|| format!("removing {name} in {}", dir.display()))?;
    }
    Ok(())
}

fn write_marker(disk: &dyn Disk, unfinished: &UnfinishedRestore) -> anyhow::Result<()> {
    let text = serde_json::to_vec_pretty(unfinished)?;
    let file = disk.open(Path::new(MARKER_NEW), true)?;
    file.truncate(0)?;
    file.write_at(&[&text], 0)?;
    file.sync()?;
    disk.rename(Path::new(MARKER_NEW), Path::new(MARKER))?;
    Ok(disk.sync_dir(Path::new(""))?)
}

fn remove(path: &Path) -> io::Result<()> {
    let removed = match fs::symlink_metadata(path) {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

impl Directory {
    pub(super) fn managed(disk: Arc<dyn Disk>, marker: UnfinishedRestore) -> Directory {
        let pending_marker = Some(marker);
        Directory {
            disk,
            pending_marker,
        }
    }

    /// Fills the directory, metadata last, and removes the marker. Blocking.
    pub(super) fn fill(
        self,
        plan: RestorePlan,
        id: ClusterId,
        adopt: bool,
        stop_before: Option<Step>,
    ) -> anyhow::Result<()> {
        let disk = self.disk;
        if let Some(marker) = &self.pending_marker {
            write_marker(&*disk, marker)?;
        }
        let mut identity = Identity::open(disk.clone(), StorageId(Uuid::new_v4()), &boot_id())?;
        identity.bind_cluster(id)?;
        plan.write_logs(&disk)?;
        stop_if_requested(stop_before, Step::Metadata)?;
        let cluster = Cluster {
            id,
            first_storage: identity.storage(),
        };
        plan.write_metadata(&disk, cluster, adopt)?;
        stop_if_requested(stop_before, Step::Finish)?;
        disk.remove_file(Path::new(MARKER))?;
        Ok(disk.sync_dir(Path::new(""))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_directory_is_accepted() {
        let dir = tempfile::tempdir().unwrap();
        let absent = dir.path().join("absent");
        assert!(matches!(inspect(&absent), Ok(DirectoryState::Empty)));
        fs::write(dir.path().join("LOCK"), "").unwrap();
        fs::create_dir(dir.path().join("lost+found")).unwrap();
        assert!(matches!(inspect(dir.path()), Ok(DirectoryState::Empty)));
        fs::write(dir.path().join("note.txt"), "").unwrap();
        let error = inspect(dir.path()).unwrap_err().to_string();
        assert!(error.contains("it contains note.txt"), "{error}");
    }

    #[test]
    fn an_unfinished_restore_reports_how_to_resume() {
        let dir = tempfile::tempdir().unwrap();
        let unfinished = UnfinishedRestore {
            from: "s3://b/p".to_owned(),
            cluster: Uuid::from_u128(1),
            new_cluster: Uuid::from_u128(2),
            adopt: true,
            drill: false,
            until_ms: None,
            offset_margin: "5000000000".parse().unwrap(),
            is_managed: false,
        };
        check_finished(dir.path()).unwrap();
        drop(begin(dir.path(), &unfinished).unwrap());
        let error = check_finished(dir.path()).unwrap_err().to_string();
        assert!(
            error.contains("headwater restore --from 's3://b/p'"),
            "{error}"
        );
        assert!(
            error.contains("--adopt --offset-margin 5000000000"),
            "{error}"
        );
        match inspect(dir.path()) {
            Ok(DirectoryState::Unfinished(found)) => assert_eq!(found, unfinished),
            found => panic!("{found:?}"),
        }
        fs::write(dir.path().join(MARKER), "{").unwrap();
        let error = check_finished(dir.path()).unwrap_err().to_string();
        assert!(error.contains("remove the directory"), "{error}");
    }
}
