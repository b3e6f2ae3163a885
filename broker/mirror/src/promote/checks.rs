//! The checks that topics must pass before a planned promotion, which ends their mirroring without
//! losing data.

use headwater_core::metadata::LinkState;
use headwater_record::Offset;

use crate::controller::{Context, topics};
use crate::ends::{Leaders, Offsets, of_topic, source_offsets};
use crate::error::MirrorError;
use crate::inventory::{describe_difference, describe_missing};
use crate::limits::NAMES_PER_REQUEST_MAX;
use crate::links::{self, Linked};
use crate::offsets::{GroupOffsets, selected_groups};
use crate::overlap::Overlap;
use crate::source::{Position, SourceMetadata};
use crate::verify::Comparison;

/// A snapshot of the source's state, and the promotion checks that have failed against it.
pub(super) struct Checks<'a> {
    context: Context<'a>,
    topics: &'a [Linked<'a>],
    metadata: SourceMetadata,
    last_stable_offsets: Offsets,
    ends: Offsets,
    pub(super) blockers: Vec<String>,
}

impl<'a> Checks<'a> {
    pub(super) async fn start(
        context: Context<'a>,
        topics: &'a [Linked<'a>],
    ) -> Result<Checks<'a>, MirrorError> {
        let source = context.source;
        let metadata = source.metadata().await?;
        Ok(Checks {
            context,
            topics,
            last_stable_offsets: source_offsets(
                source,
                &metadata,
                topics,
                Position::LastStableOffset,
            )
            .await?,
            ends: source_offsets(source, &metadata, topics, Position::HighWatermark).await?,
            metadata,
            blockers: Vec::new(),
        })
    }

    /// Adds a blocker for each topic that matches `patterns`, but that this promotion would
    /// silently leave out. Such a topic is either not mirrored yet, or has been mirrored only since
    /// the promotion began.
    pub(super) fn check_all_linked(&mut self, patterns: &[String]) {
        let image = self.context.host.image();
        let mut ids = links::ids(self.topics);
        ids.sort();
        let linked = image.linked_topics(&self.context.mirror.name);
        let recent = linked
            .filter(|(topic, link)| !link.is_promoted() && ids.binary_search(&topic.id).is_err());
        let unlinked = topics::unlinked(self.context, &image, &self.metadata);
        let names = unlinked
            .iter()
            .map(|it| it.name)
            .chain(recent.map(|(_, link)| link.source_name.as_str()));
        for name in names.filter(|name| links::is_selected(patterns, name)) {
            self.blockers.push(format!(
                "topic {name} is not copied yet; wait for it, or exclude it"
            ));
        }
    }

    /// Blocks the promotion for each topic that producers still write to at the source, or that is
    /// not completely copied. The message names the topic's first such partition.
    pub(super) fn check_ends(&mut self, earlier: Option<&Checks<'_>>, leaders: &Leaders) {
        for (topic, link) in self.topics {
            // In the last check, the promotion itself has paused the topic.
            let is_paused = earlier.is_some() && links::is_paused(self.context.mirror, link);
            let blocker = of_topic(&self.ends, topic.id).find_map(|(key, end)| {
                let stable = self.last_stable_offsets.get(key);
                let problem = match leaders.get(key) {
                    _ if matches!(link.state, LinkState::Failed(_)) => {
                        "has failed meanwhile; delete its topic, or promote it with --accept-loss"
                            .to_owned()
                    }
                    _ if earlier.is_some_and(|it| it.ends.get(key) != Some(end)) => {
                        "is still written at the source; stop its producers".to_owned()
                    }
                    _ if stable != Some(end) => {
                        "has an open transaction at the source; wait for its end".to_owned()
                    }
                    None if key.index as usize >= topic.partitions.len() => {
                        describe_missing(is_paused).to_owned()
                    }
                    None => "has no leader in this cluster; wait for one".to_owned(),
                    Some(report) if report.leader.last_stable_offset != *end => {
                        describe_difference(report, *end, *end, is_paused)
                    }
                    Some(_) => return None,
                };
                Some(format!(
                    "partition {}/{} {problem}",
                    link.source_name, key.index
                ))
            });
            self.blockers.extend(blocker);
        }
    }

    /// Adds a blocker for each topic whose settings could not be copied. Changes nothing.
    pub(super) async fn check_settings(&mut self) -> Result<(), MirrorError> {
        for topics in self.topics.chunks(NAMES_PER_REQUEST_MAX) {
            let names = Vec::from_iter(topics.iter().map(|(_, link)| link.source_name.clone()));
            let results = self.context.source.topic_settings(&names).await?;
            for ((topic, link), settings) in topics.iter().zip(results) {
                if let Err(error) = topics::copied_config(&topic.config, settings) {
                    let name = &link.source_name;
                    self.blockers.push(format!("topic {name}: {error}"));
                }
            }
        }
        Ok(())
    }

    /// Adds a blocker for each group that still has members at the source. They could commit again,
    /// or process records without committing.
    pub(super) async fn check_groups(&mut self) -> Result<(), MirrorError> {
        let Context { source, mirror, .. } = self.context;
        for groups in selected_groups(source, mirror)
            .await?
            .ids
            .chunks(NAMES_PER_REQUEST_MAX)
        {
            for (group, used) in groups.iter().zip(source.group_topics(groups).await?) {
                let Some(mut used) = used else {
                    continue;
                };
                if used.is_empty() {
                    // During a rebalance, a group may report no topics. Take them from its
                    // committed offsets.
                    for offsets in source
                        .group_offsets(std::slice::from_ref(group), false)
                        .await?
                    {
                        used.extend(offsets?.into_iter().map(|it| it.topic));
                    }
                }
                if let Some((_, link)) = self
                    .topics
                    .iter()
                    .find(|(_, link)| used.contains(&link.source_name))
                {
                    self.blockers.push(format!(
                        "group {group} still has members on topic {} at the source; stop them, and wait until their sessions have ended",
                        link.source_name
                    ));
                }
            }
        }
        Ok(())
    }

    /// Adds a blocker for each group whose offsets have changed since `earlier`. This detects
    /// consumers that commit without being members, as Flink's do.
    pub(super) async fn check_commits(
        &mut self,
        earlier: &GroupOffsets,
    ) -> Result<(), MirrorError> {
        let Context { source, mirror, .. } = self.context;
        for (group, offsets) in GroupOffsets::read(source, mirror, self.topics, false)
            .await?
            .groups
        {
            if earlier.groups.get(&group) != Some(&offsets) {
                self.blockers.push(format!(
                    "group {group} still commits at the source; stop its consumers"
                ));
            }
        }
        Ok(())
    }

    /// Returns a warning for each topic whose log start differs from the source's. That happens if
    /// the mirror took over an existing local topic, and while the deletion of old records is
    /// paused in this cluster.
    pub(super) async fn differing_starts(
        &self,
        leaders: &Leaders,
    ) -> Result<Vec<String>, MirrorError> {
        let starts = source_offsets(
            self.context.source,
            &self.metadata,
            self.topics,
            Position::LogStart,
        )
        .await?;
        let describe = |(topic, link): &Linked<'_>| {
            of_topic(&starts, topic.id).find_map(|(key, start)| {
                let name = &link.source_name;
                let index = key.index;
                let local = leaders.get(key)?.leader.log_start;
                (local != *start).then(|| format!("partition {name}/{index} starts at {local} here, and at {start} at the source"))
            })
        };
        Ok(self.topics.iter().filter_map(describe).collect())
    }

    /// Compares records with the source. A topic for which `needs_verification` holds is compared
    /// in full. For other topics, only the last record of each partition is compared, and only if
    /// the partition is not being copied now: a running copy has already passed that check.
    pub(super) async fn check_records(&mut self, leaders: &Leaders) -> Result<(), MirrorError> {
        let host = self.context.host;
        for (topic, link) in self.topics {
            for (key, report) in of_topic(leaders, topic.id) {
                let log = report.leader.log_start..report.leader.last_stable_offset;
                let start = if links::needs_verification((topic, link), host.now().wall_ms) {
                    log.start
                } else if !report.progress.is_copying {
                    Overlap::start(host, *key, log).await?.next
                } else {
                    continue;
                };
                let comparison = Comparison::new(
                    self.context,
                    &self.metadata,
                    link,
                    *key,
                    topic.config.has_compacting_policy(),
                )?;
                let difference = match comparison.run(start..Offset::MAX).await {
                    Err(error @ MirrorError::Batch { .. }) => {
                        self.blockers.push(format!("topic {} cannot be verified: {error}; promote it with --accept-loss at lag 0", link.source_name));
                        None
                    }
                    result => result?.difference,
                };
                if let Some((offset, difference)) = difference {
                    self.blockers.push(format!(
                        "partition {}/{}, offset {offset}: {difference}; delete the topic to copy it again",
                        link.source_name, key.index
                    ));
                }
            }
        }
        Ok(())
    }
}
