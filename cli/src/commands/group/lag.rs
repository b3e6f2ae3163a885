//! `headwater group lag`.

use std::io::IsTerminal;
use std::time::Duration;

use super::{group_failure, views::LagView};
use crate::failure::Outcome;
use crate::output::{Format, OutputArgs, clear_screen, print};
use crate::session::Session;
use crate::units::parse_duration;

/// Minimum refresh interval, so that `--watch 0` does not poll the broker in a tight loop.
const WATCH_INTERVAL_MIN: Duration = Duration::from_millis(100);

/// Show a group's lag per partition
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// `name` or `namespace/name`
    group: String,
    /// Refresh every second, or at the given interval
    #[arg(
        short,
        long,
        value_name = "TIME",
        num_args = 0..=1,
        default_missing_value = "1s",
        value_parser = parse_duration
    )]
    watch: Option<Duration>,
    #[command(flatten)]
    output: OutputArgs,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let (admin, target) = session.admin("get the group's lag").await?;
    let name = target.qualify_name(&args.group);
    let is_terminal_table = args.output.output == Format::Table && std::io::stdout().is_terminal();
    loop {
        let group = admin
            .get_group(&name)
            .await
            .map_err(|error| group_failure("describe", &name, &error))?;
        let view = LagView::new(&admin, group).await;
        if args.watch.is_some() && is_terminal_table {
            clear_screen()?;
        }
        print(args.output.output, &view)?;
        match args.watch {
            Some(interval) => tokio::time::sleep(interval.max(WATCH_INTERVAL_MIN)).await,
            None => return Ok(()),
        }
    }
}
