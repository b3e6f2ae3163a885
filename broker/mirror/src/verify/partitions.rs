//! Verifies many partitions in one call. They share the connections, the source's metadata and the
//! requests for offsets, which cost far more than the comparison of a small partition.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use futures::{FutureExt as _, StreamExt as _, stream};
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::metadata::{EventKind, FindingKey, LinkState, Rejected};
use headwater_record::Offset;

use super::coverage::{Logs, Uncompared};
use super::{Comparison, Verification};
use crate::controller::Context;
use crate::ends::{Leaders, leaders};
use crate::error::MirrorError;
use crate::host::Host;
use crate::limits::{
    CONCURRENT_COMPACTED_OFFSETS_MAX, CONCURRENT_COMPARISONS_MAX, POLL_INTERVAL_MS,
    VERIFIED_PARTITIONS_MAX,
};
use crate::links::{self, Linked};
use crate::source::{NodeId, Position, SourceError, SourceMetadata};

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PartitionName {
    /// The topic's name at the source.
    pub topic: String,
    pub index: u32,
}

/// The partition is copied only if it has no difference and no uncompared offsets.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct VerifiedPartition {
    pub compared: Verification,
    pub uncompared: Vec<Uncompared>,
}

/// Compares one partition with its source. Its callers take a result without a difference for
/// equality, so it fails instead if any offset was not compared.
pub async fn verify(
    host: &dyn Host,
    name: &str,
    topic: &str,
    index: u32,
) -> Result<Verification, MirrorError> {
    let topic = topic.to_owned();
    let mut results = verify_partitions(host, name, &[PartitionName { topic, index }]).await?;
    let result = results.pop().expect("each partition has a result")?;
    match result.uncompared.first() {
        Some(gap) if result.compared.difference.is_none() => {
            Err(MirrorError::Mismatch(gap.to_string()))
        }
        _ => Ok(result.compared),
    }
}

/// Compares partitions of the mirror `name` with the source, up to the source's present ends.
/// Returns one result per partition, in request order.
pub async fn verify_partitions(
    host: &dyn Host,
    name: &str,
    partitions: &[PartitionName],
) -> Result<Vec<Result<VerifiedPartition, MirrorError>>, MirrorError> {
    if partitions.len() > VERIFIED_PARTITIONS_MAX {
        return Err(MirrorError::Rejected(Rejected::Invalid {
            field: "partitions".into(),
            given: partitions.len().to_string(),
            allowed: format!("give at most {VERIFIED_PARTITIONS_MAX} in one call"),
        }));
    }
    let image = host.image();
    let mirror = image.mirror(name)?;
    let topics = image.linked_topics(name);
    let topics: BTreeMap<&str, Linked<'_>> = topics.map(|it| (&*it.1.source_name, it)).collect();
    let found = Vec::from_iter(partitions.iter().map(|it| find(&topics, it)));
    // Reject wrong names even if the source is unreachable.
    if found.iter().all(Result::is_err) {
        let errors = found.into_iter().filter_map(Result::err);
        return Ok(errors.map(Err).collect());
    }
    let source = host.connect(mirror);
    let context = Context {
        host,
        source: &*source,
        mirror,
    };
    let metadata = source.metadata().await?;
    let mut results = BTreeMap::new();
    let mut targets = Vec::new();
    for (position, (partition, linked)) in partitions.iter().zip(found).enumerate() {
        match linked.and_then(|it| Target::new(context, &metadata, it, partition.index, position)) {
            Ok(Some(target)) => targets.push(target),
            Ok(None) => _ = results.insert(position, Ok(VerifiedPartition::default())),
            Err(error) => _ = results.insert(position, Err(error)),
        }
    }
    wait_for_copies(context, &mut targets).await;
    let (large, small): (Vec<_>, Vec<_>) = targets.into_iter().partition(Target::needs_key_table);
    for (targets, concurrency) in [(small, CONCURRENT_COMPARISONS_MAX), (large, 1)] {
        let mut runs = Vec::new();
        for target in targets {
            let position = target.position;
            runs.push(target.run().map(move |it| (position, it)).boxed());
        }
        let finished = stream::iter(runs).buffer_unordered(concurrency);
        results.extend(finished.collect::<Vec<_>>().await);
    }
    Ok(results.into_values().collect())
}

