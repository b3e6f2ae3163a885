//! Promotion ends the mirroring of topics, and makes them writable.
//!
//! The topics are paused first. Once every leader has seen the pause and committed its whole log,
//! one metadata command promotes them all.

mod checks;
mod coverage;
mod rules;

use std::sync::Arc;

use headwater_core::ids::TopicId;
use headwater_core::metadata::{Image, LinkState, Mirror, MirrorChange, MirrorLink, Rejected};

use self::checks::Checks;
use self::coverage::Stage;
use crate::controller::{Context, topics};
use crate::ends::{Leaders, leaders, of_topic};
use crate::error::MirrorError;
use crate::host::Host;
use crate::inventory::Inventory;
use crate::limits::{POLL_INTERVAL_MS, STOP_WAIT_MS_MAX};
use crate::links::{self, Linked};
use crate::offsets::GroupOffsets;
use crate::queues::SourceQueues;
use crate::reverse::{self, retirement};
use crate::source::SourceError;
use crate::status::{TopicStatus, describe};

/// A request to promote topics. `mirror_service.proto` describes the fields of this and the
/// following types.
#[derive(Clone, Debug, Default)]
pub struct PromoteRequest {
    pub topics: Vec<String>,
    pub accepts_loss: bool,
    pub validate_only: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Promotion {
    pub blockers: Vec<String>,
    pub warnings: Vec<String>,
    pub topics: Vec<TopicStatus>,
    pub checkpoint_time_ms: Option<i64>,
    pub inventory: Inventory,
}

pub async fn promote(
    host: &dyn Host,
    name: &str,
    request: &PromoteRequest,
) -> Result<Promotion, MirrorError> {
    let image = host.image();
    let mirror = image.mirror(name)?;
    let mut topics = links::select(&image, name, &request.topics)?;
    let mut promotion = Promotion::default();
    if topics.is_empty() {
        promotion.blockers.push(
            "the mirror has no topics yet; `headwater mirror describe` shows its problems"
                .to_owned(),
        );
    }
    topics.retain(|(_, link)| !link.is_promoted());
    let source = host.connect(mirror);
    let context = Context {
        host,
        source: &*source,
        mirror,
    };
    match promotion.run(context, &image, &topics, request).await {
        // All selected topics are already promoted. Repeating the call must succeed even if the
        // source has been shut down since.
        Err(MirrorError::Source(error)) if topics.is_empty() => {
            promotion.warnings.push(error.to_string())
        }
        Err(MirrorError::Source(SourceError::Failed(error))) => promotion
            .blockers
            .push(format!("{error}; repair the source, or exclude the topic")),
        Err(MirrorError::Source(error)) => promotion.blockers.push(format!(
            "{error}; if the source is lost, promote with --accept-loss"
        )),
        result => result?,
    }
    if promotion.inventory.items.is_empty() {
        promotion.account_unchecked(context, request).await?;
    }
    if request.accepts_loss {
        promotion.warn_of_uncopied();
        let unfinished = reverse::promotion::warnings(context, &image, &request.topics);
        promotion.warnings.extend(unfinished);
    } else if topics.is_empty() && promotion.blockers.is_empty() {
        promotion.block_on_unlinked(&host.image(), name);
    }
    promotion.warn_of_missed(&image, name);
    let mut status = describe(host, name).await?;
    status
        .topics
        .retain(|it| links::is_selected(&request.topics, &it.source_topic));
    for topic in &mut status.topics {
        topic.refresh(&image, &promotion.inventory);
    }
    if request.validate_only {
        promotion.warnings.extend(status.ignored);
    }
    Ok(Promotion {
        topics: status.topics,
        checkpoint_time_ms: promotion.checkpoint_time_ms.or(status.checkpoint_time_ms),
        ..promotion
    })
}

impl Promotion {
    async fn run(
        &mut self,
        context: Context<'_>,
        image: &Image,
        topics: &[Linked<'_>],
        request: &PromoteRequest,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = context;
        if topics.is_empty() {
            if !request.accepts_loss {
                let mut checks = Checks::start(context, topics).await?;
                checks.check_all_linked(&request.topics);
                self.blockers.append(&mut checks.blockers);
            }
            return Ok(());
        }
        if request.accepts_loss {
            self.warn_of_loss(topics, host.now().wall_ms);
            let denied = rules::denied_writes(image, &mirror.name, topics);
            self.warnings.extend(denied);
            let unfilled = reverse::promotion::blockers(host, image, topics).await;
            self.blockers.extend(unfilled);
        } else {
            self.prepare(context, topics, request).await?;
        }
        if request.validate_only || !self.blockers.is_empty() {
            return Ok(());
        }
        let ids = links::ids(topics);
        let result = if request.accepts_loss {
            self.force(context, image, &ids, request).await
        } else {
            self.finish(context, &ids, request).await
        };
        if result.is_err() || !self.blockers.is_empty() {
            let were_mirroring = topics
                .iter()
                .filter(|(_, link)| link.state == LinkState::Mirroring);
            let ids: Vec<_> = were_mirroring.map(|(topic, _)| topic.id).collect();
            links::set_state(host, mirror, &ids, LinkState::Mirroring).await?;
        }
        result
    }

    fn warn_of_loss(&mut self, topics: &[Linked<'_>], now_ms: i64) {
        for (topic, link) in topics {
            let name = &link.source_name;
            if !link.phase.is_checkpointed() {
                self.warnings.push(format!(
                    "the first copy of topic {name} is incomplete, and so are its group offsets"
                ));
            }
            if links::needs_verification((topic, link), now_ms) {
                self.warnings.push(format!(
                    "topic {name} may differ from the source, as by a missed tombstone"
                ));
            }
        }
    }

    /// Runs the checks of a planned promotion while the topics are still copied.
    async fn prepare(
        &mut self,
        context: Context<'_>,
        topics: &[Linked<'_>],
        request: &PromoteRequest,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = context;
        for (_, link) in topics {
            if let LinkState::Failed(cause) = &link.state {
                self.blockers.push(format!(
                    "topic {} has failed ({cause}); delete it, or promote it with --accept-loss",
                    link.source_name
                ));
            }
        }
        if !self.blockers.is_empty() {
            return Ok(());
        }
        // Copy the source's topic settings first. The compaction settings decide which topics must
        // be compared with the source in full.
        if !request.validate_only {
            topics::copy_settings(context, topics).await?;
        }
        let earlier = Checks::start(context, topics).await?;
        let earlier_offsets = GroupOffsets::read(context.source, mirror, topics, false).await?;
        let earlier_queues = SourceQueues::read(context).await?;
        host.sleep(host.timers().quiet_ms).await;
        let image = host.image();
        let topics = &unpromoted(&image, &links::ids(topics));
        let mut checks = Checks::start(context, topics).await?;
        let leaders = leaders(host.reports(&mirror.name, &links::ids(topics)).await);
        let denied = rules::denied_writes(&image, &mirror.name, topics);
        checks.blockers.extend(denied);
        checks.check_all_linked(&request.topics);
        checks.check_ends(Some(&earlier), &leaders);
        // A real promotion finds these blockers when it copies the settings for the last time.
        if request.validate_only {
            checks.check_settings().await?;
        }
        let queues = SourceQueues::read(context).await?;
        let queue_checks = queues.check(context, topics, Some(&earlier_queues)).await?;
        checks.blockers.extend(queue_checks.blockers);
        self.warnings.extend(queue_checks.warnings);
        checks.check_commits(&earlier_offsets).await?;
        self.warnings
            .extend(checks.differing_starts(&leaders).await?);
        checks.check_groups().await?;
        if checks.blockers.is_empty() {
            checks.check_records(&leaders).await?;
        }
        self.blockers.append(&mut checks.blockers);
        let stage = match request.validate_only {
            _ if !self.blockers.is_empty() => Stage::Unchecked,
            true => Stage::Last,
            false => Stage::BeforeLastOffsets,
        };
        self.account(context, &image, request, &leaders, stage)
            .await
    }

    /// Promotes the topics as they are, and then takes the inventory of the loss. In this order, a
    /// source that does not respond cannot delay the first write.
    async fn force(
        &mut self,
        context: Context<'_>,
        before: &Image,
        ids: &[TopicId],
        request: &PromoteRequest,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = context;
        let running = leaders(host.reports(&mirror.name, ids).await);
        links::set_state(host, mirror, ids, LinkState::Paused).await?;
        let stopped = wait_until_stopped(host, mirror, ids).await;
        let (image, mut leaders) = stopped.map_err(|error| match error {
            MirrorError::Local(cause) => MirrorError::Local(format!(
                "{cause}. No topic was promoted; to promote the others now, name them with --topics"
            )),
            error => error,
        })?;
        let topics = unpromoted(&image, ids);
        let failures = retirement::carry_before_promotion(host, &image, &topics, &leaders).await;
        self.warnings.extend(failures);
        make_writable(context, &topics, &leaders).await?;
        // The pause has reset each partition's progress, which tells whether its copy was sound.
        for (key, report) in &mut leaders {
            if let Some(running) = running.get(key) {
                report.progress.clone_from(&running.progress);
            }
        }
        self.account(context, before, request, &leaders, Stage::Unchecked)
            .await
    }

    async fn finish(
        &mut self,
        context: Context<'_>,
        ids: &[TopicId],
        request: &PromoteRequest,
    ) -> Result<(), MirrorError> {
        let Context { host, mirror, .. } = context;
        // The earlier inventory would not show a cause that appears from here on.
        self.inventory = Inventory::default();
        links::set_state(host, mirror, ids, LinkState::Paused).await?;
        let notes = topics::copy_settings(context, &unpromoted(&host.image(), ids)).await?;
        self.blockers
            .extend(notes.problems.into_iter().map(|it| it.message));
        let (image, leaders) = wait_until_stopped(host, mirror, ids).await?;
        let topics = unpromoted(&image, ids);
        self.copy_last_offsets(context, &image, &topics, &leaders)
            .await?;
        if self.blockers.is_empty() {
            self.account(context, &image, request, &leaders, Stage::Last)
                .await?;
        }
        let denied = rules::denied_writes(&host.image(), &mirror.name, &topics);
        self.blockers.extend(denied);
        if self.blockers.is_empty() {
            self.blockers =
                retirement::carry_before_promotion(host, &image, &topics, &leaders).await;
        }
        if !self.blockers.is_empty() {
            return Ok(());
        }
        make_writable(context, &topics, &leaders).await
    }

    /// Copies the groups' final offsets.
    ///
    /// A periodic checkpoint that began before the topics were paused may still commit older
    /// offsets. Those cannot overwrite the final offsets: each commit carries the metadata revision
    /// that its sender saw, and the higher revision wins. The final offsets have the higher one,
    /// because `image` already includes the pause.
    async fn copy_last_offsets(
        &mut self,
        context: Context<'_>,
        image: &Image,
        topics: &[Linked<'_>],
        leaders: &Leaders,
    ) -> Result<(), MirrorError> {
        let time_ms = context.host.now().wall_ms;
        let queues = SourceQueues::read(context).await?;
        let mut offsets = GroupOffsets::read(context.source, context.mirror, topics, true).await?;
        let mut checks = Checks::start(context, topics).await?;
        checks.check_ends(None, leaders);
        if checks.blockers.is_empty() {
            checks.blockers = queues.copy_last(context, topics, image.revision()).await?;
        }
        checks.check_groups().await?;
        self.blockers.append(&mut checks.blockers);
        if self.blockers.is_empty() {
            // The inventory that follows reports each group that refuses an offset.
            offsets
                .commit(context.host, image.revision(), |_, _| true)
                .await;
            self.checkpoint_time_ms = offsets.errors.is_empty().then_some(time_ms);
            self.blockers.extend(offsets.error_messages());
        }
        Ok(())
    }
}

/// Promotes stopped topics in one command, which fails if any of them has changed meanwhile.
async fn make_writable(
    Context { host, mirror, .. }: Context<'_>,
    topics: &[Linked<'_>],
    leaders: &Leaders,
) -> Result<(), MirrorError> {
    let update = |&(topic, link): &Linked<'_>| {
        let ends = of_topic(leaders, topic.id)
            .map(|(_, it)| it.leader.log_end)
            .collect();
        topic.link_update(MirrorLink {
            state: LinkState::Promoted { ends },
            ..link.clone()
        })
    };
    let updates = topics.iter().map(update).collect();
    host.propose(mirror.command(MirrorChange::SetLinks { updates }))
        .await
}

fn unpromoted<'a>(image: &'a Image, ids: &[TopicId]) -> Vec<Linked<'a>> {
    let topics = ids.iter().filter_map(|id| image.topic_by_id(*id));
    topics
        .filter_map(|it| Some((it, it.unpromoted_link()?)))
        .collect()
}

/// Waits until the leaders of the read-only topics among `ids` have stopped appending, and have
/// committed their whole logs. Returns the metadata image against which that was confirmed, and the
/// leaders' reports.
pub(crate) async fn wait_until_stopped(
    host: &dyn Host,
    mirror: &Mirror,
    ids: &[TopicId],
) -> Result<(Arc<Image>, Leaders), MirrorError> {
    let deadline_ms = host.now().monotonic_ms + STOP_WAIT_MS_MAX;
    loop {
        let leaders = leaders(host.reports(&mirror.name, ids).await);
        let image = host.image();
        match first_running(&image, ids, &leaders)? {
            None => return Ok((image, leaders)),
            Some(partition) if deadline_ms <= host.now().monotonic_ms => {
                return Err(MirrorError::Local(format!(
                    "partition {partition} has no leader, too few in-sync replicas or an open transaction; see `headwater cluster health`"
                )));
            }
            Some(_) => host.sleep(POLL_INTERVAL_MS).await,
        }
    }
}

fn first_running(
    image: &Image,
    ids: &[TopicId],
    leaders: &Leaders,
) -> Result<Option<String>, Rejected> {
    for id in ids {
        let topic = image
            .topic_by_id(*id)
            .ok_or(Rejected::TopicNotFound { id: *id })?;
        for (key, partition) in topic.keyed_partitions().filter(|_| topic.is_read_only) {
            let log = leaders
                .get(&key)
                .map(|it| it.leader)
                .filter(|it| it.leader_epoch == partition.leader_epoch);
            if !log.is_some_and(|it| it.is_settled() && it.stopped_revision == Some(topic.revision))
            {
                return Ok(Some(format!("{}/{}", topic.name, key.index)));
            }
        }
    }
    Ok(None)
}
