//! What is wrong with the broker, why, and what to do.

mod missing_topics;
mod reason;

use std::ops::Range;
use std::sync::Arc;

use headwater_core::ids::BrokerId;
use headwater_core::metadata::{Image, Partition};
use headwater_record::Offset;
use parking_lot::Mutex;

pub(crate) use missing_topics::MissingTopics;
pub use reason::FindingReason;

const TOPICS_NAMED_MAX: usize = 8;

/// How bad a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Worth knowing.
    Info,
    /// Needs somebody soon.
    Warning,
    /// Something does not work, or data is at risk.
    Critical,
}

/// One thing that is wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// What sort of thing.
    pub reason: FindingReason,
    /// How bad.
    pub severity: Severity,
    /// What it is about.
    pub subject: String,
    /// What is wrong, and why.
    pub message: String,
    /// What to do.
    pub remedy: String,
}

impl Finding {
    /// A finding with the severity and the remedy of its reason.
    pub fn new(
        reason: FindingReason,
        subject: impl Into<String>,
        message: impl Into<String>,
    ) -> Finding {
        Finding {
            reason,
            severity: reason.severity(),
            subject: subject.into(),
            message: message.into(),
            remedy: reason.remedy().to_owned(),
        }
    }

    /// The same with a remedy of its own.
    pub fn with_remedy(self, remedy: impl Into<String>) -> Finding {
        Finding {
            remedy: remedy.into(),
            ..self
        }
    }

    /// Rewords a finding about lost writes for a cluster, where only partitions without another replica have lost records.
    pub fn in_cluster(self, image: &Image, own: BrokerId, cause: &str) -> Finding {
        if image.brokers().count() < 2 {
            return self;
        }
        let is_only_copy = |partition: &Partition| partition.replicas == [own];
        let topics = image
            .all_topics()
            .filter(|it| it.partitions.iter().any(is_only_copy));
        let names: Vec<_> = topics
            .map(|it| it.name.as_str())
            .take(TOPICS_NAMED_MAX)
            .collect();
        match names.is_empty() {
            true => Finding {
                severity: Severity::Warning,
                message: format!("{cause}; its replicas are catching up from other brokers"),
                remedy: "keep the other brokers running; this finding clears once its replicas are in sync".to_owned(),
                ..self
            },
            false => Finding {
                message: format!("{cause}; records may be lost in partitions without another replica, as in {}", names.join(", ")),
                remedy: "produce the missing records again, and raise the replication factor; a restart clears this finding".to_owned(),
                ..self
            },
        }
    }

    /// Records below the sync mark that cannot be read.
    pub fn damage(topic: &str, partition: u32, range: &Range<Offset>) -> Finding {
        Finding::new(
            FindingReason::DataLoss,
            format!("{topic}/{partition}"),
            format!("records {} cannot be read", shown(range)),
        )
    }

    /// An object of the tier that is missing or altered.
    pub fn lost_object(
        topic: &str,
        partition: u32,
        range: &Range<Offset>,
        object: &str,
    ) -> Finding {
        let range = shown(range);
        Finding::new(
            FindingReason::TierObjectLost,
            format!("{topic}/{partition}"),
            format!(
                "records {range} cannot be read from the tier: object {object} is missing or altered"
            ),
        )
    }
}

fn shown(range: &Range<Offset>) -> String {
    format!("{} to {}", range.start, range.end.get().saturating_sub(1))
}

/// Findings that were made once, mostly when the data directory was opened, and stay until the
/// broker is started again.
#[derive(Clone, Default)]
pub struct Findings(Arc<Mutex<Vec<Finding>>>);

/// Findings that are kept; the rest is in the log.
const FINDINGS_MAX: usize = 1_000;

impl Findings {
    /// Keeps a finding, and logs it; once, however often it is made.
    pub fn add(&self, finding: Finding) {
        let mut findings = self.0.lock();
        if findings.contains(&finding) {
            return;
        }
        let Finding {
            reason,
            severity,
            subject,
            message,
            remedy,
        } = &finding;
        let reason = reason.name();
        if *severity == Severity::Info {
            tracing::info!(reason, subject, remedy, "{message}");
        } else {
            tracing::warn!(reason, subject, remedy, "{message}");
        }
        if findings.len() < FINDINGS_MAX {
            findings.push(finding);
        }
    }

    /// Forgets the findings of a fault that was repaired.
    pub fn remove(&self, reason: FindingReason, subject: &str) {
        let is_meant = |finding: &Finding| finding.reason == reason && finding.subject == subject;
        self.0.lock().retain(|finding| !is_meant(finding));
    }

    /// Forgets the findings whose cause is gone.
    pub fn resolve(&self, is_resolved: impl Fn(&Finding) -> bool) {
        self.0.lock().retain(|finding| !is_resolved(finding));
    }

    /// All of them.
    pub fn list(&self) -> Vec<Finding> {
        self.0.lock().clone()
    }
}
