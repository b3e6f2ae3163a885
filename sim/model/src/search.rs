//! Runs a model to completion and reports the result.

use std::fmt::{self, Debug, Display};
use std::hash::Hash;

use stateright::{Checker, HasDiscoveries, Model};

/// Selects the bounds of a search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Size {
    /// Small enough for `cargo test` in a debug build.
    Small,
    /// The bounds of `cargo xtask prove model`.
    Full,
}

/// A search that the binary can run by name.
pub(crate) struct Search {
    /// The protocol and the scenario, such as `quorum/election`.
    pub(crate) name: String,
    pub(crate) run: Box<dyn Fn(Size) -> Report>,
}

/// The result of a search.
#[derive(Debug)]
pub(crate) struct Report {
    pub(crate) bounds: String,
    /// Number of distinct states.
    pub(crate) states: usize,
    /// Number of actions on the longest of the shortest paths to a state.
    pub(crate) depth: usize,
    /// A search stops soon after its first violation.
    pub(crate) violations: Vec<Violation>,
    /// The `sometimes` properties that no state satisfied.
    pub(crate) unreached: Vec<&'static str>,
}

/// A counterexample to an `always` property.
#[derive(Debug)]
pub(crate) struct Violation {
    pub(crate) property: &'static str,
    /// The actions that lead to the violation, and then the violating state.
    pub(crate) trace: Vec<String>,
}

impl Report {
    /// Whether every property holds.
    pub(crate) fn is_ok(&self) -> bool {
        self.violations.is_empty() && self.unreached.is_empty()
    }

    #[cfg(test)]
    pub(crate) fn violates(&self, property: &str) -> bool {
        self.violations.iter().any(|it| it.property == property)
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (states, depth) = (self.states, self.depth);
        write!(f, "{states} states, depth {depth} ({})", self.bounds)?;
        for Violation { property, trace } in &self.violations {
            write!(f, "\nviolated: {property}\n  {}", trace.join("\n  "))?;
        }
        if self.violations.is_empty() {
            for property in &self.unreached {
                write!(f, "\nnever reached: {property}")?;
            }
        }
        Ok(())
    }
}

/// Searches `model` breadth first, until it is exhausted or a property is violated.
///
/// The search runs on another thread. Planted bugs are thread-local, so a model that has one must
/// plant it in `next_state`.
pub(crate) fn check<M>(model: M, bounds: String) -> Report
where
    M: Model + Send + Sync + 'static,
    M::State: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    M::Action: Clone + Debug + PartialEq,
{
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures);
    let checker = checker.spawn_bfs().join();
    let model = checker.model();
    let mut discoveries = checker.discoveries();
    let (mut violations, mut unreached) = (Vec::new(), Vec::new());
    for property in model.properties() {
        let is_invariant = property.expectation.discovery_is_failure();
        match discoveries.remove(property.name) {
            Some(path) if is_invariant => {
                let state = format!("{:?}", path.last_state());
                let actions = path.into_actions();
                let actions = actions.iter().map(|action| model.format_action(action));
                violations.push(Violation {
                    property: property.name,
                    trace: actions.chain([state]).collect(),
                });
            }
            None if !is_invariant => unreached.push(property.name),
            _ => {}
        }
    }
    Report {
        bounds,
        states: checker.unique_state_count(),
        depth: checker.max_depth().saturating_sub(1),
        violations,
        unreached,
    }
}
