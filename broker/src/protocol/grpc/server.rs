//! The client listener: all services on one port.

use std::future::Future;
use std::sync::Arc;

use headwater_proto::v1::cluster_service_server::ClusterServiceServer;
use headwater_proto::v1::consumer_service_server::ConsumerServiceServer;
use headwater_proto::v1::group_service_server::GroupServiceServer;
use headwater_proto::v1::producer_service_server::ProducerServiceServer;
use headwater_proto::v1::security_service_server::SecurityServiceServer;
use headwater_proto::v1::tier_service_server::TierServiceServer;
use headwater_proto::v1::topic_service_server::TopicServiceServer;
use headwater_proto::v1::transaction_service_server::TransactionServiceServer;
use tonic::transport::Server;

use super::Service;
use super::login::LoginService;
use super::transport::ResponseLayer;
use super::zero_copy_routes::ZeroCopyRoutes;
use crate::config::Settings;
use crate::facade::Broker;
use crate::peer::contact::QuorumConnectivity;
use crate::protocol::external::Connections;
use crate::runtime::limits::{
    HEALTH_REQUEST_BYTES_MAX, HTTP2_CONNECTION_WINDOW_BYTES, HTTP2_CONNECTION_WINDOW_BYTES_MIN,
    HTTP2_FRAME_BYTES, HTTP2_STREAM_WINDOW_BYTES, KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT,
};
use crate::runtime::metrics::Metrics;

/// Service names under which `grpc.health.v1` reports whether this broker serves.
const HEALTH_SERVICE_NAMES: [&str; 10] = [
    "",
    "readiness",
    "headwater.v1.ProducerService",
    "headwater.v1.ConsumerService",
    "headwater.v1.TopicService",
    "headwater.v1.ClusterService",
    "headwater.v1.TierService",
    "headwater.v1.GroupService",
    "headwater.v1.SecurityService",
    "headwater.v1.TransactionService",
];

/// Serves until `stopped` completes, then lets in-flight calls finish.
pub(crate) async fn serve(
    broker: Arc<Broker>,
    settings: Arc<Settings>,
    metrics: Metrics,
    incoming: Connections,
    stopped: impl Future<Output = ()>,
) {
    let limits = &settings.limits;
    // The HTTP/2 flow control window limits how much a client can send before the in-flight memory
    // budget applies.
    let window = u32::try_from(settings.memory.produce_bytes / 4)
        .unwrap_or(u32::MAX)
        .clamp(
            HTTP2_CONNECTION_WINDOW_BYTES_MIN,
            HTTP2_CONNECTION_WINDOW_BYTES,
        );
    let service = Service {
        broker: broker.clone(),
    };
    let (health_reporter, health) = tonic_health::server::health_reporter();
    for name in HEALTH_SERVICE_NAMES.into_iter().chain(["liveness"]) {
        health_reporter
            .set_service_status(name, tonic_health::ServingStatus::Serving)
            .await;
    }
    let (mut draining, mut quorum_contact) = (broker.draining(), broker.watch_quorum_contact());
    tokio::spawn(async move {
        loop {
            let is_isolated = *quorum_contact.borrow_and_update() == QuorumConnectivity::Isolated;
            let status = if *draining.borrow_and_update() || is_isolated {
                tonic_health::ServingStatus::NotServing
            } else {
                tonic_health::ServingStatus::Serving
            };
            for name in HEALTH_SERVICE_NAMES {
                health_reporter.set_service_status(name, status).await;
            }
            tokio::select! {
                Ok(()) = draining.changed() => {}
                Ok(()) = quorum_contact.changed() => {}
                else => return,
            }
        }
    });
    let descriptors = [
        headwater_proto::FILE_DESCRIPTOR_SET,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
    ];
    let reflection = || {
        descriptors.iter().fold(
            tonic_reflection::server::Builder::configure(),
            |builder, set| builder.register_encoded_file_descriptor_set(set),
        )
    };
    let reflection_v1 = reflection()
        .build_v1()
        .expect("our own descriptors are valid");
    let reflection_v1alpha = reflection()
        .build_v1alpha()
        .expect("our own descriptors are valid");
    let served = Server::builder()
        .initial_stream_window_size(window.min(HTTP2_STREAM_WINDOW_BYTES))
        .initial_connection_window_size(window)
        .max_frame_size(HTTP2_FRAME_BYTES)
        .max_concurrent_streams(limits.streams_per_connection_max)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
        .layer(ResponseLayer { metrics })
        .layer(tower::layer::layer_fn(move |inner| LoginService {
            inner,
            broker: broker.clone(),
        }))
        .add_service(health.max_decoding_message_size(HEALTH_REQUEST_BYTES_MAX))
        .add_service(reflection_v1)
        .add_service(reflection_v1alpha)
        .add_service(ZeroCopyRoutes {
            service: service.clone(),
            generated: ProducerServiceServer::new(service.clone()),
        })
        .add_service(ZeroCopyRoutes {
            service: service.clone(),
            generated: ConsumerServiceServer::new(service.clone()),
        })
        .add_service(TopicServiceServer::new(service.clone()))
        .add_service(GroupServiceServer::new(service.clone()))
        .add_service(TransactionServiceServer::new(service.clone()))
        .add_service(TierServiceServer::new(service.clone()))
        .add_service(SecurityServiceServer::new(service.clone()))
        .add_service(ClusterServiceServer::new(service))
        .serve_with_incoming_shutdown(incoming, stopped)
        .await;
    if let Err(error) = served {
        tracing::error!(%error, "the client listener has failed");
    }
}
