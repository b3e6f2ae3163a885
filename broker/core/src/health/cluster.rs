//! Findings derived from the metadata, about the quorum, the brokers and their replicas.

use std::collections::BTreeSet;

use headwater_log::PartitionKey;

use super::finding::TOPICS_NAMED_MAX;
use super::{Finding, FindingReason as Reason, Severity, remedies};
use crate::ids::{BrokerId, PartitionIdx};
use crate::metadata::{
    AdminState, Broker as BrokerRecord, COMPACTION_LEVEL, Image, Partition, Topic,
};
use crate::peer::in_quorum;
use crate::quorum::Status;

/// The smallest replication factor that keeps two replicas in sync while a broker is down.
const RECOMMENDED_REPLICAS: usize = 3;

/// One broker's view of the cluster.
pub struct ClusterView<'a> {
    pub own_id: BrokerId,
    pub image: &'a Image,
    pub quorum: &'a Status,
    pub is_session_expired: bool,
    pub is_disk_stalled: bool,
    /// Whether this broker leads the partition, but serves no reads until another replica has
    /// confirmed its log.
    pub is_unverified_leader: &'a dyn Fn(PartitionKey) -> bool,
}

/// Returns the findings about the quorum, the brokers and their replicas.
pub fn cluster_findings(view: &ClusterView) -> Vec<Finding> {
    let image = view.image;
    let mut findings = Vec::from_iter(stalled_disk_finding(view));
    findings.extend(awaited_compaction_finding(image));
    if image.brokers().count() < 2 {
        findings.extend(under_min_isr_finding(image));
        findings.extend(replication_findings(image));
        return findings;
    }
    if !in_quorum(image, view.quorum, view.is_session_expired) {
        let voters = view.quorum.voters.current.len();
        let message = format!(
            "broker {} is not in contact with a leader of the metadata quorum, which needs {} of {voters} voters",
            view.own_id,
            voters / 2 + 1
        );
        findings.push(Finding::new(Reason::QuorumLost, "quorum", message));
    }
    findings.extend(divergence_finding(view));
    findings.extend(
        image
            .brokers()
            .filter(|it| it.fenced)
            .map(|broker| fenced_finding(image, broker)),
    );
    findings.extend(image.brokers().filter_map(impaired_finding));
    findings.extend(image.brokers().filter_map(|it| drained_finding(image, it)));
    findings.extend(unverified_leader_finding(view));
    findings.extend(unreplicated_finding(image));
    findings.extend(under_min_isr_finding(image));
    findings.extend(replication_findings(image));
    findings
}

fn stalled_disk_finding(view: &ClusterView) -> Option<Finding> {
    let broker = view.image.broker(view.own_id)?;
    view.is_disk_stalled.then(|| {
        let message = format!("the disk of broker {} does not respond", broker.id);
        Finding::new(Reason::StorageStalled, &broker.node_name, message)
    })
}

fn divergence_finding(view: &ClusterView) -> Option<Finding> {
    let divergence = view.quorum.divergence?;
    let (severity, state) = if divergence.is_repaired {
        (Severity::Warning, "the leader's snapshot has replaced it")
    } else {
        (Severity::Critical, "it waits for the leader's snapshot")
    };
    let (id, index) = (view.own_id, divergence.index);
    let message = format!("the metadata of broker {id} did not match entry {index}; {state}");
    Some(Finding {
        severity,
        ..Finding::new(Reason::MetadataDiverged, format!("broker {id}"), message)
    })
}

fn unverified_leader_finding(view: &ClusterView) -> Option<Finding> {
    let (image, own_id) = (view.image, view.own_id);
    let affected = AffectedPartitions::find(image, |topic, index, partition| {
        partition.isr == [own_id]
            && !partition.eligible.is_empty()
            && partition.eligible.iter().all(|id| is_down(image, *id))
            && (view.is_unverified_leader)(topic.id.partition(PartitionIdx(index as u32)))
    })?;
    let fault = format!(
        "that broker {own_id} cannot serve until {} can confirm its log",
        format_brokers(&affected.eligible)
    );
    let remedy = remedies::for_unverified_leader(image, &affected.eligible)?;
    Some(
        affected
            .finding(Reason::LeaderUnverified, &fault)
            .with_remedy(remedy),
    )
}

