//! Tests of the batches that compaction leaves: fillers, and filtered batches, which have fewer
//! records than offsets.

use super::*;
use crate::encode::write_header;
use crate::limits::FILLER_OFFSETS_MAX;

const BASE: Offset = Offset::new(100);
const EPOCH: LeaderEpoch = LeaderEpoch(3);
const PRODUCER: ProducerIdentity = ProducerIdentity {
    id: 7,
    epoch: 2,
    base_sequence: 40,
};

/// Keeps the records with these offset deltas.
fn retain(batch: &Batch, deltas: &[u64]) -> Retained {
    let decoded = batch.decode(DECODED_BYTES_MAX).expect("it decodes");
    let keep = |record: RecordKey<'_>| deltas.contains(&record.offset.since(BASE));
    decoded.retain(keep).expect("it compresses")
}

fn filter(batch: &Batch, deltas: &[u64]) -> Batch {
    match retain(batch, deltas) {
        Retained::Some(filtered) => filtered,
        other => panic!("{other:?}"),
    }
}

fn stored(codec: Compression) -> Batch {
    batch_of(codec, &edge_case_records()).stamped(BASE, EPOCH)
}

#[test]
fn a_filler_has_one_control_record_at_its_last_offset() {
    for (count, size_bytes) in [(1, 72), (2, 72), (FILLER_OFFSETS_MAX, 76)] {
        for producer in [None, Some(PRODUCER)] {
            let filler = Batch::filler(BASE..BASE.plus(count), EPOCH, producer);
            let verified = Batch::verify(filler.bytes().clone(), size_bytes);
            assert_eq!(verified.as_ref(), Ok(&filler));
            let header = filler.header();
            assert!(header.is_filler() && header.is_control());
            assert_eq!(
                (header.size_bytes, header.has_gaps()),
                (size_bytes, count > 1)
            );
            assert_eq!(
                (header.base_offset, header.end_offset()),
                (BASE, BASE.plus(count))
            );
            assert_eq!((header.leader_epoch, header.producer), (EPOCH, producer));
            let record = Record {
                key: Some(Bytes::from_static(&[0, 0, 0, 100])),
                value: Some(Bytes::new()),
                headers: Vec::new(),
                timestamp_ms: -1,
            };
            let offset = header.last_offset();
            assert_eq!(
                filler.records(100),
                Ok(vec![StoredRecord { offset, record }])
            );
            assert_eq!(filler.find_time(i64::MIN, BASE..Offset::MAX, 100), None);
        }
    }
}

#[test]
#[should_panic(expected = "a filler cannot cover")]
fn a_filler_covers_fewer_than_2_to_the_31_offsets() {
    Batch::filler(BASE..BASE.plus(1 << 31), EPOCH, None);
}

#[test]
fn only_a_filler_is_split_and_only_inside_its_range() {
    let end = BASE.plus(5);
    let filler = Batch::filler(BASE..end, EPOCH, Some(PRODUCER));
    for start in [BASE.plus(1), BASE.plus(4)] {
        let rest = Batch::filler(start..end, EPOCH, None);
        assert_eq!(filler.filler_from(start), Some(rest));
    }
    for start in [Offset::ZERO, BASE, end] {
        assert_eq!(filler.filler_from(start), None);
    }
    assert_eq!(stored(Compression::None).filler_from(BASE.plus(1)), None);
}

#[test]
fn keys_distinguish_null_from_empty() {
    for codec in CODECS {
        let decoded = stored(codec).decode(DECODED_BYTES_MAX).expect("it decodes");
        let keys: Vec<_> = decoded.keys().map(|it| (it.key, it.is_tombstone)).collect();
        let expected: [(Option<&[u8]>, bool); 5] = [
            (Some(b"N14228"), false),
            (None, false),
            (Some(b""), true),
            (None, true),
            (Some(b"k"), false),
        ];
        assert_eq!(keys, expected, "{codec}");
        let max = 1_000;
        assert_eq!(
            stored(codec).decode(max).err(),
            Some(RecordError::DecodedTooLarge { max })
        );
    }
}

#[test]
fn a_time_lookup_in_a_filtered_batch_finds_only_remaining_records() {
    for codec in CODECS {
        let filtered = filter(&stored(codec), &[1, 2]);
        let find = |ms| filtered.find_time(ms, BASE..Offset::MAX, DECODED_BYTES_MAX);
        assert_eq!(find(0), Some((BASE.plus(1), 1_357_016_220_001)));
        assert_eq!(find(1_357_016_220_002), None);
        let stamped = filter(&stored(codec).with_append_time(42), &[2]);
        let found = stamped.find_time(0, BASE..Offset::MAX, DECODED_BYTES_MAX);
        assert_eq!(found, Some((BASE.plus(2), 42)));
    }
}

#[test]
fn a_batch_with_gaps_is_valid_only_when_stored() {
    let filler = Batch::filler(BASE..BASE.plus(5), EPOCH, None);
    for batch in [filter(&stored(Compression::None), &[4]), filler] {
        let error = RecordError::Counts {
            record_count: 1,
            last_offset_delta: 4,
        };
        let bytes = batch.bytes();
        assert_eq!(
            Batch::verify_produced(bytes.clone(), usize::MAX),
            Err(error)
        );
        assert_eq!(
            Batch::verify(bytes.clone(), usize::MAX).as_ref(),
            Ok(&batch)
        );
    }
}

#[test]
fn offset_deltas_must_rise_and_stay_within_the_batch() {
    let check = |deltas: [u8; 2], is_valid: bool| {
        let mut header = BatchHeader {
            record_count: 2,
            ..*stored(Compression::None).header()
        };
        let mut bytes = vec![0; BatchHeader::SIZE_BYTES];
        // Zigzag encoding doubles the numbers, and 1 stands for null.
        bytes.extend(
            deltas
                .map(|delta| [12, 0, 0, 2 * delta, 1, 1, 0])
                .as_flattened(),
        );
        write_header(&mut header, &mut bytes).expect("it is small");
        let batch = Batch::verify(bytes.into(), usize::MAX).expect("it verifies");
        assert_eq!(batch.records(100).is_ok(), is_valid, "{deltas:?}");
        assert_eq!(batch.decode(100).is_ok(), is_valid, "{deltas:?}");
    };
    for deltas in [[0, 1], [0, 4], [3, 4]] {
        check(deltas, true);
    }
    for deltas in [[1, 1], [2, 1], [0, 5], [4, 4], [4, 5]] {
        check(deltas, false);
    }
}
