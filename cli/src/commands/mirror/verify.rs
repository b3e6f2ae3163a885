//! `headwater mirror verify`: compares each partition, group and queue with its source.

mod meter;
mod report;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use headwater_client::{
    Admin, Error, Mirror, MirrorCoverage, MirrorInventory, MirrorItem, MirrorSubject,
    SourcePartition,
};
use tokio::time::{Instant, sleep};

use self::meter::Meter;
use self::report::{PartitionView, Report};
use super::failed;
use super::selection::Selection;
use crate::commands::listing::matches_pattern;
use crate::failure::Outcome;
use crate::output::{OutputArgs, print};
use crate::session::Session;

/// A broker runs two verifications at once.
const CONCURRENT_CALLS_MAX: usize = 2;
/// The API's limit.
const CALL_PARTITIONS_MAX: usize = 100;
/// A broker compares this many partitions of a call at once.
const CALL_PARTITIONS_MIN: usize = 4;
/// Progress is known only when a call returns, so a call gets no further partitions once it has
/// this many offsets.
const CALL_OFFSETS_MAX: u64 = 1_000_000;
/// A whole call fails only if the broker or the source is unreachable. After this many such failures
/// in a row, the other calls are skipped, because each could take a full timeout.
const CONSECUTIVE_FAILURES_MAX: usize = 3;
/// A group or a queue that is new at the source needs a checkpoint. This allows for two.
const CHECKPOINT_WAIT: Duration = Duration::from_secs(12);
const CHECKPOINT_POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, clap::Args)]
#[command(after_help = "\
It compares the records that the source had at the start, and waits up to 10 seconds for their
copy, so clients may keep running. With --topics, it leaves out groups and queues.")]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    output: OutputArgs,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let selection = &args.selection;
    let (admin, _) = session.admin("verify a mirror").await?;
    let checkpoint_deadline = Instant::now() + CHECKPOINT_WAIT;
    let mirror = admin.get_mirror_with_inventory(&selection.name).await;
    let mirror = mirror.map_err(failed("find", &selection.name))?;
    if !matches_inventory(selection, &mirror) {
        selection.resolve(&mirror)?;
    }
    let calls = calls(selection, &mirror);
    let mut meter = Meter::new(&session.ui, calls.iter().map(Vec::len).sum());
    let partitions = compare_all(&admin, &mirror, &calls, &mut meter).await;
    drop(meter);
    let mut inventory = mirror.inventory.clone();
    if let Some(inventory) = &mut inventory {
        inventory.items.retain(|it| is_selected(selection, it));
        if partitions.iter().all(PartitionView::is_copied) {
            await_checkpoint(&admin, &mirror.name, inventory, checkpoint_deadline).await?;
        }
    }
    let report = Report::new(&mirror, partitions, inventory, selection.topics.is_empty());
    print(args.output.output, &report)?;
    report.outcome()
}

/// Whether the selection names topics of the source. Those without a copy then appear in the report.
fn matches_inventory(selection: &Selection, mirror: &Mirror) -> bool {
    let items = mirror.inventory.iter().flat_map(|it| &it.items);
    let topics = Vec::from_iter(items.filter(|it| it.subject == MirrorSubject::Topic));
    let is_used = |pattern: &String| topics.iter().any(|it| matches_pattern(pattern, &it.name));
    !topics.is_empty() && selection.topics.iter().all(is_used)
}

fn is_selected(selection: &Selection, item: &MirrorItem) -> bool {
    match item.subject {
        MirrorSubject::AllTopics => true,
        MirrorSubject::Topic | MirrorSubject::Partition => selection.includes(&item.name),
        _ => selection.topics.is_empty(),
    }
}

