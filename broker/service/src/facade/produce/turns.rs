//! Spreads records without a key over a topic's partitions in turn, for produce requests that carry
//! no cursor.

use headwater_core::ids::TopicId;
use parking_lot::Mutex;
use quick_cache::unsync::Cache;

use crate::runtime::limits::KEYLESS_TURNS_MAX;

/// Round-robin counters for keyless records, one for each topic and rack. With a single counter,
/// two callers that alternate would each get every second value, and so reach only half of an even
/// number of partitions.
#[derive(Default)]
pub(in crate::facade) struct KeylessTurns(Mutex<Rotations>);

struct Rotations {
    last_turns: Cache<(TopicId, Option<String>), u64>,
    /// The number of counters created so far. A new counter starts at this value and not at 0, so
    /// that counters which were evicted from the cache do not all restart at the same partition.
    started_count: u64,
}

impl Default for Rotations {
    fn default() -> Rotations {
        Rotations {
            last_turns: Cache::new(KEYLESS_TURNS_MAX),
            started_count: 0,
        }
    }
}

impl KeylessTurns {
    pub(super) fn next(&self, topic: TopicId, rack: Option<&str>) -> u64 {
        let key = (topic, rack.map(str::to_owned));
        let mut rotations = self.0.lock();
        if let Some(mut turn) = rotations.last_turns.get_mut(&key) {
            *turn += 1;
            return *turn;
        }
        let turn = rotations.started_count;
        rotations.started_count += 1;
        rotations.last_turns.insert(key, turn);
        turn
    }
}
