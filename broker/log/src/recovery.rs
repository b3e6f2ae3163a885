//! Opens a log: immediately after a clean shutdown, otherwise by scanning the data that the crash
//! may have affected.

mod finish;
mod opening;
pub(crate) mod replay;
mod report;
mod tail;

use crate::LogError;
use crate::config::{LogConfig, Now, PartitionKey};
use crate::env::LogEnv;
use crate::files::{self, Names};
use crate::log::Log;
use opening::Opening;
pub use report::{Cut, RecoveryReport};
use std::io;
use std::sync::Arc;

impl Log {
    /// Opens and recovers a log, or creates an empty one if its directory is absent. `clean` means
    /// that the broker last shut down cleanly (files synced and closed), so the tail need not be
    /// scanned.
    pub fn open(
        env: &LogEnv,
        key: PartitionKey,
        config: LogConfig,
        now: Now,
        clean: bool,
    ) -> Result<(Log, RecoveryReport), LogError> {
        let env = Arc::new(env.clone());
        let dir = files::partition_dir(key);
        let names = match env.disk.list(&dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let created = env.disk.create_dir_all(&dir);
                created.map_err(LogError::io("create", &dir))?;
                Names::default()
            }
            listed => Names::of(listed.map_err(LogError::io("list", &dir))?),
        };
        let opening = Opening {
            mark: env.marks.get(key),
            env,
            key,
            config,
            now,
            names,
        };
        if clean && let Some(log) = opening.closed()? {
            let report = RecoveryReport {
                damaged: log.damaged(),
                ..RecoveryReport::default()
            };
            return Ok((log, report));
        }
        let (log, report) = tail::recover(opening)?;
        log.clamp_commit_mark()?;
        Ok((log, report))
    }
}
