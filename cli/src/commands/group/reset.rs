//! `headwater group reset`.

use headwater_client::{Admin, ResetTo};
use headwater_settings::parse_number;

use super::{group_failure, views::ResetList};
use crate::commands::confirm::ConfirmArgs;
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, print};
use crate::position::StartPosition;
use crate::session::Session;
use crate::units::pluralize;

const EXAMPLES: &str = "\
Examples:
  headwater group reset billing --to begin                 replay everything
  headwater group reset billing --to @-1h                  replay the last hour
  headwater group reset billing --to end --topic orders    skip the backlog of one topic
  headwater group reset billing --shift -100               100 records back in each partition";

/// Reset the offsets of a group without active members
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("yes", |arg| arg.alias("execute")))]
pub(crate) struct Args {
    /// `name` or `namespace/name`
    group: String,
    /// New position: begin, end, -N (before the newest N of each partition), @TIME, or an offset
    #[arg(
        long,
        alias = "to-offset",
        value_name = "POSITION",
        allow_hyphen_values = true,
        required_unless_present = "shift"
    )]
    to: Option<StartPosition>,
    /// Shift offsets by this many records; negative rewinds
    #[arg(
        long,
        value_name = "N",
        allow_hyphen_values = true,
        alias = "shift-by",
value_parser = parse_shift,
conflicts_with = "to"
    )]
    shift: Option<i64>,
    /// Only this topic; may be repeated
    #[arg(
        short,
        long = "topic",
        alias = "topics",
        value_name = "TOPIC",
        value_delimiter = ','
    )]
    topics: Vec<String>,
    /// Only these partitions of the topic; may be repeated
    #[arg(
        short,
        long = "partition",
        value_name = "N",
        value_delimiter = ',',
        requires = "topics"
    )]
    partitions: Vec<u32>,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    output: OutputArgs,
}

fn parse_shift(text: &str) -> Result<i64, String> {
    let (sign, count) = text.strip_prefix('-').map_or((1, text), |it| (-1, it));
    text.parse()
        .or_else(|_| parse_number(count).map(|it| sign * it.cast_signed()))
        .map_err(|_| {
            format!(
                "{text:?} is not a number of records; write -100, or --to @-5m for five minutes ago"
            )
        })
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let to = match (args.to, args.shift) {
        (Some(to), _) => ResetTo::Position(to.position()),
        (None, shift) => ResetTo::Shift(shift.unwrap_or_default()),
    };
    let (admin, target) = session.admin("reset a group").await?;
    let name = target.qualify_name(&args.group);
    let topics = args.topics.iter().map(|topic| target.qualify_name(topic));
    let selection: Vec<_> = topics
        .map(|topic| (topic, args.partitions.clone()))
        .collect();
    let reset = async |dry_run| {
        let offsets = admin.reset_offsets(&name, &selection, to, dry_run).await;
        offsets
            .map(ResetList::from)
            .map_err(|error| group_failure("reset", &name, &error))
    };
    let is_new = admin
        .get_group(&name)
        .await
        .is_err_and(|it| it.reason() == "GROUP_NOT_FOUND");
    if is_new {
        let similar = similar_group(&admin, &name).await;
        let hint = similar.map_or_else(String::new, |it| format!("; did you mean {it}?"));
        session
            .ui
            .warn(format!("group {name} does not exist{hint}"));
    }
    let preview = reset(true).await?;
    if preview.is_empty() {
        return Err(
            Failure::new(format!("group {name} has no offsets to move")).fix(format!(
                "headwater group reset {} --to begin --topic TOPIC",
                args.group
            )),
        );
    }
    print(args.output.output, &preview)?;
    if args.confirm.dry_run {
        return Ok(());
    }
    let (prompt, done) = if is_new {
        (
            format!("Create group {name} with these offsets?"),
            "created",
        )
    } else {
        (
            format!("Reset the offsets of group {name} as shown?"),
            "moved",
        )
    };
    session.ui.confirm(&prompt, args.confirm.yes)?;
    let failed_count = reset(false).await?.failed_count();
    if failed_count > 0 {
        let what = format!(
            "the reset failed for {}",
            pluralize(failed_count, "partition")
        );
        return Err(Failure::new(what).exit(Exit::Partial));
    }
    session.ui.note(format!("{name} {done}"));
    Ok(())
}

/// Finds a group whose name differs by a typing error, or only in its namespace.
async fn similar_group(admin: &Admin, name: &str) -> Option<String> {
    const EDITS_MAX: usize = 2;
    let name = name.split_once('/').map_or(name, |(_, name)| name);
    let groups = admin.list_groups(None).await.ok()?.into_iter();
    let (edits, group) = groups
        .map(|it| (strsim::osa_distance(name, &it.name), it))
        .min_by_key(|(edits, _)| *edits)?;
    (edits <= EDITS_MAX).then(|| format!("{}/{}", group.namespace, group.name))
}
