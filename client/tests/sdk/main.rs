//! The client against brokers in memory.

mod cluster;
mod consumer;
mod fake;
mod producer;
