//! The permissions that each public call needs. A call without a row fails to compile (Kafka) or
//! fails every test of this module (gRPC).

mod grpc_calls;
mod kafka_calls;

use headwater_api_tests::queues::dead_letters_in;
use headwater_broker::facade::NewSchema;
use headwater_broker::runtime::auth::Principal;
use headwater_core::schemas::SchemaFormat;
use headwater_core::security::Action::{
    Alter, AlterConfigs, Create, Delete, Describe, DescribeConfigs, IdempotentWrite, Read, Write,
};
use headwater_kafka::ApiKey;
use prost::Message as _;

use super::*;

/// The result of a listing that omits the row's topic or group.
const OMITTED: &str = "omitted";

const TRANSACTIONAL_ID_AUTHORIZATION_FAILED: &str = "53";
/// No transactional id has this producer id.
const UNKNOWN_PRODUCER_ID: i64 = 1 << 40;

const DEAD_LETTERS: &str = "letters";

/// The only schema of the cluster, which therefore has the id 1.
const SCHEMA: &str = r#""string""#;

type Need = (Action, ResourceKind);

/// A call, and the least permissions for it. A call that has none still needs a login.
struct Row {
    call: Call,
    needs: &'static [Need],
}

#[derive(Debug)]
enum Call {
    Grpc(String, Form),
    Kafka(ApiKey, Form),
}

impl Call {
    fn needs_all_topics(&self) -> bool {
        matches!(self, Call::Grpc(method, _) if method == "PlanReversal")
    }

    fn needs_leader(&self) -> bool {
        match self {
            Call::Grpc(method, _) => method == "Produce",
            Call::Kafka(api, _) => matches!(api, ApiKey::Produce | ApiKey::ShareFetch),
        }
    }
}

/// Distinguishes the uses of one call that need different permissions.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Form {
    Plain,
    /// Names no topic or group, and returns those that are visible.
    Listing,
    Settings,
    Quotas,
    /// Names a producer, a broker or another principal.
    Named,
    /// Reads or changes the settings of the whole schema registry.
    Global,
    /// Creates a topic on first use.
    FirstUse,
    /// Reads or changes the settings of a group, and not those of a topic.
    OfGroup,
}

use Form::{FirstUse, Global, Listing, Named, OfGroup, Plain, Quotas, Settings};

type Forms = &'static [(Form, &'static [Need])];

