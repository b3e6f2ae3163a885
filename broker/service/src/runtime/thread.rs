//! A thread with its own Tokio runtime. A task that blocks there delays no task of the network threads.

use std::io;

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

/// Dropping it cancels the tasks and ends the thread, without waiting for either.
pub struct RuntimeThread {
    handle: Handle,
    _stop: oneshot::Sender<()>,
}

impl RuntimeThread {
    pub fn start(name: String) -> io::Result<RuntimeThread> {
        let (stop, stopped) = oneshot::channel();
        let (started, handle) = std::sync::mpsc::channel();
        // Tokio panics if a task drops a runtime, as it would if the thread failed to start.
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
