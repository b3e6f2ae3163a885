//! Limits the memory that no budget counts: freed pages, and the buffers of active connections in
//! HTTP/2 and TLS. See ADR 46.

use std::path::Path;

use headwater_core::security::PrincipalName;
use tokio::time::sleep;

use super::MemoryLimit;
use super::allocator::ImmediatePurge;
use crate::runtime::limits::{PRESSURE_CHECK_INTERVAL, PRESSURE_CONNECTIONS_MIN};
use crate::runtime::net::OpenConnections;
use crate::runtime::platform::ResidentMemory;

/// Percentages of the limit at which immediate purging starts and ends.
const PURGE_START_PERCENT: u64 = 50;
const PURGE_END_PERCENT: u64 = 40;
/// The percentage of the limit from which connections are closed. Code and the kernel need the rest.
const SHED_PERCENT: u64 = 80;
/// Each check closes one connection for this much excess. That frees about half of the excess.
const SHED_STEP_BYTES: u64 = 256 << 10;

/// Runs until the future is dropped. Does nothing without Linux's `/proc`.
pub(crate) async fn relieve_pressure(limit_bytes: u64, connections: OpenConnections) {
    let Ok(resident) = ResidentMemory::open() else {
        return;
    };
    // Only a limit that would kill the process justifies closing connections.
    let detected = MemoryLimit::detect(Path::new("/"));
    let hard_limit_bytes = limit_bytes.max(detected.map_or(0, |it| it.bytes));
    let mut purge = None;
    while let Some(resident_bytes) = resident.anonymous_bytes() {
        if resident_bytes > limit_bytes / 100 * PURGE_START_PERCENT {
            purge.get_or_insert_with(ImmediatePurge::start);
        } else if resident_bytes < limit_bytes / 100 * PURGE_END_PERCENT {
            purge = None;
        }
        let excess = resident_bytes.saturating_sub(hard_limit_bytes / 100 * SHED_PERCENT);
        if let count @ 1.. = (excess / SHED_STEP_BYTES) as usize
            && let Some((tenant, closed)) = connections.shed(count, PRESSURE_CONNECTIONS_MIN)
        {
            tracing::warn!(
                tenant = tenant.as_ref().map(PrincipalName::as_str),
                closed,
                resident_bytes,
                "closing connections because memory is nearly full; raise the memory limit, or \
                 give this tenant a quota of connections"
            );
        }
        sleep(PRESSURE_CHECK_INTERVAL).await;
    }
}