fn grpc_needs(method: &str) -> Forms {
    match method {
        "GetCluster" | "ListBrokers" | "FindNearestBroker" | "GetIdentity"
        | "CreateConsoleLink" => &[(Plain, &[])],
        "CheckPermission" => &[(Plain, &[]), (Named, &[(Describe, Cluster)])],
        "InitProducer" => &[(Plain, &[(Write, Topic)]), (Named, &[(Write, Producer)])],
        "Produce" => &[
            (Plain, &[(Write, Topic)]),
            (Named, &[(Write, Topic), (Write, Producer)]),
        ],
        "ProduceStream" | "ProduceRecords" => &[(Plain, &[(Write, Topic)])],
        "InitTransactions" | "EndTransaction" | "AbortTransaction" => {
            &[(Plain, &[(Write, Producer)])]
        }
        "AddTransactionOffsets" => &[(Plain, &[(Write, Producer), (Read, Group), (Read, Topic)])],
        "DescribeTransaction" => &[(Plain, &[(Describe, Producer)])],
        "ListTransactions" => &[(Listing, &[(Describe, Producer)])],
        "Fetch" | "Subscribe" => &[(Plain, &[(Read, Topic)])],
        "Consume" | "Poll" | "CommitOffsets" | "ResetOffsets" => {
            &[(Plain, &[(Read, Group), (Read, Topic)])]
        }
        "GetTopic" => &[
            (Plain, &[(Describe, Topic)]),
            (Settings, &[(Describe, Topic), (DescribeConfigs, Topic)]),
        ],
        "GetBrokerSettings" => &[(Plain, &[(DescribeConfigs, Cluster)])],
        "ListPartitions" | "PreviewRetention" | "ListOffsets" => &[(Plain, &[(Describe, Topic)])],
        "GetMetadata" | "WatchMetadata" | "GetTierStatus" => &[
            (Plain, &[(Describe, Topic)]),
            (Listing, &[(Describe, Topic)]),
        ],
        "ListTopics" => &[(Listing, &[(Describe, Topic)])],
        "ListGroups" => &[(Listing, &[(Describe, Group)])],
        "GetGroup" => &[(Plain, &[(Describe, Group)])],
        "FetchOffsets" => &[(Plain, &[(Describe, Group), (Describe, Topic)])],
        "DeclareQueue" => &[
            (Plain, &[(Read, Group), (Read, Topic)]),
            (OfGroup, &[(Read, Group), (AlterConfigs, Group)]),
        ],
        "GetQueue" => &[(Plain, &[(Describe, Group)])],
        "ListQueues" => &[(Listing, &[(Describe, Group)])],
        "DeleteQueue" => &[(Plain, &[(Delete, Group)])],
        "Pull" | "Receive" | "Redrive" => &[(Plain, &[(Read, Group), (Read, Topic)])],
        // `Acknowledge` can also need permissions on topics: the topics of the acknowledged
        // records, and the dead-letter topic. `security::queues` tests them.
        "Acknowledge" => &[(Plain, &[(Read, Group)])],
        "CreateTopic" => &[(Plain, &[(Create, Topic)])],
        "UpdateTopic" => &[
            (Plain, &[(Alter, Topic)]),
            (Settings, &[(AlterConfigs, Topic)]),
        ],
        "VerifyTier" => &[(Plain, &[(Alter, Topic)])],
        "DeleteTopic" | "DeleteRecords" => &[(Plain, &[(Delete, Topic)])],
        "DeleteGroup" => &[(Plain, &[(Delete, Group)])],
        "DeleteOffsets" => &[(Plain, &[(Delete, Group), (Read, Topic)])],
        "GetHealth" | "GetOverview" | "GetQuorum" | "GetSecurity" | "GetSecurityOptions"
        | "ListPrincipals" => &[(Plain, &[(Describe, Cluster)])],
        "DrainBroker"
        | "UndrainBroker"
        | "DecommissionBroker"
        | "ReplaceBroker"
        | "RebalancePartitions"
        | "MovePartition"
        | "ElectLeader"
        | "ResumeCleanup"
        | "ClearFindings"
        | "UpgradeCluster" => &[(Plain, &[(Alter, Cluster)])],
        "CreateMirror" | "UpdateMirror" | "PauseMirror" | "ResumeMirror" | "VerifyMirror"
        | "PromoteMirror" | "DeleteMirror" => &[(Plain, &[(Alter, Cluster)])],
        "PlanReversal" => &[(Plain, &[(Alter, Cluster), (Describe, Topic)])],
        "ReplaceTopic" => &[(Plain, &[(Alter, Cluster), (Delete, Topic)])],
        "GetMirror" | "ListMirrors" => &[(Plain, &[(Describe, Cluster)])],
        "GetTopicReadOnly" => &[(Plain, &[(Describe, Topic)])],
        "SetTopicReadOnly" => &[(Plain, &[(AlterConfigs, Topic)])],
        "RegisterSchema" => &[
            (Plain, &[(Write, Topic)]),
            (Settings, &[(Write, Topic), (AlterConfigs, Topic)]),
        ],
        "CheckSchema" | "GetSchema" | "GetSchemaVersion" | "ListSchemaVersions" => {
            &[(Plain, &[(Describe, Topic)])]
        }
        "ListSubjects" => &[(Listing, &[(Describe, Topic)])],
        "DeleteSchemas" => &[(Plain, &[(Delete, Topic)])],
        "ImportSchema" => &[(Plain, &[(Alter, Cluster), (Write, Topic)])],
        "GetSchemaSettings" => &[(Plain, &[(Describe, Topic)]), (Global, &[])],
        "UpdateSchemaSettings" => &[
            (Plain, &[(AlterConfigs, Topic)]),
            (Settings, &[(Alter, Cluster), (AlterConfigs, Topic)]),
            (Global, &[(Alter, Cluster)]),
        ],
        "ChangeSecurityOptions" => &[(Quotas, &[(AlterConfigs, Cluster)])],
        "ChangeSecurity" => &[
            (Plain, &[(Alter, Cluster)]),
            (Quotas, &[(AlterConfigs, Cluster)]),
        ],
        other => panic!("the table of permissions has no row for {other}"),
    }
}

