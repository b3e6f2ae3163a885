//! The common flow of broker operations: show the plan, confirm, then report progress.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::types::{
    Broker, BrokerDuty, BrokerState, PartitionMetadata, PartitionMove, Plan, TopicMetadata,
};
use headwater_client::{Admin, Error, Rebalance};
use serde::Serialize;

use super::plan_cost::CostView;
use crate::failure::{Exit, Failure, Outcome};
use crate::output::{OutputArgs, Printable, columns, print};
use crate::session::Session;
use crate::units::pluralize;

/// Interval between progress polls.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum moves shown in a table. Other output formats list all.
const ROWS_MAX: usize = 40;

/// Flags of all operations.
#[derive(Debug, clap::Args)]
pub(crate) struct OperationArgs {
    /// Show the plan and change nothing
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Skip confirmation
    #[arg(short, long)]
    pub(super) yes: bool,
    /// Wait for completion and show progress
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// The condition that `--wait` waits for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum WaitCondition {
    /// The broker leads only partitions that no other broker can lead.
    Drained(i32),
    /// No reassignment is in progress.
    ReassignmentsDone,
    /// The broker has left the cluster.
    Removed(i32),
}

/// Shows the plan, prompts for confirmation and starts the operation. `operate` is called with
/// `true` for the dry run, and then with `false` to execute the plan.
pub(crate) async fn run_operation<P: Into<PlanView>>(
    action: &str,
    args: &OperationArgs,
    (session, admin): (&Session, &Admin),
    until: WaitCondition,
    operate: impl AsyncFn(bool) -> Result<P, Error>,
) -> Outcome {
    let failed = |error: Error| Failure::from_client(action, &error);
    let shown: PlanView = operate(true).await.map_err(failed)?.into();
    print(args.output.output, &shown)?;
    if args.dry_run {
        return Ok(());
    }
    session.ui.confirm(&format!("{action}?"), args.yes)?;
    let started: PlanView = operate(false).await.map_err(failed)?.into();
    if started.moves != shown.moves {
        let text = "the cluster has changed, so this plan was started instead:";
        session.ui.note(format!("{text}\n{}", started.table()));
    }
    if !args.wait {
        let text = "the operation continues in the background; `headwater cluster partitions --moving` shows its progress";
        session.ui.note(text);
        return Ok(());
    }
    wait(session, admin, until).await.map_err(failed)?;
    match until {
        WaitCondition::ReassignmentsDone => {
            let metadata = admin.metadata(&[]).await.map_err(failed)?;
            check_targets(&started.moves, &metadata.topics)?;
        }
        WaitCondition::Drained(_) | WaitCondition::Removed(_) => {}
    }
    session.ui.note("done");
    if let WaitCondition::Drained(id) = until
        && let (_, stuck @ 1..) = count_led_partitions(admin, id).await.map_err(failed)?
    {
        session.ui.note(format!(
            "broker {id} leads {} that no other broker can lead now: without it they are not available",
            pluralize(stuck, "partition")
        ));
    }
    Ok(())
}

/// A move also ends when someone stops or replaces it. A deleted topic needs no move.
fn check_targets(moves: &[MoveView], topics: &[TopicMetadata]) -> Outcome {
    let as_set = |ids: &[i32]| ids.iter().copied().collect::<BTreeSet<i32>>();
    let mut replicas = BTreeMap::new();
    for topic in topics {
        for partition in &topic.partitions {
            replicas.insert((&topic.name, partition.partition), &partition.replicas);
        }
    }
    let has_missed = |it: &&MoveView| {
        let actual = replicas.get(&(&it.topic, it.partition));
        actual.is_some_and(|actual| as_set(actual) != as_set(&it.replicas_after))
    };
    let missed: Vec<&MoveView> = moves.iter().filter(has_missed).collect();
    let Some(first) = missed.first() else {
        return Ok(());
    };
    let summary = format!(
        "{} of {} did not reach the planned brokers",
        missed.len(),
        pluralize(moves.len(), "partition")
    );
    Err(Failure::new(summary)
        .exit(Exit::Partial)
        .why(format!(
            "the move of {}/{} was stopped or replaced",
            first.topic, first.partition
        ))
        .fix("run the command again, if the moves are still wanted"))
}

