//! Builder and options of a [`Consumer`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::followers::FollowerLookup;
use super::start::{self, Topic};
use super::streams::Streams;
use super::subscription::StreamSettings;
use crate::backoff::Backoff;
use crate::client::Client;
use crate::consumer::Consumer;
use crate::error::Error;
use crate::limits;
use crate::record::Position;

/// The action to take when a consumer's position is outside the partition's readable range.
///
/// This is comparable to Kafka's `auto.offset.reset`. Set it with
/// [`ConsumerBuilder::on_out_of_range`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnOutOfRange {
    /// Return [`Error::OffsetOutOfRange`], which contains the readable range.
    #[default]
    Error,
    /// Resume at the oldest readable record.
    Earliest,
    /// Resume after the newest record.
    Latest,
}

/// A builder for a [`Consumer`], created by [`Client::consumer`].
///
/// Call at least one of [`topic`](ConsumerBuilder::topic) and
/// [`partition`](ConsumerBuilder::partition) before [`build`](ConsumerBuilder::build).
#[derive(Clone, Debug)]
pub struct ConsumerBuilder {
    client: Client,
    /// Whole topics with their start positions.
    topics: Vec<(String, Position)>,
    /// Single partitions with their start positions.
    partitions: Vec<(String, u32, Position)>,
    until_latest: bool,
    on_out_of_range: OnOutOfRange,
    skip_data_loss: bool,
    buffer_bytes_max: u32,
    message_bytes_max: u32,
    decoded_bytes_max: usize,
    refresh_interval: Duration,
}

impl ConsumerBuilder {
    pub(crate) fn new(client: Client) -> ConsumerBuilder {
        ConsumerBuilder {
            client,
            topics: Vec::new(),
            partitions: Vec::new(),
            until_latest: false,
            on_out_of_range: OnOutOfRange::Error,
            skip_data_loss: false,
            buffer_bytes_max: limits::STREAM_WINDOW_BYTES,
            message_bytes_max: 1 << 20,
            decoded_bytes_max: limits::DECODED_BYTES_DEFAULT,
            refresh_interval: Duration::from_secs(10),
        }
    }

    /// Subscribes to all partitions of a topic, starting at `start`.
    ///
    /// Partitions that are added later are read from their earliest offset.
    pub fn topic(mut self, topic: impl Into<String>, start: Position) -> ConsumerBuilder {
        self.topics.push((topic.into(), start));
        self
    }

    /// Subscribes to one partition, starting at `start`.
    ///
    /// If the whole topic is also subscribed, this overrides the start position of that partition.
    pub fn partition(
        mut self,
        topic: impl Into<String>,
        partition: u32,
        start: Position,
    ) -> ConsumerBuilder {
        self.partitions.push((topic.into(), partition, start));
        self
    }

    /// Stops once every partition reaches the high watermark it had when the consumer was built.
    ///
    /// Default: `false`, which waits for new records indefinitely.
    pub fn until_latest(mut self, until_latest: bool) -> ConsumerBuilder {
        self.until_latest = until_latest;
        self
    }

    /// Sets the action to take when a position is out of range, for example because retention
    /// deleted the records.
    ///
    /// Default: [`OnOutOfRange::Error`].
    pub fn on_out_of_range(mut self, policy: OnOutOfRange) -> ConsumerBuilder {
        self.on_out_of_range = policy;
        self
    }

    /// Skips a damaged range of offsets instead of returning [`Error::DataLoss`].
    ///
    /// Default: `false`.
    pub fn skip_data_loss(mut self, skip: bool) -> ConsumerBuilder {
        self.skip_data_loss = skip;
        self
    }

    /// Sets the maximum number of bytes buffered per broker but not yet consumed. This is the
    /// stream's HTTP/2 flow-control window.
    ///
    /// Default: 8 MiB. The value is clamped to between 64 KiB and 1 GiB.
    pub fn buffer_bytes_max(mut self, bytes: u32) -> ConsumerBuilder {
        self.buffer_bytes_max = bytes.clamp(64 << 10, 1 << 30);
        self
    }

    /// Sets the maximum size of one fetch response, which bounds what [`Consumer::next_batch`]
    /// returns. A larger batch is still delivered, on its own.
    ///
    /// Default: 1 MiB.
    pub fn message_bytes_max(mut self, bytes: u32) -> ConsumerBuilder {
        self.message_bytes_max = bytes;
        self
    }

