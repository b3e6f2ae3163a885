//! `headwater cluster partitions`, `rebalance`, `move` and `elect-leader`: replica placement and
//! leadership.

use headwater_client::types::{PartitionMetadata, TopicMetadata};
use serde::Serialize;

use crate::commands::broker::BrokerRef;
use crate::commands::operation::{
    OperationArgs, WaitCondition, format_brokers, format_leader, run_operation,
};
use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns};
use crate::session::Session;

/// Arguments of `cluster partitions`.
#[derive(Debug, clap::Args)]
pub(crate) struct ListArgs {
    /// `name` or `namespace/name` [default: all topics]
    topics: Vec<String>,
    /// Only partitions that are being reassigned
    #[arg(long)]
    moving: bool,
    /// Only partitions without a leader, or with a replica that is not in sync
    #[arg(long, aliases = ["under-replicated", "under-replicated-partitions"])]
    out_of_sync: bool,
    #[command(flatten)]
    output: OutputArgs,
}

#[derive(Debug, clap::Args)]
struct PartitionArgs {
    /// `name`, `namespace/name`, or `namespace/name/partition`
    topic: String,
    /// Partition number
    partition: Option<u32>,
}

impl PartitionArgs {
    /// Returns the topic and the partition. Both may be given in one argument, as
    /// `namespace/name/partition`. The namespace is then required, because `shop/0` means the topic
    /// `0` in the namespace `shop`.
    fn split(&self) -> Outcome<(&str, u32)> {
        let joined = || {
            let (topic, partition) = self.topic.rsplit_once('/')?;
            topic
                .contains('/')
                .then_some((topic, partition.parse().ok()?))
        };
        self.partition
            .map(|it| (self.topic.as_str(), it))
            .or_else(joined)
            .ok_or_else(|| {
                Failure::usage("no partition is given").fix("write its number after the topic")
            })
    }
}

/// Arguments of `cluster move`.
#[derive(Debug, clap::Args)]
pub(crate) struct MoveArgs {
    #[command(flatten)]
    partition: PartitionArgs,
    /// Comma-separated broker ids or node names, one per replica; the first is the preferred leader
    #[arg(
        long,
        value_name = "IDS",
        value_delimiter = ',',
        required_unless_present = "stop"
    )]
    to: Vec<BrokerRef>,
    /// Cancel the reassignment
    #[arg(long, conflicts_with = "to")]
    stop: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

/// Arguments of `cluster elect-leader`.
#[derive(Debug, clap::Args)]
pub(crate) struct ElectArgs {
    #[command(flatten)]
    partition: PartitionArgs,
    /// Id or node name of a live broker that holds a copy. A live broker with a more complete log leads instead
    #[arg(long, value_name = "ID")]
    broker: BrokerRef,
    /// Accept the loss of the records that the new leader lacks
    #[arg(long, required = true)]
    accept_loss: bool,
    #[command(flatten)]
    operation: OperationArgs,
}

pub(super) async fn list(args: ListArgs, session: &Session) -> Outcome {
    let action = "list partitions";
    let (admin, target, coverage) = session.connect_for_report(action).await?;
    let topics: Vec<String> = args
        .topics
        .iter()
        .map(|name| target.qualify_name(name))
        .collect();
    let names: Vec<&str> = topics.iter().map(String::as_str).collect();
    let metadata = admin
        .metadata(&names)
        .await
        .map_err(|error| Failure::from_client(action, &error))?;
    let namespace = session.namespace_flag().filter(|_| names.is_empty());
    let views = metadata
        .topics
        .into_iter()
        .filter(|topic| namespace.is_none() || topic.name.split('/').next() == namespace)
        .flat_map(PartitionView::from_topic);
    let partitions = views
        .filter(|view| !args.moving || !view.moving_to.is_empty())
        .filter(|view| !args.out_of_sync || view.is_out_of_sync())
        .collect();
    let coverage = coverage.for_metadata();
    coverage.print(session, args.output.output, &PartitionList { partitions })?;
    match metadata.missing_topics.first() {
        None => Ok(()),
        Some(missing) => Err(Failure::new(format!("there is no topic {missing}"))
            .exit(crate::failure::Exit::NotFound)),
    }
}

pub(super) async fn rebalance(args: OperationArgs, session: &Session) -> Outcome {
    let (admin, _) = session.admin("rebalance the partitions").await?;
    let rebalance = async |dry_run| {
        let rebalance = admin.rebalance(dry_run).await?;
        if dry_run && rebalance.cost.is_none() {
            session.ui.note(
                "this plan ignores sizes and traffic, because the cluster is below feature level 14; see `headwater cluster upgrade`",
            );
        }
        Ok(rebalance)
    };
    let connection = (session, &admin);
    run_operation(
        "rebalance the partitions",
        &args,
        connection,
        WaitCondition::ReassignmentsDone,
        rebalance,
    )
    .await
}

/// Reassigns one partition, or cancels its reassignment.
pub(super) async fn reassign_partition(args: MoveArgs, session: &Session) -> Outcome {
    let (topic, partition) = args.partition.split()?;
    let (admin, target) = session.admin("move a partition").await?;
    let topic = target.qualify_name(topic);
    let verb = if args.stop { "stop moving" } else { "move" };
    let action = format!("{verb} {topic}/{partition}");
    let mut replicas = Vec::new();
    for broker in &args.to {
        replicas.push(broker.resolve(&admin).await?);
    }
    let move_one = async |dry_run| {
        admin
            .move_partition(&topic, partition, &replicas, dry_run)
            .await
    };
    let connection = (session, &admin);
    run_operation(
        &action,
        &args.operation,
        connection,
        WaitCondition::ReassignmentsDone,
        move_one,
    )
    .await
}

/// Forces an unclean leader election.
pub(super) async fn elect(args: ElectArgs, session: &Session) -> Outcome {
    let (topic, partition) = args.partition.split()?;
    let (admin, target) = session.admin("elect a leader").await?;
    let broker = args.broker.resolve(&admin).await?;
    let topic = target.qualify_name(topic);
    let action = format!(
        "have broker {broker}, or a live one with a more complete log, lead {topic}/{partition} and lose the records that it lacks"
    );
    let elect = async |dry_run| {
        admin
            .elect_leader_with_loss(&topic, partition, broker, dry_run)
            .await
    };
    run_operation(
        &action,
        &args.operation,
        (session, &admin),
        WaitCondition::ReassignmentsDone,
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
    fn is_out_of_sync(&self) -> bool {
        self.leader < 0
            || self
                .replicas
                .iter()
                .any(|it| !self.in_sync_replicas.contains(it))
    }

    pub(crate) fn from_topic(topic: TopicMetadata) -> impl Iterator<Item = PartitionView> {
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

impl Printable for PartitionList {
    fn table(&self) -> String {
        let row = |view: &PartitionView| {
            vec![
                view.topic.clone(),
                view.partition.to_string(),
                format_leader(view.leader),
                format_brokers(&view.replicas),
                format_brokers(&view.in_sync_replicas),
                format_brokers(&view.moving_to),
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