async fn wait(session: &Session, admin: &Admin, until: WaitCondition) -> Result<(), Error> {
    let mut last_progress = String::new();
    while let Some(mut progress) = until.remaining_work(admin).await? {
        for broker in admin.brokers().await? {
            // A broker that is being replaced is expected to be down.
            if broker.state() == BrokerState::Fenced && broker.duty() != BrokerDuty::Leaving {
                progress.push_str(&format!(
                    "; broker {id} is down, and moves that need it wait: restart it, or run `headwater broker replace {id}`",
                    id = broker.broker_id
                ));
            }
        }
        if progress != last_progress {
            session.ui.note(&progress);
            last_progress = progress;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Counts the partitions that broker `id` leads. Returns the number that another broker could lead,
/// and the number that no other broker can lead.
async fn count_led_partitions(admin: &Admin, id: i32) -> Result<(usize, usize), Error> {
    let eligible = |broker: &&Broker| {
        broker.broker_id != id
            && broker.state() == BrokerState::Live
            && broker.duty() == BrokerDuty::Full
    };
    let brokers = admin.brokers().await?;
    let eligible: Vec<i32> = brokers
        .iter()
        .filter(eligible)
        .map(|broker| broker.broker_id)
        .collect();
    let metadata = admin.metadata(&[]).await?;
    let partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    let led = partitions.filter(|partition| partition.leader == id);
    let is_movable = |partition: &&PartitionMetadata| {
        partition
            .in_sync_replicas
            .iter()
            .any(|replica| eligible.contains(replica))
    };
    let (movable, stuck): (Vec<_>, Vec<_>) = led.partition(is_movable);
    Ok((movable.len(), stuck.len()))
}

impl WaitCondition {
    /// Describes the remaining work. Returns `None` when the condition holds.
    async fn remaining_work(self, admin: &Admin) -> Result<Option<String>, Error> {
        match self {
            WaitCondition::Drained(id) => {
                let (led, _) = count_led_partitions(admin, id).await?;
                let text = || format!("broker {id} still leads {}", pluralize(led, "partition"));
                Ok((led > 0).then(text))
            }
            WaitCondition::ReassignmentsDone => {
                let moving = admin.cluster().await?.partitions_moving;
                let text = || format!("{} to move", pluralize(moving, "partition"));
                Ok((moving > 0).then(text))
            }
            WaitCondition::Removed(id) => {
                let brokers = admin.brokers().await?;
                let broker = brokers.iter().find(|broker| broker.broker_id == id);
                let text =
                    |replicas| format!("broker {id} holds {}", pluralize(replicas, "replica"));
                Ok(broker.map(|broker| text(broker.replicas)))
            }
        }
    }
}

/// The partition moves of an operation.
#[derive(Serialize)]
pub(crate) struct PlanView {
    moves: Vec<MoveView>,
    brokers: Vec<BrokerChangeView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cost: Option<CostView>,
}

#[derive(PartialEq, Serialize)]
struct MoveView {
    topic: String,
    partition: i32,
    replicas_before: Vec<i32>,
    replicas_after: Vec<i32>,
    leader_before: i32,
    leader_after: i32,
}

/// The effect of a plan on one broker.
#[derive(Default, Serialize)]
struct BrokerChangeView {
    broker_id: i32,
    replicas_added: usize,
    replicas_removed: usize,
    leaders_added: usize,
    leaders_removed: usize,
}

impl From<Plan> for PlanView {
    fn from(plan: Plan) -> PlanView {
        let view = |partition_move: PartitionMove| MoveView {
            topic: partition_move.topic,
            partition: partition_move.partition,
            replicas_before: partition_move.replicas_before,
            replicas_after: partition_move.replicas_after,
            leader_before: partition_move.leader_before,
            leader_after: partition_move.leader_after,
        };
        let moves: Vec<MoveView> = plan.moves.into_iter().map(view).collect();
        let brokers = changes_per_broker(&moves);
        PlanView {
            moves,
            brokers,
            cost: None,
        }
    }
}

impl From<Rebalance> for PlanView {
    fn from(rebalance: Rebalance) -> PlanView {
        PlanView {
            cost: rebalance.cost.map(CostView::from),
            ..PlanView::from(rebalance.plan)
        }
    }
}

fn changes_per_broker(moves: &[MoveView]) -> Vec<BrokerChangeView> {
    let mut changes: BTreeMap<i32, BrokerChangeView> = BTreeMap::new();
    let mut count = |id: i32, change: fn(&mut BrokerChangeView) -> &mut usize| {
        let entry = changes.entry(id).or_default();
        entry.broker_id = id;
        *change(entry) += 1;
    };
    for partition_move in moves {
        let (before, after) = (
            &partition_move.replicas_before,
            &partition_move.replicas_after,
        );
        for id in after.iter().filter(|id| !before.contains(id)) {
            count(*id, |entry| &mut entry.replicas_added);
        }
        for id in before.iter().filter(|id| !after.contains(id)) {
            count(*id, |entry| &mut entry.replicas_removed);
        }
        if partition_move.leader_before != partition_move.leader_after {
            count(partition_move.leader_after, |entry| {
                &mut entry.leaders_added
            });
            count(partition_move.leader_before, |entry| {
                &mut entry.leaders_removed
            });
        }
    }
    // -1 stands for "no leader".
    changes.remove(&-1);
    changes.into_values().collect()
}

/// Formats broker ids as a comma-separated list.
pub(crate) fn format_brokers(ids: &[i32]) -> String {
    let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
    ids.join(",")
}

/// Formats a leader id, or a dash if there is no leader.
pub(crate) fn format_leader(leader: i32) -> String {
    match leader {
        -1 => "-".to_owned(),
        leader => leader.to_string(),
    }
}

pub(super) fn format_change(before: String, after: String) -> String {
    if before == after {
        after
    } else {
        format!("{before} → {after}")
    }
}

impl PlanView {
    fn format_moves(&self) -> String {
        if self.moves.is_empty() {
            return "nothing else has to move".to_owned();
        }
        let row = |partition_move: &MoveView| {
            vec![
                partition_move.topic.clone(),
                partition_move.partition.to_string(),
                format_change(
                    format_brokers(&partition_move.replicas_before),
                    format_brokers(&partition_move.replicas_after),
                ),
                format_change(
                    format_leader(partition_move.leader_before),
                    format_leader(partition_move.leader_after),
                ),
            ]
        };
        let header = ["topic", "partition", "replicas", "leader"];
        let mut text = columns(&header, &[1], self.moves.iter().take(ROWS_MAX).map(row));
        if self.moves.len() > ROWS_MAX {
            let more = self.moves.len() - ROWS_MAX;
            text.push_str(&format!("\nand {more} more; -o json shows all"));
        }
        let row = |broker: &BrokerChangeView| {
            vec![
                broker.broker_id.to_string(),
                format!("+{} -{}", broker.replicas_added, broker.replicas_removed),
                format!("+{} -{}", broker.leaders_added, broker.leaders_removed),
            ]
        };
        let header = ["broker", "replicas", "leads"];
        let brokers = columns(&header, &[0], self.brokers.iter().map(row));
        format!("{text}\n\n{brokers}")
    }
}

impl Printable for PlanView {
    fn table(&self) -> String {
        match &self.cost {
            Some(cost) => format!("{}\n\n{}", self.format_moves(), cost.table()),
            None => self.format_moves(),
        }
    }

    fn names(&self) -> Vec<String> {
        let name = |partition_move: &MoveView| {
            format!("{}/{}", partition_move.topic, partition_move.partition)
        };
        self.moves.iter().map(name).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stopped_move_is_no_success() {
        let planned = PartitionMove {
            topic: "default/orders".to_owned(),
            replicas_after: vec![3, 2],
            ..PartitionMove::default()
        };
        let moves = PlanView::from(Plan {
            moves: vec![planned],
        })
        .moves;
        let topic = |replicas: &[i32]| TopicMetadata {
            name: "default/orders".to_owned(),
            partitions: vec![PartitionMetadata {
                replicas: replicas.to_vec(),
                ..PartitionMetadata::default()
            }],
            ..TopicMetadata::default()
        };
        assert!(check_targets(&moves, &[topic(&[1, 2])]).is_err());
        assert!(check_targets(&moves, &[topic(&[2, 3])]).is_ok());
        assert!(check_targets(&moves, &[]).is_ok());
    }

    #[test]
    fn plan_shows_moves_and_changes_per_broker() {
        let partition_move = |partition, replicas_after: &[i32], leader_after| PartitionMove {
            topic: "default/orders".to_owned(),
            partition,
            replicas_before: vec![1, 2, 3],
            replicas_after: replicas_after.to_vec(),
            leader_before: 1,
            leader_after,
        };
        let moves = vec![
            partition_move(0, &[4, 2, 3], 4),
            partition_move(1, &[1, 2, 3], 2),
        ];
        assert_eq!(
            PlanView::from(Plan { moves }).table(),
            "TOPIC            PARTITION   REPLICAS        LEADER\n\
             default/orders           0   1,2,3 → 4,2,3   1 → 4\n\
             default/orders           1   1,2,3           1 → 2\n\n\
             BROKER   REPLICAS   LEADS\n     \
             1   +0 -1      +0 -2\n     \
             2   +0 -0      +1 -0\n     \
             4   +1 -0      +1 -0"
        );
        assert_eq!(
            PlanView::from(Plan::default()).table(),
            "nothing else has to move"
        );
    }
}
