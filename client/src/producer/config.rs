//! Producer configuration.

use std::time::Duration;

use headwater_record::Compression;

use crate::error::Error;
use crate::limits;

/// The acknowledgement that a producer requires for each batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Acks {
    /// Acknowledged immediately, before it is stored. No offsets are reported.
    None,
    /// Acknowledged once the leader has stored it, according to the topic's durability class.
    Leader,
    /// Acknowledged once every in-sync replica has stored it, according to the topic's durability
    /// class.
    #[default]
    All,
}

/// Settings of a [`Producer`](crate::Producer): acknowledgements, batching, buffering and retries.
///
/// Start from [`ProducerConfig::new`] and chain the setters.
/// [`Client::producer`](crate::Client::producer) validates the result.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProducerConfig {
    /// The required acknowledgement. Default: [`Acks::All`].
    pub acks: Acks,
    /// The codec with which the client compresses batches. Default: none.
    pub compression: Compression,
    /// The size in bytes, before compression, at which a batch is closed. A larger record is sent
    /// in a batch of its own. The topic's own limit also applies. Default: 256 KiB.
    pub batch_bytes_max: usize,
    /// The time an open batch waits for more records.
    ///
    /// Default: 0, which sends as soon as possible. Records still accumulate into batches while
    /// earlier ones are in flight. If batches are in flight and acknowledgements take 50 ms or
    /// more, the next batch waits for a sixteenth of the acknowledgement time, but at most 20 ms.
    pub linger: Duration,
    /// Maximum bytes of records that are buffered or awaiting acknowledgement. Beyond this, `send`
    /// waits. So that an offline partition cannot fill the buffer, a producer with several
    /// partitions also limits each of them: `send` waits while the record's partition holds more
    /// than four times the buffer's free space. Default: 32 MiB.
    pub buffer_bytes_max: usize,
    /// Maximum time from `send` to acknowledgement, including retries. Older records are never
    /// resent. Default and maximum: 2 minutes.
    pub delivery_timeout: Duration,
    /// Whether retries are idempotent, so that they neither duplicate nor reorder records. If
    /// `false`, a batch that may have been stored is not retried. Default: `true`.
    pub idempotent: bool,
    /// A stable name for this producer, as `name` or `namespace/name`. Any earlier producer with
    /// the same name is fenced and stops with [`Error::Fenced`]. Requires idempotence.
    ///
    /// Default: `None`, an anonymous producer.
    pub name: Option<String>,
    /// Maximum unacknowledged batches per partition. Default and maximum: 16, the number of batches
    /// that the leader remembers per producer.
    pub batches_in_flight_max: usize,
    /// Whether to stop at the first batch that cannot be stored. Later records then fail with
    /// [`Error::NotSent`], so each partition holds a prefix of its records without gaps.
    ///
    /// Default: `false`, which keeps sending the other batches.
    pub stop_on_failure: bool,
    /// The interval at which topics are checked for new partitions while records are being sent.
    /// Default: 10 s.
    pub refresh_interval: Duration,
    /// Whether records without a key go only to partitions whose leader is in the client's
    /// [rack](crate::ClientConfig#structfield.rack). If no partition's leader is in that rack, the
    /// setting has no effect. Run producers in every rack, or the partitions that are led elsewhere
    /// get no such records. Default: `false`.
    pub rack_aware: bool,
}

impl Default for ProducerConfig {
    fn default() -> ProducerConfig {
        ProducerConfig {
            acks: Acks::All,
            compression: Compression::None,
            batch_bytes_max: limits::BATCH_BYTES_DEFAULT,
            linger: Duration::ZERO,
            buffer_bytes_max: limits::BUFFER_BYTES_DEFAULT,
            delivery_timeout: limits::DELIVERY_TIMEOUT_MAX,
            idempotent: true,
            name: None,
            batches_in_flight_max: limits::BATCHES_IN_FLIGHT_MAX,
            stop_on_failure: false,
            refresh_interval: Duration::from_secs(10),
            rack_aware: false,
        }
    }
}

impl ProducerConfig {
    /// Creates a configuration with default settings.
    pub fn new() -> ProducerConfig {
        ProducerConfig::default()
    }

    /// Sets the required acknowledgement.
    pub fn acks(mut self, acks: Acks) -> ProducerConfig {
        self.acks = acks;
        self
    }

    /// Sets the compression codec.
    pub fn compression(mut self, compression: Compression) -> ProducerConfig {
        self.compression = compression;
        self
    }

    /// Sets the size in bytes, before compression, at which a batch is closed.
    pub fn batch_bytes_max(mut self, bytes: usize) -> ProducerConfig {
        self.batch_bytes_max = bytes;
        self
    }

    /// Sets the time an open batch waits for more records.
    pub fn linger(mut self, linger: Duration) -> ProducerConfig {
        self.linger = linger;
        self
    }

    /// Sets the maximum bytes of records that are buffered or awaiting acknowledgement.
    pub fn buffer_bytes_max(mut self, bytes: usize) -> ProducerConfig {
        self.buffer_bytes_max = bytes;
        self
    }

    /// Sets the maximum time from `send` to acknowledgement. It must not exceed 2 minutes.
    pub fn delivery_timeout(mut self, timeout: Duration) -> ProducerConfig {
        self.delivery_timeout = timeout;
        self
    }

    /// Enables or disables idempotent retries.
    pub fn idempotent(mut self, idempotent: bool) -> ProducerConfig {
        self.idempotent = idempotent;
        self
    }

    /// Sets the producer's name, which fences any earlier producer with the same name.
    pub fn name(mut self, name: impl Into<String>) -> ProducerConfig {
        self.name = Some(name.into());
        self
    }

    /// Sets the maximum unacknowledged batches per partition, from 1 to 16.
    pub fn batches_in_flight_max(mut self, batches: usize) -> ProducerConfig {
        self.batches_in_flight_max = batches;
        self
    }

    /// Sets whether the producer stops at the first batch that cannot be stored.
    pub fn stop_on_failure(mut self, stop: bool) -> ProducerConfig {
        self.stop_on_failure = stop;
        self
    }

    /// Sets the interval at which topics are checked for new partitions.
    pub fn refresh_interval(mut self, interval: Duration) -> ProducerConfig {
        self.refresh_interval = interval;
        self
    }

    /// Sets whether records without a key stay in the client's rack.
    pub fn rack_aware(mut self, rack_aware: bool) -> ProducerConfig {
        self.rack_aware = rack_aware;
        self
    }

    /// Rejects invalid settings.
    pub(crate) fn validate(&self) -> Result<(), Error> {
        let problem = if self.batch_bytes_max == 0 {
            "batch_bytes_max is 0"
        } else if self.buffer_bytes_max == 0 || self.buffer_bytes_max > limits::BUFFER_BYTES_MAX {
            "buffer_bytes_max must be between 1 byte and 2 GiB"
        } else if self.delivery_timeout.is_zero()
            || self.delivery_timeout > limits::DELIVERY_TIMEOUT_MAX
        {
            "delivery_timeout must be above 0 and at most 2 minutes"
        } else if self.batches_in_flight_max == 0
            || self.batches_in_flight_max > limits::BATCHES_IN_FLIGHT_MAX
        {
            "batches_in_flight_max must be between 1 and 16"
        } else if self.name.is_some() && !self.idempotent {
            "a named producer is idempotent; drop the name or turn idempotence on"
        } else {
            return Ok(());
        };
        Err(Error::invalid_config(problem))
    }
}
