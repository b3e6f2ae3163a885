//! The two waits of `spec.replaceAfterSeconds`, as the status records them (ADR 72).
//!
//! Each starts when the operator first sees its event, which is never earlier than the event.

use headwater_crds::{BrokerStatus, CHECK_INTERVAL, Cluster, ClusterSpec};
use headwater_proto::internal::v1::{GetMembersResponse, Member};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::{SignedDuration, Timestamp};

use crate::cluster::dereference::ObservedState;
use crate::cluster::slot::Slot;
use crate::cluster::volume::StrandedVolume;

/// Default of `spec.replaceAfterSeconds`: long enough for a host to reboot and register again.
const REPLACE_AFTER_SECONDS_DEFAULT: i64 = 900;
/// A restart fences a broker too, and must not start a repair even if the spec allows no wait.
const REPAIR_AFTER_SECONDS_MIN: i64 = 30;
/// A running operator renews `status.checkedAt` about once per interval. An age of this many
/// intervals means that nobody has watched the Nodes.
const UNOBSERVED_AFTER_INTERVALS: u32 = 3;

fn replace_after_seconds(spec: &ClusterSpec) -> i64 {
    spec.replace_after_seconds
        .unwrap_or(REPLACE_AFTER_SECONDS_DEFAULT)
}

fn after(start: Timestamp, seconds: i64) -> Timestamp {
    let end = start.checked_add(SignedDuration::from_secs(seconds));
    end.unwrap_or(Timestamp::MAX)
}

/// Returns the member that a slot waits for: a fenced one, unless the slot has a live successor.
pub(super) fn fenced_member<'a>(slot: &Slot, quorum: &'a GetMembersResponse) -> Option<&'a Member> {
    if slot.members(quorum).any(|member| !member.fenced) {
        return None;
    }
    slot.members(quorum).find(|member| !member.only_last_copies)
}

/// Returns the time at which the repair of a broker that has been fenced `since` then starts. If a
/// live broker is empty, it was probably added for this purpose, so the shortest wait applies.
pub(super) fn repair_time(
    spec: &ClusterSpec,
    since: Timestamp,
    member: &Member,
    quorum: &GetMembersResponse,
) -> Timestamp {
    let is_empty = |other: &Member| !other.fenced && !other.leaving && !other.assigned;
    let has_new_host =
        quorum.members.iter().any(is_empty) && member.repair.is_some_and(|it| it.movable > 0);
    let seconds = if has_new_host {
        0
    } else {
        replace_after_seconds(spec)
    };
    after(since, seconds.max(REPAIR_AFTER_SECONDS_MIN))
}

/// Returns the time from which a volume that was lost with its Node may be given up.
pub(super) fn abandon_time(cluster: &Cluster, slot: &Slot, now: Timestamp) -> Option<Timestamp> {
    let since = node_deleted_since(cluster, slot, now)?;
    Some(after(since, replace_after_seconds(&cluster.spec)))
}

/// The Node may have returned and been deleted again while the operator did not look. So the wait
/// starts again after a gap in the observations, and when the pod is newer than the recorded time.
fn node_deleted_since(cluster: &Cluster, slot: &Slot, now: Timestamp) -> Option<Timestamp> {
    if slot.stranded != Some(StrandedVolume::LostWithNode) {
        return None;
    }
    let checked_at = cluster
        .status
        .as_ref()
        .and_then(|it| it.checked_at.as_ref());
    let is_observed = checked_at.is_some_and(|checked| {
        now.duration_since(checked.0).unsigned_abs() <= CHECK_INTERVAL * UNOBSERVED_AFTER_INTERVALS
    });
    let pending_since = slot
        .unschedulable()
        .and_then(|it| it.last_transition_time.as_ref());
    let recorded = slot.last_status.node_deleted_since.as_ref();
    let recorded = recorded.filter(|it| is_observed && pending_since <= Some(*it));
    Some(recorded.map_or(now, |it| it.0))
}

/// Starts, ends or resets the waits in the status of a slot's broker.
pub(in crate::cluster) fn record(
    broker: &mut BrokerStatus,
    cluster: &Cluster,
    slot: &Slot,
    observed: &ObservedState,
    now: Timestamp,
) {
    broker.node_deleted_since = node_deleted_since(cluster, slot, now).map(Time);
    // Without a quorum, nothing is known about fencing.
    let Some(quorum) = &observed.quorum else {
        return;
    };
    let Some(member) = fenced_member(slot, quorum) else {
        broker.fenced_since = None;
        broker.repairing = false;
        return;
    };
    let since = broker.fenced_since.get_or_insert(Time(now)).0;
    broker.repairing |=
        member.repair.is_some() && now >= repair_time(&cluster.spec, since, member, quorum);
}
