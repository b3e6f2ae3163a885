use super::*;
use crate::ids::BrokerId;
use crate::metadata::testing::{cluster, create, name, peer, registration, update};
use crate::metadata::{Command, CreateTopic, RegisterBroker};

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
    let after = grown(&before, 7);
    let cursor = first_cursor(&before);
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
    let current = first_cursor(&image);
    assert_eq!(mismatch(&current, &image, "payments"), Some(other));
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

/// Brokers 1 to 4 are in the racks a, b, b and c. Each is the only replica of one partition.
fn in_racks() -> Image {
    let mut image = cluster(0);
    for (number, rack) in (1_u32..).zip(["a", "b", "b", "c"]) {
        let register = RegisterBroker {
            rack: rack.to_owned(),
            ..registration(number.into(), &[number.into()])
        };
        image.apply(&register.into()).unwrap();
        image
            .apply(&Command::UnfenceBroker(peer(&image, number)))
            .unwrap();
    }
    let topic = CreateTopic {
        assignments: (1..=4).map(|id| vec![BrokerId(id)]).collect(),
        ..create("orders", 1, 4)
    };
    image.apply(&Command::CreateTopic(topic)).unwrap();
    image
}

fn fenced(image: &Image, broker: u32) -> Image {
    let mut fenced = image.clone();
    fenced
        .apply(&Command::FenceBroker(peer(image, broker)))
        .unwrap();
    fenced
}

#[test]
fn keyless_records_rotate_within_the_rack_or_else_among_all_leaders() {
    let shares = |image: &Image, rack| {
        let (mut cursor, mut counts) = (first_cursor(image), [0; 4]);
        for _ in 0..12 {
            cursor.choose_keyless_partition(image, image.topic(&name("orders")).unwrap(), rack);
            let (parts, next) = plan(&cursor, image);
            for part in parts {
                for index in part.indexes {
                    match KEYS[index] {
                        Some(key) => assert_eq!(part.partition, partition_for_key(key, 4)),
                        None => counts[part.partition as usize] += 1,
                    }
                }
            }
            cursor = next;
        }
        counts
    };
    let image = in_racks();
    assert_eq!(shares(&image, Some("b")), [0, 12, 12, 0]);
    assert_eq!(shares(&fenced(&image, 2), Some("b")), [0, 0, 24, 0]);
    assert_eq!(shares(&fenced(&image, 1), Some("a")), [0, 8, 8, 8]);
    assert_eq!(shares(&image, Some("unknown")), [6; 4]);
    assert_eq!(shares(&image, None), [6; 4]);
    assert_eq!(shares(&fenced(&image, 1), None), [0, 8, 8, 8]);
}

#[test]
fn a_repeated_request_has_the_same_batches_after_its_rack_has_failed() {
    let before = in_racks();
    let mut cursor = first_cursor(&before);
    cursor.choose_keyless_partition(&before, before.topic(&name("orders")).unwrap(), Some("a"));
    let after = fenced(&grown(&before, 7), 1);
    assert_eq!(plan(&cursor, &after).0, plan(&cursor, &before).0);
}

#[test]
fn a_client_outside_its_rack_is_sent_to_a_live_broker_there() {
    let nearest = |image: &Image, current, rack| {
        [0, 1].map(|turn| nearest_broker(image, BrokerId(current), rack, turn).map(|id| id.0))
    };
    let image = in_racks();
    assert_eq!(nearest(&image, 1, "b"), [Some(2), Some(3)]);
    assert_eq!(nearest(&fenced(&image, 2), 1, "b"), [Some(3); 2]);
    assert_eq!(nearest(&image, 3, "b"), [None; 2]);
    assert_eq!(nearest(&image, 1, "unknown"), [None; 2]);
}
