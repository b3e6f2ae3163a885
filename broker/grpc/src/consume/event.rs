//! Events that a member's task sends to its response stream.

use std::collections::BTreeSet;

use headwater_broker_service::facade::StartPositions;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::group::GroupEpoch;
use headwater_log::PartitionKey;
use headwater_proto::v1::consume_response::Message;
use headwater_record::Offset;

use super::pause::PausedPartitions;

pub(super) enum MemberEvent {
    /// The member's assignment has changed to these partitions.
    Assigned {
        epoch: GroupEpoch,
        partitions: BTreeSet<PartitionKey>,
        /// Start positions of the newly assigned partitions.
        start_positions: StartPositions,
    },
    /// The client grants this many more bytes of credit.
    Credit(i64),
    /// The client seeks to this offset in this partition.
    Seek(PartitionKey, Offset),
    /// Replaces the set of paused partitions. All others are resumed.
    Pause(PausedPartitions),
    /// A message to send to the client.
    Send(Message),
    /// Ends the stream with this error.
    Failed(BrokerError),
}
