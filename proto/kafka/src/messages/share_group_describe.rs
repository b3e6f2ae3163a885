//! `ShareGroupDescribeRequest` and `ShareGroupDescribeResponse`. Made by `cargo xtask codegen` from Kafka's definitions.

use bytes_utils::Str;
use uuid::Uuid;

use crate::error::CodecError;
use crate::wire::{Field, Wire};

/// `ShareGroupDescribeRequest`, versions 1 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareGroupDescribeRequest {
    /// The ids of the groups to describe.
    pub group_ids: Vec<Str>,
    /// Whether to include authorized operations.
    pub include_authorized_operations: bool,
}

impl Field for ShareGroupDescribeRequest {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("group_ids", &mut self.group_ids)?;
        wire.field(
            "include_authorized_operations",
            &mut self.include_authorized_operations,
        )?;
        wire.tags(&mut [])
    }
}

/// `ShareGroupDescribeResponse`, versions 1 to 1.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ShareGroupDescribeResponse {
    /// The duration in milliseconds for which the request was throttled due to a quota
    /// violation, or zero if the request did not violate any quota.
    pub throttle_time_ms: i32,
    /// Each described group.
    pub groups: Vec<DescribedGroup>,
}

impl Field for ShareGroupDescribeResponse {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("throttle_time_ms", &mut self.throttle_time_ms)?;
        wire.field("groups", &mut self.groups)?;
        wire.tags(&mut [])
    }
}

/// Each described group.
#[derive(Debug, Clone, PartialEq)]
pub struct DescribedGroup {
    /// The describe error, or 0 if there was no error.
    pub error_code: i16,
    /// The top-level error message, or null if there was no error.
    pub error_message: Option<Str>,
    /// The group ID string.
    pub group_id: Str,
    /// The group state string, or the empty string.
    pub group_state: Str,
    /// The group epoch.
    pub group_epoch: i32,
    /// The assignment epoch.
    pub assignment_epoch: i32,
    /// The selected assignor.
    pub assignor_name: Str,
    /// The members.
    pub members: Vec<Member>,
    /// 32-bit bitfield to represent authorized operations for this group.
    pub authorized_operations: i32,
}

impl Default for DescribedGroup {
    fn default() -> Self {
        Self {
            error_code: Default::default(),
            error_message: Default::default(),
            group_id: Default::default(),
            group_state: Default::default(),
            group_epoch: Default::default(),
            assignment_epoch: Default::default(),
            assignor_name: Default::default(),
            members: Default::default(),
            authorized_operations: -2147483648,
        }
    }
}

impl Field for DescribedGroup {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("error_code", &mut self.error_code)?;
        wire.field("error_message", &mut self.error_message)?;
        wire.field("group_id", &mut self.group_id)?;
        wire.field("group_state", &mut self.group_state)?;
        wire.field("group_epoch", &mut self.group_epoch)?;
        wire.field("assignment_epoch", &mut self.assignment_epoch)?;
        wire.field("assignor_name", &mut self.assignor_name)?;
        wire.field("members", &mut self.members)?;
        wire.field("authorized_operations", &mut self.authorized_operations)?;
        wire.tags(&mut [])
    }
}

/// The members.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Member {
    /// The member ID.
    pub member_id: Str,
    /// The member rack ID.
    pub rack_id: Option<Str>,
    /// The current member epoch.
    pub member_epoch: i32,
    /// The client ID.
    pub client_id: Str,
    /// The client host.
    pub client_host: Str,
    /// The subscribed topic names.
    pub subscribed_topic_names: Vec<Str>,
    /// The current assignment.
    pub assignment: Assignment,
}

impl Field for Member {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("member_id", &mut self.member_id)?;
        wire.field("rack_id", &mut self.rack_id)?;
        wire.field("member_epoch", &mut self.member_epoch)?;
        wire.field("client_id", &mut self.client_id)?;
        wire.field("client_host", &mut self.client_host)?;
        wire.field("subscribed_topic_names", &mut self.subscribed_topic_names)?;
        wire.field("assignment", &mut self.assignment)?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `ShareGroupDescribeResponse` hold.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct TopicPartitions {
    /// The topic ID.
    pub topic_id: Uuid,
    /// The topic name.
    pub topic_name: Str,
    /// The partitions.
    pub partitions: Vec<i32>,
}

impl Field for TopicPartitions {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_id", &mut self.topic_id)?;
        wire.field("topic_name", &mut self.topic_name)?;
        wire.field("partitions", &mut self.partitions)?;
        wire.tags(&mut [])
    }
}

/// A struct that several fields of `ShareGroupDescribeResponse` hold.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Assignment {
    /// The assigned topic-partitions to the member.
    pub topic_partitions: Vec<TopicPartitions>,
}

impl Field for Assignment {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.field("topic_partitions", &mut self.topic_partitions)?;
        wire.tags(&mut [])
    }
}
