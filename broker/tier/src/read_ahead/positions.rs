//! Remembers where recent reads have ended. Requests do not identify their reader, so a reader is
//! recognised by starting where its last read ended.

use std::collections::{BTreeMap, VecDeque};

use headwater_log::PartitionKey;
use headwater_record::Offset;

/// Maximum number of positions that are remembered, which takes about 1 MiB. A reader whose
/// position is forgotten starts again with a small read-ahead window.
const POSITIONS_MAX: usize = 8_192;

#[derive(Default)]
pub(super) struct Position {
    pub(super) sequential_bytes: u64,
    /// See [`Tier::read_ahead_turn`](crate::Tier::read_ahead_turn).
    pub(super) turn: Option<u64>,
}

#[derive(Default)]
pub(super) struct Positions {
    positions: BTreeMap<(PartitionKey, Offset), Position>,
    oldest_first: VecDeque<(PartitionKey, Offset)>,
    last_turn: u64,
}

impl Positions {
    pub(super) fn get(&self, key: PartitionKey, offset: Offset) -> Option<&Position> {
        self.positions.get(&(key, offset))
    }

    pub(super) fn get_or_insert(&mut self, key: PartitionKey, offset: Offset) -> &mut Position {
        if self.oldest_first.len() >= POSITIONS_MAX
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            self.positions.remove(&oldest);
        }
        self.positions.entry((key, offset)).or_insert_with(|| {
            self.oldest_first.push_back((key, offset));
            Position::default()
        })
    }

    /// Notes that a position is being read ahead, by giving it a turn (the next number in the order
    /// of loading) unless it has one. Returns the number of bytes that its reader has read in
    /// sequence up to there.
    pub(super) fn enter_window(&mut self, key: PartitionKey, offset: Offset) -> u64 {
        self.last_turn += 1;
        let turn = self.last_turn;
        let position = self.get_or_insert(key, offset);
        position.turn.get_or_insert(turn);
        position.sequential_bytes
    }
}
