//! Whole clusters in virtual time: three to five brokers that elect leaders, replicate records and
//! serve clients. Disks lose power, and the network drops, delays, duplicates and reorders
//! messages.
//!
//! It runs the production code of `headwater_core` (`quorum`, `metadata`, `replica`) and
//! `headwater_log`. `member.rs`, `storage.rs`, `turn.rs` and `replication.rs` stand in for the
//! broker's shell. `check/` knows everything ever committed; the code under test does not.

mod broker;
pub mod bugs;
mod check;
mod clients;
pub mod command;
mod faults;
mod member;
mod monitor;
mod network;
mod recovery;
mod repair;
mod replication;
mod round;
mod simulation;
mod storage;
#[cfg(test)]
mod tests;
mod topics;
mod turn;

use std::panic::{AssertUnwindSafe, catch_unwind};

use headwater_log::planted::{self, Bug};

pub use self::check::Counts;
use self::simulation::Simulation;
use crate::trace::Trace;

pub struct Outcome {
    /// The invariant violation, if any.
    pub failure: Option<String>,
    pub counts: Counts,
    pub trace: Trace,
}

/// Runs a seed, optionally with a planted bug. Violations are caught as panics.
pub fn run(seed: u64, bug: Option<Bug>, keep_trace: bool) -> Outcome {
    planted::plant(bug);
    let mut simulation = Simulation::new(seed, keep_trace);
    let lived = catch_unwind(AssertUnwindSafe(|| simulation.run()));
    planted::plant(None);
    let failure = lived.err().map(|panic| {
        panic
            .downcast_ref::<String>()
            .cloned()
            .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string))
            .unwrap_or_default()
    });
    Outcome {
        failure,
        counts: simulation.check.counts,
        trace: simulation.trace,
    }
}
