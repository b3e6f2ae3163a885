//! Differential tests of every message and version against the kafka-protocol crate.

use std::fmt::Debug;

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages as reference;
use kafka_protocol::protocol::{Decodable, Encodable};
use proptest::collection::vec;
use proptest::prelude::*;

use super::generate::generate_message;
use crate::reader::Reader;
use crate::wire::{Field, read};
use crate::writer::Writer;
use crate::{ApiKey, Response, messages as ours};

/// Fields of the share APIs that the reference implementation lacks, because they were added in
/// newer versions. Each is listed with its default value.
const NEWER_FIELDS: [&str; 4] = [
    "share_acquire_mode: 0,",
    "is_renew_ack: false,",
    "acquisition_lock_timeout_ms: 0,",
    "lag: -1,",
];

/// Asserts that a message has the same bytes, fields and values as in the kafka-protocol crate, in
/// both directions.
fn compare<Ours, Reference>(api: ApiKey, version: i16, entropy: &[u8])
where
    Ours: Field + Default + Debug,
    Reference: Encodable + Decodable + Debug,
{
    let mut message: Ours = generate_message(api, version, entropy);
    let bytes = encode_body(api, version, &mut message);

    let mut rest = bytes.clone();
    let decoded = Reference::decode(&mut rest, version)
        .unwrap_or_else(|error| panic!("version {version} of {message:?}: {error}"));
    assert!(
        rest.is_empty(),
        "version {version} of {message:?}: {rest:?} is left"
    );
    assert_same_fields(&message, &decoded);

    let mut encoded = BytesMut::new();
    decoded
        .encode(&mut encoded, version)
        .expect("what was decoded encodes");
    assert_eq!(encoded, bytes, "version {version} of {message:?}");

    let mut reader = Reader::new(encoded.freeze());
    reader.set_version(version, api.is_flexible(version));
    let round_tripped: Ours = read(&mut reader).expect("what was written is read");
    // As text, because a float can be NaN.
    assert_eq!(format!("{round_tripped:?}"), format!("{message:?}"));
}

/// Encodes a message body, without length prefix or header.
pub(super) fn encode_body(api: ApiKey, version: i16, message: &mut dyn Field) -> Bytes {
    let mut writer = Writer::new(version, api.is_flexible(version));
    writer.begin_frame();
    message
        .visit(&mut writer)
        .expect("a generated message can be encoded");
    let parts = writer.frame().expect("it is small");
    Bytes::from(parts.concat()).slice(4..)
}

/// Asserts that every field of `ours` appears in `reference` with the same name and value, and in
/// the same order.
///
/// `reference` may have additional fields, which belong to other versions. Null fields of `ours`
/// are skipped, because `reference` uses an empty list for a field that the version lacks.
fn assert_same_fields(ours: &impl Debug, reference: &impl Debug) {
    let (ours, reference) = (format!("{ours:#?}"), format!("{reference:#?}"));
    // Some of our request structs have a `Requested` prefix, only to distinguish them from response
    // structs of the same name. The reference types do not.
    let ours = ours.replace("Requested", "");
    // Kafka 4.4 has renamed this field of TxnOffsetCommit.
    let [ours, reference] =
        [ours, reference].map(|it| it.replace("generation_id_or_member_epoch", "generation_id"));
    let mut rest = reference.lines();
    for line in ours.lines().filter(|line| !line.ends_with(": None,")) {
        if NEWER_FIELDS.contains(&line.trim()) {
            continue;
        }
        // The reference wraps ShareFetch's records in `Some`, which puts them on their own line.
        let line = line.replace("records: b\"", "    b\"");
        assert!(
            rest.any(|reference| reference == line),
            "{line} is not in {reference}"
        );
    }
}

macro_rules! messages {
    ($($api:ident: $request:ident, $response:ident;)*) => {
        fn compare_both(api: ApiKey, version: i16, entropy: &[u8]) {
            match api {
                $(ApiKey::$api => {
                    compare::<ours::$request, reference::$request>(api, version, entropy);
                    compare::<ours::$response, reference::$response>(api, version, entropy);
                })*
            }
        }

        pub(super) fn generate_response(api: ApiKey, version: i16, entropy: &[u8]) -> Response {
            match api {
                $(ApiKey::$api => Response::$api(generate_message(api, version, entropy)),)*
            }
        }

        /// Generates a request body with arbitrary values.
        pub(super) fn generate_request(api: ApiKey, version: i16, entropy: &[u8]) -> Bytes {
            match api {
                $(ApiKey::$api => {
                    encode_body(api, version, &mut generate_message::<ours::$request>(api, version, entropy))
                })*
            }
        }
    };
}

