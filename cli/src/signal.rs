//! Stop signals: SIGINT from Ctrl-C, and SIGTERM from `timeout`, container runtimes and service
//! managers.

use tokio::signal::unix::{SignalKind, signal};

use crate::failure::{Exit, Failure, Outcome};

/// Waits for SIGINT or SIGTERM and returns the matching exit code.
pub(crate) async fn stop_signal() -> Exit {
    let Ok(mut terminate) = signal(SignalKind::terminate()) else {
        // Without a SIGTERM handler, fall back to Ctrl-C alone.
        drop(tokio::signal::ctrl_c().await);
        return Exit::Interrupt;
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => Exit::Interrupt,
        _ = terminate.recv() => Exit::Terminated,
    }
}

/// Waits for a stop signal and returns it as the command's failure.
pub(crate) async fn interrupted() -> Failure {
    Failure::new("interrupted").exit(stop_signal().await)
}

/// Aborts the command on SIGINT or SIGTERM. Commands that need to report or clean up handle the
/// signals themselves.
pub(crate) async fn interruptible<T>(command: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    tokio::select! {
        outcome = command => outcome,
        stopped = interrupted() => Err(stopped),
    }
}
