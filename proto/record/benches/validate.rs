//! Measures the CPU time of validating a produced batch, compared with its checksum and its
//! encoding: `cargo bench -p headwater-record --bench validate`.

#![allow(clippy::print_stdout, reason = "the table is the result")]

use std::hint::black_box;

use bytes::Bytes;
use headwater_record::{Batch, BatchBuilder, Compression, Decoding, Record};
use rustix::time::{ClockId, clock_gettime};

const FLIGHTS: &str = include_str!("../../../examples/data/flights-2013-01-01.ndjson");
/// About 16 KiB, the default batch size of Kafka's producer.
const RECORDS_PER_BATCH: usize = 64;
const ROUNDS: usize = 21;
const PASSES_PER_ROUND: usize = 20;

fn encode(codec: Compression, records: &[Record]) -> Batch {
    let mut builder = BatchBuilder::new(codec);
    for record in records {
        builder.push(record).expect("the record fits");
    }
    builder.build().expect("the batch has records")
}

fn cpu_seconds() -> f64 {
    let time = clock_gettime(ClockId::ThreadCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

/// Median CPU seconds of one pass.
fn measure(pass: impl Fn()) -> f64 {
    let mut rounds = [0.0; ROUNDS].map(|_| {
        let start = cpu_seconds();
        (0..PASSES_PER_ROUND).for_each(|_| pass());
        (cpu_seconds() - start) / PASSES_PER_ROUND as f64
    });
    rounds.sort_by(f64::total_cmp);
    rounds[ROUNDS / 2]
}

fn main() {
    let record = |(timestamp_ms, line): (i64, &'static str)| Record {
        value: Some(Bytes::from_static(line.as_bytes())),
        timestamp_ms,
        ..Record::default()
    };
    let records: Vec<Record> = (0..).zip(FLIGHTS.lines()).map(record).collect();
    let gigabytes = FLIGHTS.len() as f64 / 1e9;
    println!(
        "| Codec | CPU seconds per uncompressed GB | Relative to the checksum | Relative to the producer's encoding |"
    );
    println!("|---|---|---|---|");
    for codec in [
        Compression::None,
        Compression::Lz4,
        Compression::Snappy,
        Compression::Zstd,
        Compression::Gzip,
    ] {
        let encode_all = || -> Vec<Batch> {
            records
                .chunks(RECORDS_PER_BATCH)
                .map(|records| encode(codec, records))
                .collect()
        };
        let batches = encode_all();
        let encoding = measure(|| drop(black_box(encode_all())));
        let checksum = measure(|| {
            for batch in &batches {
                black_box(Batch::verify(batch.bytes().clone(), usize::MAX).expect("it is valid"));
            }
        });
        let validation = measure(|| {
            for batch in &batches {
                let decoding = Decoding::Buffered { bytes_max: 1 << 20 };
                black_box(batch.validate(decoding).expect("it is valid"));
            }
        });
        println!(
            "| {codec} | {:.2} | {:.1} | {:.2} |",
            validation / gigabytes,
            validation / checksum,
            validation / encoding,
        );
    }
}
