//! Timestamp lookups in segments indexed by an older release, which ignored batches whose header
//! has no maximum timestamp.

use crate::common::{Fixture, batch, config};
use headwater_log::{Log, frame, unframe};
use headwater_record::{Batch, Offset};

/// Builds a batch with an unset maximum timestamp, whose three records have consecutive timestamps
/// from `10 * salt`.
fn batch_without_max_timestamp(salt: i64) -> Batch {
    let mut bytes = batch(3, salt).bytes().to_vec();
    bytes[35..43].fill(0xff);
    let crc = crc32c::crc32c(&bytes[21..]);
    bytes[17..21].copy_from_slice(&crc.to_be_bytes());
    Batch::verify(bytes.into(), usize::MAX).unwrap()
}

/// Rewrites the index files as an older release would have written them: with the old magic number,
/// and with the unset maximum (-1) of the batch headers as every timestamp.
fn downgrade(fixture: &Fixture) {
    const HEADER_BYTES: usize = 52;
    for (path, bytes) in fixture.disk.files() {
        let (magic, old_magic) = match path.extension().and_then(|it| it.to_str()) {
            Some("index") => (*b"HWIX", *b"HWIX"),
            Some("timeindex") => (*b"HWT2", *b"HWTX"),
            _ => continue,
        };
        let mut header = unframe(magic, &bytes[..HEADER_BYTES]).unwrap().to_vec();
        header[24..32].fill(0xff);
        let mut entries = bytes[HEADER_BYTES..].to_vec();
        for entry in entries.chunks_mut(16).filter(|_| magic != old_magic) {
            entry[4..12].fill(0xff);
            let crc = crc32c::crc32c(&entry[..12]);
            entry[12..].copy_from_slice(&crc.to_le_bytes());
        }
        fixture
            .disk
            .put(&path, &[frame(old_magic, &header), entries].concat());
    }
}

fn assert_timestamp_lookups(log: &Log) {
    let find = |time_ms| log.view().find_time(time_ms, log.end(), 1 << 20).unwrap();
    let time_of = |offset: u64| (offset / 3 * 10 + offset % 3) as i64;
    let end = log.end().get();
    for offset in 0..end {
        let time_ms = time_of(offset);
        assert_eq!(find(time_ms), Some((Offset::new(offset), time_ms)));
    }
    assert_eq!(find(time_of(end)), None);
}

#[test]
fn old_index_files_hide_no_record() {
    // Three cases: no further append, a few appends that load the old index into memory, and enough
    // appends to roll the segment and rewrite that index.
    for append_count in [0, 2, 60] {
        let fixture = Fixture::new();
        let mut log = fixture.open(config());
        for salt in 0..100 {
            fixture.append(&mut log, &batch_without_max_timestamp(salt));
        }
        assert!(log.segment_count() > 2);
        assert_timestamp_lookups(&log);
        fixture.sync(&mut log);
        log.close().unwrap();
        downgrade(&fixture);
        let (mut log, _) = fixture.reopen(config(), true);
        fixture.start_epoch(&mut log, 5);
        for salt in 100..100 + append_count {
            fixture.append(&mut log, &batch(3, salt));
        }
        assert_timestamp_lookups(&log);
        fixture.sync(&mut log);
        assert_timestamp_lookups(&fixture.reopen(config(), false).0);
    }
}
