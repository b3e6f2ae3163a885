//! The calls of the brokers' `QueueService`.

use headwater_proto::v1;
use headwater_proto::v1::queue_service_client::QueueServiceClient;
use tonic::{Code, Status};

use super::{BrokerEndpoint, Connection, GrpcBrokers, RESPONSE_BYTES_MAX, ResponseFuture};

/// The calls for `spec.queue` of a ConsumerGroup. The operator never deletes a queue or removes a
/// topic from it, so there are no calls for that.
pub(crate) trait QueueService: Send + Sync + 'static {
    fn queue(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::GetQueueRequest,
    ) -> ResponseFuture<Option<v1::Queue>>;
    fn declare_queue(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::DeclareQueueRequest,
    ) -> ResponseFuture<v1::Queue>;
}

fn client(connection: Connection) -> QueueServiceClient<Connection> {
    QueueServiceClient::new(connection).max_decoding_message_size(RESPONSE_BYTES_MAX)
}

impl QueueService for GrpcBrokers {
    fn queue(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::GetQueueRequest,
    ) -> ResponseFuture<Option<v1::Queue>> {
        self.call(endpoint, async move |connection| {
            match client(connection).get_queue(request).await {
                Err(status) if status.code() == Code::NotFound => Ok(None),
                response => Ok(response?.into_inner().queue),
            }
        })
    }

    fn declare_queue(
        &self,
        endpoint: &BrokerEndpoint,
        request: v1::DeclareQueueRequest,
    ) -> ResponseFuture<v1::Queue> {
        self.call(endpoint, async move |connection| {
            let queue = client(connection)
                .declare_queue(request)
                .await?
                .into_inner()
                .queue;
            queue.ok_or_else(|| Status::internal("the response contains no queue"))
        })
    }
}