fn kafka_needs(api: ApiKey) -> Forms {
    use ApiKey::*;
    match api {
        // These precede the login, and every other row uses them.
        SaslHandshake | SaslAuthenticate => &[],
        ApiVersions
        | DescribeCluster
        | CreateDelegationToken
        | RenewDelegationToken
        | ExpireDelegationToken
        | DescribeDelegationToken => &[(Plain, &[])],
        Produce => &[
            (Plain, &[(Write, Topic)]),
            (Named, &[(Write, Topic), (Write, Producer)]),
        ],
        InitProducerId => &[(Plain, &[(Write, Topic)]), (Named, &[(Write, Producer)])],
        AddPartitionsToTxn => &[(Plain, &[(Write, Producer), (Write, Topic)])],
        AddOffsetsToTxn => &[(Plain, &[(Write, Producer), (Read, Group)])],
        TxnOffsetCommit => &[(Plain, &[(Write, Producer), (Read, Group), (Read, Topic)])],
        EndTxn => &[(Plain, &[(Write, Producer)])],
        DescribeTransactions => &[(Plain, &[(Describe, Producer)])],
        ListTransactions => &[(Listing, &[(Describe, Producer)])],
        Fetch | DescribeProducers => &[(Plain, &[(Read, Topic)])],
        OffsetCommit
        | ShareGroupHeartbeat
        | ShareFetch
        | ShareAcknowledge
        | AlterShareGroupOffsets => &[(Plain, &[(Read, Group), (Read, Topic)])],
        JoinGroup | SyncGroup | Heartbeat | LeaveGroup | ConsumerGroupHeartbeat => {
            &[(Plain, &[(Read, Group)])]
        }
        Metadata => &[
            (Plain, &[(Describe, Topic)]),
            (Listing, &[(Describe, Topic)]),
            (FirstUse, &[(Describe, Topic), (Create, Topic)]),
        ],
        DescribeTopicPartitions => &[
            (Plain, &[(Describe, Topic)]),
            (Listing, &[(Describe, Topic)]),
        ],
        ListOffsets | OffsetForLeaderEpoch => &[(Plain, &[(Describe, Topic)])],
        FindCoordinator => &[
            (Plain, &[(Describe, Group)]),
            (Named, &[(Describe, Producer)]),
        ],
        DescribeGroups | ConsumerGroupDescribe | ShareGroupDescribe => {
            &[(Plain, &[(Describe, Group)])]
        }
        ListGroups => &[(Listing, &[(Describe, Group)])],
        OffsetFetch | DescribeShareGroupOffsets => {
            &[(Plain, &[(Describe, Group), (Describe, Topic)])]
        }
        DescribeConfigs => &[
            (Plain, &[(Action::DescribeConfigs, Topic)]),
            (Named, &[(Action::DescribeConfigs, Cluster)]),
            (OfGroup, &[(Action::DescribeConfigs, Group)]),
        ],
        AlterConfigs | IncrementalAlterConfigs => &[
            (Plain, &[(Action::AlterConfigs, Topic)]),
            (Named, &[(Action::AlterConfigs, Cluster)]),
            (OfGroup, &[(Action::AlterConfigs, Group)]),
        ],
        CreateTopics => &[(Plain, &[(Create, Topic)])],
        CreatePartitions => &[(Plain, &[(Alter, Topic)])],
        DeleteTopics | DeleteRecords => &[(Plain, &[(Delete, Topic)])],
        DeleteGroups => &[(Plain, &[(Delete, Group)])],
        OffsetDelete | DeleteShareGroupOffsets => &[(Plain, &[(Delete, Group), (Read, Topic)])],
        DescribeLogDirs
        | DescribeQuorum
        | ListPartitionReassignments
        | DescribeAcls
        | DescribeUserScramCredentials => &[(Plain, &[(Describe, Cluster)])],
        ElectLeaders
        | AlterPartitionReassignments
        | AlterReplicaLogDirs
        | CreateAcls
        | DeleteAcls
        | AlterUserScramCredentials => &[(Plain, &[(Alter, Cluster)])],
        DescribeClientQuotas | ListConfigResources => {
            &[(Plain, &[(Action::DescribeConfigs, Cluster)])]
        }
        AlterClientQuotas => &[(Plain, &[(Action::AlterConfigs, Cluster)])],
    }
}

