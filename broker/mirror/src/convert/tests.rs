use headwater_record::{BatchBuilder, BatchHeader, Compression, ProducerIdentity, Record};
use proptest::prelude::*;

use super::*;
use crate::source::AbortedTransaction;

const TRANSACTIONAL: u8 = 1 << 4;
const MARKER: u8 = TRANSACTIONAL | 1 << 5;
const DELETE_HORIZON: u8 = 1 << 6;

/// Each record's value and timestamp are its offset.
fn batch(offsets: Range<u64>, producer: i64, attributes: u8) -> Vec<u8> {
    let codec =
        [Compression::None, Compression::Lz4, Compression::Zstd][offsets.start as usize % 3];
    let mut builder = BatchBuilder::new(codec).producer(ProducerIdentity {
        id: producer,
        epoch: 0,
        base_sequence: 0,
    });
    for offset in offsets.clone() {
        let record = Record {
            value: Some(offset.to_string().into()),
            timestamp_ms: offset as i64,
            ..Record::default()
        };
        builder.push(&record).unwrap();
    }
    let batch = builder
        .build()
        .unwrap()
        .stamped(Offset::new(offsets.start), LeaderEpoch(3));
    let mut bytes = batch.bytes().to_vec();
    bytes[22] |= attributes;
    with_crc(bytes)
}

fn with_crc(mut bytes: Vec<u8>) -> Vec<u8> {
    let crc = crc32c::crc32c(&bytes[21..]);
    bytes[17..21].copy_from_slice(&crc.to_be_bytes());
    bytes
}

fn response(batches: &[Vec<u8>], aborted: &[(i64, u64)]) -> Fetched {
    let abort = |&(producer_id, first)| AbortedTransaction {
        producer_id,
        first_offset: Offset::new(first),
    };
    Fetched {
        log_start: Offset::ZERO,
        last_stable_offset: Offset::MAX,
        high_watermark: Offset::MAX,
        aborted: aborted.iter().map(abort).collect(),
        batches: batches.concat().into(),
    }
}

/// Converts a response, and checks that a log would accept the result.
fn convert(fetched: &Fetched, from: u64) -> Converted {
    let mut end = Offset::new(from);
    let converted = Converted::response(stable_batches(fetched, end), end);
    for batch in &converted.batches {
        let header = *Batch::verify(batch.bytes().clone(), usize::MAX)
            .unwrap()
            .header();
        assert_eq!(
            (
                header.base_offset,
                header.producer,
                header.is_transactional()
            ),
            (end, None, false)
        );
        batch.records(DECODED_BYTES_MAX).unwrap();
        end = header.end_offset();
    }
    assert_eq!(end, converted.end);
    converted
}

/// Lists the batches, with fillers in parentheses, and then the error.
fn layout(fetched: &Fetched, from: u64) -> String {
    let converted = convert(fetched, from);
    let describe = |batch: &Batch| {
        let offsets = format!(
            "{}..{}",
            batch.header().base_offset,
            batch.header().end_offset()
        );
        if batch.header().is_filler() {
            return format!("({offsets})");
        }
        for stored in batch.records(DECODED_BYTES_MAX).unwrap() {
            assert_eq!(stored.record.value.unwrap(), stored.offset.to_string());
            assert_eq!(stored.record.timestamp_ms, stored.offset.to_i64());
        }
        offsets
    };
    let parts = converted.batches.iter().map(describe);
    parts
        .chain(converted.error.map(|it| it.to_string()))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn an_abort_covers_only_its_producer_and_ends_at_its_marker() {
    let batches = [
        batch(0..2, 1, TRANSACTIONAL),
        batch(2..4, 2, TRANSACTIONAL),
        batch(4..5, 1, MARKER),
        batch(5..6, 2, MARKER),
        batch(6..8, 1, TRANSACTIONAL),
        batch(8..9, 1, MARKER),
        batch(9..11, 1, TRANSACTIONAL),
    ];
    assert_eq!(
        layout(&response(&batches, &[(1, 9), (1, 0)]), 0),
        "(0..2) 2..4 (4..6) 6..8 (8..11)"
    );
}

#[test]
fn compacted_batches_keep_their_record_bytes() {
    let cleaned = batch(7..9, 1, DELETE_HORIZON);
    let empty = BatchHeader::decode(&batch(9..20, 1, 0))
        .unwrap()
        .to_empty_kafka_batch();
    let fetched = response(&[cleaned.clone(), empty.to_vec()], &[]);
    assert_eq!(layout(&fetched, 0), "(0..7) 7..9 (9..20)");
    assert_eq!(convert(&fetched, 0).batches[1].bytes()[61..], cleaned[61..]);
}

#[test]
fn a_batch_that_spans_the_local_end_is_encoded_again() {
    assert_eq!(
        layout(&response(&[batch(0..1, 1, 0), batch(1..6, 1, 0)], &[]), 4),
        "4..6"
    );
}

#[test]
fn nothing_is_filled_beyond_the_last_whole_and_stable_batch() {
    assert_eq!(layout(&response(&[], &[]), 0), "");
    let last = batch(9..12, 1, 0);
    for length in 0..last.len() {
        assert_eq!(
            layout(
                &response(&[batch(0..2, 1, 0), last[..length].to_vec()], &[]),
                0
            ),
            "0..2"
        );
    }
    let mut fetched = response(&[batch(0..2, 1, 0), batch(2..4, 1, TRANSACTIONAL)], &[]);
    fetched.last_stable_offset = Offset::new(2);
    fetched.high_watermark = Offset::new(2);
    assert_eq!(layout(&fetched, 0), "0..2");
}

#[test]
fn a_wide_gap_is_split_up_to_a_limit() {
    let after = |gap| layout(&response(&[batch(gap..gap + 1, 1, 0)], &[]), 0);
    assert_eq!(
        after(4_000_000_000),
        "(0..2147483647) (2147483647..4000000000) 4000000000..4000000001"
    );
    assert!(after(GAP_OFFSETS_MAX + 1).starts_with("the source's offsets jump from 0"));
}

#[test]
fn the_copy_stops_before_a_malformed_batch() {
    let edited = |position: usize, value| {
        let mut bytes = batch(3..5, 1, 0);
        bytes[position] = value;
        bytes
    };
    let old_format = edited(16, 1);
    let oversized = edited(8, 2);
    let overlapping = edited(7, 1);
    for bad in [
        old_format,
        oversized,
        overlapping,
        edited(61, 0),
        with_crc(edited(61, 0)),
    ] {
        let converted = convert(
            &response(&[batch(0..3, 1, 0), bad, batch(5..6, 1, 0)], &[]),
            0,
        );
        assert_eq!(converted.end, Offset::new(3));
        assert!(converted.error.unwrap().to_string().contains("at offset 3"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4_000))]

    #[test]
    fn damaged_batches_with_valid_checksums_never_give_an_invalid_log(
        edits in prop::collection::vec((0..3_usize, any::<prop::sample::Index>(), prop_oneof![any::<u8>(), Just(0xff), Just(0x7f)]), 1..6),
        from in 0..12_u64,
    ) {
        let mut batches = [batch(0..4, 1, 0), batch(4..8, 1, TRANSACTIONAL), batch(8..12, 2, DELETE_HORIZON)];
        for (batch, position, value) in edits {
            *position.get_mut(&mut batches[batch]) = value;
        }
        convert(&response(&batches.map(with_crc), &[(2, 0)]), from);
    }
}
