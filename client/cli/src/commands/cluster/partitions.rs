//! `headwater cluster partitions`, `rebalance`, `move` and `elect-leader`: replica placement and
//! leadership.

use headwater_client::types::{PartitionMetadata, TopicMetadata};
use serde::Serialize;

use crate::commands::operation::{OperationArgs, Until, carry_out, show_brokers, show_leader};
use crate::failure::{Failure, Outcome};
use crate::output::{Answer, OutputArgs, columns};
use crate::session::Session;

/// Arguments of `cluster partitions`.
#[derive(Debug, clap::Args)]
pub(crate) struct ListArgs {
    /// `name` or `namespace/name` [default: all topics]
    topics: Vec<String>,
    /// Only partitions that are being reassigned
    #[arg(long)]
    moving: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Arguments of `cluster move`.
#[derive(Debug, clap::Args)]
pub(crate) struct MoveArgs {
    /// `name` or `namespace/name`
    topic: String,
    /// The partition
    partition: u32,
    /// Comma-separated broker ids, one per replica; the first is the preferred leader
    #[arg(
        long,
        value_name = "IDS",
        value_delimiter = ',',
        required_unless_present = "stop"
    )]
    to: Vec<i32>,
    /// Cancel the reassignment
    #[arg(long, conflicts_with = "to")]
    stop: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

/// Arguments of `cluster elect-leader`.
#[derive(Debug, clap::Args)]
pub(crate) struct ElectArgs {
    /// `name` or `namespace/name`
    topic: String,
    /// The partition
    partition: u32,
    /// Id of a live broker that holds a replica
    #[arg(long, value_name = "ID")]
    broker: i32,
    /// Accept the loss of records that this replica lacks
    #[arg(long, required = true)]
    accept_loss: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

pub(super) async fn list(args: ListArgs, session: &Session) -> Outcome {
    let doing = "list partitions";
    let (admin, target, coverage) = session.reporter(doing).await?;
    let topics: Vec<String> = args.topics.iter().map(|name| target.topic(name)).collect();
    let names: Vec<&str> = topics.iter().map(String::as_str).collect();
    let metadata = admin.metadata(&names).await;
    let metadata = metadata.map_err(|error| Failure::from_client(doing, &error))?;
    let views = metadata.topics.into_iter().flat_map(PartitionView::of);
    let partitions = views.filter(|view| !args.moving || !view.moving_to.is_empty());
    let partitions = partitions.collect();
    let coverage = coverage.of_metadata();
    coverage.print(session, args.output.output, &PartitionList { partitions })?;
    match metadata.missing_topics.first() {
        None => Ok(()),
        Some(missing) => Err(Failure::new(format!("there is no topic {missing}"))
            .exit(crate::failure::Exit::NotFound)),
    }
}

pub(super) async fn rebalance(args: OperationArgs, session: &Session) -> Outcome {
    let (admin, _) = session.admin("rebalance the partitions").await?;
    let rebalance = async |only_look| admin.rebalance_partitions(only_look).await;
    let place = (session, &admin);
    carry_out(
        "rebalance the partitions",
        &args,
        place,
        Until::Moved,
        rebalance,
    )
    .await
}

/// Reassigns one partition, or cancels its reassignment.
pub(super) async fn move_one(args: MoveArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("move a partition").await?;
    let topic = target.topic(&args.topic);
    let verb = if args.stop { "stop moving" } else { "move" };
    let what = format!("{verb} {topic}/{}", args.partition);
    let move_one = async |only_look| {
        let moved = admin.move_partition(&topic, args.partition, &args.to, only_look);
        moved.await
    };
    let place = (session, &admin);
    carry_out(&what, &args.operation, place, Until::Moved, move_one).await
}

/// Forces an unclean leader election.
pub(super) async fn elect(args: ElectArgs, session: &Session) -> Outcome {
    let (admin, target) = session.admin("elect a leader").await?;
    let ElectArgs {
        partition, broker, ..
    } = args;
    let topic = target.topic(&args.topic);
    let what =
        format!("have broker {broker} lead {topic}/{partition} and lose the records that it lacks");
    let elect = async |only_look| {
        let elected = admin.elect_leader_with_loss(&topic, partition, broker, only_look);
        elected.await
    };
    carry_out(
        &what,
        &args.operation,
        (session, &admin),
        Until::Moved,
        elect,
    )
    .await
}

#[derive(Serialize)]
struct PartitionList {
    partitions: Vec<PartitionView>,
}

#[derive(Serialize)]
pub(crate) struct PartitionView {
    topic: String,
    partition: i32,
    leader: i32,
    leader_epoch: i32,
    replicas: Vec<i32>,
    in_sync_replicas: Vec<i32>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    moving_to: Vec<i32>,
}

impl PartitionView {
    pub(crate) fn of(topic: TopicMetadata) -> impl Iterator<Item = PartitionView> {
        let TopicMetadata {
            name, partitions, ..
        } = topic;
        let view = move |partition: PartitionMetadata| PartitionView {
            topic: name.clone(),
            partition: partition.partition,
            leader: partition.leader,
            leader_epoch: partition.leader_epoch,
            replicas: partition.replicas,
            in_sync_replicas: partition.in_sync_replicas,
            moving_to: partition.moving_to,
        };
        partitions.into_iter().map(view)
    }
}

impl Answer for PartitionList {
    fn table(&self) -> String {
        let row = |view: &PartitionView| {
            vec![
                view.topic.clone(),
                view.partition.to_string(),
                show_leader(view.leader),
                show_brokers(&view.replicas),
                show_brokers(&view.in_sync_replicas),
                show_brokers(&view.moving_to),
            ]
        };
        let header = [
            "topic",
            "partition",
            "leader",
            "replicas",
            "in sync",
            "moves to",
        ];
        columns(&header, &[1, 2], self.partitions.iter().map(row))
    }

    fn names(&self) -> Vec<String> {
        let name = |view: &PartitionView| format!("{}/{}", view.topic, view.partition);
        self.partitions.iter().map(name).collect()
    }
}
