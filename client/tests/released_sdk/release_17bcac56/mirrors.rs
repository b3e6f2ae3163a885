//! Mirrors.

use std::collections::BTreeMap;
use std::fmt::Debug;

use headwater_client::{
    Admin, Error, Mirror, MirrorConfig, MirrorState, MirrorVerification, MirroredPartition,
    MirroredTopic, PromoteOptions, Promotion, TopicReadOnly,
};

use crate::{any, output};

fn admin() {
    let _: Result<(), Error> =
        output(any::<&Admin>().create_mirror(any::<&str>(), any::<MirrorConfig>()));
    let _: Result<(), Error> =
        output(any::<&Admin>().update_mirror(any::<&str>(), any::<MirrorConfig>()));
    let _: Result<Mirror, Error> = output(any::<&Admin>().get_mirror(any::<&str>()));
    let _: Result<Vec<Mirror>, Error> = output(any::<&Admin>().list_mirrors());
    let _: Result<(), Error> =
        output(any::<&Admin>().pause_mirror(any::<&str>(), any::<&[&str]>()));
    let _: Result<(), Error> =
        output(any::<&Admin>().resume_mirror(any::<&str>(), any::<&[&str]>()));
    let _: Result<MirrorVerification, Error> =
        output(any::<&Admin>().verify_mirror(any::<&str>(), any::<&str>(), any::<u32>()));
    let _: Result<Promotion, Error> =
        output(any::<&Admin>().promote_mirror(any::<&str>(), any::<PromoteOptions>()));
    let _: Result<(), Error> = output(any::<&Admin>().delete_mirror(any::<&str>()));
    let _: Result<TopicReadOnly, Error> = output(any::<&Admin>().topic_read_only(any::<&str>()));
    let _: Result<(), Error> =
        output(any::<&Admin>().set_topic_read_only(any::<&str>(), any::<bool>()));
}

fn mirror() {
    implements!(Mirror: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<Mirror>().name;
    let _: MirrorConfig = any::<Mirror>().config;
    let _: Option<String> = any::<Mirror>().source_cluster_id;
    let _: bool = any::<Mirror>().paused;
    let _: Option<i64> = any::<Mirror>().checkpoint_time_ms;
    let _: Vec<MirroredTopic> = any::<Mirror>().topics;
    let _: Vec<String> = any::<Mirror>().problems;
    let _: Vec<String> = any::<Mirror>().ignored;
}

fn mirror_config() {
    implements!(MirrorConfig: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<MirrorConfig>().source;
    let _: Vec<String> = any::<MirrorConfig>().include_topics;
    let _: Vec<String> = any::<MirrorConfig>().exclude_topics;
    let _: Vec<String> = any::<MirrorConfig>().include_groups;
    let _: Vec<String> = any::<MirrorConfig>().exclude_groups;
    let _: bool = any::<MirrorConfig>().copy_acls;
    let _: BTreeMap<String, String> = any::<MirrorConfig>().principals;
    let _: u64 = any::<MirrorConfig>().bytes_per_second_max;
    let _: MirrorConfig = MirrorConfig::new(any::<&str>());
}

fn mirror_state() {
    implements!(MirrorState: Clone, Copy, Debug, PartialEq, Eq, Send);
    let _ = MirrorState::FirstCopy;
    let _ = MirrorState::Mirroring;
    let _ = MirrorState::Paused;
    let _ = MirrorState::Failed;
    let _ = MirrorState::Promoted;
    let _ = MirrorState::Unknown;
}

fn mirror_verification() {
    implements!(MirrorVerification: Clone, Debug, PartialEq, Eq, Send);
    let _: u64 = any::<MirrorVerification>().start_offset;
    let _: u64 = any::<MirrorVerification>().end_offset;
    let _: u64 = any::<MirrorVerification>().equal_records;
    let _: Option<u64> = any::<MirrorVerification>().difference_offset;
    let _: String = any::<MirrorVerification>().difference;
}

fn mirrored_partition() {
    implements!(MirroredPartition: Clone, Debug, PartialEq, Eq, Send);
    let _: u32 = any::<MirroredPartition>().partition;
    let _: Option<u64> = any::<MirroredPartition>().end_offset;
    let _: Option<u64> = any::<MirroredPartition>().source_end_offset;
}

fn mirrored_topic() {
    implements!(MirroredTopic: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<MirroredTopic>().topic;
    let _: String = any::<MirroredTopic>().source_topic;
    let _: MirrorState = any::<MirroredTopic>().state;
    let _: Option<String> = any::<MirroredTopic>().error;
    let _: Option<u64> = any::<MirroredTopic>().lag;
    let _: Option<i64> = any::<MirroredTopic>().caught_up_time_ms;
    let _: bool = any::<MirroredTopic>().needs_verification;
    let _: Vec<MirroredPartition> = any::<MirroredTopic>().partitions;
}

fn promote_options() {
    implements!(PromoteOptions: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: Vec<String> = any::<PromoteOptions>().topics;
    let _: bool = any::<PromoteOptions>().accept_loss;
    let _: bool = any::<PromoteOptions>().validate_only;
}

fn promotion() {
    implements!(Promotion: Clone, Debug, PartialEq, Eq, Send);
    let _: Vec<String> = any::<Promotion>().blockers;
    let _: Vec<String> = any::<Promotion>().warnings;
    let _: Vec<MirroredTopic> = any::<Promotion>().topics;
    let _: Option<i64> = any::<Promotion>().checkpoint_time_ms;
}

fn topic_read_only() {
    implements!(TopicReadOnly: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: bool = any::<TopicReadOnly>().read_only;
    let _: Option<String> = any::<TopicReadOnly>().mirror;
}
