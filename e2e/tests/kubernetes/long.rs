//! Tests that take too long to run for every change. `cargo xtask prove kubernetes` runs them.
//!
//! The API outage test needs `HEADWATER_E2E_API_STOP` and `HEADWATER_E2E_API_START`. The upgrade
//! test needs `HEADWATER_E2E_EARLIER`.

mod api_outage;
mod growth;
mod lost_node;
mod many_topics;
mod rejected_edit;
mod spread;
mod upgrade;
