//! The cache of segment data. It first evicts the chunks that a reader has finished.
//!
//! Consumers read sequentially. A policy that favours recent or frequent hits keeps finished
//! chunks, and evicts prefetched chunks before they are read.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use uuid::Uuid;

/// The memory of an entry without its data.
const ENTRY_BYTES: u64 = 256;

/// An unfinished chunk outranks finished ones until the cache has turned over this many times. Its
/// reader has then probably left.
const PROTECTED_TURNOVERS: u64 = 4;

/// An object's upload id and the chunk's number.
type ChunkKey = (Uuid, u32);

/// Locked while the chunk loads, so that concurrent readers share one request.
type Slot = Arc<futures::lock::Mutex<Option<Bytes>>>;

pub(crate) struct ChunkCache {
    capacity_bytes: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    entries: HashMap<ChunkKey, Entry>,
    /// The lowest rank is evicted first.
    by_rank: BTreeSet<(u64, ChunkKey)>,
    /// The clock from which ranks are taken.
    inserted_bytes: u64,
    bytes: u64,
}

struct Entry {
    slot: Slot,
    rank: u64,
    bytes: u64,
}

impl ChunkCache {
    pub(crate) fn new(capacity_bytes: u64) -> ChunkCache {
        ChunkCache {
            capacity_bytes,
            state: Mutex::default(),
        }
    }

    /// Includes the chunks that are not loaded yet.
    pub(crate) fn bytes(&self) -> u64 {
        self.lock().bytes
    }

    /// Returns a chunk of at most `bytes`. If a load fails or is cancelled, the next reader runs its
    /// own.
    pub(crate) async fn get_or_load<E>(
        &self,
        key: ChunkKey,
        bytes: u64,
        load: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<Bytes, E> {
        let slot = self.slot(key, bytes + ENTRY_BYTES);
        let mut slot = slot.lock().await;
        match &*slot {
            Some(chunk) => Ok(chunk.clone()),
            None => Ok(slot.insert(load.await?).clone()),
        }
    }

    pub(crate) fn remove(&self, key: ChunkKey) {
        self.lock().remove(key);
    }

    /// Records that a reader has passed a chunk. Other readers find it until its space is needed.
    pub(crate) fn finish(&self, key: ChunkKey) {
        let mut state = self.lock();
        if let Some(entry) = state.remove(key) {
            let rank = state.inserted_bytes;
            state.insert(key, Entry { rank, ..entry });
        }
    }

    fn slot(&self, key: ChunkKey, bytes: u64) -> Slot {
        let mut state = self.lock();
        let slot = state.remove(key).map(|it| it.slot).unwrap_or_else(|| {
            state.inserted_bytes += bytes;
            Slot::default()
        });
        let entry = Entry {
            slot: slot.clone(),
            rank: state.inserted_bytes + PROTECTED_TURNOVERS * self.capacity_bytes,
            bytes,
        };
        state.insert(key, entry);
        while state.bytes > self.capacity_bytes
            && let Some((_, lowest)) = state.by_rank.pop_first()
        {
            state.remove(lowest);
        }
        slot
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn insert(&mut self, key: ChunkKey, entry: Entry) {
        self.by_rank.insert((entry.rank, key));
        self.bytes += entry.bytes;
        self.entries.insert(key, entry);
    }

    fn remove(&mut self, key: ChunkKey) -> Option<Entry> {
        let entry = self.entries.remove(&key)?;
        self.by_rank.remove(&(entry.rank, key));
        self.bytes -= entry.bytes;
        Some(entry)
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::FutureExt as _;

    use super::*;
    use crate::limits::CHUNK_BYTES;

    /// Returns whether the chunk had to be loaded.
    fn read(cache: &ChunkCache, key: ChunkKey) -> bool {
        let mut is_loaded = false;
        let load = async {
            is_loaded = true;
            Ok::<_, ()>(Bytes::new())
        };
        assert!(
            cache
                .get_or_load(key, CHUNK_BYTES, load)
                .now_or_never()
                .is_some()
        );
        assert!(cache.bytes() <= cache.capacity_bytes);
        is_loaded
    }

    #[test]
    fn readers_of_different_speeds_load_each_chunk_once_despite_read_ahead() {
        let (cache, mut loads, mut positions) = (ChunkCache::new(16 * CHUNK_BYTES), 0, [0; 4]);
        for reader in [0, 1, 1, 2, 2, 2, 3, 3, 3, 3].repeat(20) {
            let (object, first) = (Uuid::from_u128(reader as u128), positions[reader]);
            loads += (first..first + 3)
                .filter(|it| read(&cache, (object, *it)))
                .count();
            cache.finish((object, first));
            positions[reader] += 1;
        }
        assert_eq!(loads, 200 + 4 * 2);
    }

    #[test]
    fn abandoned_chunks_are_eventually_evicted() {
        let cache = ChunkCache::new(16 * CHUNK_BYTES);
        for number in 0..100 {
            read(&cache, (Uuid::nil(), number));
            if number >= 15 {
                cache.finish((Uuid::nil(), number));
            }
        }
        assert!(!(90..100).any(|number| read(&cache, (Uuid::nil(), number))));
    }

    #[test]
    fn a_failed_cancelled_or_removed_chunk_is_loaded_again() {
        let (cache, key) = (ChunkCache::new(CHUNK_BYTES), (Uuid::nil(), 0));
        let get = |loaded| cache.get_or_load(key, 1, ready(loaded)).now_or_never();
        assert_eq!(get(Err(())), Some(Err(())));
        assert_eq!(
            cache.get_or_load::<()>(key, 1, pending()).now_or_never(),
            None
        );
        assert_eq!(get(Ok("a".into())), Some(Ok("a".into())));
        assert_eq!(get(Ok("b".into())), Some(Ok("a".into())));
        cache.remove(key);
        assert_eq!(cache.bytes(), 0);
        assert_eq!(get(Ok("b".into())), Some(Ok("b".into())));
    }
}
