//! Ties a response's memory reservation to its in-flight bytes.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

use super::AnswerMemory;

/// The reservations of the messages that make up a response's next bytes.
///
/// A transport may accept a whole message and request the next, however little its peer reads. The
/// bytes themselves therefore hold the memory, until the last of them is sent or dropped.
#[derive(Clone, Default)]
pub struct Held(Arc<Mutex<Messages>>);

#[derive(Default)]
struct Messages {
    memory: Vec<Arc<AnswerMemory>>,
    /// Whether any of their bytes were handed to the transport. If so, all have been by the time
    /// the next message arrives.
    have_left: bool,
}

impl Held {
    /// Adds a message's reservation. Call it before the message is given to the transport.
    pub fn hold(&self, memory: AnswerMemory) {
        let mut messages = self.0.lock();
        if std::mem::take(&mut messages.have_left) {
            messages.memory.clear();
        }
        messages.memory.push(Arc::new(memory));
    }

    /// Drops these references once all bytes are handed over, which then hold the memory
    /// themselves.
    pub fn let_go(&self) {
        *self.0.lock() = Messages::default();
    }

    /// Wraps `bytes` so that they hold the reservations.
    pub fn tie(&self, bytes: Bytes) -> Bytes {
        let mut messages = self.0.lock();
        if messages.memory.is_empty() {
            return bytes;
        }
        messages.have_left = true;
        Bytes::from_owner(HeldBytes {
            bytes,
            _memory: messages.memory.clone(),
        })
    }
}

struct HeldBytes {
    bytes: Bytes,
    _memory: Vec<Arc<AnswerMemory>>,
}

impl AsRef<[u8]> for HeldBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}
