//! `headwater migrate`.

mod check;
mod convert;
mod settings;

use crate::failure::Outcome;
use crate::session::Session;

/// Prepare a move from Kafka
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Report what would block a move from a Kafka cluster
    Check(check::Args),
    /// Turn Strimzi's KafkaTopics and KafkaUsers into Topics and Users
    Convert(convert::Args),
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Check(args) => check::run(args, session).await,
        Command::Convert(args) => convert::run(args, session).await,
    }
}
