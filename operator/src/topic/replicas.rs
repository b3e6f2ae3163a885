//! Pure planning of changes to the replication factor and the minimum ISR size, including when each
//! is safe to apply.

use headwater_crds::ReplicationPlan;
use headwater_proto::v1;

use super::validate::ValidTopic;

/// Copy rate assumed for a plan's time estimate.
const COPY_BYTES_PER_MINUTE: u64 = 60 * (50 << 20);

/// Returns the part of the spec that is safe to request now, given the plan published in the
/// status.
pub(super) fn applicable_now(
    valid: &ValidTopic,
    actual: &v1::Topic,
    partitions: &[v1::Partition],
    published: Option<&ReplicationPlan>,
) -> ValidTopic {
    let smallest_isr_size = partitions
        .iter()
        .map(|partition| match partition.leader {
            ..0 => 0,
            _ => partition.in_sync_replicas.len() as i32,
        })
        .min()
        .unwrap_or_default();
    let current_min_isr = actual
        .effective_config
        .unwrap_or_default()
        .min_in_sync_replicas();
    let (from, to) = (
        actual.replication_factor,
        valid
            .replication_factor
            .unwrap_or(actual.replication_factor),
    );
    let mut applicable = valid.clone();
    // Defer a change of the replication factor until its plan has been published in the status.
    // Also defer a decrease while any partition is below its minimum ISR size.
    let is_published =
        published.is_some_and(|plan| plan.requested && (plan.from, plan.to) == (from, to));
    if from != to && !is_published || to < from && smallest_isr_size < current_min_isr {
        applicable.replication_factor = None;
    }
    // Defer an increase of the minimum ISR size beyond the current ISR size, because writes would
    // be rejected until the new replicas have caught up. A minimum above the replication factor is
    // not deferred, so that the cluster rejects it.
    let requested_min_isr = valid.config.min_in_sync_replicas();
    if requested_min_isr > current_min_isr.max(smallest_isr_size) && requested_min_isr <= to {
        applicable.config.min_in_sync_replicas =
            actual.config.unwrap_or_default().min_in_sync_replicas;
    }
    applicable
}

/// Returns the replication plan for the status. A plan that is already published keeps its original
/// estimates, so that the status is not rewritten whenever the partitions grow.
pub(super) fn plan(
    valid: &ValidTopic,
    actual: &v1::Topic,
    partitions: &[v1::Partition],
    published: Option<&ReplicationPlan>,
) -> Option<ReplicationPlan> {
    let from = actual.replication_factor;
    let to = valid
        .replication_factor
        .unwrap_or(valid.replication_factor_default.max(from));
    let requested = valid.replication_factor.is_some();
    let published = published.filter(|plan| (plan.to, plan.requested) == (to, requested));
    if from == to {
        let is_done = |partition: &v1::Partition| {
            [partition.replicas.len(), partition.in_sync_replicas.len()] == [to as usize; 2]
        };
        return published
            .filter(|_| !partitions.iter().all(is_done))
            .cloned();
    }
    if let Some(plan) = published.filter(|plan| plan.from == from) {
        return Some(plan.clone());
    }
    let size: i64 = partitions
        .iter()
        .map(|partition| partition.size_bytes)
        .sum();
    let bytes = size * i64::from((to - from).max(0));
    Some(ReplicationPlan {
        from,
        to,
        requested,
        bytes,
        minutes: (bytes as u64).div_ceil(COPY_BYTES_PER_MINUTE) as i64,
        risk: describe_risk(from, to),
    })
}

fn describe_risk(from: i32, to: i32) -> String {
    match to {
        _ if from < to => "copying uses disk space and bandwidth; no replica is removed".to_owned(),
        1 => "replicas are deleted; afterwards each restart pauses partitions, and one lost volume loses records".to_owned(),
        _ => format!("replicas are deleted; afterwards {to} lost volumes lose records"),
    }
}
