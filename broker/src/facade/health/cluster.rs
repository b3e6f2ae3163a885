//! What is wrong with the brokers of a cluster and with the replicas that they hold.

use headwater_core::metadata::{Duty, Image, Partition, Topic};
use headwater_core::quorum::Status;

use crate::findings::{Finding, FindingReason as Reason};

/// Topics that a finding names; the message says how many there are.
const TOPICS_NAMED_MAX: usize = 8;

/// All findings of a cluster of several brokers. One that is alone has none: it is there or it is not.
pub(super) fn findings(image: &Image, quorum: &Status) -> Vec<Finding> {
    if image.brokers().count() < 2 {
        return Vec::new();
    }
    let mut findings = Vec::new();
    if quorum.leader.is_none() {
        let voters = quorum.voters.present.len();
        let message = format!(
            "the metadata quorum has no leader; {} of {voters} are needed",
            voters / 2 + 1
        );
        findings.push(Finding::new(Reason::QuorumLost, "quorum", message));
    }
    for broker in image.brokers().filter(|broker| broker.fenced) {
        let message = format!(
            "broker {} is down, unreachable or still starting; other brokers lead its partitions",
            broker.id
        );
        let name = broker.node_name.clone();
        findings.push(Finding::new(Reason::BrokerFenced, name, message));
    }
    for broker in image.brokers().filter(|broker| broker.duty != Duty::Full) {
        let does = match broker.duty {
            Duty::Leaving => format!(
                "is leaving the cluster; it still holds {} replicas",
                broker.replicas
            ),
            Duty::Drained | Duty::Full => "is drained".to_owned(),
        };
        let message = format!("broker {} {does}", broker.id);
        let name = broker.node_name.clone();
        let finding = Finding::new(Reason::BrokerDrained, name, message);
        findings.push(match broker.duty {
            Duty::Leaving => finding.with_remedy("none; stop it once it has left"),
            Duty::Drained | Duty::Full => finding,
        });
    }
    let without_leader = |_: &Topic, partition: &Partition| partition.leader.is_none();
    let too_few = |topic: &Topic, partition: &Partition| {
        partition.leader.is_some() && partition.isr.len() < topic.min_in_sync() as usize
    };
    let behind = |topic: &Topic, partition: &Partition| {
        partition.isr.len() < partition.final_replicas().len() && !too_few(topic, partition)
    };
    findings.extend(partitions(
        image,
        Reason::NoLeader,
        "without a leader, which can be neither written nor read",
        without_leader,
    ));
    findings.extend(partitions(
        image,
        Reason::TooFewInSync,
        "with fewer replicas in sync than their topics require, which reject writes with acks=all",
        too_few,
    ));
    findings.extend(partitions(
        image,
        Reason::ReplicasBehind,
        "with replicas that are not in sync",
        |topic, partition| partition.leader.is_some() && behind(topic, partition),
    ));
    findings
}

/// One finding for all partitions that have a fault.
fn partitions(
    image: &Image,
    reason: Reason,
    fault: &str,
    has_fault: impl Fn(&Topic, &Partition) -> bool,
) -> Option<Finding> {
    let (mut names, mut topics, mut count) = (Vec::new(), 0, 0);
    for topic in image.all_topics() {
        let faulty = topic.partitions.iter();
        let faulty = faulty
            .filter(|partition| has_fault(topic, partition))
            .count();
        count += faulty;
        topics += usize::from(faulty > 0);
        if faulty > 0 && names.len() < TOPICS_NAMED_MAX {
            names.push(topic.name.as_str());
        }
    }
    let message = format!("partitions {fault}: {count}; topics that have them: {topics}");
    (count > 0).then(|| Finding::new(reason, names.join(", "), message))
}
