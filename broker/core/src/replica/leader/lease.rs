//! Appends without a lease from the quorum.
//!
//! An `acks=all` append is acknowledged once every ISR member has stored it under this leader epoch. A clean election picks
//! one of those members, which stops fetching then. So a deposed leader acknowledges nothing that its successor lacks, as
//! long as the ISR holds a follower. Weaker acknowledgements have no such witness and need the lease.

use headwater_log::planted::{self, Bug};

use super::Leader;
use crate::limits::APPEND_WAIT_WITHOUT_LEASE_MS_MAX;
use crate::replica::local::LocalLog;
use crate::replica::messages::{Acks, Output, Rejection, StepContext};

impl Leader {
    pub(super) fn may_acknowledge(
        &self,
        local: &LocalLog,
        context: &StepContext,
        acks: Acks,
    ) -> bool {
        let has_lease = planted::instead(Bug::SessionIgnored, !context.lease_expired, true);
        let has_witness = self.in_sync.count() >= local.config.min_in_sync.max(2)
            && local.high_watermark >= self.stalled_end;
        has_lease || (acks == Acks::All && context.within_grace && has_witness)
    }

    /// Fails the waiting requests that may no longer be acknowledged.
    pub(in crate::replica) fn enforce_lease(
        &mut self,
        local: &LocalLog,
        context: &StepContext,
        outputs: &mut Vec<Output>,
    ) {
        if self.may_acknowledge(local, context, Acks::Leader) {
            return;
        }
        if self.waiting.longest_wait_ms(context.now) > APPEND_WAIT_WITHOUT_LEASE_MS_MAX {
            self.stalled_end = local.log.end();
        }
        if self.may_acknowledge(local, context, Acks::All) {
            self.waiting.fail_acks_leader(outputs)
        } else {
            self.fail_pending(&Rejection::NotLeader, outputs)
        }
    }
}
