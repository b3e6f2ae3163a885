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
            EventKind::RecordsMissed => Reason::MirrorRecordsMissed,
            EventKind::SourceWritten => Reason::MirrorSourceWritten,
        }
    }
}

/// Returns one finding for all losses of records that no administrator has cleared yet.
/// `format_time` takes Unix milliseconds.
pub fn loss_finding(image: &Image, format_time: fn(i64) -> String) -> Option<Finding> {
    let summary = "acknowledged records may be missing";
    merged_finding(image, EventKind::Loss, summary, format_time)
}

/// Returns one finding for each kind of event that mirrors have recorded, and that no administrator
/// has cleared yet.
pub fn mirror_findings(image: &Image, format_time: fn(i64) -> String) -> Vec<Finding> {
    let missed = "the source deleted records before they were copied";
    let written = "the source of a promoted topic has uncopied records";
    let findings = [
        merged_finding(image, EventKind::RecordsMissed, missed, format_time),
        merged_finding(image, EventKind::SourceWritten, written, format_time),
    ];
    findings.into_iter().flatten().collect()
}

fn merged_finding(
    image: &Image,
    kind: EventKind,
    summary: &str,
    format_time: fn(i64) -> String,
) -> Option<Finding> {
    let mut losses = image.recorded_findings(None);
    losses.retain(|finding| finding.key.kind == kind);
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
    let finding = |message| Finding::new(kind.into(), topics.join(", "), message);
    let finding = if count <= PARTITIONS_NAMED_MAX {
        finding(format!("{summary} in {descriptions}"))
    } else {
        finding(format!(
            "{summary} in {count} partitions, of which only the latest \
             {PARTITIONS_NAMED_MAX} are shown: {descriptions}"
        ))
        .with_remedy(format!(
            "list the partitions with `headwater cluster clear-findings --dry-run`, and {}",
            Reason::from(kind).remedy()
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
        // A source that is still written extends one range, which is not a series of losses.
        _ if loss.key.kind == EventKind::SourceWritten => format!("{offsets} ({last_time})"),
        count => {
            let first_time = format_time(loss.first_time_ms);
            format!("{offsets} ({count} losses from {first_time} to {last_time})")
        }
    }
}
