//! The drill of a standby: switch, crash, fail over and go back. The source plays the other cluster
//! in both directions.
//!
//! After the usual promotion, this cluster is the primary, and the source counts as its standby.
//! When this cluster crashes, the source takes over with a prefix of each partition. This cluster
//! then runs the [reversal](super::reversal), and the usual operator promotes it again.

use std::collections::BTreeMap;

use headwater_core::group::queue;
use headwater_core::group::{CommitCondition, CommittedOffset, Request};
use headwater_core::ids::TopicId;
use headwater_core::metadata::{Command, GAPS_LEVEL, MirrorChange};
use headwater_log::PartitionKey;
use headwater_record::{Offset, Record};

use super::MIRROR;
use super::offsets::local_topic;
use super::reversal::run_reversal;
use super::source::{Copied, INPUT, JOB_GROUP, OUTPUT, QUEUE};
use crate::cluster::check::records_of;
use crate::cluster::machine::{Exit, MachineId};
use crate::cluster::simulation::{Phase, Simulation};

/// The source's clients stay stopped until it takes over.
const UNTIL_FAILOVER_MS: u64 = 3_600_000;

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Stage {
    #[default]
    Switch,
    Primary {
        crash_ms: u64,
    },
    Reversal {
        task: Option<u64>,
    },
    WayBack,
}

#[derive(Default)]
pub(super) struct Drill {
    stage: Stage,
    /// The topics at the crash, by their names at the source.
    pub(super) topics: BTreeMap<&'static str, CrashedTopic>,
    /// The records that the reversal has read.
    pub(super) saved: BTreeMap<(PartitionKey, Offset), Record>,
}

#[derive(Clone)]
pub(super) struct CrashedTopic {
    pub(super) id: TopicId,
    /// The offsets at which the source has taken over.
    pub(super) promoted_ends: Vec<Offset>,
}

impl Simulation {
    fn drill(&mut self) -> &mut Drill {
        &mut self.mirror_world().drill
    }

    /// Whether this cluster has no mirror on purpose, so that the usual operator must wait.
    pub(super) fn is_drill_in_control(&mut self) -> bool {
        let stage = self.drill().stage;
        matches!(stage, Stage::Primary { .. } | Stage::Reversal { .. })
    }

    pub(super) fn step_drill(&mut self) {
        let runtime = self.mirror_world().runtime.clone();
        runtime.after(runtime.within(100, 800), Simulation::step_drill);
        let Some(id) = self.random_accepting_machine() else {
            return;
        };
        match self.drill().stage {
            Stage::Switch => _ = self.finish_switch(id),
            Stage::Primary { crash_ms } => self.act_as_primary(id, crash_ms),
            Stage::Reversal { task } => {
                let tasks = &self.mirror_world().tasks;
                if task.is_none_or(|it| !tasks.contains_key(&it)) {
                    let task = self.spawn_mirror_task(id, run_reversal);
                    self.drill().stage = Stage::Reversal { task };
                }
            }
            Stage::WayBack => {}
        }
    }

    fn finish_switch(&mut self, id: MachineId) -> Option<()> {
        let image = self.check.image.clone();
        if image.feature_level() < GAPS_LEVEL {
            self.submit_command(id, Command::RaiseFeatureLevel { level: GAPS_LEVEL });
            return None;
        }
        for name in [INPUT, OUTPUT] {
            local_topic(&image, name).filter(|it| !it.is_read_only && it.link.is_some())?;
        }
        if self.phase != Phase::Faults || self.final_offset().is_some() {
            return None;
        }
        self.note(format_args!("the drill has switched to this cluster"));
        let now_ms = self.now_ms;
        let world = self.mirror_world();
        world.source.stopped_until_ms = now_ms + UNTIL_FAILOVER_MS;
        world.operator.awaits_append = false;
        let crash_ms = now_ms + world.runtime.within(2_000, 15_000);
        world.drill.stage = Stage::Primary { crash_ms };
        Some(())
    }

    fn act_as_primary(&mut self, id: MachineId, crash_ms: u64) {
        if let Ok(mirror) = self.check.image.clone().mirror(MIRROR) {
            return self.submit_command(id, mirror.command(MirrorChange::Delete));
        }
        self.advance_local_readers(id);
        if crash_ms <= self.now_ms {
            self.fail_over();
        }
    }

    /// Moves the job and the queue to the end of their partition. The standby may lack that end.
    fn advance_local_readers(&mut self, id: MachineId) -> Option<()> {
        let (key, _) = local_topic(&self.check.image, INPUT)?
            .keyed_partitions()
            .next()?;
        let end = self.check.committed_end(key);
        let commit = Request::Commit {
            caller: None,
            offsets: vec![(key, CommittedOffset::at(end))],
            condition: CommitCondition::Always,
        };
        let reset = Request::Queue(queue::Request::Reset(vec![(key, end)]));
        for (name, request) in [(JOB_GROUP, commit), (QUEUE, reset)] {
            drop(self.send_to_mirrored_group(id, name, request));
        }
        Some(())
    }

