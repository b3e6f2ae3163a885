//! Chooses the remedy for a damaged log.
//!
//! Deleting records moves the log start on all replicas and in the tier. So that command is printed
//! only if no intact copy is known, and the remedy names everything else that it would delete.

use std::ops::Range;

use headwater_record::Offset;

use super::finding::format_range;
use super::{Finding, Severity};
use crate::names::TopicName;

/// A replica whose log is damaged, and the other copies of its records.
pub struct DamagedReplica<'a> {
    pub topic: &'a str,
    pub partition: u32,
    pub log_start: Offset,
    /// The offsets that are in the tier.
    pub tiered: Option<Range<Offset>>,
    pub has_other_replica: bool,
    /// Whether another replica is in sync and has reported no damage.
    pub has_intact_replica: bool,
}

impl DamagedReplica<'_> {
    /// Returns the finding for one damaged range of the log.
    pub fn finding(&self, damaged: &Range<Offset>) -> Finding {
        let finding = Finding::damage(self.topic, self.partition, damaged);
        if self.topic == TopicName::GROUPS || self.has_intact_replica {
            return finding;
        }
        let start = damaged.start.max(self.log_start);
        let tiered = self.tiered.as_ref().filter(|it| it.contains(&start));
        let lost = tiered.map_or(start, |it| it.end)..damaged.end;
        if tiered.is_some() && lost.is_empty() {
            let finding = Finding {
                severity: Severity::Warning,
                message: format!("{}; the tier has these records", finding.message),
                ..finding
            };
            let remedy = "check the disk, and delete no records: readers get them from the tier. \
                 Confirm that copy with `headwater tier verify`";
            return finding.with_remedy(remedy).with_arguments([self.topic]);
        }
        let message = format!("records {} cannot be read", format_range(&lost));
        let partition = self.partition.to_string();
        let end = lost.end.to_string();
        Finding { message, ..finding }
            .with_remedy(self.remedy_for_loss(&lost))
            .with_arguments([self.topic, "--partition", &partition, "--before", &end])
    }

    fn remedy_for_loss(&self, lost: &Range<Offset>) -> String {
        let replicas = if self.has_other_replica {
            " and first bring all replicas in sync: another one may have these records, and a \
             deletion removes its copy too"
        } else {
            ""
        };
        let older = self.log_start..lost.start;
        let deletion = if older.is_empty() {
            "delete the range".to_owned()
        } else {
            format!(
                "delete the range AND THE READABLE RECORDS {}, also from the tier,",
                format_range(&older)
            )
        };
        format!(
            "check the disk{replicas}. The SDKs can skip this range, but Kafka's consumers stop at \
             it. Move their offsets to {}, or {deletion} with `headwater topic delete-records`",
            lost.end
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ONLY_COPY: DamagedReplica<'static> = DamagedReplica {
        topic: "t",
        partition: 0,
        log_start: Offset::ZERO,
        tiered: None,
        has_other_replica: false,
        has_intact_replica: false,
    };

    fn range(start: u64, end: u64) -> Range<Offset> {
        Offset::new(start)..Offset::new(end)
    }

    #[test]
    fn no_deletion_is_printed_for_records_with_an_intact_copy() {
        let tiered = DamagedReplica {
            tiered: Some(range(0, 20)),
            ..ONLY_COPY
        };
        let replicated = DamagedReplica {
            has_other_replica: true,
            has_intact_replica: true,
            ..ONLY_COPY
        };
        for replica in [tiered, replicated] {
            let finding = replica.finding(&range(10, 20));
            assert!(!finding.remedy.contains("delete-records"), "{finding:?}");
            assert!(!finding.message.contains("cannot be read"), "{finding:?}");
        }
    }

    #[test]
    fn a_printed_deletion_names_the_readable_records_that_it_removes() {
        let oldest = ONLY_COPY.finding(&range(0, 20)).remedy;
        assert!(oldest.ends_with("t --partition 0 --before 20`"), "{oldest}");
        assert!(!oldest.contains("READABLE"), "{oldest}");

        let partly_tiered = DamagedReplica {
            tiered: Some(range(0, 15)),
            has_other_replica: true,
            ..ONLY_COPY
        };
        let finding = partly_tiered.finding(&range(10, 20));
        assert_eq!(finding.message, "records 15 to 19 cannot be read");
        for warning in ["READABLE RECORDS 0 to 14", "removes its copy too"] {
            assert!(finding.remedy.contains(warning), "{finding:?}");
        }
    }
}
