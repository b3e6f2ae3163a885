//! Limits on the time and the memory that requests to a source cluster can take.

use std::time::Duration;

/// Time limit for connecting to one address. It covers DNS, TCP, TLS, the login and the check of
/// the cluster id.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// If an address has not connected after this long, the next one is tried in parallel.
pub(crate) const CONNECT_STAGGER: Duration = Duration::from_millis(500);
/// Time limit of a request. It equals Kafka's default `request.timeout.ms`.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A response is read in parts of this size. Each part gets its own [`REQUEST_TIMEOUT`], so a slow
/// link still works.
pub(crate) const TIMED_READ_BYTES: usize = 1 << 20;
/// Longest throttle time that the client obeys, so that every call ends.
pub(crate) const THROTTLE_MAX: Duration = Duration::from_secs(60);
/// The bootstrap connection moves to another broker after this long. A broker that has lost its
/// controller would otherwise serve stale metadata forever.
pub(crate) const BOOTSTRAP_CONNECTION_AGE_MAX: Duration = Duration::from_secs(60);

/// Time limit for obtaining a token or AWS credentials.
pub(crate) const CREDENTIALS_TIMEOUT: Duration = Duration::from_secs(15);
/// After a failure, credentials are requested again no sooner than this. A mirror retries on many
/// connections, and issuers limit their request rate.
pub(crate) const CREDENTIALS_RETRY: Duration = Duration::from_secs(2);
/// Credentials that name no expiry are obtained again after this long.
pub(crate) const CREDENTIALS_AGE_DEFAULT: Duration = Duration::from_secs(60);
/// All others are obtained again after half of their lifetime, or after this long.
pub(crate) const CREDENTIALS_AGE_MAX: Duration = Duration::from_secs(3_600);
/// Maximum size of a token endpoint's response. Tokens with many group claims reach tens of KiB.
pub(crate) const TOKEN_RESPONSE_BYTES_MAX: usize = 256 << 10;

/// Maximum size of a properties file. It leaves room for PEM text in the values.
pub(crate) const CONFIG_BYTES_MAX: u64 = 1 << 20;
/// Maximum number of addresses that one connection attempt tries.
pub(crate) const ADDRESSES_MAX: usize = 32;
pub(crate) const BROKERS_MAX: usize = 1_024;
/// Maximum number of idle connections per broker. The limit applies separately to connections for
/// fetches and for other requests.
pub(crate) const IDLE_CONNECTIONS_MAX: usize = 4;
/// Maximum number of brokers that one call queries concurrently. Each response can take
/// [`RESPONSE_BYTES_MAX`].
pub(crate) const PARALLEL_BROKERS_MAX: usize = 4;

/// Maximum size of a response before the cluster id is checked: API versions, SASL messages and the
/// broker list.
pub(crate) const HANDSHAKE_BYTES_MAX: usize = 512 << 10;
/// Maximum size of any response that carries no records. For scale, a partition with three replicas
/// takes 42 bytes in a `Metadata` response.
pub(crate) const RESPONSE_BYTES_MAX: usize = 16 << 20;
/// Maximum memory of one call's results, which may come from many responses.
pub(crate) const RESULT_BYTES_MAX: usize = 128 << 20;
/// Memory allowed for a partition's fields and its topic's name in a fetch response, whether
/// encoded or decoded.
pub(crate) const PARTITION_OVERHEAD_BYTES: usize = 1 << 10;
/// Maximum number of groups or topics that are described in one round trip.
pub(crate) const NAMES_PER_REQUEST: usize = 250;
/// Maximum number of groups whose coordinators are looked up in one round trip.
pub(crate) const LOOKUPS_PER_REQUEST: usize = 2_000;
/// Maximum characters of the source's text that an error message quotes.
pub(crate) const QUOTED_CHARS_MAX: usize = 200;
