//! Admin requests at their boundary values. The expected values are those of Apache Kafka 4.3.1.

use headwater_proto::v1;
use kafka_protocol::ResponseError as Code;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::create_partitions_request::{
    CreatePartitionsAssignment, CreatePartitionsTopic,
};
use kafka_protocol::messages::create_topics_request::{
    CreatableReplicaAssignment, CreatableTopicConfig,
};
use kafka_protocol::messages::delete_acls_request::DeleteAclsFilter;
use kafka_protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsTopic,
};
use kafka_protocol::messages::delete_topics_request::DeleteTopicState;
use kafka_protocol::messages::{
    BrokerId, CreateAclsRequest, CreatePartitionsRequest, DeleteAclsRequest, DeleteRecordsRequest,
    DeleteTopicsRequest, DescribeAclsRequest, DescribeClusterRequest,
};

use super::keys::encode;
use super::*;

pub(super) fn broker_ids(ids: &[i32]) -> Vec<BrokerId> {
    ids.iter().copied().map(BrokerId).collect()
}

pub(super) fn new_topic(name: &str) -> CreatableTopic {
    CreatableTopic::default()
        .with_name(topic_name(name))
        .with_num_partitions(-1)
        .with_replication_factor(-1)
}

pub(super) fn topic_with_assignments(name: &str, partitions: &[(i32, &[i32])]) -> CreatableTopic {
    let assignment = |(index, replicas): &(i32, &[i32])| {
        CreatableReplicaAssignment::default()
            .with_partition_index(*index)
            .with_broker_ids(broker_ids(replicas))
    };
    new_topic(name).with_assignments(partitions.iter().map(assignment).collect())
}

pub(super) fn with_config(
    topic: CreatableTopic,
    name: &'static str,
    value: Option<&'static str>,
) -> CreatableTopic {
    let config = CreatableTopicConfig::default().with_name(name.into());
    topic.with_configs(vec![config.with_value(value.map(Into::into))])
}

pub(super) async fn create(kafka: &mut Client, topic: CreatableTopic) -> Option<Code> {
    let request = CreateTopicsRequest::default().with_topics(vec![topic]);
    Code::try_from_code(kafka.call(7, &request).await.topics[0].error_code)
}

pub(super) fn partition_increase(
    name: &str,
    count: i32,
    assignments: Option<&[&[i32]]>,
) -> CreatePartitionsTopic {
    let assignment =
        |ids: &&[i32]| CreatePartitionsAssignment::default().with_broker_ids(broker_ids(ids));
    CreatePartitionsTopic::default()
        .with_name(topic_name(name))
        .with_count(count)
        .with_assignments(assignments.map(|all| all.iter().map(assignment).collect()))
}

pub(super) async fn create_partitions(
    kafka: &mut Client,
    topic: CreatePartitionsTopic,
) -> Option<Code> {
    let request = CreatePartitionsRequest::default().with_topics(vec![topic]);
    Code::try_from_code(kafka.call(3, &request).await.results[0].error_code)
}

#[tokio::test]
async fn a_new_topic_gets_the_first_error_in_kafkas_order() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("a.b", 1).await;
    let empty = |name| {
        new_topic(name)
            .with_num_partitions(0)
            .with_replication_factor(0)
    };
    let bad_assignment = Code::InvalidReplicaAssignment;
    for (topic, code) in [
        (
            with_config(empty("a.b"), "x", Some("y")),
            Code::TopicAlreadyExists,
        ),
        (new_topic("a_b"), Code::InvalidTopicException),
        (new_topic(""), Code::InvalidTopicException),
        (new_topic("__cluster_metadata"), Code::InvalidRequest),
        (with_config(empty("t"), "x", Some("y")), Code::InvalidConfig),
        (
            with_config(new_topic("t"), "retention.ms", None),
            Code::InvalidConfig,
        ),
        (empty("t"), Code::InvalidReplicationFactor),
        (
            new_topic("t").with_num_partitions(10_001),
            Code::PolicyViolation,
        ),
        (
            new_topic("t").with_replication_factor(i16::MAX),
            Code::InvalidReplicationFactor,
        ),
        (
            topic_with_assignments("t", &[(0, &[1])]).with_num_partitions(1),
            Code::InvalidRequest,
        ),
        (topic_with_assignments("t", &[(0, &[])]), bad_assignment),
        (topic_with_assignments("t", &[(0, &[1, 1])]), bad_assignment),
        (topic_with_assignments("t", &[(0, &[-1])]), bad_assignment),
        (topic_with_assignments("t", &[(0, &[9])]), bad_assignment),
        (topic_with_assignments("t", &[(1, &[1])]), bad_assignment),
        (
            topic_with_assignments("t", &[(0, &[1]), (0, &[1])]),
            bad_assignment,
        ),
    ] {
        for validate_only in [true, false] {
            let request = CreateTopicsRequest::default().with_topics(vec![topic.clone()]);
            let response = kafka
                .call(7, &request.with_validate_only(validate_only))
                .await;
            assert_eq!(response.topics[0].error_code, code.code(), "{topic:?}");
        }
    }
    assert_eq!(
        names(&metadata(&mut kafka, None).await),
        [("a.b".to_owned(), 0)]
    );
}