fn rows() -> Vec<Row> {
    let files = prost_types::FileDescriptorSet::decode(headwater_proto::FILE_DESCRIPTOR_SET);
    let files = files.unwrap().file;
    let public = files.iter().filter(|file| file.package() == "headwater.v1");
    let mut rows = Vec::new();
    for method in public
        .flat_map(|file| &file.service)
        .flat_map(|it| &it.method)
    {
        for &(form, needs) in grpc_needs(method.name()) {
            rows.push(Row {
                call: Call::Grpc(method.name().to_owned(), form),
                needs,
            });
        }
    }
    for api in ApiKey::ALL {
        for &(form, needs) in kafka_needs(api) {
            rows.push(Row {
                call: Call::Kafka(api, form),
                needs,
            });
        }
    }
    rows
}

/// The resources of a row's call.
struct Names {
    topic: String,
    /// Nil if the call creates the topic.
    topic_id: uuid::Uuid,
    /// The id of the topic `shared`.
    shared_id: uuid::Uuid,
    group: String,
    /// The id of the topic's leader.
    leader: i32,
}

impl Row {
    fn uses(&self, kind: ResourceKind) -> bool {
        self.needs.iter().any(|it| it.1 == kind)
    }

    /// Whether the row's group is a queue.
    fn uses_queue(&self) -> bool {
        match &self.call {
            Call::Grpc(method, _) => {
                method.contains("Queue")
                    || ["Pull", "Receive", "Acknowledge", "Redrive"].contains(&&**method)
            }
            Call::Kafka(api, _) => format!("{api:?}").contains("Share"),
        }
    }

    /// Whether the row's topic has a subject.
    fn uses_subject(&self) -> bool {
        matches!(&self.call, Call::Grpc(method, _) if method.contains("Schema") || method == "ListSubjects")
    }

    /// A call that creates or changes a topic, or uses its subject, has its own.
    fn topic(&self, index: usize) -> String {
        let changes = |it: &Need| matches!(it, (Create | Delete | Alter, Topic));
        if self.needs.iter().any(changes) || self.uses_subject() {
            format!("topic-{index}")
        } else if matches!(&self.call, Call::Grpc(method, _) if method == "Redrive") {
            DEAD_LETTERS.to_owned()
        } else {
            "shared".to_owned()
        }
    }

