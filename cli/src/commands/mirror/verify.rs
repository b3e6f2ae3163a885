//! `headwater mirror verify`: compares each partition with its source.

use headwater_client::{Error, MirrorVerification};
use serde::Serialize;

use super::get;
use super::selection::Selection;
use super::views::section;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::session::Session;
use crate::terminal::inline;
use crate::units::{format_count, pluralize};

/// After this many errors in a row, the other partitions are skipped. Checking each of them could
/// take a full timeout.
const CONSECUTIVE_ERRORS_MAX: usize = 3;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Default, Serialize)]
struct Report {
    partitions: Vec<PartitionView>,
}

#[derive(Default, Serialize)]
struct PartitionView {
    /// The topic's name at the source.
    topic: String,
    partition: u32,
    /// Whether the partition was compared. False after an error, and if it was skipped.
    checked: bool,
    start_offset: Option<u64>,
    end_offset: Option<u64>,
    equal_records: u64,
    difference_offset: Option<u64>,
    difference: String,
    error: Option<String>,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let (admin, _) = session.admin("verify a mirror").await?;
    let mirror = get(&admin, &args.selection.name).await?;
    let mut report = Report::default();
    let mut errors = 0;
    let bar = session.ui.progress(None);
    for topic in args.selection.resolve(&mirror)? {
        for partition in &topic.partitions {
            let mut view = PartitionView {
                topic: topic.source_topic.clone(),
                partition: partition.partition,
                ..PartitionView::default()
            };
            if errors < CONSECUTIVE_ERRORS_MAX {
                let response = admin
                    .verify_mirror(&mirror.name, &view.topic, view.partition)
                    .await;
                errors = if response.is_ok() { 0 } else { errors + 1 };
                view.record(response);
                bar.inc(view.equal_records);
            }
            report.partitions.push(view);
        }
    }
    bar.finish_and_clear();
    print(args.output.output, &report)?;
    report.outcome()
}

impl PartitionView {
    fn record(&mut self, response: Result<MirrorVerification, Error>) {
        match response {
            Ok(verification) => {
                self.checked = true;
                self.start_offset = Some(verification.start_offset);
                self.end_offset = Some(verification.end_offset);
                self.equal_records = verification.equal_records;
                self.difference_offset = verification.difference_offset;
                self.difference = verification.difference;
            }
            Err(error) => self.error = Some(error.to_string()),
        }
    }

    fn name(&self) -> String {
        format!("{}/{}", self.topic, self.partition)
    }
}

impl Report {
    fn differences(&self) -> Vec<String> {
        let describe = |it: &PartitionView| {
            let offset = it.difference_offset?;
            Some(format!(
                "{} first differs at offset {offset}: {}",
                it.name(),
                it.difference
            ))
        };
        self.partitions.iter().filter_map(describe).collect()
    }

    fn errors(&self) -> Vec<String> {
        let describe = |it: &PartitionView| Some(format!("{}: {}", it.name(), it.error.as_ref()?));
        self.partitions.iter().filter_map(describe).collect()
    }

    fn outcome(&self) -> Outcome {
        let differences = self.differences();
        if let Some(first) = differences.first() {
            let partitions = pluralize(differences.len(), "partition");
            return Err(
                Failure::new(format!("the copy differs from the source in {partitions}"))
                    .why(inline(first))
                    .fix(
                        "if the source is right, delete the topic here; the mirror copies it again",
                    ),
            );
        }
        if let Some(first) = self.errors().first() {
            let unchecked = self.partitions.iter().filter(|it| !it.checked).count();
            return Err(Failure::new(format!(
                "cannot verify {}",
                pluralize(unchecked, "partition")
            ))
            .why(inline(first))
            .fix("remove the cause, and verify those topics again with --topics"));
        }
        Ok(())
    }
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
            vec![
                partitions[0].topic.clone(),
                partitions.len().to_string(),
                format_count(partitions.iter().map(|it| it.equal_records).sum()),
                result.to_owned(),
            ]
        };
        let topics = self.partitions.chunk_by(|a, b| a.topic == b.topic);
        let header = ["topic", "partitions", "equal records", "result"];
        columns(&header, &[1, 2], topics.map(row))
            + &section("DIFFERENCES", &self.differences())
            + &section("ERRORS", &self.errors())
    }

    /// Lists the partitions that differ or are unchecked.
    fn names(&self) -> Vec<String> {
        let partitions = self.partitions.iter();
        let failed = partitions.filter(|it| !it.checked || it.difference_offset.is_some());
        failed.map(PartitionView::name).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_fails_with_its_partition_and_offset() {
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
        };
        assert!(report.outcome().is_ok());
        report.partitions.push(view(1, Some(7)));
        let why = report.outcome().unwrap_err().why.unwrap();
        assert_eq!(why, "orders/1 first differs at offset 7: another value");
        assert!(report.table().contains("differs\n"));
        assert_eq!(report.names(), ["orders/1"]);
    }
}
