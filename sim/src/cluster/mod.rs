//! Whole clusters in virtual time: three to five brokers that agree on leaders, copy records from each other and serve
//! clients, on disks that lose power and over a network that loses, delays, repeats and swaps messages.
//!
//! What runs is `headwater_core` (`quorum`, `metadata`, `replica`) and `headwater_log` as they are. What the broker's shell
//! does around them is in `member.rs`, `storage.rs`, `turn.rs` and `replication.rs`. `check/` knows all that was ever committed; the
//! code under test does not.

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

/// How a run went.
pub struct Outcome {
    /// What was found that must not be, if anything was.
    pub failure: Option<String>,
    /// What the run has seen.
    pub counts: Counts,
    /// What happened.
    pub trace: Trace,
}

/// Runs a seed, with a bug if one is to be planted. Whatever is found is a panic.
pub fn run(seed: u64, bug: Option<Bug>, keep_trace: bool) -> Outcome {
    planted::plant(bug);
    let mut simulation = Simulation::new(seed, keep_trace);
    let lived = catch_unwind(AssertUnwindSafe(|| simulation.run()));
    planted::plant(None);
    let failure = lived.err().map(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string));
        text.unwrap_or_default()
    });
    Outcome {
        failure,
        counts: simulation.check.counts,
        trace: simulation.trace,
    }
}
