//! The abort index of a segment: the transactions that its markers abort
//! (`docs/internals/format/log.md`).
//!
//! The index covers a prefix of the segment. If that prefix reaches the segment's end, the writer
//! extends the index as it appends. Otherwise a reader extends it on demand. So a topic without
//! transactions never loads or stores an index.

use std::ops::Range;

use headwater_record::{BatchHeader, LeaderEpoch, Marker, Offset, TransactionOutcome};

use crate::AbortedTransaction;
use crate::files::FieldReader;
use crate::frame::{frame, unframe};

const MAGIC: [u8; 4] = *b"HWAB";

/// Identifies a batch. Two logs that have the same batch also agree on all earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fingerprint {
    pub(crate) position: u64,
    leader_epoch: LeaderEpoch,
    crc: u32,
}

impl Fingerprint {
    pub(crate) fn of(header: &BatchHeader, position: u64) -> Fingerprint {
        Fingerprint {
            position,
            leader_epoch: header.leader_epoch,
            crc: header.crc,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct AbortIndex {
    /// The end of the covered prefix.
    pub(crate) end: Offset,
    pub(crate) size_bytes: u64,
    pub(crate) last_batch: Fingerprint,
    /// Every transaction that starts below this offset has ended by the end of the prefix. 0 if the
    /// prefix has no marker.
    pub(crate) last_stable_offset: Offset,
    /// In the order of their markers.
    pub(crate) aborted: Vec<AbortedTransaction>,
    /// Offsets whose marker may be in damaged data.
    pub(crate) undecided: Vec<Range<Offset>>,
}

impl AbortIndex {
    pub(crate) fn new(base_offset: Offset) -> AbortIndex {
        AbortIndex {
            end: base_offset,
            ..AbortIndex::default()
        }
    }

    /// Adds the next batch. `marker` is its contents, if it is one.
    pub(crate) fn add(&mut self, header: &BatchHeader, position: u64, marker: Option<Marker>) {
        self.end = header.end_offset();
        self.size_bytes = position + header.size_bytes as u64;
        self.last_batch = Fingerprint::of(header, position);
        let Some(marker) = marker else {
            return;
        };
        self.last_stable_offset = marker.oldest_open.unwrap_or(self.end);
        if let (TransactionOutcome::Abort, Some(first_offset)) =
            (marker.outcome, marker.first_offset)
        {
            self.aborted.push(AbortedTransaction {
                producer_id: marker.producer_id,
                first_offset,
                marker_offset: header.base_offset,
            });
        }
    }

    /// Passes over damaged data, which ends at this offset and position.
    pub(crate) fn skip_damage(&mut self, end: Offset, position: u64) {
        self.undecided.push(self.last_stable_offset..end);
        (self.end, self.size_bytes) = (end, position);
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let last = &self.last_batch;
        let head = [
            self.end.get(),
            self.size_bytes,
            last.position,
            u64::from(last.crc) << 32 | u64::from(last.leader_epoch.0),
            self.last_stable_offset.get(),
        ];
        let entries = self.aborted.iter().flat_map(|it| {
            [
                it.producer_id.cast_unsigned(),
                it.first_offset.get(),
                it.marker_offset.get(),
            ]
        });
        let payload: Vec<u8> = head
            .into_iter()
            .chain(entries)
            .flat_map(u64::to_le_bytes)
            .collect();
        frame(MAGIC, &payload)
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<AbortIndex> {
        let mut fields = FieldReader(unframe(MAGIC, bytes).ok()?);
        let mut index = AbortIndex {
            end: fields.offset()?,
            size_bytes: fields.u64()?,
            last_batch: Fingerprint {
                position: fields.u64()?,
                leader_epoch: LeaderEpoch(fields.u32()?),
                crc: fields.u32()?,
            },
            last_stable_offset: fields.offset()?,
            ..AbortIndex::default()
        };
        while !fields.is_empty() {
            index.aborted.push(AbortedTransaction {
                producer_id: fields.i64()?,
                first_offset: fields.offset()?,
                marker_offset: fields.offset()?,
            });
        }
        Some(index)
    }
}
