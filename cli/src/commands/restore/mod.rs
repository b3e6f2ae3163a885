//! `headwater restore`: builds a new broker's data directory from a bucket.

pub(super) mod effects;
mod view;

use std::path::PathBuf;
use std::sync::{Arc, Once};
use std::time::Duration;

use headwater_broker::program::restore::{Progress, RestoreOptions, restore};
use indicatif::{ProgressBar, ProgressStyle};

use self::view::ReportView;
use crate::commands::confirm::ConfirmArgs;
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, print};
use crate::position::parse_time;
use crate::session::Session;
use crate::ui::Ui;
use crate::units::{format_bytes, format_count, format_duration, pluralize};

const HELP: &str = "\
Examples:
  headwater restore --from 's3://logs/prod?region=eu-central-1' --data-dir new --dry-run
  headwater restore --from 's3://logs/prod?region=eu-central-1' --data-dir new
  headwater restore --from fs:///mnt/tier --data-dir new --adopt    the old cluster is gone

Topics, their settings and their records are restored up to the last upload, under a new cluster
UUID; the report lists each partition's end offset. Start the new broker with the same tier.url.
It reads the old cluster's objects and deletes none of them; a hold keeps the old cluster from
deleting them, should it still run, until headwater tier release. With --adopt they become its own:
a fence keeps the old cluster from uploading and deleting, ten minutes later every object is
checked, and from then on retention and deletions of the new cluster cover them too.

Exit code 5: restored, but objects are missing or damaged, or, with --dry-run, would be.";

/// Restore a cluster from its tier into a new data directory
#[derive(Debug, clap::Args)]
#[command(after_help = HELP)]
#[command(mut_arg("yes", |arg| arg.help("Skip confirmation of --adopt")))]
pub(crate) struct Args {
    /// The old cluster's tier.url
    #[arg(long, value_name = "URL")]
    from: String,
    /// Data directory to create; must be empty or hold an unfinished restore
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Cluster to restore [default: the only one without a successor]
    #[arg(long, value_name = "UUID")]
    cluster: Option<String>,
    /// Directory with credential files [default: the environment or the machine's role]
    #[arg(long, value_name = "DIR")]
    credentials_dir: Option<PathBuf>,
    /// Take ownership of the old cluster's objects and fence that cluster
    #[arg(long)]
    adopt: bool,
    /// Mark the new cluster as a test, which later restores ignore
    #[arg(long, conflicts_with = "adopt")]
    drill: bool,
    /// Leave out the records appended after this time, such as 2026-01-01T12:00:00Z or -2h
    #[arg(long, value_name = "TIME", conflicts_with = "adopt", allow_hyphen_values = true, value_parser = parse_time)]
    until: Option<i64>,
    #[command(flatten)]
    offsets: effects::OffsetArgs,
    /// Read every object and verify its checksum
    #[arg(long)]
    checksums: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    output: OutputArgs,
}

pub(crate) async fn run(args: Args, session: &Session) -> Outcome {
    if args.adopt && !args.confirm.dry_run {
        let prompt = format!(
            "take over the objects in {}? Its cluster permanently stops uploading and deleting",
            args.from
        );
        session.ui.confirm(&prompt, args.confirm.yes)?;
    }
    let mut options = RestoreOptions::new(&args.from, args.data_dir);
    if let Some(cluster) = &args.cluster {
        let cluster = cluster.parse().map_err(|_| {
            Failure::usage(format!("{cluster:?} is not a cluster UUID"))
                .fix("omit --cluster to list the clusters")
        })?;
        options.cluster = Some(cluster);
    }
    options.credentials_dir = args.credentials_dir;
    options.adopt = args.adopt;
    options.drill = args.drill;
    options.until_ms = args.until;
    options.offsets = args.offsets.choice();
    options.offset_margin = args.offsets.margin();
    options.checksums = args.checksums;
    options.dry_run = args.confirm.dry_run;
    let bar = RestoreProgress::new(session.ui);
    let progress_bar = bar.clone();
    options.progress = Arc::new(move |progress| progress_bar.show(progress));
    let restored = restore(options).await;
    bar.bar.finish_and_clear();
    let report =
        restored.map_err(|error| Failure::new("cannot restore").why(format!("{error:#}")))?;
    let view = ReportView(report);
    print(args.output.output, &view)?;
    for partition in &view.0.partitions_after_time {
        session.ui.note(format!(
            "{partition} may keep records from after --until: it is compacted beyond that time, or its records have old timestamps"
        ));
    }
    check_problems(&view)
}

fn check_problems(view: &ReportView) -> Outcome {
    let ReportView(report) = view;
    if report.problems_total == 0 {
        return Ok(());
    }
    let what = if report.dry_run {
        "not everything can be restored"
    } else {
        "not everything is restored"
    };
    let why = format!(
        "{} missing or damaged",
        match report.problems_total {
            1 => "1 object is".to_owned(),
            many => format!("{} objects are", format_count(many)),
        }
    );
    Err(Failure::new(what).why(why).exit(Exit::Partial).fix(
        "recover the objects from bucket versions or a backup; consumers get DATA_LOSS for their \
         records and can resume after them",
    ))
}

/// Shows a progress bar on a terminal. Without a terminal, prints only a note about the wait that
/// follows fencing the old cluster.
#[derive(Clone)]
struct RestoreProgress {
    bar: ProgressBar,
    ui: Ui,
    fence_note: Arc<Once>,
}

impl RestoreProgress {
    fn new(ui: Ui) -> RestoreProgress {
        let bar = ui.progress(None);
        let style = ProgressStyle::with_template("  {msg} · {elapsed}");
        bar.set_style(style.expect("the template is valid"));
        RestoreProgress {
            bar,
            ui,
            fence_note: Arc::new(Once::new()),
        }
    }

    fn show(&self, progress: Progress) {
        if let Progress::WaitingAfterFence { remaining } = progress {
            self.fence_note.call_once(|| {
                let wait = format_duration(ceil_seconds(remaining));
                self.bar.suspend(|| {
                    self.ui.note(format!(
                        "the fence is written; waiting {wait} until the old cluster must have seen it"
                    ));
                });
            });
        }
        self.bar.set_message(progress_text(progress));
    }
}

fn progress_text(progress: Progress) -> String {
    match progress {
        Progress::Checked {
            partitions,
            partitions_total,
            objects,
            bytes,
        } => format!(
            "{} of {}, {} with {}",
            format_count(partitions as u64),
            pluralize(partitions_total as u64, "partition"),
            pluralize(objects, "object"),
            format_bytes(bytes),
        ),
        Progress::WaitingAfterFence { remaining } => {
            format!(
                "waiting for the fence, {} left",
                format_duration(ceil_seconds(remaining))
            )
        }
        Progress::Writing {
            partitions,
            partitions_total,
        } => format!(
            "written {} of {}",
            format_count(partitions as u64),
            pluralize(partitions_total as u64, "manifest"),
        ),
    }
}

/// Rounds up to whole seconds.
fn ceil_seconds(time: Duration) -> Duration {
    Duration::from_secs((time.as_millis() as u64).div_ceil(1_000))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_one_short_line() {
        let checked = Progress::Checked {
            partitions: 3,
            partitions_total: 12,
            objects: 1_842,
            bytes: 5 << 30,
        };
        assert_eq!(
            progress_text(checked),
            "3 of 12 partitions, 1,842 objects with 5.0 GiB"
        );
        let remaining = Duration::from_millis(599_100);
        assert_eq!(
            progress_text(Progress::WaitingAfterFence { remaining }),
            "waiting for the fence, 10m left"
        );
    }
}
