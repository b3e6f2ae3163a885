//! `headwater topic delete` and `delete-records`: irreversible operations.

use serde::Serialize;

use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::position::parse_offset;
use crate::session::Session;
use crate::units::pluralize;

/// Delete topics and their records permanently
#[derive(Debug, clap::Args)]
pub(crate) struct TopicArgs {
    /// `name` or `namespace/name`; several may be given
    #[arg(required = true, value_name = "TOPIC")]
    topics: Vec<String>,
    /// Skip confirmation
    #[arg(short, long)]
    yes: bool,
}

/// Delete the oldest records permanently
#[derive(Debug, clap::Args)]
pub(crate) struct RecordArgs {
    /// `name` or `namespace/name`
    topic: String,
    /// Only these partitions
    #[arg(
        short,
        long = "partition",
        alias = "partitions",
        value_name = "N",
        value_delimiter = ','
    )]
    partitions: Vec<u32>,
    /// Delete records below this offset; `end` deletes all
    #[arg(long, alias = "offset", value_name = "OFFSET|end", value_parser = parse_before)]
    before: DeleteBefore,
    /// Skip confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// The new log start offset. `None` means the high watermark.
#[derive(Clone, Copy, Debug)]
struct DeleteBefore(Option<u64>);

fn parse_before(text: &str) -> Result<DeleteBefore, String> {
    match text {
        "end" => Ok(DeleteBefore(None)),
        _ => parse_offset(text)
            .map(|offset| DeleteBefore(Some(offset)))
            .ok_or_else(|| {
                format!("{text:?} is not an offset; write a number, or end for all records")
            }),
    }
}

/// Deletes the topics, continuing after a failure.
pub(super) async fn delete_topics(args: TopicArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("delete topics").await?;
    let (mut topics, mut descriptions) = (Vec::new(), Vec::new());
    for topic in &args.topics {
        let topic = super::get_topic(&admin, &target.qualify_name(topic)).await?;
        let partitions = admin
            .list_partitions(&topic.name)
            .await
            .map_err(|error| super::topic_failure("find", &topic.name, &error))?;
        let gaps = admin.topic_gaps(&topic.name).await;
        let gaps = gaps.map_err(|error| super::topic_failure("find", &topic.name, &error))?;
        let record_counts = partitions
            .iter()
            .map(|p| gaps.count_outside(p.partition, p.log_start_offset..p.high_watermark));
        let records = if partitions.iter().any(|partition| partition.unreported) {
            "an unknown number of records".to_owned()
        } else {
            let is_compacted = partitions
                .iter()
                .any(|partition| partition.compaction.is_some());
            let bound = if is_compacted { "up to " } else { "" };
            format!("{bound}{}", pluralize(record_counts.sum::<u64>(), "record"))
        };
        descriptions.push(format!("{} with {records}", topic.name));
        topics.push(topic);
    }
    let prompt = format!("delete {} permanently?", descriptions.join(", "));
    session.ui.confirm(&prompt, args.yes)?;
    let mut failures = Vec::new();
    for topic in &topics {
        // Delete by id. If the topic was deleted and recreated under the same name since the
        // prompt, the new topic is not deleted.
        match admin.delete_topic(&topic.name, Some(&topic.topic_id)).await {
            Ok(()) => session.ui.note(format!("{} deleted", topic.name)),
            Err(error) => failures.push(super::topic_failure("delete", &topic.name, &error)),
        }
    }
    let failure_count = failures.len();
    match failures.into_iter().next() {
        None => Ok(()),
        Some(failure) if failure_count == topics.len() => Err(failure),
        Some(failure) => Err(failure.exit(Exit::Partial)),
    }
}

/// Advances the partitions' log start offsets.
pub(super) async fn delete_records(args: RecordArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("delete records").await?;
    let name = target.qualify_name(&args.topic);
    let topic = super::get_topic(&admin, &name).await?;
    let partitions = if args.partitions.is_empty() {
        (0..u32::try_from(topic.partitions).unwrap_or(0)).collect()
    } else {
        args.partitions.clone()
    };
    let records_description = match args.before.0 {
        Some(offset) => format!("records below offset {offset}"),
        None => "all records".to_owned(),
    };
    let scope = match args.partitions.len() {
        0 => "in every partition".to_owned(),
        _ => format!("in partition {}", join(&args.partitions)),
    };
    session.ui.confirm(
        &format!("delete {records_description} of {name} {scope} permanently?"),
        args.yes,
    )?;
    let request: Vec<_> = partitions.iter().map(|p| (*p, args.before.0)).collect();
    let responses = admin
        .delete_records(&name, &request)
        .await
        .map_err(|error| super::topic_failure("delete records of", &name, &error))?;
    let mut done = Vec::new();
    let mut failures = Vec::new();
    for response in responses {
        match response.error {
            None => done.push(DeletedRecordsView {
                partition: response.partition,
                log_start_offset: response.log_start_offset,
            }),
            Some(error) => {
                let partition_name = format!("{name}/{}", response.partition);
                let error = headwater_client::Error::from(error);
                failures.push(Failure::from_client(
                    &format!("delete records of {partition_name}"),
                    &error,
                ));
            }
        }
    }
    let partial = !done.is_empty();
    print(args.output.output, &DeletedList { partitions: done })?;
    match failures.into_iter().next() {
        None => Ok(()),
        Some(failure) if partial => Err(failure.exit(Exit::Partial)),
        Some(failure) => Err(failure),
    }
}

fn join(numbers: &[u32]) -> String {
    numbers
        .iter()
        .map(u32::to_string)
        .collect::<Vec<_>>()
        .join(", ")
}

#[derive(Serialize)]
struct DeletedList {
    partitions: Vec<DeletedRecordsView>,
}

#[derive(Serialize)]
struct DeletedRecordsView {
    partition: i32,
    log_start_offset: i64,
}

impl Printable for DeletedList {
    fn table(&self) -> String {
        let row = |deleted: &DeletedRecordsView| {
            vec![
                deleted.partition.to_string(),
                deleted.log_start_offset.to_string(),
            ]
        };
        columns(
            &["partition", "log start"],
            &[0, 1],
            self.partitions.iter().map(row),
        )
    }

    fn names(&self) -> Vec<String> {
        self.partitions
            .iter()
            .map(|deleted| deleted.partition.to_string())
            .collect()
    }
}
