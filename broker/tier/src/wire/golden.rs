//! Messages with every field set keep the bytes in `broker/tests/fixtures/messages`.

use std::fmt::Write as _;

use bytes::Bytes;
use prost::Message;

use super::*;

#[expect(clippy::disallowed_methods, reason = "reads a fixture")]
fn check<M: Message + Default + PartialEq + std::fmt::Debug>(name: &str, message: M) {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fixtures/messages");
    let bytes = message.encode_to_vec();
    let mut line = String::new();
    for byte in &bytes {
        write!(line, "{byte:02x}").unwrap();
    }
    let golden = std::fs::read_to_string(format!("{directory}/tier.{name}.hex")).unwrap();
    assert!(golden.lines().any(|it| it == line), "{name}: {line}");
    assert_eq!(M::decode(bytes.as_slice()), Ok(message));
}

fn id(byte: u8) -> Vec<u8> {
    vec![byte; 16]
}

fn epochs() -> Vec<Epoch> {
    vec![
        Epoch { epoch: 1, start: 2 },
        Epoch {
            epoch: 3,
            start: 400,
        },
    ]
}

fn entries() -> Vec<Entry> {
    vec![Entry {
        base_offset: 101,
        leader_epoch: 102,
        upload: id(3),
        origin: id(4),
        start: 105,
        end: 106,
        segment_bytes: 107,
        footer_bytes: 108,
        crc: 109,
        max_timestamp_ms: -110,
        latest_append_ms: Some(111),
        has_exact_times: true,
        is_truncated: false,
    }]
}

#[test]
fn a_manifest_and_a_page_keep_their_bytes() {
    let page = PageRef {
        number: 201,
        upload: id(5),
        origin: id(6),
        start: 204,
        end: 205,
        entries: 206,
        segment_bytes: 207,
        frame_bytes: 208,
        crc: 209,
        max_timestamp_ms: -210,
        latest_append_ms: Some(211),
        has_exact_times: true,
    };
    let manifest = Manifest {
        cluster: id(1),
        topic: id(2),
        partition: 3,
        number: 4,
        parent: Some(0),
        leader_epoch: 6,
        start: 7,
        end: 8,
        epochs: epochs(),
        pages: vec![page],
        entries: entries(),
        compacted_end: 0,
        mapped_end: 0,
        progress: None,
    };
    check("Manifest", manifest);
    check("Page", Page { entries: entries() });
    let entries = vec![Entry {
        is_truncated: true,
        ..Entry::default()
    }];
    check("Page", Page { entries });
}

#[test]
fn a_compacted_manifest_keeps_its_bytes() {
    let pass = |compacted_end, time_ms| Pass {
        compacted_end,
        time_ms,
    };
    let progress = Progress {
        compacted_end: 1,
        erase_end: 2,
        passes: vec![pass(3, Some(4)), pass(5, None)],
        first_tombstone: Some(6),
        first_unreadable: Some(7),
        is_unfinished: true,
        last_pass_ms: Some(8),
    };
    let manifest = Manifest {
        compacted_end: 9,
        progress: Some(progress),
        ..Manifest::default()
    };
    check("Manifest", manifest);
    let manifest = Manifest {
        mapped_end: 14,
        ..Manifest::default()
    };
    check("Manifest", manifest);
}

#[test]
fn a_footer_keeps_its_bytes() {
    let footer = Footer {
        cluster: id(1),
        topic: id(2),
        partition: 3,
        base_offset: 4,
        end_offset: 5,
        leader_epoch: 6,
        epochs: epochs(),
        index_offsets: vec![8, 800],
        index_positions: vec![9, 900],
        index_max_before_ms: vec![i64::MIN, 1_000],
        max_timestamp_ms: 11,
        append_marks: vec![AppendMark {
            offset: 12,
            time_ms: -12,
        }],
        latest_append_ms: Some(13),
        producers: Some(Vec::new()),
        aborted_transactions: Vec::new(),
    };
    check("Footer", footer.clone());
    let aborted_transactions = vec![AbortedTransaction {
        producer_id: 7,
        first_offset: 14,
        marker_offset: 15,
    }];
    check(
        "Footer",
        Footer {
            aborted_transactions,
            ..footer
        },
    );
}

#[test]
fn the_objects_of_a_cluster_keep_their_bytes() {
    let snapshot = Snapshot {
        cluster: id(1),
        revision: 2,
        image: Bytes::from_static(b"image"),
    };
    check("Snapshot", snapshot);
    let topic = Topic {
        cluster: id(1),
        revision: 2,
        image: Bytes::from_static(b"image"),
    };
    check("Topic", topic);
    check("Fence", Fence { cluster: id(1) });
    check("Hold", Hold { cluster: id(1) });
    let owner = |broker, peers| Owner {
        broker_epoch: 300,
        broker,
        process: id(3),
        peers,
    };
    check("Owner", owner(1, vec![owner(2, Vec::new())]));
}

#[test]
fn a_lineage_keeps_its_bytes() {
    let lineage = Lineage {
        name: "a/b".to_owned(),
        parent: Some(id(2)),
        predecessors: vec![Predecessor {
            cluster: id(3),
            revision: Some(3),
        }],
        requested_cluster: Some(id(4)),
        excluded_clusters: vec![id(5)],
        until_ms: Some(6),
        adopt: true,
        drill: true,
    };
    check("Lineage", lineage);
}
