//! The simulator: brokers, disks, an object store and clients in one process, in virtual time, from
//! one seed.
//!
//! It runs the production code of `broker/tier`, `broker/core` and `broker/log`. The disk, the
//! object store, the clock and the async shell between them are simulated. `README.md` explains how
//! to run a seed and add a fault.

mod brokers;
pub mod bucket;
pub mod bugs;
mod check;
pub mod cluster;
mod driver;
mod ending;
pub mod faults;
#[cfg(test)]
mod lease;
mod metadata;
#[cfg(test)]
mod outage;
mod process;
mod quiet_store;
mod reader;
pub mod rng;
mod run;
mod scenario;
#[cfg(test)]
mod search;
pub mod seeds;
mod settings;
mod simulation;
#[cfg(test)]
mod tests;
pub mod trace;
pub mod world;

pub use quiet_store::QuietStore;
pub use run::{Outcome, run};
pub use simulation::{ProcessId, Simulation};
