//! `headwater cluster clear-findings`.

use headwater_client::{Error, RecordedFinding, RecordedFindings};
use serde::Serialize;

use crate::commands::confirm::ConfirmArgs;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::session::Session;
use crate::timestamp::format_utc;
use crate::units::pluralize;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Select only the findings of this topic
    #[arg(value_name = "TOPIC")]
    topic: Option<String>,
    /// Keep the findings with an event after this revision, which `cluster health` prints
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i64).range(1..))]
    revision: Option<i64>,
    /// Select CLOCK_SUSPECT: confirm that the brokers' clocks are right, so that old data expires
    #[arg(long, conflicts_with = "topic")]
    clock: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    output: OutputArgs,
}

pub(super) async fn clear(args: Args, session: &Session) -> Outcome {
    let action = "clear findings";
    let failed = |error: Error| Failure::from_client(action, &error);
    let (admin, target) = session.admin(action).await?;
    let topic = args.topic.map(|name| target.qualify_name(&name));
    let listed = if args.clock {
        admin.clock_findings(args.revision).await
    } else {
        admin
            .recorded_findings(topic.as_deref(), args.revision)
            .await
    };
    let mut selected = listed.map_err(failed)?;
    print(args.output.output, &FindingList::from(&selected))?;
    if selected.selected_count > 0 && !args.confirm.dry_run {
        let question = if args.clock {
            "confirm the clocks, and delete everything older than its retention?".to_owned()
        } else {
            format!("clear {}?", pluralize(selected.selected_count, "finding"))
        };
        session.ui.confirm(&question, args.confirm.yes)?;
        // A new event, such as another loss of records, may occur while the prompt waits. Pass the
        // metadata revision of the printed list, so that the broker keeps every finding with an
        // event that the user has not seen.
        let cleared = if args.clock {
            admin.clear_clock_findings(selected.revision).await
        } else {
            admin
                .clear_findings(topic.as_deref(), selected.revision)
                .await
        };
        selected = cleared.map_err(failed)?;
        let count = pluralize(selected.selected_count, "finding");
        session.ui.note(format!("cleared {count}"));
    }
    if selected.newer_count > 0 {
        session.ui.warn(format!(
            "kept {} with a later event; see `headwater cluster health`",
            pluralize(selected.newer_count, "finding")
        ));
    }
    if selected.is_clock_suspect && !args.clock {
        session
            .ui
            .warn("CLOCK_SUSPECT stays; check the brokers' clocks, then add --clock");
    }
    Ok(())
}

#[derive(Serialize)]
struct FindingList {
    findings: Vec<FindingView>,
    /// The number of findings that match the request, but that the broker has left out of its list.
    omitted: i64,
    revision: i64,
}

#[derive(Serialize)]
struct FindingView {
    reason: String,
    topic: String,
    partition: u32,
    start_offset: i64,
    end_offset: Option<i64>,
    event_count: i64,
    first_time_ms: i64,
    last_time_ms: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    broker_id: Option<u32>,
}

impl From<&RecordedFindings> for FindingList {
    fn from(selected: &RecordedFindings) -> FindingList {
        let view = |finding: &RecordedFinding| FindingView {
            reason: finding.reason.clone(),
            topic: finding.topic.clone(),
            partition: finding.partition,
            start_offset: finding.start_offset,
            end_offset: finding.end_offset,
            event_count: finding.event_count,
            first_time_ms: finding.first_time_ms,
            last_time_ms: finding.last_time_ms,
            broker_id: finding.broker_id,
        };
        FindingList {
            findings: selected.findings.iter().map(view).collect(),
            omitted: selected.selected_count - selected.findings.len() as i64,
            revision: selected.revision,
        }
    }
}

impl FindingView {
    fn subject(&self) -> String {
        match self.broker_id {
            Some(id) => format!("broker {id}"),
            None => format!("{}/{}", self.topic, self.partition),
        }
    }

    fn row(&self) -> Vec<String> {
        let offsets = match self.end_offset {
            Some(end) => format!("{} to {}", self.start_offset, end - 1),
            None if self.broker_id.is_some() => "-".to_owned(),
            None => format!("from {}", self.start_offset),
        };
        vec![
            self.reason.clone(),
            self.subject(),
            offsets,
            self.event_count.to_string(),
            format_utc(self.first_time_ms),
            format_utc(self.last_time_ms),
        ]
    }
}

impl Printable for FindingList {
    fn table(&self) -> String {
        if self.findings.is_empty() {
            return "no findings to clear".to_owned();
        }
        let header = ["finding", "subject", "offsets", "events", "first", "last"];
        let table = columns(&header, &[3], self.findings.iter().map(FindingView::row));
        match self.omitted {
            0 => table,
            count => format!(
                "{}\nnot listed: {}; name a topic to see all of its findings",
                table.trim_end(),
                pluralize(count, "older finding")
            ),
        }
    }

    fn names(&self) -> Vec<String> {
        let findings = self.findings.iter();
        findings.map(FindingView::subject).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_that_is_cut_short_says_so() {
        let finding = FindingView {
            reason: "DATA_LOSS_POSSIBLE".into(),
            topic: "shop/orders".into(),
            partition: 2,
            start_offset: 100,
            end_offset: Some(200),
            event_count: 1,
            first_time_ms: 0,
            last_time_ms: 0,
            broker_id: None,
        };
        let list = FindingList {
            findings: vec![finding],
            omitted: 5,
            revision: 9,
        };
        let table = list.table();
        assert!(table.contains("shop/orders/2   100 to 199"), "{table}");
        assert!(table.contains("\nnot listed: 5 older findings"), "{table}");
    }
}
