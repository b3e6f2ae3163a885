//! Turns the reconciler's events into findings.

use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{Image, Partition};
use headwater_core::node::{Conflict, ReconcileEvent};
use headwater_log::{Log, PartitionKey, RecoveryReport};

use crate::runtime::findings::{Finding, FindingReason, Findings, Severity};

pub(super) fn raise(findings: &Findings, image: &Image, own_id: BrokerId, event: ReconcileEvent) {
    let topic = |key: PartitionKey| {
        let topic = image.topic_by_id(TopicId(key.topic));
        topic.map_or_else(|| key.topic.to_string(), |it| it.name.to_string())
    };
    let subject = |key: PartitionKey| format!("{}/{}", topic(key), key.index);
    match event {
        ReconcileEvent::Opened(key, report) => {
            raise_for_recovery(findings, &topic(key), key.index, &report);
        }
        ReconcileEvent::Offline(key, error) => {
            let message = format!("the partition's log could not be opened: {error}");
            let offline = Finding::new(FindingReason::PartitionOffline, subject(key), message);
            findings.add(if error.is_full() {
                offline.with_remedy("free space on the disk, then restart the broker")
            } else {
                offline
            });
        }
        ReconcileEvent::Rebuilt(key) => {
            findings.remove(FindingReason::DataLoss, &subject(key));
            let message = format!(
                "the replica on broker {own_id} was damaged and was deleted, to be copied from the leader"
            );
            findings.add(Finding::new(
                FindingReason::ReplicaRebuilt,
                subject(key),
                message,
            ));
        }
        ReconcileEvent::Quarantined(key, name) => {
            let message = format!(
                "the former replica of {} on broker {own_id} holds records that an unclean election \
                 has lost, and was moved to quarantine/{name}",
                subject(key)
            );
            findings.add(Finding::new(FindingReason::Quarantined, name, message));
        }
        ReconcileEvent::LossPossible(key) => findings.add(Finding::unrecorded_loss(
            subject(key),
            "every in-sync replica may have lost writes, and one of them now leads; recently \
             acknowledged records may be missing",
        )),
        ReconcileEvent::Conflicts(conflicts) => {
            let conflicts: Vec<Finding> = conflicts
                .iter()
                .map(|conflict| conflict_finding(image, conflict, &topic(conflict.key), own_id))
                .collect();
            let reasons = [
                FindingReason::TruncationRefused,
                FindingReason::RemovedReplicaKept,
            ];
            findings.resolve(|it| reasons.contains(&it.reason) && !conflicts.contains(it));
            conflicts.into_iter().for_each(|it| findings.add(it));
        }
    }
}

fn conflict_finding(image: &Image, conflict: &Conflict, topic: &str, own_id: BrokerId) -> Finding {
    let index = conflict.key.index.to_string();
    let subject = format!("{topic}/{index}");
    let message = format!(
        "broker {own_id} holds the committed records {} to {} in {}, and the leader does not",
        conflict.from,
        conflict.committed.get() - 1,
        Log::dir(conflict.key).display()
    );
    if !conflict.is_removed {
        return Finding::new(FindingReason::TruncationRefused, subject, message);
    }
    // The finding suggests a command that moves the partition to this broker. A move must keep the
    // number of replicas, so put this broker first in the list, and drop the last replica.
    let current = image.partition(conflict.key).map(Partition::final_replicas);
    let current = current.unwrap_or_default();
    let others = current.iter().filter(|id| **id != own_id);
    let target = [&own_id].into_iter().chain(others).take(current.len());
    let target: Vec<String> = target.map(ToString::to_string).collect();
    Finding::new(FindingReason::RemovedReplicaKept, subject, message).with_arguments([
        topic,
        &index,
        "--to",
        &target.join(","),
    ])
}

fn raise_for_recovery(findings: &Findings, topic: &str, partition: u32, report: &RecoveryReport) {
    let finding =
        |reason, message: String| Finding::new(reason, format!("{topic}/{partition}"), message);
    for range in &report.damaged {
        findings.add(Finding::damage(topic, partition, range));
    }
    if let Some(truncation) = report
        .truncation
        .as_ref()
        .filter(|truncation| truncation.nonzero_bytes > 0)
    {
        let truncation = format!(
            "{} bytes after offset {} were not a complete batch and were truncated",
            truncation.bytes, truncation.offset
        );
        if report.mark_lost {
            let message = format!(
                "{truncation}; the sync marks are lost, so these bytes may have been acknowledged"
            );
            findings.add(Finding {
                severity: Severity::Critical,
                remedy: "check the disk; compare with the producers' records".to_owned(),
                ..finding(FindingReason::DataLossPossible, message)
            });
        } else {
            let message = format!("{truncation}; they had never been confirmed as synced");
            findings.add(finding(FindingReason::LogCut, message));
        }
    }
    if report.start_lost {
        let message = "the recorded log start could not be read; deleted records may reappear";
        findings
            .add(finding(FindingReason::LogStartLost, message.to_owned()).with_arguments([topic]));
    }
    if report.epochs_rebuilt {
        let message = "the epochs file was damaged and has been rebuilt from the batches";
        findings.add(finding(FindingReason::EpochsRebuilt, message.to_owned()));
    }
    if report.mark_lost {
        let message = "both sync marks were damaged; the whole log is treated as synced";
        findings.add(finding(FindingReason::SyncMarkLost, message.to_owned()));
    }
}
