//! The finding for transactions that block readers.

use crate::facade::Broker;
use crate::runtime::findings::{Finding, FindingReason};

/// A partition is reported as stalled once its last stable offset has not moved for some time. That
/// time is `transactions.timeout_max` divided by this number.
const STALL_DIVISOR: u32 = 3;
/// One transaction can stall many partitions.
const FINDINGS_MAX: usize = 10;

impl Broker {
    pub(super) fn stalled_partition_findings(&self) -> Vec<Finding> {
        let (now_ms, limit) = (
            self.now().monotonic_ms,
            self.settings.transaction_timeout_max / STALL_DIVISOR,
        );
        let mut handles = self.registry.handles();
        handles.retain(|it| {
            it.published()
                .is_some_and(|it| it.unstable_since_ms.is_some())
        });
        handles.sort_by_key(|handle| handle.key);
        let stalled = handles.into_iter().filter_map(|handle| {
            let state = handle.published().filter(|it| it.serving_epoch.is_some())?;
            let stalled_ms = now_ms.saturating_sub(state.unstable_since_ms?);
            let topic = self.topic_of(handle.key).filter(|_| u128::from(stalled_ms) >= limit.as_millis())?;
            let message = format!(
                "an open transaction has kept the last stable offset at {} for {} s; the high watermark is {}",
                state.last_stable_offset,
                stalled_ms / 1_000,
                state.high_watermark
            );
            let subject = format!("{topic}/{}", handle.key.index);
            let finding = Finding::new(FindingReason::StableOffsetStalled, subject, message);
            Some(match state.blocking_producer {
                Some(producer) => finding.with_arguments(["--producer-id", &producer.to_string()]),
                None => finding.with_remedy("its marker waits for the replicas; see TOO_FEW_IN_SYNC"),
            })
        });
        stalled.take(FINDINGS_MAX).collect()
    }
}
