//! Describes and deletes groups, and reads, sets and deletes their committed offsets.

use headwater_boxed::boxed;
use headwater_core::group::{
    CommitCondition, CommittedOffset, GroupDescription, Progress, Rejection, Request, Response,
};
use headwater_core::ids::TopicId;
use headwater_core::metadata::GroupSettings;
use headwater_core::names::GroupKey;
use headwater_log::PartitionKey;

use crate::facade::Broker;
use crate::runtime::auth::{Principal, Resource};
use crate::runtime::error::BrokerError;

impl Broker {
    /// Whether the partition's topic is hidden from the principal.
    pub(in crate::facade) fn is_hidden(&self, principal: &Principal, key: PartitionKey) -> bool {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic));
        topic.is_some_and(|topic| !self.may_describe(principal, Resource::Topic(&topic.name)))
    }

    /// Returns the coordinator's description of a group.
    #[boxed]
    pub async fn describe_group(
        &self,
        principal: &Principal,
        group: &GroupKey,
    ) -> Result<GroupDescription, BrokerError> {
        match self
            .group_request(principal, group, Request::Describe)
            .await?
        {
            Response::Group(mut group) => {
                group
                    .offsets
                    .retain(|(key, _)| !self.is_hidden(principal, *key));
                group
                    .queue
                    .retain(|(key, _)| !self.is_hidden(principal, *key));
                for member in &mut group.members {
                    for partitions in [
                        &mut member.assigned,
                        &mut member.revoking,
                        &mut member.incoming,
                    ] {
                        partitions.retain(|key| !self.is_hidden(principal, *key));
                    }
                }
                Ok(*group)
            }
            other => unreachable!("unexpected response to a describe request: {other:?}"),
        }
    }

    /// Deletes an empty group and its offsets.
    #[boxed]
    pub async fn delete_group(
        &self,
        principal: &Principal,
        group: &GroupKey,
    ) -> Result<(), BrokerError> {
        self.group_request(principal, group, Request::Delete)
            .await?;
        // If the group was a queue, also delete the stored progress of its redrives. A redrive
        // needs a dead-letter topic, which is a group setting. So a group with default settings
        // cannot have such progress.
        if self.image().group_settings(group) != GroupSettings::default() {
            Box::pin(self.delete_redrive_progress(group)).await?;
        }
        Ok(())
    }

    /// Returns the group's progress in each of `partitions`, in order, or in all partitions that
    /// have an offset. An unknown group has no offsets. Hidden topics are omitted.
    #[boxed]
    pub async fn group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
        requires_stable: bool,
    ) -> Result<Vec<(PartitionKey, Progress)>, BrokerError> {
        let mut offsets = self
            .unfiltered_offsets(principal, group, partitions, requires_stable)
            .await?;
        offsets.retain(|(key, _)| !self.is_hidden(principal, *key));
        Ok(offsets)
    }

    /// Like [`Broker::group_offsets`], but the caller must authorise the topics.
    pub(super) async fn unfiltered_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
        requires_stable: bool,
    ) -> Result<Vec<(PartitionKey, Progress)>, BrokerError> {
        let request = Request::FetchOffsets {
            partitions,
            requires_stable,
        };
        match self.group_request(principal, group, request).await? {
            Response::Offsets(offsets) => Ok(offsets),
            other => unreachable!("unexpected response to an offset fetch: {other:?}"),
        }
    }

    /// Sets the offsets of an empty group, creating the group if necessary. Returns a result for
    /// each, in order.
    #[boxed]
    pub async fn set_group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Rejection>>, BrokerError> {
        let request = Request::Commit {
            caller: None,
            offsets,
            condition: CommitCondition::Always,
        };
        match self.group_request(principal, group, request).await? {
            Response::Partitions(results) => Ok(results),
            other => unreachable!("unexpected response to a commit: {other:?}"),
        }
    }

    /// Deletes offsets in topics to which no member subscribes. Returns a result for each, in
    /// order.
    #[boxed]
    pub async fn delete_group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Vec<PartitionKey>,
    ) -> Result<Vec<Result<(), Rejection>>, BrokerError> {
        let request = Request::DeleteOffsets(partitions);
        match self.group_request(principal, group, request).await? {
            Response::Partitions(results) => Ok(results),
            other => unreachable!("unexpected response to an offset deletion: {other:?}"),
        }
    }
}
