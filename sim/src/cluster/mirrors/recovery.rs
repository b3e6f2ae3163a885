//! The final checks of a mirror. Once faults have ended, each topic must catch up and pass a
//! planned promotion. A topic is excused if the mirror reports a problem that an injected fault
//! explains. All topics then become writable, so that the usual clients can finish.

use headwater_core::health::FindingReason;
use headwater_core::metadata::{LinkState, Topic};

use super::MIRROR;
use super::offsets::local_topic;
use super::operator::Operation;
use super::source::{INPUT, OUTPUT};
use crate::cluster::simulation::Simulation;

impl Simulation {
    /// Checks whether the mirror has finished. If it has not, takes the operator's next step, such
    /// as a promotion.
    pub(in crate::cluster) fn has_mirror_finished(&mut self) -> Result<(), String> {
        let Some(world) = &self.mirrors else {
            return Ok(());
        };
        if world
            .operator
            .last_task
            .is_some_and(|it| world.tasks.contains_key(&it))
        {
            return Err("an operation of the mirror has not returned".to_owned());
        }
        if self.is_drill_in_control() {
            return Err("the drill has not reversed the mirror".to_owned());
        }
        let id = self
            .random_accepting_machine()
            .ok_or("no broker responds")?;
        let image = self.check.image.clone();
        if let Ok(mirror) = image.mirror(MIRROR) {
            if mirror.is_paused
                || image
                    .linked_topics(MIRROR)
                    .any(|it| it.1.state == LinkState::Paused)
            {
                self.start_mirror_operation(id, Operation::Resume, None);
                return Err("the mirror is paused".to_owned());
            }
            for name in [INPUT, OUTPUT] {
                let topic =
                    local_topic(&image, name).ok_or_else(|| format!("{name} is not created"))?;
                if let Some(operation) = self.final_operation(name, topic)? {
                    self.start_mirror_operation(id, operation, Some(name));
                    return Err(format!("{name} awaits {operation:?}"));
                }
            }
        }
        self.make_topics_writable(id, true);
        if let Some(topic) = image.topics().find(|it| it.is_read_only) {
            return Err(format!("{} is read-only", topic.name));
        }
        self.final_offset()
            .map_or(Ok(()), |_| Err("the job cannot read its offset".to_owned()))
    }

    fn final_operation(&mut self, name: &str, topic: &Topic) -> Result<Option<Operation>, String> {
        if !topic.is_read_only || topic.link.as_ref().is_some_and(|it| it.is_promoted()) {
            return Ok(None);
        }
        let may_have_diverged = self.may_have_diverged(topic.id);
        if let Err(missing) = self.has_caught_up(name, topic) {
            let findings = self.mirror_findings();
            // A topic may lag if it has diverged from the source, or if it has no link to the
            // source. To link an existing topic again, the mirror compares its records with the
            // source's. That fails if the source has deleted or compacted too many of them.
            let has_cause = may_have_diverged || topic.link.is_none();
            if !has_cause
                || !findings
                    .iter()
                    .any(|it| it.contains(name) || it.ends_with("more)"))
            {
                return Err(format!("{name} {missing}, with the findings {findings:?}"));
            }
            self.check
                .counts
                .count("mirrors: findings that explain a lag");
            return Ok(topic.link.as_ref().map(|_| Operation::PromoteWithLoss));
        }
        // A `complete_time_ms` of 0 means that the copy may differ from the source. For example, it
        // may have compacted away records that the source keeps.
        let is_in_doubt = topic
            .link
            .as_ref()
            .is_some_and(|it| it.complete_time_ms == 0);
        if may_have_diverged
            || is_in_doubt
            || self.mirror_world().topics[&topic.id].has_missed_tombstone
        {
            // The copy may differ from the source, so the promotion's own checks may rightly block
            // a planned promotion. Choose at random between a planned and a forced one.
            let operations = [Operation::PromoteAsPlanned, Operation::PromoteWithLoss];
            return Ok(Some(
                self.mirror_world()
                    .runtime
                    .random(|rng| *rng.choose(&operations)),
            ));
        }
        Ok(Some(Operation::PromoteAsPlanned))
    }

    fn has_caught_up(&mut self, name: &str, topic: &Topic) -> Result<(), String> {
        let link = topic
            .link
            .as_ref()
            .filter(|it| it.state == LinkState::Mirroring && it.phase.is_checkpointed());
        let logs = self.mirror_world().source.topics[name].logs.iter();
        let offsets: Vec<_> = logs.map(|log| log.start..log.end).collect();
        if link.is_none() || offsets.len() != topic.partitions.len() {
            return Err(format!(
                "has {} partitions and {:?}",
                topic.partitions.len(),
                topic.link
            ));
        }
        for ((key, partition), source) in topic.keyed_partitions().zip(offsets) {
            let leader = partition.leader.and_then(|it| self.machine_of(it));
            let state = leader
                .and_then(|it| self.serving(it)?.replicas.state(key))
                .ok_or("has no leader")?;
            let copy = state.view.log_start()..state.high_watermark;
            if copy.start < source.start || copy.end != source.end {
                return Err(format!("has {copy:?} of {source:?} in {key:?}"));
            }
        }
        Ok(())
    }

    /// Returns the messages of all brokers' findings that report a failed topic or a stalled
    /// mirror.
    fn mirror_findings(&mut self) -> Vec<String> {
        let processes = self
            .machine_ids()
            .into_iter()
            .filter_map(|id| self.mirror_process(id));
        let findings = processes.flat_map(|it| it.mirrors.findings(&it.host));
        findings
            .filter(|it| {
                matches!(
                    it.reason,
                    FindingReason::MirrorTopicFailed | FindingReason::MirrorStalled
                )
            })
            .map(|it| it.message)
            .collect()
    }
}
