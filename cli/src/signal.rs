//! Stop signals: SIGINT from Ctrl-C, and SIGTERM from `timeout`, container runtimes and service
//! managers.

use tokio::signal::unix::{SignalKind, signal};

use crate::failure::{Exit, Failure, Outcome};

/// Waits for SIGINT or SIGTERM and returns the matching exit code.
///
/// The call installs the handlers, not the first poll. Another branch of a `select!` may be polled
/// first, and a signal during its work would then end the process without any cleanup.
pub(crate) fn stop_signal() -> impl Future<Output = Exit> {
    let interrupt = received(SignalKind::interrupt());
    let terminate = received(SignalKind::terminate());
    async {
        tokio::select! {
            () = interrupt => Exit::Interrupt,
            () = terminate => Exit::Terminated,
        }
    }
}

fn received(kind: SignalKind) -> impl Future<Output = ()> {
    let signals = signal(kind);
    async {
        match signals {
            Ok(mut signals) => signals.recv().await.unwrap_or_default(),
            // Without a handler, the signal keeps its default action and ends the process.
            Err(_) => std::future::pending().await,
        }
    }
}

/// Waits for a stop signal and returns it as the command's failure.
pub(crate) fn interrupted() -> impl Future<Output = Failure> {
    let stop = stop_signal();
    async { Failure::new("interrupted").exit(stop.await) }
}

/// Aborts the command on SIGINT or SIGTERM. Commands that need to report or clean up handle the
/// signals themselves.
pub(crate) async fn interruptible<T>(command: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    tokio::select! {
        outcome = command => outcome,
        stopped = interrupted() => Err(stopped),
    }
}

/// Runs `read`, and exits the process if a stop signal arrives meanwhile.
///
/// `interruptible` polls the command and the signal in one task, so it sees no signal while a read
/// blocks that task. Here a worker thread of the runtime waits for the signal. No destructor runs.
pub(crate) fn read_interruptibly<T>(read: impl FnOnce() -> T) -> T {
    let stop = stop_signal();
    let exit = tokio::spawn(async { std::process::exit(stop.await as i32) });
    let result = read();
    exit.abort();
    result
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// Sends SIGTERM to its own process. It runs alone in a new one, because other tests would get
    /// the signal too.
    #[tokio::test]
    async fn a_signal_before_the_first_poll_is_caught() {
        const IS_ALONE: &str = "SIGNAL_TEST_IS_ALONE";
        if std::env::var_os(IS_ALONE).is_none() {
            let output = Command::new(std::env::current_exe().unwrap())
                .arg("a_signal_before_the_first_poll_is_caught")
                .env(IS_ALONE, "1")
                .output()
                .unwrap();
            let report = String::from_utf8_lossy(&output.stdout);
            assert!(report.contains(" 1 passed;"), "{output:?}");
            return;
        }
        let (stop, interrupt) = (stop_signal(), interrupted());
        let id = std::process::id().to_string();
        assert!(Command::new("kill").arg(id).status().unwrap().success());
        assert!(matches!(stop.await, Exit::Terminated));
        drop(interrupt.await);
    }
}
