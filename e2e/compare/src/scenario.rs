//! The types that describe a scenario.

use crate::bench::Bench;
use crate::figures::{Figure, Row};
use crate::rounds::Rounds;
use crate::special::Special;
use crate::systems::Class;
use crate::work::{BULK, Floor, Work};

/// A benchmark that runs on all systems.
pub(crate) struct Scenario {
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    /// Describes the workload and any ways in which it is unfair to a system.
    pub(crate) about: &'static str,
    pub(crate) work: What,
    /// Each system is measured once in each of these classes. Unused for special workloads.
    pub(crate) classes: &'static [Class],
    /// Whether to do only one run, because the scenario is slow or varies little.
    pub(crate) once: bool,
    /// Columns of the table. The first `drawn` of them are also plotted.
    pub(crate) columns: &'static [Figure],
    pub(crate) drawn: usize,
    pub(crate) floors: &'static [Floor],
    pub(crate) aims: &'static [Aim],
}

impl Scenario {
    /// Runs the scenario. Failures are recorded in their rows.
    pub(crate) fn run(&self, bench: &mut Bench) -> Vec<Row> {
        let touched_bytes = match self.work {
            What::Load(work) => bench.scaled(work).stored().total_bytes(),
            What::Special(_) => BULK.records.total_bytes(),
        };
        let mut rounds = Rounds::new(self.id, self.runs(bench.effort.runs), 2 * touched_bytes);
        match self.work {
            What::Load(work) => bench.run_load(work, self.classes, self.floors, &mut rounds),
            What::Special(special) => {
                while rounds.next() {
                    special(bench, &mut rounds);
                }
            }
        }
        rounds.rows()
    }

    /// Returns whether `name` is the id, or its prefix up to a dash.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        let rest = self.id.strip_prefix(name);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    }

    /// Returns the number of runs to do, given the requested number.
    pub(crate) fn runs(&self, asked: usize) -> usize {
        if self.once { 1 } else { asked }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum What {
    /// The same load for every system in turn.
    Load(Work),
    Special(Special),
}

/// A performance target on the medians.
pub(crate) enum Aim {
    /// One metric is at least `at_least` times another.
    Ratio {
        what: &'static str,
        of: (&'static str, Figure),
        to: (&'static str, Figure),
        at_least: f64,
    },
    /// A metric has an upper bound.
    AtMost {
        what: &'static str,
        of: (&'static str, Figure),
        most: f64,
    },
}

impl Aim {
    pub(crate) fn what(&self) -> &'static str {
        match self {
            Aim::Ratio { what, .. } | Aim::AtMost { what, .. } => what,
        }
    }

    /// Formats a value for this target, without a unit.
    pub(crate) fn show(&self, value: f64) -> String {
        match self {
            Aim::Ratio { .. } => format!("{value:.2}"),
            Aim::AtMost { of, .. } => of.1.show(value),
        }
    }
}
