//! The pause of cleanup after a restore or a recovery, whose topic settings may be outdated.
//!
//! *Cleanup* is every deletion that no request asks for: retention, compaction, garbage collection
//! and the expiry of group offsets.

use super::Image;
use crate::limits::CLEANUP_PAUSE_MS;
use crate::metadata::applied::Applied;
use crate::metadata::command::Command;
use crate::metadata::feature_level::RECOVERY_LEVEL;

/// A pause of cleanup. It lasts until [`Command::ResumeCleanup`] is applied, even if its end time
/// has passed. So the code that deletes records need not trust a clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CleanupPause {
    /// The time at which cleanup resumes, in Unix milliseconds. `None` until the cluster's first
    /// start after the restore or recovery.
    pub end_time_ms: Option<i64>,
}

impl Image {
    /// Pauses cleanup for [`CLEANUP_PAUSE_MS`] from the cluster's next start. This bypasses the
    /// metadata log, so use it only while building an image.
    pub fn pause_cleanup(&mut self) {
        self.cleanup_pause = Some(CleanupPause { end_time_ms: None });
    }

    pub fn cleanup_pause(&self) -> Option<CleanupPause> {
        self.cleanup_pause
    }

    pub fn is_cleanup_paused(&self) -> bool {
        self.cleanup_pause.is_some()
    }

    /// Returns the command that schedules or ends the pause, if one is due.
    pub fn due_cleanup_command(&self, wall_ms: i64, wall_clock_suspect: bool) -> Option<Command> {
        if wall_clock_suspect {
            return None;
        }
        match self.cleanup_pause?.end_time_ms {
            None => Some(Command::ScheduleCleanup {
                time_ms: wall_ms.saturating_add_unsigned(CLEANUP_PAUSE_MS),
            }),
            Some(end_ms) => (end_ms <= wall_ms).then_some(Command::ResumeCleanup),
        }
    }

    /// Returns the feature level that a broker must support to use this image. While cleanup is
    /// paused, that is at least `RECOVERY_LEVEL`, because an older broker would ignore the pause.
    /// The pause does not raise the cluster's own feature level, because that could start
    /// compaction.
    pub(in crate::metadata) fn required_feature_level(&self) -> u32 {
        match self.cleanup_pause {
            Some(_) => self.feature_level.max(RECOVERY_LEVEL),
            None => self.feature_level,
        }
    }

    pub(super) fn schedule_cleanup(&mut self, time_ms: i64) -> Applied {
        match &mut self.cleanup_pause {
            Some(pause) if pause.end_time_ms.is_none() => {
                pause.end_time_ms = Some(time_ms);
                Applied::CleanupPauseChanged
            }
            _ => Applied::NoChange,
        }
    }

    pub(super) fn resume_cleanup(&mut self) -> Applied {
        match self.cleanup_pause.take() {
            Some(_) => Applied::CleanupPauseChanged,
            None => Applied::NoChange,
        }
    }
}
