//! The names under which a broker registers its addresses.

use std::collections::BTreeMap;

/// Where a broker is reached, `host:port` by the name of the listener.
pub type Listeners = BTreeMap<String, String>;

/// The listener for brokers and the operator, among a broker's addresses.
pub const INTERNAL_LISTENER: &str = "internal";
/// The listener for Kafka clients.
pub const KAFKA_LISTENER: &str = "kafka";
