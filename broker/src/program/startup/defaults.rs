//! The cluster's topic defaults. They change only when a broker starts and every broker is
//! configured with the same new values, so one wrong configuration cannot shorten the retention of
//! all topics.

use headwater_core::ids::{BrokerId, ClusterId};
use headwater_core::metadata::{
    Command, EncodedCommand, GROUPS_LEVEL, MetadataError, TopicDefaults,
};
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::peer_service_client::PeerServiceClient;

use super::form::Metadata;
use crate::config::Settings;
use crate::metadata::MetadataHandle;
use crate::peer::Peers;
use crate::runtime::error::BrokerError;
use crate::runtime::limits::{JOIN_RETRY, JOIN_TIMEOUT};

/// Sets the defaults of a single broker, before retention first runs. Below feature level 3 the
/// metadata stores none.
pub(super) fn set_if_single_broker(
    settings: &Settings,
    metadata: &mut Metadata,
) -> anyhow::Result<()> {
    let image = metadata.image();
    if image.feature_level() < GROUPS_LEVEL || image.brokers().count() > 1 {
        return Ok(());
    }
    let defaults = settings.topics.for_cluster().proposal(&image);
    match metadata.propose(Command::SetTopicDefaults(defaults)) {
        // `topics.retention_bytes: 0` is valid in the broker's settings, but not in a topic.
        Err(error) if is_rejection(&error) => {
            tracing::warn!(%error, "this broker's topic defaults apply only to itself");
            Ok(())
        }
        proposed => proposed.map(drop),
    }
}

fn is_rejection(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(MetadataError::Rejected(_)))
        || matches!(error.downcast_ref(), Some(BrokerError::Metadata(_)))
}

/// Sets the topic defaults of a multi-broker cluster if all brokers are configured with the same
/// values as this one. Waits for unreachable brokers.
///
/// Gives up as soon as one broker has different values. That broker runs the same comparison when
/// it is restarted with the new configuration.
pub(super) async fn set_if_unanimous(
    settings: &Settings,
    cluster: ClusterId,
    metadata: &MetadataHandle,
    peers: &Peers,
) {
    let image = metadata.image();
    let local_defaults = settings.topics.for_cluster().proposal(&image);
    // Skip brokers that are being replaced, because they will never respond again.
    let others: Vec<BrokerId> = image
        .brokers()
        .filter(|other| !other.is_being_replaced())
        .map(|other| other.id)
        .filter(|id| *id != metadata.own_id())
        .collect();
    if image.brokers().count() == 1 {
        return;
    }
    drop(image);
    while metadata.image().topic_defaults() != Some(&local_defaults) {
        match is_unanimous(cluster, metadata, peers, &others, &local_defaults).await {
            Some(false) => return,
            Some(true) => {
                let command = Command::SetTopicDefaults(local_defaults.clone());
                match metadata.propose(command).await {
                    Ok(_) => return tracing::info!("the cluster's topic defaults have changed"),
                    Err(BrokerError::Metadata(error)) => {
                        return tracing::warn!(%error, "the topic defaults stay unchanged");
                    }
                    Err(error) => tracing::info!(%error, "retrying the new topic defaults"),
                }
            }
            None => {}
        }
        tokio::time::sleep(JOIN_RETRY).await;
    }
}

/// Whether all other brokers have the same defaults; `None` if one did not respond.
async fn is_unanimous(
    cluster: ClusterId,
    metadata: &MetadataHandle,
    peers: &Peers,
    others: &[BrokerId],
    local: &TopicDefaults,
) -> Option<bool> {
    for &other in others {
        if metadata.image().is_retired(other)
            || fetch_peer_defaults(cluster, metadata, peers, other).await? != *local
        {
            return Some(false);
        }
    }
    Some(true)
}

async fn fetch_peer_defaults(
    cluster: ClusterId,
    metadata: &MetadataHandle,
    peers: &Peers,
    other: BrokerId,
) -> Option<TopicDefaults> {
    let mut client = PeerServiceClient::new(peers.quorum_channel(&metadata.image(), other)?);
    let call = client.get_topic_defaults(v1::GetTopicDefaultsRequest {
        cluster_id: cluster.to_string(),
        broker_id: other.0 as i32,
    });
    let response = tokio::time::timeout(JOIN_TIMEOUT, call).await.ok()?.ok()?;
    let command = EncodedCommand::from_bytes(response.into_inner().command).ok()?;
    match command.decode().ok()? {
        Command::SetTopicDefaults(defaults) => Some(defaults),
        _ => None,
    }
}
