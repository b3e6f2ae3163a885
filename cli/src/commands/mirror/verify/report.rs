//! The result of a verification: the compared partitions, and the inventory that they complete.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::{
    Error, Mirror, MirrorCounts, MirrorCoverage, MirrorInventory, MirrorItem, MirrorState,
    MirrorSubject, MirrorVerification, SourcePartition, VerifiedPartition,
};
use serde::Serialize;

use crate::commands::mirror::inventory::InventoryView;
use crate::commands::mirror::views::section;
use crate::failure::{Failure, Outcome};
use crate::output::{Printable, columns};
use crate::terminal::inline;
use crate::units::{format_count, pluralize};

#[derive(Serialize)]
pub(super) struct Report {
    partitions: Vec<PartitionView>,
    /// `None` if the broker is too old to take one.
    inventory: Option<InventoryView>,
    includes_groups_and_queues: bool,
    /// The items that are not copied, without those that only repeat a result in `partitions`.
    #[serde(skip)]
    others: Vec<MirrorItem>,
}

#[derive(Default, Serialize)]
pub(super) struct PartitionView {
    /// The topic's name at the source.
    pub(super) topic: String,
    pub(super) partition: u32,
    /// Whether the comparison has a result: a difference, or the equality of all offsets.
    checked: bool,
    start_offset: Option<u64>,
    end_offset: Option<u64>,
    pub(super) equal_records: u64,
    difference_offset: Option<u64>,
    difference: String,
    uncompared: Vec<UncomparedView>,
    error: Option<String>,
}

#[derive(Serialize)]
struct UncomparedView {
    start_offset: u64,
    end_offset: u64,
    cause: String,
}

impl PartitionView {
    pub(super) fn skipped(partition: &SourcePartition) -> PartitionView {
        PartitionView {
            topic: partition.topic.clone(),
            partition: partition.partition,
            ..PartitionView::default()
        }
    }

    pub(super) fn fail(&mut self, error: &Error) {
        self.error = Some(error.to_string());
    }

    pub(super) fn record(&mut self, result: VerifiedPartition) {
        if result.error.is_some() {
            self.error = result.error;
            return;
        }
        self.checked = result.is_copied() || result.difference_offset.is_some();
        self.start_offset = Some(result.start_offset);
        self.end_offset = Some(result.end_offset);
        self.equal_records = result.equal_records;
        self.difference_offset = result.difference_offset;
        self.difference = result.difference;
        let gaps = result.uncompared.into_iter().map(|it| UncomparedView {
            start_offset: it.start_offset,
            end_offset: it.end_offset,
            cause: it.cause,
        });
        self.uncompared = gaps.collect();
    }

    /// Records the result of a broker that does not say which offsets it has left out.
    pub(super) fn record_single(&mut self, result: MirrorVerification) {
        self.checked = result.difference_offset.is_some();
        self.start_offset = Some(result.start_offset);
        self.end_offset = Some(result.end_offset);
        self.equal_records = result.equal_records;
        self.difference_offset = result.difference_offset;
        self.difference = result.difference;
        if !self.checked {
            let cause = "this broker does not report uncompared offsets; upgrade it";
            self.error = Some(cause.to_owned());
        }
    }

    pub(super) fn is_copied(&self) -> bool {
        self.coverage() == MirrorCoverage::Copied
    }

    fn coverage(&self) -> MirrorCoverage {
        match self.difference_offset {
            Some(_) => MirrorCoverage::Different,
            None if self.checked => MirrorCoverage::Copied,
            None => MirrorCoverage::Unknown,
        }
    }

    fn name(&self) -> String {
        format!("{}/{}", self.topic, self.partition)
    }

    fn uncompared_count(&self) -> u64 {
        let gaps = self.uncompared.iter();
        let counts = gaps.map(|it| it.end_offset.saturating_sub(it.start_offset));
        counts.fold(0, u64::saturating_add)
    }

