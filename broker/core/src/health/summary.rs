//! The state of a cluster in one sentence.

use super::{FindingReason, ReportedFinding, Severity};
use crate::metadata::Image;

/// Returns the sentence, and the severity of its worst part if there is a problem.
pub fn summarize(
    image: &Image,
    is_in_quorum: bool,
    findings: &[ReportedFinding],
) -> (Option<Severity>, String) {
    if !is_in_quorum {
        let sentence =
            "This broker cannot reach the quorum, so its view of the cluster may be outdated.";
        return (Some(Severity::Critical), sentence.to_owned());
    }
    let (mut unwritable, mut behind) = (0, 0);
    for topic in image.all_topics() {
        for partition in &topic.partitions {
            let in_sync = partition.isr.len();
            if partition.leader.is_none() || in_sync < topic.min_in_sync() as usize {
                unwritable += 1;
            } else if in_sync < partition.final_replicas().len() {
                behind += 1;
            }
        }
    }
    let unreachable = findings
        .iter()
        .filter(|it| it.reason == FindingReason::BrokerUnreachable.name())
        .count();
    if unreachable > 0 {
        let sentence = counted(unreachable, "broker does", "brokers do")
            + " not respond, so the state of the cluster is not fully known.";
        return (findings.iter().map(|it| it.severity).max(), sentence);
    }
    let (total, up) = (
        image.brokers().count(),
        image.brokers().filter(|it| !it.fenced).count(),
    );
    let brokers = match (up, total) {
        (1, 1) => "The broker is up".to_owned(),
        _ if up == total => format!("All {total} brokers are up"),
        (1, _) => format!("1 of {total} brokers is up"),
        _ => format!("{up} of {total} brokers are up"),
    };
    let (partitions, severity) = match (unwritable, behind) {
        (0, 0) => (
            "every partition is in sync".to_owned(),
            (up < total).then_some(Severity::Warning),
        ),
        (0, count) => (
            counted(count, "partition lacks", "partitions lack") + " a replica",
            Some(Severity::Warning),
        ),
        (count, _) => (
            counted(count, "partition takes", "partitions take") + " no writes",
            Some(Severity::Critical),
        ),
    };
    let problems = findings
        .iter()
        .map(|it| it.severity)
        .filter(|it| *it > Severity::Info);
    let sentence = match problems.clone().count() {
        0 => format!("{brokers}, and {partitions}."),
        count => format!(
            "{brokers}, {partitions}, and {} attention.",
            counted(count, "finding needs", "findings need")
        ),
    };
    (problems.max().max(severity), sentence)
}

fn counted(count: usize, singular: &str, plural: &str) -> String {
    format!("{count} {}", if count == 1 { singular } else { plural })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::Command;
    use crate::metadata::testing::{cluster, create, peer};

    #[test]
    fn the_sentence_follows_the_brokers_that_fail() {
        let mut image = cluster(3);
        image
            .apply(&Command::CreateTopic(create("orders", 1, 2)))
            .unwrap();
        let expected = [
            (
                None,
                "All 3 brokers are up, and every partition is in sync.",
            ),
            (
                Some(Severity::Warning),
                "2 of 3 brokers are up, and 2 partitions lack a replica.",
            ),
            (
                Some(Severity::Critical),
                "1 of 3 brokers is up, and 2 partitions take no writes.",
            ),
        ];
        for (broker, (severity, sentence)) in (1..).zip(expected) {
            assert_eq!(
                summarize(&image, true, &[]),
                (severity, sentence.to_owned())
            );
            image
                .apply(&Command::FenceBroker(peer(&image, broker)))
                .unwrap();
        }
        let unreachable = ReportedFinding {
            reason: FindingReason::BrokerUnreachable.name().to_owned(),
            severity: Severity::Warning,
            subject: String::new(),
            message: String::new(),
            remedy: String::new(),
            brokers: Vec::new(),
        };
        assert!(
            summarize(&cluster(3), true, &[unreachable])
                .1
                .starts_with("1 broker does not respond")
        );
        assert_eq!(
            summarize(&cluster(3), false, &[]).0,
            Some(Severity::Critical)
        );
    }
}
