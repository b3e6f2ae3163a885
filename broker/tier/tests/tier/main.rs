//! Tests of the tier against a fault-free store: round trips, and containment of corruption.

mod bench;
mod damage;
mod hold;
mod owner;
mod read;
mod retain;
mod sweep;
mod topic_objects;
mod unset_times;
mod write;
