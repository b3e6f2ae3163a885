//! Proofs that take too long for every change. `cargo xtask prove kubernetes` runs them.

mod api_outage;
mod growth;
mod lost_node;
mod many_topics;
mod upgrade;