fn find<'a>(
    topics: &BTreeMap<&str, Linked<'a>>,
    partition: &PartitionName,
) -> Result<Linked<'a>, MirrorError> {
    let linked = topics.get(&*partition.topic).copied();
    let (topic, link) = linked.ok_or_else(|| links::unknown_topic(&partition.topic))?;
    if partition.index as usize >= topic.partitions.len() {
        return Err(MirrorError::Rejected(Rejected::Invalid {
            field: "partition".into(),
            given: partition.index.to_string(),
            allowed: "give the index of a mirrored partition".to_owned(),
        }));
    }
    Ok((topic, link))
}

/// Reads the offsets of all partitions, and waits briefly for the copies that can still catch up.
async fn wait_for_copies(context: Context<'_>, targets: &mut [Target<'_>]) {
    let host = context.host;
    let mut pending = Vec::from_iter(targets);
    read_logs(context, &mut pending).await;
    let deadline_ms = host.now().monotonic_ms + host.timers().verify_wait_ms_max;
    loop {
        pending.retain(|it| it.may_catch_up());
        if pending.is_empty() || host.now().monotonic_ms >= deadline_ms {
            return;
        }
        host.sleep(POLL_INTERVAL_MS).await;
        read_logs(context, &mut pending).await;
    }
}

/// Updates [`Target::logs`]. A broker that does not respond affects only its own partitions.
async fn read_logs(context: Context<'_>, targets: &mut [&mut Target<'_>]) {
    let Context { host, mirror, .. } = context;
    let topics: BTreeSet<_> = targets.iter().map(|it| it.topic()).collect();
    let copies = leaders(host.reports(&mirror.name, &Vec::from_iter(topics)).await);
    let mut by_leader: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
    for target in targets {
        let led = by_leader.entry(target.comparison.leader).or_default();
        led.push(&mut **target);
    }
    let mut reads = Vec::new();
    for (leader, led) in by_leader {
        reads.push(read_from_leader(context, leader, led, &copies));
    }
    join_all(reads).await;
}

async fn read_from_leader(
    context: Context<'_>,
    leader: NodeId,
    targets: Vec<&mut Target<'_>>,
    copies: &Leaders,
) {
    let partitions = Vec::from_iter(targets.iter().map(|it| it.comparison.partition.clone()));
    let list = |position| context.source.list_offsets(leader, &partitions, position);
    let lists = async {
        let starts = list(Position::LogStart).await?;
        let stable = list(Position::LastStableOffset).await?;
        let ends = list(Position::HighWatermark).await?;
        Ok::<_, SourceError>(starts.into_iter().zip(stable).zip(ends))
    };
    match lists.await {
        Ok(lists) => {
            for (target, ((start, stable), end)) in targets.into_iter().zip(lists) {
                target.logs = target.updated_logs(copies, start, stable, end);
            }
        }
        Err(error) => {
            for target in targets {
                target.logs = Err(error.clone().into());
            }
        }
    }
}

struct Target<'a> {
    comparison: Comparison<'a>,
    /// The partition's index in the request.
    position: usize,
    state: &'a LinkState,
    logs: Result<Logs, MirrorError>,
}

