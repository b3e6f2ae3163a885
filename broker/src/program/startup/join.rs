//! Joins a broker with an empty disk to a cluster, and lets a member discover the other brokers.

use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, bail};
use futures::future::join_all;
use headwater_core::ids::{BrokerId, ClusterId, IncarnationId};
use headwater_core::metadata::{EncodedCommand, Image, RegisterBroker};
use headwater_core::peer::Discovery;
use headwater_core::reason::Reason;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::quorum_service_client::QuorumServiceClient;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;
use uuid::Uuid;

use super::directory::LockedDirectory;
use super::registration::{ClusterMembership, RetiredError, registration};
use crate::config::Settings;
use crate::metadata::MetadataHandle;
use crate::peer::Peers;
use crate::runtime::clock::wall_ms;
use crate::runtime::limits::{JOIN_RETRY, JOIN_TIMEOUT};
use crate::runtime::net::{INTERNAL_LISTENER, Listeners};

/// Registers with the cluster through the first member that responds, retrying until one does.
pub(super) async fn join(
    settings: &Arc<Settings>,
    listeners: &Listeners,
    peers: &Peers,
    members: &[String],
    directory: LockedDirectory,
) -> anyhow::Result<(LockedDirectory, ClusterMembership)> {
    let incarnation = IncarnationId(Uuid::new_v4());
    let directory = directory
        .update_identity(move |identity| identity.begin_incarnation(incarnation, wall_ms()))
        .await?;
    let registration = registration(settings, &directory.identity, listeners);
    let command = EncodedCommand::encode(&registration.into(), &Image::default())?;
    let response = loop {
        if let Some(response) = request_join(members, peers, &command).await? {
            break response;
        }
        tokio::time::sleep(JOIN_RETRY).await;
    };
    let cluster = Uuid::parse_str(&response.cluster_id).context("the cluster has no UUID")?;
    let (cluster, broker) = (ClusterId(cluster), BrokerId(response.broker_id as u32));
    tracing::info!(%cluster, %broker, "this broker is a member of the cluster");
    let joined = Some(broker);
    Ok((directory, ClusterMembership { cluster, joined }))
}

/// Runs the rounds of [`Discovery`]. Returns if this broker was retired.
pub(super) async fn discover_peers(
    settings: Arc<Settings>,
    peers: Arc<Peers>,
    metadata: MetadataHandle,
    registration: RegisterBroker,
    retired: Arc<OnceLock<RetiredError>>,
) {
    let own_address = registration.addresses.get(INTERNAL_LISTENER).cloned();
    let Ok(command) = EncodedCommand::encode(&registration.into(), &metadata.image()) else {
        return;
    };
    let logged_addresses = metadata.metadata_log_addresses();
    let (own_id, own_address) = (metadata.own_id(), own_address.as_deref());
    let mut discovery = Discovery::new(own_id, own_address, &settings.join, logged_addresses);
    loop {
        let addresses = discovery.query_addresses(&metadata.image(), &metadata.quorum());
        join_all(addresses.iter().map(|it| identify(&peers, &metadata, it))).await;
        tokio::time::sleep(JOIN_RETRY).await;
        let addresses = discovery.join_addresses(&metadata.quorum());
        if let Err(error) = request_join(&addresses, &peers, &command).await {
            tracing::warn!(
                error = format!("{error:#}"),
                "this broker cannot rejoin the cluster"
            );
            if let Ok(reason) = error.downcast::<RetiredError>() {
                drop(retired.set(reason));
                return;
            }
        }
    }
}

/// Records `address` if a member of this cluster listens there.
async fn identify(peers: &Peers, metadata: &MetadataHandle, address: &str) {
    let identity = peers.query_identity(address).await;
    if let Some((own_cluster, identity)) = peers.cluster_id().zip(identity)
        && let Some(member) = Discovery::member(own_cluster, identity)
    {
        peers.record_address(&metadata.image(), member, address);
    }
}

/// Sends the join request to each address in order. Returns `None` if no broker can handle it yet.
async fn request_join(
    addresses: impl IntoIterator<Item = &String>,
    peers: &Peers,
    command: &EncodedCommand,
) -> anyhow::Result<Option<v1::JoinResponse>> {
    for address in addresses {
        let channel = peers
            .channel_to_address(address)
            .with_context(|| format!("join: {address} is not an address"))?;
        let request = v1::JoinRequest {
            command: command.clone().into(),
        };
        let mut service = QuorumServiceClient::new(channel);
        let result = tokio::time::timeout(JOIN_TIMEOUT, service.join(request)).await;
        match result
            .unwrap_or_else(|_| Err(Status::deadline_exceeded("the broker does not respond")))
        {
            Ok(response) => return Ok(Some(response.into_inner())),
            Err(status) if is_retryable(&status) => {
                tracing::info!(
                    address,
                    reason = status.message(),
                    "waiting to join the cluster"
                );
            }
            Err(status) if reason_of(&status) == Reason::BrokerRetired.name() => {
                return Err(RetiredError(status.message().to_owned()).into());
            }
            Err(status) if reason_of(&status) == Reason::WrongCluster.name() => {
                let reason = status.message();
                tracing::warn!(address, reason, "the address belongs to another cluster");
            }
            Err(status) => bail!(
                "the broker at {address} rejected the join request: {}",
                status.message()
            ),
        }
    }
    Ok(None)
}

/// Returns the stable reason of an error status.
fn reason_of(status: &Status) -> String {
    let info = status.get_details_error_info();
    info.map(|info| info.reason).unwrap_or_default()
}

fn is_retryable(status: &Status) -> bool {
    matches!(
        status.code(),
        Code::Unavailable | Code::Unknown | Code::DeadlineExceeded
    )
}
