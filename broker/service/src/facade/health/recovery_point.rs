//! The health finding for changes that have not reached the tier within the configured recovery
//! point objective.

use headwater_log::PartitionKey;
use headwater_tier::TierStatusSnapshot;

use crate::runtime::findings::{Finding, FindingReason as Reason};
use crate::tier::BrokerTier;

pub(super) fn finding(
    tier: &BrokerTier,
    status: &TierStatusSnapshot,
    wall_ms: i64,
    topic_name: impl Fn(&PartitionKey) -> String,
) -> Option<Finding> {
    let seconds = tier.settings.recovery_point?.as_secs();
    let records = status.missed_recovery_point.map(|missed| {
        format!(
            "a change of {}/{} from {} s ago (overdue partitions on this broker: {})",
            topic_name(&missed.oldest),
            missed.oldest.index,
            wall_ms.saturating_sub(missed.since_ms).max(0) / 1_000,
            missed.partition_count
        )
    });
    let overdue = [
        records.as_deref(),
        status
            .is_offset_backup_overdue
            .then_some("committed offsets"),
        status.is_snapshot_overdue.then_some("a metadata snapshot"),
    ];
    let overdue = Vec::from_iter(overdue.into_iter().flatten()).join(", ");
    (!overdue.is_empty()).then(|| {
        let message = format!(
            "tier.recovery_point of {seconds} s has passed, and the tier still lacks {overdue}"
        );
        Finding::new(Reason::RecoveryPointMissed, tier.url.clone(), message)
    })
}
