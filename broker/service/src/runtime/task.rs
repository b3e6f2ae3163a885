//! Spawns tasks.

use std::task::Poll;

use futures::future::BoxFuture;
use tokio::task::JoinHandle;
use tokio_util::task::AbortOnDropHandle;

/// Like [`tokio::spawn`], but boxes the future, so that the task code is not compiled again for
/// each type of future. That costs an allocation, so do not use it for tasks that start for each
/// batch.
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    spawn_boxed(Box::pin(task))
}

fn spawn_boxed(task: BoxFuture<'static, ()>) -> JoinHandle<()> {
    tokio::spawn(task)
}

/// Polls `work` on the current task, and moves it to a task of its own if it has to wait. Dropping
/// the returned future cancels the work.
///
/// HTTP/2 stops polling a response stream while the client's window is full. If the work ran inside
/// that stream, it would stop too, while keeping its permits, its memory and its place in queues.
pub async fn spawn_if_pending<T: Send + 'static>(mut work: BoxFuture<'static, T>) -> T {
    if let Poll::Ready(output) = futures::poll!(&mut work) {
        return output;
    }
    match AbortOnDropHandle::new(tokio::spawn(work)).await {
        Ok(output) => output,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The runtime is shutting down.
        Err(_) => std::future::pending().await,
    }
}
