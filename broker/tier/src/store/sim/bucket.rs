//! The contents of the simulated object store.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;

use crate::{ListedObject, ObjectMeta, StoreError, StoreErrorKind};

/// The store's wall clock at time 0. It differs from that of every broker.
const START_WALL_MS: u64 = 1_600_000_000_000;

#[derive(Clone, Debug)]
pub struct Object {
    pub bytes: Bytes,
    pub written_ms: u64,
}

#[derive(Default)]
pub struct Bucket {
    objects: BTreeMap<String, Object>,
    /// Deleted objects with their deletion times. A stale listing may still include them.
    deleted: BTreeMap<String, (Object, u64)>,
}

impl Bucket {
    pub fn get(&self, key: &str) -> Option<&Object> {
        self.objects.get(key)
    }

    pub fn objects<'a>(
        &'a self,
        prefix: &'a str,
    ) -> impl Iterator<Item = (&'a String, &'a Object)> {
        with_prefix(&self.objects, prefix)
    }

    /// Silently replaces or removes an object.
    pub fn damage(&mut self, key: &str, bytes: Option<Bytes>) {
        match (bytes, self.objects.get_mut(key)) {
            (Some(bytes), Some(object)) => object.bytes = bytes,
            _ => drop(self.objects.remove(key)),
        }
    }

    pub fn put(&mut self, key: &str, bytes: Bytes, now_ms: u64) {
        self.deleted.remove(key);
        let object = Object {
            bytes,
            written_ms: now_ms,
        };
        self.objects.insert(key.to_owned(), object);
    }

    pub fn put_if_absent(
        &mut self,
        key: &str,
        bytes: Bytes,
        now_ms: u64,
    ) -> Result<(), StoreError> {
        if self.objects.contains_key(key) {
            return Err(StoreError::new(StoreErrorKind::Exists, "put", key, "taken"));
        }
        self.put(key, bytes, now_ms);
        Ok(())
    }

    pub fn read(&self, key: &str, range: Range<u64>) -> Result<Bytes, StoreError> {
        let object = self.find("read", key)?;
        let len = object.bytes.len() as u64;
        let (from, to) = (range.start.min(len), range.end.min(len));
        Ok(object.bytes.slice(from as usize..to.max(from) as usize))
    }

    pub fn stat(&self, key: &str) -> Result<ObjectMeta, StoreError> {
        self.find("stat", key).map(meta)
    }

    /// Lists the objects that existed at `as_of_ms`.
    pub fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
        as_of_ms: u64,
    ) -> Vec<ListedObject> {
        let deleted_since = with_prefix(&self.deleted, prefix)
            .filter(|(_, (_, deleted_ms))| *deleted_ms > as_of_ms)
            .map(|(key, (object, _))| (key, object));
        let all: BTreeMap<_, _> = self.objects(prefix).chain(deleted_since).collect();
        all.into_iter()
            .filter(|(key, object)| object.written_ms <= as_of_ms && Some(key.as_str()) > after)
            .take(limit)
            .map(|(key, object)| ListedObject {
                key: key.clone(),
                meta: meta(object),
            })
            .collect()
    }

    /// Deletes an object, and returns whether it existed.
    pub fn delete(&mut self, key: &str, now_ms: u64) -> bool {
        let Some(object) = self.objects.remove(key) else {
            return false;
        };
        self.deleted.insert(key.to_owned(), (object, now_ms));
        true
    }

    fn find(&self, action: &'static str, key: &str) -> Result<&Object, StoreError> {
        let missing = || StoreError::new(StoreErrorKind::NotFound, action, key, "no such object");
        self.objects.get(key).ok_or_else(missing)
    }
}

fn with_prefix<'a, T>(
    map: &'a BTreeMap<String, T>,
    prefix: &'a str,
) -> impl Iterator<Item = (&'a String, &'a T)> {
    map.range(prefix.to_owned()..)
        .take_while(move |(key, _)| key.starts_with(prefix))
}

fn meta(object: &Object) -> ObjectMeta {
    ObjectMeta {
        size_bytes: object.bytes.len() as u64,
        modified_ms: i64::try_from(object.written_ms + START_WALL_MS).ok(),
    }
}
