//! `headwater mirror`.

mod config;
mod inventory;
pub(super) mod progress;
mod promote;
mod reverse;
mod selection;
mod verify;
mod views;

use headwater_client::{Admin, Error, Mirror, MirrorConfig, MirrorState};

use self::config::ConfigArgs;
use self::selection::Selection;
use self::views::{MirrorList, MirrorView};
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{Format, OutputArgs, print};
use crate::session::Session;
use crate::units::pluralize;

/// Copy topics from Kafka or Headwater, with the same offsets
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Start copying; exit code 5 if the mirror is created but cannot reach its source
    Create {
        /// A name of a-z, 0-9 and -
        name: String,
        /// Names the file SOURCE.properties in the brokers' mirror.sources_dir [default: NAME]
        #[arg(long)]
        source: Option<String>,
        #[command(flatten)]
        config: ConfigArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// List mirrors with their lag
    #[command(visible_alias = "ls")]
    List {
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Show a mirror's settings, progress and problems
    #[command(visible_alias = "get")]
    Describe {
        /// The mirror
        name: String,
        /// First wait until every topic has caught up; exit code 1 if one is paused or has failed
        #[arg(long)]
        wait: bool,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Change a mirror's settings; a flag replaces its whole list, and '' empties it
    Edit {
        /// The mirror
        name: String,
        #[command(flatten)]
        config: ConfigArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Stop copying
    Pause(Selection),
    /// Resume copying
    Resume(Selection),
    /// Compare records, groups and queues with the source's; exit code 1 unless all are copied
    Verify(verify::Args),
    /// Stop mirroring permanently and make the topics writable; exit code 1 if a check fails
    Promote(promote::Args),
    /// Make a former primary the standby: save its uncopied records, and mirror the new primary
    Reverse(reverse::Args),
    /// Delete a mirror and keep its topics
    #[command(visible_alias = "rm")]
    Delete {
        /// The mirror
        name: String,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Create {
            name,
            source,
            config,
            output,
        } => {
            let defaults = MirrorConfig::new(source.as_ref().unwrap_or(&name));
            create(&name, config.apply(defaults)?, output, session).await
        }
        Command::List { output } => {
            let (admin, _) = session.admin("list mirrors").await?;
            let listed = admin.list_mirrors().await;
            let listed = listed.map_err(|error| Failure::from_client("list mirrors", &error))?;
            if listed.is_empty() {
                session.ui.note("there is no mirror");
            }
            print(output.output, &MirrorList::from(listed))
        }
        Command::Describe { name, wait, output } => {
            let (admin, _) = session.admin("describe a mirror").await?;
            let mirror = if wait {
                progress::wait_until_caught_up(&admin, &name, session).await?
            } else {
                let mirror = admin.get_mirror_with_inventory(&name).await;
                mirror.map_err(failed("find", &name))?
            };
            print(output.output, &MirrorView::from(mirror))
        }
        Command::Edit {
            name,
            config,
            output,
        } => edit(&name, config, output, session).await,
        Command::Pause(selection) => {
            let (admin, _) = session.admin("pause a mirror").await?;
            let paused = admin
                .pause_mirror(&selection.name, &selection.patterns())
                .await;
            paused.map_err(failed("pause", &selection.name))?;
            session.ui.note(format!("{selection} paused"));
            Ok(())
        }
        Command::Resume(selection) => {
            let (admin, _) = session.admin("resume a mirror").await?;
            let resumed = admin
                .resume_mirror(&selection.name, &selection.patterns())
                .await;
            resumed.map_err(failed("resume", &selection.name))?;
            session.ui.note(format!("{selection} resumed"));
            if get(&admin, &selection.name).await?.paused {
                session
                    .ui
                    .warn("the whole mirror is still paused; resume it without --topics");
            }
            Ok(())
        }
        Command::Verify(args) => verify::run(args, session).await,
        Command::Promote(args) => promote::run(args, session).await,
        Command::Reverse(args) => reverse::run(args, session).await,
        Command::Delete { name, yes } => delete(&name, yes, session).await,
    }
}

async fn create(
    name: &str,
    config: MirrorConfig,
    output: OutputArgs,
    session: &Session,
) -> Outcome {
    let (admin, _) = session.admin("create a mirror").await?;
    let remedy = format!(
        "check the source, and {}.properties in each broker's mirror.sources_dir; the mirror keeps retrying",
        config.source
    );
    admin
        .create_mirror(name, config)
        .await
        .map_err(failed("create", name))?;
    let mirror = progress::wait_for_contact(&admin, name, session).await?;
    if let Some(cause) = progress::contact_error(&mirror) {
        let summary = format!("mirror {name} is created, but has not reached its source");
        return Err(Failure::new(summary)
            .why(cause)
            .fix(remedy)
            .exit(Exit::Partial));
    }
    session.ui.note(session.with_connection_flags(&format!(
        "mirror {name} created; `headwater mirror describe {name} --wait` follows the copy"
    )));
    print_unless_table(output, mirror)
}

async fn edit(name: &str, changes: ConfigArgs, output: OutputArgs, session: &Session) -> Outcome {
    if changes == ConfigArgs::default() {
        return Err(
            Failure::usage("no setting was given").fix("`headwater mirror edit --help` lists them")
        );
    }
    let (admin, _) = session.admin("change a mirror").await?;
    let before = get(&admin, name).await?;
    let config = changes.apply(before.config.clone())?;
    admin
        .update_mirror(name, config)
        .await
        .map_err(failed("change", name))?;
    session.ui.note(format!("mirror {name} changed"));
    let after = get(&admin, name).await?;
    for topic in unpromoted(&before) {
        if after.topics.iter().all(|it| it.topic != topic) {
            session
                .ui
                .warn(format!("{topic} is no longer copied, and stays read-only"));
        }
    }
    print_unless_table(output, after)
}

async fn delete(name: &str, yes: bool, session: &Session) -> Outcome {
    let (admin, _) = session.admin("delete a mirror").await?;
    let count = unpromoted(&get(&admin, name).await?).count();
    let topics = pluralize(count, "topic");
    let prompt = match count {
        0 => format!("delete mirror {name}?"),
        _ => format!("delete mirror {name}, and stop copying {topics}?"),
    };
    session.ui.confirm(&prompt, yes)?;
    admin
        .delete_mirror(name)
        .await
        .map_err(failed("delete", name))?;
    session.ui.note(format!("mirror {name} deleted"));
    if count > 0 {
        session.ui.warn(session.with_connection_flags(&format!(
            "it leaves {topics} read-only; `headwater topic edit TOPIC --read-only=false` allows writes"
        )));
    }
    Ok(())
}

fn unpromoted(mirror: &Mirror) -> impl Iterator<Item = &str> {
    let topics = mirror.topics.iter();
    topics
        .filter(|it| it.state != MirrorState::Promoted)
        .map(|it| it.topic.as_str())
}

fn print_unless_table(output: OutputArgs, mirror: Mirror) -> Outcome {
    match output.output {
        Format::Table => Ok(()),
        format => print(format, &MirrorView::from(mirror)),
    }
}

async fn get(admin: &Admin, name: &str) -> Outcome<Mirror> {
    admin.get_mirror(name).await.map_err(failed("find", name))
}

fn failed(action: &str, name: &str) -> impl Fn(Error) -> Failure {
    move |error| Failure::from_client(&format!("{action} mirror {name}"), &error)
}
