//! Topics, settings and security options.

use std::collections::BTreeMap;
use std::fmt::Debug;

use headwater_client::types::{SecurityChange, Topic};
use headwater_client::{
    Admin, BrokerSettings, ClaimMapping, EffectiveSetting, Error, ExtendedTopic,
    ExtendedTopicConfig, ReplicationTransport, ResumedCleanup, RetentionPreview, SecurityOptions,
};

use crate::{any, output};

fn admin() {
    let _: Result<ExtendedTopic, Error> = output(any::<&Admin>().create_extended_topic(
        any::<Topic>(),
        any::<ExtendedTopicConfig>(),
        any::<bool>(),
    ));
    let _: Result<ExtendedTopic, Error> = output(any::<&Admin>().get_extended_topic(any::<&str>()));
    let _: Result<Vec<ExtendedTopic>, Error> =
        output(any::<&Admin>().list_extended_topics(any::<Option<&str>>()));
    let _: Result<ExtendedTopic, Error> = output(any::<&Admin>().update_extended_topic(
        any::<Topic>(),
        any::<ExtendedTopicConfig>(),
        any::<&[&str]>(),
        any::<bool>(),
    ));
    let _: Result<ResumedCleanup, Error> = output(any::<&Admin>().resume_cleanup(any::<bool>()));
    let _: Result<SecurityOptions, Error> = output(any::<&Admin>().security_options());
    let _: Result<(), Error> = output(
        any::<&Admin>()
            .change_security_options(any::<Vec<SecurityChange>>(), any::<SecurityOptions>()),
    );
    let _: Result<BrokerSettings, Error> =
        output(any::<&Admin>().broker_settings(any::<Option<i32>>()));
    let _: Result<RetentionPreview, Error> = output(any::<&Admin>().preview_retention(
        any::<&str>(),
        any::<Option<i64>>(),
        any::<Option<i64>>(),
    ));
}

fn broker_settings() {
    implements!(BrokerSettings: Clone, Debug, PartialEq, Eq, Send);
    let _: i32 = any::<BrokerSettings>().broker_id;
    let _: Vec<EffectiveSetting> = any::<BrokerSettings>().settings;
}

fn claim_mapping() {
    implements!(ClaimMapping: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: Vec<String> = any::<ClaimMapping>().extra_audiences;
    let _: String = any::<ClaimMapping>().audience_claim;
    let _: String = any::<ClaimMapping>().name_claim;
}

fn effective_setting() {
    implements!(EffectiveSetting: Clone, Debug, PartialEq, Eq, Send);
    let _: String = any::<EffectiveSetting>().name;
    let _: String = any::<EffectiveSetting>().value;
    let _: String = any::<EffectiveSetting>().source;
    let _: Option<String> = any::<EffectiveSetting>().resolved_value;
}

fn extended_topic() {
    implements!(ExtendedTopic: Clone, Debug, PartialEq, Send);
    let _: Topic = any::<ExtendedTopic>().topic;
    let _: Option<ExtendedTopicConfig> = any::<ExtendedTopic>().extended_config;
}

fn extended_topic_config() {
    implements!(ExtendedTopicConfig: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: Option<ReplicationTransport> = any::<ExtendedTopicConfig>().replication_transport;
}

fn replication_transport() {
    implements!(ReplicationTransport: Clone, Copy, Debug, Default, PartialEq, Eq, Send);
    let _ = ReplicationTransport::Direct;
    let _ = ReplicationTransport::Bucket;
}

fn resumed_cleanup() {
    implements!(ResumedCleanup: Clone, Debug, PartialEq, Eq, Send);
    let _: bool = any::<ResumedCleanup>().was_paused;
}

fn retention_preview() {
    implements!(RetentionPreview: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: u32 = any::<RetentionPreview>().partitions;
    let _: u64 = any::<RetentionPreview>().records;
    let _: u64 = any::<RetentionPreview>().deleted_records;
}

fn security_options() {
    implements!(SecurityOptions: Clone, Debug, Default, PartialEq, Eq, Send);
    let _: BTreeMap<String, ClaimMapping> = any::<SecurityOptions>().claim_mappings;
    let _: BTreeMap<String, Option<i64>> = any::<SecurityOptions>().storage_quotas;
}
