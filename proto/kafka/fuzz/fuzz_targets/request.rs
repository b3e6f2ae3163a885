//! Fuzzes request decoding with raw bytes from a socket.
#![no_main]

use bytes::Bytes;
use headwater_kafka::{Request, frame_bytes};
use libfuzzer_sys::fuzz_target;

const PRODUCE_BYTES_MAX: usize = 16 << 20;

fuzz_target!(|bytes: &[u8]| {
    let Some(head) = bytes.first_chunk() else {
        return;
    };
    if let Ok(length) = frame_bytes(*head, PRODUCE_BYTES_MAX) {
        assert!(length <= PRODUCE_BYTES_MAX);
    }
    // The length prefix is ignored here, or most mutations would never reach a decoder.
    let _ = Request::read(Bytes::copy_from_slice(&bytes[size_of::<i32>()..]));
});
