//! Tests that take too long to run for every change. `cargo xtask prove kubernetes` runs them.
//!
//! The API outage test needs `HEADWATER_E2E_API_STOP` and `HEADWATER_E2E_API_START`. The upgrade
//! test needs `HEADWATER_E2E_EARLIER`.

mod api_outage;
mod disaster;
mod dns;
mod growth;
mod guide;
mod lineage;
mod lost_node;
mod lost_secrets;
mod lost_volumes;
mod many_topics;
mod platforms;
mod rejected_edit;
mod spread;
mod storage_class;
mod upgrade;
