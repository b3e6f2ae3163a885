//! Object keys (`docs/internals/format/tier.md`). They contain UUIDs and numbers, never names.

use headwater_core::ids::{BrokerEpoch, BrokerId, Peer};
use headwater_core::node::transfer::ObjectId;
use headwater_log::PartitionKey;
use headwater_record::{LeaderEpoch, Offset};
use uuid::Uuid;

/// Prefix of all objects of a partition.
pub fn partition_prefix(cluster: Uuid, key: PartitionKey) -> String {
    format!("{cluster}/{}/{}/", key.topic, key.index)
}

pub fn manifest_prefix(cluster: Uuid, key: PartitionKey) -> String {
    format!("{}manifest/", partition_prefix(cluster, key))
}

/// Prefix of all objects of a topic.
pub fn topic_prefix(cluster: Uuid, topic: Uuid) -> String {
    format!("{cluster}/{topic}/")
}

/// Key of a segment object.
pub fn segment(
    cluster: Uuid,
    key: PartitionKey,
    base: Offset,
    epoch: LeaderEpoch,
    upload: Uuid,
) -> String {
    let prefix = partition_prefix(cluster, key);
    format!("{prefix}{:020}-{:010}-{upload}", base.get(), epoch.0)
}

/// Key of a manifest page.
pub fn page(cluster: Uuid, key: PartitionKey, number: u64, upload: Uuid) -> String {
    let prefix = partition_prefix(cluster, key);
    format!("{prefix}page/{number:020}-{upload}")
}

/// Key of a manifest.
pub fn manifest(cluster: Uuid, key: PartitionKey, number: u64) -> String {
    let prefix = partition_prefix(cluster, key);
    format!("{prefix}manifest/{number:020}")
}

/// Key of a topic object: its name and settings as of a revision.
pub fn topic(cluster: Uuid, topic: Uuid, revision: u64) -> String {
    format!("{cluster}/{topic}/topic-{revision:020}")
}

/// Key of a temporary object that is written while a topic is deleted. Listings can be stale, but
/// one that shows this object is newer than the deletion.
pub fn deletion_marker(cluster: Uuid, topic: Uuid) -> String {
    format!("{cluster}/{topic}/deleted")
}

/// Key of a metadata snapshot.
pub fn snapshot(cluster: Uuid, revision: u64) -> String {
    format!("{cluster}/metadata/{revision:020}")
}

/// Prefix of the numbered copies that stand in for a damaged snapshot or topic object.
pub(crate) fn copies_prefix(damaged_key: &str) -> String {
    format!("{damaged_key}-")
}

/// Prefix of a group coordinator's offset snapshots.
pub fn groups_prefix(cluster: Uuid, partition: u32) -> String {
    format!("{cluster}/groups/{partition:05}/")
}

/// Key of one offset snapshot of a group coordinator.
pub fn groups(cluster: Uuid, partition: u32, number: u64) -> String {
    format!("{}{number:020}", groups_prefix(cluster, partition))
}

/// Prefix of the numbered versions of a cluster's name and ancestry.
pub fn lineage_prefix(cluster: Uuid) -> String {
    format!("{cluster}/lineage/")
}

/// Key of a cluster's fence.
pub fn fence(cluster: Uuid) -> String {
    format!("{cluster}/fence")
}

/// Prefix of a cluster's owner objects, one for each process that took ownership.
pub fn owner_prefix(cluster: Uuid) -> String {
    format!("{cluster}/owner/")
}

/// Key of an owner object.
pub fn owner(cluster: Uuid, number: u64) -> String {
    format!("{cluster}/owner/{number:020}")
}

/// Prefix of the holds on a cluster's objects.
pub fn hold_prefix(cluster: Uuid) -> String {
    format!("{cluster}/hold-")
}

/// Key of `holder`'s hold on `cluster`'s objects.
pub fn hold(cluster: Uuid, holder: Uuid) -> String {
    format!("{cluster}/hold-{holder}")
}

/// Prefix of a topic's metadata objects, of which one is written per change.
pub fn topic_objects_prefix(cluster: Uuid, topic: Uuid) -> String {
    format!("{cluster}/{topic}/topic-")
}

/// Prefix of the temporary objects written to read the store's clock or to probe the store.
pub fn clock_prefix(cluster: Uuid) -> String {
    format!("{cluster}/clock/")
}

/// Key of a temporary object written to read the store's clock or to probe the store.
pub fn clock(cluster: Uuid, upload: Uuid) -> String {
    format!("{cluster}/clock/{upload}")
}

