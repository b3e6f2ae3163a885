//! `headwater top`: shows the same figures as the web console's overview page.

use std::io::IsTerminal as _;
use std::time::Duration;

use headwater_client::types::{BrokerActivity, GetOverviewResponse, TrafficSample};
use serde::Serialize;

use crate::failure::{Failure, Outcome};
use crate::output::{Format, OutputArgs, Printable, clear_screen, columns};
use crate::session::Session;
use crate::signal::stop_signal;
use crate::units::{format_bytes, format_count};

const REFRESH_INTERVAL: Duration = Duration::from_secs(2);
const FINDINGS_MAX: usize = 10;

/// Show health, traffic and disks, and refresh them until Ctrl-C
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Print once, as without a terminal
    #[arg(long)]
    once: bool,
    #[command(flatten)]
    output: OutputArgs,
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    let format = args.output.output;
    if args.once || format != Format::Table || !std::io::stdout().is_terminal() {
        return print_once(session, format, false).await;
    }
    print_once(session, format, true).await?;
    let refresh = async {
        loop {
            tokio::time::sleep(REFRESH_INTERVAL).await;
            if let Err(failure) = print_once(session, format, true).await {
                clear_screen()?;
                session.ui.failure(&failure);
            }
        }
    };
    tokio::select! {
        outcome = refresh => outcome,
        _ = stop_signal() => Ok(()),
    }
}

/// Fetches and prints the overview. It connects anew each time, so that `top` keeps working if a
/// broker stops.
async fn print_once(session: &Session, format: Format, clears: bool) -> Outcome {
    let action = "ask the cluster";
    let (admin, _, coverage) = session.connect_for_report(action).await?;
    let mut overview = admin
        .overview(1)
        .await
        .map_err(|error| Failure::from_client(action, &error))?;
    let unanswered = std::mem::take(&mut overview.health.get_or_insert_default().unanswered);
    if clears {
        clear_screen()?;
    }
    coverage
        .with_unanswered(unanswered)
        .print(session, format, &Overview::from(overview))
}

#[derive(Debug, Serialize)]
struct Overview {
    summary: String,
    findings: Vec<FindingLine>,
    brokers: Vec<Load>,
}

#[derive(Debug, Serialize)]
struct FindingLine {
    reason: String,
    subject: String,
}

#[derive(Debug, Serialize)]
struct Load {
    broker_id: i32,
    produced_records_per_second: u64,
    produced_bytes_per_second: u64,
    consumed_records_per_second: u64,
    consumed_bytes_per_second: u64,
    connections: u64,
    disk_free_bytes: u64,
    disk_total_bytes: u64,
}

impl From<GetOverviewResponse> for Overview {
    fn from(overview: GetOverviewResponse) -> Overview {
        let unsigned = |number: i64| u64::try_from(number).unwrap_or(0);
        let interval_ms = unsigned(overview.sample_interval_ms.into()).max(1);
        let load = |broker: &BrokerActivity| {
            let rate = |amount: fn(&TrafficSample) -> i64| {
                unsigned(broker.samples.last().map_or(0, amount))
                    .saturating_mul(1_000)
                    .div_ceil(interval_ms)
            };
            Load {
                broker_id: broker.broker_id,
                produced_records_per_second: rate(|it| it.produced_records),
                produced_bytes_per_second: rate(|it| it.produced_bytes),
                consumed_records_per_second: rate(|it| it.fetched_records),
                consumed_bytes_per_second: rate(|it| it.fetched_bytes),
                connections: unsigned(broker.connections),
                disk_free_bytes: unsigned(broker.disk_free_bytes),
                disk_total_bytes: unsigned(broker.disk_total_bytes),
            }
        };
        let findings = overview.health.unwrap_or_default().findings.into_iter();
        Overview {
            brokers: overview.brokers.iter().map(load).collect(),
            summary: overview.summary,
            findings: findings
                .map(|it| FindingLine {
                    reason: it.reason,
                    subject: it.subject,
                })
                .collect(),
        }
    }
}

impl Printable for Overview {
    fn table(&self) -> String {
        let row = |load: &Load| {
            vec![
                load.broker_id.to_string(),
                format_count(load.produced_records_per_second),
                format_bytes(load.produced_bytes_per_second),
                format_count(load.consumed_records_per_second),
                format_bytes(load.consumed_bytes_per_second),
                format_count(load.connections),
                format!(
                    "{} of {}",
                    format_bytes(load.disk_free_bytes),
                    format_bytes(load.disk_total_bytes)
                ),
            ]
        };
        let header = [
            "broker",
            "records in/s",
            "bytes in/s",
            "records out/s",
            "bytes out/s",
            "connections",
            "disk free",
        ];
        let mut text = format!(
            "{}\n\n{}",
            self.summary,
            columns(&header, &[1, 2, 3, 4, 5, 6], self.brokers.iter().map(row))
        );
        if !self.findings.is_empty() {
            let rows = self
                .findings
                .iter()
                .take(FINDINGS_MAX)
                .map(|it| vec![it.reason.clone(), it.subject.clone()]);
            text += &format!(
                "\n\n{}\n\n`headwater cluster health` shows all findings with their remedies.",
                columns(&["finding", "subject"], &[], rows)
            );
        }
        text
    }

    fn names(&self) -> Vec<String> {
        self.brokers
            .iter()
            .map(|it| it.broker_id.to_string())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_are_those_of_the_newest_sample() {
        let sample = |produced_records| TrafficSample {
            produced_records,
            fetched_bytes: 1,
            ..Default::default()
        };
        let broker = BrokerActivity {
            samples: vec![sample(1), sample(5_000)],
            ..Default::default()
        };
        let overview = Overview::from(GetOverviewResponse {
            brokers: vec![broker],
            sample_interval_ms: 5_000,
            ..Default::default()
        });
        let load = &overview.brokers[0];
        assert_eq!(
            (
                load.produced_records_per_second,
                load.consumed_bytes_per_second
            ),
            (1_000, 1)
        );
    }
}
