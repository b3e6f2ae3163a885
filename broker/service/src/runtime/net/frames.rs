//! Follows the HTTP/2 frames of a connection that has not logged in. A few bytes can make the server
//! allocate a large frame's buffer or start a call, so such frames wait until the login.

use super::ConnectionStatus;
use crate::runtime::limits::ADMISSION_CALLS_MAX;

pub(super) const HTTP2_PREFACE_BYTES: usize = 24;
const FRAME_HEADER_BYTES: usize = 9;
/// The type of the frame that starts a call.
const HEADERS: u8 = 1;

/// Whether a connection's first bytes may be those of HTTP/2's preface.
pub(super) fn starts_http2(start: &[u8]) -> bool {
    b"PRI".starts_with(start)
}

#[derive(Default)]
pub(super) struct FrameGate {
    has_started: bool,
    /// The bytes of the current frame that the server has not read.
    pub(super) open_bytes: usize,
    started_calls: usize,
}

impl FrameGate {
    /// Returns the number of bytes that [`FrameGate::open`] needs.
    pub(super) fn header_bytes(&self) -> usize {
        if self.has_started {
            FRAME_HEADER_BYTES
        } else {
            1
        }
    }

    /// Lets the next frame pass, unless it must wait. Another protocol passes as a whole.
    pub(super) fn open(
        &mut self,
        header: &[u8],
        payload_max: usize,
        status: &ConnectionStatus,
    ) -> bool {
        let &[high, middle, low, kind, ..] = header else {
            self.has_started = true;
            self.open_bytes = if starts_http2(header) {
                HTTP2_PREFACE_BYTES
            } else {
                usize::MAX
            };
            return true;
        };
        let payload = u32::from_be_bytes([0, high, middle, low]) as usize;
        let calls = self.started_calls + usize::from(kind == HEADERS);
        if payload > payload_max || calls > status.finished_calls() + ADMISSION_CALLS_MAX {
            return false;
        }
        (self.open_bytes, self.started_calls) = (FRAME_HEADER_BYTES + payload, calls);
        true
    }
}
