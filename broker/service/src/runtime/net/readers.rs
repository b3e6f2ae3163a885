//! Each HTTP/2 stream has a reader task that reserves memory for the incoming data. This module
//! keeps the connection from reading its socket far ahead of those tasks.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Wake, Waker};

use futures::task::AtomicWaker;
use parking_lot::Mutex;
use tokio::task::coop::unconstrained;

use super::ConnectionStatus;

/// Marks the task that reads an HTTP/2 stream as having work to do. The connection does not start
/// its next round of socket reads until all such tasks are idle.
pub struct BusyReader(Arc<ConnectionStatus>);

impl BusyReader {
    pub fn new(status: &Arc<ConnectionStatus>) -> BusyReader {
        status.busy_readers.fetch_add(1, Ordering::AcqRel);
        BusyReader(status.clone())
    }

    /// Runs the future `read`. From each wakeup until the future returns `Pending` again, it counts
    /// as a busy reader.
    pub async fn run<T>(self, read: impl Future<Output = T>) -> T {
        let status = self.0.clone();
        let busy = Arc::new(Mutex::new(Some(self)));
        let wakeup = Arc::new(Wakeup {
            status,
            busy: Arc::downgrade(&busy),
            task: AtomicWaker::new(),
        });
        // Turn off Tokio's forced yields, which would look as if the reader were waiting.
        let waker = Waker::from(wakeup.clone());
        let mut read = pin!(unconstrained(read));
        std::future::poll_fn(|context| {
            wakeup.task.register(context.waker());
            let _busy = busy.lock().take();
            read.as_mut().poll(&mut Context::from_waker(&waker))
        })
        .await
    }
}

impl Drop for BusyReader {
    fn drop(&mut self) {
        if self.0.busy_readers.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.0.reader.wake();
        }
    }
}

struct Wakeup {
    status: Arc<ConnectionStatus>,
    /// Weak, because a waker can outlive its reader.
    busy: Weak<Mutex<Option<BusyReader>>>,
    task: AtomicWaker,
}

impl Wake for Wakeup {
    fn wake(self: Arc<Wakeup>) {
        if let Some(busy) = self.busy.upgrade() {
            busy.lock()
                .get_or_insert_with(|| BusyReader::new(&self.status));
        }
        self.task.wake();
    }
}

impl ConnectionStatus {
    pub(super) fn poll_readers_idle(&self, context: &Context<'_>) -> Poll<()> {
        self.reader.register(context.waker());
        match self.busy_readers.load(Ordering::Acquire) {
            0 => Poll::Ready(()),
            _ => Poll::Pending,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn a_reader_is_busy_from_its_wakeup_until_it_waits_or_ends() {
        let status = Arc::<ConnectionStatus>::default();
        let is_idle = || {
            status
                .poll_readers_idle(&Context::from_waker(Waker::noop()))
                .is_ready()
        };
        let (sender, mut frames) = tokio::sync::mpsc::unbounded_channel();
        let read = async { while frames.recv().await.is_some() {} };
        let mut reader = Box::pin(BusyReader::new(&status).run(read));
        for _ in 0..2 {
            assert!(!is_idle());
            assert!((&mut reader).now_or_never().is_none() && is_idle());
            sender.send(()).unwrap();
        }
        drop(reader);
        assert!(is_idle());
    }
}
