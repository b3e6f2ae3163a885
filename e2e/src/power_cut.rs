//! Imitates a power cut. A killed process loses no writes, so these functions change its files.

use std::fs;
use std::path::Path;

use headwater_record::headers;

use crate::{Broker, segment_files};

/// A broker setting that leaves the records of `replicated` topics unsynced until the broker stops.
pub const NO_BACKGROUND_SYNC: &str = "storage.background_sync_interval=1h";

/// Kills all brokers, and restarts them as after a reboot. Each replica of the `partitions`, given
/// by topic id and index, loses its records from `end` on. The caller must make sure that these
/// records were not synced.
pub fn cut_power(brokers: &mut [Broker], partitions: &[(String, u32)], end: u64) {
    brokers.iter_mut().for_each(|broker| _ = broker.kill());
    for broker in brokers.iter() {
        change_boot_id(broker);
        for (topic_id, partition) in partitions {
            truncate_log(&broker.replica_dir(topic_id, *partition), end);
        }
    }
    // Restart the brokers concurrently. A restart waits until the broker is ready, and a broker is
    // ready only once enough brokers run to elect the quorum's leader.
    std::thread::scope(|scope| {
        for broker in brokers {
            scope.spawn(|| broker.restart());
        }
    });
}

/// Changes the boot id in the identity file of a killed broker, so that its next start assumes a
/// power cut.
pub fn change_boot_id(broker: &Broker) {
    let boot_id = fs::read("/proc/sys/kernel/random/boot_id").expect("this is Linux");
    let boot_id = boot_id.trim_ascii();
    let path = broker.data_dir().join("identity");
    let mut bytes = fs::read(&path).expect("the broker has run");
    let position = bytes.windows(boot_id.len()).position(|it| it == boot_id);
    bytes[position.expect("the file has the boot id")] ^= 1;
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&bytes[..16]), &bytes[20..]);
    bytes[16..20].copy_from_slice(&checksum.to_le_bytes());
    fs::write(path, bytes).expect("the file can be written");
}

/// Removes the batches from offset `end` on. They must all be in the replica's last segment.
pub fn truncate_log(replica: &Path, end: u64) {
    let path = segment_files(replica).pop().expect("a log has a segment");
    let bytes = fs::read(&path).expect("the segment can be read");
    let (kept, lost): (Vec<_>, Vec<_>) =
        headers(&bytes).partition(|header| header.base_offset.get() < end);
    let first_lost = lost.first().map(|header| header.base_offset.get());
    assert_eq!(first_lost, Some(end), "no batch starts at that offset");
    let length: usize = kept.iter().map(|header| header.size_bytes).sum();
    fs::write(path, &bytes[..length]).expect("the segment can be written");
}
