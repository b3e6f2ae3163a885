//! The client's side of a produce stream.

use crate::cluster::process::{ProcessId, StreamWindow};

#[derive(Default)]
pub(super) struct ProduceStream {
    /// `None` while disconnected.
    current: Option<StreamWindow>,
    connection_count: u64,
    /// Set once a batch of the current window has failed.
    is_broken: bool,
}

impl ProduceStream {
    pub(super) fn disconnect(&mut self) {
        self.current = None;
    }

    pub(super) fn break_window(&mut self) {
        self.is_broken = true;
    }

    /// Returns the window for the next batches, or `None` if they must wait. A disconnected stream
    /// connects to `process`. A new window begins only when no batch is in flight (`is_idle`).
    pub(super) fn window(
        &mut self,
        process: Option<ProcessId>,
        is_idle: bool,
    ) -> Option<StreamWindow> {
        if self.current.is_none() {
            self.connection_count += 1;
            self.current = Some(StreamWindow {
                process: process?,
                connection: self.connection_count,
                window: 0,
            });
        }
        let current = self.current.as_mut()?;
        if self.is_broken && is_idle {
            (current.window, self.is_broken) = (current.window + 1, false);
        }
        (!self.is_broken).then_some(*current)
    }
}
