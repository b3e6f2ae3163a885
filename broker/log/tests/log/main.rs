//! Tests of the log's public API, on a simulated disk unless a module says otherwise.

mod basics;
mod common;
mod compaction;
mod compaction_crash;
mod crash;
mod damage;
mod faults;
mod filter;
mod journal;
mod links;
mod local;
mod local_crash;
mod model;
mod producers;
mod reset;
mod retention;
mod sealed;
mod seed;
mod transactions;
mod unset_timestamps;
