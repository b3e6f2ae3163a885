//! Implementations of the server traits that are new or have new calls, as in an application's mock broker.

use futures::stream::BoxStream;
use headwater_proto::v1;
use tonic::{Request, Response, Status, Streaming};

use crate::any;

struct Mock;

macro_rules! server {
    ($service:path, [$($stream:ident: $item:ty),*], $($call:ident: $request:ty => $response:ty,)+) => {
        #[tonic::async_trait]
        impl $service for Mock {
            $(type $stream = BoxStream<'static, Result<$item, Status>>;)*
            $(async fn $call(&self, _: Request<$request>) -> Result<Response<$response>, Status> {
                any()
            })+
        }
    };
}

server! {
    v1::cluster_service_server::ClusterService,
    [WatchMetadataStream: v1::WatchMetadataResponse],
    get_cluster: v1::GetClusterRequest => v1::GetClusterResponse,
    list_brokers: v1::ListBrokersRequest => v1::ListBrokersResponse,
    get_broker_settings: v1::GetBrokerSettingsRequest => v1::GetBrokerSettingsResponse,
    get_metadata: v1::GetMetadataRequest => v1::GetMetadataResponse,
    watch_metadata: v1::WatchMetadataRequest => Self::WatchMetadataStream,
    get_health: v1::GetHealthRequest => v1::GetHealthResponse,
    get_overview: v1::GetOverviewRequest => v1::GetOverviewResponse,
    get_quorum: v1::GetQuorumRequest => v1::GetQuorumResponse,
    drain_broker: v1::DrainBrokerRequest => v1::DrainBrokerResponse,
    undrain_broker: v1::UndrainBrokerRequest => v1::UndrainBrokerResponse,
    decommission_broker: v1::DecommissionBrokerRequest => v1::DecommissionBrokerResponse,
    replace_broker: v1::ReplaceBrokerRequest => v1::ReplaceBrokerResponse,
    rebalance_partitions: v1::RebalancePartitionsRequest => v1::RebalancePartitionsResponse,
    move_partition: v1::MovePartitionRequest => v1::MovePartitionResponse,
    elect_leader: v1::ElectLeaderRequest => v1::ElectLeaderResponse,
    upgrade_cluster: v1::UpgradeClusterRequest => v1::UpgradeClusterResponse,
    resume_cleanup: v1::ResumeCleanupRequest => v1::ResumeCleanupResponse,
}

server! {
    v1::consumer_service_server::ConsumerService,
    [SubscribeStream: v1::SubscribeResponse, ConsumeStream: v1::ConsumeResponse],
    fetch: v1::FetchRequest => v1::FetchResponse,
    subscribe: v1::SubscribeRequest => Self::SubscribeStream,
    poll: v1::PollRequest => v1::PollResponse,
    consume: Streaming<v1::ConsumeRequest> => Self::ConsumeStream,
}

server! {
    v1::mirror_service_server::MirrorService,
    [],
    create_mirror: v1::CreateMirrorRequest => v1::CreateMirrorResponse,
    update_mirror: v1::UpdateMirrorRequest => v1::UpdateMirrorResponse,
    get_mirror: v1::GetMirrorRequest => v1::GetMirrorResponse,
    list_mirrors: v1::ListMirrorsRequest => v1::ListMirrorsResponse,
    pause_mirror: v1::PauseMirrorRequest => v1::PauseMirrorResponse,
    resume_mirror: v1::ResumeMirrorRequest => v1::ResumeMirrorResponse,
    verify_mirror: v1::VerifyMirrorRequest => v1::VerifyMirrorResponse,
    promote_mirror: v1::PromoteMirrorRequest => v1::PromoteMirrorResponse,
    delete_mirror: v1::DeleteMirrorRequest => v1::DeleteMirrorResponse,
    get_topic_read_only: v1::GetTopicReadOnlyRequest => v1::GetTopicReadOnlyResponse,
    set_topic_read_only: v1::SetTopicReadOnlyRequest => v1::SetTopicReadOnlyResponse,
}

server! {
    v1::producer_service_server::ProducerService,
    [ProduceStreamStream: v1::ProduceStreamResponse],
    produce_records: v1::ProduceRecordsRequest => v1::ProduceRecordsResponse,
    produce: v1::ProduceRequest => v1::ProduceResponse,
    produce_stream: Streaming<v1::ProduceStreamRequest> => Self::ProduceStreamStream,
    init_producer: v1::InitProducerRequest => v1::InitProducerResponse,
}

server! {
    v1::queue_service_server::QueueService,
    [ReceiveStream: v1::ReceiveResponse],
    declare_queue: v1::DeclareQueueRequest => v1::DeclareQueueResponse,
    get_queue: v1::GetQueueRequest => v1::GetQueueResponse,
    list_queues: v1::ListQueuesRequest => v1::ListQueuesResponse,
    delete_queue: v1::DeleteQueueRequest => v1::DeleteQueueResponse,
    pull: v1::PullRequest => v1::PullResponse,
    receive: Streaming<v1::ReceiveRequest> => Self::ReceiveStream,
    acknowledge: v1::AcknowledgeRequest => v1::AcknowledgeResponse,
    redrive: v1::RedriveRequest => v1::RedriveResponse,
}

server! {
    v1::security_service_server::SecurityService,
    [],
    get_identity: v1::GetIdentityRequest => v1::GetIdentityResponse,
    create_console_link: v1::CreateConsoleLinkRequest => v1::CreateConsoleLinkResponse,
    check_permission: v1::CheckPermissionRequest => v1::CheckPermissionResponse,
    get_security: v1::GetSecurityRequest => v1::GetSecurityResponse,
    list_principals: v1::ListPrincipalsRequest => v1::ListPrincipalsResponse,
    change_security: v1::ChangeSecurityRequest => v1::ChangeSecurityResponse,
    get_security_options: v1::GetSecurityOptionsRequest => v1::GetSecurityOptionsResponse,
    change_security_options: v1::ChangeSecurityOptionsRequest => v1::ChangeSecurityOptionsResponse,
}

server! {
    v1::topic_service_server::TopicService,
    [],
    create_topic: v1::CreateTopicRequest => v1::CreateTopicResponse,
    get_topic: v1::GetTopicRequest => v1::GetTopicResponse,
    list_topics: v1::ListTopicsRequest => v1::ListTopicsResponse,
    update_topic: v1::UpdateTopicRequest => v1::UpdateTopicResponse,
    preview_retention: v1::PreviewRetentionRequest => v1::PreviewRetentionResponse,
    delete_topic: v1::DeleteTopicRequest => v1::DeleteTopicResponse,
    list_partitions: v1::ListPartitionsRequest => v1::ListPartitionsResponse,
    list_offsets: v1::ListOffsetsRequest => v1::ListOffsetsResponse,
    delete_records: v1::DeleteRecordsRequest => v1::DeleteRecordsResponse,
}
