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
    chunks: VecDeque<Bytes>,
    tail: BytesMut,
}

impl EncodeBuffer {
    /// Appends a message with its prefix. Returns false, and appends nothing, if it exceeds gRPC's
    /// 32-bit length.
    pub(super) fn put_message(&mut self, message: &impl Message) -> bool {
        let Ok(length) = u32::try_from(message.encoded_len()) else {
            return false;
        };
        self.tail
            .reserve(PREFIX_BYTES + LARGE_BYTES.min(length as usize));
        self.tail.put_u8(0);
        self.tail.put_u32(length);
        message.encode(self).expect("the buffer grows as needed");
        true
    }

    /// Removes and returns the first chunk.
    pub(super) fn pop(&mut self) -> Option<Bytes> {
        // Take the whole buffer instead of splitting it. Splitting would keep its largest
        // allocation alive for the life of the stream.
        let take_tail =
            || Some(mem::take(&mut self.tail).freeze()).filter(|take_tail| !take_tail.is_empty());
        self.chunks.pop_front().or_else(take_tail)
    }

    /// Returns whether enough is buffered to be worth sending.
    pub(super) fn is_large(&self) -> bool {
        !self.chunks.is_empty() || LARGE_BYTES <= self.tail.len()
    }
}

// SAFETY: all methods that expose or advance spare capacity delegate to `tail`.
unsafe impl BufMut for EncodeBuffer {
    fn remaining_mut(&self) -> usize {
        self.tail.remaining_mut()
    }

    unsafe fn advance_mut(&mut self, count: usize) {
        // SAFETY: the caller has initialized `count` bytes of the slice from `chunk_mut`, which
        // belongs to `tail`.
        unsafe { self.tail.advance_mut(count) }
    }

    fn chunk_mut(&mut self) -> &mut UninitSlice {
        self.tail.chunk_mut()
    }

    fn put<T: Buf>(&mut self, mut source: T) {
        if source.remaining() < LARGE_BYTES {
            return self.tail.put(source);
        }
        self.chunks.push_back(self.tail.split().freeze());
        // For `Bytes`, this does not copy.
        self.chunks
            .push_back(source.copy_to_bytes(source.remaining()));
    }

    fn put_slice(&mut self, source: &[u8]) {
        self.tail.put_slice(source);
    }
}
