//! The common flow of broker operations: show the plan, confirm, then report progress.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::types::{
    Broker, BrokerDuty, BrokerState, PartitionMetadata, PartitionMove, Plan,
};
use headwater_client::{Admin, Error};
use serde::Serialize;

use crate::failure::{Failure, Outcome};
use crate::output::{Answer, OutputArgs, columns, print};
use crate::session::Session;
use crate::units::show_many;

/// Interval between progress polls.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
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
pub(crate) enum Until {
    /// The broker leads only partitions that no other broker can lead.
    Drained(i32),
    /// No reassignment is in progress.
    Moved,
    /// The broker has left the cluster.
    Gone(i32),
}

/// Shows the plan, prompts for confirmation and starts the operation. The argument of `operate` is
/// `dry_run`.
pub(crate) async fn carry_out(
    what: &str,
    args: &OperationArgs,
    (session, admin): (&Session, &Admin),
    until: Until,
    operate: impl AsyncFn(bool) -> Result<Plan, Error>,
) -> Outcome {
    let failed = |error: Error| Failure::from_client(what, &error);
    let plan = operate(true).await.map_err(failed)?;
    print(args.output.output, &PlanView::from(plan))?;
    if args.dry_run {
        return Ok(());
    }
    session.talk.confirm(&format!("{what}?"), args.yes)?;
    operate(false).await.map_err(failed)?;
    if !args.wait {
        let text = "the operation continues in the background; `headwater cluster partitions --moving` shows its progress";
        session.talk.note(text);
        return Ok(());
    }
    wait(session, admin, until).await.map_err(failed)
}