    /// Returns the result as a predicate of the partition. It is empty if the partition is copied.
    fn detail(&self) -> String {
        let difference = self.difference_offset.iter();
        let difference =
            difference.map(|it| format!("first differs at offset {it}: {}", self.difference));
        let gaps = self.uncompared.iter().map(|it| {
            let last = it.end_offset.saturating_sub(1);
            let first = it.start_offset;
            format!("is not compared at offsets {first} to {last}: {}", it.cause)
        });
        let error = self.error.iter().map(|it| format!("is not checked: {it}"));
        let parts = Vec::from_iter(difference.chain(gaps).chain(error));
        if parts.is_empty() && !self.checked {
            return "is skipped, because the calls before it have failed".to_owned();
        }
        parts.join("; it also ")
    }

    fn sentence(&self) -> String {
        format!("{} {}", self.name(), self.detail())
    }
}

impl Report {
    pub(super) fn new(
        mirror: &Mirror,
        partitions: Vec<PartitionView>,
        mut inventory: Option<MirrorInventory>,
        includes_groups_and_queues: bool,
    ) -> Report {
        let mut others = Vec::new();
        if let Some(inventory) = &mut inventory {
            others = replace_partitions(&mut inventory.items, &partitions);
            others.extend(replace_topics(&mut inventory.items, mirror, &partitions));
            recount(inventory);
        }
        Report {
            partitions,
            inventory: inventory.map(InventoryView::from),
            includes_groups_and_queues,
            others,
        }
    }

    fn sentences(&self, coverage: MirrorCoverage) -> Vec<String> {
        let partitions = self.partitions.iter();
        let matching = partitions.filter(|it| it.coverage() == coverage);
        matching.map(PartitionView::sentence).collect()
    }

    pub(super) fn outcome(&self) -> Outcome {
        let differences = self.sentences(MirrorCoverage::Different);
        let unknown = self.sentences(MirrorCoverage::Unknown);
        let failure = if let Some(first) = differences.first() {
            let partitions = pluralize(differences.len(), "partition");
            Failure::new(format!("the copy differs from the source in {partitions}"))
                .why(inline(first))
                .fix(
                    "if the source is right and the topic is not promoted, delete it here; the \
                     mirror copies it again",
                )
        } else if let Some(first) = unknown.first() {
            let partitions = pluralize(unknown.len(), "partition");
            Failure::new(format!("cannot verify {partitions}"))
                .why(inline(first))
                .fix("remove the cause, and verify those topics again with --topics")
        } else if let Some(first) = self.others.first() {
            let items = pluralize(self.others.len(), "item");
            Failure::new(format!("cannot verify {items} of the inventory"))
                .why(inline(&first.to_string()))
                .fix("follow the remedies in the report, and verify again")
        } else {
            return Ok(());
        };
        Err(failure)
    }
}

/// An inventory compares only the ends of partitions, at one moment. Replaces those results with the
/// comparisons of records. Returns the items that are not copied, except for topics and the
/// replaced partitions.
fn replace_partitions(items: &mut [MirrorItem], partitions: &[PartitionView]) -> Vec<MirrorItem> {
    let views = partitions.iter();
    let views = BTreeMap::from_iter(views.map(|it| ((&*it.topic, Some(it.partition)), it)));
    let mut others = Vec::new();
    for item in items {
        if let Some(view) = views.get(&(&*item.name, item.partition)).copied() {
            item.coverage = view.coverage();
            item.detail = view.detail();
        } else if item.subject != MirrorSubject::Topic && item.coverage != MirrorCoverage::Copied {
            others.push(item.clone());
        }
    }
    others
}

/// Derives each compared topic's result from its partitions. Returns the topics that keep their own
/// finding instead: those that have no copy, have failed, or could not be read.
fn replace_topics(
    items: &mut [MirrorItem],
    mirror: &Mirror,
    partitions: &[PartitionView],
) -> Vec<MirrorItem> {
    let running = mirror.topics.iter();
    let running = running.filter(|it| it.state != MirrorState::Failed);
    let mut compared = BTreeSet::from_iter(running.map(|it| &*it.source_topic));
    for unread in partitions.iter().filter(|it| it.start_offset.is_none()) {
        compared.remove(&*unread.topic);
    }
    let mut worst = BTreeMap::new();
    for item in items.iter().filter(|it| it.partition.is_some()) {
        match item.coverage {
            MirrorCoverage::Copied => {}
            MirrorCoverage::Different => _ = worst.insert(item.name.clone(), item.coverage),
            _ => _ = worst.entry(item.name.clone()).or_insert(item.coverage),
        }
    }
    let mut others = Vec::new();
    let topics = items.iter_mut();
    for topic in topics.filter(|it| it.subject == MirrorSubject::Topic) {
        if topic.coverage != MirrorCoverage::Copied && !compared.contains(&*topic.name) {
            others.push(topic.clone());
        } else if let Some(coverage) = worst.get(&topic.name) {
            topic.coverage = *coverage;
            topic.detail = "has different or unknown partitions".to_owned();
        } else {
            topic.coverage = MirrorCoverage::Copied;
            topic.detail.clear();
        }
    }
    others
}

