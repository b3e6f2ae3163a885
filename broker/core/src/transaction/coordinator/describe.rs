//! Describes transactional ids.

use super::TransactionCoordinator;
use super::change::IdState;
use crate::names::TransactionalId;
use crate::transaction::{Description, Participant, Phase, TransactionError};

fn description(
    id: &TransactionalId,
    state: &IdState,
    participants: Vec<Participant>,
) -> Description {
    Description {
        id: id.clone(),
        producer: state.producer,
        timeout_ms: state.timeout_ms,
        phase: state.phase,
        since_ms: state.since_ms,
        participants,
    }
}

impl TransactionCoordinator<'_> {
    pub(super) fn describe(&self, id: &TransactionalId) -> Result<Description, TransactionError> {
        let state = self.state.ids.state(id).ok_or(TransactionError::NotFound)?;
        let participants = match (state.phase, self.state.progress.get(id)) {
            (Phase::Ending(_), Some(progress)) => progress.unmarked.keys().copied().collect(),
            _ => state.participants.keys().copied().collect(),
        };
        Ok(description(id, state, participants))
    }

    pub(super) fn list(&self, after: Option<&TransactionalId>, max: usize) -> Vec<Description> {
        let entries = self.state.ids.after(after).take(max);
        entries
            .map(|(id, entry)| description(id, &entry.state, Vec::new()))
            .collect()
    }
}
