//! Admin operations on consumer groups and their offsets.

use headwater_proto::v1;
use headwater_proto::v1::reset_offsets_request::To;

use super::Admin;
use crate::error::Error;
use crate::record::Position;
use crate::types::{GetGroupResponse, Group, GroupOffset, ResetOffset};
use crate::wire::{partition_number, split_group_name};

/// The target of [`Admin::reset_offsets`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResetTo {
    /// Moves each partition's offset to this position.
    Position(Position),
    /// Moves each offset forward by this many records, or backward if negative. The result is
    /// clamped to the log's range.
    Shift(i64),
}

/// Converts a selection of partitions by topic. An empty partition list selects the whole topic.
fn selection_to_wire(selection: &[(String, Vec<u32>)]) -> Vec<v1::TopicPartitions> {
    let topic = |(topic, partitions): &(String, Vec<u32>)| v1::TopicPartitions {
        topic: topic.clone(),
        partitions: partitions.iter().copied().map(partition_number).collect(),
    };
    selection.iter().map(topic).collect()
}

impl Admin {
    /// Lists the consumer groups of one namespace, or of all namespaces if `namespace` is `None`,
    /// sorted by name.
    pub async fn list_groups(&self, namespace: Option<&str>) -> Result<Vec<Group>, Error> {
        let mut groups = Vec::new();
        let mut page_token = String::new();
        loop {
            let request = self.transport().unary_request(v1::ListGroupsRequest {
                namespace: namespace.unwrap_or_default().to_owned(),
                page_token: page_token.clone(),
                ..v1::ListGroupsRequest::default()
            });
            let response =
                self.unwrap_response(self.transport().group_service().list_groups(request).await)?;
            groups.extend(response.groups);
            if response.next_page_token.is_empty() {
                return Ok(groups);
            }
            if response.next_page_token == page_token {
                let message = "the broker returned the same page of groups twice";
                return Err(Error::protocol(message));
            }
            page_token = response.next_page_token;
        }
    }

    /// Describes a group: its members, their assignments, and the lag of each partition.
    pub async fn get_group(&self, group: &str) -> Result<GetGroupResponse, Error> {
        let (namespace, group) = split_group_name(group);
        let request = self
            .transport()
            .unary_request(v1::GetGroupRequest { namespace, group });
        self.unwrap_response(self.transport().group_service().get_group(request).await)
    }

    /// Deletes a group and its committed offsets. The group must have no members.
    pub async fn delete_group(&self, group: &str) -> Result<(), Error> {
        let (namespace, group) = split_group_name(group);
        let request = self
            .transport()
            .unary_request(v1::DeleteGroupRequest { namespace, group });
        let deleted = self.transport().group_service().delete_group(request).await;
        self.unwrap_response(deleted).map(drop)
    }

    /// Returns the committed offsets of a group.
    pub async fn group_offsets(&self, group: &str) -> Result<Vec<GroupOffset>, Error> {
        let (namespace, group) = split_group_name(group);
        let request = self.transport().unary_request(v1::FetchOffsetsRequest {
            namespace,
            group,
            partitions: Vec::new(),
        });
        let response = self
            .transport()
            .group_service()
            .fetch_offsets(request)
            .await;
        Ok(self.unwrap_response(response)?.offsets)
    }

    /// Resets the committed offsets of a group, which must have no members.
    ///
    /// `selection` lists topics with their partitions; an empty partition list selects the whole
    /// topic. If `selection` is empty, every partition with a committed offset is reset. With
    /// `validate_only`, the result is returned but nothing is changed.
    pub async fn reset_offsets(
        &self,
        group: &str,
        selection: &[(String, Vec<u32>)],
        to: ResetTo,
        validate_only: bool,
    ) -> Result<Vec<ResetOffset>, Error> {
        let (namespace, group) = split_group_name(group);
        let request = self.transport().unary_request(v1::ResetOffsetsRequest {
            namespace,
            group,
            partitions: selection_to_wire(selection),
            to: Some(match to {
                ResetTo::Position(position) => To::Position(position.into()),
                ResetTo::Shift(by) => To::Shift(by),
            }),
            validate_only,
        });
        let response = self
            .transport()
            .group_service()
            .reset_offsets(request)
            .await;
        Ok(self.unwrap_response(response)?.offsets)
    }
}
