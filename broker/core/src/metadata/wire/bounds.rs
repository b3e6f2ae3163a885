//! The persisted form of a partition's offset bounds, and of the command that changes them.

use std::sync::Arc;

use headwater_conversions::{message, pair, values};
use headwater_log::Epochs;
use headwater_record::{LeaderEpoch, Offset};

use super::{Proto, WireError, malformed};
use crate::metadata::{Gap, OffsetBounds, PendingLoss, Reservation, ReserveOffsets};
use crate::pb::metadata as pb;

message!(OffsetBounds => OffsetBounds {
    limit => limit,
    epochs => epochs,
    pending_loss => pending_loss,
    gaps => gaps,
    deleted_end => deleted_end,
}, check: check_gaps);

fn check_gaps(bounds: &OffsetBounds) -> Result<(), WireError> {
    let edges = bounds.gaps.iter().flat_map(|gap| [gap.start, gap.end]);
    if edges.chain([bounds.limit]).is_sorted() {
        Ok(())
    } else {
        Err(malformed("offset bounds", bounds))
    }
}

message!(PendingLoss => PendingLoss { margin => margin });

message!(Gap => Gap { leader_epoch => leader_epoch, start => start, end => end });

message!(ReserveOffsets => ReserveOffsets { broker => broker, reservations => reservations });

message!(Reservation => Reservation {
    partition => (topic, partition),
    leader_epoch => leader_epoch,
    epochs => epochs,
    end => end,
    count => count,
    deleted_end => deleted_end,
    lacks_committed => lacks_committed,
    time_ms => time_ms,
});

pair!((LeaderEpoch, Offset) => EpochStart { leader_epoch, start });

values! {
    Arc<OffsetBounds> => pb::OffsetBounds: |bounds| OffsetBounds::to_proto(bounds),
        |message| OffsetBounds::from_proto(message).map(Arc::new);
    Epochs => Vec<pb::EpochStart>: |epochs| epochs.entries().iter().map(Proto::to_proto).collect(),
        |messages| {
            let entries: Vec<(LeaderEpoch, Offset)> = Proto::from_proto(messages)?;
            Epochs::from_entries(&entries).ok_or_else(|| malformed("epochs", entries))
        };
}
