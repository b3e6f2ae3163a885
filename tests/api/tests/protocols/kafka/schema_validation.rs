//! A topic with `key_validation` or `value_validation` accepts only the schemas of its subjects.

use headwater_api_tests::cluster::{self, empty_dir, has_finding};
use headwater_api_tests::connect::{PRODUCE, post};
use headwater_api_tests::kafka::configs::{TOPIC, create, describe, overrides};
use headwater_api_tests::kafka::produce_responses;
use headwater_api_tests::produce::stream;
use headwater_api_tests::queues::dead_letters_in;
use headwater_api_tests::transactions::{COMMIT, Committed, Till};
use headwater_broker::runtime::auth::{Action, Principal};
use headwater_broker::runtime::findings::FindingReason;
use headwater_broker::runtime::limits::VALIDATE_BUFFERED_BYTES_MAX;
use headwater_core::metadata::{Command, FEATURE_LEVEL};
use headwater_core::reason::Reason;
use headwater_core::schemas::{
    ChangeSchemas, Fingerprint, RegisterSchema, SchemaChange, SchemaContent, SchemaFormat, SchemaId,
};
use headwater_proto::v1;
use headwater_record::Header;
use prost_types::FieldMask;
use tonic_types::StatusExt as _;

use super::batches::{INVALID_RECORD, NO_VALIDATION, produce_grpc};
use super::configs::replace;
use super::topic_settings::update;
use super::*;
use crate::{reason, record};

const VALUE_KEY: &str = "confluent.value.schema.validation";
const VIOLATION: &str = "SCHEMA_VIOLATION";

/// Values that name the first and the second schema that a test registers.
const FIRST: &str = "\0\0\0\0\x01a";
const SECOND: &str = "\0\0\0\0\x02b";

/// Registers a schema whose GUID repeats `byte`. This build has no parsers, so it proposes the command.
async fn register(harness: &Harness, subject: &str, byte: u8) {
    let metadata = harness.broker.metadata();
    metadata.raise_feature_level(FEATURE_LEVEL).await.unwrap();
    let plan = metadata.image().schemas().plan_checks(subject);
    let registration = RegisterSchema {
        subject: subject.to_owned(),
        tenant: "default".to_owned(),
        content: SchemaContent {
            format: SchemaFormat::Json,
            text: format!(r#"{{"title":"{byte}"}}"#),
            references: Vec::new(),
            metadata: String::new(),
            fingerprint: Fingerprint([byte; 32]),
        },
        checked_revision: plan.subject_revision,
        checked_level: plan.level,
        overrides_read_only: false,
        reserved_id: Some(SchemaId(metadata.image().schemas().last_id().0 + 1)),
    };
    let changes = vec![SchemaChange::Register(registration)];
    let command = Command::ChangeSchemas(ChangeSchemas { changes });
    metadata.propose(command).await.unwrap();
}

async fn validate_values(harness: &mut Harness, name: &str, action: v1::ValidationAction) {
    let paths = ["config.value_validation", "config.validation_action"];
    let request = message!(UpdateTopicRequest {
        topic: message!(Topic { name }),
        update_mask: FieldMask {
            paths: paths.map(str::to_owned).into()
        },
        extended_config: message!(ExtendedTopicConfig {
            value_validation: v1::SchemaValidation::Id as i32,
            validation_action: action as i32
        })
    });
    harness.topics.update_topic(request).await.unwrap();
}

/// The topic `t` accepts [`FIRST`]. [`SECOND`] names a schema of another subject.
async fn start_rejecting(settings: &[(&str, &str)]) -> (Harness, Client) {
    let (mut harness, kafka) = start(settings).await;
    harness.create("t", 1).await;
    validate_values(&mut harness, "t", v1::ValidationAction::Reject).await;
    register(&harness, "t-value", 1).await;
    register(&harness, "other-value", 2).await;
    (harness, kafka)
}

fn with_value(value: impl Into<Bytes>) -> Record {
    Record {
        value: Some(value.into()),
        ..Record::default()
    }
}

fn encode(codec: Compression, records: &[Record]) -> Bytes {
    let mut builder = BatchBuilder::new(codec);
    for it in records {
        builder.push(it).unwrap();
    }
    builder.build().unwrap().bytes().clone()
}

/// Returns the indexes of the records that Kafka's response names. It is empty if the batch is stored.
async fn rejected_indexes(kafka: &mut Client, batch: Bytes) -> Vec<i32> {
    let response = produce_responses(kafka, "t", &[batch]).await.remove(0);
    let indexes = Vec::from_iter(response.record_errors.iter().map(|it| it.batch_index));
    let code = if indexes.is_empty() {
        0
    } else {
        INVALID_RECORD
    };
    assert_eq!(response.error_code, code, "{response:?}");
    indexes
}

#[tokio::test]
async fn batches_of_every_codec_are_checked_even_without_validation() {
    use Compression::{Gzip, Lz4, Snappy, Zstd};
    let guid = |byte: u8| Bytes::from([&[1][..], &[byte; 16]].concat());
    let with_header = |value: &'static str, byte: u8| Record {
        headers: vec![Header {
            name: "__value_schema_id".to_owned(),
            value: Some(guid(byte)),
        }],
        ..with_value(value)
    };
    let valid = [
        Record::default(),
        with_value(FIRST),
        with_value(guid(1)),
        with_header("text", 1),
    ];
    let invalid = [
        with_value(""),
        with_value(SECOND),
        with_value(guid(9)),
        with_header(FIRST, 2),
    ];
    for settings in [&[][..], &[NO_VALIDATION]] {
        let (mut harness, mut kafka) = start_rejecting(settings).await;
        for codec in [Compression::None, Gzip, Snappy, Lz4, Zstd] {
            let mixed = encode(codec, &[&valid[..], &invalid[..]].concat());
            assert_eq!(
                rejected_indexes(&mut kafka, mixed.clone()).await,
                [4, 5, 6, 7]
            );
            assert_eq!(
                produce_grpc(&mut harness, mixed).await.unwrap_err(),
                VIOLATION
            );
            assert!(
                rejected_indexes(&mut kafka, encode(codec, &valid))
                    .await
                    .is_empty()
            );
        }
        assert_eq!(fetch(&mut kafka, "t", 0, 0).await.0, 20);
    }
}

