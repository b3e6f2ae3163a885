//! Golden tests for the encoding of reservations and offset bounds.

use headwater_log::Epochs;

use super::*;
use crate::metadata::wire::Outcome;
use crate::metadata::{
    Applied, GAPS_LEVEL, Gap, OffsetBounds, PendingLoss, Reservation, ReserveOffsets,
};

fn epochs() -> Epochs {
    let entries = [(30, 40), (31, 50)];
    let entries = entries.map(|(epoch, start)| (LeaderEpoch(epoch), Offset::new(start)));
    Epochs::from_entries(&entries).unwrap()
}

fn image_with_gap(start: u64, end: u64) -> Image {
    let bounds = OffsetBounds {
        limit: Offset::new(70),
        epochs: epochs(),
        pending_loss: Some(PendingLoss { margin: 1_000 }),
        gaps: vec![Gap {
            leader_epoch: LeaderEpoch(31),
            start: Offset::new(start),
            end: Offset::new(end),
        }],
        deleted_end: Offset::new(45),
    };
    let mut orders = Topic::clone(&topic(1, name("orders")));
    orders.partitions.get_mut(0).unwrap().bounds = Some(Arc::new(bounds));
    Image {
        feature_level: GAPS_LEVEL,
        topics: [(name("orders"), Arc::new(orders))].into_iter().collect(),
        ..image()
    }
}

#[test]
fn a_reservation_and_its_result_keep_their_bytes() {
    let command = Command::ReserveOffsets(ReserveOffsets {
        broker: BROKER,
        reservations: vec![Reservation {
            partition: partition_key(),
            leader_epoch: LeaderEpoch(31),
            epochs: epochs(),
            end: Offset::new(51),
            count: 52,
            deleted_end: Offset::new(45),
            lacks_committed: true,
            time_ms: TIME_MS,
        }],
    });
    check(
        "metadata.Command-bounds",
        &[command],
        encode_command,
        |bytes| decode_command(bytes).unwrap(),
    );
    let image = Image::empty_at(GAPS_LEVEL);
    check(
        "metadata.Outcome-bounds",
        &[Ok(Applied::OffsetsReserved)],
        |result| Outcome::encode(&image, &image, result),
        |bytes| Outcome::decode(bytes).unwrap().result,
    );
}

#[test]
fn offset_bounds_keep_their_bytes() {
    check(
        "metadata.Image-bounds",
        &[image_with_gap(50, 60)],
        encode_image,
        |bytes| decode_image(bytes).unwrap(),
    );
}

#[test]
fn a_gap_that_is_reversed_or_beyond_the_limit_is_malformed() {
    for (start, end) in [(60, 50), (50, 71)] {
        assert!(decode_image(&encode_image(&image_with_gap(start, end))).is_err());
    }
}
