//! Proofs that take too long for every change. `cargo xtask prove kubernetes` runs them.
//!
//! The outage needs `HEADWATER_E2E_API_STOP` and `HEADWATER_E2E_API_START`, the upgrade `HEADWATER_E2E_EARLIER`.

mod api_outage;
mod growth;
mod lost_node;
mod many_topics;
mod rejected_edit;
mod spread;
mod upgrade;
