//! The buffer into which messages are encoded.
#![expect(
    unsafe_code,
    reason = "`BufMut` is an unsafe trait because a buffer guarantees its spare capacity; this one \
         delegates to `BytesMut`"
)]

use std::collections::VecDeque;
use std::mem;

use bytes::buf::UninitSlice;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use prost::Message;

use super::{LARGE_BYTES, PREFIX_BYTES};

/// A buffer of encoded messages. Small fields are copied together; large ones are kept as separate
/// chunks.
#[derive(Debug, Default)]
pub(super) struct EncodeBuffer {
    closed: VecDeque<Bytes>,
    open: BytesMut,
}

impl EncodeBuffer {
    /// Appends a message with its prefix. Returns false, and appends nothing, if it exceeds gRPC's
    /// 32-bit length.
    pub(super) fn put_message(&mut self, message: &impl Message) -> bool {
        let Ok(length) = u32::try_from(message.encoded_len()) else {
            return false;
        };
        self.open
            .reserve(PREFIX_BYTES + LARGE_BYTES.min(length as usize));
        self.open.put_u8(0);
        self.open.put_u32(length);
        message.encode(self).expect("the buffer grows as needed");
        true
    }

    /// Removes and returns the first chunk.
    pub(super) fn pop(&mut self) -> Option<Bytes> {
        // Take the whole buffer instead of splitting it. Splitting would keep its largest
        // allocation alive for the life of the stream.
        let open = || Some(mem::take(&mut self.open).freeze()).filter(|open| !open.is_empty());
        self.closed.pop_front().or_else(open)
    }

    /// Returns whether enough is buffered to be worth sending.
    pub(super) fn is_large(&self) -> bool {
        !self.closed.is_empty() || LARGE_BYTES <= self.open.len()
    }
}

// SAFETY: all methods that expose or advance spare capacity delegate to `tail`.
unsafe impl BufMut for EncodeBuffer {
    fn remaining_mut(&self) -> usize {
        self.open.remaining_mut()
    }

    unsafe fn advance_mut(&mut self, count: usize) {
        // SAFETY: the caller has initialized `count` bytes of the slice from `chunk_mut`, which
        // belongs to `tail`.
        unsafe { self.open.advance_mut(count) }
    }

    fn chunk_mut(&mut self) -> &mut UninitSlice {
        self.open.chunk_mut()
    }

    fn put<T: Buf>(&mut self, mut source: T) {
        if source.remaining() < LARGE_BYTES {
            return self.open.put(source);
        }
        self.closed.push_back(self.open.split().freeze());
        // For `Bytes`, this does not copy.
        self.closed
            .push_back(source.copy_to_bytes(source.remaining()));
    }

    fn put_slice(&mut self, source: &[u8]) {
        self.open.put_slice(source);
    }
}
