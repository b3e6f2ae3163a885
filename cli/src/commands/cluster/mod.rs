//! `headwater cluster`.

mod cleanup;
mod findings;
mod health;
#[cfg(feature = "embedded")]
mod local;
pub(super) mod partitions;
mod upgrade;

use headwater_client::Error;
use headwater_client::types::{Broker, BrokerDuty, BrokerState, GetClusterResponse};
#[cfg(feature = "kubernetes")]
pub(crate) use health::HealthView;
use serde::Serialize;

use crate::failure::{Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, key_values, print};
use crate::session::Session;
use crate::units::{format_bytes, pluralize};

/// Inspect, rebalance or upgrade a cluster, or start a local one
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Query(Query),
    /// List each partition's leader, replicas and reassignment
    Partitions(partitions::ListArgs),
    /// Balance replicas by disk use and leaders by traffic
    Rebalance(crate::commands::operation::OperationArgs),
    /// Reassign one partition to other brokers
    Move(partitions::MoveArgs),
    /// Force an unclean leader election for a partition without a leader
    ElectLeader(partitions::ElectArgs),
    /// Raise the feature level once all brokers run a new version
    Upgrade(upgrade::Args),
    /// Resume retention and compaction after a restore or a recovery
    ResumeCleanup(crate::commands::confirm::ConfirmArgs),
    /// List and clear the findings about past events, such as lost records
    ClearFindings(findings::Args),
    /// Start a local cluster of several brokers
    #[cfg(feature = "embedded")]
    Start(local::StartArgs),
    /// Restart one broker of a running local cluster
    #[cfg(feature = "embedded")]
    Restart(local::RestartArgs),
    /// Run a single broker; used internally by `cluster start`
    #[cfg(feature = "embedded")]
    #[command(hide = true)]
    RunBroker(local::BrokerArgs),
}

