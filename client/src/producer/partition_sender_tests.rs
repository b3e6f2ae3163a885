//! Cases that need a controlled clock or a long-lived producer.

use headwater_record::{BatchBuilder, Compression, Record};

use super::*;
use crate::config::ClientConfig;

const START: BootTime = BootTime(Duration::from_secs(1000));

fn new_sender() -> PartitionSender {
    let backoff = Backoff::new(&ClientConfig::new("x"));
    let mut sender = PartitionSender::new("t".into(), 0, &ProducerConfig::new(), backoff);
    assert!(sender.adopt(Identity { id: 1, epoch: 0 }));
    sender
}

fn unsent_batch(records: u32, created: BootTime) -> UnsentBatch {
    let mut builder = BatchBuilder::new(Compression::None);
    for _ in 0..records {
        builder.push(&Record::default()).expect("it is small");
    }
    let ticket = Ticket {
        id: 0,
        records: 0..records,
    };
    UnsentBatch {
        ticket,
        content: BatchContent::Records(builder),
        created_at: created,
    }
}

/// Adds single-record batches and sends them as requests 0, 1, ...
fn sender_with_sent(count: i64) -> PartitionSender {
    send_batches(new_sender(), count)
}

fn send_batches(mut sender: PartitionSender, count: i64) -> PartitionSender {
    for request_seq in 0..count {
        sender
            .push(unsent_batch(1, START))
            .expect("it can be encoded");
        sender.next_to_send(START).expect("it is to be sent");
        sender.on_sent(request_seq);
    }
    sender
}

fn rejection(reason: &str, retriable: bool) -> v1::PartitionAck {
    let error = v1::Error {
        reason: reason.to_owned(),
        retriable,
        ..v1::Error::default()
    };
    v1::PartitionAck {
        error: Some(error),
        ..v1::PartitionAck::default()
    }
}

/// Sends every ready batch and returns their (base sequence, window) pairs.
fn send_all(sender: &mut PartitionSender, now: BootTime) -> Vec<(i32, u32)> {
    let mut sent = Vec::new();
    while let Some(batch) = sender.next_to_send(now) {
        let sequence = batch.header().producer.expect("idempotent").base_sequence;
        sender.on_sent(1000 + sent.len() as i64);
        sent.push((sequence, sender.window()));
    }
    sent
}

fn reasons(resolved: &[Resolved]) -> Vec<&str> {
    let mut reasons = Vec::new();
    for (_, outcome) in resolved {
        reasons.push(outcome.as_ref().map_or_else(Error::reason, |_| "stored"));
    }
    reasons
}

#[test]
fn sequence_wraps_to_zero() {
    let mut sender = new_sender();
    sender.next_sequence = i32::MAX - 1;
    sender.front_sequence = i32::MAX - 1;
    for records in [1, 3, 1] {
        sender
            .push(unsent_batch(records, START))
            .expect("it can be encoded");
    }
    let sequences: Vec<_> = send_all(&mut sender, START)
        .into_iter()
        .map(|(it, _)| it)
        .collect();
    assert_eq!(sequences, [i32::MAX - 1, i32::MAX, 2]);
}

#[test]
fn expired_batch_is_not_sent() {
    let mut sender = new_sender();
    sender
        .push(unsent_batch(1, START))
        .expect("it can be encoded");
    let late = START.after(sender.timeout);
    assert!(sender.next_to_send(late).is_none());
    let mut resolved = Vec::new();
    sender.expire(late, &mut resolved);
    assert_eq!(reasons(&resolved), ["DELIVERY_TIMEOUT"]);
}

#[test]
fn batches_after_an_expired_outstanding_batch_are_also_in_doubt() {
    let mut sender = sender_with_sent(2);
    let late = START.after(sender.timeout);
    sender
        .push(unsent_batch(1, late))
        .expect("it can be encoded");
    let mut resolved = Vec::new();
    sender.expire(late, &mut resolved);
    assert_eq!(reasons(&resolved), ["OUTCOME_UNKNOWN", "OUTCOME_UNKNOWN"]);
    assert!(sender.needs_identity(), "the sequence is in doubt too");
    assert!(
        !sender.adopt(Identity { id: 1, epoch: 0 }),
        "not the same again"
    );
    assert!(sender.adopt(Identity { id: 2, epoch: 0 }));
    assert_eq!(
        send_all(&mut sender, late),
        [(0, 1)],
        "the unsent batch is still sent"
    );
    resolved.clear();
    sender.on_response(0, v1::PartitionAck::default(), late, &mut resolved);
    assert!(resolved.is_empty(), "a late response changes nothing");
}

