//! A valid request for each Kafka API.

use headwater_api_tests::kafka::{share_accept, share_fetch};
use headwater_record::{Batch, ProducerIdentity};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;

use super::{
    Form, Kafka, Names, UNKNOWN_PRODUCER_ID, expect_text, kafka_create, kafka_errors, kafka_fetch,
    kafka_metadata, kafka_produce, topic_name,
};

/// Builds a message with the given fields and defaults for the rest.
macro_rules! new {
    ($type:path { $($field:ident: $value:expr),* $(,)? }) => {{
        let mut message = <$type>::default();
        $(message.$field = $value.into();)*
        message
    }};
}

/// Returns the error codes in the response.
pub(super) async fn call(
    mut client: Kafka,
    api: headwater_kafka::ApiKey,
    form: Form,
    names: &Names,
) -> std::io::Result<String> {
    use headwater_kafka::ApiKey::*;
    macro_rules! send {
        ($version:literal, $request:expr) => {
            send!($version, $request, "")
        };
        ($version:literal, $request:expr, $text:expr) => {{
            let response = client.try_call($version, &$request).await?;
            expect_text(kafka_errors(&response), &response, $text)
        }};
    }
    let (topic, group) = (
        topic_name(&names.topic),
        GroupId(names.group.clone().into()),
    );
    let (resource_type, resource_name) = match form {
        // The empty name stands for the defaults of all brokers.
        Form::Named => (4_i8, StrBytes::new()),
        Form::OfGroup => (32, group.0.clone()),
        _ => (2, topic.0.clone()),
    };
    let (transactional_id, producer_id) = (
        TransactionalId(group.0.clone()),
        ProducerId(UNKNOWN_PRODUCER_ID),
    );
    Ok(match api {
        SaslHandshake | SaslAuthenticate => unreachable!("it has no row"),
        ApiVersions => send!(0, ApiVersionsRequest::default()),
        DescribeCluster => send!(0, DescribeClusterRequest::default()),
        Produce if form == Form::Named => {
            let mut request =
                kafka_produce(&names.topic, "x").with_transactional_id(Some(transactional_id));
            let records = request.topic_data[0].partition_data[0]
                .records
                .as_mut()
                .unwrap();
            let producer = ProducerIdentity {
                id: UNKNOWN_PRODUCER_ID,
                epoch: 0,
                base_sequence: 0,
            };
            let batch = Batch::verify(records.clone(), usize::MAX)
                .unwrap()
                .produced_by(producer);
            *records = batch.with_transactional(true).bytes().clone();
            send!(12, request)
        }
        InitProducerId if form == Form::Named => send!(
            5,
            new!(InitProducerIdRequest {
                transactional_id: transactional_id,
                transaction_timeout_ms: 1_000
            })
        ),
        FindCoordinator if form == Form::Named => send!(
            3,
            new!(FindCoordinatorRequest {
                key: group.0,
                key_type: 1
            })
        ),
        AddPartitionsToTxn => {
            let topic = new!(add_partitions_to_txn_request::AddPartitionsToTxnTopic {
                name: topic,
                partitions: [0]
            });
            send!(
                3,
                new!(AddPartitionsToTxnRequest {
                    v3_and_below_transactional_id: transactional_id,
                    v3_and_below_producer_id: producer_id,
                    v3_and_below_topics: [topic]
                })
            )
        }
        AddOffsetsToTxn => send!(
            4,
            new!(AddOffsetsToTxnRequest {
                transactional_id: transactional_id,
                producer_id: producer_id,
                group_id: group
            })
        ),
        TxnOffsetCommit => {
            let topic = new!(txn_offset_commit_request::TxnOffsetCommitRequestTopic {
                name: topic,
                partitions: vec![Default::default()]
            });
            send!(
                5,
                new!(TxnOffsetCommitRequest {
                    transactional_id: transactional_id,
                    producer_id: producer_id,
                    group_id: group,
                    topics: [topic]
                })
            )
        }
        EndTxn => send!(
            5,
            new!(EndTxnRequest {
                transactional_id: transactional_id,
                producer_id: producer_id
            })
        ),
        DescribeTransactions => send!(
            0,
            new!(DescribeTransactionsRequest {
                transactional_ids: [transactional_id]
            })
        ),
        ListTransactions => send!(0, ListTransactionsRequest::default(), &names.group),
        ConsumerGroupHeartbeat => send!(
            1,
            new!(ConsumerGroupHeartbeatRequest {
                group_id: group,
                member_id: "member",
                member_epoch: 1
            })
        ),
        ConsumerGroupDescribe => {
            send!(1, new!(ConsumerGroupDescribeRequest { group_ids: [group] }))
        }
        Produce => send!(12, kafka_produce(&names.topic, "x")),
        InitProducerId => send!(
            4,
            InitProducerIdRequest::default().with_transactional_id(None)
        ),
        Fetch => send!(12, kafka_fetch(&names.topic, 0), "first"),
        Metadata if form == Form::Listing => send!(
            12,
            MetadataRequest::default().with_topics(None),
            &names.topic
        ),
        Metadata => send!(12, kafka_metadata(&names.topic)),
        DescribeTopicPartitions if form == Form::Listing => {
            send!(0, DescribeTopicPartitionsRequest::default(), &names.topic)
        }
        DescribeTopicPartitions => {
            let topic = new!(describe_topic_partitions_request::TopicRequest { name: topic });
            send!(0, new!(DescribeTopicPartitionsRequest { topics: [topic] }))
        }
        ListOffsets => {
            let partition = new!(list_offsets_request::ListOffsetsPartition { timestamp: -1 });
            let topic = new!(list_offsets_request::ListOffsetsTopic {
                name: topic,
                partitions: [partition]
            });
            send!(7, new!(ListOffsetsRequest { topics: [topic] }))
        }
        OffsetForLeaderEpoch => {
            let topic = new!(offset_for_leader_epoch_request::OffsetForLeaderTopic {
                topic: topic,
                partitions: vec![Default::default()]
            });
            send!(4, new!(OffsetForLeaderEpochRequest { topics: [topic] }))
        }
        DescribeProducers => {
            let topic = new!(describe_producers_request::TopicRequest {
                name: topic,
                partition_indexes: [0]
            });
            send!(0, new!(DescribeProducersRequest { topics: [topic] }))
        }
        OffsetCommit => {
            let topic = new!(offset_commit_request::OffsetCommitRequestTopic {
                name: topic,
                partitions: vec![Default::default()]
            });
            send!(
                8,
                new!(OffsetCommitRequest {
                    group_id: group,
                    topics: [topic]
                })
            )
        }
        OffsetFetch => {
            let topic = new!(offset_fetch_request::OffsetFetchRequestTopic {
                name: topic,
                partition_indexes: [0]
            });
            send!(
                7,
                new!(OffsetFetchRequest {
                    group_id: group,
                    topics: vec![topic]
                }),
                "committed_offset: 0"
            )
        }
        OffsetDelete => {
            let topic = new!(offset_delete_request::OffsetDeleteRequestTopic {
                name: topic,
                partitions: vec![Default::default()]
            });
            send!(
                0,
                new!(OffsetDeleteRequest {
                    group_id: group,
                    topics: [topic]
                })
            )
        }
        FindCoordinator => send!(3, new!(FindCoordinatorRequest { key: group.0 })),
        JoinGroup => {
            let request = new!(JoinGroupRequest {
                group_id: group,
                session_timeout_ms: 30_000,
                rebalance_timeout_ms: 30_000,
                protocol_type: "test",
                protocols: [new!(join_group_request::JoinGroupRequestProtocol {
                    name: "range"
                })],
            });
            send!(7, request)
        }
        SyncGroup => send!(
            3,
            new!(SyncGroupRequest {
                group_id: group,
                member_id: "m"
            })
        ),
        Heartbeat => send!(
            4,
            new!(HeartbeatRequest {
                group_id: group,
                member_id: "m"
            })
        ),
        LeaveGroup => send!(
            2,
            new!(LeaveGroupRequest {
                group_id: group,
                member_id: "m"
            })
        ),
        DescribeGroups => send!(5, new!(DescribeGroupsRequest { groups: [group] }), "Empty"),
        ListGroups => send!(4, ListGroupsRequest::default(), &names.group),
        DeleteGroups => send!(
            2,
            new!(DeleteGroupsRequest {
                groups_names: [group]
            })
        ),
        CreateTopics => send!(7, kafka_create(&names.topic, 1)),
        DeleteTopics => send!(
            5,
            new!(DeleteTopicsRequest {
                topic_names: [topic]
            })
        ),
        DeleteRecords => {
            let partition = new!(delete_records_request::DeleteRecordsPartition { offset: 1 });
            let topic = new!(delete_records_request::DeleteRecordsTopic {
                name: topic,
                partitions: [partition]
            });
            send!(
                2,
                new!(DeleteRecordsRequest {
                    topics: [topic],
                    timeout_ms: 30_000
                })
            )
        }
        CreatePartitions => {
            let topic = new!(create_partitions_request::CreatePartitionsTopic {
                name: topic,
                count: 2
            });
            send!(
                3,
                new!(CreatePartitionsRequest {
                    topics: [topic.with_assignments(None)]
                })
            )
        }
        DescribeConfigs => {
            let resource = new!(describe_configs_request::DescribeConfigsResource {
                resource_type: resource_type,
                resource_name: resource_name
            });
            send!(
                4,
                new!(DescribeConfigsRequest {
                    resources: [resource.with_configuration_keys(None)]
                }),
                match form {
                    Form::Named => "",
                    Form::OfGroup => "session",
                    _ => "retention",
                }
            )
        }
        AlterConfigs => {
            let resource = new!(alter_configs_request::AlterConfigsResource {
                resource_type: resource_type,
                resource_name: resource_name
            });
            send!(
                2,
                new!(AlterConfigsRequest {
                    resources: [resource]
                })
            )
        }
        IncrementalAlterConfigs => {
            let resource = new!(incremental_alter_configs_request::AlterConfigsResource {
                resource_type: resource_type,
                resource_name: resource_name
            });
            send!(
                1,
                new!(IncrementalAlterConfigsRequest {
                    resources: [resource]
                })
            )
        }
        ListConfigResources => send!(1, ListConfigResourcesRequest::default()),
        CreateDelegationToken => send!(1, CreateDelegationTokenRequest::default()),
        RenewDelegationToken => send!(1, RenewDelegationTokenRequest::default()),
        ExpireDelegationToken => send!(1, ExpireDelegationTokenRequest::default()),
        DescribeDelegationToken => send!(1, DescribeDelegationTokenRequest::default()),
        AlterReplicaLogDirs => {
            let topic = new!(alter_replica_log_dirs_request::AlterReplicaLogDirTopic {
                name: topic,
                partitions: [0]
            });
            let dir = new!(alter_replica_log_dirs_request::AlterReplicaLogDir { topics: [topic] });
            send!(2, new!(AlterReplicaLogDirsRequest { dirs: [dir] }))
        }
        DescribeLogDirs => send!(4, DescribeLogDirsRequest::default()),
        DescribeQuorum => {
            let topic = new!(describe_quorum_request::TopicData {
                topic_name: topic_name("__cluster_metadata"),
                partitions: vec![Default::default()]
            });
            send!(1, new!(DescribeQuorumRequest { topics: [topic] }))
        }
        ElectLeaders => {
            let topic = new!(elect_leaders_request::TopicPartitions {
                topic: topic,
                partitions: [0]
            });
            send!(
                2,
                new!(ElectLeadersRequest {
                    topic_partitions: vec![topic]
                })
            )
        }
        AlterPartitionReassignments => {
            use alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
            let partition = new!(ReassignablePartition {
                replicas: vec![BrokerId(names.leader)]
            });
            let topic = new!(ReassignableTopic {
                name: topic,
                partitions: [partition]
            });
            send!(
                0,
                new!(AlterPartitionReassignmentsRequest { topics: [topic] })
            )
        }
        ListPartitionReassignments => send!(0, ListPartitionReassignmentsRequest::default()),
        CreateAcls => {
            let acl = new!(create_acls_request::AclCreation {
                resource_type: resource_type,
                resource_name: resource_name,
                principal: "User:other",
                host: "*",
                operation: 3,
                permission_type: 3,
            });
            send!(3, new!(CreateAclsRequest { creations: [acl] }))
        }
        DescribeAcls => {
            let filter = new!(DescribeAclsRequest {
                resource_type_filter: resource_type,
                resource_name_filter: resource_name,
                operation: 1,
                permission_type: 1,
            });
            send!(
                3,
                filter.with_principal_filter(None).with_host_filter(None),
                "User:oidc:corp/"
            )
        }
        DeleteAcls => {
            let filter = new!(delete_acls_request::DeleteAclsFilter {
                resource_type_filter: resource_type,
                resource_name_filter: resource_name,
                principal_filter: StrBytes::from("User:other"),
                operation: 1,
                permission_type: 1,
            });
            send!(
                3,
                new!(DeleteAclsRequest {
                    filters: [filter.with_host_filter(None)]
                }),
                "User:other"
            )
        }
        DescribeUserScramCredentials => send!(0, DescribeUserScramCredentialsRequest::default()),
        AlterUserScramCredentials => {
            let user = new!(
                alter_user_scram_credentials_request::ScramCredentialUpsertion {
                    name: "other",
                    mechanism: 1,
                    iterations: 4_096,
                    salt: vec![1_u8; 16],
                    salted_password: vec![2_u8; 32],
                }
            );
            send!(
                0,
                new!(AlterUserScramCredentialsRequest { upsertions: [user] })
            )
        }
        ShareGroupHeartbeat => send!(
            1,
            new!(ShareGroupHeartbeatRequest {
                group_id: group,
                member_id: "member",
                subscribed_topic_names: vec![topic]
            })
        ),
        ShareGroupDescribe => send!(1, new!(ShareGroupDescribeRequest { group_ids: [group] })),
        ShareFetch => send!(1, share_fetch(&group, "member", names.shared_id), "first"),
        ShareAcknowledge => {
            client
                .try_call(
                    1,
                    &share_fetch(&group, "member", names.shared_id).with_max_records(0),
                )
                .await?;
            send!(1, share_accept(&group, "member", names.shared_id))
        }
        DescribeShareGroupOffsets => {
            use describe_share_group_offsets_request::*;
            let topic = new!(DescribeShareGroupOffsetsRequestTopic {
                topic_name: topic,
                partitions: [0]
            });
            let group = new!(DescribeShareGroupOffsetsRequestGroup {
                group_id: group,
                topics: vec![topic]
            });
            send!(
                0,
                new!(DescribeShareGroupOffsetsRequest { groups: [group] })
            )
        }
        AlterShareGroupOffsets => {
            use alter_share_group_offsets_request::*;
            let topic = new!(AlterShareGroupOffsetsRequestTopic {
                topic_name: topic,
                partitions: [AlterShareGroupOffsetsRequestPartition::default()]
            });
            send!(
                0,
                new!(AlterShareGroupOffsetsRequest {
                    group_id: group,
                    topics: [topic]
                })
            )
        }
        DeleteShareGroupOffsets => {
            use delete_share_group_offsets_request::*;
            let topic = new!(DeleteShareGroupOffsetsRequestTopic { topic_name: topic });
            send!(
                0,
                new!(DeleteShareGroupOffsetsRequest {
                    group_id: group,
                    topics: [topic]
                })
            )
        }
        DescribeClientQuotas => send!(1, DescribeClientQuotasRequest::default()),
        AlterClientQuotas => {
            use alter_client_quotas_request::{EntityData, EntryData, OpData};
            let entry = new!(EntryData {
                entity: [new!(EntityData {
                    entity_type: "user",
                    entity_name: StrBytes::from("other")
                })],
                ops: [new!(OpData {
                    key: "producer_byte_rate",
                    value: 1_000.0
                })],
            });
            send!(1, new!(AlterClientQuotasRequest { entries: [entry] }))
        }
    })
}