    /// Sets the maximum number of bytes that one call of [`Consumer::next_batch`] decompresses.
    ///
    /// The rest of a response is returned by the next call. A single batch that exceeds the limit
    /// causes [`Error::DecodedTooLarge`].
    ///
    /// Default: 64 MiB, the size of the largest batch that a broker stores.
    pub fn decoded_bytes_max(mut self, bytes: usize) -> ConsumerBuilder {
        self.decoded_bytes_max = bytes;
        self
    }

    /// Sets how often subscribed topics are checked for new partitions, and how often a client with
    /// a rack looks up its nearest replicas.
    ///
    /// Default: 10 s.
    pub fn refresh_interval(mut self, interval: Duration) -> ConsumerBuilder {
        self.refresh_interval = interval;
        self
    }

    /// Resolves the start positions to offsets and creates the consumer.
    ///
    /// # Errors
    ///
    /// Fails if nothing is subscribed, if a topic or partition does not exist, or if the cluster is
    /// unreachable. Waits up to the request timeout for partitions that have no leader yet.
    pub async fn build(self) -> Result<Consumer, Error> {
        if self.topics.is_empty() && self.partitions.is_empty() {
            return Err(Error::invalid_config(
                "a consumer needs at least one topic or partition",
            ));
        }
        let (started, config) = (Instant::now(), self.client.config());
        let mut backoff = Backoff::new(config);
        loop {
            match self.try_build().await {
                Err(Error::Broker(error))
                    if error.retriable && started.elapsed() < config.request_timeout =>
                {
                    tokio::time::sleep(backoff.next_delay()).await;
                }
                result => return result,
            }
        }
    }

    async fn try_build(&self) -> Result<Consumer, Error> {
        let admin = self.client.admin();
        let mut topics = BTreeMap::new();
        let named = self.partitions.iter().map(|(name, ..)| name);
        for name in self.topics.iter().map(|(name, _)| name).chain(named) {
            if !topics.contains_key(name) {
                topics.insert(name.clone(), start::lookup_topic(&admin, name).await?);
            }
        }
        let mut subscribed_topics = Vec::new();
        // Keyed by full name, because the same topic may be given under two names.
        let mut starts: BTreeMap<Arc<str>, (Topic, BTreeMap<u32, Position>)> = BTreeMap::new();
        for (name, position) in &self.topics {
            let topic = topics[name].clone();
            let all = (0..topic.partitions).map(|it| (it, *position)).collect();
            subscribed_topics.push(topic.clone());
            starts.insert(Arc::clone(&topic.full_name), (topic, all));
        }
        for (name, partition, position) in &self.partitions {
            let topic = topics[name].clone();
            let entry = starts.entry(Arc::clone(&topic.full_name));
            let (_, positions) = entry.or_insert_with(|| (topic, BTreeMap::new()));
            positions.insert(*partition, *position);
        }
        let mut cursors = Vec::new();
        for (topic, starts) in starts.values() {
            cursors.extend(start::create_cursors(&admin, topic, starts, self.until_latest).await?);
        }
        let mut consumer = self.empty()?;
        consumer.cursors = cursors;
        consumer.subscribed_topics = subscribed_topics;
        Ok(consumer)
    }

    /// Creates a consumer without partitions.
    pub(crate) fn empty(&self) -> Result<Consumer, Error> {
        let config = self.client.config();
        let admin = self.client.admin();
        let settings = StreamSettings {
            brokers: self.client.brokers().with_window(self.buffer_bytes_max)?,
            admin: admin.clone(),
            backoff: Backoff::new(config),
            request_timeout: config.request_timeout,
            message_bytes_max: self.message_bytes_max,
            until_latest: self.until_latest,
        };
        Ok(Consumer {
            streams: Streams::new(settings),
            admin,
            cursors: Vec::new(),
            subscribed_topics: Vec::new(),
            refreshed_at: Instant::now(),
            refresh_interval: self.refresh_interval,
            follower_lookup: FollowerLookup::new(&self.client.brokers()),
            on_out_of_range: self.on_out_of_range,
            skip_data_loss: self.skip_data_loss,
            decoded_bytes_max: self.decoded_bytes_max,
            retry_at: None,
        })
    }
}