/// Prefix of the transfer objects (which carry replicated batches through the bucket) of one
/// broker, or of all brokers if `broker` is `None`.
pub fn transfer_prefix(cluster: Uuid, broker: Option<BrokerId>) -> String {
    let broker = broker.map(|it| format!("{:010}-", it.0));
    format!("{cluster}/transfer/{}", broker.unwrap_or_default())
}

/// Key of a transfer object.
pub fn transfer(cluster: Uuid, ObjectId { leader, sequence }: ObjectId) -> String {
    let prefix = transfer_prefix(cluster, Some(leader.broker));
    format!("{prefix}{:020}-{sequence:020}", leader.epoch.0)
}

/// Whether a key, or a URL's path that ends with one, is that of a transfer object.
pub fn is_transfer(path: &str) -> bool {
    path.rsplit('/').nth(1) == Some("transfer")
}

/// Returns `None` for any key that [`transfer`] does not return.
pub fn parse_transfer(cluster: Uuid, key: &str) -> Option<ObjectId> {
    let (broker, rest) = key
        .strip_prefix(&transfer_prefix(cluster, None))?
        .split_once('-')?;
    let (epoch, sequence) = rest.split_once('-')?;
    let leader = Peer {
        broker: BrokerId(digits(broker, 10)?.try_into().ok()?),
        epoch: BrokerEpoch(digits(epoch, 20)?),
    };
    Some(ObjectId {
        leader,
        sequence: digits(sequence, 20)?,
    })
}

/// An object under a partition's prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionObject {
    /// A segment, identified by its upload UUID.
    Segment(Uuid),
    /// A page, identified by its upload UUID.
    Page(Uuid),
    /// A manifest, by its number.
    Manifest(u64),
}

/// Parses a key under a partition's prefix. Returns `None` for a key that this crate does not
/// write; such objects are never deleted.
pub fn parse_in_partition(key: &str, prefix: &str) -> Option<PartitionObject> {
    let name = key.strip_prefix(prefix)?;
    if let Some(number) = name.strip_prefix("manifest/") {
        return Some(PartitionObject::Manifest(digits(number, 20)?));
    }
    if let Some(page) = name.strip_prefix("page/") {
        let (number, upload) = page.split_once('-')?;
        digits(number, 20)?;
        return Some(PartitionObject::Page(uuid(upload)?));
    }
    let (base, rest) = name.split_once('-')?;
    let (epoch, upload) = rest.split_once('-')?;
    digits(base, 20)?;
    digits(epoch, 10)?;
    Some(PartitionObject::Segment(uuid(upload)?))
}

/// Parses a number of exactly `count` digits.
pub fn digits(text: &str, count: usize) -> Option<u64> {
    let is_valid = text.len() == count && text.bytes().all(|byte| byte.is_ascii_digit());
    is_valid.then(|| text.parse().ok()).flatten()
}

/// Parses a UUID in canonical form.
pub fn uuid(text: &str) -> Option<Uuid> {
    let uuid = Uuid::try_parse(text).ok()?;
    (uuid.to_string() == text).then_some(uuid)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keys_that_we_write_are_parsed() {
        let (cluster, upload) = (Uuid::from_u128(1), Uuid::from_u128(7));
        let at = PartitionKey {
            topic: Uuid::from_u128(2),
            index: 3,
        };
        let prefix = partition_prefix(cluster, at);
        let parse = |key: String| parse_in_partition(&key, &prefix);
        let base = Offset::new(42);
        assert_eq!(
            parse(segment(cluster, at, base, LeaderEpoch(5), upload)),
            Some(PartitionObject::Segment(upload))
        );
        assert_eq!(
            parse(page(cluster, at, 9, upload)),
            Some(PartitionObject::Page(upload))
        );
        assert_eq!(
            parse(manifest(cluster, at, 12)),
            Some(PartitionObject::Manifest(12))
        );
        for foreign in [
            "",
            "manifest/",
            "manifest/1",
            "page/1-x",
            "note.txt",
            "1-2-3",
        ] {
            assert_eq!(parse(format!("{prefix}{foreign}")), None, "{foreign}");
        }
        assert_eq!(parse(fence(cluster)), None);
        assert_eq!(parse(hold(cluster, upload)), None);
    }

    #[test]
    fn keys_sort_numerically() {
        let at = PartitionKey {
            topic: Uuid::from_u128(2),
            index: 3,
        };
        let keys = [9, 10, 99_999, 100_000].map(|n| manifest(Uuid::nil(), at, n));
        assert!(keys.is_sorted());
    }
}
