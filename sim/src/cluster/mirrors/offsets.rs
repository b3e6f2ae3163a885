//! Checks the offsets of mirrored groups. At the source, a job copies an input topic to an output
//! topic. The job's mirrored offset must never be ahead of its mirrored output. Also, the mirror
//! must not overwrite an offset that a local client has changed, and a planned promotion must not
//! pass if the source has changed that offset too.

use std::collections::{BTreeMap, BTreeSet};

use futures::channel::oneshot;
use headwater_core::coordinator;
use headwater_core::group::{
    self, CommitCondition, CommitMirrored, CommittedOffset, Lookup, Rejection, Request, Response,
};
use headwater_core::groups_topic::Input;
use headwater_core::ids::{PartitionIdx, TopicId};
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::{Image, MirrorChange, Topic};
use headwater_core::names::{GroupKey, TopicName};
use headwater_log::PartitionKey;
use headwater_record::Offset;

use super::host::SimHost;
use super::source::{EARLY_GROUP, INPUT, JOB_GROUP, OUTPUT};
use super::{MIRROR, NAMESPACE};
use crate::cluster::faults::Fault;
use crate::cluster::machine::MachineId;
use crate::cluster::simulation::{Phase, Simulation};

const OWN_METADATA: &str = "own";

#[derive(Default)]
pub(super) struct OffsetFacts {
    /// The partitions in which the local consumer of `EARLY_GROUP` has committed. Each is paired
    /// with the number of disasters before that commit.
    own: BTreeSet<(usize, PartitionKey)>,
    /// The source's offset at the first of those commits.
    source_at_own: BTreeMap<(usize, PartitionKey), Option<Offset>>,
    /// The offsets that the local consumer has tried to commit.
    sent_own: BTreeSet<(PartitionKey, Offset)>,
    /// The offsets that checkpoints have tried to commit.
    sent_mirrored: BTreeSet<(PartitionKey, Offset)>,
    /// The partitions in which both have sent the same offset. The group then follows the source
    /// again.
    agreed: BTreeSet<PartitionKey>,
    /// Whether the operator has ever excluded `EARLY_GROUP`.
    has_excluded: bool,
    /// The offset that the source's copy job had at a planned promotion. It is kept until it has
    /// been compared with the mirrored offset.
    finals: BTreeMap<(usize, PartitionKey), Offset>,
}

impl OffsetFacts {
    fn on_checkpoint(&mut self, commit: &CommitMirrored) {
        for offset in &commit.offsets {
            let sent = (offset.partition, offset.offset);
            self.sent_mirrored.insert(sent);
            if self.sent_own.contains(&sent) {
                self.agreed.insert(offset.partition);
            }
        }
    }

    /// After a failed promotion, the topic is mirrored again, and the mirror may change the job's
    /// offsets in it. So this function forgets the job's offsets that were recorded at that
    /// promotion.
    pub(super) fn on_mirroring(&mut self, topic: TopicId) {
        self.finals.retain(|(_, key), _| key.topic != topic.0);
    }
}

pub(super) fn local_topic<'a>(image: &'a Image, name: &str) -> Option<&'a Topic> {
    image.topic(&TopicName::parse(name, NAMESPACE).expect("the name is valid"))
}

pub(super) fn group_key(name: &str) -> GroupKey {
    GroupKey::new(NAMESPACE, name).expect("the name is valid")
}

impl Simulation {
    pub(super) fn send_to_mirrored_group(
        &mut self,
        id: MachineId,
        name: &str,
        request: Request,
    ) -> Option<oneshot::Receiver<Result<Response, Rejection>>> {
        let image = self.accepting_image(id)?;
        let group = group_key(name);
        let partition = group.partition(GROUPS_TOPIC_PARTITIONS);
        let Lookup::Coordinator(route) = group::look_up(&image, &group, &request) else {
            return None;
        };
        let mut broker = coordinator::coordinator_of(&image, partition);
        match &request {
            Request::CommitMirrored(commit) => {
                self.mirror_world().offsets.on_checkpoint(commit);
                self.check_checkpoint(commit);
            }
            // Send any other request to the current coordinator, because a deposed one may return
            // outdated offsets.
            _ => broker = coordinator::coordinator_of(&self.check.image, partition),
        }
        let target = self
            .prepare_route(id, &image, route)
            .then(|| self.reach_broker(id, broker?))??;
        if name == EARLY_GROUP || self.mirror_world().source.former_count(INPUT) > 0 {
            self.disasters.edited_groups.insert(group.clone());
        }
        Some(
            self.call_coordinator(target, partition, |ticket| Input::Request {
                ticket,
                group,
                request,
            }),
        )
    }

