//! The listeners that belong to no client protocol. gRPC, Kafka's protocol and the console have a
//! crate each.

pub mod admin_http;
pub(crate) mod external;
