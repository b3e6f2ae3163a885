//! Caches chunks of the segments that are read from the tier.
//!
//! A chunk counts as *unread*, and is never evicted, until its reader has read past it or has gone
//! away. Evicting it earlier would mean fetching its bytes twice. So if unread chunks fill the
//! cache, new chunks are not cached.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use uuid::Uuid;

use crate::limits::UNREAD_CHUNK_MS_MAX;

/// The memory of an entry without its data.
const ENTRY_BYTES: u64 = 256;

/// An object's upload id and the position of the chunk's first byte.
type ChunkKey = (Uuid, u64);

/// A range of an object that is fetched in one request.
pub(crate) struct Chunk {
    pub(crate) range: Range<u64>,
    /// Locked while the chunk loads, so that concurrent readers share the request.
    bytes: futures::lock::Mutex<Option<Bytes>>,
}

impl Chunk {
    /// Returns the chunk's bytes, and loads them if necessary. If a load fails or is cancelled, the
    /// next reader runs its own.
    pub(crate) async fn get_or_load<E>(
        &self,
        load: impl Future<Output = Result<Bytes, E>>,
    ) -> Result<Bytes, E> {
        let mut slot = self.bytes.lock().await;
        match &*slot {
            Some(bytes) => Ok(bytes.clone()),
            None => Ok(slot.insert(load.await?).clone()),
        }
    }

    fn weight(&self) -> u64 {
        self.range.end - self.range.start + ENTRY_BYTES
    }
}

pub(crate) struct ChunkCache {
    capacity_bytes: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The cached chunks. Those of one object never overlap.
    entries: BTreeMap<ChunkKey, Entry>,
    unread: Queue,
    finished: Queue,
    use_count: u64,
    now_ms: u64,
}

#[derive(Default)]
struct Queue {
    by_last_use: BTreeMap<u64, ChunkKey>,
    bytes: u64,
}

