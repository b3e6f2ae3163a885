//! One cluster's tier: an object store and its caches.

use std::future::Future;
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use bytes::Bytes;
use futures::lock::Mutex;
use headwater_log::PartitionKey;
use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{OptionsBuilder, Weighter};
use uuid::Uuid;

use crate::chunk_cache::{Chunk, ChunkCache};
use crate::error::TierError;
use crate::keys;
use crate::limits::{FOOTER_BYTES_MAX, FRAME_BYTES_MAX, PAGE_ENTRIES};
use crate::manifest::{Entry, Manifest, PageRef, decode_page};
use crate::object::Footer;
use crate::read_ahead::ReadAhead;
use crate::store::{Store, StoreError};

/// Fraction of the cache reserved for entries that have been hit more than once. It is small because
/// consumers read sequentially, so most entries are used only once.
const HOT_SHARE: f64 = 0.25;

/// A deterministic hasher: eviction must be the same in every simulator run of a seed.
type Hasher = BuildHasherDefault<DefaultHasher>;

/// Sizes of the tier's caches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CacheLimits {
    /// Cache size for segment data.
    pub chunk_bytes: u64,
    /// Cache size for manifests, pages and footers.
    pub meta_bytes: u64,
}

/// One cluster's tier, shared by all its readers and writers.
pub struct Tier {
    store: Arc<dyn Store>,
    cluster: Uuid,
    page_entries: usize,
    pub(crate) chunks: ChunkCache,
    pub(crate) read_ahead: ReadAhead,
    meta: Cache<MetaKey, Meta, MetaWeight, Hasher>,
    decode_lock: Mutex<()>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum MetaKey {
    Manifest(PartitionKey, u64),
    Page(Uuid),
    Footer(Uuid),
}

#[derive(Clone)]
enum Meta {
    Manifest(Arc<Manifest>),
    Page(Arc<Vec<Entry>>),
    Footer(Arc<Footer>),
}

#[derive(Clone)]
struct MetaWeight;

impl Weighter<MetaKey, Meta> for MetaWeight {
    fn weight(&self, _: &MetaKey, meta: &Meta) -> u64 {
        let bytes = match meta {
            Meta::Manifest(manifest) => {
                size_of_val(&*manifest.entries)
                    + size_of_val(&*manifest.pages)
                    + size_of_val(manifest.epochs.entries())
            }
            Meta::Page(entries) => size_of_val(&***entries),
            Meta::Footer(footer) => {
                size_of_val(&*footer.index)
                    + size_of_val(&*footer.append_markers)
                    + size_of_val(footer.aborted.as_slice())
                    + footer.producers.as_ref().map_or(0, Vec::len)
            }
        };
        bytes as u64 + 256
    }
}

fn meta_cache(capacity_bytes: u64) -> Cache<MetaKey, Meta, MetaWeight, Hasher> {
    // Use a single cache shard, so that the capacity is not split between shards and a large item
    // always fits.
    let options = OptionsBuilder::new()
        .shards(1)
        // Prefetched footers must stay cached until they are read. The library's default leaves only
        // 3% of the capacity for such entries, which have not been hit yet.
        .hot_allocation(HOT_SHARE)
        .estimated_items_capacity((capacity_bytes / 1_024).max(1) as usize)
        .weight_capacity(capacity_bytes)
        .build()
        .expect("both capacities are given");
    Cache::with_options(
        options,
        MetaWeight,
        Hasher::default(),
        DefaultLifecycle::default(),
    )
}

impl Tier {
    /// Creates the tier of `cluster` in a store.
    pub fn new(store: Arc<dyn Store>, cluster: Uuid, limits: CacheLimits) -> Tier {
        Tier {
            store,
            cluster,
            page_entries: PAGE_ENTRIES,
            chunks: ChunkCache::new(limits.chunk_bytes),
            read_ahead: ReadAhead::default(),
            meta: meta_cache(limits.meta_bytes),
            decode_lock: Mutex::default(),
        }
    }

    /// Seals pages at fewer entries than [`PAGE_ENTRIES`], for tests.
    #[must_use]
    pub fn with_page_entries(self, page_entries: usize) -> Tier {
        Tier {
            page_entries: page_entries.clamp(1, PAGE_ENTRIES),
            ..self
        }
    }

    pub(crate) fn page_entries(&self) -> usize {
        self.page_entries
    }

    /// Returns the cluster under whose prefix objects are written.
    pub fn cluster(&self) -> Uuid {
        self.cluster
    }

    pub fn store(&self) -> &dyn Store {
        &*self.store
    }

    /// Serializes batch decoding for timestamp lookups, because a decoded batch may be large.
    pub fn decode_lock(&self) -> &Mutex<()> {
        &self.decode_lock
    }

    /// Returns the cached bytes of segment data, and of manifests, pages and footers.
    pub fn cached_bytes(&self) -> (u64, u64) {
        (self.chunks.bytes(), self.meta.weight())
    }

