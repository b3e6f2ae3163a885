//! The report that `headwater migrate check` prints.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use headwater_mirror::source::NodeId;
use serde::Serialize;

use super::findings::{Check, Finding, Severity};
use crate::output::{Printable, columns, key_values};
use crate::terminal::inline;
use crate::units::{format_bytes, format_duration, pluralize};

/// Maximum number of topics, and of subjects of one finding, that the text output lists. JSON
/// output has all of them.
const LISTED_MAX: usize = 10;

/// The result of checking a source. A value that the source has not reported is `None`.
#[derive(Default, Serialize)]
pub(super) struct Report {
    pub(super) cluster_id: Option<String>,
    pub(super) brokers: BTreeMap<NodeId, String>,
    pub(super) topics: Vec<TopicSize>,
    pub(super) group_count: Option<usize>,
    /// The size of the topics, counting one replica of each partition.
    pub(super) bytes: Option<u64>,
    pub(super) assumed_bytes_per_second: u64,
    pub(super) copy_seconds: Option<u64>,
    pub(super) findings: Vec<Finding>,
    pub(super) passed: Vec<Check>,
    /// A `Mirror` resource for this source, as YAML.
    pub(super) mirror: Option<String>,
}

#[derive(Serialize)]
pub(super) struct TopicSize {
    pub(super) name: String,
    pub(super) partitions: usize,
    pub(super) bytes: Option<u64>,
}

impl Report {
    pub(super) fn count(&self, severity: Severity) -> usize {
        self.findings
            .iter()
            .filter(|it| it.severity == severity)
            .count()
    }

    fn overview(&self, cluster_id: &str) -> String {
        let partitions: usize = self.topics.iter().map(|it| it.partitions).sum();
        let rate = format_bytes(self.assumed_bytes_per_second);
        let time = self
            .copy_seconds
            .map(Duration::from_secs)
            .map(format_duration);
        key_values(&[
            ("cluster", cluster_id.to_owned()),
            ("brokers", self.brokers.len().to_string()),
            (
                "topics",
                format!(
                    "{} with {}",
                    self.topics.len(),
                    pluralize(partitions, "partition")
                ),
            ),
            ("groups", or_unknown(self.group_count)),
            ("one replica", or_unknown(self.bytes.map(format_bytes))),
            (
                "first copy",
                or_unknown(time.map(|it| format!("{it} at an assumed {rate}/s"))),
            ),
        ])
    }

    fn largest_topics(&self) -> String {
        let mut topics = Vec::from_iter(&self.topics);
        topics.sort_by_key(|it| Reverse(it.bytes));
        let rows = topics.iter().take(LISTED_MAX).map(|it| {
            let size = or_unknown(it.bytes.map(format_bytes));
            vec![it.name.clone(), it.partitions.to_string(), size]
        });
        columns(&["largest topics", "partitions", "size"], &[1, 2], rows)
    }
}

impl Printable for Report {
    fn table(&self) -> String {
        let mut sections = Vec::from_iter(self.cluster_id.as_ref().map(|it| self.overview(it)));
        if !self.topics.is_empty() {
            sections.push(self.largest_topics());
        }
        let mut lines = Vec::from_iter(self.findings.iter().map(describe));
        if !self.passed.is_empty() {
            let names = Vec::from_iter(self.passed.iter().map(|it| it.name()));
            lines.push(line("passed", &names.join(", ")));
        }
        sections.push(lines.join("\n"));
        if let Some(mirror) = &self.mirror {
            sections.push(mirror.trim_end().to_owned());
            sections.push(format!(
                "{}, {}, {} not checked",
                pluralize(self.count(Severity::Blocker), "blocker"),
                pluralize(self.count(Severity::Warning), "warning"),
                self.count(Severity::NotChecked)
            ));
        }
        sections.join("\n\n")
    }

    fn names(&self) -> Vec<String> {
        self.topics.iter().map(|it| it.name.clone()).collect()
    }
}

fn or_unknown(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "unknown".to_owned(), |it| it.to_string())
}

fn line(label: &str, text: &str) -> String {
    format!("{label:<13}{}", inline(text))
}

fn describe(finding: &Finding) -> String {
    let label = match finding.severity {
        Severity::Blocker => "BLOCKER",
        Severity::Warning => "warning",
        Severity::NotChecked => "not checked",
    };
    let first = line(
        label,
        &format!("{}: {}", finding.check.name(), finding.message),
    );
    if finding.subjects.is_empty() {
        return first;
    }
    let mut subjects = Vec::from_iter(finding.subjects.iter().take(LISTED_MAX).cloned());
    if let rest @ 1.. = finding.subjects.len() - subjects.len() {
        subjects.push(format!("and {rest} more in -o json"));
    }
    format!(
        "{first}\n{}",
        line("", &format!("  {}", subjects.join(", ")))
    )
}