impl<'a> Target<'a> {
    /// Returns `None` for a partition that was added here after the promotion, and that the source
    /// lacks.
    fn new(
        context: Context<'a>,
        metadata: &SourceMetadata,
        (topic, link): Linked<'a>,
        index: u32,
        position: usize,
    ) -> Result<Option<Target<'a>>, MirrorError> {
        let source = metadata.topic(&link.source_name, link.source_id)?;
        if let LinkState::Promoted { ends } = &link.state
            && index as usize >= ends.len().max(source.leaders.len())
        {
            return Ok(None);
        }
        let key = topic.id.partition(PartitionIdx(index));
        let is_compacted = topic.config.has_compacting_policy();
        let state = match &link.state {
            LinkState::Mirroring if context.mirror.is_paused => &LinkState::Paused,
            state => state,
        };
        Ok(Some(Target {
            comparison: Comparison::new(context, metadata, link, key, is_compacted)?,
            position,
            state,
            logs: Err(MirrorError::Local("its offsets were not read".to_owned())),
        }))
    }

    fn topic(&self) -> TopicId {
        TopicId(self.comparison.key.topic)
    }

    fn updated_logs(
        &self,
        copies: &Leaders,
        start: Result<Offset, SourceError>,
        last_stable_offset: Result<Offset, SourceError>,
        end: Result<Offset, SourceError>,
    ) -> Result<Logs, MirrorError> {
        let key = self.comparison.key;
        let no_leader = || MirrorError::Local("the local partition has no leader".to_owned());
        let copy = copies.get(&key).ok_or_else(no_leader)?.leader;
        let promoted_end = match self.state {
            LinkState::Promoted { ends } => ends.get(key.index as usize).copied(),
            _ => Some(Offset::MAX),
        };
        let copy_end = promoted_end.unwrap_or_default();
        let copy_end = copy_end.min(copy.last_stable_offset);
        let end = end?;
        Ok(Logs {
            copy: copy.log_start.min(copy_end)..copy_end,
            source: start?..end,
            source_last_stable_offset: last_stable_offset?,
            goal: self.logs.as_ref().map_or(end, |earlier| earlier.goal),
        })
    }

    fn may_catch_up(&self) -> bool {
        let has_gap = |logs: &Logs| !logs.uncompared(self.state).is_empty();
        *self.state == LinkState::Mirroring && self.logs.as_ref().is_ok_and(has_gap)
    }

    fn needs_key_table(&self) -> bool {
        let common = self.logs.as_ref().map(Logs::common).unwrap_or_default();
        self.comparison.is_compacted
            && common.end.since(common.start) > CONCURRENT_COMPACTED_OFFSETS_MAX
    }

    async fn run(self) -> Result<VerifiedPartition, MirrorError> {
        let Context { host, mirror, .. } = self.comparison.context;
        let mut logs = self.logs.clone()?;
        let compared = self.comparison.run_common(logs.common()).await?;
        if compared.offsets.start > logs.common().start {
            // One side has deleted records during the comparison. They are a gap only if the
            // source still has them.
            logs.copy.start = compared.offsets.start;
            logs.source.start = self.comparison.source_offset(Position::LogStart).await?;
        }
        if compared.offsets.end < logs.common().end {
            // One side has lost its last records during the comparison.
            logs.copy.end = compared.offsets.end;
        }
        if let Some((offset, difference)) = &compared.difference {
            let stored = links::mark_in_doubt(host, mirror, self.topic()).await;
            stored.map_err(|error| {
                MirrorError::Local(format!(
                    "at offset {offset}, {difference}, and that could not be stored: {error}"
                ))
            })?;
        }
        let mut uncompared = logs.uncompared(self.state);
        uncompared.extend(self.missed());
        Ok(VerifiedPartition {
            compared,
            uncompared,
        })
    }

    /// Neither log shows the records that the source deleted before they were copied.
    fn missed(&self) -> Option<Uncompared> {
        let image = self.comparison.context.host.image();
        let finding = image.recorded_finding(FindingKey {
            partition: self.comparison.key,
            kind: EventKind::RecordsMissed,
        })?;
        Some(Uncompared {
            offsets: finding.start..finding.end?,
            cause: "the source deleted records among them before they were copied; accept that \
                    with `headwater cluster clear-findings`",
        })
    }
}
