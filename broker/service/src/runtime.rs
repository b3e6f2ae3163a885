//! Process-wide infrastructure that every other layer uses.

pub mod auth;
pub mod browser;
pub mod clock;
pub mod descriptors;
#[cfg(test)]
pub(crate) mod documentation;
pub mod error;
pub mod findings;
#[cfg(feature = "clouds")]
pub mod http;
pub mod lifecycle;
pub mod limits;
pub mod log_limit;
pub mod memory;
pub mod metrics;
pub mod net;
pub mod platform;
pub mod priority;
pub mod secret;
pub mod task;
pub mod thread;
pub mod tls;
