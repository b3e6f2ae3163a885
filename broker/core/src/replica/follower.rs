//! A follower takes over its leader's log, byte for byte.
//!
//! It writes only what begins where its log ends, under the epochs of the leader's log, and cuts
//! what the leader has other records for. Never what is committed: for that an election outside of
//! the in-sync set has to be decided first. If it was away for so long that the leader's disk has
//! only what comes later, it begins anew there.

use bytes::Bytes;
use headwater_log::{LogError, Now};
use headwater_record::{LeaderEpoch, Offset};

use super::effect::{Output, TurnContext};
use super::fetch::{Diverged, Fetch, Records};
use super::local::LocalLog;

/// What a follower knows beside its log.
pub(super) struct Follower {
    pub(super) epoch: LeaderEpoch,
    /// Where the log has to be cut before anything else, or begun anew if it ends before that.
    cut_at: Option<Offset>,
    /// The log start of a log that is begun anew.
    log_start: Offset,
    /// Its producer state.
    producers: Bytes,
    /// They begin with an epoch that the epochs file does not name durably yet.
    epoch_pending: Option<Records>,
}

impl Follower {
    pub(super) fn new(epoch: LeaderEpoch) -> Follower {
        Follower {
            epoch,
            cut_at: None,
            log_start: Offset::ZERO,
            producers: Bytes::new(),
            epoch_pending: None,
        }
    }

    /// What the leader is to be asked for and told now.
    pub(super) fn fetch(&self, local: &LocalLog) -> Option<Fetch> {
        let is_ready = self.cut_at.is_none() && !local.failed;
        is_ready.then(|| Fetch {
            leader_epoch: self.epoch,
            from: local.log.end(),
            last_epoch: local.log.last_epoch(),
            stored_end: local.stored_end(),
        })
    }

    /// The leader has sent records. Those that come once more are passed over.
    pub(super) fn replicate(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        records: Records,
        outputs: &mut Vec<Output>,
    ) {
        let is_busy = self.cut_at.is_some() || self.epoch_pending.is_some();
        if records.leader_epoch == self.epoch && !is_busy && !local.failed {
            self.write(local, context, records, outputs);
        }
    }

    /// The epochs file is as it was asked for.
    pub(super) fn epoch_begun(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        outputs: &mut Vec<Output>,
    ) {
        if let Some(records) = self.epoch_pending.take() {
            self.write(local, context, records, outputs);
        }
    }

    fn write(
        &mut self,
        local: &mut LocalLog,
        context: &TurnContext,
        mut records: Records,
        outputs: &mut Vec<Output>,
    ) {
        let waits = self.append(local, context, &mut records, outputs);
        if local.failed {
            return;
        }
        let high_watermark = records.high_watermark.min(local.log.end());
        local.high_watermark = local.high_watermark.max(high_watermark);
        let start = records.log_start.min(local.high_watermark);
        if start > local.log.log_start() {
            local.move_start(start, outputs);
        }
        self.epoch_pending = waits.then_some(records);
    }

    /// Writes what fits and takes it out of `records`. Returns whether the rest waits for the epochs
    /// file.
    fn append(
        &self,
        local: &mut LocalLog,
        context: &TurnContext,
        records: &mut Records,
        outputs: &mut Vec<Output>,
    ) -> bool {
        // Time retention counts by the leader's clock everywhere.
        let now = Now {
            wall_ms: records.append_time_ms,
            ..context.now
        };
        while let Some(batch) = records.batches.front() {
            let (end, header) = (local.log.end(), batch.header());
            if header.end_offset() > end {
                let epoch = header.leader_epoch;
                let epochs = local.log.last_epoch().unwrap_or_default()..=self.epoch;
                let fits = header.base_offset == end && epochs.contains(&epoch);
                // On a full disk the rest is kept for what makes room.
                if !fits || local.is_full(context) {
                    return false;
                }
                if !local.log.may_append(epoch) {
                    local.begin_epoch(epoch, outputs);
                    return true;
                }
                match local.append(batch, epoch, now) {
                    Ok(_) => {}
                    Err(error) if error.is_full() => return false,
                    Err(error) => {
                        local.storage_failed(error, outputs);
                        return false;
                    }
                }
            }
            records.batches.pop_front();
        }
        false
    }

    /// The leader has other records than this log. An answer to anything but the present fetch is
    /// late: the log may agree by now, and the leader count on what it holds.
    pub(super) fn diverged(
        &mut self,
        local: &LocalLog,
        diverged: &Diverged,
        outputs: &mut Vec<Output>,
    ) {
        let present = self.fetch(local).map(|fetch| fetch.position());
        let cut_at = parting(local, diverged);
        if present == Some(diverged.fetch.position()) && cut_at >= local.high_watermark {
            self.cut_at = Some(cut_at);
            self.log_start = diverged.log_start;
            self.producers = diverged.producers.clone();
            self.epoch_pending = None;
            outputs.push(Output::NeedTruncate);
        }
    }

    /// Cuts the log where it has to be cut, or begins it anew. Blocking.
    pub(super) fn truncate(&mut self, local: &mut LocalLog) -> Result<(), LogError> {
        match self.cut_at.take() {
            Some(start) if !local.failed && start > local.log.end() => {
                local.begin_anew(self.log_start, start, &std::mem::take(&mut self.producers))
            }
            Some(end) if !local.failed => local.log.truncate(end),
            _ => Ok(()),
        }
    }

    /// The leader waits for what was written to be stored.
    pub(super) fn finish(&self, local: &LocalLog, outputs: &mut Vec<Output>) {
        local.need_sync(outputs);
    }
}

/// Where this log and the leader's part, as far as the answer tells.
fn parting(local: &LocalLog, diverged: &Diverged) -> Offset {
    let Some(epoch) = diverged.epoch else {
        return diverged.end;
    };
    match local.log.epoch_end(epoch) {
        Some((own, end)) if own == epoch => end.min(diverged.end),
        // An earlier epoch, about which the leader is asked next.
        Some((_, end)) => end,
        // All that is here is of later epochs.
        None => local.log.local_start(),
    }
}