struct Entry {
    chunk: Arc<Chunk>,
    is_finished: bool,
    last_use: u64,
    last_use_ms: u64,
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
        self.lock().bytes()
    }

    /// Returns how many bytes of unread chunks one reader may hold. This is the capacity minus the
    /// unread chunks of all readers, but at most half of the capacity. For example, three readers
    /// end up with a quarter of the cache each, and the last quarter stays free for a new reader.
    pub(crate) fn share_bytes(&self) -> u64 {
        (self.capacity_bytes - self.lock().unread.bytes).min(self.capacity_bytes / 2)
    }

    /// Returns the chunk that contains `position`.
    pub(crate) fn get(&self, object: Uuid, position: u64) -> Option<Arc<Chunk>> {
        self.lock().get(object, position)
    }

    /// Returns the chunk that contains the start of `range`, or adds one that ends within `range`.
    ///
    /// # Errors
    /// If the cache has no space, the error holds a chunk that is not cached. The caller can still
    /// load it.
    pub(crate) fn get_or_insert(
        &self,
        object: Uuid,
        range: Range<u64>,
    ) -> Result<Arc<Chunk>, Arc<Chunk>> {
        let mut state = self.lock();
        if let Some(chunk) = state.get(object, range.start) {
            return Ok(chunk);
        }
        let key = (object, range.start);
        let next = state.entries.range(key..(object, range.end)).next();
        let chunk = Arc::new(Chunk {
            range: range.start..next.map_or(range.end, |((_, start), _)| *start),
            bytes: futures::lock::Mutex::default(),
        });
        if state.unread.bytes + chunk.weight() > self.capacity_bytes {
            return Err(chunk);
        }
        state.insert(key, chunk.clone(), false);
        while state.bytes() > self.capacity_bytes
            && let Some((_, oldest)) = state.finished.by_last_use.pop_first()
        {
            state.remove(oldest);
        }
        Ok(chunk)
    }

    /// Records that a reader has passed `range`. The chunks that end within it can now be evicted,
    /// but other readers still find them until their space is needed.
    pub(crate) fn finish(&self, object: Uuid, range: Range<u64>) {
        let mut state = self.lock();
        for chunk in state.overlapping(object, &range) {
            if chunk.range.end <= range.end {
                state.insert((object, chunk.range.start), chunk, true);
            }
        }
    }

    pub(crate) fn remove(&self, object: Uuid, range: Range<u64>) {
        let mut state = self.lock();
        for chunk in state.overlapping(object, &range) {
            state.remove((object, chunk.range.start));
        }
    }

    /// Advances the cache's clock, and makes the chunks whose readers have gone away evictable.
    pub(crate) fn expire(&self, now_ms: u64) {
        let mut state = self.lock();
        state.now_ms = now_ms;
        while let Some((_, &key)) = state.unread.by_last_use.first_key_value()
            && let Some(entry) = state.entries.get(&key)
            && entry.last_use_ms + UNREAD_CHUNK_MS_MAX < now_ms
        {
            let chunk = entry.chunk.clone();
            state.insert(key, chunk, true);
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn bytes(&self) -> u64 {
        self.unread.bytes + self.finished.bytes
    }

    fn queue(&mut self, is_finished: bool) -> &mut Queue {
        if is_finished {
            &mut self.finished
        } else {
            &mut self.unread
        }
    }

    fn get(&mut self, object: Uuid, position: u64) -> Option<Arc<Chunk>> {
        let last = self
            .entries
            .range((object, 0)..=(object, position))
            .next_back();
        let (&key, entry) = last.filter(|(_, entry)| position < entry.chunk.range.end)?;
        let chunk = entry.chunk.clone();
        let is_finished = entry.is_finished;
        self.insert(key, chunk.clone(), is_finished);
        Some(chunk)
    }

    fn overlapping(&self, object: Uuid, range: &Range<u64>) -> Vec<Arc<Chunk>> {
        let before_end = self.entries.range((object, 0)..(object, range.end)).rev();
        let chunks = before_end.map(|(_, entry)| entry.chunk.clone());
        chunks.take_while(|it| range.start < it.range.end).collect()
    }

    /// Adds or replaces a chunk, as the most recently used one in its queue. `is_finished` selects
    /// the queue: `finished` or `unread`.
    fn insert(&mut self, key: ChunkKey, chunk: Arc<Chunk>, is_finished: bool) {
        self.remove(key);
        self.use_count += 1;
        let entry = Entry {
            chunk,
            is_finished,
            last_use: self.use_count,
            last_use_ms: self.now_ms,
        };
        let queue = self.queue(is_finished);
        queue.by_last_use.insert(entry.last_use, key);
        queue.bytes += entry.chunk.weight();
        self.entries.insert(key, entry);
    }

    fn remove(&mut self, key: ChunkKey) {
        if let Some(entry) = self.entries.remove(&key) {
            let queue = self.queue(entry.is_finished);
            queue.by_last_use.remove(&entry.last_use);
            queue.bytes -= entry.chunk.weight();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use futures::FutureExt as _;

    use super::*;

    const OBJECT: Uuid = Uuid::nil();

    fn admit(cache: &ChunkCache, range: Range<u64>) -> Option<Range<u64>> {
        let chunk = cache.get_or_insert(OBJECT, range).ok();
        assert!(cache.bytes() <= cache.capacity_bytes);
        chunk.map(|it| it.range.clone())
    }

    fn full_cache() -> ChunkCache {
        let cache = ChunkCache::new(2 * (10 + ENTRY_BYTES));
        admit(&cache, 0..10).unwrap();
        admit(&cache, 10..20).unwrap();
        cache
    }

    #[test]
    fn only_a_finished_chunk_is_evicted() {
        let cache = full_cache();
        cache.finish(OBJECT, 10..19);
        assert_eq!((admit(&cache, 20..30), cache.share_bytes()), (None, 0));
        cache.finish(OBJECT, 19..20);
        assert!(cache.get(OBJECT, 19).is_some());
        assert_eq!(admit(&cache, 20..30), Some(20..30));
        assert!(cache.get(OBJECT, 9).is_some() && cache.get(OBJECT, 10).is_none());
    }

    #[test]
    fn abandoned_chunks_are_eventually_evicted() {
        let cache = full_cache();
        cache.expire(UNREAD_CHUNK_MS_MAX);
        cache.get(OBJECT, 0).unwrap();
        assert_eq!(admit(&cache, 20..30), None);
        cache.expire(UNREAD_CHUNK_MS_MAX + 1);
        assert_eq!(admit(&cache, 20..30), Some(20..30));
        assert_eq!(admit(&cache, 30..40), None);
    }

    #[test]
    fn chunks_do_not_overlap() {
        let cache = ChunkCache::new(1 << 20);
        assert_eq!(admit(&cache, 10..20), Some(10..20));
        assert_eq!(admit(&cache, 15..25), Some(10..20));
        assert_eq!(admit(&cache, 5..25), Some(5..10));
    }

    #[test]
    fn a_failed_cancelled_or_removed_chunk_is_loaded_again() {
        let cache = ChunkCache::new(1 << 20);
        let chunk = || cache.get_or_insert(OBJECT, 0..1).ok().unwrap();
        let get = |loaded| chunk().get_or_load(ready(loaded)).now_or_never();
        assert_eq!(get(Err(())), Some(Err(())));
        assert_eq!(chunk().get_or_load::<()>(pending()).now_or_never(), None);
        assert_eq!(get(Ok("a".into())), Some(Ok("a".into())));
        assert_eq!(get(Ok("b".into())), Some(Ok("a".into())));
        cache.remove(OBJECT, 0..1);
        assert_eq!(cache.bytes(), 0);
        assert_eq!(get(Ok("b".into())), Some(Ok("b".into())));
    }
}
