//! `headwater tier release`: releases a restored cluster's hold, so that the old cluster may delete
//! its objects again.

use std::path::PathBuf;
use std::str::FromStr;

use headwater_broker::program::restore::{ReleaseOptions, release_hold};

use crate::failure::{Failure, Outcome};
use crate::session::Session;

pub(super) const HELP: &str = "\
Examples:
  headwater tier release --from 's3://logs/prod?region=eu-central-1' --cluster OLD --holder NEW

A cluster that was restored without --adopt reads the old cluster's objects and holds them: the old
one deletes none. Once the restored cluster is not needed any more, release them: within a minute
the old cluster resumes deleting objects of expired records and deleted topics. The
restored cluster loses the records in those objects.";

/// Identifies the hold to release.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The old cluster's tier.url
    #[arg(long, value_name = "URL")]
    from: String,
    /// The old cluster, whose objects are held
    #[arg(long, value_name = "UUID")]
    cluster: String,
    /// The restored cluster
    #[arg(long, value_name = "UUID")]
    holder: String,
    /// Directory with credential files [default: the environment or the machine's role]
    #[arg(long, value_name = "DIR")]
    credentials_dir: Option<PathBuf>,
    /// Skip confirmation
    #[arg(short, long)]
    yes: bool,
}

pub(super) async fn run(args: Args, session: &Session) -> Outcome {
    let options = ReleaseOptions {
        cluster: parse_uuid(&args.cluster)?,
        holder: parse_uuid(&args.holder)?,
        from: args.from,
        credentials_dir: args.credentials_dir,
    };
    let (cluster, holder) = (options.cluster, options.holder);
    let prompt = format!(
        "let cluster {cluster} delete its objects again? Cluster {holder} loses the records in them"
    );
    session.ui.confirm(&prompt, args.yes)?;
    release_hold(options)
        .await
        .map_err(|error| Failure::new("cannot release the objects").why(format!("{error:#}")))?;
    session.ui.note(format!(
        "cluster {holder} no longer holds the objects of cluster {cluster}; if that cluster runs, it deletes them again within a minute"
    ));
    Ok(())
}

fn parse_uuid<T: FromStr>(text: &str) -> Outcome<T> {
    text.parse().map_err(|_| {
        Failure::usage(format!("{text:?} is not a cluster UUID"))
            .fix("run `headwater cluster health` on the old cluster; the finding TIER_HELD has both UUIDs")
    })
}