messages! {
    Produce: ProduceRequest, ProduceResponse;
    Fetch: FetchRequest, FetchResponse;
    ListOffsets: ListOffsetsRequest, ListOffsetsResponse;
    Metadata: MetadataRequest, MetadataResponse;
    OffsetCommit: OffsetCommitRequest, OffsetCommitResponse;
    OffsetFetch: OffsetFetchRequest, OffsetFetchResponse;
    FindCoordinator: FindCoordinatorRequest, FindCoordinatorResponse;
    JoinGroup: JoinGroupRequest, JoinGroupResponse;
    Heartbeat: HeartbeatRequest, HeartbeatResponse;
    LeaveGroup: LeaveGroupRequest, LeaveGroupResponse;
    SyncGroup: SyncGroupRequest, SyncGroupResponse;
    DescribeGroups: DescribeGroupsRequest, DescribeGroupsResponse;
    ListGroups: ListGroupsRequest, ListGroupsResponse;
    ApiVersions: ApiVersionsRequest, ApiVersionsResponse;
    CreateTopics: CreateTopicsRequest, CreateTopicsResponse;
    DeleteTopics: DeleteTopicsRequest, DeleteTopicsResponse;
    InitProducerId: InitProducerIdRequest, InitProducerIdResponse;
    OffsetForLeaderEpoch: OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse;
    DescribeConfigs: DescribeConfigsRequest, DescribeConfigsResponse;
    AlterConfigs: AlterConfigsRequest, AlterConfigsResponse;
    CreatePartitions: CreatePartitionsRequest, CreatePartitionsResponse;
    DeleteGroups: DeleteGroupsRequest, DeleteGroupsResponse;
    IncrementalAlterConfigs: IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse;
    OffsetDelete: OffsetDeleteRequest, OffsetDeleteResponse;
    DeleteRecords: DeleteRecordsRequest, DeleteRecordsResponse;
    DescribeLogDirs: DescribeLogDirsRequest, DescribeLogDirsResponse;
    AddPartitionsToTxn: AddPartitionsToTxnRequest, AddPartitionsToTxnResponse;
    AddOffsetsToTxn: AddOffsetsToTxnRequest, AddOffsetsToTxnResponse;
    EndTxn: EndTxnRequest, EndTxnResponse;
    TxnOffsetCommit: TxnOffsetCommitRequest, TxnOffsetCommitResponse;
    DescribeTransactions: DescribeTransactionsRequest, DescribeTransactionsResponse;
    ListTransactions: ListTransactionsRequest, ListTransactionsResponse;
    ConsumerGroupHeartbeat: ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse;
    ConsumerGroupDescribe: ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse;
    DescribeTopicPartitions: DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse;
    DescribeCluster: DescribeClusterRequest, DescribeClusterResponse;
    ElectLeaders: ElectLeadersRequest, ElectLeadersResponse;
    AlterPartitionReassignments: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
    ListPartitionReassignments: ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse;
    DescribeQuorum: DescribeQuorumRequest, DescribeQuorumResponse;
    DescribeAcls: DescribeAclsRequest, DescribeAclsResponse;
    CreateAcls: CreateAclsRequest, CreateAclsResponse;
    DeleteAcls: DeleteAclsRequest, DeleteAclsResponse;
    DescribeProducers: DescribeProducersRequest, DescribeProducersResponse;
    SaslHandshake: SaslHandshakeRequest, SaslHandshakeResponse;
    SaslAuthenticate: SaslAuthenticateRequest, SaslAuthenticateResponse;
    DescribeClientQuotas: DescribeClientQuotasRequest, DescribeClientQuotasResponse;
    AlterClientQuotas: AlterClientQuotasRequest, AlterClientQuotasResponse;
    DescribeUserScramCredentials: DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse;
    AlterUserScramCredentials: AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse;
    AlterReplicaLogDirs: AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse;
    ListConfigResources: ListConfigResourcesRequest, ListConfigResourcesResponse;
    CreateDelegationToken: CreateDelegationTokenRequest, CreateDelegationTokenResponse;
    RenewDelegationToken: RenewDelegationTokenRequest, RenewDelegationTokenResponse;
    ExpireDelegationToken: ExpireDelegationTokenRequest, ExpireDelegationTokenResponse;
    DescribeDelegationToken: DescribeDelegationTokenRequest, DescribeDelegationTokenResponse;
    ShareGroupHeartbeat: ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse;
    ShareGroupDescribe: ShareGroupDescribeRequest, ShareGroupDescribeResponse;
    ShareFetch: ShareFetchRequest, ShareFetchResponse;
    ShareAcknowledge: ShareAcknowledgeRequest, ShareAcknowledgeResponse;
    DescribeShareGroupOffsets: DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse;
    AlterShareGroupOffsets: AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse;
    DeleteShareGroupOffsets: DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse;
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(30))]

    #[test]
    fn every_message_is_the_same_as_in_the_kafka_protocol_crate(entropy in vec(any::<u8>(), 0..300)) {
        for api in ApiKey::ALL {
            for version in api.versions() {
                // The reference lacks these. `e2e/tests/kafka_protocol` compares them with Kafka.
                if !matches!(
                    (api, version),
                    (ApiKey::OffsetCommit | ApiKey::OffsetFetch, 10)
                        | (ApiKey::ShareFetch | ApiKey::ShareAcknowledge, 2)
                        | (ApiKey::DescribeShareGroupOffsets, 1)
                        | (ApiKey::ListOffsets, 11)
                ) {
                    compare_both(api, version, &entropy);
                }
            }
        }
    }
}
