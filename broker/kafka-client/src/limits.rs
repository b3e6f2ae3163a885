//! Bounds on the time and the memory that a source can take.

use std::time::Duration;

/// Covers DNS, TCP, TLS, the login and the check of the cluster id, for one address.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// An address gets this head start before the next one is tried beside it.
pub(crate) const CONNECT_STAGGER: Duration = Duration::from_millis(500);
/// Kafka's default `request.timeout.ms`.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Each such part of a response gets its own [`REQUEST_TIMEOUT`], so a slow link still works.
pub(crate) const TIMED_READ_BYTES: usize = 1 << 20;
/// A longer throttle time is shortened, so that a call ends.
pub(crate) const THROTTLE_MAX: Duration = Duration::from_secs(60);
/// A broker that has lost its controller serves stale metadata, so another one is tried after this.
pub(crate) const BOOTSTRAP_CONNECTION_AGE_MAX: Duration = Duration::from_secs(60);

/// Leaves room for PEM text in the values.
pub(crate) const CONFIG_BYTES_MAX: u64 = 1 << 20;
/// Addresses that one attempt to connect tries.
pub(crate) const ADDRESSES_MAX: usize = 32;
pub(crate) const BROKERS_MAX: usize = 1_024;
/// Idle connections to one broker, for fetches and for other requests each.
pub(crate) const IDLE_CONNECTIONS_MAX: usize = 4;
/// Brokers that one call waits for at a time. Each can send [`RESPONSE_BYTES_MAX`].
pub(crate) const PARALLEL_BROKERS_MAX: usize = 4;

/// Responses before the cluster id is checked: API versions, SASL messages and the broker list.
pub(crate) const HANDSHAKE_BYTES_MAX: usize = 512 << 10;
/// Responses without records. A partition with three replicas takes 42 bytes of metadata.
pub(crate) const RESPONSE_BYTES_MAX: usize = 16 << 20;
/// Memory of the results of one call, which may come from many responses.
pub(crate) const RESULT_BYTES_MAX: usize = 128 << 20;
/// A partition's fields and its topic's name in a fetch response, encoded or decoded.
pub(crate) const PARTITION_OVERHEAD_BYTES: usize = 1 << 10;
/// Groups or topics that one round trip describes.
pub(crate) const NAMES_PER_REQUEST: usize = 250;
/// Groups whose coordinators one round trip finds.
pub(crate) const LOOKUPS_PER_REQUEST: usize = 2_000;
/// Text from the source in an error message.
pub(crate) const QUOTED_CHARS_MAX: usize = 200;
