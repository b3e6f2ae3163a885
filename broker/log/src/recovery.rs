//! Opens a log: immediately after a clean shutdown, otherwise by scanning the data that the crash
//! may have affected.

mod finish;
mod leftovers;
mod opener;
pub(crate) mod replay;
mod report;
mod tail;

use crate::LogError;
use crate::compact::StoredCompaction;
use crate::config::{LogConfig, Now, PartitionKey};
use crate::env::LogEnv;
use crate::files::{self, PartitionFiles};
use crate::log::Log;
use opener::LogOpener;
pub use report::{RecoveryReport, TailTruncation};
use std::io;
use std::sync::Arc;

impl Log {
    /// Opens and recovers a log, or creates an empty one if its directory is absent.
    /// `was_clean_shutdown` means that the broker synced and closed all files before it last
    /// stopped, so the tail need not be scanned.
    pub fn open(
        env: &LogEnv,
        key: PartitionKey,
        config: LogConfig,
        now: Now,
        was_clean_shutdown: bool,
    ) -> Result<(Log, RecoveryReport), LogError> {
        let env = Arc::new(env.clone());
        let dir = files::partition_dir(key);
        let mut names = match env.disk.list(&dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                env.disk
                    .create_dir_all(&dir)
                    .map_err(LogError::io("create", &dir))?;
                PartitionFiles::default()
            }
            listed => PartitionFiles::from_listing(listed.map_err(LogError::io("list", &dir))?),
        };
        leftovers::remove(&env, key, &mut names)?;
        let opener = LogOpener {
            compaction: StoredCompaction::read(&*env.disk, key, &names)?,
            mark: env.marks.get(key),
            env,
            key,
            config,
            now,
            files: names,
        };
        if was_clean_shutdown && let Some(log) = opener.open_clean()? {
            let report = RecoveryReport {
                damaged: log.damaged(),
                ..RecoveryReport::default()
            };
            return Ok((log, report));
        }
        tail::recover(opener)
    }
}
