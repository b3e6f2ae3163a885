//! Groups and their committed offsets, one question at a time.

use headwater_core::group::{
    Answer, CommittedOffset, GroupDescription, GroupKey, Progress, Refusal, Request,
};
use headwater_core::ids::TopicId;
use headwater_log::PartitionKey;

use crate::auth::{Principal, Resource};
use crate::error::BrokerError;
use crate::facade::Broker;

impl Broker {
    /// Whether a partition is of a topic that the principal may not see.
    pub(super) fn hides(&self, principal: &Principal, key: PartitionKey) -> bool {
        let image = self.image();
        let topic = image.topic_by_id(TopicId(key.topic));
        topic.is_some_and(|topic| !self.may_describe(principal, Resource::Topic(&topic.name)))
    }

    /// Everything that its coordinator knows of a group.
    pub async fn describe_group(
        &self,
        principal: &Principal,
        group: &GroupKey,
    ) -> Result<GroupDescription, BrokerError> {
        match self.ask_group(principal, group, Request::Describe).await? {
            Answer::Group(mut group) => {
                group
                    .offsets
                    .retain(|(key, _)| !self.hides(principal, *key));
                Ok(*group)
            }
            other => unreachable!("a description is answered with {other:?}"),
        }
    }

    /// Deletes a group without members, with its offsets.
    pub async fn delete_group(
        &self,
        principal: &Principal,
        group: &GroupKey,
    ) -> Result<(), BrokerError> {
        let deleted = self.ask_group(principal, group, Request::Delete);
        deleted.await.map(drop)
    }

    /// Where a group is: in each of `partitions`, in their order, or in all that have an offset. A group that is not there is
    /// nowhere.
    pub async fn group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Option<Vec<PartitionKey>>,
    ) -> Result<Vec<(PartitionKey, Progress)>, BrokerError> {
        let request = Request::FetchOffsets { partitions };
        match self.ask_group(principal, group, request).await? {
            Answer::Offsets(mut offsets) => {
                offsets.retain(|(key, _)| !self.hides(principal, *key));
                Ok(offsets)
            }
            other => unreachable!("offsets are answered with {other:?}"),
        }
    }

    /// Sets offsets of a group without members, which is made if it is not there: one result for each, in their order.
    pub async fn set_group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        offsets: Vec<(PartitionKey, CommittedOffset)>,
    ) -> Result<Vec<Result<(), Refusal>>, BrokerError> {
        let request = Request::Commit { by: None, offsets };
        match self.ask_group(principal, group, request).await? {
            Answer::Partitions(results) => Ok(results),
            other => unreachable!("a commit is answered with {other:?}"),
        }
    }

    /// Forgets offsets in topics to which no member subscribes: one result for each, in their order.
    pub async fn delete_group_offsets(
        &self,
        principal: &Principal,
        group: &GroupKey,
        partitions: Vec<PartitionKey>,
    ) -> Result<Vec<Result<(), Refusal>>, BrokerError> {
        let request = Request::DeleteOffsets(partitions);
        match self.ask_group(principal, group, request).await? {
            Answer::Partitions(results) => Ok(results),
            other => unreachable!("a deletion is answered with {other:?}"),
        }
    }
}
