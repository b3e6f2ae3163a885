//! Describes, lists and deletes queues.

mod dead_letter_topic;
mod declare;

use std::collections::BTreeMap;

pub use declare::QueuePlan;
use headwater_boxed::boxed;
use headwater_core::group::queue::{self, QueueError};
use headwater_core::group::{GroupDescription, GroupKind, GroupSummary, Response};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{AlterGroupSettings, GROUP_KEYS, QueueSettings, RECOVERY_LEVEL};
use headwater_core::names::{GroupKey, TopicName};
use headwater_core::reason::Reason;

use crate::facade::failover::FailoverWait;
use crate::facade::{Broker, GroupView, PartitionView};
use crate::runtime::auth::{Action, Principal, Resource};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::LIST_PAGE_SIZE_MAX;

/// A queue, with the topics that the caller may describe.
pub struct QueueView {
    pub group: GroupDescription,
    pub settings: QueueSettings,
    pub dead_letter_topic: Option<TopicName>,
    /// The queue's topics, in sorted order.
    pub topics: Vec<TopicName>,
    /// Sorted by topic and partition.
    pub partitions: Vec<PartitionView>,
}

impl QueueView {
    /// Returns the total backlog, or `None` if a partition's leader has not responded.
    pub fn backlog(&self) -> Option<u64> {
        let add =
            |sum: u64, it: &PartitionView| Some(sum.saturating_add(it.lag.as_ref().ok()?.records?));
        self.partitions.iter().try_fold(0, add)
    }
}

impl Broker {
    #[boxed]
    pub async fn queue_view(
        &self,
        principal: &Principal,
        key: &GroupKey,
    ) -> Result<QueueView, BrokerError> {
        let GroupView { group, partitions } = match self.group_view(principal, key).await {
            Err(error) if error.reason() == Reason::GroupNotFound => return Err(not_found(key)),
            view => view?,
        };
        if group.summary.kind != GroupKind::Queue {
            return Err(QueueError::IsConsumerGroup { group: key.clone() }.into());
        }
        let settings = self.queue_settings(key);
        let mut topics: Vec<_> = partitions.iter().map(|it| it.topic.clone()).collect();
        topics.dedup();
        Ok(QueueView {
            group,
            dead_letter_topic: self.dead_letter_target(&settings)?,
            settings,
            topics,
            partitions,
        })
    }

    /// Lists up to `max` visible queues whose keys sort after `after`.
    #[boxed]
    pub async fn list_queues(
        &self,
        principal: &Principal,
        namespace: Option<&str>,
        after: Option<&GroupKey>,
        max: usize,
    ) -> Result<Vec<GroupSummary>, BrokerError> {
        let mut queues = Vec::new();
        let mut after = after.cloned();
        loop {
            let groups = self
                .list_groups(principal, namespace, after.as_ref(), LIST_PAGE_SIZE_MAX)
                .await?;
            after = groups.get(LIST_PAGE_SIZE_MAX - 1).map(|it| it.key.clone());
            queues.extend(groups.into_iter().filter(|it| it.kind == GroupKind::Queue));
            if after.is_none() || queues.len() >= max {
                queues.truncate(max);
                return Ok(queues);
            }
        }
    }

    /// Deletes a queue's state, and then its settings. If the settings were deleted first, the
    /// queue would briefly run with Kafka's defaults, and could discard a failed record.
    #[boxed]
    pub async fn delete_queue(
        &self,
        principal: &Principal,
        key: &GroupKey,
    ) -> Result<(), BrokerError> {
        self.authorize(principal, Action::Delete, Resource::Group(key))?;
        self.confirm_image().await?;
        let exists = self.find_queue(key).await?.is_some();
        if exists {
            self.delete_group(&Principal::local(), key).await?;
            self.audit_change(principal, &format!("DeleteQueue {key}"));
        } else {
            // The queue does not exist. But an earlier call may have deleted it, and then failed
            // before it deleted the queue's redrive progress and settings.
            self.delete_redrive_progress(key).await?;
        }
        let settings = self.image().group_settings(key);
        let names = GROUP_KEYS.iter().map(|it| it.name);
        let names = names.filter(|it| !it.starts_with("consumer.") && settings.get(it).is_some());
        let alter = AlterGroupSettings {
            group: key.clone(),
            default_namespace: self.default_namespace().to_owned(),
            values: BTreeMap::new(),
            deleted_keys: names.map(str::to_owned).collect(),
        };
        if !alter.deleted_keys.is_empty() {
            self.store_group_settings(principal, alter, false).await?;
        }
        exists.then_some(()).ok_or_else(|| not_found(key))
    }

    /// Returns a queue's topics, or `None` if the name is free. Fails for a consumer group.
    pub(super) async fn find_queue(
        &self,
        key: &GroupKey,
    ) -> Result<Option<Vec<TopicId>>, BrokerError> {
        let find = || async move {
            // At an older feature level, any queue request raises the level, which rules out a
            // downgrade. So first describe the group, which raises nothing, and send the queue
            // request only if the group is a queue.
            if self.image().feature_level() < RECOVERY_LEVEL {
                let group = self.describe_group(&Principal::local(), key).await?;
                if group.summary.kind != GroupKind::Queue {
                    return Err(QueueError::IsConsumerGroup { group: key.clone() }.into());
                }
            }
            self.call_queue(key, queue::Request::Topics).await
        };
        match self.retry_failover(find).await {
            Ok(Response::Queue(queue::Response::Topics(topics))) => Ok(Some(topics)),
            Ok(other) => unreachable!("unexpected response to a request for topics: {other:?}"),
            Err(error) if error.reason() == Reason::GroupNotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Repeats an idempotent call while its coordinator or leader is starting.
    pub(super) async fn retry_failover<T, F>(&self, call: impl Fn() -> F) -> Result<T, BrokerError>
    where
        F: Future<Output = Result<T, BrokerError>>,
    {
        use Reason::{NotCoordinator, NotLeader, PartitionOffline};
        let wait = FailoverWait::new(self, None);
        loop {
            let error = match Box::pin(call()).await {
                Ok(value) => return Ok(value),
                Err(error) => error,
            };
            if !matches!(
                error.reason(),
                NotCoordinator | NotLeader | PartitionOffline
            ) || !wait.backoff().await
            {
                return Err(error);
            }
        }
    }
}

pub(super) fn not_found(key: &GroupKey) -> BrokerError {
    QueueError::NotFound { group: key.clone() }.into()
}