#[tokio::test]
async fn a_batch_that_is_too_large_to_buffer_is_checked_as_a_stream() {
    let (_harness, mut kafka) = start_rejecting(&[]).await;
    let large = [FIRST.as_bytes(), &vec![0; VALIDATE_BUFFERED_BYTES_MAX]].concat();
    let records = [with_value(large), with_value(SECOND)];
    assert_eq!(
        rejected_indexes(&mut kafka, encode(Compression::Zstd, &records)).await,
        [1]
    );
    let stored = rejected_indexes(&mut kafka, encode(Compression::Zstd, &records[..1])).await;
    assert!(stored.is_empty());
}

#[tokio::test]
async fn plain_records_are_checked_in_every_call() {
    let (mut harness, _kafka) = start_rejecting(&[]).await;
    let records = [FIRST, SECOND, FIRST, "text", "text"].map(record);
    let request = message!(ProduceRequest {
        topic: "t",
        records: records.clone()
    });
    let status = harness.producer.produce(request).await.unwrap_err();
    assert_eq!(reason(&status), VIOLATION);
    let cause = "topic default/t rejects record 1, because the value names schema 2, which is no \
                 live version of subject t-value: ";
    assert!(status.message().starts_with(cause), "{status:?}");
    let details = status.get_details_error_info().unwrap().metadata;
    let details = ["subject", "record_index", "record_indexes"].map(|it| details[it].clone());
    assert_eq!(details, ["t-value", "1", "1,3-4"]);

    let request = message!(ProduceRecordsRequest {
        topic: "t",
        records: records.clone()
    });
    let status = harness.producer.produce_records(request).await.unwrap_err();
    assert_eq!(reason(&status), VIOLATION);
    let body = r#"{"topic": "t", "records": [{"value": {"item": "tea"}}]}"#;
    let (status, text) = post(&harness, &format!("{PRODUCE}?format=json"), &[], body).await;
    assert!(status == 400 && text.contains("has no schema id"), "{text}");

    let batches = vec![
        message!(ProduceStreamBatch {
            records: [record(FIRST)]
        }),
        message!(ProduceStreamBatch { records }),
    ];
    let acks = stream(&mut harness, batches).await;
    assert_eq!(acks, [(0, Ok(0)), (0, Err(VIOLATION.to_owned()))]);
    assert_eq!(harness.values("t", 0).await, [FIRST]);
}

#[tokio::test]
async fn a_transaction_continues_after_a_rejected_record() {
    let (mut harness, _kafka) = start_rejecting(&[]).await;
    let mut till = Till::start(&harness, "till").await;
    assert_eq!(reason(&till.send(0, SECOND).await.unwrap_err()), VIOLATION);
    till.write(FIRST, COMMIT).await;
    assert_eq!(harness.read_with(0, Committed).await, [FIRST]);
}

#[tokio::test]
async fn confluents_keys_are_described_only_if_set_and_survive_older_clients() {
    let (mut harness, mut kafka) = start(&[]).await;
    let key = "confluent.key.schema.validation";
    assert_eq!(
        create(&mut kafka, "t", &[(key, "TRUE"), (VALUE_KEY, "false")])
            .await
            .0,
        0
    );
    // Version 0.2 writes its extended settings back without these.
    let request = message!(UpdateTopicRequest {
        topic: message!(Topic { name: "t" }),
        update_mask: FieldMask {
            paths: vec!["config".to_owned()]
        },
        extended_config: v1::ExtendedTopicConfig::default()
    });
    harness.topics.update_topic(request).await.unwrap();
    let expected = [format!("{key}=true"), format!("{VALUE_KEY}=false")];
    assert_eq!(overrides(&mut kafka, "t").await, expected);
    let keyed = Record {
        key: Some("k".into()),
        ..Record::default()
    };
    let batch = encode(Compression::None, &[with_value("text"), keyed]);
    assert_eq!(rejected_indexes(&mut kafka, batch.clone()).await, [1]);

    assert_eq!(replace(&mut kafka, "t", &[]).await, 0);
    assert!(rejected_indexes(&mut kafka, batch).await.is_empty());
    let described = describe(&mut kafka, TOPIC, "t").await;
    assert!(
        described
            .configs
            .iter()
            .all(|it| !it.name.starts_with("confluent."))
    );
}

