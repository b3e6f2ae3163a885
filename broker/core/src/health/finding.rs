//! A health problem, with its cause and remedy.

use std::ops::Range;

use headwater_record::Offset;
use headwater_settings::shell_word;

use super::FindingReason;
use crate::ids::BrokerId;
use crate::metadata::{Image, Partition};
use crate::names::TopicName;

/// Maximum number of topics that a finding names.
pub(super) const TOPICS_NAMED_MAX: usize = 8;

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Worth knowing, but not urgent.
    Info,
    /// Needs an operator's attention soon.
    Warning,
    /// Something does not work, or data is at risk.
    Critical,
}

/// A health problem, with its remedy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub reason: FindingReason,
    pub severity: Severity,
    /// The affected resource, such as a partition or a broker.
    pub subject: String,
    /// The problem and its cause.
    pub message: String,
    /// The recommended action.
    pub remedy: String,
}

impl Finding {
    /// Creates a finding with its reason's default severity and remedy.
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

    /// Overrides the default remedy. Only the commands in the default remedy are tested, so the new
    /// remedy must not name any other command.
    pub fn with_remedy(self, remedy: impl Into<String>) -> Finding {
        let remedy = remedy.into();
        let is_declared = |command: &str| {
            commands(self.reason.remedy()).any(|declared| command.starts_with(declared))
        };
        debug_assert!(
            commands(&remedy).all(is_declared),
            "the default remedy of {} lacks a command of: {remedy}",
            self.reason.name()
        );
        Finding { remedy, ..self }
    }

    /// Appends arguments to the remedy's last command, quoted for a shell.
    pub fn with_arguments(mut self, arguments: impl IntoIterator<Item: AsRef<str>>) -> Finding {
        for argument in arguments {
            if let Some(end) = self.remedy.rfind('`') {
                self.remedy
                    .insert_str(end, &format!(" {}", shell_word(argument.as_ref())));
            }
        }
        self
    }

    /// Adapts a finding about lost writes to a multi-broker cluster, where only partitions without
    /// another replica have lost records. If there are no such partitions, downgrades the finding
    /// to a warning. On a single broker, returns it unchanged.
    pub fn for_cluster(self, image: &Image, own_id: BrokerId, cause: &str) -> Finding {
        if image.brokers().count() < 2 {
            return self;
        }
        let is_only_copy = |partition: &Partition| partition.replicas == [own_id];
        let topics = image
            .all_topics()
            .filter(|it| it.partitions.iter().any(is_only_copy));
        let names: Vec<_> = topics
            .map(|it| it.name.as_str())
            .take(TOPICS_NAMED_MAX)
            .collect();
        if names.is_empty() {
            Finding {
                severity: Severity::Warning,
                message: format!("{cause}; its replicas are catching up from other brokers"),
                remedy: "keep the other brokers running; this finding clears once its replicas are in sync".to_owned(),
                ..self
            }
        } else {
            Finding {
                message: format!("{cause}; records may be lost in partitions without another replica, for \
                     example in {}", names.join(", ")),
                remedy: "produce the missing records again, and raise the replication factor; a restart clears this finding".to_owned(),
                ..self
            }
        }
    }

    /// A finding for damaged records below the sync mark. Its remedy has no command to copy, because
    /// another copy may be intact. [`DamagedReplica`](super::DamagedReplica) knows whether one is.
    pub fn damage(topic: &str, partition: u32, range: &Range<Offset>) -> Finding {
        let finding = Finding::new(
            FindingReason::DataLoss,
            format!("{topic}/{partition}"),
            format!(
                "this broker's copy of records {} is damaged",
                format_range(range)
            ),
        );
        if topic == TopicName::GROUPS {
            return finding.with_remedy(
                "check the disk and bring all replicas in sync; the partition then repairs itself",
            );
        }
        finding.with_remedy(
            "check the disk and bring all replicas in sync, which repairs it. Delete no records \
             while another replica or the tier has them",
        )
    }

    /// Returns the finding for a possible loss of records while the feature level is below
    /// `GAPS_LEVEL`. At those levels, the metadata cannot record the loss.
    pub fn unrecorded_loss(subject: impl Into<String>, message: impl Into<String>) -> Finding {
        Finding::new(FindingReason::DataLossPossible, subject, message)
            .with_remedy("use durability `fsync` to prevent this; a restart clears this finding")
    }

    /// A finding for damaged records that a group coordinator has skipped.
    pub fn group_records_lost(partition: u32, range: &Range<Offset>) -> Finding {
        Finding::new(
            FindingReason::GroupRecordsLost,
            format!("{}/{partition}", TopicName::GROUPS),
            format!(
                "the coordinator has skipped damage in records {}; all other commits apply",
                format_range(range)
            ),
        )
    }

    /// A finding for a tier object that is missing or altered.
    pub fn lost_object(
        topic: &str,
        partition: u32,
        range: &Range<Offset>,
        object: &str,
    ) -> Finding {
        let range = format_range(range);
        Finding::new(
            FindingReason::TierObjectLost,
            format!("{topic}/{partition}"),
            format!(
                "records {range} cannot be read from the tier: object {object} is missing or altered"
            ),
        )
        .with_arguments([topic])
    }
}

fn commands(remedy: &str) -> impl Iterator<Item = &str> {
    remedy
        .split('`')
        .filter(|part| part.starts_with("headwater "))
}

pub(super) fn format_range(range: &Range<Offset>) -> String {
    format!("{} to {}", range.start, range.end.get().saturating_sub(1))
}
