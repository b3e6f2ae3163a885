//! Builds the remedies of health findings: commands for the operator, with arguments from the
//! metadata. Topic names are safe in a shell, so they are not quoted.

use std::collections::BTreeSet;

use crate::ids::BrokerId;
use crate::metadata::{Image, Partition, Topic};
use crate::placement::default_replacement;

/// Maximum number of commands in a remedy, which keeps it readable. Once these commands have run,
/// the finding shows the next ones.
const COMMANDS_MAX: usize = 8;

fn list(mut commands: impl Iterator<Item = String>) -> String {
    let shown: Vec<String> = commands.by_ref().take(COMMANDS_MAX).collect();
    let more = commands
        .next()
        .map(|_| ", and check the health again for more");
    shown.join(", ") + more.unwrap_or_default()
}

/// Returns the steps that replace a broker whose disk is lost.
pub(super) fn replace_broker(image: &Image, old: BrokerId, accepts_loss: bool) -> String {
    let flag = if accepts_loss { " --accept-loss" } else { "" };
    let mut hosts = image.brokers().filter(|broker| broker.accepts_replicas());
    let empty = hosts.find(|broker| broker.replica_count == 0);
    match default_replacement(image, old).or(empty.map(|broker| broker.id)) {
        Some(new) => format!("run `headwater broker replace {old} --by {new}{flag}`"),
        None => format!(
            "start a broker with an empty data directory, then run `headwater broker replace {old}{flag}`"
        ),
    }
}

pub(super) fn for_fenced_broker(image: &Image, broker: BrokerId) -> String {
    let start = "restart it if it is down, otherwise check its log, disk and network";
    if !image.last_copies_on(broker).is_empty() {
        return format!("{start}; it has the last copy of some partitions, see NO_LEADER");
    }
    let replace = replace_broker(image, broker, false);
    format!(
        "{start}; only if its disk is lost, {replace}. On Kubernetes, see the Cluster's Ready \
         condition instead"
    )
}

/// Returns the remedy for a leader that waits for the `awaited` brokers. Each of them needs its own
/// replacement, so the commands are shown for the first one only.
pub(super) fn for_unverified_leader(image: &Image, awaited: &BTreeSet<BrokerId>) -> Option<String> {
    let old = *awaited.first()?;
    Some(format!(
        "start one of those brokers; only if their disks are lost, replace each, which discards \
         the records that only they held. For broker {old}, {}",
        replace_broker(image, old, false)
    ))
}

pub(super) fn for_leaderless_partitions(image: &Image) -> String {
    let leaderless = || {
        image.all_topics().flat_map(|topic| {
            let partitions = topic.partitions.iter().enumerate();
            partitions
                .filter(|(_, partition)| partition.leader.is_none())
                .map(move |(index, partition)| (&topic.name, index, partition))
        })
    };
    let elections = list(leaderless().filter_map(|(topic, index, partition)| {
        let broker = unclean_candidate(image, partition)?;
        Some(format!(
            "`headwater cluster elect-leader {topic} {index} --broker {broker} --accept-loss`"
        ))
    }));
    let start = "restart the brokers that hold the replicas";
    if !elections.is_empty() {
        return format!(
            "{start}; only if their disks are lost, give up the records that the live replicas \
             lack with {elections}"
        );
    }
    // The remedy tells the operator to replace one broker and to accept the loss of its records.
    // Only the holder of a partition's last copy needs that consent, and brokers that are already
    // being replaced do not count as holding a copy. So prefer a broker that is not being replaced
    // yet.
    let holders = leaderless().flat_map(|(_, _, partition)| &partition.replicas);
    let down = holders
        .filter_map(|id| image.broker(*id))
        .filter(|broker| broker.fenced);
    match down.min_by_key(|broker| broker.is_being_replaced()) {
        Some(broker) => format!(
            "{start}; only if their disks are lost, give up the records that only they held: {}",
            replace_broker(image, broker.id, true)
        ),
        None => start.to_owned(),
    }
}

/// Returns a replica to name in an unclean election. Any live one will do, because the election
/// picks the best copy even if another was named.
fn unclean_candidate(image: &Image, partition: &Partition) -> Option<BrokerId> {
    let mut replicas = partition.replicas.iter().copied();
    replicas.find(|id| image.broker(*id).is_some_and(|broker| !broker.fenced))
}

pub(super) fn set_replication_factors<'a>(
    factors: impl Iterator<Item = (&'a Topic, u32)>,
) -> String {
    let edit = |(topic, factor): (&Topic, u32)| {
        format!(
            "`headwater topic edit {} --replication-factor {factor}`",
            topic.name
        )
    };
    format!("run {}", list(factors.map(edit)))
}