    /// Returns the errors that an allowed call may have. They all arise after the authorisation,
    /// because the call has nothing to do or would be unsafe.
    fn allowed_errors(&self) -> &'static [&'static str] {
        const UNKNOWN_MEMBER_ID: &str = "25";
        const INVALID_PRODUCER_ID_MAPPING: &str = "49";
        const LOG_DIR_NOT_FOUND: &str = "57";
        const DELEGATION_TOKEN_AUTH_DISABLED: &str = "61";
        const GROUP_ID_NOT_FOUND: &str = "69";
        const MEMBER_ID_REQUIRED: &str = "79";
        const ELECTION_NOT_NEEDED: &str = "84";
        const INVALID_RECORD_STATE: &str = "121";
        match &self.call {
            Call::Kafka(ApiKey::ShareAcknowledge, _) => &[INVALID_RECORD_STATE],
            Call::Kafka(ApiKey::JoinGroup, _) => &[MEMBER_ID_REQUIRED],
            Call::Kafka(
                ApiKey::SyncGroup
                | ApiKey::Heartbeat
                | ApiKey::LeaveGroup
                | ApiKey::ConsumerGroupHeartbeat,
                _,
            ) => &[UNKNOWN_MEMBER_ID],
            Call::Kafka(ApiKey::ConsumerGroupDescribe, _) => &["", GROUP_ID_NOT_FOUND],
            Call::Kafka(
                ApiKey::AddPartitionsToTxn
                | ApiKey::AddOffsetsToTxn
                | ApiKey::TxnOffsetCommit
                | ApiKey::EndTxn,
                _,
            )
            | Call::Kafka(ApiKey::Produce, Named) => &[INVALID_PRODUCER_ID_MAPPING],
            Call::Kafka(ApiKey::AlterReplicaLogDirs, _) => &[LOG_DIR_NOT_FOUND],
            Call::Kafka(
                ApiKey::CreateDelegationToken
                | ApiKey::RenewDelegationToken
                | ApiKey::ExpireDelegationToken
                | ApiKey::DescribeDelegationToken,
                _,
            ) => &[DELEGATION_TOKEN_AUTH_DISABLED],
            Call::Kafka(ApiKey::ElectLeaders, _) => &[ELECTION_NOT_NEEDED],
            Call::Grpc(method, form) => match &**method {
                "Produce" if *form == Named => &["TRANSACTIONAL_BATCH"],
                "AddTransactionOffsets" | "EndTransaction" => &["FENCED"],
                "AbortTransaction" => &["INVALID_TRANSACTION_STATE"],
                "DrainBroker" | "DecommissionBroker" => {
                    &["", "LAST_COPY", "INVALID_FIELD", "DISRUPTION_UNSAFE"]
                }
                "ReplaceBroker" | "VerifyMirror" => &["INVALID_FIELD"],
                "ReplaceTopic" => &["MIRROR_NOT_FOUND"],
                "ImportSchema" => &["SCHEMA_CHANGE_REFUSED"],
                _ => &[""],
            },
            Call::Kafka(..) => &[""],
        }
    }

    fn denied_error(&self, missing: Need) -> &'static str {
        match (&self.call, missing) {
            (Call::Grpc(_, Listing) | Call::Kafka(_, Listing), _)
            | (Call::Grpc(_, Settings), (DescribeConfigs, _)) => OMITTED,
            (Call::Grpc(..), _) => "DENIED",
            (_, (_, Producer)) => TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
            (Call::Kafka(ApiKey::InitProducerId, _), _) | (_, (_, Cluster)) => {
                CLUSTER_AUTHORIZATION_FAILED
            }
            (_, (_, Group)) => GROUP_AUTHORIZATION_FAILED,
            _ => TOPIC_AUTHORIZATION_FAILED,
        }
    }

    /// Returns the subjects of the callers with the permission that each lacks. The one that lacks
    /// none comes last, so its success shows that the others have changed nothing.
    fn callers(
        &self,
        index: usize,
        changes: &mut Vec<SecurityChange>,
    ) -> Vec<(String, Option<Need>)> {
        let mut callers = Vec::new();
        for missing in self.needs.iter().copied().map(Some).chain([None]) {
            let subject = format!(
                "row-{index}-{}",
                missing.map_or("complete".to_owned(), label)
            );
            for &(action, kind) in self.needs.iter().filter(|it| Some(**it) != missing) {
                let name = match kind {
                    Topic if self.call.needs_all_topics() => String::new(),
                    Topic => self.topic(index),
                    Group | Producer => format!("group-{index}"),
                    Cluster => String::new(),
                };
                changes.push(allow(&format!("oidc:corp/{subject}"), action, kind, &name));
            }
            callers.push((subject, missing));
            if let Some(need) = missing {
                callers.push((format!("all-but-{}", label(need)), missing));
                callers.push((format!("denied-{}", label(need)), missing));
            }
        }
        callers
    }
}

