//! `headwater broker`.

use headwater_client::{Admin, Error};

use super::operation::{OperationArgs, Until, carry_out};
use crate::failure::{Failure, Outcome};
use crate::session::Session;

/// Drain, decommission or replace brokers
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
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
    /// Broker id, as listed by `headwater cluster brokers`
    broker: i32,
    #[command(flatten)]
    operation: OperationArgs,
}

/// Start a broker with an empty data directory, under the old one's name or another, then run this.
#[derive(Debug, clap::Args)]
pub(crate) struct ReplaceArgs {
    /// Id of the broker whose disk is lost
    broker: i32,
    /// Id of the new broker [default: the one with the same name, or the only empty one]
    #[arg(long, value_name = "ID")]
    by: Option<i32>,
    /// Continue even if the lost disk held a partition's last complete copy
    #[arg(long)]
    accept_loss: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    let (admin, _) = session.admin("change the brokers").await?;
    let place = (session, &admin);
    match command {
        Command::Drain(Args { broker, operation }) => {
            let (what, until) = (format!("drain broker {broker}"), Until::Drained(broker));
            let drain = async |only_look| admin.drain_broker(broker, only_look).await;
            carry_out(&what, &operation, place, until, drain).await
        }
        Command::Undrain(Args { broker, operation }) => {
            let what = format!("undrain broker {broker}");
            let undrain = async |only_look| admin.undrain_broker(broker, only_look).await;
            carry_out(&what, &operation, place, Until::Moved, undrain).await
        }
        Command::Decommission(Args { broker, operation }) => {
            let what = format!("decommission broker {broker} permanently");
            let leave = async |only_look| admin.decommission_broker(broker, only_look).await;
            carry_out(&what, &operation, place, Until::Gone(broker), leave).await
        }
        Command::Replace(args) => replace(args, place).await,
    }
}

async fn replace(args: ReplaceArgs, (session, admin): (&Session, &Admin)) -> Outcome {
    let ReplaceArgs {
        broker,
        by,
        accept_loss,
        operation,
    } = args;
    let what = format!("replace broker {broker}");
    let failed = |error: Error| Failure::from_client(&what, &error);
    let replace = async |only_look| {
        let replaced = admin.replace_broker(broker, by, accept_loss, only_look);
        replaced.await
    };
    let successor = replace(true).await.map_err(failed)?.replacement_id;
    if successor == 0 {
        let next = "start a broker with an empty data directory, under the old one's name or another; then run this again";
        if !operation.dry_run {
            let question = format!(
                "broker {broker} has no replacement yet; release its node name permanently?"
            );
            session.talk.confirm(&question, operation.yes)?;
            replace(false).await.map_err(failed)?;
            session
                .talk
                .note(format!("broker {broker} has released its node name"));
        }
        session.talk.note(format!("next: {next}"));
        return Ok(());
    }
    let what = format!("replace broker {broker} by broker {successor} permanently");
    let replace = async |only_look| Ok(replace(only_look).await?.plan.unwrap_or_default());
    let place = (session, admin);
    carry_out(&what, &operation, place, Until::Gone(broker), replace).await
}
