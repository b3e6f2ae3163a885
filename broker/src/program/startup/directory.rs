//! Locks the data directory and reads its identity.

use std::io;
use std::sync::Arc;

use anyhow::Context as _;
use headwater_core::ids::StorageId;
use headwater_core::metadata::{Identity, MetadataError};
use headwater_log::{Disk, OsDisk};
use uuid::Uuid;

use crate::config::Settings;
use crate::runtime::platform::boot_id;

/// The locked data directory and its identity.
pub(super) struct LockedDirectory {
    pub(super) disk: Arc<dyn Disk>,
    /// The disk that `disk` wraps. It holds the directory's lock, and each open file refers to it.
    pub(super) lock: Arc<dyn Disk>,
    pub(super) identity: Identity,
    /// Whether the directory contains nothing but its own storage id.
    pub(super) is_empty: bool,
}

impl LockedDirectory {
    /// Changes the identity on a blocking thread.
    pub(super) async fn update_identity(
        mut self,
        change: impl FnOnce(&mut Identity) -> Result<(), MetadataError> + Send + 'static,
    ) -> anyhow::Result<LockedDirectory> {
        let changed =
            tokio::task::spawn_blocking(move || change(&mut self.identity).map(|()| self));
        Ok(changed.await.context("writing the identity")??)
    }
}

/// Locks the data directory and reads its identity. An empty directory gets a new one.
pub(super) fn lock_and_read_identity(settings: &Settings) -> anyhow::Result<LockedDirectory> {
    super::managed_recovery::run_requested(settings)?;
    let data_dir = settings.data_dir.display();
    let disk = OsDisk::open(&settings.data_dir)
        .with_context(|| format!("cannot open the data directory {data_dir}"))?;
    crate::program::restore::check_finished(&settings.data_dir)?;
    let lock: Arc<dyn Disk> = Arc::new(disk);
    let disk = settings.descriptors.limit_files(lock.clone());
    read_identity(settings, disk, lock)
}

pub(super) fn read_identity(
    settings: &Settings,
    disk: Arc<dyn Disk>,
    lock: Arc<dyn Disk>,
) -> anyhow::Result<LockedDirectory> {
    let data_dir = settings.data_dir.display();
    let identity = Identity::open(disk.clone(), StorageId(Uuid::new_v4()), &boot_id())
        .with_context(|| format!("in the data directory {data_dir}"))?;
    let empty = identity
        .is_blank()
        .with_context(|| format!("in the data directory {data_dir}"))?;
    Ok(LockedDirectory {
        disk,
        lock,
        identity,
        is_empty: empty,
    })
}

/// Whether the data directory could not be locked because another broker holds it.
pub(super) fn is_in_use(error: &anyhow::Error) -> bool {
    let cause = error.root_cause().downcast_ref::<io::Error>();
    cause.is_some_and(|cause| cause.kind() == io::ErrorKind::ResourceBusy)
}
