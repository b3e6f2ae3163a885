//! Invariants of generations, checked against what members received.

use std::collections::BTreeMap;

use headwater_core::group::classic::GenerationId;

/// A group's index and one of its generations.
type Generation = (usize, i32);

/// The leaders and assignments reported for each generation.
#[derive(Debug, Default)]
pub(super) struct ClassicCheck {
    /// The index of each generation's leader.
    leaders: BTreeMap<Generation, usize>,
    /// The number that each generation's leader gave its assignment.
    assignments: BTreeMap<Generation, u64>,
}

impl ClassicCheck {
    /// Checks the leader that a member receives for a generation. Returns any violation.
    pub(super) fn joined(
        &mut self,
        group: usize,
        generation: GenerationId,
        leader: usize,
    ) -> Option<String> {
        let known = *self.leaders.entry((group, generation.0)).or_insert(leader);
        (known != leader)
            .then(|| format!("{generation:?} of classic {group} is led by {known} and by {leader}"))
    }

    /// Checks the assignment that a member receives. Returns any violation.
    pub(super) fn synced(
        &mut self,
        group: usize,
        generation: GenerationId,
        number: u64,
    ) -> Option<String> {
        let known = self.assignments.entry((group, generation.0));
        let known = *known.or_insert(number);
        (known != number).then(|| {
            format!(
                "{generation:?} of classic {group} is divided twice, as {known} and as {number}"
            )
        })
    }

    /// Checks an accepted commit. Returns any violation.
    pub(super) fn committed(&self, group: usize, generation: GenerationId) -> Option<String> {
        let later = (group, generation.0 + 1)..(group + 1, 0);
        let (later, _) = self.assignments.range(later).next()?;
        Some(format!(
            "a commit of {generation:?} was taken after {later:?} was divided"
        ))
    }
}
