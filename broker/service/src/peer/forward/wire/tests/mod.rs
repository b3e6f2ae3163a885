//! Both encodings carry every variant and field.

mod queue;
mod samples;

use std::fmt::Debug;

use headwater_core::group::{self, CommittedOffset};
use headwater_core::replica::{Outcome, Rejection};
use headwater_proto::internal::v1;
use prost::Message;

use super::*;

type AppendResult = Result<Outcome, Rejection>;

/// Sends each sample through protobuf's bytes and through JSON. `golden` has the JSON of one sample per line.
fn check<P: Message + Default, T: Proto<P> + Legacy + Debug>(
    samples: fn() -> Vec<T>,
    golden: &str,
) {
    assert_eq!(samples().len(), golden.lines().count());
    for (sample, line) in samples().into_iter().zip(golden.lines()) {
        let expected = format!("{:?}", (&sample, Encoding::LegacyJson));
        let (message, json) = Encoding::LegacyJson.encode::<P, T>(sample);
        assert!(message.is_none());
        assert_eq!(json, line);
        let decoded = decode::<P, T>(None, line.as_bytes()).unwrap();
        assert_eq!(format!("{decoded:?}"), expected);
    }
    for sample in samples() {
        let expected = format!("{:?}", (&sample, Encoding::Protobuf));
        let (message, json) = Encoding::Protobuf.encode::<P, T>(sample);
        assert!(json.is_empty());
        let message = P::decode(&*message.unwrap().encode_to_vec()).unwrap();
        let decoded = decode::<P, T>(Some(message), &json).unwrap();
        assert_eq!(format!("{decoded:?}"), expected);
    }
}

// The golden files hold the exact text that brokers of cef6a7d send and accept. They are never regenerated.

#[test]
fn append_options_keep_their_wire_format() {
    let golden = include_str!("../legacy/golden/append_options.jsonl");
    check::<v1::AppendOptions, _>(samples::append_options, golden);
}

#[test]
fn append_results_keep_their_wire_format() {
    let golden = include_str!("../legacy/golden/append_results.jsonl");
    check::<v1::AppendResult, _>(samples::append_results, golden);
}

#[test]
fn group_requests_keep_their_wire_format() {
    let golden = include_str!("../legacy/golden/group_requests.jsonl");
    check::<v1::CoordinatorRequest, _>(samples::group_requests, golden);
}

#[test]
fn group_results_keep_their_wire_format() {
    let golden = include_str!("../legacy/golden/group_results.jsonl");
    check::<v1::CoordinatorResult, _>(samples::group_results, golden);
}

#[test]
fn values_that_cef6a7d_lacks_survive_both_encodings() {
    check::<v1::AppendOptions, _>(
        || {
            let positions = [
                PipelinePosition::Behind,
                PipelinePosition::First,
                PipelinePosition::Resent,
            ];
            let options = |pipeline| AppendOptions {
                pipeline,
                ..samples::append_options().remove(0)
            };
            positions.map(options).into()
        },
        r#"{"acks":"None","expected_offset":null,"order":null,"duplicate_if":"SameBytes","pipeline":"Behind"}
{"acks":"None","expected_offset":null,"order":null,"duplicate_if":"SameBytes","pipeline":"First"}
{"acks":"None","expected_offset":null,"order":null,"duplicate_if":"SameBytes","pipeline":"Resent"}"#,
    );
    check::<v1::AppendError, _>(
        || {
            vec![Rejection::TimestampBehind {
                timestamp_ms: 1,
                behind_ms_max: 2,
            }]
        },
        r#"{"TimestampBehind":{"timestamp_ms":1,"behind_ms_max":2}}"#,
    );
    check::<v1::AppendSuccess, _>(
        || {
            vec![Outcome::Appended {
                appended: samples::APPENDED,
                duplicate: false,
                has_append_time: true,
            }]
        },
        r#"{"Appended":{"appended":{"base_offset":1,"last_offset":2,"append_time_ms":3},"duplicate":false,"has_append_time":true}}"#,
    );
    check::<v1::GroupRequest, _>(
        || {
            let commit = |condition| group::Request::Commit {
                caller: None,
                offsets: Vec::new(),
                condition,
            };
            [
                group::CommitCondition::NotBehind,
                group::CommitCondition::First,
            ]
            .map(commit)
            .into()
        },
        r#"{"Commit":{"by":null,"offsets":[],"condition":"NotBehind"}}
{"Commit":{"by":null,"offsets":[],"condition":"First"}}"#,
    );
    check::<v1::GroupError, _>(
        || vec![group::Rejection::OffsetSuperseded],
        r#""OffsetSuperseded""#,
    );
    check::<v1::CommittedOffset, _>(
        || {
            vec![CommittedOffset {
                sentinel: std::num::NonZeroI64::new(-2),
                ..CommittedOffset::at(Offset::ZERO)
            }]
        },
        r#"{"offset":0,"leader_epoch":null,"metadata":"","sentinel":-2}"#,
    );
    check::<v1::CommittedOffset, _>(
        || {
            vec![CommittedOffset {
                checkpoint: std::num::NonZeroU64::new(7),
                ..CommittedOffset::at(Offset::ZERO)
            }]
        },
        r#"{"offset":0,"leader_epoch":null,"metadata":"","checkpoint":7}"#,
    );
}

#[test]
fn malformed_messages_are_errors_that_name_the_cause() {
    fn error<P, T: Proto<P> + Legacy + Debug>(message: Option<P>, json: &str) -> String {
        decode::<P, T>(message, json.as_bytes())
            .unwrap_err()
            .to_string()
    }
    // Field 15 is a case that a later version might add.
    let unknown_case = v1::AppendResult::decode(&[15 << 3, 1][..]).unwrap();
    let options = || samples::append_options().remove(0).to_proto();
    let caller = v1::ConsumerIdentity::default();
    for (error, cause) in [
        (
            error::<_, AppendResult>(Some(unknown_case), ""),
            "AppendResult is missing",
        ),
        (
            error::<v1::AppendResult, AppendResult>(None, ""),
            "invalid JSON",
        ),
        (
            error::<v1::AppendResult, AppendResult>(None, r#"{"Err":"New"}"#),
            "unknown variant `New`",
        ),
        (
            error::<_, AppendOptions>(
                Some(v1::AppendOptions {
                    acks: 0,
                    ..options()
                }),
                "",
            ),
            "invalid AppendAcks",
        ),
        (
            error::<_, AppendOptions>(
                Some(v1::AppendOptions {
                    duplicate_match: None,
                    ..options()
                }),
                "",
            ),
            "DuplicateMatch is missing",
        ),
        (
            error::<_, AppendOptions>(
                Some(v1::AppendOptions {
                    expected_offset: Some(u64::MAX),
                    ..options()
                }),
                "",
            ),
            "invalid offset",
        ),
        (
            error::<_, group::Caller>(Some(caller), ""),
            "invalid member id",
        ),
    ] {
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn protobuf_is_sent_only_at_levels_that_exclude_cef6a7d() {
    assert_eq!(Encoding::for_level(6), Encoding::LegacyJson);
    assert_eq!(Encoding::for_level(7), Encoding::Protobuf);
}
