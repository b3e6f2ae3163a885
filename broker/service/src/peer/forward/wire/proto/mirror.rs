//! Conversions to and from the messages of `mirror_report_service.proto`.

use headwater_conversions::message;
use headwater_mirror::{BrokerReport, LeaderState, PartitionReport, Progress};
use headwater_proto::internal::v1 as pb;

use super::Proto;
use crate::peer::forward::wire::WireError;

message!(BrokerReport => GetMirrorReportResponse {
    partitions => partitions,
    problems => problems,
    ignored => ignored,
    checkpoint_time_ms => checkpoint_time_ms,
});

message!(PartitionReport => MirrorPartitionReport { key => partition, leader => leader, progress => progress });

message!(LeaderState => MirrorLeaderState {
    leader_epoch => leader_epoch,
    log_start => log_start,
    last_stable_offset => last_stable_offset,
    log_end => log_end,
    stopped_revision => stopped_revision,
});

message!(Progress => MirrorProgress {
    is_copying => is_copying,
    source_end => source_end,
    caught_up_time_ms => caught_up_time_ms,
    error => error,
    is_stale => is_stale,
});