    /// Lists the groups in one partition of the groups topic.
    pub(super) fn list_for_mirror(
        &mut self,
        id: MachineId,
        index: u32,
    ) -> Option<oneshot::Receiver<Result<Response, Rejection>>> {
        let partition = PartitionIdx(index);
        let broker = coordinator::coordinator_of(&self.check.image, partition)?;
        let target = self.reach_broker(id, broker)?;
        let list = |ticket| Input::List {
            ticket,
            namespace: Some(NAMESPACE.to_owned()),
            after: None,
            max: usize::MAX,
            is_brief: true,
        };
        Some(self.call_coordinator(target, partition, list))
    }

    /// Checks that the mirror commits the copy job's offset only after it has committed the job's
    /// output up to that point. This must hold at all times, because a promotion may be forced at
    /// any time.
    fn check_checkpoint(&mut self, commit: &CommitMirrored) -> Option<()> {
        self.check_passed_records(commit);
        let output = self.first_partition(OUTPUT)?;
        let world = self.mirror_world();
        let since = world.topics[&TopicId(output.topic)].checkpointed_since;
        since.filter(|since| *since <= commit.serial && world.source.former_count(OUTPUT) == 0)?;
        let offset = commit.offsets.first()?;
        // Normally the mirror commits the job's offset only after the job's output. But a planned
        // promotion of only the input topic does not wait for the output topic. So skip the check
        // unless the input topic was still being mirrored at this commit.
        world.topics[&TopicId(offset.partition.topic)]
            .checkpointed_since
            .filter(|since| *since <= commit.serial)?;
        let needed = Offset::new(offset.metadata.parse().expect("the metadata is an offset"));
        let history = self.check.history(output);
        assert!(
            needed <= history.end || history.may_have_lost(),
            "the job resumes at {}, but its output ends at {}, not {needed}",
            offset.offset,
            history.end
        );
        self.check
            .counts
            .count("mirrors: offsets that skip no output");
        Some(())
    }

    fn first_partition(&self, name: &str) -> Option<PartitionKey> {
        Some(
            local_topic(&self.check.image, name)?
                .id
                .partition(PartitionIdx(0)),
        )
    }

    pub(super) fn expect_final_offset(&mut self, topic: TopicId) -> Option<()> {
        let entry = (
            self.disasters.count,
            self.first_partition(INPUT)
                .filter(|it| it.topic == topic.0)?,
        );
        let world = self.mirror_world();
        let last = world.source.job?.input;
        world.offsets.finals.insert(entry, last);
        let at_own = *world.offsets.source_at_own.get(&entry)?;
        let is_resolved = world.offsets.has_excluded || world.source.former_count(INPUT) > 0;
        assert!(
            at_own >= Some(last) || is_resolved || self.may_have_replaced_own(entry.1),
            "a planned promotion has passed, although {EARLY_GROUP} has committed on both sides"
        );
        Some(())
    }

    /// Follows the remedy for groups that have blocked a promotion: keeps this cluster's offsets.
    pub(super) fn exclude_blocking_groups(&mut self, blockers: &[String]) -> Option<()> {
        let mirror = self.check.image.mirror(MIRROR).ok()?.clone();
        let prefix = format!("group {EARLY_GROUP} has ");
        blockers.iter().find(|it| it.starts_with(&prefix))?;
        let id = self.random_accepting_machine()?;
        let mut config = mirror.config.clone();
        config.groups.exclude = vec![EARLY_GROUP.to_owned()];
        self.mirror_world().offsets.has_excluded = true;
        self.submit_command(id, mirror.command(MirrorChange::Configure(config)));
        Some(())
    }

    /// Whether the local consumer's commit may legitimately have been replaced, or be gone.
    fn may_have_replaced_own(&mut self, key: PartitionKey) -> bool {
        let world = self.mirror_world();
        world.topics[&TopicId(key.topic)].was_adopted
            || world.offsets.agreed.contains(&key)
            // An adoption lowers an offset beyond the log end, even if it fails later.
            || self.check.history(key).may_have_lost()
            || self.may_have_lost_commit(EARLY_GROUP, key)
    }

    /// After a planned promotion of the input topic, returns the copy job's last offset at the
    /// source. The mirrored offset must equal it.
    pub(super) fn final_offset(&mut self) -> Option<Offset> {
        let entry = (self.disasters.count, self.first_partition(INPUT)?);
        let link = local_topic(&self.check.image, INPUT)?.link.clone()?;
        self.mirror_world()
            .offsets
            .finals
            .get(&entry)
            .copied()
            .filter(|_| link.is_promoted())
    }

