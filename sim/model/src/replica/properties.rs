//! The safety properties, which must hold in every state.

use super::state::State;

pub(super) const NO_LOSS: &str = "the leader has every acknowledged record";
pub(super) const AGREEMENT: &str = "replicas and the tier agree below the high watermark";
pub(super) const COMPLETENESS: &str = "in-sync and eligible replicas have every committed record";
pub(super) const DELETION: &str = "in-sync replicas keep deleted records deleted";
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
        .all(|records| {
            records
                .iter()
                .all(|(offset, record)| committed[offset] == Some(record))
        })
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

pub(super) fn is_safe(state: &State) -> bool {
    !state.has_panicked
        && leader_has_acknowledged_records(state)
        && replicas_agree(state)
        && candidates_have_committed_records(state)
        && deleted_records_stay_deleted(state)
}
