//! Compares the wall clock with the metadata, and records there when it may be wrong.

use headwater_core::metadata::Command;
use tokio::time::{sleep, timeout};

use crate::metadata::MetadataHandle;
use crate::runtime::clock::{Clock, format_timestamp};
use crate::runtime::limits::{MONITOR_INTERVAL, PROBE_TIMEOUT};

/// Runs until the future is dropped.
pub(crate) async fn run(metadata: MetadataHandle, clock: Clock) {
    let observe = || clock.observe(&metadata.image(), metadata.own_id());
    loop {
        // Ignore a failure. The command is then due again in the next round.
        if let Some(command) = observe()
            && let Ok(Ok(_)) = timeout(PROBE_TIMEOUT, metadata.propose(command.clone())).await
        {
            // Notice the recorded event now. If an administrator cleared it before the next round,
            // this broker would take it for unrecorded, and report it again.
            observe();
            if let Command::ReportClock(report) = command {
                tracing::warn!(
                    time = format_timestamp(report.event.time_ms),
                    expected = format_timestamp(report.event.expected_ms),
                    "the wall clock may be wrong, so nothing expires by time; see `headwater \
                     cluster health`"
                );
            }
        }
        sleep(MONITOR_INTERVAL).await;
    }
}
