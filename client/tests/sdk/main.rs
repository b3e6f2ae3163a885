//! Tests of the SDK against in-memory brokers.

mod cluster;
mod compacted;
mod consumer;
mod fake;
mod producer;
mod queue;
mod values;
