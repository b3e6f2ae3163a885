//! The consumer group step of the tour: two consumers read the flights as members of one group.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use headwater_client::{Client, ConsumerBatch, GroupConsumer, Position, ResetTo};

use super::{Console, TOPIC, failed};
use crate::failure::{Failure, Outcome};
use crate::units::{format_count, pluralize};

/// The group name. The group is kept so that the user can inspect it.
const GROUP: &str = "boards";

/// Tracks the records that the group has read.
struct Progress {
    /// End offsets of the partitions that are not fully read yet.
    end_offsets: BTreeMap<u32, u64>,
    seen: BTreeSet<(u32, u64)>,
    duplicates: u64,
}

impl Progress {
    /// Records a batch and returns its record count.
    fn add(&mut self, batch: &ConsumerBatch) -> u64 {
        for record in &batch.records {
            self.duplicates += u64::from(!self.seen.insert((record.partition, record.offset)));
        }
        if self
            .end_offsets
            .get(&batch.partition)
            .is_some_and(|end| batch.next_offset >= *end)
        {
            self.end_offsets.remove(&batch.partition);
        }
        batch.records.len() as u64
    }
}

/// Reads the flights with two consumers of one group. One consumer leaves, and the other takes over
/// its partitions.
pub(super) async fn consume_as_group(console: &Console<'_>, client: &Client) -> Outcome {
    let started = Instant::now();
    let to_failure = failed("read as a group");
    let admin = client.admin();
    let partitions = admin.list_partitions(TOPIC).await.map_err(&to_failure)?;
    let gaps = admin.topic_gaps(TOPIC).await.map_err(&to_failure)?;
    let ends = partitions.iter().filter_map(|it| {
        // The log may end with a gap (offsets that were skipped after a loss of records). The
        // consumers would receive no batch for those offsets, so wait only until they reach the
        // start of that gap.
        let last_gap = gaps.of(it.partition).last();
        let last_gap = last_gap.filter(|gap| gap.end == it.high_watermark);
        let end = last_gap.map_or(it.high_watermark, |gap| gap.start);
        (end > it.log_start_offset).then_some((it.partition.unsigned_abs(), end.unsigned_abs()))
    });
    let mut progress = Progress {
        end_offsets: ends.collect(),
        seen: BTreeSet::new(),
        duplicates: 0,
    };
    // Rewind the group, so that each tour reads everything again.
    let begin = ResetTo::Position(Position::Earliest);
    let topic = [(TOPIC.to_owned(), Vec::new())];
    admin
        .reset_offsets(GROUP, &topic, begin, false)
        .await
        .map_err(&to_failure)?;

    let join = || client.group(GROUP).topic(TOPIC).buffer_bytes_max(1).build();
    let mut first_consumer: GroupConsumer = join().await.map_err(&to_failure)?;
    let mut second_consumer: GroupConsumer = join().await.map_err(&to_failure)?;
    let (mut first_count, mut second_count) = (0, 0);
    while second_count == 0 && !progress.end_offsets.is_empty() {
        tokio::select! {
            batch = first_consumer.next_batch() => first_count += progress.add(&batch.map_err(&to_failure)?),
            batch = second_consumer.next_batch() => second_count += progress.add(&batch.map_err(&to_failure)?),
        }
    }
    second_consumer.close().await.map_err(&to_failure)?;
    while !progress.end_offsets.is_empty() {
        first_count += progress.add(&first_consumer.next_batch().await.map_err(&to_failure)?);
    }
    first_consumer.close().await.map_err(&to_failure)?;
    if progress.duplicates > 0 {
        let what = format!(
            "{} were read twice by one group",
            pluralize(progress.duplicates, "record")
        );
        return Err(
            Failure::new(what).why("this is a bug in the broker or this program; please report it")
        );
    }
    let what = format!(
        "two consumers shared {}; one left after {}, the other took over",
        pluralize(first_count + second_count, "flight"),
        format_count(second_count)
    );
    console.step("group", started, &what)
}
