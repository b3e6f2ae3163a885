//! Defers termination signals while a scenario holds resources that would outlive the process.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, ensure};
use tokio::runtime::Builder;
use tokio::signal::unix::{SignalKind, signal};

use crate::progress::log_progress;

static IS_DEFERRED: AtomicBool = AtomicBool::new(false);
static IS_INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Calls `work`. Meanwhile SIGINT, SIGTERM and SIGHUP do not end the process, and only make
/// [`check`] fail.
pub(crate) fn defer(work: impl FnOnce() -> Result<()>) -> Result<()> {
    for kind in [
        SignalKind::interrupt(),
        SignalKind::terminate(),
        SignalKind::hangup(),
    ] {
        handle(kind)?;
    }
    IS_DEFERRED.store(true, Ordering::SeqCst);
    let result = work();
    IS_DEFERRED.store(false, Ordering::SeqCst);
    result
}

/// Fails after a deferred signal.
pub(crate) fn check() -> Result<()> {
    ensure!(
        !IS_INTERRUPTED.load(Ordering::SeqCst),
        "the benchmark was interrupted"
    );
    Ok(())
}

/// Starts a thread that handles a signal. Tokio cannot restore a signal's default action, so the
/// thread lives as long as the process.
fn handle(kind: SignalKind) -> Result<()> {
    let runtime = Builder::new_current_thread().enable_io().build()?;
    let mut signals = runtime.block_on(async { signal(kind) })?;
    std::thread::spawn(move || {
        while runtime.block_on(signals.recv()).is_some() {
            if !IS_DEFERRED.load(Ordering::SeqCst) {
                std::process::exit(128 + kind.as_raw_value());
            }
            IS_INTERRUPTED.store(true, Ordering::SeqCst);
            log_progress("interrupted: cleaning up after the current step");
        }
    });
    Ok(())
}
