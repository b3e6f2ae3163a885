//! Cleanup, such as retention and compaction, is paused after a restore or a recovery. This task
//! sets the time at which the pause ends, and resumes cleanup at that time.

use headwater_core::metadata::{Applied, Command};

use crate::metadata::MetadataHandle;
use crate::runtime::clock::{Clock, format_timestamp};
use crate::runtime::limits::MONITOR_INTERVAL;

/// Ends the pause of cleanup when it is due. Returns once cleanup is not paused: no command starts
/// a pause, so it cannot be paused again.
pub(crate) async fn end_pause_when_due(metadata: MetadataHandle, clock: Clock) {
    while metadata.image().is_cleanup_paused() {
        let due = metadata
            .image()
            .due_cleanup_command(clock.now().wall_ms, clock.is_suspect());
        // Ignore a failure. The command is then due again in the next round.
        if let Some(command) = due
            && let Ok(Applied::CleanupPauseChanged) = metadata.propose(command.clone()).await
        {
            if let Command::ScheduleCleanup { time_ms } = command {
                let until = format_timestamp(time_ms);
                tracing::warn!(until, "cleanup is paused after a restore or a recovery");
            } else {
                tracing::info!("the pause of cleanup has ended");
            }
        }
        tokio::time::sleep(MONITOR_INTERVAL).await;
    }
}
