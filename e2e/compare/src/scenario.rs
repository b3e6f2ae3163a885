//! What a scenario is made of.

use crate::bench::Bench;
use crate::figures::{Figure, Row};
use crate::rounds::Rounds;
use crate::special::Special;
use crate::systems::Class;
use crate::work::{BULK, Floor, Work};

/// A question to all systems.
pub(crate) struct Scenario {
    pub(crate) id: &'static str,
    pub(crate) title: &'static str,
    /// What is done, and what is unfair to whom.
    pub(crate) about: &'static str,
    pub(crate) work: What,
    /// Each system once in each; not for special work.
    pub(crate) classes: &'static [Class],
    /// Measured in one run only, for it takes long or varies little.
    pub(crate) once: bool,
    /// Columns of the table; the first are drawn, too.
    pub(crate) columns: &'static [Figure],
    pub(crate) drawn: usize,
    pub(crate) floors: &'static [Floor],
    pub(crate) aims: &'static [Aim],
}

impl Scenario {
    /// Measures it. A failure stands in its row.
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

    /// By its whole name, or by what stands before the dash.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        let rest = self.id.strip_prefix(name);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    }

    /// Of those that were asked for.
    pub(crate) fn runs(&self, asked: usize) -> usize {
        if self.once { 1 } else { asked }
    }
}

/// What is done.
#[derive(Clone, Copy)]
pub(crate) enum What {
    /// One load, for every system in turn.
    Load(Work),
    Special(Special),
}

/// What must hold between medians.
pub(crate) enum Aim {
    /// One figure is at least so many times another.
    Ratio {
        what: &'static str,
        of: (&'static str, Figure),
        to: (&'static str, Figure),
        at_least: f64,
    },
    /// A figure is at most so much.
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

    /// Its figure, without a unit.
    pub(crate) fn show(&self, value: f64) -> String {
        match self {
            Aim::Ratio { .. } => format!("{value:.2}"),
            Aim::AtMost { of, .. } => of.1.show(value),
        }
    }
}
