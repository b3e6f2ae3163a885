//! Two consumers that share the flights.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use headwater_client::{Client, ConsumerBatch, GroupConsumer, Position, ResetTo};

use super::{Page, TOPIC, failed};
use crate::failure::{Failure, Outcome};
use crate::units::{show_count, show_many};

/// The group name. The group is kept so that the user can inspect it.
const GROUP: &str = "boards";

/// Tracks the records that the group has read.
struct Progress {
    /// End offsets of the partitions that are not fully read yet.
    ends: BTreeMap<u32, u64>,
    seen: BTreeSet<(u32, u64)>,
    twice: u64,
}

impl Progress {
    /// Records a batch and returns its record count.
    fn take(&mut self, batch: &ConsumerBatch) -> u64 {
        for record in &batch.records {
            self.twice += u64::from(!self.seen.insert((record.partition, record.offset)));
        }
        if self
            .ends
            .get(&batch.partition)
            .is_some_and(|end| batch.next_offset >= *end)
        {
            self.ends.remove(&batch.partition);
        }
        batch.records.len() as u64
    }
}

/// Two consumers of one group share the flights; one leaves, and the other takes over.
pub(super) async fn share(page: &Page<'_>, client: &Client) -> Outcome {
    let since = Instant::now();
    let doing = failed("read as a group");
    let admin = client.admin();
    let partitions = admin.list_partitions(TOPIC).await.map_err(&doing)?;
    let with_records = partitions
        .iter()
        .filter(|it| it.high_watermark > it.log_start_offset);
    let ends = with_records.map(|it| {
        (
            it.partition.unsigned_abs(),
            it.high_watermark.unsigned_abs(),
        )
    });
    let mut progress = Progress {
        ends: ends.collect(),
        seen: BTreeSet::new(),
        twice: 0,
    };
    // Rewind the group, so that each tour reads everything again.
    let begin = ResetTo::Position(Position::Earliest);
    let topic = [(TOPIC.to_owned(), Vec::new())];
    admin
        .reset_offsets(GROUP, &topic, begin, false)
        .await
        .map_err(&doing)?;

    let join = || client.group(GROUP).topic(TOPIC).buffer_bytes_max(1).build();
    let mut stays: GroupConsumer = join().await.map_err(&doing)?;
    let mut leaves: GroupConsumer = join().await.map_err(&doing)?;
    let (mut first, mut second) = (0, 0);
    while second == 0 && !progress.ends.is_empty() {
        tokio::select! {
            batch = stays.next_batch() => first += progress.take(&batch.map_err(&doing)?),
            batch = leaves.next_batch() => second += progress.take(&batch.map_err(&doing)?),
        }
    }
    leaves.close().await.map_err(&doing)?;
    while !progress.ends.is_empty() {
        first += progress.take(&stays.next_batch().await.map_err(&doing)?);
    }
    stays.close().await.map_err(&doing)?;
    if progress.twice > 0 {
        let what = format!(
            "{} were read twice by one group",
            show_many(progress.twice, "record")
        );
        return Err(
            Failure::new(what).why("the broker or this program has an error; please report it")
        );
    }
    let what = format!(
        "two consumers shared {}; one left after {}, the other took over",
        show_many(first + second, "flight"),
        show_count(second)
    );
    page.step("group", since, &what)
}
