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
pub mod secret;
#[cfg(feature = "clouds")]
mod source_credentials;
pub mod task;
pub mod thread;
pub mod tls;

/// Returns the provider of tokens and AWS credentials for one mirror source, if this build has one.
pub fn credential_provider()
-> Option<std::sync::Arc<dyn headwater_kafka_client::CredentialProvider>> {
    #[cfg(feature = "clouds")]
    return Some(std::sync::Arc::<source_credentials::Provider>::default());
    #[cfg(not(feature = "clouds"))]
    None
}