/// Read-only queries about the cluster.
#[derive(Debug, clap::Subcommand)]
pub(crate) enum Query {
    /// Show the cluster's id and limits
    Info(#[command(flatten)] OutputArgs),
    /// List findings and remedies; exit code 1 if any is critical
    Health(#[command(flatten)] OutputArgs),
    /// List brokers
    Brokers(#[command(flatten)] OutputArgs),
}

pub(crate) async fn run(command: Command, session: &Session) -> Outcome {
    match command {
        Command::Query(query) => crate::interruptible(run_query(query, session)).await,
        Command::Partitions(args) => crate::interruptible(partitions::list(args, session)).await,
        Command::Rebalance(args) => {
            crate::interruptible(partitions::rebalance(args, session)).await
        }
        Command::Move(args) => {
            crate::interruptible(partitions::reassign_partition(args, session)).await
        }
        Command::ElectLeader(args) => crate::interruptible(partitions::elect(args, session)).await,
        Command::Upgrade(args) => crate::interruptible(upgrade::run(args, session)).await,
        Command::ResumeCleanup(args) => crate::interruptible(cleanup::resume(args, session)).await,
        Command::ClearFindings(args) => crate::interruptible(findings::clear(args, session)).await,
        #[cfg(feature = "embedded")]
        Command::Start(args) => local::start(args, session).await,
        #[cfg(feature = "embedded")]
        Command::Restart(args) => crate::interruptible(local::restart(args, session)).await,
        #[cfg(feature = "embedded")]
        Command::RunBroker(args) => local::run_broker(args).await,
    }
}

pub(super) async fn run_query(query: Query, session: &Session) -> Outcome {
    let action = "ask the cluster";
    let failed = |error: Error| Failure::from_client(action, &error);
    match query {
        Query::Info(args) => {
            let (admin, target) = session.admin(action).await?;
            let cluster = admin.cluster().await.map_err(failed)?;
            print(
                args.output,
                &ClusterView::new(cluster, target.location.to_string()),
            )
        }
        Query::Brokers(args) => {
            let (admin, _, coverage) = session.connect_for_report(action).await?;
            let brokers = admin.brokers().await.map_err(failed)?;
            let names = admin.broker_names().await.map_err(failed)?;
            let view = |broker: Broker| {
                let named = names.iter().find(|it| it.broker_id == broker.broker_id);
                BrokerView {
                    node_name: named.map(|it| it.node_name.clone()),
                    ..broker.into()
                }
            };
            let brokers = brokers.into_iter().map(view).collect();
            let coverage = coverage.for_metadata();
            coverage.print(session, args.output, &BrokerList { brokers })
        }
        Query::Health(args) => health::run(args, session).await,
    }
}

#[derive(Serialize)]
struct ClusterView {
    cluster_id: String,
    broker_id: i32,
    version: String,
    metadata_revision: i64,
    feature_level: i32,
    default_namespace: String,
    batch_bytes_max: i64,
    topics: i32,
    partitions: i32,
    brokers: i32,
    #[serde(skip)]
    endpoint: String,
}

impl ClusterView {
    fn new(cluster: GetClusterResponse, endpoint: String) -> ClusterView {
        ClusterView {
            cluster_id: cluster.cluster_id,
            broker_id: cluster.broker_id,
            version: cluster.version,
            metadata_revision: cluster.metadata_revision,
            feature_level: cluster.feature_level,
            default_namespace: cluster.default_namespace,
            batch_bytes_max: cluster.batch_bytes_max,
            topics: cluster.topics,
            partitions: cluster.partitions,
            brokers: cluster.brokers,
            endpoint,
        }
    }
}

impl Printable for ClusterView {
    fn table(&self) -> String {
        key_values(&[
            ("cluster", self.cluster_id.clone()),
            (
                "endpoint",
                format!("{} (broker {})", self.endpoint, self.broker_id),
            ),
            (
                "version",
                format!("{} (feature level {})", self.version, self.feature_level),
            ),
            ("brokers", self.brokers.to_string()),
            (
                "topics",
                format!(
                    "{} with {}",
                    self.topics,
                    pluralize(self.partitions, "partition")
                ),
            ),
            (
                "namespace",
                format!("{} (for unqualified names)", self.default_namespace),
            ),
            (
                "largest batch",
                format_bytes(u64::try_from(self.batch_bytes_max).unwrap_or(0)),
            ),
            ("metadata", format!("revision {}", self.metadata_revision)),
        ])
    }

    fn names(&self) -> Vec<String> {
        vec![self.cluster_id.clone()]
    }
}

#[derive(Serialize)]
struct BrokerList {
    brokers: Vec<BrokerView>,
}

#[derive(Serialize)]
pub(super) struct BrokerView {
    broker_id: i32,
    address: String,
    state: &'static str,
    duty: &'static str,
    broker_epoch: i64,
    storage_id: String,
    version: String,
    leaders: i32,
    replicas: i32,
    #[serde(skip_serializing_if = "String::is_empty")]
    rack: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    disk_total_bytes: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    disk_free_bytes: Option<i64>,
    /// `None` if the broker that responds is too old to return names.
    #[serde(skip_serializing_if = "Option::is_none")]
    node_name: Option<String>,
}

impl From<Broker> for BrokerView {
    fn from(broker: Broker) -> BrokerView {
        BrokerView {
            broker_id: broker.broker_id,
            state: match broker.state() {
                BrokerState::Live => "live",
                BrokerState::Fenced => "fenced",
                BrokerState::Unspecified => "unknown",
            },
            duty: match broker.duty() {
                BrokerDuty::Full => "full",
                BrokerDuty::Drained => "drained",
                BrokerDuty::Leaving => "leaving",
                BrokerDuty::Unspecified => "unknown",
            },
            replicas: broker.replicas,
            rack: broker.rack,
            address: broker.address,
            broker_epoch: broker.broker_epoch,
            storage_id: broker.storage_id,
            version: broker.version,
            leaders: broker.leaders,
            disk_total_bytes: broker.disk_total_bytes,
            disk_free_bytes: broker.disk_free_bytes,
            node_name: None,
        }
    }
}

impl Printable for BrokerList {
    fn table(&self) -> String {
        let row = |broker: &BrokerView| {
            vec![
                broker.broker_id.to_string(),
                broker.address.clone(),
                match broker.duty {
                    "drained" | "leaving" => format!("{}, {}", broker.state, broker.duty),
                    _ => broker.state.to_owned(),
                },
                broker.leaders.to_string(),
                broker.replicas.to_string(),
                broker.version.clone(),
                broker.node_name.as_deref().unwrap_or("-").to_owned(),
                match broker.rack.as_str() {
                    "" => "-".to_owned(),
                    rack => rack.to_owned(),
                },
            ]
        };
        // New columns go last, because scripts may select the older ones by position.
        let header = [
            "id", "address", "state", "leads", "holds", "version", "name", "rack",
        ];
        columns(&header, &[0, 3, 4], self.brokers.iter().map(row))
    }

    fn names(&self) -> Vec<String> {
        self.brokers
            .iter()
            .map(|broker| broker.broker_id.to_string())
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rack_is_the_last_column_of_a_broker() {
        let in_rack = |rack: &str| {
            BrokerView::from(Broker {
                rack: rack.to_owned(),
                ..Broker::default()
            })
        };
        let brokers = vec![in_rack("zone-a"), in_rack("")];
        let table = BrokerList { brokers }.table();
        let last = table.lines().filter_map(|line| line.rsplit(' ').next());
        assert_eq!(last.collect::<Vec<_>>(), ["RACK", "zone-a", "-"]);
    }
}
