//! Describes what a broker that is down waits for, and when the wait ends.

use headwater_crds::{BROKERS_MAX, Cluster, Readiness};
use headwater_proto::internal::v1::{GetMembersResponse, Member, RepairProgress};
use k8s_openapi::jiff::Timestamp;

use super::{Space, waits};
use crate::cluster::dereference::ObservedState;
use crate::cluster::slot::Slot;
use crate::cluster::{observe, repair};

/// Appends the state of each wait and repair to the message of a Cluster that is not ready.
pub(in crate::cluster) fn append(
    cluster: &Cluster,
    observed: &ObservedState,
    now: Timestamp,
    readiness: Readiness,
) -> Readiness {
    let Some(quorum) = &observed.quorum else {
        return readiness;
    };
    let describe = |slot: &Slot| {
        let member = waits::fenced_member(slot, quorum)?;
        let since = slot.last_status.fenced_since.as_ref()?.0;
        let replicas = || describe_replicas(cluster, observed, quorum, slot, member, since);
        let state = match waits::abandon_time(cluster, slot, now) {
            None => replicas(),
            Some(time) if repair::has_enough_copies(slot, member, quorum, Space::Presumed) => {
                format!("its claim is deleted at {time:.0}, and a new broker replaces it")
            }
            Some(time) => format!(
                "{}; its claim is kept until {time:.0}, and until all other brokers and partitions \
                 are available and its data has enough copies elsewhere",
                replicas()
            ),
        };
        Some(format!(
            ". Broker {} of pod {} has been fenced since {since:.0}; {state}",
            member.broker_id, slot.name
        ))
    };
    let waits: String = observed.slots.iter().filter_map(describe).collect();
    readiness.map_message(|message| format!("{message}{waits}"))
}

fn describe_replicas(
    cluster: &Cluster,
    observed: &ObservedState,
    quorum: &GetMembersResponse,
    slot: &Slot,
    member: &Member,
    since: Timestamp,
) -> String {
    let Some(progress) = member.repair else {
        return "the brokers' version cannot copy its replicas to other brokers, so bring it back \
                or replace its volume"
            .to_owned();
    };
    if !slot.last_status.repairing {
        let time = waits::repair_time(&cluster.spec, since, member, quorum);
        return format!("unless it returns, its replicas are copied to other brokers at {time:.0}");
    }
    if repair::is_repaired(slot, quorum) {
        return "all its replicas have been copied, but drains wait until it returns or is \
                replaced, and rollouts until its pod runs again"
            .to_owned();
    }
    let RepairProgress {
        movable,
        copying,
        without_host,
        without_source,
        ..
    } = progress;
    let mut parts = Vec::new();
    if movable > 0 && !repair::are_leaders_verified(observed) {
        parts.push(
            "its replicas stay until all brokers confirm that no leader is unverified".into(),
        );
    } else if movable > 0 {
        parts.push(format!("{movable} of its replicas wait to be copied"));
    }
    if copying > 0 {
        parts.push(format!("its replicas are being copied, {copying} to go"));
    }
    if without_host > 0 {
        let cause = missing_host(cluster, observed);
        parts.push(format!(
            "{without_host} of its partitions need another broker for their missing copy{cause}"
        ));
    }
    if without_source > 0 {
        parts.push(format!(
            "{without_source} of its partitions have no complete copy on a live broker, and wait \
             for it"
        ));
    }
    parts.join("; ")
}

/// Explains why no broker takes the missing copies.
fn missing_host(cluster: &Cluster, observed: &ObservedState) -> String {
    let count = repair::slot_count(cluster, observed);
    let (slots, _) = observed.split_slots_at(count);
    let spares = slots.iter().skip(cluster.replicas() as usize);
    let mut awaited = spares.filter(|slot| !slot.last_status.repairing);
    if let Some(blocker) = awaited.find_map(observe::blocker) {
        format!(" (the spare broker is not up: {})", blocker.message())
    } else if slots.len() == BROKERS_MAX {
        format!(" (a Cluster has at most {BROKERS_MAX} brokers)")
    } else if slots.len() < count as usize {
        " (a spare broker is being added)".to_owned()
    } else {
        " (each other broker has a replica, or is down, drained, impaired or full)".to_owned()
    }
}
