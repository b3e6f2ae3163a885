//! Builder and options of a [`GroupConsumer`].

use std::time::Duration;

use headwater_proto::v1;

use super::GroupConsumer;
use super::member::{Member, MemberSettings};
use super::task::Shared;
use crate::client::Client;
use crate::error::Error;
use crate::limits;
use crate::record::Position;

/// The rebalance timeout that the broker applies if the member sets none.
const REBALANCE_TIMEOUT_DEFAULT: Duration = Duration::from_secs(60);

/// A builder for a [`GroupConsumer`], created by [`Client::group`].
///
/// Call at least one of [`topic`](GroupBuilder::topic) and [`pattern`](GroupBuilder::pattern)
/// before [`build`](GroupBuilder::build).
#[derive(Clone, Debug)]
pub struct GroupBuilder {
    client: Client,
    open_message: v1::ConsumeOpen,
    settings: MemberSettings,
}

impl GroupBuilder {
    pub(crate) fn new(client: Client, group: String) -> GroupBuilder {
        let (namespace, group) = match group.split_once('/') {
            Some((namespace, name)) => (namespace.to_owned(), name.to_owned()),
            None => (String::new(), group),
        };
        GroupBuilder {
            open_message: v1::ConsumeOpen {
                namespace,
                group,
                client_id: client.config().client_id.clone(),
                encoding: v1::Encoding::Batches.into(),
                accepts_gaps: true,
                isolation: client.config().isolation(),
                credit_bytes: i64::from(limits::STREAM_WINDOW_BYTES),
                ..v1::ConsumeOpen::default()
            },
            client,
            settings: MemberSettings {
                auto_commit: Some(Duration::from_secs(5)),
                processing_max: Duration::from_secs(300),
                rebalance_timeout: REBALANCE_TIMEOUT_DEFAULT,
                decoded_bytes_max: limits::DECODED_BYTES_DEFAULT,
            },
        }
    }

    /// Subscribes to a topic, given as `name` or `namespace/name`. The topic does not have to exist
    /// yet.
    pub fn topic(mut self, topic: impl Into<String>) -> GroupBuilder {
        self.open_message.topics.push(topic.into());
        self
    }

    /// Subscribes to all topics of a namespace whose entire name matches a regular expression,
    /// including topics created later.
    pub fn pattern(mut self, pattern: impl Into<String>) -> GroupBuilder {
        self.open_message.pattern = pattern.into();
        self
    }

    /// Sets the start position for partitions without a committed offset.
    ///
    /// Default: [`Position::Latest`].
    pub fn start(mut self, start: Position) -> GroupBuilder {
        self.open_message.start = Some(start.into());
        self
    }

    /// Enables static membership. A consumer that restarts with the same id immediately takes over
    /// its predecessor's partitions.
    ///
    /// Each running consumer needs a unique id.
    pub fn instance_id(mut self, id: impl Into<String>) -> GroupBuilder {
        self.open_message.instance_id = id.into();
        self
    }

    /// Sets how long the broker waits without a heartbeat before it reassigns this member's
    /// partitions.
    ///
    /// Default: 10 s.
    pub fn session_timeout(mut self, timeout: Duration) -> GroupBuilder {
        self.open_message.session_timeout_ms =
            i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        self
    }

    /// Sets how long this member may take to release a revoked partition. It should be at least the
    /// time needed to process a batch.
    ///
    /// Default: 60 s.
    pub fn rebalance_timeout(mut self, timeout: Duration) -> GroupBuilder {
        self.settings.rebalance_timeout = if timeout.is_zero() {
            REBALANCE_TIMEOUT_DEFAULT
        } else {
            timeout
        };
        self.open_message.rebalance_timeout_ms =
            i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        self
    }

    /// Sets the interval at which processed offsets are committed. With `None`, only
    /// [`GroupConsumer::commit`] commits them.
    ///
    /// Default: 5 s.
    pub fn auto_commit(mut self, interval: Option<Duration>) -> GroupBuilder {
        self.settings.auto_commit = interval;
        self
    }

    /// Sets the maximum time between calls for more records, like Kafka's `max.poll.interval.ms`.
    /// If the application takes longer, the member leaves the group, and rejoins on the next call.
    /// The member then continues after the batch that the application has processed, unless another
    /// member has committed a later offset. The member also measures the application's speed, and
    /// limits later batches so that each takes about a quarter of this time, or a quarter of the
    /// rebalance timeout if that is shorter.
    ///
    /// Default: 5 min.
    pub fn processing_max(mut self, time: Duration) -> GroupBuilder {
        self.settings.processing_max = time;
        self
    }

    /// Sets the maximum number of bytes buffered but not yet consumed. A larger batch is still
    /// delivered, on its own.
    ///
    /// Default: 8 MiB.
    pub fn buffer_bytes_max(mut self, bytes: u32) -> GroupBuilder {
        self.open_message.credit_bytes = i64::from(bytes.max(1));
        self
    }

    /// Sets the maximum number of bytes that one call decompresses.
    ///
    /// Default: 64 MiB, the size of the largest batch that a broker stores.
    pub fn decoded_bytes_max(mut self, bytes: usize) -> GroupBuilder {
        self.settings.decoded_bytes_max = bytes;
        self
    }

    /// Joins the group, using the client's connections.
    ///
    /// # Errors
    ///
    /// Fails if the broker rejects the member or is unreachable.
    pub async fn build(self) -> Result<GroupConsumer, Error> {
        let member = Member::new(self.open_message, self.settings);
        let decoded_bytes_max = self.settings.decoded_bytes_max;
        let shared = Shared::start(member, self.client.clone(), decoded_bytes_max);
        let consumer = GroupConsumer {
            shared,
            transport: self.client.brokers().bootstrap().clone(),
            batch_epoch: 0,
            uses_marks: false,
        };
        let admin = self.client.admin();
        // Discover the other brokers, so that the coordinator can be found again if this one fails.
        let (joined, _cluster, _brokers) = tokio::join!(
            consumer.shared.wait(|member| member.poll_join()),
            admin.cluster(),
            admin.brokers()
        );
        joined?;
        Ok(consumer)
    }
}
