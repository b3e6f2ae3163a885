//! Translates stored batches into those that Kafka sends (ADR 51).

use bytes::{Bytes, BytesMut};
use headwater_record::{Batch, BatchHeader, Offset, headers};

pub(super) enum Translated {
    Batches(Bytes),
    /// The read returned only fillers (batches that cover offsets without records). This is the
    /// header of the last filler.
    OnlyFillers(BatchHeader),
}

/// Drops fillers, which only cover offsets without records, and removes Headwater's own fields from
/// transaction markers. A filler that reaches `read_end` becomes an empty batch instead, so that
/// the consumer's position reaches the end too. The bytes are copied only if there is a control
/// batch.
pub(super) fn translate(stored: Bytes, read_end: Offset) -> Translated {
    if !headers(&stored).any(|it| it.is_control()) {
        return Translated::Batches(stored);
    }
    let mut sent = BytesMut::with_capacity(stored.len());
    let mut last_filler = None;
    let mut rest = &stored[..];
    for header in headers(&stored) {
        let batch;
        (batch, rest) = rest.split_at(header.size_bytes.min(rest.len()));
        if header.is_filler() {
            last_filler = Some(header);
        } else if header.is_marker()
            && let Some(marker) = kafka_marker(stored.slice_ref(batch), &header)
        {
            sent.extend_from_slice(marker.bytes());
        } else {
            sent.extend_from_slice(batch);
        }
    }
    match last_filler {
        Some(filler) if sent.is_empty() => return Translated::OnlyFillers(filler),
        Some(filler) if filler.end_offset() >= read_end => {
            sent.extend_from_slice(&filler.to_empty_kafka_batch());
        }
        _ => {}
    }
    Translated::Batches(sent.freeze())
}

/// Rebuilds a marker in Kafka's format. Returns `None` if its bytes are damaged, because rebuilding
/// would give them a valid CRC.
fn kafka_marker(stored: Bytes, header: &BatchHeader) -> Option<Batch> {
    let marker = Batch::verify(stored, header.size_bytes).ok()?.marker()?;
    let batch = marker.to_kafka_batch(header.max_timestamp_ms);
    Some(batch.stamped(header.base_offset, header.leader_epoch))
}
