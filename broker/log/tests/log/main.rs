//! Tests of the log's public API, on a simulated disk.

mod anew;
mod basics;
mod common;
mod crash;
mod damage;
mod faults;
mod journal;
mod local;
mod local_crash;
mod model;
mod producers;
mod retention;
mod sealed;
mod seed;
mod unset_times;
