//! The first start after a restore from a tier commits the groups' offsets.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use headwater_core::group::{GroupOffsets, Request, Response};

use crate::facade::Broker;
use crate::group::{Groups, RESTORED_OFFSETS_FILE};
use crate::runtime::auth::Principal;

/// Commits the offsets left by a restore, before any client connects.
pub(super) async fn commit_restored_offsets(
    broker: &Broker,
    coordinators: &Groups,
    data_dir: &Path,
) -> anyhow::Result<()> {
    let path = data_dir.join(RESTORED_OFFSETS_FILE);
    let Some(bytes) = read(&path)? else {
        return Ok(());
    };
    let display_path = path.display();
    let groups = GroupOffsets::decode(&bytes).with_context(|| format!("reading {display_path}"))?;
    let count = groups.len();
    coordinators.set_restoring(true);
    for GroupOffsets { key, offsets } in groups {
        let commit = Request::Commit {
            caller: None,
            offsets,
        };
        loop {
            let committed = broker
                .group_request(&Principal::local(), &key, commit.clone())
                .await;
            match committed {
                Ok(Response::Partitions(_)) => break,
                Err(error) if error.reason().retry_after().is_some() => {
                    tracing::info!(%error, group = key.as_str(), "retrying the commit of restored offsets");
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
                other => {
                    drop(other.with_context(|| format!("restoring the offsets of group {key}"))?)
                }
            }
        }
    }
    coordinators.set_restoring(false);
    tracing::info!(groups = count, "restored the group offsets");
    std::fs::remove_file(&path).with_context(|| format!("removing {display_path}"))
}

fn read(path: &Path) -> anyhow::Result<Option<Vec<u8>>> {
    match std::fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("reading {}", path.display())),
    }
}
