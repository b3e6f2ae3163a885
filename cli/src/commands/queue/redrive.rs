//! `headwater queue redrive`.

use headwater_client::RedriveOptions;
use serde::Serialize;

use super::failed;
use crate::commands::confirm::ConfirmArgs;
use crate::failure::Outcome;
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
        result.map_err(failed("redrive", &name))
    };
    let ConfirmArgs { dry_run, yes } = args.confirm;
    let mut result = redrive(args.max, dry_run || !yes).await?;
    if !dry_run && !yes && result.redriven > 0 {
        let letters = pluralize(result.redriven, "dead letter");
        let prompt = format!(
            "Redrive {letters} of queue {name}? Other groups of its topics will see the records again."
        );
        session.ui.confirm(&prompt, false)?;
        result = redrive(Some(result.redriven), false).await?;
    }
    if result.skipped > 0 {
        let letters = pluralize(result.skipped, "dead letter");
        session.ui.warn(format!(
            "skipped {letters} whose record no longer exists or cannot be redriven"
        ));
    }
    let view = RedriveView {
        redriven: result.redriven,
        skipped: result.skipped,
        dry_run,
    };
    print(args.output.output, &view)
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
