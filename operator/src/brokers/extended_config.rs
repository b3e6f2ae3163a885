//! Calls that set a topic's `ExtendedTopicConfig`, which holds the settings that the API's `Topic`
//! message lacks.

use headwater_proto::v1;
use headwater_settings::REPLICATION_TRANSPORT_PATH;
use tonic::Status;

use super::{Connection, topic_client};

/// Sets a topic's extended settings, and returns whether they changed. An older broker does not
/// know these settings and reports none. The call fails on such a broker only if the spec sets one
/// of them.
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
