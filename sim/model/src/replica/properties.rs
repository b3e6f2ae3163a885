//! The safety properties, which must hold in every state.

use super::state::State;

pub(super) const NO_LOSS: &str = "the leader has every acknowledged record";
pub(super) const AGREEMENT: &str = "replicas and the tier agree below the high watermark";
pub(super) const COMPLETENESS: &str = "in-sync and eligible replicas have every committed record";
pub(super) const DELETION: &str = "in-sync replicas keep deleted records deleted";
pub(super) const NO_REUSE: &str = "a committed offset never has another record";
pub(super) const EMPTY_GAPS: &str = "a recorded gap yields no record";
pub(super) const LASTING_DELETION: &str = "a deletion holds across a loss";
pub(super) const NO_PANIC: &str = "no broker panics";

pub(super) fn leader_has_acknowledged_records(state: &State) -> bool {
    let acknowledged = &state.history.acknowledged;
    state
        .leader()
        .is_none_or(|id| state.holds(id, acknowledged))
}

pub(super) fn replicas_agree(state: &State) -> bool {
    let committed = &state.history.committed;
    let readable = state.ids().map(|id| state.readable(id));
    readable
        .chain([state.tier, state.history.acknowledged])
        .all(|records| committed.includes(&records))
}

pub(super) fn candidates_have_committed_records(state: &State) -> bool {
    let partition = state.partition();
    let mut candidates = partition.isr.iter().chain(&partition.eligible);
    candidates.all(|id| state.holds(id.0, &state.history.committed))
}

pub(super) fn deleted_records_stay_deleted(state: &State) -> bool {
    state.partition().isr.iter().all(|id| {
        let log_start = state.log(id.0).map(|log| log.durable_log_start);
        log_start.unwrap_or_default() >= state.history.deleted_before
    })
}

pub(super) fn offsets_are_never_reused(state: &State) -> bool {
    let committed = state.brokers.iter().map(|it| it.committed_records());
    committed
        .chain([state.tier])
        .all(|records| state.history.ever_committed.includes(&records))
}

pub(super) fn gaps_yield_no_record(state: &State) -> bool {
    let gaps = &state.bounds().gaps;
    let is_in_gap = |(offset, _)| gaps.iter().any(|it| (it.start..it.end).contains(&offset));
    let readable = state.ids().map(|id| state.readable(id));
    !readable
        .chain([state.tier])
        .any(|records| records.iter().any(is_in_gap))
}

/// Checks only the leader of the current epoch. A deposed leader may not know of a later deletion,
/// and keeps serving reads until its lease ends.
pub(super) fn leader_serves_no_deleted_record(state: &State) -> bool {
    let epoch = Some(state.partition().leader_epoch);
    let leader = state
        .brokers
        .iter()
        .find(|it| it.view.role.leading_epoch() == epoch);
    let start = leader.and_then(|it| it.log.as_ref()?.served_start);
    start.is_none_or(|start| start >= state.history.ever_deleted_before)
}

/// Whether the basic safety properties hold. If one of them is violated, there is no point in
/// checking that the partition recovers.
pub(super) fn is_safe(state: &State) -> bool {
    !state.has_panicked
        && leader_has_acknowledged_records(state)
        && replicas_agree(state)
        && candidates_have_committed_records(state)
        && deleted_records_stay_deleted(state)
}