#[tokio::test]
async fn a_report_stores_and_counts_the_records_until_its_cause_ends() {
    let (mut harness, mut kafka) = start_rejecting(&[]).await;
    validate_values(&mut harness, "t", v1::ValidationAction::Report).await;
    let sent = batch(&[FIRST, SECOND, "text"]).bytes().clone();
    assert_eq!(produce(&mut kafka, "t", &[sent]).await, [(0, 0)]);
    assert_eq!(
        harness.metric("headwater_schema_violations_total").await,
        2.0
    );
    let findings = harness.broker.facade().all_findings();
    let finding = findings
        .iter()
        .find(|it| it.reason == FindingReason::SchemaViolations);
    assert_eq!(
        finding.unwrap().message,
        "topic default/t has accepted records that fail validation: the value names schema 2, \
         which is no live version of subject t-value"
    );
    register(&harness, "t-value", 2).await;
    assert!(!has_finding(&harness, FindingReason::SchemaViolations));

    harness.produce("t", 0, &["text"]).await;
    assert!(has_finding(&harness, FindingReason::SchemaViolations));
    update(
        &mut harness,
        v1::TopicConfig::default(),
        &["config.value_validation"],
    )
    .await;
    assert!(!has_finding(&harness, FindingReason::SchemaViolations));
    assert_eq!(
        harness.values("t", 0).await,
        [FIRST, SECOND, "text", "text"]
    );
}

#[tokio::test]
async fn dead_letters_are_not_checked_and_a_redrive_stops_at_the_invalid_one() {
    let mut harness = Harness::start().await;
    harness
        .create_jobs(&[FIRST, "text", FIRST], dead_letters_in("dead"))
        .await;
    register(&harness, "jobs-value", 1).await;
    for topic in ["jobs", "dead"] {
        validate_values(&mut harness, topic, v1::ValidationAction::Reject).await;
    }
    harness
        .process("jobs", 3, v1::DeliveryOutcome::Reject)
        .await;
    harness.await_backlog("jobs", 0).await;
    assert_eq!(harness.values("dead", 0).await, [FIRST, "text", FIRST]);

    let redrive = |skip_failed: bool| {
        message!(RedriveRequest {
            queue: "jobs",
            skip_failed
        })
    };
    let status = harness.queues().redrive(redrive(false)).await.unwrap_err();
    for part in ["dead letter at offset 1", "jobs-value"] {
        assert!(status.message().contains(part), "{status:?}");
    }
    let response = harness
        .queues()
        .redrive(redrive(true))
        .await
        .unwrap()
        .into_inner();
    assert_eq!((response.redriven, response.skipped), (1, 1));
    assert_eq!(harness.values("jobs", 0).await[3..], [FIRST, FIRST]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_unknown_id_is_rejected_only_with_a_quorum_and_a_report_needs_none() {
    let mut brokers = cluster::start([(); 3].map(|()| empty_dir()).into()).await;
    let mut last = brokers.pop().unwrap();
    for (topic, action) in [
        ("t", v1::ValidationAction::Reject),
        ("r", v1::ValidationAction::Report),
    ] {
        last.create(topic, 1).await;
        validate_values(&mut last, topic, action).await;
    }
    let facade = last.broker.facade();
    let [rejecting, reporting] = ["t", "r"].map(|topic| {
        facade
            .authorized_route(&Principal::local(), Action::Write, topic, 0)
            .unwrap()
    });
    let mut outcomes = Vec::new();

    // The last broker may not have applied the registration yet.
    register(&brokers[0], "t-value", 1).await;
    for value in [FIRST, SECOND] {
        outcomes.push(facade.validate(&rejecting, batch(&[value])).await);
    }
    for other in brokers {
        other.broker.stop().await.unwrap();
    }
    for value in [FIRST, SECOND, "text"] {
        outcomes.push(facade.validate(&rejecting, batch(&[value])).await);
    }
    outcomes.push(facade.validate(&reporting, batch(&[SECOND])).await);

    let reasons = Vec::from_iter(
        outcomes
            .into_iter()
            .map(|it| it.err().map(|it| it.reason())),
    );
    let violation = Some(Reason::SchemaViolation);
    assert_eq!(
        reasons,
        [
            None,
            violation,
            None,
            Some(Reason::QuorumLost),
            violation,
            None
        ]
    );
}