#[test]
fn disconnect_after_a_rejection_leaves_nothing_in_doubt() {
    let mut sender = sender_with_sent(3);
    let mut resolved = Vec::new();
    sender.on_response(0, rejection("TIMESTAMP_AHEAD", false), START, &mut resolved);
    sender.on_disconnect(START, &mut resolved);
    assert_eq!(reasons(&resolved), ["TIMESTAMP_AHEAD"]);
    assert_eq!(
        send_all(&mut sender, START),
        [(0, 1), (1, 1)],
        "they are renumbered"
    );
}

#[test]
fn a_retry_waits_and_keeps_its_sequence() {
    let mut sender = sender_with_sent(2);
    let mut resolved = Vec::new();
    sender.on_response(
        0,
        rejection("NOT_ENOUGH_REPLICAS", true),
        START,
        &mut resolved,
    );
    assert!(
        sender.next_to_send(START).is_none(),
        "the second is unanswered"
    );
    sender.on_response(1, rejection("ORDER_BROKEN", false), START, &mut resolved);
    let until = sender.backoff_deadline(START).expect("it pauses");
    assert!(sender.next_to_send(START).is_none());
    assert_eq!(send_all(&mut sender, until), [(0, 1), (1, 1)]);
    assert!(resolved.is_empty());
}

#[test]
fn unknown_outcome_is_retried_with_the_same_sequence() {
    let mut sender = sender_with_sent(3);
    let mut resolved = Vec::new();
    sender.on_response(0, rejection("OUTCOME_UNKNOWN", false), START, &mut resolved);
    sender.on_response(1, v1::PartitionAck::default(), START, &mut resolved);
    sender.on_response(2, rejection("NOT_LEADER", true), START, &mut resolved);
    let until = sender.backoff_deadline(START).expect("it pauses");
    assert_eq!(send_all(&mut sender, until), [(0, 1), (1, 1), (2, 1)]);
    assert!(
        resolved.is_empty(),
        "a stored batch after one in doubt is resent"
    );
    for request_seq in 1000..1003 {
        let stored = v1::PartitionAck::default();
        sender.on_response(request_seq, stored, until, &mut resolved);
    }
    assert_eq!(reasons(&resolved), ["stored"; 3]);
}

#[test]
fn unknown_outcome_is_not_retried_without_idempotence() {
    let backoff = Backoff::new(&ClientConfig::new("x"));
    let config = ProducerConfig::new().idempotent(false);
    let mut sender = send_batches(PartitionSender::new("t".into(), 0, &config, backoff), 1);
    let mut resolved = Vec::new();
    sender.on_response(0, rejection("OUTCOME_UNKNOWN", true), START, &mut resolved);
    assert_eq!(reasons(&resolved), ["OUTCOME_UNKNOWN"]);
    assert!(sender.is_empty());
}

#[test]
fn disconnect_after_an_unknown_outcome_leaves_all_in_doubt() {
    let mut sender = sender_with_sent(3);
    let mut resolved = Vec::new();
    sender.on_response(0, rejection("OUTCOME_UNKNOWN", false), START, &mut resolved);
    sender.on_disconnect(START, &mut resolved);
    assert!(resolved.is_empty());
    sender.expire(START.after(sender.timeout), &mut resolved);
    assert_eq!(reasons(&resolved), ["OUTCOME_UNKNOWN"; 3]);
}

#[test]
fn nothing_after_a_rejection_is_in_doubt_in_any_response_order() {
    let mut sender = sender_with_sent(2);
    let mut resolved = Vec::new();
    sender.on_response(1, rejection("OUTCOME_UNKNOWN", false), START, &mut resolved);
    sender.on_response(0, rejection("TIMESTAMP_AHEAD", false), START, &mut resolved);
    assert_eq!(reasons(&resolved), ["TIMESTAMP_AHEAD"]);
    let until = sender.backoff_deadline(START).expect("it pauses");
    assert_eq!(send_all(&mut sender, until), [(0, 1)], "it is renumbered");
}

#[test]
fn timeout_after_an_unknown_outcome_leaves_all_in_doubt() {
    let mut sender = sender_with_sent(2);
    let mut resolved = Vec::new();
    sender.on_response(0, rejection("OUTCOME_UNKNOWN", false), START, &mut resolved);
    sender.expire(START.after(sender.timeout), &mut resolved);
    assert_eq!(reasons(&resolved), ["OUTCOME_UNKNOWN"; 2]);
}

#[test]
fn batches_are_paced_only_behind_slow_ones() {
    for (sent_count, latency_ms, linger_ms) in
        [(2, 49, 0), (2, 160, 10), (2, 5_000, 20), (1, 160, 0)]
    {
        let mut sender = sender_with_sent(sent_count);
        let now = START.after(Duration::from_millis(latency_ms));
        sender.on_response(0, v1::PartitionAck::default(), now, &mut Vec::new());
        assert_eq!(sender.pacing_linger(), Duration::from_millis(linger_ms));
    }
}
