//! The responses of a healthy broker. Lists are reversed, since Kafka promises no order.

use headwater_auth::scram::{Challenge, ClientFirst};
use headwater_auth::{Mechanism, Verifier, sasl};
use headwater_kafka::messages::*;
use headwater_kafka::{ErrorCode, Request, Response, Str};
use uuid::Uuid;

use super::cluster::PASSWORD;

pub(super) const TOPIC_ID: Uuid = Uuid::from_u128(7);

/// Builds a message whose other fields have their defaults.
macro_rules! new {
    ($($name:ident)::+; $($field:ident: $value:expr),*) => {
        $($name)::+ { $($field: $value,)* ..Default::default() }
    };
}

fn each<T, U>(items: Vec<T>, map: impl Fn(T) -> U) -> Vec<U> {
    items.into_iter().rev().map(map).collect()
}

fn coordinator(group: &str) -> usize {
    group.len() % 2
}

fn error_unless(is_ok: bool, code: ErrorCode) -> i16 {
    if is_ok { 0 } else { code.into() }
}

#[derive(Default)]
pub(super) struct Session {
    node: usize,
    ports: [u16; 2],
    verifier: Option<Verifier>,
    challenge: Option<Challenge>,
}

impl Session {
    pub(super) fn new(node: usize, ports: [u16; 2]) -> Session {
        Session {
            node,
            ports,
            ..Session::default()
        }
    }

    pub(super) fn respond(&mut self, request: Request) -> Response {
        match request {
            Request::ApiVersions(_) => Response::ApiVersions(ApiVersionsResponse::for_version(0)),
            Request::SaslHandshake(request) => {
                let scram = Mechanism::ALL
                    .into_iter()
                    .find(|it| request.mechanism == it.name());
                self.verifier =
                    scram.map(|it| Verifier::derive(it, PASSWORD.as_bytes(), b"s", 4_096));
                Response::SaslHandshake(Default::default())
            }
            Request::SaslAuthenticate(it) => {
                let reply = self.authenticate(&it.auth_bytes);
                Response::SaslAuthenticate(new!(SaslAuthenticateResponse;
                    error_code: error_unless(reply.is_some(), ErrorCode::SaslAuthenticationFailed),
                    error_message: Some(PASSWORD.into()),
                    auth_bytes: reply.unwrap_or_default().into()))
            }
            Request::Metadata(it) => Response::Metadata(self.metadata(&it)),
            Request::Fetch(it) => Response::Fetch(fetched(it)),
            Request::ListOffsets(it) => Response::ListOffsets(listed_offsets(it)),
            Request::DescribeConfigs(it) => Response::DescribeConfigs(configs(it)),
            Request::DescribeAcls(_) => Response::DescribeAcls(acls()),
            Request::ListGroups(_) => Response::ListGroups(self.groups()),
            Request::FindCoordinator(it) => Response::FindCoordinator(coordinators(it)),
            Request::OffsetFetch(it) => Response::OffsetFetch(self.offsets(it)),
            Request::DescribeGroups(it) => Response::DescribeGroups(classic_groups(it)),
            Request::ConsumerGroupDescribe(it) => Response::ConsumerGroupDescribe(consumers(it)),
            other => panic!("unexpected {other:?}"),
        }
    }

    fn authenticate(&mut self, message: &[u8]) -> Option<String> {
        let Some(verifier) = &self.verifier else {
            return (sasl::parse_plain(message) == Ok(("mirror", PASSWORD))).then(String::new);
        };
        if let Some(challenge) = &self.challenge {
            return Some(challenge.finish(message, [verifier]).ok()?.1);
        }
        let challenge = ClientFirst::parse(message).ok()?.challenge(verifier, "n");
        Some(self.challenge.insert(challenge).message().to_owned())
    }

    fn metadata(&self, request: &MetadataRequest) -> MetadataResponse {
        use metadata::*;
        assert!(!request.allow_auto_topic_creation);
        let brokers = each(vec![0, 1], |id| {
            new!(MetadataResponseBroker;
                node_id: id as i32, host: "127.0.0.1".into(), port: self.ports[id].into())
        });
        let topics = vec![
            ("orders", 0, vec![0, 1, 2]),
            ("failed", 5, vec![0]),
            ("empty", 0, vec![]),
            ("gap", 0, vec![0, i32::MAX]),
        ];
        let partition =
            |it| new!(MetadataResponsePartition; partition_index: it, leader_id: 1 - it);
        let topics = each(topics, |(name, code, indexes)| {
            new!(MetadataResponseTopic; name: Some(name.into()), topic_id: TOPIC_ID,
                error_code: code, partitions: each(indexes, partition))
        });
        new!(MetadataResponse; brokers: brokers, cluster_id: Some("one".into()), topics: topics)
    }

    fn groups(&self) -> ListGroupsResponse {
        let mut names = vec!["classic", "consumer", "streams", "share", "connect"];
        names.retain(|it| coordinator(it) == self.node);
        let groups = each(names, |name| {
            new!(list_groups::ListedGroup;
                group_id: name.into(), protocol_type: name.into(), group_state: "Stable".into())
        });
        new!(ListGroupsResponse; groups: groups)
    }

