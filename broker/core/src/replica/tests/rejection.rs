//! The machine-readable parts of a rejection, which clients receive in error details.

use super::support::at;
use super::*;

#[track_caller]
fn check(rejection: Rejection, field: Option<&str>, details: &str) {
    let pair = |(key, value)| format!("{key}={value}");
    let pairs: Vec<_> = rejection.details().into_iter().map(pair).collect();
    assert_eq!((rejection.field(), &*pairs.join(" ")), (field, details));
}

#[test]
fn an_invalid_request_is_rejected_with_the_field_and_its_limit() {
    let too_large = Rejection::TooLarge { got: 9, max: 5 };
    check(too_large, Some("batch"), "message_bytes_max=5");
    let ahead = Rejection::TimestampAhead {
        timestamp_ms: 9,
        ahead_ms_max: 5,
    };
    check(ahead, Some("timestamp_ms"), "timestamp_ahead_ms_max=5");
    let above = Rejection::AboveHighWatermark {
        requested: at(9),
        high_watermark: at(5),
    };
    check(above, Some("before_offset"), "high_watermark=5");
}

#[test]
fn a_conflict_with_the_partitions_state_is_rejected_with_that_state() {
    let (expected, actual) = (at(9), at(5));
    let mismatch = Rejection::OffsetMismatch { expected, actual };
    check(mismatch, None, "expected_offset=9 actual_offset=5");
    let fenced = Rejection::Fenced { current_epoch: 5 };
    check(fenced, None, "current_epoch=5");
    let (expected, got) = (5, 9);
    let gap = Rejection::OutOfOrder { expected, got };
    check(gap, None, "expected_sequence=5 sequence=9");
    let reused = Rejection::SequenceReused { base_sequence: 5 };
    check(reused, None, "sequence=5");
    let producers = Rejection::TooManyProducers { max: 5 };
    check(producers, None, "producers_max=5");
    let unacked = Rejection::TooManyUnacked { max: 5 };
    check(unacked, None, "unacked_batches_max=5");
    let replicas = Rejection::NotEnoughReplicas { in_sync: 1, min: 2 };
    check(replicas, None, "in_sync_replicas=1 min_in_sync_replicas=2");
}