#[tokio::test]
async fn a_repeated_topic_gets_one_error_and_is_unchanged() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let invalid = Code::InvalidRequest.code();
    let request = CreateTopicsRequest::default().with_topics(vec![new_topic("new"); 2]);
    let created = kafka.call(7, &request).await.topics;
    assert_eq!((created.len(), created[0].error_code), (1, invalid));
    let request =
        CreatePartitionsRequest::default().with_topics(vec![partition_increase("t", 2, None); 2]);
    let grown = kafka.call(3, &request).await.results;
    assert_eq!((grown.len(), grown[0].error_code), (1, invalid));
    let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name("t"); 2]);
    let deleted = kafka.call(5, &request).await.responses;
    assert_eq!((deleted.len(), deleted[0].error_code), (1, invalid));
    let all = metadata(&mut kafka, None).await.topics;
    assert_eq!((all.len(), all[0].partitions.len()), (1, 1));
}

#[tokio::test]
async fn added_partitions_need_one_valid_assignment_each() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    for (topic, code) in [
        (
            partition_increase("a b", 2, None),
            Some(Code::UnknownTopicOrPartition),
        ),
        (
            partition_increase("t", 1, Some(&[&[]])),
            Some(Code::InvalidPartitions),
        ),
        (
            partition_increase("t", 2, Some(&[])),
            Some(Code::InvalidReplicaAssignment),
        ),
        (
            partition_increase("t", 3, Some(&[&[1]])),
            Some(Code::InvalidReplicaAssignment),
        ),
        (
            partition_increase("t", 2, Some(&[&[2]])),
            Some(Code::InvalidReplicaAssignment),
        ),
        (partition_increase("t", 2, Some(&[&[1]])), None),
    ] {
        assert_eq!(
            create_partitions(&mut kafka, topic.clone()).await,
            code,
            "{topic:?}"
        );
    }
}

#[tokio::test]
async fn a_topic_is_deleted_by_either_its_name_or_its_id() {
    let (mut harness, mut kafka) = start(&[]).await;
    harness.create("t", 1).await;
    let id = metadata(&mut kafka, None).await.topics[0].topic_id;
    let (nil, other) = (Uuid::nil(), Uuid::from_u128(7));
    let (invalid, unknown_id) = (Code::InvalidRequest.code(), Code::UnknownTopicId.code());
    for (entries, expected) in [
        (vec![(None, nil)], (None, nil, invalid)),
        (vec![(Some("t"), id)], (Some("t"), id, invalid)),
        (vec![(None, id), (Some("t"), nil)], (Some("t"), id, invalid)),
        (vec![(None, id), (None, id)], (None, id, invalid)),
        (vec![(Some("a b"), nil)], (Some("a b"), nil, UNKNOWN_TOPIC)),
        (vec![(None, other)], (None, other, unknown_id)),
        (vec![(None, id)], (Some("t"), id, 0)),
    ] {
        let state = |(name, id): &(Option<&str>, Uuid)| {
            DeleteTopicState::default()
                .with_name(name.map(topic_name))
                .with_topic_id(*id)
        };
        let request =
            DeleteTopicsRequest::default().with_topics(entries.iter().map(state).collect());
        let responses = kafka.call(6, &request).await.responses;
        let results = responses.iter().map(|it| {
            (
                it.name.as_ref().map(|name| name.as_str()),
                it.topic_id,
                it.error_code,
            )
        });
        assert_eq!(results.collect::<Vec<_>>(), [expected], "{entries:?}");
    }
}

#[tokio::test]
async fn records_of_a_compacted_topic_are_not_deleted() {
    let (mut harness, mut kafka) = start(&[]).await;
    for (name, policy, code, remaining) in [
        ("state", "compact", Code::PolicyViolation.code(), 1),
        ("window", "compact,delete", 0, 0),
    ] {
        let topic = with_config(new_topic(name), "cleanup.policy", Some(policy));
        assert_eq!(create(&mut kafka, topic).await, None);
        let keyed = encode(BatchBuilder::new(Compression::None), &[Some("tea")]);
        assert_eq!(produce(&mut kafka, name, &[keyed]).await, [(0, 0)]);
        // The last entry for a partition wins.
        let partitions =
            [7, -1].map(|offset| DeleteRecordsPartition::default().with_offset(offset));
        let topic = DeleteRecordsTopic::default()
            .with_name(topic_name(name))
            .with_partitions(partitions.into());
        let response = kafka
            .call(2, &DeleteRecordsRequest::default().with_topics(vec![topic]))
            .await;
        let codes = response.topics[0].partitions.iter().map(|it| it.error_code);
        assert_eq!(codes.collect::<Vec<_>>(), [code]);
        let data = harness.fetch(name, 0, crate::earliest()).await.unwrap();
        assert_eq!(data.records.len(), remaining);
    }
}

