//! Measures a request's memory use against the bound stated in `limits.rs`.

use bytes::Bytes;
use headwater_kafka::limits::{LIST_BYTES_BASE, LIST_BYTES_PER_BYTE};
use headwater_kafka::{ApiKey, Request};
use peak_alloc::PeakAlloc;

#[global_allocator]
static MEMORY: PeakAlloc = PeakAlloc;

/// Allowance for an error's text and for the test's own threads.
const SLACK_BYTES: usize = 4 << 10;

/// Builds a frame of zeros, which decode as empty names and lists, with one large element count at
/// `position`.
fn frame(api: ApiKey, position: usize, count: usize) -> Bytes {
    const FRAME_BYTES: usize = 32 << 10;
    // Use the lowest version, because it has no compact lengths. `DescribeCluster` is the
    // exception, but it has no lists.
    let version = *api.versions().start();
    let header = [0, api as u8, 0, version as u8, 0, 0, 0, 1, 0xff, 0xff];
    let mut frame = vec![0; FRAME_BYTES];
    frame[..header.len()].copy_from_slice(&header);
    let position = header.len() + position;
    frame[position..position + 4].copy_from_slice(&(count as i32).to_be_bytes());
    frame.into()
}

#[test]
fn lists_of_empty_elements_stay_within_the_stated_memory() {
    let mut max_percent = 0;
    for api in ApiKey::ALL {
        for position in 0..30 {
            for count in [1_000, 4_000, 8_000, 16_000, usize::MAX >> 33] {
                let frame = frame(api, position, count);
                let bound_bytes = LIST_BYTES_PER_BYTE * frame.len() + LIST_BYTES_BASE;
                let usage_before = MEMORY.current_usage();
                MEMORY.reset_peak_usage();
                drop(Request::read(frame));
                let peak_bytes = MEMORY.peak_usage().saturating_sub(usage_before);
                assert!(
                    peak_bytes <= bound_bytes + SLACK_BYTES,
                    "{api:?} with {count} elements at byte {position}: {peak_bytes} bytes, {bound_bytes} are stated"
                );
                max_percent = max_percent.max(peak_bytes * 100 / bound_bytes);
            }
        }
    }
    assert!(
        max_percent > 50,
        "only {max_percent} % of the stated memory was used: no list was decoded"
    );
}
