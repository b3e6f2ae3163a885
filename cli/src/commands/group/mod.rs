//! `headwater group`.

mod end;
mod lag;
mod list;
pub(crate) mod read;
mod reset;
mod views;

use headwater_client::Error;
use headwater_client::types::{Group, GroupKind};
use headwater_settings::shell_word;

use crate::commands::listing::ListArgs;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, print};
use crate::session::Session;
use crate::units::pluralize;

/// Show and change consumer groups
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// List groups with their lag
    #[command(visible_alias = "ls")]
    List(#[command(flatten)] ListArgs),
    /// Show a group's members, assignments and lag
    #[command(visible_alias = "get")]
    Describe {
        /// `name` or `namespace/name`
        group: String,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Show a group's lag per partition
    Lag(lag::Args),
    /// Reset the offsets of a group without active members
    Reset(reset::Args),
    /// Delete a group without active members, and its offsets
    #[command(visible_alias = "rm")]
    Delete {
        /// `name` or `namespace/name`
        group: String,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::List(args) => list::run(args, session).await,
        Command::Describe { group, output } => {
            let (admin, target) = session.admin("describe a group").await?;
            let name = target.qualify_name(&group);
            let group = admin
                .get_group(&name)
                .await
                .map_err(|error| group_failure("describe", &name, &error))?;
            if group.group.as_ref().is_some_and(is_queue) {
                let command = queue_command("describe", &name, session);
                session.ui.note(format!(
                    "{name} is a queue; {command} shows its settings and locks"
                ));
            }
            print(output.output, &views::GroupView::new(&admin, group).await)
        }
        Command::Lag(args) => lag::run(args, session).await,
        Command::Reset(args) => reset::run(args, session).await,
        Command::Delete { group, yes } => {
            let (admin, target) = session.admin("delete a group").await?;
            let name = target.qualify_name(&group);
            // Refuse to delete a queue as a group, which would leave its settings behind.
            if admin.get_queue(&name).await.is_ok() {
                return Err(queue_failure("delete", &name, session));
            }
            let offset_count = admin
                .group_offsets(&name)
                .await
                .map_err(|error| group_failure("delete", &name, &error))?
                .len();
            let partitions = pluralize(offset_count, "partition");
            let prompt = format!("Delete group {name} and its offsets in {partitions}?");
            session.ui.confirm(&prompt, yes)?;
            let deleted = admin.delete_group(&name).await;
            deleted.map_err(|error| group_failure("delete", &name, &error))?;
            session.ui.note(format!("{name} deleted"));
            Ok(())
        }
    }
}

fn group_failure(action: &str, name: &str, error: &Error) -> Failure {
    Failure::from_client(&format!("{action} group {name}"), error)
}

/// Whether the group is a queue. `GroupKind` has no variant for queues, because adding one would
/// break users of the released API.
fn is_queue(group: &Group) -> bool {
    group.kind() == GroupKind::Unspecified && group.protocol == "share"
}

fn queue_failure(subcommand: &str, name: &str, session: &Session) -> Failure {
    Failure::new(format!("{name} is a queue, not a consumer group"))
        .fix(queue_command(subcommand, name, session))
}

fn queue_command(subcommand: &str, name: &str, session: &Session) -> String {
    let name = shell_word(name);
    // Use a placeholder for a name that has a backtick. That backtick would end the quoted command
    // early, and the connection flags would be inserted inside the name.
    let name = if name.contains('`') { "QUEUE" } else { &name };
    session.with_connection_flags(&format!("`headwater queue {subcommand} {name}`"))
}
