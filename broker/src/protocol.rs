//! The protocols that clients speak. Each translates its wire types and calls the facade.

pub mod admin_http;
pub(crate) mod grpc;
pub(crate) mod kafka;