fn is_down(image: &Image, id: BrokerId) -> bool {
    image.broker(id).is_none_or(|broker| broker.fenced)
}

fn fenced_finding(image: &Image, broker: &BrokerRecord) -> Finding {
    let message = format!(
        "broker {} is down, unreachable or still starting, and leads no partitions",
        broker.id
    );
    Finding::new(Reason::BrokerFenced, &broker.node_name, message)
        .with_remedy(remedies::for_fenced_broker(image, broker.id))
}

fn impaired_finding(broker: &BrokerRecord) -> Option<Finding> {
    let cause = broker
        .impairment
        .filter(|it| it.is_active() && !broker.fenced)?;
    let message = format!("broker {} cannot take writes: {cause}", broker.id);
    Some(Finding::new(
        Reason::BrokerImpaired,
        &broker.node_name,
        message,
    ))
}

fn drained_finding(image: &Image, broker: &BrokerRecord) -> Option<Finding> {
    let BrokerRecord {
        id,
        replica_count: replicas,
        ..
    } = broker;
    let finding = |message| Finding::new(Reason::BrokerDrained, &broker.node_name, message);
    match broker.admin_state {
        AdminState::Active => None,
        AdminState::Drained => {
            let remedy = format!("run `headwater broker undrain {id}` to return it to service");
            Some(finding(format!("broker {id} is drained")).with_remedy(remedy))
        }
        AdminState::Leaving => {
            let mut partitions = image.all_partitions();
            let is_needed = partitions.any(|(_, it)| it.final_replicas().contains(id));
            let is_awaited = |it: &Partition| it.leader.is_none() && it.replicas.contains(id);
            let remedy = match (broker.fenced, is_needed) {
                (true, _) if image.all_partitions().any(|(_, it)| is_awaited(it)) => {
                    "start it again, because partitions without a leader wait for it; see NO_LEADER"
                        .to_owned()
                }
                (true, true) => remedies::replace_broker(image, *id, false),
                (true, false) => "wait until its replicas are rebuilt on other brokers".to_owned(),
                (false, true) => format!(
                    "run `headwater broker decommission {id}` again, because not all of its replicas are moving"
                ),
                (false, false) => "none; stop it once it has left".to_owned(),
            };
            let message =
                format!("broker {id} is leaving the cluster; it still holds {replicas} replicas");
            Some(finding(message).with_remedy(remedy))
        }
    }
}

fn is_under_min_isr(topic: &Topic, partition: &Partition) -> bool {
    partition.leader.is_some() && partition.isr.len() < topic.min_in_sync() as usize
}

fn under_min_isr_finding(image: &Image) -> Option<Finding> {
    let affected = AffectedPartitions::find(image, |topic, _, partition| {
        is_under_min_isr(topic, partition)
    })?;
    let fault =
        "with fewer replicas in sync than their topics require, which reject writes with acks=all";
    let finding = affected.finding(Reason::TooFewInSync, fault);
    Some(finding.with_remedy(affected.remedy(image)))
}

