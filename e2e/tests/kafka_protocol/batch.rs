//! Record batches, valid and malformed.

use bytes::BufMut as _;

use crate::codec::put_varint;

pub(crate) const TIMESTAMP_MS: i64 = 1_700_000_000_000;
/// In the year 2286.
const FUTURE_DELTA_MS: i64 = 8_300_000_000_000;
/// Kafka's default for `max.message.bytes`.
const BATCH_BYTES_MAX: usize = 1_048_588;
/// Size of a batch with one large record, excluding the value.
const LARGE_BATCH_OVERHEAD: usize = 73;
const GZIP: i16 = 1;
const TRANSACTIONAL: i16 = 0x10;

struct Batch {
    base_offset: i64,
    magic: i8,
    attributes: i16,
    last_offset_delta: i32,
    max_timestamp_ms: i64,
    /// Id, epoch and base sequence.
    producer: (i64, i16, i32),
    count: i32,
    /// Offset delta, timestamp delta and value size of each record.
    records: Vec<(i64, i64, usize)>,
    /// The key of the records at even offset deltas. The others have the key `k`.
    even_key: Option<&'static [u8]>,
    has_header: bool,
    is_compressed: bool,
}

/// The batch of the placeholder `$batch:NAME`. With the prefix `gzip-`, its records are compressed.
pub(crate) fn build_named(name: &str, producer_id: i64) -> Vec<u8> {
    let plain = name.strip_prefix("gzip-");
    let mut batch = Batch::valid(plain.is_some());
    let name = plain.unwrap_or(name);
    match name {
        "valid" | "twice" | "truncated" | "wrong-crc" | "trailing-bytes" => {}
        "base-offset" => batch.base_offset = 5,
        "headers" => batch.has_header = true,
        "magic-3" => batch.magic = 3,
        "claims-gzip" => batch.attributes = GZIP,
        "unknown-codec" => batch.attributes = 7,
        "append-time" => batch.attributes |= 0x08,
        "control" => batch.attributes |= 0x20,
        "null-keys" => batch.even_key = None,
        "empty-keys" => batch.even_key = Some(b""),
        "fewer-records" => batch.records.truncate(1),
        "more-records" => batch.records.push((3, 0, 1)),
        "wrong-last-offset" => batch.last_offset_delta = 5,
        "no-records" => (batch.count, batch.last_offset_delta, batch.records) = (0, -1, vec![]),
        "same-offsets" => batch.records.iter_mut().for_each(|it| it.0 = 0),
        "unset-max-timestamp" => batch.max_timestamp_ms = -1,
        "future-max-timestamp" => batch.max_timestamp_ms += FUTURE_DELTA_MS,
        "future-record" => batch.records[1].1 = FUTURE_DELTA_MS,
        "first-sequence" => batch.producer = (producer_id, 0, 0),
        "later-sequence" => batch.producer = (producer_id, 0, 5),
        "negative-sequence" => batch.producer = (producer_id, 0, -1),
        "record-of-1000" => batch.records[1].2 = 992,
        "record-of-1001" => batch.records[1].2 = 993,
        "largest" | "too-large" => {
            let bytes = BATCH_BYTES_MAX - LARGE_BATCH_OVERHEAD + usize::from(name == "too-large");
            (batch.count, batch.last_offset_delta) = (1, 0);
            batch.records = vec![(0, 20, bytes)];
        }
        _ => panic!("no batch {name}"),
    }
    let mut bytes = batch.encode();
    match name {
        "twice" => bytes.extend_from_within(..),
        "truncated" => bytes.truncate(bytes.len() - 1),
        "wrong-crc" => bytes[17] ^= 1,
        "trailing-bytes" => bytes.extend([0; 3]),
        "largest" => assert_eq!(bytes.len(), BATCH_BYTES_MAX),
        _ => {}
    }
    bytes
}

/// The first batch of a transactional producer's epoch.
pub(crate) fn build_transactional(producer_id: i64, epoch: i16) -> Vec<u8> {
    let batch = Batch {
        attributes: TRANSACTIONAL,
        producer: (producer_id, epoch, 0),
        ..Batch::valid(false)
    };
    batch.encode()
}

impl Batch {
    fn valid(is_compressed: bool) -> Batch {
        Batch {
            base_offset: 0,
            magic: 2,
            attributes: if is_compressed { GZIP } else { 0 },
            last_offset_delta: 2,
            max_timestamp_ms: TIMESTAMP_MS + 20,
            producer: (-1, -1, -1),
            count: 3,
            records: vec![(0, 0, 1), (1, 20, 1), (2, 10, 1)],
            even_key: Some(b"k"),
            has_header: false,
            is_compressed,
        }
    }

    fn encode(&self) -> Vec<u8> {
        let mut checksummed = Vec::new();
        checksummed.put_i16(self.attributes);
        checksummed.put_i32(self.last_offset_delta);
        checksummed.put_i64(TIMESTAMP_MS);
        checksummed.put_i64(self.max_timestamp_ms);
        checksummed.put_i64(self.producer.0);
        checksummed.put_i16(self.producer.1);
        checksummed.put_i32(self.producer.2);
        checksummed.put_i32(self.count);
        let records: Vec<u8> = self
            .records
            .iter()
            .flat_map(|it| record(it, self.even_key, self.has_header))
            .collect();
        checksummed.extend(if self.is_compressed {
            gzip(&records)
        } else {
            records
        });
        let mut bytes = Vec::new();
        bytes.put_i64(self.base_offset);
        bytes.put_i32(checksummed.len() as i32 + 9);
        bytes.put_i32(-1);
        bytes.put_i8(self.magic);
        bytes.put_u32(crc32c::crc32c(&checksummed));
        bytes.extend(checksummed);
        bytes
    }
}

fn record(
    &(offset_delta, timestamp_delta, value_bytes): &(i64, i64, usize),
    even_key: Option<&[u8]>,
    has_header: bool,
) -> Vec<u8> {
    let put =
        |out: &mut Vec<u8>, number: i64| put_varint(out, ((number << 1) ^ (number >> 63)) as u64);
    let key = if offset_delta % 2 == 0 {
        even_key
    } else {
        Some(&b"k"[..])
    };
    let mut body = vec![0];
    put(&mut body, timestamp_delta);
    put(&mut body, offset_delta);
    put(&mut body, key.map_or(-1, |key| key.len() as i64));
    body.extend(key.unwrap_or_default());
    put(&mut body, value_bytes as i64);
    body.resize(body.len() + value_bytes, b'v');
    put(&mut body, has_header.into());
    if has_header {
        for text in ["trace", "1"] {
            put(&mut body, text.len() as i64);
            body.extend(text.bytes());
        }
    }
    let mut bytes = Vec::new();
    put(&mut bytes, body.len() as i64);
    bytes.extend(body);
    bytes
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut encoder, bytes).unwrap();
    encoder.finish().unwrap()
}
