//! Capability probes that a store must pass before the tier writes data to it.

use bytes::Bytes;
use headwater_tier::keys;
use headwater_tier::store::{Store, StoreError, StoreErrorKind};
use uuid::Uuid;

use super::PART_BYTES;

/// Checks that the store can write, read, list and delete an object, rejects a second write of the
/// same key, and reports a missing object as not found instead of denied. The test object is one of
/// `cluster`'s temporary clock objects, which garbage collection deletes if the broker stops first.
pub async fn probe(store: &dyn Store, cluster: Uuid) -> Result<(), StoreError> {
    let key = keys::clock(cluster, Uuid::new_v4());
    let first = Bytes::from(format!("first {key}"));
    match store.put_if_absent(&key, first.clone()).await {
        // An earlier attempt succeeded, but its response was lost.
        Err(error) if error.kind == StoreErrorKind::Exists => {}
        put => put?,
    }
    let checked = check(store, cluster, &key, &first).await;
    let deleted = store.delete(&key).await;
    checked.and(deleted)
}

async fn check(
    store: &dyn Store,
    cluster: Uuid,
    key: &str,
    first: &Bytes,
) -> Result<(), StoreError> {
    check_condition(store, key).await?;
    check_contents(store, key, 0, first).await?;
    store.list(key, None, 1).await?;
    check_missing(store, &keys::fence(cluster)).await
}

/// Checks that an existing object is not overwritten.
pub(super) async fn check_condition(store: &dyn Store, key: &str) -> Result<(), StoreError> {
    match store
        .put_if_absent(key, Bytes::from_static(b"second"))
        .await
    {
        Err(error) if error.kind == StoreErrorKind::Exists => Ok(()),
        Err(error) => Err(error),
        Ok(()) => {
            let detail = "the store overwrote an existing object (it ignores If-None-Match): a \
                          tier needs a store with conditional writes";
            Err(StoreError::new(
                StoreErrorKind::Unsupported,
                "put",
                key,
                detail,
            ))
        }
    }
}

pub(super) async fn check_contents(
    store: &dyn Store,
    key: &str,
    start: u64,
    expected: &Bytes,
) -> Result<(), StoreError> {
    if store
        .read(key, start..start + expected.len() as u64)
        .await?
        == *expected
    {
        return Ok(());
    }
    let detail = "the store returned different bytes than were written: is there a cache or proxy in front of it?";
    Err(StoreError::new(
        StoreErrorKind::Unsupported,
        "read",
        key,
        detail,
    ))
}

/// Checks that a missing object is reported as not found. A restore stops the old cluster by
/// writing a fence object, so every commit to the tier first looks for that object. The commit
/// relies on "not found" in the usual case, where there is no fence.
pub(super) async fn check_missing(store: &dyn Store, key: &str) -> Result<(), StoreError> {
    match store.read(key, 0..1).await {
        Err(error) if error.kind == StoreErrorKind::NotFound => Ok(()),
        Err(mut error) if error.kind == StoreErrorKind::Denied => {
            error.detail += "; the store denies access to a missing object, as S3 does without \
                             list permission: grant s3:ListBucket, for some servers without a \
                             condition";
            Err(error)
        }
        read => read.map(drop),
    }
}

/// Checks that the store supports multipart uploads, which every full segment needs.
pub async fn probe_multipart(store: &dyn Store, cluster: Uuid) -> Result<(), StoreError> {
    let key = keys::clock(cluster, Uuid::new_v4());
    let mut writer = store.create(&key).await?;
    if let Err(error) = writer.write(Bytes::from(vec![0; PART_BYTES + 1])).await {
        drop(writer.abort().await);
        return Err(error);
    }
    writer.close().await?;
    store.delete(&key).await
}
