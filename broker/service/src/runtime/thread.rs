//! A thread with its own Tokio runtime. A task that blocks there delays no task of the network threads.

use std::io;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

/// A runtime on a thread of its own. Dropping it cancels the tasks and ends the thread, without
/// waiting for either.
pub struct RuntimeThread {
    handle: Handle,
    _stop: oneshot::Sender<()>,
}

impl RuntimeThread {
    pub fn start(name: String) -> io::Result<RuntimeThread> {
        let (stop, stopped) = oneshot::channel();
        let (started, handle) = std::sync::mpsc::channel();
        // Build the runtime on the new thread. If it were built here and the thread failed to
        // start, the calling task would drop it, and Tokio panics on that.
        let run = move || match Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => {
                drop(started.send(Ok(runtime.handle().clone())));
                let _ = runtime.block_on(stopped);
            }
            Err(error) => drop(started.send(Err(error))),
        };
        std::thread::Builder::new().name(name).spawn(run)?;
        Ok(RuntimeThread {
            handle: handle.recv().map_err(io::Error::other)??,
            _stop: stop,
        })
    }

    pub fn handle(&self) -> &Handle {
        &self.handle
    }
}