fn label((action, kind): Need) -> String {
    format!("{}-{}", action.name(), kind.name())
}

/// Returns the rules of two principals: one has every permission that does not imply `need`, and
/// the other has all permissions and a deny rule.
fn strongest_without(need: Need) -> Vec<SecurityChange> {
    let implies = |other: Need| match (other, need) {
        ((Read | Write | Delete | Alter, kind), (Describe, _))
        | ((AlterConfigs, kind), (DescribeConfigs, _)) => kind == need.1,
        ((Create, Cluster), (Create, Topic)) | ((IdempotentWrite, Cluster), (Write, Topic)) => true,
        _ => other == need,
    };
    let [all_but, denied] =
        ["all-but", "denied"].map(|it| format!("oidc:corp/{it}-{}", label(need)));
    let mut changes = Vec::from(allow_all(&denied));
    changes.push(deny(&denied, need.0, need.1, ""));
    if need == (Write, Topic) {
        changes.push(deny(&denied, IdempotentWrite, Cluster, ""));
    }
    for kind in [Cluster, Topic, Group, Producer] {
        let actions = (Read as i32..).map_while(Action::from_number);
        changes.extend(
            actions
                .filter(|it| !implies((*it, kind)))
                .map(|it| allow(&all_but, it, kind, "")),
        );
    }
    changes
}

/// The broker that the callers dial.
#[derive(Clone, Copy)]
enum Dial {
    /// The group's coordinator, or else the topic's leader.
    Responsible,
    /// A broker that is neither.
    Other,
}

