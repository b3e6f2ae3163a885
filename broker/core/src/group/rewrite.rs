//! Keeping the log short: every group is written again from time to time, and what lies before can go.
//!
//! With `G` for what the groups take ([`Groups::bytes`](super::state::Groups::bytes); written they take less), this
//! begins when the log is longer than `log_bytes_rewrite + 3 G`. Until it ends at most `G` is written for it, and no more
//! than that for other reasons but for a turn. So the log never takes more than `log_bytes_rewrite + 5 G` and what one
//! turn writes. A rewrite that a restart cuts short begins anew, and what it has written stays until then.

use headwater_log::planted::{self, Bug};

use super::coordinator::{Coordinator, Rewrite};
use super::effect::Output;
use super::limits::REWRITE_TURNS_MAX;
use super::record::encode;
use super::state::Change;

impl Coordinator {
    /// Writes some groups again, if the log is long. `log_bytes` is how long it was before this turn.
    pub(super) fn rewrite(&mut self, log_bytes: u64) {
        if self.context.storage_full {
            return;
        }
        let start = self.outbox.end_batch();
        let written_bytes = self.outbox.log_bytes() - log_bytes;
        let mut rewrite = match self.rewrite.take() {
            Some(rewrite) => rewrite,
            None if self.outbox.log_bytes() > self.log_bytes_max() => Rewrite {
                start,
                log_bytes_before: self.outbox.log_bytes(),
                last: None,
            },
            None => return,
        };
        let enough_bytes = written_bytes + self.groups.bytes() as u64 / REWRITE_TURNS_MAX;
        let mut rewritten_bytes = 0;
        while let Some((key, group)) = self.groups.behind(rewrite.last.as_ref()).next() {
            if rewritten_bytes >= enough_bytes {
                self.rewrite = Some(rewrite);
                return;
            }
            for change in group.changes() {
                if planted::instead(Bug::GroupRewriteForgets, false, true)
                    && matches!(change, Change::Topic { .. })
                {
                    continue;
                }
                let value = encode(key, &change);
                rewritten_bytes += value.len() as u64;
                self.outbox.write(value, self.context.now.wall_ms);
            }
            rewrite.last = Some(key.clone());
        }
        let end = match planted::instead(Bug::GroupStartEarly, false, true) {
            true => start,
            false => self.outbox.end(),
        };
        self.outbox.forget_bytes(rewrite.log_bytes_before);
        self.outbox.after(end, Output::MoveStart(rewrite.start));
    }

    /// When to write everything again.
    fn log_bytes_max(&self) -> u64 {
        self.config.log_bytes_rewrite + 3 * self.groups.bytes() as u64
    }
}
