//! Reports past events that the metadata has recorded, such as losses of records. See
//! [`RecordedFinding`].
//!
//! One power failure can affect every partition. A health report therefore merges all events of a
//! kind into one finding, so that they do not crowd out other findings.

use super::{Finding, FindingReason as Reason};
use crate::ids::TopicId;
use crate::metadata::{EventKind, Image, RecordedFinding};

/// The command that clears the findings about past events. Only the remedies of those findings
/// contain it, so it also identifies them.
pub(super) const CLEAR_COMMAND: &str = "headwater cluster clear-findings --revision";

/// A finding lists the affected offsets of at most this many partitions.
const PARTITIONS_NAMED_MAX: usize = 8;

impl From<EventKind> for Reason {
    fn from(kind: EventKind) -> Reason {
        match kind {
            EventKind::Loss => Reason::DataLossPossible,
        }
    }
}

/// Returns one finding for all losses of records that no administrator has cleared yet.
/// `format_time` takes Unix milliseconds.
pub fn loss_finding(image: &Image, format_time: fn(i64) -> String) -> Option<Finding> {
    let mut losses = image.recorded_findings(None);
    losses.retain(|finding| finding.key.kind == EventKind::Loss);
    let revision = losses.first()?.revision;
    let (mut topics, mut descriptions) = (Vec::new(), Vec::new());
    for loss in losses.iter().take(PARTITIONS_NAMED_MAX) {
        let partition = loss.key.partition;
        let topic = image.topic_by_id(TopicId(partition.topic));
        let topic = topic
            .expect("findings leave with their topic")
            .name
            .as_str();
        if !topics.contains(&topic) {
            topics.push(topic);
        }
        let description = describe(loss, format_time);
        descriptions.push(format!("{topic}/{} {description}", partition.index));
    }
    let (count, descriptions) = (losses.len(), descriptions.join("; "));
    let finding = |message| Finding::new(EventKind::Loss.into(), topics.join(", "), message);
    let finding = if count <= PARTITIONS_NAMED_MAX {
        finding(format!(
            "acknowledged records may be missing in {descriptions}"
        ))
    } else {
        finding(format!(
            "acknowledged records may be missing in {count} partitions, of which only the latest \
             {PARTITIONS_NAMED_MAX} are shown: {descriptions}"
        ))
        .with_remedy(format!(
            "list the partitions with `headwater cluster clear-findings --dry-run`, and {}",
            Reason::DataLossPossible.remedy()
        ))
    };
    Some(finding.with_arguments(["--revision", &revision.0.to_string()]))
}

fn describe(loss: &RecordedFinding, format_time: fn(i64) -> String) -> String {
    let (start, last_time) = (loss.start, format_time(loss.last_time_ms));
    let offsets = match loss.end {
        Some(end) => format!("within offsets {start} to {}", end.get().saturating_sub(1)),
        None => format!("from offset {start} on"),
    };
    match loss.event_count {
        1 => format!("{offsets} ({last_time})"),
        count => {
            let first_time = format_time(loss.first_time_ms);
            format!("{offsets} ({count} losses from {first_time} to {last_time})")
        }
    }
}
