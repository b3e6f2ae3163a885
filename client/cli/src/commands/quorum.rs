//! `headwater quorum`.

use serde::Serialize;

use super::operation::{show_brokers, show_leader};
use crate::failure::{Failure, Outcome};
use crate::output::{Answer, OutputArgs, facts, print};
use crate::session::Session;

/// Show the metadata quorum
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    /// Show the quorum's leader and voters
    Status(#[command(flatten)] OutputArgs),
    /// Rebuild a lost quorum from one stopped broker's data directory
    #[cfg(feature = "embedded")]
    Recover(super::recover::Args),
}

/// Runs it.
pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Status(args) => status(args, session).await,
        #[cfg(feature = "embedded")]
        Command::Recover(args) => super::recover::run(args, session).await,
    }
}

async fn status(args: OutputArgs, session: &Session) -> Outcome {
    let doing = "ask the quorum";
    let (admin, _) = session.admin(doing).await?;
    let quorum = admin.quorum().await;
    let quorum = quorum.map_err(|error| Failure::from_client(doing, &error))?;
    print(
        args.output,
        &QuorumView {
            leader: quorum.leader,
            term: quorum.term,
            voters: quorum.voters,
            former_voters: quorum.former_voters,
        },
    )
}

#[derive(Serialize)]
struct QuorumView {
    leader: i32,
    term: i64,
    voters: Vec<i32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_voters: Vec<i32>,
}

impl Answer for QuorumView {
    fn table(&self) -> String {
        let needed = self.voters.len() / 2 + 1;
        let mut lines = vec![
            ("leader", show_leader(self.leader)),
            ("term", self.term.to_string()),
            ("voters", show_brokers(&self.voters)),
            ("needed", format!("{needed} of {}", self.voters.len())),
        ];
        if !self.former_voters.is_empty() {
            lines.push(("until now", show_brokers(&self.former_voters)));
        }
        facts(&lines)
    }

    fn names(&self) -> Vec<String> {
        self.voters.iter().map(i32::to_string).collect()
    }
}
