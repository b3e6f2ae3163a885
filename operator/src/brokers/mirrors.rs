//! The calls of the brokers' `MirrorService`.

use std::time::Duration;

use futures::FutureExt as _;
use headwater_proto::v1;
use headwater_proto::v1::mirror_service_client::MirrorServiceClient;
use tonic::Code;

use super::{
    BrokerEndpoint, Connection, GrpcBrokers, RESPONSE_BYTES_MAX, ResponseFuture, with_deadline,
};

/// Timeout of a planned promotion. It is long because the promotion may compare whole topics with
/// the source. Pings detect a dead broker meanwhile.
const PLANNED_PROMOTION_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);
/// Timeout of a forced promotion, which waits only for this cluster's leaders and not for the
/// source.
const FORCED_PROMOTION_TIMEOUT: Duration = Duration::from_secs(120);
/// An inventory reads the source, which may be slow. After this time, the operator gets the mirror
/// without one, so that the source cannot stop the reconciliation.
const INVENTORY_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum MirrorChange {
    Create(v1::MirrorConfig),
    Update(v1::MirrorConfig),
    Pause,
    Resume,
    Delete,
}

/// The calls that the Mirror controller makes. Every call has a deadline.
pub(crate) trait MirrorService: Send + Sync + 'static {
    /// Returns the mirror, or `None` if it does not exist or the brokers are too old to have
    /// mirrors.
    fn get(&self, endpoint: &BrokerEndpoint, name: String) -> ResponseFuture<Option<v1::Mirror>>;
    fn change(
        &self,
        endpoint: &BrokerEndpoint,
        name: String,
        change: MirrorChange,
    ) -> ResponseFuture<()>;
    fn promote(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::PromoteMirrorRequest,
    ) -> ResponseFuture<v1::PromoteMirrorResponse>;
}

fn client(connection: Connection) -> MirrorServiceClient<Connection> {
    MirrorServiceClient::new(connection).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

impl MirrorService for GrpcBrokers {
    fn get(&self, endpoint: &BrokerEndpoint, name: String) -> ResponseFuture<Option<v1::Mirror>> {
        self.call(endpoint, async move |connection| {
            let mut client = client(connection);
            let request = |take_inventory| v1::GetMirrorRequest {
                name: name.clone(),
                take_inventory,
            };
            let inventory = client.get_mirror(request(true));
            let response = match tokio::time::timeout(INVENTORY_TIMEOUT, inventory).await {
                Ok(response) => response,
                Err(_) => client.get_mirror(request(false)).await,
            };
            match response {
                Err(status) if matches!(status.code(), Code::NotFound | Code::Unimplemented) => {
                    Ok(None)
                }
                response => Ok(response?.into_inner().mirror),
            }
        })
    }

    fn change(
        &self,
        endpoint: &BrokerEndpoint,
        name: String,
        change: MirrorChange,
    ) -> ResponseFuture<()> {
        self.call(endpoint, async move |connection| {
            let mut client = client(connection);
            let topics = Vec::new();
            match change {
                MirrorChange::Create(config) => {
                    let request = v1::CreateMirrorRequest {
                        name,
                        config: Some(config),
                    };
                    client.create_mirror(request).await.map(drop)
                }
                MirrorChange::Update(config) => {
                    let request = v1::UpdateMirrorRequest {
                        name,
                        config: Some(config),
                    };
                    client.update_mirror(request).await.map(drop)
                }
                MirrorChange::Pause => client
                    .pause_mirror(v1::PauseMirrorRequest { name, topics })
                    .await
                    .map(drop),
                MirrorChange::Resume => client
                    .resume_mirror(v1::ResumeMirrorRequest { name, topics })
                    .await
                    .map(drop),
                MirrorChange::Delete => client
                    .delete_mirror(v1::DeleteMirrorRequest { name })
                    .await
                    .map(drop),
            }
        })
    }

    fn promote(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::PromoteMirrorRequest,
    ) -> ResponseFuture<v1::PromoteMirrorResponse> {
        let connection = self.connection(endpoint);
        let address = endpoint.address.clone();
        let timeout = if request.accept_loss {
            FORCED_PROMOTION_TIMEOUT
        } else {
            PLANNED_PROMOTION_TIMEOUT
        };
        async move {
            let mut client = client(connection?);
            let response = with_deadline(&address, timeout, client.promote_mirror(request)).await?;
            Ok(response.into_inner())
        }
        .boxed()
    }
}

pub(super) async fn mirror_of_topic(
    connection: Connection,
    topic: String,
) -> Result<Option<String>, tonic::Status> {
    let request = v1::GetTopicReadOnlyRequest { topic };
    match client(connection).get_topic_read_only(request).await {
        // The topic was just deleted, or the broker predates mirrors.
        Err(status) if matches!(status.code(), Code::NotFound | Code::Unimplemented) => Ok(None),
        response => Ok(Some(response?.into_inner().mirror).filter(|it| !it.is_empty())),
    }
}
