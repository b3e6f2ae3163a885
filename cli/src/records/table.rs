//! Reads a topic as a table, for `consume --latest-per-key`.

use std::ops::ControlFlow;

use headwater_client::{Client, ConsumerRecord, Error};

use super::read::{ReadPlan, Sink, flush_if_pending, read_failure};
use crate::failure::{Failure, Outcome};
use crate::ui::Ui;
use crate::units::{format_bytes, pluralize};

/// Reads the latest record of each key of `topic` into `sink`, in key order. If the plan follows
/// the topic, the changes come next.
pub(crate) async fn read_table(
    client: &Client,
    topic: &str,
    plan: &ReadPlan,
    bytes_max: u64,
    ui: &Ui,
    sink: &mut impl Sink,
) -> Outcome {
    let failed = |error: Error| match error {
        Error::TableTooLarge { keys, .. } => {
            Failure::new(format!("cannot read {topic} as a table"))
                .why(format!(
                    "the latest records of {} exceed the --memory-limit of {}",
                    pluralize(keys, "key"),
                    format_bytes(bytes_max)
                ))
                .fix("raise --memory-limit, or read one partition at a time with -p")
        }
        error => read_failure(plan, &error),
    };
    // A table labels its records with the topic name that it was opened with. Other reads print the
    // full `namespace/name`, so look that up and open the table with it.
    let full_name = client.admin().get_topic(topic).await.map_err(failed)?.name;
    let table = client
        .table(full_name)
        .partitions(plan.partitions.iter().copied())
        .bytes_max(usize::try_from(bytes_max).unwrap_or(usize::MAX));
    let mut table = table.build().await.map_err(failed)?;
    if table.keyless_records() > 0 {
        let records = pluralize(table.keyless_records(), "record");
        ui.note(format!("ignored {records} without a key"));
    }
    let mut flow = send(sink, table.iter())?;
    while plan.follow && flow.is_continue() {
        let changes = flush_if_pending(sink, table.next_changes()).await?;
        flow = send(sink, changes.map_err(failed)?.iter())?;
    }
    sink.flush()
}

fn send<'a>(
    sink: &mut impl Sink,
    records: impl Iterator<Item = &'a ConsumerRecord>,
) -> Outcome<ControlFlow<()>> {
    for record in records {
        if sink.record(record)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}
