//! The kafka-protocol crate as a second opinion on every message in every version.

use std::fmt::Debug;

use bytes::{Bytes, BytesMut};
use kafka_protocol::messages as theirs;
use kafka_protocol::protocol::{Decodable, Encodable};
use proptest::collection::vec;
use proptest::prelude::*;

use super::made::made;
use crate::reader::Reader;
use crate::wire::{Field, read};
use crate::writer::Writer;
use crate::{ApiKey, messages as ours};

/// Holds a message against theirs: bytes, fields and values are the same, in both directions.
fn compare<Ours, Theirs>(api: ApiKey, version: i16, dice: &[u8])
where
    Ours: Field + Default + Debug + PartialEq,
    Theirs: Encodable + Decodable + Debug,
{
    let mut message: Ours = made(api, version, dice);
    let bytes = written(api, version, &mut message);

    let mut rest = bytes.clone();
    let decoded = Theirs::decode(&mut rest, version)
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
    let again: Ours = read(&mut reader).expect("what was written is read");
    assert_eq!(again, message, "version {version}");
}

/// The bytes of a message alone.
pub(super) fn written(api: ApiKey, version: i16, message: &mut dyn Field) -> Bytes {
    let mut writer = Writer::new(version, api.is_flexible(version));
    writer.begin_frame();
    message
        .carry(&mut writer)
        .expect("a made-up message can be written");
    let parts = writer.frame().expect("it is small");
    Bytes::from(parts.concat()).slice(4..)
}

/// Both have the same names and values in the same order. Theirs also has fields of other versions in between, and what a
/// version lacks is an empty list there where it is null here.
fn assert_same_fields(ours: &impl Debug, theirs: &impl Debug) {
    let (ours, theirs) = (format!("{ours:#?}"), format!("{theirs:#?}"));
    // Tells structs of a request from those of the same name in its response.
    let ours = ours.replace("Requested", "");
    let mut rest = theirs.lines();
    for line in ours.lines().filter(|line| !line.ends_with(": None,")) {
        assert!(
            rest.any(|theirs| theirs == line),
            "{line} is not in {theirs}"
        );
    }
}

macro_rules! messages {
    ($($api:ident: $request:ident, $response:ident;)*) => {
        fn compare_both(api: ApiKey, version: i16, dice: &[u8]) {
            match api {
                $(ApiKey::$api => {
                    compare::<ours::$request, theirs::$request>(api, version, dice);
                    compare::<ours::$response, theirs::$response>(api, version, dice);
                })*
            }
        }

        /// A request with made-up values, without its header.
        pub(super) fn made_request(api: ApiKey, version: i16, dice: &[u8]) -> Bytes {
            match api {
                $(ApiKey::$api => {
                    written(api, version, &mut made::<ours::$request>(api, version, dice))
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
    DescribeCluster: DescribeClusterRequest, DescribeClusterResponse;
    ElectLeaders: ElectLeadersRequest, ElectLeadersResponse;
    AlterPartitionReassignments: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
    ListPartitionReassignments: ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse;
    DescribeQuorum: DescribeQuorumRequest, DescribeQuorumResponse;
    DescribeAcls: DescribeAclsRequest, DescribeAclsResponse;
    CreateAcls: CreateAclsRequest, CreateAclsResponse;
    DeleteAcls: DeleteAclsRequest, DeleteAclsResponse;
    DescribeProducers: DescribeProducersRequest, DescribeProducersResponse;
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(30))]

    #[test]
    fn every_message_is_the_same_as_in_the_kafka_protocol_crate(dice in vec(any::<u8>(), 0..300)) {
        for api in ApiKey::ALL {
            for version in api.versions() {
                compare_both(api, version, &dice);
            }
        }
    }
}
