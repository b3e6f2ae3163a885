//! The calls for the topic settings that the API's `Topic` lacks.

use headwater_proto::v1;
use headwater_settings::REPLICATION_TRANSPORT_PATH;
use tonic::Status;

use super::{Connection, topic_client};

/// Sets a topic's extended settings, and returns whether they changed. An older broker counts as
/// having none, so the call fails on it only if the spec sets one.
pub(super) async fn declare(
    connection: Connection,
    name: String,
    config: v1::ExtendedTopicConfig,
) -> Result<bool, Status> {
    let mut client = topic_client(connection);
    let request = v1::GetTopicRequest { name: name.clone() };
    let current = client.get_topic(request).await?.into_inner();
    if current.extended_config.unwrap_or_default() == config {
        return Ok(false);
    }
    let paths = vec![REPLICATION_TRANSPORT_PATH.to_owned()];
    let request = v1::UpdateTopicRequest {
        topic: Some(v1::Topic {
            name,
            ..v1::Topic::default()
        }),
        update_mask: Some(prost_types::FieldMask { paths }),
        validate_only: false,
        extended_config: Some(config),
    };
    client.update_topic(request).await?;
    Ok(true)
}
