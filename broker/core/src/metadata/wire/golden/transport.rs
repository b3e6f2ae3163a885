//! Golden tests for the encoding of a topic's replication transport setting.

use super::*;
use crate::metadata::{RECOVERY_LEVEL, ReplicationTransport};

#[test]
fn the_replication_transport_keeps_its_bytes() {
    let commands = [ReplicationTransport::Direct, ReplicationTransport::Bucket].map(|transport| {
        let config = TopicConfig {
            replication_transport: Some(transport),
            ..TopicConfig::default()
        };
        assert_eq!(config.feature_level(), RECOVERY_LEVEL);
        Command::UpdateTopic(UpdateTopic {
            id: topic_id(1),
            expected_revision: Revision(40),
            partition_count: None,
            replication_factor: None,
            assignments: Vec::new(),
            config,
        })
    });
    check(
        "metadata.Command-transport",
        &commands,
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );
}