    pub(super) fn use_mirrored_groups(&mut self) {
        let runtime = self.mirror_world().runtime.clone();
        runtime.after(runtime.within(200, 2_000), Simulation::use_mirrored_groups);
        let (Some(id), Some(key)) = (self.random_accepting_machine(), self.first_partition(INPUT))
        else {
            return;
        };
        let entry = (self.disasters.count, key);
        if let Some(expected) = self.final_offset() {
            self.spawn_mirror_task(id, |host| async move {
                _ = check_final(host, entry, expected).await
            });
        } else if self.phase == Phase::Faults && runtime.within(0, 9) == 0 {
            let offset = Offset::new(runtime.within(0, self.check.committed_end(key).get()));
            let facts = &mut self.mirror_world().offsets;
            // A commit of a copied offset is no change, and would end the checks of this partition.
            if facts.sent_mirrored.contains(&(key, offset)) {
                return;
            }
            facts.sent_own.insert((key, offset));
            self.spawn_mirror_task(id, |host| async move {
                _ = commit_own(host, entry, offset).await
            });
        } else if self.mirror_world().offsets.own.contains(&entry) {
            self.spawn_mirror_task(id, |host| async move { _ = check_own(host, key).await });
        }
    }

    /// Whether the group's committed offset may legitimately be gone: through a loss of records,
    /// the topic's deletion, or the offset's expiry.
    pub(super) fn may_have_lost_commit(&mut self, group: &str, key: PartitionKey) -> bool {
        let partition = group_key(group).partition(GROUPS_TOPIC_PARTITIONS);
        let log = coordinator::partition_key(&self.check.image, partition);
        log.is_none_or(|log| self.check.history(log).may_have_lost())
            || self.check.image.partition(key).is_none()
            || self.scenario.faults.contains(&Fault::ClockJump)
    }
}

async fn commit_own(host: SimHost, entry: (usize, PartitionKey), offset: Offset) -> Option<bool> {
    let committed = CommittedOffset {
        metadata: OWN_METADATA.into(),
        ..CommittedOffset::at(offset)
    };
    let request = Request::Commit {
        caller: None,
        offsets: vec![(entry.1, committed)],
        condition: CommitCondition::Always,
    };
    match host.request_group(EARLY_GROUP, request).await.ok()? {
        Response::Partitions(results) if results[0].is_ok() => {
            host.call(move |simulation, _| {
                let world = simulation.mirror_world();
                let source = world.source.job.map(|it| it.input);
                world.offsets.source_at_own.entry(entry).or_insert(source);
                Some(world.offsets.own.insert(entry))
            })
            .await
        }
        _ => None,
    }
}

async fn check_own(host: SimHost, key: PartitionKey) -> Option<()> {
    read_offset(host, EARLY_GROUP, key, move |simulation, committed| {
        let is_own = committed.is_some_and(|it| &*it.metadata == OWN_METADATA);
        assert!(
            is_own || simulation.may_have_replaced_own(key),
            "a client's commit in {key:?} is replaced by {committed:?}"
        );
        simulation
            .check
            .counts
            .count("mirrors: reads of a client's commit");
    })
    .await
}

async fn check_final(host: SimHost, entry: (usize, PartitionKey), expected: Offset) -> Option<()> {
    read_offset(host, JOB_GROUP, entry.1, move |simulation, committed| {
        let is_due = simulation
            .mirror_world()
            .offsets
            .finals
            .remove(&entry)
            .is_some();
        if is_due && !simulation.may_have_lost_commit(JOB_GROUP, entry.1) {
            assert_eq!(
                committed.map(|it| it.offset),
                Some(expected),
                "the job's offset after a planned promotion"
            );
            simulation
                .check
                .counts
                .count("mirrors: promoted offsets that equal the source");
        }
    })
    .await
}

async fn read_offset(
    host: SimHost,
    group: &str,
    key: PartitionKey,
    check: impl FnOnce(&mut Simulation, Option<&CommittedOffset>) + Send + 'static,
) -> Option<()> {
    let request = Request::FetchOffsets {
        partitions: Some(vec![key]),
        requires_stable: false,
    };
    let Response::Offsets(mut offsets) = host.request_group(group, request).await.ok()? else {
        return None;
    };
    let (_, progress) = offsets.pop()?;
    host.runtime.after(0, move |simulation| {
        check(simulation, progress.committed().as_ref())
    });
    Some(())
}
