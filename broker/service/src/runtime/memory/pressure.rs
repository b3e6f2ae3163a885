//! Limits the memory that no budget counts: freed pages, and the buffers of active connections in
//! HTTP/2, TLS and the kernel. See ADRs 46 and 64.

use std::convert::Infallible;
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Instant;

use headwater_core::security::PrincipalName;

use super::allocator::ImmediatePurge;
use super::charged::{CgroupStat, Charged};
use super::{LimitSource, MemoryLimit, Pool};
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
/// Connections are also closed if that memory would reach this percentage once the responses have
/// taken their whole budget. Small requests can fill that budget faster than connections close.
const SHED_PROJECTED_PERCENT: u64 = 90;
/// Each check divides the excess by this size, and closes that many connections. That frees about
/// half of the excess.
const SHED_STEP_BYTES: u64 = 256 << 10;

/// Runs until the future is dropped. Does nothing without Linux's `/proc`.
///
/// The checks have a thread of their own. As a task, each would wait behind the thousands of calls
/// whose memory it must limit.
pub async fn relieve_pressure(
    limit_bytes: u64,
    responses: Pool,
    connections: OpenConnections,
    findings: Findings,
    node_name: String,
) {
    let (_stop, stopped) = mpsc::channel();
    let run = move || {
        watch(
            limit_bytes,
            &responses,
            &connections,
            &findings,
            &node_name,
            &stopped,
        )
    };
    let thread = std::thread::Builder::new().name("memory".to_owned());
    match thread.spawn(run) {
        Ok(_) => std::future::pending().await,
        Err(error) => tracing::error!(
            %error,
            "cannot start the thread that frees memory when it is nearly full; raise the limit of \
             processes, and restart the broker"
        ),
    }
}

fn watch(
    limit_bytes: u64,
    responses: &Pool,
    connections: &OpenConnections,
    findings: &Findings,
    node_name: &str,
    stopped: &Receiver<Infallible>,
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
        let unused_bytes = responses.unused() as u64;
        let excess = excess_bytes(charged.total_bytes(), unused_bytes, hard_limit_bytes);
        if excess > 0 {
            if finding_expiry.is_none() {
                findings.add(nearly_full(node_name, charged, hard_limit_bytes));
            }
            finding_expiry = Some(Instant::now() + MEMORY_FINDING_LIFETIME);
        } else if finding_expiry.is_some_and(|it| it <= Instant::now()) {
            finding_expiry = None;
            findings.remove(FindingReason::MemoryNearlyFull, node_name);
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
        if stopped.recv_timeout(PRESSURE_CHECK_INTERVAL) == Err(RecvTimeoutError::Disconnected) {
            return;
        }
    }
}

/// Returns the memory that closed connections should free, if responses may take `unused_bytes` more.
fn excess_bytes(charged_bytes: u64, unused_bytes: u64, hard_limit_bytes: u64) -> u64 {
    let above = |bytes: u64, percent: u64| bytes.saturating_sub(hard_limit_bytes / 100 * percent);
    let projected = above(charged_bytes + unused_bytes, SHED_PROJECTED_PERCENT);
    above(charged_bytes, SHED_PERCENT).max(projected)
}

fn nearly_full(node_name: &str, charged: Charged, hard_limit_bytes: u64) -> Finding {
    let message = format!(
        "unreclaimable memory came close to the limit of {} MiB, with {charged}",
        hard_limit_bytes / MIB
    );
    Finding::new(FindingReason::MemoryNearlyFull, node_name, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn excess_mib(charged: u64, unused: u64, limit: u64) -> u64 {
        excess_bytes(charged * MIB, unused * MIB, limit * MIB) / MIB
    }

    #[test]
    fn a_small_broker_keeps_room_for_its_responses() {
        assert_eq!(excess_mib(130, 26, 176), 0);
        assert_eq!(excess_mib(140, 26, 176), 7);
    }

    #[test]
    fn responses_that_hold_their_memory_count_once() {
        assert_eq!(excess_mib(140, 0, 176), 0);
        assert_eq!(excess_mib(150, 0, 176), 9);
    }

    #[test]
    fn nothing_is_shed_without_a_hard_limit() {
        assert_eq!(excess_bytes(1 << 40, 1 << 40, u64::MAX), 0);
    }
}
