//! Simulates groups in virtual time: coordinators, their log, and the consuming members.
//!
//! `headwater_core::group` runs unchanged. The replicated log of the groups partition (`log.rs`),
//! the coordinator's driver (`broker.rs`), topics (`topics.rs`) and members (`member.rs`) are
//! simulated. `check.rs` sees only what members received and what they did. It checks that
//!
//! - a partition assigned to a member has no other reader: its previous reader was removed from the
//!   group, and all that reader's later requests are rejected;
//! - a fetch returns the last committed offset, or a later one;
//! - no record is skipped: each group resumes where one of its members stopped, and reads
//!   partitions that were added later from their first record;
//! - once faults have stopped, every partition is read to its end and committed.
//!
//! Classic groups (`classic/`) run alongside them, on the same log and with the same faults.

mod broker;
pub mod bugs;
mod chaos;
mod check;
mod classic;
pub mod command;
mod log;
mod member;
mod simulation;
mod talk;
#[cfg(test)]
mod tests;
mod topics;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use headwater_log::planted::{self, Bug};

use self::simulation::Simulation;
use crate::trace::Trace;

/// The result of a run.
#[derive(Debug)]
pub struct Outcome {
    /// The invariant violation, if any.
    pub failure: Option<String>,
    /// The number of injections of each fault.
    pub faults: BTreeMap<&'static str, u64>,
    /// The event trace.
    pub trace: Trace,
}

/// Runs a seed, optionally with a planted bug. A panic counts as a failure.
pub fn run(seed: u64, bug: Option<Bug>, keep_trace: bool) -> Outcome {
    planted::plant(bug);
    let mut simulation = Simulation::new(seed, keep_trace);
    let lived = catch_unwind(AssertUnwindSafe(|| simulation.run()));
    planted::plant(None);
    if let Err(panic) = lived {
        let text = panic
            .downcast_ref::<String>()
            .cloned()
            .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
        simulation
            .check
            .fail(format!("panicked: {}", text.unwrap_or_default()));
    }
    Outcome {
        failure: simulation.check.failure().map(str::to_owned),
        faults: simulation.faults,
        trace: simulation.trace,
    }
}
