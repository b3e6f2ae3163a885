//! Compacted topics.

mod disk;
mod reading;