async fn wait(session: &Session, admin: &Admin, until: Until) -> Result<(), Error> {
    let mut told = String::new();
    while let Some(mut left) = until.left(admin).await? {
        for broker in admin.brokers().await? {
            // A broker that is being replaced is expected to be down.
            if broker.state() == BrokerState::Fenced && broker.duty() != BrokerDuty::Leaving {
                left.push_str(&format!(
                    "; broker {id} is down, and moves that need it wait: restart it, or run `headwater broker replace {id}`",
                    id = broker.broker_id
                ));
            }
        }
        if left != told {
            session.talk.note(&left);
            told = left;
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
    session.talk.note("done");
    if let Until::Drained(id) = until
        && let (_, stuck @ 1..) = led_by(admin, id).await?
    {
        session.talk.note(format!(
            "broker {id} leads {} that no other broker can lead now: without it they are not available",
            show_many(stuck, "partition")
        ));
    }
    Ok(())
}

/// Counts the partitions led by a broker: those that another broker could lead, and those that none
/// could.
async fn led_by(admin: &Admin, id: i32) -> Result<(usize, usize), Error> {
    let able = |broker: &&Broker| {
        broker.broker_id != id
            && broker.state() == BrokerState::Live
            && broker.duty() == BrokerDuty::Full
    };
    let brokers = admin.brokers().await?;
    let able: Vec<i32> = brokers
        .iter()
        .filter(able)
        .map(|broker| broker.broker_id)
        .collect();
    let metadata = admin.metadata(&[]).await?;
    let partitions = metadata.topics.iter().flat_map(|topic| &topic.partitions);
    let led = partitions.filter(|partition| partition.leader == id);
    let can_go = |partition: &&PartitionMetadata| {
        let mut in_sync = partition.in_sync_replicas.iter();
        in_sync.any(|replica| able.contains(replica))
    };
    let (movable, stuck): (Vec<_>, Vec<_>) = led.partition(can_go);
    Ok((movable.len(), stuck.len()))
}

impl Until {
    /// Describes the remaining work. Returns `None` when the condition holds.
    async fn left(self, admin: &Admin) -> Result<Option<String>, Error> {
        match self {
            Until::Drained(id) => {
                let (led, _) = led_by(admin, id).await?;
                let text = || format!("broker {id} still leads {}", show_many(led, "partition"));
                Ok((led > 0).then(text))
            }
            Until::Moved => {
                let moving = admin.cluster().await?.partitions_moving;
                let text = || format!("{} to move", show_many(moving, "partition"));
                Ok((moving > 0).then(text))
            }
            Until::Gone(id) => {
                let brokers = admin.brokers().await?;
                let broker = brokers.iter().find(|broker| broker.broker_id == id);
                let text =
                    |replicas| format!("broker {id} holds {}", show_many(replicas, "replica"));
                Ok(broker.map(|broker| text(broker.replicas)))
            }
        }
    }
}

/// The partition moves of an operation.
#[derive(Serialize)]
pub(crate) struct PlanView {
    moves: Vec<MoveView>,
    brokers: Vec<ShareView>,
}

#[derive(Serialize)]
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
struct ShareView {
    broker_id: i32,
    replicas_added: usize,
    replicas_removed: usize,
    leaders_added: usize,
    leaders_removed: usize,
}

impl From<Plan> for PlanView {
    fn from(plan: Plan) -> PlanView {
        let view = |one: PartitionMove| MoveView {
            topic: one.topic,
            partition: one.partition,
            replicas_before: one.replicas_before,
            replicas_after: one.replicas_after,
            leader_before: one.leader_before,
            leader_after: one.leader_after,
        };
        let moves: Vec<MoveView> = plan.moves.into_iter().map(view).collect();
        let brokers = shares(&moves);
        PlanView { moves, brokers }
    }
}

fn shares(moves: &[MoveView]) -> Vec<ShareView> {
    let mut shares: BTreeMap<i32, ShareView> = BTreeMap::new();
    let mut note = |id: i32, change: fn(&mut ShareView) -> &mut usize| {
        let share = shares.entry(id).or_default();
        share.broker_id = id;
        *change(share) += 1;
    };
    for one in moves {
        let (before, after) = (&one.replicas_before, &one.replicas_after);
        for id in after.iter().filter(|id| !before.contains(id)) {
            note(*id, |share| &mut share.replicas_added);
        }
        for id in before.iter().filter(|id| !after.contains(id)) {
            note(*id, |share| &mut share.replicas_removed);
        }
        if one.leader_before != one.leader_after {
            note(one.leader_after, |share| &mut share.leaders_added);
            note(one.leader_before, |share| &mut share.leaders_removed);
        }
    }
    // -1 stands for "no leader".
    shares.remove(&-1);
    shares.into_values().collect()
}

/// Formats broker ids as a comma-separated list.
pub(crate) fn show_brokers(ids: &[i32]) -> String {
    let ids: Vec<String> = ids.iter().map(i32::to_string).collect();
    ids.join(",")
}

/// Formats a leader id, or a dash if there is no leader.
pub(crate) fn show_leader(leader: i32) -> String {
    match leader {
        -1 => "-".to_owned(),
        leader => leader.to_string(),
    }
}

fn change(before: String, after: String) -> String {
    match before == after {
        true => after,
        false => format!("{before} → {after}"),
    }
}

impl Answer for PlanView {
    fn table(&self) -> String {
        if self.moves.is_empty() {
            return "nothing else has to move".to_owned();
        }
        let row = |one: &MoveView| {
            vec![
                one.topic.clone(),
                one.partition.to_string(),
                change(
                    show_brokers(&one.replicas_before),
                    show_brokers(&one.replicas_after),
                ),
                change(
                    show_leader(one.leader_before),
                    show_leader(one.leader_after),
                ),
            ]
        };
        let header = ["topic", "partition", "replicas", "leader"];
        let mut text = columns(&header, &[1], self.moves.iter().take(ROWS_MAX).map(row));
        if self.moves.len() > ROWS_MAX {
            let more = self.moves.len() - ROWS_MAX;
            text.push_str(&format!("\nand {more} more; -o json shows all"));
        }
        let row = |share: &ShareView| {
            vec![
                share.broker_id.to_string(),
                format!("+{} -{}", share.replicas_added, share.replicas_removed),
                format!("+{} -{}", share.leaders_added, share.leaders_removed),
            ]
        };
        let header = ["broker", "replicas", "leads"];
        let brokers = columns(&header, &[0], self.brokers.iter().map(row));
        format!("{text}\n\n{brokers}")
    }

    fn names(&self) -> Vec<String> {
        let name = |one: &MoveView| format!("{}/{}", one.topic, one.partition);
        self.moves.iter().map(name).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_shows_what_moves_and_what_each_broker_gets() {
        let one = |partition, replicas_after: &[i32], leader_after| PartitionMove {
            topic: "default/orders".to_owned(),
            partition,
            replicas_before: vec![1, 2, 3],
            replicas_after: replicas_after.to_vec(),
            leader_before: 1,
            leader_after,
        };
        let moves = vec![one(0, &[4, 2, 3], 4), one(1, &[1, 2, 3], 2)];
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
