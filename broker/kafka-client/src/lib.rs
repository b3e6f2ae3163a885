//! A read-only Kafka client for mirrors and for `headwater migrate check`.
//!
//! [`KafkaSource`] returns batches as the source stores them. No response causes a panic, and
//! `limits.rs` bounds the time and the memory that one can take.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::indexing_slicing))]

mod budget;
mod call;
mod config;
mod connect;
mod connection;
mod error;
mod group_ids;
mod limits;
mod pool;
mod sasl;
mod source;
#[cfg(test)]
mod tests;

pub use config::{ConfigError, Login, MskIam, OAuth, Password, SourceConfig, Tls};
pub use connection::Reserve;
pub use sasl::{AwsCredentials, CredentialProvider, Credentials, TokenRequest, TokenResponse};
pub use source::inspect::{Inspector, Quota};
pub use source::{GroupKind, KafkaSource};
