//! Searches of the replication protocol for one partition. `docs/internals/design/replication.md`
//! lists the bounds and the limits of the model.
//!
//! Brokers run `Replica::step` on real logs, and the metadata is a real `Image`. The quorum is
//! assumed to be correct: it applies commands in one order, and brokers see them late.

mod action;
mod broker;
mod interned;
mod metadata;
mod properties;
mod records;
mod recovery;
mod scenario;
mod scenarios;
mod snapshot;
mod state;
#[cfg(test)]
mod tests;
mod transitions;

use std::sync::{Mutex, MutexGuard};

use headwater_log::planted::{self, Bug};
use stateright::{Model, Property};

use self::action::{Action, Executor, protocol_actions};
use self::properties::{
    AGREEMENT, COMPLETENESS, DELETION, EMPTY_GAPS, LASTING_DELETION, NO_LOSS, NO_PANIC, NO_REUSE,
};
use self::recovery::{RECOVERY, Recovery};
use self::scenario::Scenario;
use self::state::State;
use crate::{Report, Search, check};

pub(crate) fn searches() -> Vec<Search> {
    let search = |&(name, scenario): &(&str, scenarios::Constructor)| Search {
        name: format!("replica/{name}"),
        run: Box::new(move |size| search(scenario(size), None)),
    };
    scenarios::ALL.iter().map(search).collect()
}

fn search(scenario: Scenario, bug: Option<Bug>) -> Report {
    planted::plant(bug);
    let mut executor = scenario.executor();
    let initial = scenario.initial_state(&mut executor);
    let bounds = scenario.to_string();
    let caches = Mutex::new((executor, Recovery::default()));
    check(
        Cluster {
            scenario,
            bug,
            initial,
            caches,
        },
        bounds,
    )
}

struct Cluster {
    scenario: Scenario,
    bug: Option<Bug>,
    initial: State,
    caches: Mutex<(Executor, Recovery)>,
}

/// An action, tagged with the budget that it uses.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Step {
    Protocol(Action),
    Client(Action),
    Scripted(Action),
    Fault(Action),
}

impl Cluster {
    /// All production code runs under this lock, so the bug is planted here.
    fn caches(&self) -> MutexGuard<'_, (Executor, Recovery)> {
        planted::plant(self.bug);
        self.caches.lock().expect("a panic ends the search")
    }
}

impl Model for Cluster {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        vec![self.initial.clone()]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        let Scenario { script, faults, .. } = &self.scenario;
        protocol_actions(state, |action| steps.push(Step::Protocol(action)));
        steps.extend(
            (0..state.delayed.len())
                .map(Action::Deliver)
                .map(Step::Protocol),
        );
        steps.extend(
            script
                .get(script.len() - usize::from(state.budget.scripted))
                .copied()
                .map(Step::Scripted),
        );
        for id in state.ids() {
            if self.scenario.has_tier {
                steps.extend([Action::Upload(id), Action::Tick(id)].map(Step::Protocol));
            }
            if state.budget.appends > 0 && state.broker(id).leads() {
                steps.push(Step::Client(Action::Append(id)));
            }
            for fault in faults.iter().filter(|_| state.budget.faults > 0) {
                steps.extend(fault.actions(state, id).into_iter().map(Step::Fault));
            }
        }
    }

    fn next_state(&self, state: &State, step: Step) -> Option<State> {
        let (Step::Protocol(action)
        | Step::Client(action)
        | Step::Scripted(action)
        | Step::Fault(action)) = step;
        let mut next = self.caches().0.next(state, action)?;
        match step {
            Step::Protocol(_) => {}
            Step::Client(_) => next.budget.appends -= 1,
            Step::Scripted(_) => next.budget.scripted -= 1,
            Step::Fault(_) => next.budget.faults -= 1,
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Cluster>> {
        let mut all: Vec<Property<Cluster>> = vec![
            Property::always(NO_PANIC, |_, state: &State| !state.has_panicked),
            Property::always(NO_LOSS, |_, it| {
                properties::leader_has_acknowledged_records(it)
            }),
            Property::always(AGREEMENT, |_, it| properties::replicas_agree(it)),
            Property::always(COMPLETENESS, |_, it| {
                properties::candidates_have_committed_records(it)
            }),
            Property::always(DELETION, |_, it| {
                properties::deleted_records_stay_deleted(it)
            }),
            Property::always(NO_REUSE, |_, it| properties::offsets_are_never_reused(it)),
            Property::always(EMPTY_GAPS, |_, it| properties::gaps_yield_no_record(it)),
            Property::always(LASTING_DELETION, |_, it| {
                properties::leader_serves_no_deleted_record(it)
            }),
            Property::always(RECOVERY, |cluster: &Cluster, state| {
                let (executor, recovery) = &mut *cluster.caches();
                recovery.is_possible(executor, state)
            }),
        ];
        let goals = self.scenario.goals.iter();
        all.extend(goals.map(|&(name, is_reached)| Property::sometimes(name, is_reached)));
        all
    }
}
