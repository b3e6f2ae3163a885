//! The simulator: brokers, disks, an object store and clients in one process, in virtual time, from
//! one seed.
//!
//! It runs the production code of `broker/tier`, `broker/core` and `broker/log`. The disk, the
//! object store, the clock and the async shell between them are simulated. `README.md` explains how
//! to run a seed and add a fault.

pub mod cluster;
pub mod rng;
pub mod scale;
pub mod seeds;
pub mod trace;
