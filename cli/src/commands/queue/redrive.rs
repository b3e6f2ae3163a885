//! `headwater queue redrive`.

use headwater_client::{Error, Redrive, RedriveOptions};
use serde::Serialize;

use super::failed;
use crate::commands::confirm::ConfirmArgs;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, print};
use crate::session::Session;
use crate::units::{parse_count, pluralize};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// `name` or `namespace/name`
    queue: String,
    /// Stop after this many records
    #[arg(short = 'c', long, value_name = "N", value_parser = parse_count)]
    max: Option<u64>,
    /// Permanently skip the dead letters that cannot be redriven
    #[arg(long)]
    skip_failed: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Serialize)]
struct RedriveView {
    redriven: u64,
    skipped: u64,
    dry_run: bool,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let (admin, target) = session.admin("redrive a queue").await?;
    let name = target.qualify_name(&args.queue);
    let redrive = async |records_max, dry_run| {
        let mut options = RedriveOptions::default();
        options.records_max = records_max;
        options.dry_run = dry_run;
        options.skip_failed = args.skip_failed;
        let result = admin.redrive_queue(&name, options).await;
        result.map_err(|error| failure(&name, error))
    };
    let ConfirmArgs { dry_run, yes } = args.confirm;
    let mut result = redrive(args.max, dry_run || !yes).await?;
    while !dry_run && !yes && result.redriven + result.skipped > 0 {
        session.ui.confirm(&prompt(&name, &result), false)?;
        // A limit keeps the redrive from taking letters that have arrived since the question. But
        // it would also stop before the letters to skip that follow the last redriven one.
        let records_max = match result.skipped {
            0 => Some(result.redriven),
            _ => args.max,
        };
        // Skipping is permanent, so ask again if the answer was given for other letters.
        if !args.skip_failed || redrive(records_max, true).await? == result {
            result = redrive(records_max, false).await?;
            break;
        }
        session
            .ui
            .warn("the dead letters have changed since the question");
        result = redrive(args.max, true).await?;
    }
    if result.skipped > 0 {
        let verb = if dry_run { "would skip" } else { "skipped" };
        let letters = pluralize(result.skipped, "dead letter");
        session.ui.warn(format!(
            "{verb} {letters} whose record no longer exists or cannot be redriven"
        ));
    }
    let view = RedriveView {
        redriven: result.redriven,
        skipped: result.skipped,
        dry_run,
    };
    print(args.output.output, &view)
}

fn prompt(queue: &str, preview: &Redrive) -> String {
    let letters = pluralize(preview.redriven, "dead letter");
    let skipped = match preview.skipped {
        0 => String::new(),
        count => format!(", and permanently skip {}", pluralize(count, "dead letter")),
    };
    format!(
        "Redrive {letters} of queue {queue}{skipped}? Other groups of its topics will see the records again."
    )
}

/// The only topic that a redrive looks up by name is the dead-letter topic. The usual remedy for a
/// missing topic, `topic create`, would make one that accepts no dead letters.
fn failure(queue: &str, error: Error) -> Failure {
    let not_found = error.broker().filter(|it| it.reason == "TOPIC_NOT_FOUND");
    let missing_topic = not_found.and_then(|it| it.metadata.get("topic").cloned());
    let failure = failed("redrive", queue)(error);
    match missing_topic {
        Some(topic) => failure.fix(format!(
            "`headwater queue edit {queue} --dead-letter-topic {topic}` creates it again"
        )),
        None => failure,
    }
}

impl Printable for RedriveView {
    fn table(&self) -> String {
        let would = if self.dry_run { "would be " } else { "" };
        format!("{} {would}redriven", pluralize(self.redriven, "record"))
    }

    fn names(&self) -> Vec<String> {
        vec![self.redriven.to_string()]
    }
}
