//! The local part of a log: its start offset, and local retention of data that is also in the tier.

use crate::LogError;
use crate::config::Now;
use crate::jobs::StartJob;
use crate::log::Log;
use headwater_record::Offset;

/// Limits on the local copies of tiered data. A limit of `None` deletes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LocalRetention {
    /// Local copies older than this may be deleted. With 0, all may be deleted, regardless of the
    /// clock.
    pub ms: Option<u64>,
    /// The oldest segments may be deleted as long as the remaining ones, including the active one,
    /// hold at least this many bytes.
    pub bytes: Option<u64>,
}

impl Log {
    /// Returns the base offset of the active segment. All local data below it is in sealed
    /// segments.
    pub fn sealed_end(&self) -> Offset {
        self.active().base_offset()
    }

    /// Returns the first offset on this disk. Records between the log start and this offset are in
    /// the tier.
    pub fn local_start(&self) -> Offset {
        self.local_start
    }

    /// Returns the offset from which another replica starts copying this log: the base offset of
    /// the segment that contains the local start. The local start itself may be in the middle of a
    /// batch, and batches are copied whole. If a read has found damage among the deleted records of
    /// that segment, copying starts after the damage.
    pub fn copy_start(&self) -> Offset {
        self.first_retained_base()
            .max(self.shared.deleted_damage_end())
    }

    /// Returns the log start that survives a crash. Records below it never reappear.
    pub fn durable_log_start(&self) -> Offset {
        self.shared.durable_starts().log
    }

    /// Computes the new local start offset that local retention allows now, without changing
    /// anything. It is the end of a segment, and exceeds neither `tiered_end` nor the base offset
    /// of the active segment. Returns `None` if there is nothing to delete.
    pub fn plan_local_retention(
        &self,
        now: Now,
        tiered_end: Offset,
        retention: LocalRetention,
    ) -> Option<Offset> {
        self.deletable_prefix_end(tiered_end, |segment, remaining_bytes| {
            retention.ms == Some(0)
                || retention
                    .bytes
                    .is_some_and(|retention_bytes| remaining_bytes >= retention_bytes)
                || self.is_older_than(segment, retention.ms, now)
        })
    }

    /// Advances the local start towards `to`, at most to the active segment's base. The log start
    /// is unchanged. The caller guarantees that everything below `to` is in the tier. Durable once
    /// the returned job has run; `reclaim` then unlinks the segments entirely below it.
    pub fn drop_local(&mut self, to: Offset) -> Result<StartJob, LogError> {
        self.check_usable()?;
        let to = to.min(self.active().base_offset());
        if to > self.local_start {
            self.invalidate_state_file();
            self.local_start = to;
            // Dropping a damaged copy loses nothing: the tier has an intact one.
            self.shared.clip_damage(to, self.end);
        }
        Ok(self.start_job())
    }

    /// Moves the log start offset backwards, which no other operation does. This is for when
    /// recovery could not read the persisted log start (see
    /// [`start_lost`](crate::RecoveryReport::start_lost)) and used the local start in its place,
    /// although the tier holds older records.
    ///
    /// Call it before an epoch starts. The local start is unchanged. Durable once the returned job
    /// has run. Fails with `OutOfRange` if `to` is below the durable log start.
    pub fn restore_start(&mut self, to: Offset) -> Result<StartJob, LogError> {
        self.check_usable()?;
        let durable_start = self.shared.durable_starts().log;
        if to < durable_start {
            return Err(LogError::OutOfRange {
                requested: to,
                start: durable_start,
                end: self.end,
            });
        }
        if to < self.log_start {
            self.invalidate_state_file();
            self.log_start = to;
        }
        Ok(self.start_job())
    }
}
