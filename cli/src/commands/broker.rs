//! `headwater broker`.

mod reference;
mod settings;

use headwater_client::{Admin, Error};

pub(crate) use self::reference::BrokerRef;
use super::cluster::{Query, run_query};
use super::operation::{OperationArgs, WaitCondition, run_operation};
use crate::failure::{Failure, Outcome};
use crate::output::OutputArgs;
use crate::session::Session;

/// Show, drain, decommission or replace brokers
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// List brokers
    #[command(visible_alias = "ls")]
    List(#[command(flatten)] OutputArgs),
    /// Show the settings of a running broker, and their sources
    #[command(aliases = ["config", "describe"])]
    Settings(settings::Args),
    #[command(flatten)]
    Change(Change),
}

#[derive(Debug, clap::Subcommand)]
pub(crate) enum Change {
    /// Move leadership off a broker and stop placing new replicas on it
    Drain(Args),
    /// Undo a drain or cancel a decommission
    Undrain(Args),
    /// Move all replicas off a broker and remove it permanently
    Decommission(Args),
    /// Reassign the replicas of a broker whose disk is lost
    Replace(ReplaceArgs),
}

/// Arguments of an operation on one broker.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Broker id, as listed by `headwater broker list`, or node name
    broker: BrokerRef,
    #[command(flatten)]
    operation: OperationArgs,
}

/// Start a broker with an empty data directory, under the old broker's name or a new name, then run
/// this command.
#[derive(Debug, clap::Args)]
pub(crate) struct ReplaceArgs {
    /// Id or node name of the broker whose disk is lost
    broker: BrokerRef,
    /// Id or node name of the new broker [default: the one with the same name, or the only empty one]
    #[arg(long, value_name = "ID")]
    by: Option<BrokerRef>,
    /// Continue even if the lost disk held a partition's last complete copy
    #[arg(long)]
    accept_loss: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::List(output) => run_query(Query::Brokers(output), session).await,
        Command::Settings(args) => settings::run(args, session).await,
        Command::Change(command) => change(command, session).await,
    }
}

async fn change(command: Change, session: &Session) -> Outcome {
    let (admin, _) = session.admin("change the brokers").await?;
    let connection = (session, &admin);
    match command {
        Change::Drain(Args { broker, operation }) => {
            let broker = broker.resolve(&admin).await?;
            let (action, until) = (
                format!("drain broker {broker}"),
                WaitCondition::Drained(broker),
            );
            let drain = async |dry_run| admin.drain_broker(broker, dry_run).await;
            run_operation(&action, &operation, connection, until, drain).await
        }
        Change::Undrain(Args { broker, operation }) => {
            let broker = broker.resolve(&admin).await?;
            let action = format!("undrain broker {broker}");
            let undrain = async |dry_run| admin.undrain_broker(broker, dry_run).await;
            run_operation(
                &action,
                &operation,
                connection,
                WaitCondition::ReassignmentsDone,
                undrain,
            )
            .await
        }
        Change::Decommission(Args { broker, operation }) => {
            let broker = broker.resolve(&admin).await?;
            let action = format!("decommission broker {broker} permanently");
            let decommission = async |dry_run| admin.decommission_broker(broker, dry_run).await;
            run_operation(
                &action,
                &operation,
                connection,
                WaitCondition::Removed(broker),
                decommission,
            )
            .await
        }
        Change::Replace(args) => replace(args, connection).await,
    }
}

async fn replace(args: ReplaceArgs, (session, admin): (&Session, &Admin)) -> Outcome {
    let ReplaceArgs {
        broker,
        by,
        accept_loss,
        operation,
    } = args;
    let broker = broker.resolve_lost(admin).await?;
    let by = match by {
        Some(by) => Some(by.resolve(admin).await?),
        None => None,
    };
    let action = format!("replace broker {broker}");
    let failed = |error: Error| Failure::from_client(&action, &error);
    let replace = async |dry_run| admin.replace_broker(broker, by, accept_loss, dry_run).await;
    let successor = replace(true).await.map_err(failed)?.replacement_id;
    if successor == 0 {
        let flag = if accept_loss { " --accept-loss" } else { "" };
        let next = format!(
            "start a broker with an empty data directory, under the old one's name or another; then run `headwater broker replace {broker}{flag}`"
        );
        if !operation.dry_run {
            let prompt = format!(
                "broker {broker} has no replacement yet; release its node name permanently?"
            );
            session.ui.confirm(&prompt, operation.yes)?;
            replace(false).await.map_err(failed)?;
            session
                .ui
                .note(format!("broker {broker} has released its node name"));
        }
        session.ui.note(format!("next: {next}"));
        return Ok(());
    }
    let action = format!("replace broker {broker} by broker {successor} permanently");
    let replace = async |dry_run| Ok(replace(dry_run).await?.plan.unwrap_or_default());
    let connection = (session, admin);
    run_operation(
        &action,
        &operation,
        connection,
        WaitCondition::Removed(broker),
        replace,
    )
    .await
}
