use super::frame::{
    BlockHeader, FrameBuilder, FrameHeader, HEADER_BYTES, Item, Run, parse_header, parse_items,
};
use crate::PartitionKey;
use headwater_record::Offset;
use uuid::Uuid;

const KEY: PartitionKey = PartitionKey {
    topic: Uuid::from_u128(7),
    index: 2,
};

fn frame() -> Vec<u8> {
    let mut builder = FrameBuilder::default();
    builder.push_run(KEY, Offset::new(40), 900, Offset::new(44), b"some batches");
    builder.push_forget(KEY);
    builder.finish(5, 9, 3)
}

#[test]
fn frame_round_trips() {
    let frame = frame();
    assert_eq!(frame.len() % 64, 0);
    let found = parse_header(&frame, 5).unwrap();
    let len = HEADER_BYTES + 2 * 56 + 12;
    let expected = FrameHeader {
        version: 1,
        number: 9,
        live_from: 3,
        len,
    };
    assert_eq!(found, expected);
    let items = parse_items(&frame[..len]).unwrap();
    let [
        Item::Run(Run {
            bytes,
            position: 900,
            ..
        }),
        Item::Forget { key: KEY },
    ] = items.as_slice()
    else {
        panic!("{items:?}");
    };
    assert_eq!(&frame[bytes.clone()], b"some batches");
}

#[test]
fn truncated_corrupted_or_foreign_frame_is_rejected() {
    let frame = frame();
    let len = parse_header(&frame, 5).unwrap().len;
    assert_eq!(parse_header(&frame, 6), None, "another salt");
    for position in 0..len {
        assert_eq!(
            parse_header(&frame[..position], 5),
            None,
            "cut at {position}"
        );
        let mut changed = frame.clone();
        changed[position] ^= 1;
        assert_eq!(parse_header(&changed, 5), None, "changed at {position}");
    }
}

#[test]
fn any_change_to_a_block_header_is_detected() {
    let bytes = BlockHeader { salt: 77 }.encode();
    assert_eq!(bytes.len(), HEADER_BYTES);
    assert_eq!(
        BlockHeader::decode(&bytes).unwrap(),
        Some(BlockHeader { salt: 77 })
    );
    for byte in 0..24 {
        let mut changed = bytes.clone();
        changed[byte] ^= 1;
        assert_ne!(
            BlockHeader::decode(&changed).ok(),
            Some(Some(BlockHeader { salt: 77 }))
        );
    }
}
