//! Scenarios that need more than a single load on a running server.

mod compaction;
mod connections;
mod java_client;
mod memory;
mod partitions;
mod restart;
mod tier;
mod tls;
mod transactions;

use crate::bench::Bench;
use crate::rounds::Rounds;

pub(crate) use compaction::{COMPACTION, COMPACTION_BESIDE};
pub(crate) use connections::connections;
pub(crate) use memory::memory;
pub(crate) use partitions::partitions;
pub(crate) use restart::restart;
pub(crate) use tier::{isolation, requests, tier, tier_s3};
pub(crate) use tls::TLS;
pub(crate) use transactions::TRANSACTIONS;

/// A function that measures all subjects of a scenario once.
pub(crate) type ScenarioFn = fn(&mut Bench, &mut Rounds);
