//! Limits the memory that no budget counts: freed pages, and the buffers of active connections in
//! HTTP/2, TLS and the kernel. See ADRs 46 and 64.

use std::path::Path;

use headwater_core::security::PrincipalName;
use tokio::time::{Instant, sleep};

use super::allocator::ImmediatePurge;
use super::charged::{CgroupStat, Charged};
use super::{LimitSource, MemoryLimit};
use crate::runtime::findings::{Finding, FindingReason, Findings};
use crate::runtime::limits::{
    MEMORY_FINDING_LIFETIME, MIB, PRESSURE_CHECK_INTERVAL, PRESSURE_CONNECTIONS_MIN,
    PRESSURE_WARNING_INTERVAL,
};
use crate::runtime::net::OpenConnections;
use crate::runtime::platform::ResidentMemory;

/// When the resident memory reaches `PURGE_START_PERCENT` of the limit, the allocator starts to
/// return freed pages to the kernel at once. It stops doing so at `PURGE_END_PERCENT`.
const PURGE_START_PERCENT: u64 = 50;
const PURGE_END_PERCENT: u64 = 40;
/// Connections are closed once unreclaimable memory reaches this percentage of the cgroup's limit.
/// The program's code and the page cache need the rest.
const SHED_PERCENT: u64 = 80;
/// Each check divides the memory above [`SHED_PERCENT`] by this size, and closes that many
/// connections. That frees about half of the excess.
const SHED_STEP_BYTES: u64 = 256 << 10;

/// Runs until the future is dropped. Does nothing without Linux's `/proc`.
pub async fn relieve_pressure(
    limit_bytes: u64,
    connections: OpenConnections,
    findings: Findings,
    node_name: String,
) {
    let Ok(resident) = ResidentMemory::open() else {
        return;
    };
    // Close connections only under a hard limit, at which the kernel would kill the process.
    let (hard_limit_bytes, cgroup) = match MemoryLimit::detect(Path::new("/")) {
        Ok(MemoryLimit {
            bytes,
            source: LimitSource::Cgroup(file),
        }) => (bytes, CgroupStat::open(&file)),
        _ => (u64::MAX, None),
    };
    let mut purge = None;
    let mut next_warning = Instant::now();
    let mut finding_expiry = None;
    while let Some(resident_bytes) = resident.anonymous_bytes() {
        if resident_bytes > limit_bytes / 100 * PURGE_START_PERCENT {
            purge.get_or_insert_with(ImmediatePurge::start);
        } else if resident_bytes < limit_bytes / 100 * PURGE_END_PERCENT {
            purge = None;
        }
        let charged = cgroup.as_ref().and_then(CgroupStat::read);
        let charged = charged.unwrap_or(Charged {
            anonymous_bytes: resident_bytes,
            ..Charged::default()
        });
        let threshold_bytes = hard_limit_bytes / 100 * SHED_PERCENT;
        let excess = charged.total_bytes().saturating_sub(threshold_bytes);
        if excess > 0 {
            if finding_expiry.is_none() {
                findings.add(nearly_full(&node_name, charged, hard_limit_bytes));
            }
            finding_expiry = Some(Instant::now() + MEMORY_FINDING_LIFETIME);
        } else if finding_expiry.is_some_and(|it| it <= Instant::now()) {
            finding_expiry = None;
            findings.remove(FindingReason::MemoryNearlyFull, &node_name);
        }
        if let count @ 1.. = (excess / SHED_STEP_BYTES) as usize
            && let Some((tenant, closed)) = connections.shed(count, PRESSURE_CONNECTIONS_MIN)
            && next_warning <= Instant::now()
        {
            next_warning = Instant::now() + PRESSURE_WARNING_INTERVAL;
            tracing::warn!(
                tenant = tenant.as_ref().map(PrincipalName::as_str),
                closed,
                resident_bytes,
                socket_bytes = charged.socket_bytes,
                "closing connections because memory is nearly full; raise the memory limit, or \
                 give this tenant a quota of connections"
            );
        }
        sleep(PRESSURE_CHECK_INTERVAL).await;
    }
}

fn nearly_full(node_name: &str, charged: Charged, hard_limit_bytes: u64) -> Finding {
    let message = format!(
        "unreclaimable memory exceeded {SHED_PERCENT}% of the limit of {} MiB, with {charged}",
        hard_limit_bytes / MIB
    );
    Finding::new(FindingReason::MemoryNearlyFull, node_name, message)
}
