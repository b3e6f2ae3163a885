//! Exhaustive searches of the cluster's protocols. The models call the production code, and
//! `stateright` visits every state within their bounds.
//!
//! The crate is empty without the feature `search`; `Cargo.toml` gives the reason.

#![cfg(feature = "search")]

mod quorum;
mod replica;
mod search;

pub use self::search::{Report, Search, Size, Violation, check};

/// Returns every search.
pub fn searches() -> Vec<Search> {
    quorum::searches().chain(replica::searches()).collect()
}
