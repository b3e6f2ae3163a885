//! Checks that the inventory of a planned promotion is true. It must list all that the source has as
//! copied. `check.rs` and `offsets.rs` compare the promoted records and group offsets with the
//! source's, and this file the queue's.

use headwater_core::metadata::{Command, MirrorChange};
use headwater_log::PartitionKey;
use headwater_mirror::inventory::{Inventory, Item, Subject};
use headwater_record::Offset;

use super::host::SimHost;
use super::offsets::local_topic;
use super::readers::queue_start;
use super::source::{INPUT, JOB_GROUP, QUEUE};
use crate::cluster::runtime::lock;
use crate::cluster::simulation::Simulation;

/// The promoted input partition, and the start offset of the source's queue in it.
type QueueStart = (PartitionKey, Offset);

pub(super) fn promoted_topics(command: &Command) -> Vec<String> {
    let Command::ChangeMirror(command) = command else {
        return Vec::new();
    };
    let MirrorChange::SetLinks { updates } = &*command.change else {
        return Vec::new();
    };
    let links = updates.iter().map(|it| &it.link);
    let promoted = links.filter(|it| it.is_promoted());
    promoted.map(|it| it.source_name.clone()).collect()
}

/// Checks a promotion that has passed. Its inventory also lists the topics that an earlier call
/// has promoted, which may differ from the source by now.
pub(super) async fn check_inventory(host: &SimHost, inventory: Inventory) -> Option<()> {
    let topics = Some(lock(&host.promoted).clone()).filter(|it| !it.is_empty())?;
    let version = host.cutover_version?;
    let check = move |simulation: &mut Simulation, _| {
        (simulation.mirror_world().source.version == version)
            .then(|| simulation.check_subjects(&topics, &inventory))?
    };
    let (key, expected) = host.call(check).await?;
    let start = queue_start(host, key).await?;
    host.call(move |simulation, _| {
        // A later promotion or mirror may have copied a newer offset.
        let is_current = simulation.mirror_world().source.version == version;
        let is_exempt = simulation.is_drill_in_control()
            || simulation.may_have_lost_commit(QUEUE, key)
            || simulation.check.history(key).may_have_lost();
        (is_current && !is_exempt).then_some(())?;
        assert_eq!(
            start, expected,
            "the queue's start after a planned promotion"
        );
        let counts = &mut simulation.check.counts;
        counts.count("mirrors: promoted queues that equal the source");
        Some(())
    })
    .await
}

impl Simulation {
    fn check_subjects(&mut self, topics: &[String], inventory: &Inventory) -> Option<QueueStart> {
        let is_promoted_now = |item: &&Item| match &item.subject {
            Subject::Topic { name } | Subject::Partition { topic: name, .. } => {
                topics.contains(name)
            }
            _ => true,
        };
        let mut items = inventory.items.iter().filter(is_promoted_now);
        let uncopied = items.find(|it| !it.is_copied());
        assert!(
            uncopied.is_none(),
            "a planned promotion has passed, although {uncopied:?}"
        );
        let image = self.check.image.clone();
        let world = self.mirror_world();
        let job = world
            .source
            .job
            .filter(|_| topics.iter().any(|it| it == INPUT));
        let queue = job.filter(|_| world.source.has_queue);
        let mut expected = Vec::new();
        for name in topics {
            expected.push(Subject::Topic { name: name.clone() });
            let count = world.source.topics[name].logs.len() as u32;
            expected.extend((0..count).map(|index| Subject::Partition {
                topic: name.clone(),
                index,
            }));
        }
        expected.extend(job.map(|_| Subject::Group {
            id: JOB_GROUP.to_owned(),
        }));
        expected.extend(queue.map(|_| Subject::Queue {
            id: QUEUE.to_owned(),
        }));
        for subject in expected {
            assert!(
                inventory.items.iter().any(|it| it.subject == subject),
                "the inventory of a planned promotion omits {subject}: {:?}",
                inventory.items
            );
        }
        self.check.counts.count("mirrors: complete inventories");
        let (key, _) = local_topic(&image, INPUT)?.keyed_partitions().next()?;
        Some((key, queue?.input))
    }
}