fn replication_findings(image: &Image) -> impl Iterator<Item = Finding> {
    let lagging = AffectedPartitions::find(image, |topic, _, partition| {
        let replicas = partition.final_replicas();
        let awaits_broker = |id: &BrokerId| !partition.isr.contains(id) && is_down(image, *id);
        partition.leader.is_some()
            && (partition.isr.len() < replicas.len() || replicas.iter().any(awaits_broker))
            && !is_under_min_isr(topic, partition)
    });
    let remaining_brokers = image.remaining_brokers().count();
    // The groups topic gains replicas automatically.
    let lacks_replicas = |topic: &Topic, partition: &Partition| {
        let factor = topic.replication_factor as usize;
        image.groups_topic() != Some(topic.id)
            && partition.final_replicas().len() < factor
            && factor <= remaining_brokers
    };
    let under_replicated = AffectedPartitions::find(image, |topic, _, partition| {
        lacks_replicas(topic, partition)
    });
    let leaderless = AffectedPartitions::find(image, |_, _, partition| partition.leader.is_none());
    let findings = [
        leaderless.map(|affected| {
            let fault = "without a leader, which can be neither written nor read";
            affected
                .finding(Reason::NoLeader, fault)
                .with_remedy(remedies::for_leaderless_partitions(image))
        }),
        lagging.map(|affected| {
            let finding =
                affected.finding(Reason::ReplicasBehind, "with replicas that are not in sync");
            finding.with_remedy(affected.remedy(image))
        }),
        under_replicated.map(|affected| {
            let fault = "with fewer replicas than their topic's replication factor";
            let finding = affected.finding(Reason::ReplicasBehind, fault);
            let topics = image.topics().filter(|topic| {
                let mut partitions = topic.partitions.iter();
                partitions.any(|partition| lacks_replicas(topic, partition))
            });
            let factors = topics.map(|topic| (topic, topic.replication_factor));
            finding.with_remedy(remedies::set_replication_factors(factors))
        }),
    ];
    findings.into_iter().flatten()
}

/// Reports topics with only one replica. The remedy is to add replicas, so nothing is reported if
/// too few brokers could host them.
fn unreplicated_finding(image: &Image) -> Option<Finding> {
    let hosts = image.brokers().filter(|broker| broker.accepts_replicas());
    let factor = hosts.take(RECOMMENDED_REPLICAS).count() as u32;
    let topics = || image.topics().filter(|topic| topic.replication_factor == 1);
    let count = topics().count();
    (count > 0 && factor > 1).then(|| {
        let names = topics()
            .take(TOPICS_NAMED_MAX)
            .map(|topic| topic.name.as_str());
        let message =
            format!("topics with one replica, which a single broker's failure stops: {count}");
        let edits = remedies::set_replication_factors(topics().map(|topic| (topic, factor)));
        Finding::new(
            Reason::TopicUnreplicated,
            Vec::from_iter(names).join(", "),
            message,
        )
        .with_remedy(format!("unless that is intended, {edits}"))
    })
}

/// The partitions affected by one fault.
#[derive(Default)]
struct AffectedPartitions<'a> {
    partition_count: usize,
    topic_count: usize,
    topic_names: Vec<&'a str>,
    leaders: BTreeSet<BrokerId>,
    out_of_sync: BTreeSet<BrokerId>,
    eligible: BTreeSet<BrokerId>,
}

impl<'a> AffectedPartitions<'a> {
    fn find(
        image: &'a Image,
        has_fault: impl Fn(&Topic, usize, &Partition) -> bool,
    ) -> Option<Self> {
        let mut affected = AffectedPartitions::default();
        for topic in image.all_topics() {
            let before = affected.partition_count;
            let partitions = topic.partitions.iter().enumerate();
            for (_, partition) in partitions.filter(|(index, it)| has_fault(topic, *index, it)) {
                affected.eligible.extend(&partition.eligible);
                affected.partition_count += 1;
                affected.leaders.extend(partition.leader);
                let replicas = partition.final_replicas().iter();
                let out_of_sync = replicas.filter(|id| !partition.isr.contains(id));
                affected.out_of_sync.extend(out_of_sync);
            }
            if affected.partition_count > before {
                affected.topic_count += 1;
                if affected.topic_names.len() < TOPICS_NAMED_MAX {
                    affected.topic_names.push(topic.name.as_str());
                }
            }
        }
        (affected.partition_count > 0).then_some(affected)
    }

