//! `headwater queue`.

mod consume;
mod declare;
mod redrive;
mod settings;
mod views;

use headwater_client::{Admin, Error, Queue};

use self::views::{QueueList, QueueView};
use crate::commands::listing::ListArgs;
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, print};
use crate::session::Session;
use crate::signal::interruptible;
use crate::units::pluralize;

/// Share records between workers, with retries and dead letters
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Create a queue of existing topics, and its dead-letter topic
    Create(declare::CreateArgs),
    /// List queues with their backlog
    #[command(visible_alias = "ls")]
    List(#[command(flatten)] ListArgs),
    /// Show a queue's settings, and its records by state
    #[command(visible_alias = "get")]
    Describe {
        /// `name` or `namespace/name`
        queue: String,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Change a queue's settings or topics
    Edit(declare::EditArgs),
    /// Print a queue's records, and accept them once the output is delivered
    Consume(consume::Args),
    /// Append a queue's dead letters to their topics again
    Redrive(redrive::Args),
    /// Delete a queue and keep its topics
    #[command(visible_alias = "rm")]
    Delete {
        /// `name` or `namespace/name`
        queue: String,
        /// Skip confirmation
        #[arg(short, long)]
        yes: bool,
    },
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Create(args) => interruptible(declare::create(args, session)).await,
        Command::List(args) => interruptible(list(args, session)).await,
        Command::Describe { queue, output } => {
            interruptible(describe(&queue, output, session)).await
        }
        Command::Edit(args) => interruptible(declare::edit(args, session)).await,
        Command::Consume(args) => consume::run(args, session).await,
        Command::Redrive(args) => interruptible(redrive::run(args, session)).await,
        Command::Delete { queue, yes } => interruptible(delete(&queue, yes, session)).await,
    }
}

async fn list(args: ListArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("list queues").await?;
    let namespace = args.namespace(session, target);
    let queues = admin.list_queues(namespace.as_deref()).await;
    let queues = queues.map_err(|error| Failure::from_client("list queues", &error))?;
    if queues.is_empty() {
        let note = "there are no queues yet; `headwater queue create NAME` creates one";
        session.ui.note(note);
    }
    print(args.output.output, &QueueList::from(queues))
}

async fn describe(queue: &str, output: OutputArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("describe a queue").await?;
    let queue = get(&admin, "describe", &target.qualify_name(queue)).await?;
    print(output.output, &QueueView::from(queue))
}

async fn delete(queue: &str, yes: bool, session: &Session) -> Outcome {
    let (admin, target) = session.admin("delete a queue").await?;
    let name = target.qualify_name(queue);
    let backlog = match get(&admin, "delete", &name).await?.backlog {
        Some(count) => format!("a backlog of {}", pluralize(count, "record")),
        None => "an unknown backlog".to_owned(),
    };
    let prompt = format!("Delete queue {name} with {backlog}, and forget which records are done?");
    session.ui.confirm(&prompt, yes)?;
    let deleted = admin.delete_queue(&name).await;
    deleted.map_err(failed("delete", &name))?;
    session.ui.note(format!(
        "queue {name} deleted; its topics and dead letters stay"
    ));
    Ok(())
}

async fn get(admin: &Admin, action: &str, name: &str) -> Outcome<Queue> {
    admin.get_queue(name).await.map_err(failed(action, name))
}

fn failed(action: &str, name: &str) -> impl Fn(Error) -> Failure {
    move |error| Failure::from_client(&format!("{action} queue {name}"), &error)
}