#[tokio::test]
async fn the_cluster_reports_its_id_racks_and_authorized_operations() {
    use base64::Engine as _;
    let (harness, mut kafka) = start(&[("rack", "zone-1")]).await;
    let topic = MetadataRequestTopic::default().with_name(Some(topic_name("missing")));
    let request = MetadataRequest::default()
        .with_topics(Some(vec![topic]))
        .with_include_cluster_authorized_operations(true)
        .with_include_topic_authorized_operations(true);
    let metadata = kafka.call(10, &request).await;
    assert_eq!(metadata.brokers[0].rack.as_deref(), Some("zone-1"));
    assert_eq!(metadata.cluster_authorized_operations, 8096);
    assert_eq!(metadata.topics[0].topic_authorized_operations, 3576);

    let request =
        DescribeClusterRequest::default().with_include_cluster_authorized_operations(true);
    let cluster = kafka.call(2, &request).await;
    assert_eq!(cluster.brokers[0].rack.as_deref(), Some("zone-1"));
    assert_eq!(cluster.cluster_authorized_operations, 8096);
    assert_eq!(metadata.cluster_id.as_ref(), Some(&cluster.cluster_id));
    let id = base64::engine::general_purpose::URL_SAFE_NO_PAD.decode(cluster.cluster_id.as_bytes());
    assert_eq!(
        id.unwrap(),
        harness.broker.facade().cluster_id().0.as_bytes()
    );
    for (endpoint_type, code) in [
        (2, Code::MismatchedEndpointType),
        (0, Code::UnsupportedEndpointType),
    ] {
        let request = request.clone().with_endpoint_type(endpoint_type);
        assert_eq!(kafka.call(1, &request).await.error_code, code.code());
    }
}

#[tokio::test]
async fn kafkas_internal_topics_are_never_created_automatically() {
    let (_harness, mut kafka) = start(&[("topics.auto_create", "true")]).await;
    let reserved = [
        "__consumer_offsets",
        "__transaction_state",
        "__share_group_state",
        "__cluster_metadata",
    ];
    let topics = metadata(&mut kafka, Some(&reserved)).await.topics;
    let results: Vec<_> = topics
        .iter()
        .map(|it| (it.error_code, it.is_internal))
        .collect();
    assert_eq!(
        results,
        [true, true, true, false].map(|it| (UNKNOWN_TOPIC, it))
    );
    assert_eq!(metadata(&mut kafka, None).await.topics, []);
}

#[tokio::test]
async fn an_acl_is_created_described_and_deleted_in_every_version() {
    let (_harness, mut kafka) = start(&[("security.audit_log", "none")]).await;
    let (any, topic, read, allow) = (1, 2, 3, 3);
    let acl = AclCreation::default()
        .with_resource_type(topic)
        .with_resource_name("orders".into())
        .with_principal("User:alice".into())
        .with_host("*".into())
        .with_operation(read)
        .with_permission_type(allow);
    let create = CreateAclsRequest::default().with_creations(vec![acl, AclCreation::default()]);
    let describe = DescribeAclsRequest::default()
        .with_resource_type_filter(any)
        .with_resource_name_filter(None)
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(any)
        .with_permission_type(any);
    let filter = DeleteAclsFilter::default()
        .with_resource_type_filter(any)
        .with_resource_name_filter(None)
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(any)
        .with_permission_type(any);
    let delete = DeleteAclsRequest::default().with_filters(vec![filter]);
    for version in 1..=3 {
        let created = kafka.call(version, &create).await.results;
        let codes = [created[0].error_code, created[1].error_code];
        assert_eq!(codes, [0, Code::InvalidRequest.code()]);
        let described = kafka.call(version, &describe).await.resources;
        assert_eq!(&*described[0].acls[0].principal, "User:alice");
        let deleted = kafka.call(version, &delete).await.filter_results;
        assert_eq!(deleted[0].matching_acls.len(), 1);
        assert_eq!(kafka.call(version, &describe).await.resources, []);
    }
}

#[tokio::test]
async fn a_topic_that_a_client_expects_to_be_created_has_a_finding_until_it_exists() {
    async fn missing(harness: &mut Harness) -> Vec<v1::Finding> {
        let mut health = harness
            .cluster
            .get_health(v1::GetHealthRequest {})
            .await
            .unwrap()
            .into_inner();
        assert!(health.healthy);
        health.findings.retain(|it| it.reason == "TOPIC_MISSING");
        health.findings
    }
    let (mut harness, mut kafka) = start(&[]).await;
    let topic = MetadataRequestTopic::default().with_name(Some(topic_name("only-looked-up")));
    let lookup = MetadataRequest::default().with_topics(Some(vec![topic]));
    kafka
        .call(12, &lookup.with_allow_auto_topic_creation(false))
        .await;
    for _ in 0..2 {
        metadata(&mut kafka, Some(&["orders", "a b", "__consumer_offsets"])).await;
    }
    let findings = missing(&mut harness).await;
    let [finding] = &findings[..] else {
        panic!("{findings:?}")
    };
    assert_eq!(finding.subject, "default/orders");
    assert!(
        finding.message.contains("topics.auto_create"),
        "{finding:?}"
    );
    harness.create("orders", 1).await;
    assert_eq!(missing(&mut harness).await, []);
}
