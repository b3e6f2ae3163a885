//! Reads a source's facts and applies the rules to them.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use headwater_core::names::NameFilter;
use headwater_kafka_client::{GroupKind, KafkaSource};
use headwater_mirror::group_id::{display_name, is_selected};
use headwater_mirror::limits::NAMES_PER_REQUEST_MAX;
use headwater_mirror::source::{NodeId, Source as _, SourceError, SourcePartition, SourceTopic};
use headwater_mirror::{select_groups, selects_topic};

use super::findings::{Check, Findings};
use super::report::{Report, TopicSize};
use super::{partitions, rules};
use crate::commands::migrate::settings::Level;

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
        rules::selection(&mut self.findings, &self.scope.topics, &topics);
        topics.retain(|name, topic| selects_topic(&self.scope.topics, name, topic));
        if topics.is_empty() {
            use Check::{CopyTime, Records, Settings, Transactions};
            let checks = [Records, Settings, Transactions, CopyTime];
            self.findings
                .skip(&checks, "", "there is no topic to check");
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
        for names in topics.chunks(NAMES_PER_REQUEST_MAX) {
            let results = self.source.topic_settings(names).await;
            let results = results.unwrap_or_else(|error| vec![Err(error); names.len()]);
            for (name, result) in names.iter().zip(results) {
                let settings = match result {
                    Ok(settings) => settings,
                    // A mirror creates no topic without its settings.
                    Err(error) => {
                        findings.block(Check::Settings, name, error);
                        findings.skip(&[Check::CopyTime], name, "its settings are unknown");
                        continue;
                    }
                };
                rules::topic_settings(findings, name, &settings);
                if let Some(seconds) = self.report.copy_seconds {
                    rules::copy_time(findings, name, &settings, Duration::from_secs(seconds));
                }
            }
        }
    }

    /// A group that the mirror cannot see would lose its offsets, so any doubt is a blocker.
    async fn check_groups(&mut self) {
        if self.scope.groups.include.iter().all(String::is_empty) {
            self.report.group_count = Some(0);
            return;
        }
        let selection = match select_groups(self.source, &self.scope.groups, "--groups A,B").await {
            Ok(selection) => selection,
            Err(error) => return self.findings.block(Check::Groups, "", error),
        };
        if let Some(doubt) = &selection.doubt {
            let message = format!("the list of groups {doubt}");
            self.findings.block(Check::Groups, "", message);
        }
        if let Err(error) = self.check_positions(&selection.ids).await {
            self.findings.block(Check::Groups, "", error);
        }
        let mut groups = match self.source.inspect().groups().await {
            Ok(groups) => groups,
            Err(error) => return self.findings.block(Check::Groups, "", error),
        };
        groups.retain(|name, _| is_selected(&self.scope.groups, name));
        self.report.group_count = selection.doubt.is_none().then_some(groups.len());
        for (name, kind) in &groups {
            rules::group(&mut self.findings, name, *kind);
        }
        groups.retain(|_, kind| matches!(kind, GroupKind::Consumer | GroupKind::Share));
        self.check_group_settings(&groups).await;
    }

    /// Reads what a checkpoint reads. Kafka lists a group also to a login that may not describe it.
    async fn check_positions(&mut self, groups: &[String]) -> Result<(), SourceError> {
        let mut errors = Vec::new();
        for ids in groups.chunks(NAMES_PER_REQUEST_MAX) {
            let results = self.source.group_offsets(ids, false).await?;
            errors.extend(ids.iter().zip(results.into_iter().map(Result::err)));
        }
        let mut queues = self.source.queue_ids().await?;
        queues.retain(|id| is_selected(&self.scope.groups, id));
        for ids in queues.chunks(NAMES_PER_REQUEST_MAX) {
            let results = self.source.queues(ids).await?;
            errors.extend(ids.iter().zip(results.into_iter().map(Result::err)));
        }
        for (id, error) in errors {
            if let Some(error) = error {
                self.findings.block(Check::Groups, display_name(id), error);
            }
        }
        Ok(())
    }

    async fn check_group_settings(&mut self, groups: &BTreeMap<String, GroupKind>) {
        let findings = &mut self.findings;
        let names = Vec::from_iter(groups.keys().cloned());
        for names in names.chunks(NAMES_PER_REQUEST_MAX) {
            let results = self.source.inspect().group_settings(names).await;
            let results = results.unwrap_or_else(|error| vec![Err(error); names.len()]);
            for (name, result) in names.iter().zip(results) {
                match result {
                    Ok(settings) => rules::differences(findings, Level::Group, name, &settings),
                    // A mirror copies no queue without its settings.
                    Err(error) if groups[name] == GroupKind::Share => {
                        findings.block(Check::Settings, name, error);
                    }
                    Err(error) => findings.skip(&[Check::Settings], name, error),
                }
            }
        }
    }

    async fn check_security(&mut self) {
        let findings = &mut self.findings;
        let inspector = self.source.inspect();
        let acls = self.source.acls().await;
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
