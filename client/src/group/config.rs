//! How a member joins its group.

use std::time::Duration;

use headwater_proto::v1;

use super::GroupConsumer;
use super::member::{Limits, Member};
use super::task::Shared;
use crate::client::Client;
use crate::error::Error;
use crate::limits;
use crate::record::Position;

/// Says what a [`GroupConsumer`] reads. At least one of [`topic`](GroupBuilder::topic) and
/// [`pattern`](GroupBuilder::pattern) must be called.
#[derive(Clone, Debug)]
pub struct GroupBuilder {
    client: Client,
    open: v1::ConsumeOpen,
    limits: Limits,
}

impl GroupBuilder {
    pub(crate) fn new(client: Client, group: String) -> GroupBuilder {
        let (namespace, group) = match group.split_once('/') {
            Some((namespace, name)) => (namespace.to_owned(), name.to_owned()),
            None => (String::new(), group),
        };
        GroupBuilder {
            open: v1::ConsumeOpen {
                namespace,
                group,
                client_id: client.config().client_id.clone(),
                encoding: v1::Encoding::Batches.into(),
                credit_bytes: i64::from(limits::STREAM_WINDOW_BYTES),
                ..v1::ConsumeOpen::default()
            },
            client,
            limits: Limits {
                auto_commit: Some(Duration::from_secs(5)),
                processing_max: Duration::from_secs(300),
                decoded_bytes_max: limits::DECODED_BYTES_DEFAULT,
            },
        }
    }

    /// Reads a topic, by `name` or `namespace/name`. It need not exist yet.
    pub fn topic(mut self, topic: impl Into<String>) -> GroupBuilder {
        self.open.topics.push(topic.into());
        self
    }

    /// Reads all topics of a namespace whose whole name matches a regular expression, also those that come later.
    pub fn pattern(mut self, pattern: impl Into<String>) -> GroupBuilder {
        self.open.pattern = pattern.into();
        self
    }

    /// Where to begin partitions in which the group has no offset. Default: behind the newest record.
    pub fn start(mut self, start: Position) -> GroupBuilder {
        self.open.start = Some(start.into());
        self
    }

    /// A static name: a consumer that is started again with it takes over the partitions of the one before at once. Give
    /// each running consumer one of its own.
    pub fn instance_id(mut self, id: impl Into<String>) -> GroupBuilder {
        self.open.instance_id = id.into();
        self
    }

    /// How long the broker may hear nothing of this member before others get its partitions. Default: 10 s.
    pub fn session_timeout(mut self, timeout: Duration) -> GroupBuilder {
        self.open.session_timeout_ms = i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        self
    }

    /// How long this member may take to give up a partition: at least as long as it processes a batch. Default: 60 s.
    pub fn rebalance_timeout(mut self, timeout: Duration) -> GroupBuilder {
        self.open.rebalance_timeout_ms = i32::try_from(timeout.as_millis()).unwrap_or(i32::MAX);
        self
    }

    /// How often what was processed is committed; `None`: only by [`GroupConsumer::commit`]. Default: 5 s.
    pub fn auto_commit(mut self, interval: Option<Duration>) -> GroupBuilder {
        self.limits.auto_commit = interval;
        self
    }

    /// The member leaves its group when the application has not asked for more for so long, and joins it again when it
    /// does. Default: 5 min.
    pub fn processing_max(mut self, time: Duration) -> GroupBuilder {
        self.limits.processing_max = time;
        self
    }

    /// Bound of bytes that are received and not yet taken. Default: 8 MiB; a larger batch comes alone.
    pub fn buffer_bytes_max(mut self, bytes: u32) -> GroupBuilder {
        self.open.credit_bytes = i64::from(bytes.max(1));
        self
    }

    /// Bound of what one call decompresses, in bytes. Default: 64 MiB, the size of the largest batch that a broker stores.
    pub fn decoded_bytes_max(mut self, bytes: usize) -> GroupBuilder {
        self.limits.decoded_bytes_max = bytes;
        self
    }

    /// Joins the group, over the client's connections.
    ///
    /// # Errors
    ///
    /// If the broker refuses, or cannot be reached.
    pub async fn build(self) -> Result<GroupConsumer, Error> {
        let member = Member::new(self.open, self.limits);
        let decoded_bytes_max = self.limits.decoded_bytes_max;
        let shared = Shared::start(member, self.client.clone(), decoded_bytes_max);
        let consumer = GroupConsumer { shared };
        let admin = self.client.admin();
        // Any of the brokers will know who coordinates the group, should this one go.
        let (joined, _cluster, _brokers) = tokio::join!(
            consumer.shared.wait(|member| member.joined()),
            admin.cluster(),
            admin.brokers()
        );
        joined?;
        Ok(consumer)
    }
}
