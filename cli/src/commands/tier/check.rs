//! `headwater tier check`: tries a bucket before a broker depends on it.

use std::path::PathBuf;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_broker::tier::store::check::{CheckReport, OperationReport, check};

use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::session::Session;
use crate::signal::interrupted;
use crate::units::format_bytes;

pub(super) const HELP: &str = "\
Examples:
  headwater tier check 's3://logs/prod?region=eu-central-1'
  headwater tier check gcs://logs/prod --credentials-dir ./keys -o json

Needs no cluster. Run it with the brokers' network and credentials. It writes 160 MiB below the
prefix, reads 128 MiB, and deletes what it has written. It warns of versioning, soft deletion and
storage classes that can cost more than they save.";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The store, as in tier.url
    #[arg(value_name = "URL")]
    url: String,
    /// Directory with credential files [default: the environment or the machine's role]
    #[arg(long, value_name = "DIR")]
    credentials_dir: Option<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let stop = AtomicBool::new(false);
    let mut checking = pin!(check(&args.url, args.credentials_dir.as_deref(), &stop));
    let (report, outcome) = tokio::select! {
        report = &mut checking => (report, Ok(())),
        stopped = interrupted() => {
            stop.store(true, Ordering::Relaxed);
            session.ui.note("deleting the test objects; interrupt again to leave them");
            tokio::select! {
                report = checking => (report, Err(stopped)),
                again = interrupted() => return Err(again),
            }
        }
    };
    let report = report.map_err(|error| Failure::usage(format!("{error:#}")))?;
    print(args.output.output, &report)?;
    outcome?;
    match report.operations.into_iter().find_map(|it| it.error) {
        Some(first) => Err(Failure::new(format!("{} has failed the check", report.url)).why(first)),
        None => Ok(()),
    }
}

fn row(operation: &OperationReport) -> Vec<String> {
    let result = match (&operation.permission, &operation.error, operation.time_ms) {
        (Some(permission), ..) => format!("denied; needs {permission}"),
        (_, Some(_), _) => "failed".to_owned(),
        (.., Some(_)) => "ok".to_owned(),
        (.., None) => "skipped".to_owned(),
    };
    let time = operation.time_ms.map(|ms| format!("{ms} ms"));
    let rate = operation
        .bytes_per_second
        .map(|it| format!("{}/s", format_bytes(it)));
    vec![
        operation.name.to_owned(),
        time.unwrap_or_default(),
        rate.unwrap_or_default(),
        result,
    ]
}

impl Printable for CheckReport {
    fn table(&self) -> String {
        let header = ["OPERATION", "TIME", "THROUGHPUT", "RESULT"];
        let mut lines = vec![columns(&header, &[1, 2], self.operations.iter().map(row))];
        lines.extend(self.has_checksums.map(|has_checksums| {
            let method = if has_checksums {
                "with the store's checksums"
            } else {
                "by reading them back"
            };
            format!("\nBrokers verify their uploads {method}.")
        }));
        lines.extend(
            self.left_behind
                .iter()
                .map(|key| format!("Left behind: {key}")),
        );
        lines.extend(self.warnings.iter().map(|it| format!("\nWarning: {it}")));
        lines.join("\n")
    }

    fn names(&self) -> Vec<String> {
        let failed = self.operations.iter().filter(|it| it.error.is_some());
        failed.map(|it| it.name.to_owned()).collect()
    }
}