/// Splits the selected partitions into calls.
fn calls(selection: &Selection, mirror: &Mirror) -> Vec<Vec<SourcePartition>> {
    let mut calls = Vec::new();
    let mut call = Vec::new();
    let mut offsets = 0_u64;
    let topics = mirror.topics.iter();
    for topic in topics.filter(|it| selection.includes(&it.source_topic)) {
        for partition in &topic.partitions {
            let is_large = offsets >= CALL_OFFSETS_MAX && call.len() >= CALL_PARTITIONS_MIN;
            if is_large || call.len() == CALL_PARTITIONS_MAX {
                calls.push(std::mem::take(&mut call));
                offsets = 0;
            }
            call.push(SourcePartition::new(
                &topic.source_topic,
                partition.partition,
            ));
            offsets = offsets.saturating_add(partition.end_offset.unwrap_or_default());
        }
    }
    calls.extend((!call.is_empty()).then_some(call));
    calls
}

/// Returns one view for each partition of the calls, in their order.
async fn compare_all(
    admin: &Admin,
    mirror: &Mirror,
    calls: &[Vec<SourcePartition>],
    meter: &mut Meter<'_>,
) -> Vec<PartitionView> {
    let mut views = Vec::from_iter(calls.iter().map(|call| {
        let skipped = call.iter().map(PartitionView::skipped);
        Vec::from_iter(skipped)
    }));
    let mut pending = Vec::new();
    for views in &mut views {
        pending.push(async move {
            let result = compare(admin, mirror, views).await;
            if let Err(error) = &result {
                views.iter_mut().for_each(|it| it.fail(error));
            }
            (&*views, result.is_ok())
        });
    }
    let mut finished = stream::iter(pending).buffer_unordered(CONCURRENT_CALLS_MAX);
    let mut failures = 0;
    while let Some((views, has_succeeded)) = finished.next().await {
        meter.add(views.len(), views.iter().map(|it| it.equal_records).sum());
        failures = if has_succeeded { 0 } else { failures + 1 };
        if failures == CONSECUTIVE_FAILURES_MAX {
            break;
        }
    }
    drop(finished);
    views.into_iter().flatten().collect()
}

async fn compare(admin: &Admin, mirror: &Mirror, views: &mut [PartitionView]) -> Result<(), Error> {
    // A broker without inventories compares only one partition per call.
    if mirror.inventory.is_none() {
        for view in views {
            let result = admin.verify_mirror(&mirror.name, &view.topic, view.partition);
            match result.await {
                Ok(verification) => view.record_single(verification),
                Err(error) => view.fail(&error),
            }
        }
        return Ok(());
    }
    let names = views.iter();
    let names = Vec::from_iter(names.map(|it| SourcePartition::new(&it.topic, it.partition)));
    let results = admin.verify_mirror_partitions(&mirror.name, &names).await?;
    for (view, result) in views.iter_mut().zip(results) {
        view.record(result);
    }
    Ok(())
}

/// Reads the groups and queues that differ again, until they are copied or `deadline` has passed.
/// An item that was copied once stays so, because a running consumer always moves on.
async fn await_checkpoint(
    admin: &Admin,
    name: &str,
    inventory: &mut MirrorInventory,
    deadline: Instant,
) -> Outcome {
    let may_follow = |item: &MirrorItem| {
        matches!(item.subject, MirrorSubject::Group | MirrorSubject::Queue)
            && item.coverage != MirrorCoverage::Copied
    };
    while inventory.items.iter().any(may_follow) {
        let mirror = admin.get_mirror_with_inventory(name).await;
        let mirror = mirror.map_err(failed("verify", name))?;
        let key = |item: &MirrorItem| (item.subject == MirrorSubject::Queue, item.name.clone());
        let items = mirror.inventory.into_iter().flat_map(|it| it.items);
        let consumers =
            items.filter(|it| matches!(it.subject, MirrorSubject::Group | MirrorSubject::Queue));
        let mut current = BTreeMap::from_iter(consumers.map(|it| (key(&it), it)));
        for item in inventory.items.iter_mut().filter(|it| may_follow(it)) {
            if let Some(newer) = current.remove(&key(item)) {
                *item = newer;
            }
        }
        if !inventory.items.iter().any(may_follow) || Instant::now() >= deadline {
            break;
        }
        sleep(CHECKPOINT_POLL_INTERVAL).await;
    }
    Ok(())
}
