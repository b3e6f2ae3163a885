//! Compares the end of each partition with the source's.

use std::collections::BTreeMap;

use futures::future::join_all;
use headwater_core::ids::PartitionIdx;
use headwater_core::metadata::{Image, LinkState};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::take::{Scope, within_wait};
use super::{Item, Subject};
use crate::controller::Context;
use crate::links::{self, Linked};
use crate::recorded;
use crate::report::PartitionReport;
use crate::source::{NodeId, Position, SourceError, SourceMetadata, SourcePartition};

#[derive(Clone, Copy)]
pub(super) struct SourceEnd {
    pub(super) high_watermark: Offset,
    last_stable_offset: Offset,
}

pub(super) type SourceEnds = BTreeMap<PartitionKey, Result<SourceEnd, SourceError>>;

/// Reads the ends of the topics that the source lists. Each partition has its own result, so that
/// one without a leader does not hide the others.
pub(super) async fn read_ends(
    context: Context<'_>,
    metadata: &SourceMetadata,
    topics: &[Linked<'_>],
) -> SourceEnds {
    let mut ends = SourceEnds::new();
    let mut requests: BTreeMap<NodeId, Request> = BTreeMap::new();
    for (topic, link) in topics {
        let listed = metadata.topic(&link.source_name, link.source_id);
        for index in 0..listed.map_or(0, |it| it.leaders.len()) as u32 {
            let key = topic.id.partition(PartitionIdx(index));
            let partition = links::source_partition(link, index);
            match metadata.leader(&partition) {
                Ok(leader) => {
                    let request = requests.entry(leader).or_default();
                    request.keys.push(key);
                    request.partitions.push(partition);
                }
                Err(error) => drop(ends.insert(key, Err(error))),
            }
        }
    }
    let calls = requests
        .iter()
        .map(|(leader, it)| within_wait(context.host, it.send(context, *leader)));
    let responses = join_all(calls).await;
    for (request, response) in requests.values().zip(responses) {
        let keys = request.keys.iter().copied();
        match response {
            Ok(results) => ends.extend(keys.zip(results)),
            Err(error) => ends.extend(keys.map(|key| (key, Err(error.clone())))),
        }
    }
    ends
}

/// The partitions of one of the source's brokers.
#[derive(Default)]
struct Request {
    keys: Vec<PartitionKey>,
    partitions: Vec<SourcePartition>,
}

impl Request {
    async fn send(
        &self,
        Context { source, .. }: Context<'_>,
        leader: NodeId,
    ) -> Result<Vec<Result<SourceEnd, SourceError>>, SourceError> {
        // In this order, a write between the two requests cannot look like an open transaction.
        let list = |position| source.list_offsets(leader, &self.partitions, position);
        let high_watermarks = list(Position::HighWatermark).await?;
        let last_stable_offsets = list(Position::LastStableOffset).await?;
        let pairs = high_watermarks.into_iter().zip(last_stable_offsets);
        let ends = pairs.map(|(high_watermark, last_stable_offset)| {
            Ok(SourceEnd {
                high_watermark: high_watermark?,
                last_stable_offset: last_stable_offset?,
            })
        });
        Ok(ends.collect())
    }
}

/// Everything that decides about the items of partitions.
pub(super) struct Comparison<'a> {
    pub(super) context: Context<'a>,
    pub(super) image: &'a Image,
    pub(super) scope: &'a Scope<'a>,
    pub(super) ends: &'a SourceEnds,
}

