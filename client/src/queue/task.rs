//! A worker's background task, and the state that it shares with the application.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;

use super::state::State;
use super::{acknowledge, receive};
use crate::admin::Admin;
use crate::backoff::Backoff;
use crate::config::ClientConfig;
use crate::error::Error;
use crate::wire::split_group_name;

/// The state that the application and the background task share. Each `Notify` has only one waiter.
#[derive(Debug)]
pub(super) struct Shared {
    pub(super) admin: Admin,
    pub(super) namespace: String,
    pub(super) queue: String,
    pub(super) state: Mutex<State>,
    pub(super) wake_app: Notify,
    pub(super) wake_receiver: Notify,
    pub(super) wake_acknowledger: Notify,
    /// Requests a check of whether the connected broker has lost the quorum.
    pub(super) suspect_broker: Notify,
}

/// Fails all waiting calls when the task ends, even if it ends because its runtime shuts down.
struct TaskGuard(Arc<Shared>);

impl Shared {
    /// Opens the first stream, and starts the task.
    pub(super) async fn start(
        admin: Admin,
        config: &ClientConfig,
        queue: &str,
        state: State,
    ) -> Result<Arc<Shared>, Error> {
        let (namespace, queue) = split_group_name(queue);
        let shared = Arc::new(Shared {
            admin,
            namespace,
            queue,
            state: Mutex::new(state),
            wake_app: Notify::new(),
            wake_receiver: Notify::new(),
            wake_acknowledger: Notify::new(),
            suspect_broker: Notify::new(),
        });
        let stream = receive::open_first(&shared).await?;
        let (guard, backoff) = (TaskGuard(Arc::clone(&shared)), Backoff::new(config));
        tokio::spawn(async move {
            tokio::select! {
                never = receive::run(&guard.0, stream, backoff) => match never {},
                () = acknowledge::run(&guard.0, backoff) => {}
            }
            drop(guard);
        });
        Ok(shared)
    }

    /// Changes the state, and wakes both the application and the loop that sends acknowledgements.
    pub(super) fn update<T>(&self, update: impl FnOnce(&mut State) -> T) -> T {
        let result = update(&mut self.state.lock());
        self.wake_app.notify_one();
        self.wake_acknowledger.notify_one();
        result
    }
}

impl Drop for TaskGuard {
    fn drop(&mut self) {
        self.0.update(State::abort);
    }
}