    /// Partition 0 has no offset. Partition 1 has the group's name as its metadata.
    fn offsets(&self, request: OffsetFetchRequest) -> OffsetFetchResponse {
        use offset_fetch::*;
        let code = |it: &str| error_unless(coordinator(it) == self.node, ErrorCode::NotCoordinator);
        macro_rules! topics {
            ($topic:ident, $partition:ident, $group:expr) => {{
                let is_stable = !request.require_stable || $group != "pending";
                let partitions = each(vec![(0, -1), (1, 42)], |(index, offset)| {
                    new!($partition; partition_index: index, committed_offset: offset,
                        metadata: Some($group.clone()),
                        error_code: error_unless(is_stable, ErrorCode::UnstableOffsetCommit))
                });
                let mut topic = new!($topic; partitions: partitions);
                topic.name = "orders".into();
                vec![topic]
            }};
        }
        let groups = each(request.groups, |it| OffsetFetchResponseGroup {
            topics: topics!(
                OffsetFetchResponseTopics,
                OffsetFetchResponsePartitions,
                it.group_id
            ),
            error_code: code(&it.group_id),
            group_id: it.group_id,
        });
        let id = request.group_id;
        new!(OffsetFetchResponse; groups: groups, error_code: code(&id),
            topics: topics!(OffsetFetchResponseTopic, OffsetFetchResponsePartition, id))
    }
}

/// Builds a fetch response. Partition 7 is omitted, 8 is out of range and 9 has no log start. In
/// place of records, each partition has one byte: its index.
fn fetched(request: FetchRequest) -> FetchResponse {
    use fetch::*;
    assert_eq!((request.isolation_level, request.replica_id), (1, -1));
    let partition = |it: FetchPartition| {
        new!(PartitionData; partition_index: it.partition, error_code: (it.partition == 8).into(),
            log_start_offset: 8 - i64::from(it.partition), last_stable_offset: 20,
            high_watermark: 30, records: Some(vec![it.partition as u8].into()),
            aborted_transactions: Some(vec![AbortedTransaction { producer_id: 3, first_offset: 9 }]))
    };
    let topics = each(request.topics, |mut it| {
        it.partitions.retain(|it| it.partition != 7);
        FetchableTopicResponse {
            topic: it.topic,
            topic_id: it.topic_id,
            partitions: each(it.partitions, partition),
        }
    });
    new!(FetchResponse; responses: topics)
}

/// Only partition 0 has offsets.
fn listed_offsets(request: ListOffsetsRequest) -> ListOffsetsResponse {
    use list_offsets::*;
    assert_eq!(request.replica_id, -1);
    let partition = |it: ListOffsetsPartition| {
        let offset = match (it.partition_index, it.timestamp, request.isolation_level) {
            (0, -2, _) => 8,
            (0, -1, 1) => 20,
            (0, -1, 0) => 30,
            _ => -1,
        };
        new!(ListOffsetsPartitionResponse; partition_index: it.partition_index, offset: offset)
    };
    let topics = each(request.topics, |it| ListOffsetsTopicResponse {
        name: it.name,
        partitions: each(it.partitions, partition),
    });
    new!(ListOffsetsResponse; topics: topics)
}

fn configs(request: DescribeConfigsRequest) -> DescribeConfigsResponse {
    use describe_configs::*;
    let configs = each(vec![("own", 1), ("inherited", 4)], |(name, source)| {
        new!(DescribeConfigsResourceResult;
            name: name.into(), value: Some("1".into()), config_source: source)
    });
    let results = each(request.resources, |it| {
        let code = error_unless(
            it.resource_name == "orders",
            ErrorCode::TopicAuthorizationFailed,
        );
        new!(DescribeConfigsResult; resource_type: it.resource_type,
            error_code: code, resource_name: it.resource_name, configs: configs.clone())
    });
    new!(DescribeConfigsResponse; results: results)
}

fn acls() -> DescribeAclsResponse {
    use describe_acls::*;
    let acl = new!(AclDescription; principal: "User:shop".into());
    let resource = new!(DescribeAclsResource; resource_name: "orders".into(), acls: vec![acl]);
    new!(DescribeAclsResponse; resources: vec![resource])
}

fn coordinators(request: FindCoordinatorRequest) -> FindCoordinatorResponse {
    let node = |key: &str| coordinator(key) as i32;
    let entry = |key: Str| new!(find_coordinator::Coordinator; node_id: node(&key), key: key);
    new!(FindCoordinatorResponse;
        node_id: node(&request.key), coordinators: each(request.coordinator_keys, entry))
}

fn classic_groups(request: DescribeGroupsRequest) -> DescribeGroupsResponse {
    use describe_groups::*;
    let member = new!(DescribedGroupMember;
        member_metadata: b"\0\0\0\0\0\x01\0\x01a\0\0\0\0"[..].into(),
        member_assignment: b"\0\0\0\0\0\x01\0\x01b\0\0\0\0\0\0\0\0"[..].into());
    let groups = each(request.groups, |id| {
        let (state, members) = match &*id {
            "classic" => ("Stable", vec![member.clone()]),
            "joining" => ("PreparingRebalance", vec![Default::default()]),
            "idle" => ("Empty", vec![]),
            _ => ("Dead", vec![]),
        };
        new!(DescribedGroup; group_id: id, group_state: state.into(), members: members)
    });
    new!(DescribeGroupsResponse; groups: groups)
}

fn consumers(request: ConsumerGroupDescribeRequest) -> ConsumerGroupDescribeResponse {
    use consumer_group_describe::*;
    let assigned = vec![new!(TopicPartitions; topic_name: "d".into())];
    let member = new!(Member; subscribed_topic_names: vec!["c".into()],
        assignment: Assignment { topic_partitions: assigned });
    let groups = each(request.group_ids, |id| {
        let code = error_unless(id == "consumer", ErrorCode::GroupIdNotFound);
        new!(DescribedGroup; error_code: code, group_id: id, members: vec![member.clone()])
    });
    new!(ConsumerGroupDescribeResponse; groups: groups)
}