impl Comparison<'_> {
    pub(super) fn item(&self, (topic, link): Linked<'_>, index: u32) -> Item {
        let key = topic.id.partition(PartitionIdx(index));
        let subject = Subject::Partition {
            topic: link.source_name.clone(),
            index,
        };
        if let LinkState::Promoted { ends } = &link.state {
            let end = ends.get(index as usize).copied().unwrap_or_default();
            return self.promoted(subject, key, end);
        }
        if index as usize >= topic.partitions.len() {
            let is_paused = links::is_paused(self.context.mirror, link);
            return Item::different(subject, describe_missing(is_paused));
        }
        let Some(report) = self.scope.leaders.get(&key) else {
            return Item::unknown(subject, "has no leader in this cluster; wait for one");
        };
        let copied = report.leader.last_stable_offset;
        if matches!(link.state, LinkState::Failed(_)) {
            let detail = format!("is copied up to offset {copied}, and its topic has failed");
            return Item::different(subject, detail);
        }
        let Some(Ok(end)) = self.ends.get(&key) else {
            let known = report.progress.source_end;
            let known = known.map(|it| format!(", and last ended at {it} at the source"));
            let known = known.unwrap_or_default();
            let detail = format!(
                "is copied up to offset {copied}{known}; {}",
                self.cause(key)
            );
            return Item::unknown(subject, detail);
        };
        if copied != end.high_watermark {
            let is_paused = links::is_paused(self.context.mirror, link);
            let stable = end.last_stable_offset;
            let detail = describe_difference(report, end.high_watermark, stable, is_paused);
            return Item::different(subject, detail);
        }
        match self.doubt((topic, link), report) {
            Some(detail) => Item::unknown(subject, detail),
            None => Item::copied(subject),
        }
    }

    fn promoted(&self, subject: Subject, key: PartitionKey, end: Offset) -> Item {
        let current = self.ends.get(&key).and_then(|it| it.as_ref().ok());
        let current = current.map(|it| it.high_watermark);
        let promoted = format!("was promoted at offset {end}");
        match current.max(recorded::written_end(self.image, key)) {
            Some(source_end) if source_end > end => Item::different(
                subject,
                format!("{promoted}, and its source ends at {source_end}"),
            ),
            Some(_) => Item::copied(subject),
            None => Item::unknown(subject, format!("{promoted}; {}", self.cause(key))),
        }
    }

    fn cause(&self, key: PartitionKey) -> String {
        match self.ends.get(&key) {
            Some(Err(error)) => format!("the source's end is unknown: {error}"),
            _ => "the source's end is unknown".to_owned(),
        }
    }

    /// Returns the reason why equal ends do not show that the records are equal.
    fn doubt(&self, (topic, link): Linked<'_>, report: &PartitionReport) -> Option<String> {
        let Context { host, mirror, .. } = self.context;
        let progress = &report.progress;
        if self.scope.are_records_compared {
            None
        } else if links::needs_verification((topic, link), host.now().wall_ms) {
            let detail = "may differ from the source, as by a missed tombstone; a planned promotion compares its records";
            Some(detail.to_owned())
        } else if links::is_paused(mirror, link) {
            Some("is paused, so its last record is not compared with the source; resume it".into())
        } else if progress.is_copying {
            None
        } else if let Some(error) = &progress.error {
            Some(format!("is not being copied: {error}"))
        } else {
            Some("is not being copied yet; wait for it".to_owned())
        }
    }
}

/// Describes a partition that was added at the source. A paused topic gets no new partitions.
pub(crate) fn describe_missing(is_paused: bool) -> &'static str {
    if is_paused {
        "exists only at the source; resume its topic"
    } else {
        "exists only at the source; wait for its copy"
    }
}

/// Describes a copy that does not end at the source's high watermark, with the remedy that fits the
/// cause. Waiting helps only a copy that is behind and running.
pub(crate) fn describe_difference(
    report: &PartitionReport,
    source_end: Offset,
    source_stable: Offset,
    is_paused: bool,
) -> String {
    let copied = report.leader.last_stable_offset;
    let remedy = match &report.progress.error {
        _ if copied > source_end => "the source has lost records or diverged; delete the topic to copy it again, or keep this copy with --accept-loss".to_owned(),
        _ if is_paused => "resume it, and wait for lag 0".to_owned(),
        _ if copied == source_stable => "it has an open transaction at the source; wait for its end".to_owned(),
        Some(error) => format!("the copy has stopped: {error}; unless you can remove that cause, delete the topic to copy it again, or keep this copy with --accept-loss"),
        None => "wait for lag 0".to_owned(),
    };
    format!("is copied up to offset {copied}, and ends at {source_end} at the source; {remedy}")
}