    /// Returns the validated manifest with this number.
    pub async fn manifest(
        &self,
        key: PartitionKey,
        number: u64,
    ) -> Result<Arc<Manifest>, TierError> {
        let load = async {
            let object = keys::manifest(self.cluster, key, number);
            let bytes = self.read_metadata_object(&object, FRAME_BYTES_MAX).await?;
            let manifest = Manifest::decode(&bytes)
                .and_then(|manifest| {
                    if manifest.key == key && manifest.number == number {
                        Ok(manifest)
                    } else {
                        Err("is a manifest that does not match its key".to_owned())
                    }
                })
                .map_err(damaged(&object))?;
            Ok(Meta::Manifest(Arc::new(manifest)))
        };
        match self.meta(MetaKey::Manifest(key, number), load).await? {
            Meta::Manifest(manifest) => Ok(manifest),
            _ => unreachable!("the cache key determines the variant"),
        }
    }

    /// Caches a manifest that was just written.
    pub(crate) fn cache_manifest(&self, manifest: Manifest) {
        let key = MetaKey::Manifest(manifest.key, manifest.number);
        self.meta.insert(key, Meta::Manifest(Arc::new(manifest)));
    }

    /// Evicts a manifest from the cache.
    pub(crate) fn evict_manifest(&self, key: PartitionKey, number: u64) {
        self.meta.remove(&MetaKey::Manifest(key, number));
    }

    /// Evicts a page from the cache.
    pub(crate) fn evict_page(&self, page: &PageRef) {
        self.meta.remove(&MetaKey::Page(page.upload_id));
    }

    /// Returns the validated entries of a page.
    pub async fn page(
        &self,
        key: PartitionKey,
        page: &PageRef,
    ) -> Result<Arc<Vec<Entry>>, TierError> {
        let load = async {
            let object = page.object_key(key);
            let bytes = self
                .read_metadata_object(&object, page.frame_bytes.min(FRAME_BYTES_MAX))
                .await?;
            let entries = decode_page(&bytes, page).map_err(damaged(&object))?;
            Ok(Meta::Page(Arc::new(entries)))
        };
        match self.meta(MetaKey::Page(page.upload_id), load).await? {
            Meta::Page(entries) => Ok(entries),
            _ => unreachable!("the cache key determines the variant"),
        }
    }

    /// Returns all live entries of a manifest, oldest first. Reads pages sequentially.
    pub async fn entries(&self, manifest: &Manifest) -> Result<Vec<Entry>, TierError> {
        let mut entries = Vec::new();
        for page in &manifest.pages {
            let page = self.page(manifest.key, page).await?;
            entries.extend(page.iter().filter(|entry| entry.end > manifest.start));
        }
        entries.extend(&manifest.entries);
        Ok(entries)
    }

    /// Returns the validated footer of a segment object.
    pub async fn footer(&self, key: PartitionKey, entry: &Entry) -> Result<Arc<Footer>, TierError> {
        let load = async {
            let object = entry.object_key(key);
            let end = entry.segment_bytes + u64::from(entry.footer_bytes).min(FOOTER_BYTES_MAX);
            let bytes = self.store.read(&object, entry.segment_bytes..end).await?;
            let footer = Footer::decode(&bytes).and_then(|footer| {
                if footer.key == key && footer.base_offset == entry.base_offset {
                    Ok(footer)
                } else {
                    Err("has the footer of another segment".to_owned())
                }
            });
            Ok(Meta::Footer(Arc::new(footer.map_err(damaged(&object))?)))
        };
        match self.meta(MetaKey::Footer(entry.upload_id), load).await? {
            Meta::Footer(footer) => Ok(footer),
            _ => unreachable!("the cache key determines the variant"),
        }
    }

    /// Returns `None` if the footer is damaged. The object's batches are readable without it.
    pub(crate) async fn intact_footer(
        &self,
        key: PartitionKey,
        entry: &Entry,
    ) -> Result<Option<Arc<Footer>>, TierError> {
        match self.footer(key, entry).await {
            Err(error) if error.is_stored_damage() => Ok(None),
            footer => footer.map(Some),
        }
    }

    /// Returns an object's footer if it is cached.
    pub(crate) fn cached_footer(&self, entry: &Entry) -> Option<Arc<Footer>> {
        match self.meta.get(&MetaKey::Footer(entry.upload_id))? {
            Meta::Footer(footer) => Some(footer),
            _ => None,
        }
    }

    /// Returns a chunk's bytes, with at most one request for all its readers.
    pub(crate) async fn load_chunk(
        &self,
        key: PartitionKey,
        entry: &Entry,
        chunk: &Chunk,
    ) -> Result<Bytes, StoreError> {
        let load = async {
            self.store
                .read(&entry.object_key(key), chunk.range.clone())
                .await
        };
        chunk.get_or_load(load).await
    }

    async fn meta(
        &self,
        key: MetaKey,
        load: impl Future<Output = Result<Meta, TierError>>,
    ) -> Result<Meta, TierError> {
        self.meta.get_or_insert_async(&key, load).await
    }

    async fn read_metadata_object(&self, object: &str, bytes_max: u64) -> Result<Bytes, TierError> {
        match self.store.read(object, 0..bytes_max).await {
            Err(error) if error.kind == crate::StoreErrorKind::NotFound => {
                Err(damaged(object)("is missing".to_owned()))
            }
            read => Ok(read?),
        }
    }
}

pub(crate) fn damaged(object: &str) -> impl FnOnce(String) -> TierError {
    let object = object.to_owned();
    move |detail| TierError::Damaged { object, detail }
}