async fn check_table(brokers: usize, dial: Dial) {
    let bucket = tempfile::tempdir().unwrap();
    let kafka_brokers = match dial {
        Dial::Responsible => "all",
        Dial::Other => "one",
    };
    let sources = mirror::Sources::empty();
    let settings = [
        sources.setting(),
        ("tier.url", &*format!("fs://{}", bucket.path().display())),
        ("topics.auto_create", "true"),
        ("listen.kafka_brokers", kafka_brokers),
        ("listen.web", "127.0.0.1:0"),
    ];
    let mut cluster = TestCluster::authenticated(brokers, &settings).await;
    let (rows, mut changes) = (rows(), Vec::new());
    let callers = rows
        .iter()
        .enumerate()
        .map(|(index, row)| row.callers(index, &mut changes));
    let callers: Vec<_> = callers.collect();
    let needs: std::collections::BTreeSet<Need> =
        rows.iter().flat_map(|it| it.needs).copied().collect();
    changes.extend(needs.into_iter().flat_map(strongest_without));
    cluster.change(changes).await;
    cluster.create("shared").await;
    let find_id = |cluster: &TestCluster, topic: &str| {
        let broker = cluster.brokers[0].broker.facade();
        let name = broker.topic_name("topic", topic).unwrap();
        broker.image().topic(&name).map(|it| it.id.0)
    };
    let shared_id = find_id(&cluster, "shared").unwrap();

    let mut failures = Vec::new();
    for (index, (row, callers)) in rows.iter().zip(callers).enumerate() {
        let (topic, group) = (row.topic(index), format!("group-{index}"));
        if cluster.leader(&topic).is_none() && !row.needs.contains(&(Create, Topic)) {
            cluster.create(&topic).await;
        }
        if row.uses(Producer) {
            cluster.init_transactions(&group).await;
        }
        if row.uses_subject() {
            register_schema(&cluster, &format!("{topic}-value")).await;
            cluster.sync().await;
        }
        if row.uses_queue() {
            let settings = dead_letters_in(DEAD_LETTERS);
            cluster.brokers[0]
                .declare(&group, &["shared"], settings)
                .await
                .unwrap();
            cluster.sync().await;
        } else if row.uses(Group) {
            cluster.commit(&group, &topic).await;
        }
        let leader = cluster.leader(&topic).unwrap_or_default();
        // A transactional id has the coordinator of the group with its name.
        let coordinator = cluster
            .coordinator(&group)
            .filter(|_| row.uses(Group) || row.uses(Producer));
        let dialled = match dial {
            Dial::Responsible if row.call.needs_leader() => leader,
            Dial::Responsible => coordinator.unwrap_or(leader),
            Dial::Other => (0..brokers)
                .find(|it| *it != leader && Some(*it) != coordinator)
                .unwrap(),
        };
        let leader = crate::cluster::broker_id(&cluster.brokers[leader]).0 as i32;
        let names = Names {
            topic_id: find_id(&cluster, &topic).unwrap_or_default(),
            topic,
            shared_id,
            group,
            leader,
        };
        for (subject, missing) in callers {
            let errors = call(&cluster, dialled, &cluster.token(&subject), row, &names).await;
            let is_expected = match missing {
                Some(missing) => errors == row.denied_error(missing),
                None => row.allowed_errors().contains(&&*errors),
            };
            if !is_expected {
                failures.push(format!("{:?} as {subject}: [{errors}]", row.call));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

async fn register_schema(cluster: &TestCluster, subject: &str) {
    let schema = NewSchema {
        format: SchemaFormat::Avro,
        text: SCHEMA.to_owned(),
        references: Vec::new(),
        metadata: String::new(),
    };
    let broker = cluster.brokers[0].broker.facade();
    let principal = Principal::local();
    let registered = broker.register_schema(&principal, subject, schema, false);
    registered.await.unwrap();
}

/// Returns the errors of a row's call.
async fn call(
    cluster: &TestCluster,
    broker: usize,
    login: &Login,
    row: &Row,
    names: &Names,
) -> String {
    let errors = async {
        match &row.call {
            Call::Grpc(method, form) => {
                let channel = cluster.grpc(broker).await;
                let errors = Box::pin(grpc_calls::call(channel, login, method, *form, names)).await;
                errors.unwrap_or_else(|status| status_reason(&status))
            }
            Call::Kafka(api, form) => {
                let client = cluster.kafka(broker, login).await;
                let errors = Box::pin(kafka_calls::call(client, *api, *form, names)).await;
                errors.unwrap_or_else(|_| "closed".to_owned())
            }
        }
    };
    let errors = timeout(Duration::from_secs(60), errors).await;
    errors.unwrap_or_else(|_| panic!("{:?} does not finish", row.call))
}

/// Returns `errors`, or [`OMITTED`] if there are none and the response lacks `text`.
fn expect_text(errors: String, response: &dyn std::fmt::Debug, text: &str) -> String {
    if errors.is_empty() && !format!("{response:?}").contains(text) {
        OMITTED.to_owned()
    } else {
        errors
    }
}

#[tokio::test]
async fn each_call_needs_exactly_its_permissions_on_one_broker() {
    check_table(1, Dial::Responsible).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs CPU time for every call on three brokers"]
async fn exhaustive_each_call_needs_exactly_its_permissions_on_three_brokers() {
    check_table(3, Dial::Responsible).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs CPU time for every call on three brokers"]
async fn exhaustive_each_call_needs_exactly_its_permissions_when_it_is_forwarded() {
    check_table(3, Dial::Other).await;
}

#[tokio::test]
async fn each_call_but_api_versions_needs_a_login() {
    use futures::StreamExt as _;

    let cluster = TestCluster::authenticated(1, &[]).await;
    let names = Names {
        topic: "t".into(),
        topic_id: uuid::Uuid::nil(),
        shared_id: uuid::Uuid::nil(),
        group: "g".into(),
        leader: 1,
    };
    // The broker closes a connection that does not log in soon enough. Run only a few calls at
    // once, so that each arrives before that deadline.
    futures::stream::iter(&rows())
        .for_each_concurrent(8, async |row| {
            let expected = match row.call {
                Call::Grpc(..) => "LOGIN_REQUIRED",
                Call::Kafka(ApiKey::ApiVersions, _) => "",
                Call::Kafka(..) => "closed",
            };
            assert_eq!(
                call(&cluster, 0, &Login::None, row, &names).await,
                expected,
                "{:?}",
                row.call
            );
        })
        .await;
}
