//! The types that describe a scenario.

use crate::bench::Bench;
use crate::clusters::Clusters;
use crate::metrics::{Metric, Row};
use crate::rounds::Rounds;
use crate::special::ScenarioFn;
use crate::systems::DurabilityClass;
use crate::work::{BULK, Floor, Work};

/// A benchmark that runs on all systems.
pub(crate) struct Scenario {
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    /// Describes the workload and any ways in which it is unfair to a system.
    pub(crate) description: &'static str,
    pub(crate) work: Workload,
    /// The durability classes in which each system is measured. Only for `Workload::Load`.
    pub(crate) classes: &'static [DurabilityClass],
    /// Whether to do only one run, because the scenario is slow or varies little.
    pub(crate) is_single_run: bool,
    /// Columns of the table. The first `plotted_column_count` of them are also plotted.
    pub(crate) columns: &'static [Metric],
    pub(crate) plotted_column_count: usize,
    pub(crate) floors: &'static [Floor],
    pub(crate) targets: &'static [Target],
}

impl Scenario {
    /// Runs the scenario. Failures are recorded in their rows.
    pub(crate) fn run(&self, bench: &mut Bench, clusters: &mut Clusters) -> Vec<Row> {
        if !matches!(self.work, Workload::Clusters(_)) {
            // Stop the clusters, whose idle brokers would disturb this scenario.
            *clusters = Clusters::new(bench);
        }
        let touched_bytes = match self.work {
            Workload::Load(work) => bench.scaled(work).stored().total_bytes(),
            Workload::Special(_) | Workload::Dedicated(_) => {
                bench.scaled_count(BULK.records.total_bytes())
            }
            Workload::Clusters(_) => bench.scaled_count(BULK.records.total_bytes() / 2),
        };
        let mut rounds = Rounds::new(self.id, self.runs(bench.effort.runs), 2 * touched_bytes);
        match self.work {
            Workload::Load(work) => bench.run_load(work, self.classes, self.floors, &mut rounds),
            Workload::Special(special) => {
                while rounds.start_next_run() {
                    special(bench, &mut rounds);
                }
            }
            Workload::Dedicated(all_runs) => all_runs(bench, &mut rounds),
            Workload::Clusters(all_runs) => all_runs(bench, clusters, &mut rounds),
        }
        rounds.into_rows()
    }

    /// Returns whether `name` is the id, or its prefix up to a dash. A name that is a scenario's whole id
    /// selects only that scenario.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        let rest = self.id.strip_prefix(name);
        let is_prefix = || crate::scenarios::all().all(|it| it.id != name);
        rest.is_some_and(|rest| rest.is_empty() || (rest.starts_with('-') && is_prefix()))
    }

    /// Returns the number of runs to do, given the requested number.
    pub(crate) fn runs(&self, requested: usize) -> usize {
        if self.is_single_run { 1 } else { requested }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Workload {
    /// The same load for every system, one after another.
    Load(Work),
    Special(ScenarioFn),
    /// Does all runs itself, on servers that it starts once.
    Dedicated(fn(&mut Bench, &mut Rounds)),
    /// Does all runs itself, on the shared clusters.
    Clusters(fn(&mut Bench, &mut Clusters, &mut Rounds)),
}

/// A performance target on the medians.
pub(crate) enum Target {
    /// The ratio of the metric `numerator` to the metric `denominator` is at least `at_least`. Each
    /// is given as a subject and a metric.
    Ratio {
        label: &'static str,
        numerator: (&'static str, Metric),
        denominator: (&'static str, Metric),
        at_least: f64,
    },
    /// Like `Ratio`, with an upper bound.
    RatioAtMost {
        label: &'static str,
        numerator: (&'static str, Metric),
        denominator: (&'static str, Metric),
        max: f64,
    },
    /// A metric has an upper bound.
    AtMost {
        label: &'static str,
        of: (&'static str, Metric),
        max: f64,
    },
}

impl Target {
    pub(crate) fn label(&self) -> &'static str {
        match self {
            Target::Ratio { label, .. }
            | Target::RatioAtMost { label, .. }
            | Target::AtMost { label, .. } => label,
        }
    }

    /// Formats a value for this target, without a unit.
    pub(crate) fn format(&self, value: f64) -> String {
        match self {
            Target::Ratio { .. } | Target::RatioAtMost { .. } => format!("{value:.2}"),
            Target::AtMost { of, .. } => of.1.format(value),
        }
    }
}
