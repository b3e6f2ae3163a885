use super::*;
use crate::metadata::Command;
use crate::metadata::testing::{cluster, create, name, update};

const KEYS: [Option<&[u8]>; 5] = [Some(b"alice"), None, Some(b"bob"), Some(b"eve"), None];

fn with_orders(partitions: u32) -> Image {
    let mut image = cluster(1);
    let command = Command::CreateTopic(create("orders", 1, partitions));
    image.apply(&command).unwrap();
    image
}

fn first_cursor(image: &Image) -> ProduceCursor {
    ProduceCursor::new(ProducerId(7), image.topic(&name("orders")).unwrap())
}

fn plan(cursor: &ProduceCursor, image: &Image) -> (Vec<Part>, ProduceCursor) {
    let cursor = ProduceCursor::from_bytes(&cursor.to_bytes()).unwrap();
    let topic = cursor.topic(image, &name("orders")).unwrap();
    cursor.plan(topic, None, KEYS.into_iter())
}

fn grown(image: &Image, partitions: u32) -> Image {
    let mut grown = image.clone();
    let command = update(image, "orders", |it| it.partition_count = Some(partitions));
    grown.apply(&command).unwrap();
    grown
}

#[test]
fn a_repeated_request_has_the_same_batches_after_partitions_were_added() {
    let before = with_orders(2);
    let (after, cursor) = (grown(&before, 7), first_cursor(&before));
    let (repeated, next) = plan(&cursor, &after);
    assert_eq!(repeated, plan(&cursor, &before).0);
    let (later, _) = plan(&next, &after);
    assert!(later.iter().any(|part| part.partition >= 2));
}

#[test]
fn sequences_count_records_and_wrap_like_kafkas() {
    let image = with_orders(1);
    let mut cursor = first_cursor(&image);
    cursor.sequences = vec![SEQUENCE_MASK - 6];
    let mut sequences = Vec::new();
    for _ in 0..3 {
        let (parts, next) = plan(&cursor, &image);
        sequences.extend(parts.iter().map(|it| it.producer.unwrap().base_sequence));
        cursor = next;
    }
    assert_eq!(sequences, [i32::MAX - 6, i32::MAX - 1, 3]);
}

#[test]
fn stale_metadata_is_not_mistaken_for_a_deleted_topic() {
    let image = with_orders(2);
    let cursor = first_cursor(&grown(&image, 3));
    let mismatch = |cursor: &ProduceCursor, image, topic| cursor.topic(image, &name(topic)).err();
    let empty = cluster(1);
    for stale in [&empty, &image] {
        let expected = Some(CursorMismatch::StaleImage);
        assert_eq!(mismatch(&cursor, stale, "orders"), expected);
    }
    let other = CursorMismatch::Invalid(InvalidCursor::OtherTopic);
    assert_eq!(mismatch(&cursor, &image, "payments"), Some(other));
    let deleted = ProduceCursor {
        topic_id: vec![9; 16],
        ..first_cursor(&image)
    };
    let expected = Some(CursorMismatch::TopicGone);
    assert_eq!(mismatch(&deleted, &image, "orders"), expected);
}

#[test]
fn a_forged_cursor_without_partitions_is_rejected() {
    let forged = ProduceCursor::default().to_bytes();
    assert_eq!(
        ProduceCursor::from_bytes(&forged),
        Err(InvalidCursor::Malformed)
    );
}