    fn finding(&self, reason: Reason, fault: &str) -> Finding {
        let (count, topics) = (self.partition_count, self.topic_count);
        let message = format!("partitions {fault}: {count}; topics that have them: {topics}");
        Finding::new(reason, self.topic_names.join(", "), message)
    }

    fn remedy(&self, image: &Image) -> String {
        let (down, live): (BTreeSet<BrokerId>, _) =
            self.out_of_sync.iter().partition(|id| is_down(image, **id));
        if !down.is_empty() {
            return format!("bring back {}; see BROKER_FENCED", format_brokers(&down));
        }
        if live.is_empty() {
            return "raise the topic's replication factor, or lower its min_in_sync_replicas"
                .to_owned();
        }
        format!(
            "wait for {} to catch up; otherwise check the disks, and the network to the leaders ({})",
            format_brokers(&live),
            format_brokers(&self.leaders)
        )
    }
}

fn awaited_compaction_finding(image: &Image) -> Option<Finding> {
    let mut topics = image
        .topics_awaiting_compaction()
        .map(|it| it.name.as_str());
    let names: Vec<_> = topics.by_ref().take(TOPICS_NAMED_MAX).collect();
    let (count, level) = (names.len() + topics.count(), image.feature_level());
    (count > 0).then(|| {
        let message = format!(
            "compaction starts at feature level {COMPACTION_LEVEL}, and the cluster is at {level}; \
             topics that wait for it: {count}"
        );
        Finding::new(Reason::TopicNotCompacted, names.join(", "), message)
    })
}

fn format_brokers(ids: &BTreeSet<BrokerId>) -> String {
    let plural = if ids.len() == 1 { "" } else { "s" };
    let ids: Vec<_> = ids.iter().map(ToString::to_string).collect();
    format!("broker{plural} {}", ids.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::health::HealthReport;
    use crate::metadata::testing::{cluster, create, peer};
    use crate::metadata::{AdminState, Command};

    fn findings(image: &Image, is_disk_stalled: bool) -> Vec<Finding> {
        cluster_findings(&ClusterView {
            own_id: BrokerId(1),
            image,
            quorum: &Status::default(),
            is_session_expired: false,
            is_disk_stalled,
            is_unverified_leader: &|_| false,
        })
    }

    #[test]
    fn a_single_broker_with_a_stalled_disk_is_unhealthy() {
        let image = cluster(1);
        for is_disk_stalled in [false, true] {
            let report = HealthReport::from_iter(findings(&image, is_disk_stalled));
            assert_eq!(report.is_healthy(), !is_disk_stalled);
        }
    }

    #[test]
    fn a_leaving_broker_whose_replicas_do_not_move_needs_another_decommission() {
        let mut image = cluster(2);
        let mut topic = create("orders", 1, 2);
        topic.replication_factor = Some(1);
        image.apply(&Command::CreateTopic(topic)).unwrap();
        let mut broker = image.broker(BrokerId(2)).unwrap().clone();
        broker.admin_state = AdminState::Leaving;
        let remedy = drained_finding(&image, &broker).unwrap().remedy;
        assert!(remedy.contains("broker decommission 2"), "{remedy}");
    }

    #[test]
    fn a_single_broker_reports_a_partition_without_a_leader() {
        let mut image = cluster(2);
        let (broker, admin_state) = (BrokerId(2), AdminState::Leaving);
        let mut topic = create("orders", 1, 1);
        topic.replication_factor = Some(1);
        for command in [
            Command::SetAdminState {
                broker,
                admin_state,
            },
            Command::CreateTopic(topic),
            Command::FenceBroker(peer(&image, 1)),
            Command::RetireBroker { broker },
        ] {
            image.apply(&command).unwrap();
        }
        assert_eq!(image.brokers().count(), 1);
        let found = findings(&image, false);
        assert!(found.iter().any(|it| it.reason == Reason::NoLeader));
    }
}
