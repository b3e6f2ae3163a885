//! Reads a source's facts and applies the rules to them.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use headwater_core::metadata::NameFilter;
use headwater_kafka_client::KafkaSource;
use headwater_mirror::limits::NAMES_PER_REQUEST_MAX;
use headwater_mirror::source::{NodeId, Source as _, SourceError, SourcePartition, SourceTopic};

use super::findings::{Check, Findings};
use super::report::{Report, TopicSize};
use super::{partitions, rules};

/// Brokers that are checked at once. Each holds one fetch response in memory.
const PARALLEL_BROKERS_MAX: usize = 8;

/// The part of the source that would be mirrored.
pub(super) struct Scope {
    pub(super) topics: NameFilter,
    pub(super) groups: NameFilter,
    /// The assumed rate of the copy. Always above 0.
    pub(super) bytes_per_second: u64,
}

struct Survey<'a> {
    source: &'a KafkaSource,
    scope: &'a Scope,
    findings: Findings,
    report: Report,
}

pub(super) async fn run(source: &KafkaSource, scope: &Scope) -> Report {
    let mut survey = Survey {
        source,
        scope,
        findings: Findings::default(),
        report: Report::default(),
    };
    match survey.check_all().await {
        Ok(()) => survey.report.passed = survey.findings.passed(),
        Err(error) => survey.findings.block(Check::Brokers, "", error),
    }
    Report {
        findings: survey.findings.into_list(),
        assumed_bytes_per_second: scope.bytes_per_second,
        ..survey.report
    }
}

impl Survey<'_> {
    async fn check_all(&mut self) -> Result<(), SourceError> {
        let metadata = self.source.metadata().await?;
        self.report.brokers = self.source.inspect().brokers().await?;
        self.report.cluster_id = Some(metadata.cluster_id);
        let mut topics = metadata.topics;
        topics.retain(|name, topic| !topic.is_internal && self.scope.topics.matches(name));
        if topics.is_empty() {
            use Check::{CopyTime, Records, Settings, Topics, Transactions};
            let cause = "no topic matches, or the login may describe none";
            self.findings.skip(
                &[Topics, Records, Settings, Transactions, CopyTime],
                "",
                cause,
            );
        }
        self.check_partitions(&topics).await;
        self.check_settings(&Vec::from_iter(topics.into_keys()))
            .await;
        self.check_groups().await;
        self.check_security().await;
        Ok(())
    }

    async fn check_partitions(&mut self, topics: &BTreeMap<String, SourceTopic>) {
        let nodes = self.report.brokers.keys();
        let mut by_leader: BTreeMap<NodeId, _> = nodes.map(|it| (*it, Vec::new())).collect();
        for (name, topic) in topics {
            rules::topic(&mut self.findings, name, topic);
            for (leader, index) in topic.leaders.iter().zip(0..) {
                let Some(leader) = leader else { continue };
                by_leader.entry(*leader).or_default().push(SourcePartition {
                    topic: name.clone(),
                    topic_id: topic.id,
                    index,
                });
            }
        }
        let mut checks = stream::iter(by_leader)
            .map(|(node, led)| partitions::check(self.source, node, led))
            .buffer_unordered(PARALLEL_BROKERS_MAX);
        let mut sizes: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        while let Some((findings, known)) = checks.next().await {
            self.findings.merge(findings);
            for (partition, bytes) in known {
                sizes.entry(partition.topic).or_default().push(bytes);
            }
        }
        let report = &mut self.report;
        report.topics.extend(topics.iter().map(|(name, topic)| {
            let complete = sizes
                .remove(name)
                .filter(|it| it.len() == topic.leaders.len());
            TopicSize {
                name: name.clone(),
                partitions: topic.leaders.len(),
                bytes: complete.map(|it| it.into_iter().fold(0, u64::saturating_add)),
            }
        }));
        report.bytes = report
            .topics
            .iter()
            .try_fold(0, |sum, it| it.bytes?.checked_add(sum));
        report.copy_seconds = report
            .bytes
            .map(|it| it.div_ceil(self.scope.bytes_per_second));
    }

    async fn check_settings(&mut self, topics: &[String]) {
        let findings = &mut self.findings;
        let checks = [Check::Settings, Check::CopyTime];
        for names in topics.chunks(NAMES_PER_REQUEST_MAX) {
            let results = self.source.topic_settings(names).await;
            let Some(results) = findings.or_skip(&checks, "", results) else {
                return;
            };
            for (name, result) in names.iter().zip(results) {
                let Some(settings) = findings.or_skip(&checks, name, result) else {
                    continue;
                };
                rules::topic_settings(findings, name, &settings);
                if let Some(seconds) = self.report.copy_seconds {
                    rules::copy_time(findings, name, &settings, Duration::from_secs(seconds));
                }
            }
        }
    }

    async fn check_groups(&mut self) {
        let groups = self.source.inspect().groups().await;
        if let Some(mut groups) = self.findings.or_skip(&[Check::Groups], "", groups) {
            groups.retain(|name, _| self.scope.groups.matches(name));
            self.report.group_count = Some(groups.len());
            for (name, kind) in groups {
                rules::group(&mut self.findings, &name, kind);
            }
        }
    }

    async fn check_security(&mut self) {
        let findings = &mut self.findings;
        let inspector = self.source.inspect();
        let acls = self.source.acls().await;
        if let Err(SourceError::Denied(_)) = acls {
            let cause = "without Describe on the cluster, the source lists only the groups that the login may describe";
            findings.skip(&[Check::Groups], "", cause);
        }
        if let Some(acls) = findings.or_skip(&[Check::Acls, Check::Users], "", acls) {
            rules::acls(findings, &acls);
        }
        let users = findings.or_skip(&[Check::Users], "", inspector.scram_users().await);
        for name in users.unwrap_or_default() {
            rules::user(findings, &name);
        }
        let quotas = findings.or_skip(&[Check::Quotas], "", inspector.quotas().await);
        for quota in quotas.unwrap_or_default() {
            rules::quota(findings, &quota);
        }
    }
}
