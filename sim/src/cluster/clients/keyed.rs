//! The records of scenarios with compaction.

use bytes::Bytes;
use headwater_record::{Compression, Header, Record};

use crate::cluster::scenario::CompactionScenario;
use crate::rng::Rng;

/// The number of keys that are written at a time.
const ACTIVE_KEYS: u64 = 4;

/// Turns a producer's records into updates and deletions of keys.
pub(super) struct KeyedRecords {
    scenario: CompactionScenario,
    rng: Rng,
    pub(super) compression: Compression,
}

impl KeyedRecords {
    pub(super) fn new(scenario: CompactionScenario, mut rng: Rng) -> KeyedRecords {
        let compression = match rng.below(12) {
            0 => Compression::Gzip,
            1 => Compression::Snappy,
            2 => Compression::Lz4,
            3 => Compression::Zstd,
            _ => Compression::None,
        };
        KeyedRecords {
            scenario,
            rng,
            compression,
        }
    }

    /// The value may become null or empty, so a header of the batch's first record keeps a copy.
    pub(super) fn convert(&mut self, record: &mut Record, is_first: bool, now_ms: u64) {
        let (rng, scenario) = (&mut self.rng, &self.scenario);
        if is_first {
            let (name, value) = (String::new(), record.value.clone());
            record.headers.push(Header { name, value });
        }
        let number = now_ms / scenario.key_interval_ms + rng.below(ACTIVE_KEYS);
        record.key = match number % scenario.key_count {
            // Such a record is from the time before the topic was compacted.
            _ if rng.below(300) == 0 => None,
            0 => Some(Bytes::new()),
            number => Some(number.to_string().into()),
        };
        if rng.per_mille(scenario.tombstone_per_mille) {
            record.value = None;
        } else if rng.below(10) == 0 {
            record.value = Some(Bytes::new());
        }
    }
}