    fn fail_over(&mut self) {
        let image = self.check.image.clone();
        let now_ms = self.now_ms;
        let mut ends = BTreeMap::new();
        for name in [INPUT, OUTPUT] {
            // The administrator may have deleted the topic. The source then keeps its old one.
            let Some(topic) = local_topic(&image, name) else {
                let source = &self.mirror_world().source.topics[name];
                ends.insert(name, source.logs[0].last_stable_offset());
                continue;
            };
            let keys = topic.keyed_partitions().map(|(key, _)| key);
            let copies: Vec<_> = keys.map(|key| self.copy_prefix(key)).collect();
            let promoted_ends: Vec<_> = copies.iter().map(|it| it.end).collect();
            self.note(format_args!(
                "the source takes over {name} at {promoted_ends:?}"
            ));
            ends.insert(name, promoted_ends[0]);
            let crashed = CrashedTopic {
                id: topic.id,
                promoted_ends,
            };
            let world = self.mirror_world();
            world.source.take_over(name, copies, now_ms);
            world.drill.topics.insert(name, crashed);
        }
        let world = self.mirror_world();
        world.source.resume_job(|name| ends[name], now_ms);
        world.drill.stage = Stage::Reversal { task: None };
        // Nothing fences this cluster, so its clients write on after the restart.
        for id in self.machine_ids() {
            if self.phase == Phase::Faults && self.process(id).is_some() {
                self.exit(id, Exit::Process);
            }
        }
        self.check.counts.count("mirrors: drills that fail over");
    }

    /// Returns what a mirror that lags by some batches has copied of a partition.
    fn copy_prefix(&mut self, key: PartitionKey) -> Copied {
        let runtime = self.mirror_world().runtime.clone();
        let lag = runtime.within(0, 1) * runtime.within(0, 30);
        let history = &*self.check.history(key);
        let stable_end = history.first_open(Offset::ZERO).unwrap_or(history.end);
        let stable = history.batches.range(..stable_end).map(|(base, _)| *base);
        let end = stable.rev().take(lag as usize).last().unwrap_or(stable_end);
        let committed = history
            .batches
            .range(..end)
            .filter(|(base, batch)| !history.is_hidden(**base) && !records_of(batch).is_empty());
        Copied {
            start: history.highest_log_start.min(end),
            end,
            batches: committed.map(|(_, batch)| batch.clone()).collect(),
        }
    }

    pub(super) fn finish_reversal(&mut self) {
        let now_ms = self.now_ms;
        let world = self.mirror_world();
        world.operator.cutover_ms = now_ms + world.runtime.within(3_000, 20_000);
        world.drill.stage = Stage::WayBack;
        self.check
            .counts
            .count("mirrors: drills that reverse the mirror");
    }

    /// Checks that each committed record of a crashed topic is at the source, or saved. The checks
    /// of mirrored topics then show that the source's records return to this cluster.
    pub(super) fn check_saved_records(&mut self, topic: TopicId) -> Option<()> {
        let world = self.mirrors.as_ref()?;
        let (name, _) = world.drill.topics.iter().find(|(_, it)| it.id == topic)?;
        let logs = &world.source.topics[*name].logs;
        let mut cases = Vec::new();
        for (key, _) in self.check.image.topic_by_id(topic)?.keyed_partitions() {
            let Some(history) = self.check.histories.get(&key) else {
                continue;
            };
            let source = logs.get(key.index as usize).map(|it| &it.committed);
            for stored in history.batches.values().flat_map(records_of) {
                let offset = stored.offset;
                let record = Some(&stored.record);
                let is_saved = world.drill.saved.get(&(key, offset)) == record;
                let is_gone = offset < history.deletable_end
                    || history.is_hidden(offset)
                    || history.compaction.may_be_removed(offset)
                    || history.is_abandoned;
                assert!(
                    is_saved || is_gone || source.and_then(|it| it.get(&offset)) == record,
                    "the record at {offset} of {key:?} is neither at the new primary nor saved"
                );
                cases.extend(is_saved.then_some("mirrors: records that a reversal has saved"));
            }
        }
        for case in cases {
            self.check.counts.count(case);
        }
        Some(())
    }

    /// Returns the offset below which the predecessor of a partition may have deleted its records.
    /// The successor starts there too, even if the source has those records.
    pub(super) fn inherited_start(&mut self, key: PartitionKey) -> Offset {
        let facts = &self.mirror_world().topics[&TopicId(key.topic)];
        let replaced = facts
            .predecessor
            .map(|it| PartitionKey { topic: it.0, ..key });
        replaced.map_or(Offset::ZERO, |it| self.check.history(it).deletable_end)
    }
}
