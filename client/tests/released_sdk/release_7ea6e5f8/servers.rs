//! Implementations of the generated server traits, as in an application's mock broker.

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
}

server! {
    v1::group_service_server::GroupService,
    [],
    list_groups: v1::ListGroupsRequest => v1::ListGroupsResponse,
    get_group: v1::GetGroupRequest => v1::GetGroupResponse,
    delete_group: v1::DeleteGroupRequest => v1::DeleteGroupResponse,
    fetch_offsets: v1::FetchOffsetsRequest => v1::FetchOffsetsResponse,
    commit_offsets: v1::CommitOffsetsRequest => v1::CommitOffsetsResponse,
    delete_offsets: v1::DeleteOffsetsRequest => v1::DeleteOffsetsResponse,
    reset_offsets: v1::ResetOffsetsRequest => v1::ResetOffsetsResponse,
}

server! {
    v1::consumer_service_server::ConsumerService,
    [SubscribeStream: v1::SubscribeResponse, ConsumeStream: v1::ConsumeResponse],
    fetch: v1::FetchRequest => v1::FetchResponse,
    subscribe: v1::SubscribeRequest => Self::SubscribeStream,
    consume: Streaming<v1::ConsumeRequest> => Self::ConsumeStream,
}

server! {
    v1::producer_service_server::ProducerService,
    [ProduceStreamStream: v1::ProduceStreamResponse],
    produce: v1::ProduceRequest => v1::ProduceResponse,
    produce_stream: Streaming<v1::ProduceStreamRequest> => Self::ProduceStreamStream,
    init_producer: v1::InitProducerRequest => v1::InitProducerResponse,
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
}

server! {
    v1::tier_service_server::TierService,
    [VerifyTierStream: v1::VerifyTierResponse],
    get_tier_status: v1::GetTierStatusRequest => v1::GetTierStatusResponse,
    verify_tier: v1::VerifyTierRequest => Self::VerifyTierStream,
}

server! {
    v1::topic_service_server::TopicService,
    [],
    create_topic: v1::CreateTopicRequest => v1::CreateTopicResponse,
    get_topic: v1::GetTopicRequest => v1::GetTopicResponse,
    list_topics: v1::ListTopicsRequest => v1::ListTopicsResponse,
    update_topic: v1::UpdateTopicRequest => v1::UpdateTopicResponse,
    delete_topic: v1::DeleteTopicRequest => v1::DeleteTopicResponse,
    list_partitions: v1::ListPartitionsRequest => v1::ListPartitionsResponse,
    list_offsets: v1::ListOffsetsRequest => v1::ListOffsetsResponse,
    delete_records: v1::DeleteRecordsRequest => v1::DeleteRecordsResponse,
}

server! {
    v1::transaction_service_server::TransactionService,
    [],
    init_transactions: v1::InitTransactionsRequest => v1::InitTransactionsResponse,
    add_transaction_offsets: v1::AddTransactionOffsetsRequest => v1::AddTransactionOffsetsResponse,
    end_transaction: v1::EndTransactionRequest => v1::EndTransactionResponse,
    list_transactions: v1::ListTransactionsRequest => v1::ListTransactionsResponse,
    describe_transaction: v1::DescribeTransactionRequest => v1::DescribeTransactionResponse,
    abort_transaction: v1::AbortTransactionRequest => v1::AbortTransactionResponse,
}
