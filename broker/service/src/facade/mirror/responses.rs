//! Converts the reports on mirrors to messages of the public API. The console uses these messages
//! too.

use headwater_core::metadata::MirrorConfig;
use headwater_mirror::{MirrorStatus, Promotion, TopicState, TopicStatus, Verification};
use headwater_proto::v1;
use headwater_record::Offset;

pub(super) fn mirror(status: MirrorStatus) -> v1::Mirror {
    let mirror = &status.mirror;
    v1::Mirror {
        name: mirror.name.clone(),
        config: Some(config(mirror.config.clone())),
        source_cluster_id: mirror.source_cluster.clone().unwrap_or_default(),
        paused: mirror.is_paused,
        checkpoint_time_ms: status.checkpoint_time_ms,
        topics: status.topics.into_iter().map(topic).collect(),
        problems: status.problems,
        ignored: status.ignored,
    }
}

pub(super) fn verification(result: Verification) -> v1::VerifyMirrorResponse {
    let (offset, difference) = result.difference.unzip();
    v1::VerifyMirrorResponse {
        start_offset: result.offsets.start.to_i64(),
        end_offset: result.offsets.end.to_i64(),
        equal_records: saturate(result.equal_records),
        difference_offset: offset.map(Offset::to_i64),
        difference: difference.unwrap_or_default(),
    }
}

pub(super) fn promotion(result: Promotion) -> v1::PromoteMirrorResponse {
    v1::PromoteMirrorResponse {
        blockers: result.blockers,
        warnings: result.warnings,
        topics: result.topics.into_iter().map(topic).collect(),
        checkpoint_time_ms: result.checkpoint_time_ms,
    }
}

fn config(config: MirrorConfig) -> v1::MirrorConfig {
    v1::MirrorConfig {
        source: config.source,
        include_topics: config.topics.include,
        exclude_topics: config.topics.exclude,
        include_groups: config.groups.include,
        exclude_groups: config.groups.exclude,
        copy_acls: config.copies_acls,
        principals: config.principals.into_iter().collect(),
        bytes_per_second_max: config.bytes_per_second_max.map_or(0, saturate),
    }
}

fn topic(status: TopicStatus) -> v1::MirroredTopic {
    let state = match status.state {
        TopicState::FirstCopy => v1::MirrorState::FirstCopy,
        TopicState::Mirroring => v1::MirrorState::Mirroring,
        TopicState::Paused => v1::MirrorState::Paused,
        TopicState::Failed => v1::MirrorState::Failed,
        TopicState::Promoted => v1::MirrorState::Promoted,
    };
    let partitions =
        (0..)
            .zip(status.partitions)
            .map(|(partition, status)| v1::MirroredPartition {
                partition,
                end_offset: status.end.map(Offset::to_i64),
                source_end_offset: status.source_end.map(Offset::to_i64),
            });
    v1::MirroredTopic {
        topic: status.topic.to_string(),
        source_topic: status.source_topic,
        state: state.into(),
        error: status.error.unwrap_or_default(),
        lag: status.lag.map(saturate),
        caught_up_time_ms: status.caught_up_time_ms,
        needs_verification: status.needs_verification,
        partitions: partitions.collect(),
    }
}

fn saturate(count: u64) -> i64 {
    count.try_into().unwrap_or(i64::MAX)
}