/// As at the broker, a list counts only if it may be incomplete.
fn recount(inventory: &mut MirrorInventory) {
    use MirrorSubject::{AllGroups, AllQueues, AllTopics, Group, Partition, Queue, Topic};
    let count = |subject, list| {
        let mut counts = MirrorCounts::default();
        let items = inventory.items.iter();
        for item in items.filter(|it| it.subject == subject || Some(it.subject) == list) {
            match item.coverage {
                MirrorCoverage::Copied => counts.copied += u64::from(item.subject == subject),
                MirrorCoverage::Different => counts.different += 1,
                _ => counts.unknown += 1,
            }
        }
        counts
    };
    inventory.topics = count(Topic, Some(AllTopics));
    inventory.partitions = count(Partition, None);
    inventory.groups = count(Group, Some(AllGroups));
    inventory.queues = count(Queue, Some(AllQueues));
}

impl Printable for Report {
    fn table(&self) -> String {
        let row = |partitions: &[PartitionView]| {
            let result = if partitions.iter().any(|it| it.difference_offset.is_some()) {
                "differs"
            } else if partitions.iter().all(|it| it.checked) {
                "equal"
            } else {
                "not checked"
            };
            let uncompared = partitions.iter().map(PartitionView::uncompared_count);
            let is_known = partitions
                .iter()
                .all(|it| it.error.is_none() && it.start_offset.is_some());
            let uncompared = format_count(uncompared.fold(0, u64::saturating_add));
            vec![
                partitions[0].topic.clone(),
                partitions.len().to_string(),
                format_count(partitions.iter().map(|it| it.equal_records).sum()),
                result.to_owned(),
                if is_known {
                    uncompared
                } else {
                    "unknown".to_owned()
                },
            ]
        };
        let topics = self.partitions.chunk_by(|a, b| a.topic == b.topic);
        let header = [
            "topic",
            "partitions",
            "equal records",
            "result",
            "offsets not compared",
        ];
        let mut text = columns(&header, &[1, 2, 4], topics.map(row));
        match &self.inventory {
            Some(inventory) => text += &inventory.text(),
            None => {
                text += &section("DIFFERENT", &self.sentences(MirrorCoverage::Different));
                text += &section("UNKNOWN", &self.sentences(MirrorCoverage::Unknown));
            }
        }
        if !self.includes_groups_and_queues {
            text += "\n\nGroups and queues are compared only without --topics.";
        }
        text
    }

    /// Lists the partitions that differ or are unchecked.
    fn names(&self) -> Vec<String> {
        let failed = self.partitions.iter().filter(|it| !it.is_copied());
        failed.map(PartitionView::name).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_or_a_skipped_partition_fails_with_its_name() {
        let view = |partition, difference_offset| PartitionView {
            topic: "orders".to_owned(),
            partition,
            checked: true,
            difference_offset,
            difference: "another value".to_owned(),
            ..PartitionView::default()
        };
        let mut report = Report {
            partitions: vec![view(0, None)],
            inventory: None,
            includes_groups_and_queues: true,
            others: Vec::new(),
        };
        assert!(report.outcome().is_ok());
        let skipped = PartitionView::skipped(&SourcePartition::new("orders", 1));
        report.partitions.push(skipped);
        let why = report.outcome().unwrap_err().why.unwrap();
        assert!(why.starts_with("orders/1 is skipped"), "{why}");
        report.partitions.push(view(2, Some(7)));
        let why = report.outcome().unwrap_err().why.unwrap();
        assert_eq!(why, "orders/2 first differs at offset 7: another value");
        assert!(report.table().contains("differs "));
        assert_eq!(report.names(), ["orders/1", "orders/2"]);
    }
}
