//! Limits the memory that no budget counts: freed pages, and the buffers of active connections in
//! HTTP/2 and TLS. See ADR 46.

use std::path::Path;

use headwater_core::security::PrincipalName;
use tokio::time::{Instant, sleep};

use super::allocator::ImmediatePurge;
use super::{LimitSource, MemoryLimit};
use crate::runtime::limits::{
    PRESSURE_CHECK_INTERVAL, PRESSURE_CONNECTIONS_MIN, PRESSURE_WARNING_INTERVAL,
};
use crate::runtime::net::OpenConnections;
use crate::runtime::platform::ResidentMemory;

/// When the resident memory reaches `PURGE_START_PERCENT` of the limit, the allocator starts to
/// return freed pages to the kernel at once. It stops doing so at `PURGE_END_PERCENT`.
const PURGE_START_PERCENT: u64 = 50;
const PURGE_END_PERCENT: u64 = 40;
/// Connections are closed once the resident memory reaches this percentage of the limit. The
/// program's code and the kernel need the rest.
const SHED_PERCENT: u64 = 80;
/// Each check divides the memory above [`SHED_PERCENT`] by this size, and closes that many
/// connections. That frees about half of the excess.
const SHED_STEP_BYTES: u64 = 256 << 10;

/// Runs until the future is dropped. Does nothing without Linux's `/proc`.
pub async fn relieve_pressure(limit_bytes: u64, connections: OpenConnections) {
    let Ok(resident) = ResidentMemory::open() else {
        return;
    };
    // Close connections only under a hard limit, at which the kernel would kill the process.
    let hard_limit_bytes = match MemoryLimit::detect(Path::new("/")) {
        Ok(MemoryLimit {
            bytes,
            source: LimitSource::Cgroup(_),
        }) => bytes,
        _ => u64::MAX,
    };
    let mut purge = None;
    let mut next_warning = Instant::now();
    while let Some(resident_bytes) = resident.anonymous_bytes() {
        if resident_bytes > limit_bytes / 100 * PURGE_START_PERCENT {
            purge.get_or_insert_with(ImmediatePurge::start);
        } else if resident_bytes < limit_bytes / 100 * PURGE_END_PERCENT {
            purge = None;
        }
        let excess = resident_bytes.saturating_sub(hard_limit_bytes / 100 * SHED_PERCENT);
        if let count @ 1.. = (excess / SHED_STEP_BYTES) as usize
            && let Some((tenant, closed)) = connections.shed(count, PRESSURE_CONNECTIONS_MIN)
            && next_warning <= Instant::now()
        {
            next_warning = Instant::now() + PRESSURE_WARNING_INTERVAL;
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
