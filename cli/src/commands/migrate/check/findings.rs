//! Collects the findings: the problems that the check has found in the source cluster. If many
//! topics or brokers have the same problem, they share one finding.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use serde::{Serialize, Serializer};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Severity {
    Blocker,
    Warning,
    NotChecked,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Check {
    Brokers,
    Topics,
    Records,
    Settings,
    AutoCreation,
    Transactions,
    CopyTime,
    Groups,
    Acls,
    Users,
    Quotas,
}

impl Check {
    pub(super) const ALL: [Check; 11] = [
        Check::Brokers,
        Check::Topics,
        Check::Records,
        Check::Settings,
        Check::AutoCreation,
        Check::Transactions,
        Check::CopyTime,
        Check::Groups,
        Check::Acls,
        Check::Users,
        Check::Quotas,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Check::Brokers => "brokers",
            Check::Topics => "topics",
            Check::Records => "records",
            Check::Settings => "settings",
            Check::AutoCreation => "auto_creation",
            Check::Transactions => "transactions",
            Check::CopyTime => "copy_time",
            Check::Groups => "groups",
            Check::Acls => "acls",
            Check::Users => "users",
            Check::Quotas => "quotas",
        }
    }
}

impl Serialize for Check {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Finding {
    pub(super) severity: Severity,
    pub(super) check: Check,
    pub(super) message: String,
    pub(super) subjects: BTreeSet<String>,
}

/// The subjects, such as topics or brokers, of each distinct finding. An empty subject stands for
/// the whole source.
#[derive(Default)]
pub(super) struct Findings(BTreeMap<(Severity, Check, String), BTreeSet<String>>);

impl Findings {
    pub(super) fn block(&mut self, check: Check, subject: &str, message: impl Display) {
        self.add(Severity::Blocker, check, subject, message.to_string());
    }

    pub(super) fn warn(&mut self, check: Check, subject: &str, message: impl Display) {
        self.add(Severity::Warning, check, subject, message.to_string());
    }

    pub(super) fn skip(&mut self, checks: &[Check], subject: &str, cause: impl Display) {
        for check in checks {
            self.add(Severity::NotChecked, *check, subject, cause.to_string());
        }
    }

    /// Returns the result of a request. If it has failed, marks the `checks` that need it as
    /// skipped, so that they do not count as passed.
    pub(super) fn or_skip<T>(
        &mut self,
        checks: &[Check],
        subject: &str,
        result: Result<T, impl Display>,
    ) -> Option<T> {
        result
            .map_err(|error| self.skip(checks, subject, error))
            .ok()
    }

    pub(super) fn merge(&mut self, other: Findings) {
        for (key, subjects) in other.0 {
            self.0.entry(key).or_default().extend(subjects);
        }
    }

    pub(super) fn passed(&self) -> Vec<Check> {
        let has_passed = |check: &Check| self.0.keys().all(|(_, it, _)| it != check);
        Check::ALL.into_iter().filter(has_passed).collect()
    }

    /// Returns the findings, blockers first.
    pub(super) fn into_list(self) -> Vec<Finding> {
        let finding = |((severity, check, message), subjects)| Finding {
            severity,
            check,
            message,
            subjects,
        };
        self.0.into_iter().map(finding).collect()
    }

    fn add(&mut self, severity: Severity, check: Check, subject: &str, message: String) {
        let subjects = self.0.entry((severity, check, message)).or_default();
        subjects.extend((!subject.is_empty()).then(|| subject.to_owned()));
    }
}
