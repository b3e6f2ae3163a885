//! Generates the operations of `headwater broker` and `headwater cluster`. A new operation does not
//! compile until it has a generator.

use clap::ValueEnum;
use headwater_core::ids::BrokerId;
use headwater_core::metadata::Image;
use headwater_core::placement::{Copies, LastCopies, LogCopy, Operation, default_replacement};
use headwater_log::PartitionKey;

use crate::cluster::machine::MachineId;
use crate::cluster::simulation::Simulation;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(in crate::cluster) enum OperationKind {
    Drain,
    Undrain,
    Decommission,
    ScaleIn,
    Replace,
    Repair,
    Rebalance,
    ElectPreferredLeaders,
    Move,
    ElectUncleanLeader,
}

impl OperationKind {
    pub(super) fn of(operation: &Operation) -> OperationKind {
        match operation {
            Operation::Drain(_) => OperationKind::Drain,
            Operation::Undrain(_) => OperationKind::Undrain,
            Operation::Decommission(_) => OperationKind::Decommission,
            Operation::ScaleIn(_) => OperationKind::ScaleIn,
            Operation::Replace { .. } => OperationKind::Replace,
            Operation::Repair(_) => OperationKind::Repair,
            Operation::Rebalance => OperationKind::Rebalance,
            Operation::ElectPreferredLeaders => OperationKind::ElectPreferredLeaders,
            Operation::Move(_) => OperationKind::Move,
            Operation::ElectUncleanLeader { .. } => OperationKind::ElectUncleanLeader,
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            OperationKind::Drain => "operations: drain",
            OperationKind::Undrain => "operations: undrain",
            OperationKind::Decommission => "operations: decommission",
            OperationKind::ScaleIn => "operations: scale in",
            OperationKind::Replace => "operations: replace",
            OperationKind::Repair => "operations: repair",
            OperationKind::Rebalance => "operations: rebalance",
            OperationKind::ElectPreferredLeaders => "operations: elect preferred leaders",
            OperationKind::Move => "operations: move",
            OperationKind::ElectUncleanLeader => "operations: elect unclean leader",
        }
    }
}

impl Simulation {
    /// Generates an operation from the image of one broker. It need not be possible.
    pub(super) fn generate_operation(
        &mut self,
        id: MachineId,
        kind: OperationKind,
        key: Option<PartitionKey>,
    ) -> Option<Operation> {
        let image = self.metadata(id)?.image.clone();
        let any = self.random_broker()?;
        let broker = self
            .check
            .quorum_leader()
            .filter(|_| self.rng.below(3) == 0)
            .unwrap_or(any);
        Some(match kind {
            OperationKind::Drain => Operation::Drain(broker),
            OperationKind::Undrain => Operation::Undrain(any),
            OperationKind::Decommission => Operation::Decommission(broker),
            OperationKind::ScaleIn => Operation::ScaleIn(self.random_brokers(2)),
            OperationKind::Replace => {
                let old = image.brokers().find(|it| it.fenced)?.id;
                Operation::Replace {
                    old,
                    new: default_replacement(&image, old).or(Some(any)),
                    last_copies: *self.rng.choose(&[LastCopies::Reject, LastCopies::Keep]),
                }
            }
            OperationKind::Repair => {
                let fenced = image.brokers().filter(|it| it.fenced);
                Operation::Repair(fenced.map(|it| it.id).collect())
            }
            OperationKind::Rebalance => Operation::Rebalance,
            OperationKind::ElectPreferredLeaders => Operation::ElectPreferredLeaders,
            OperationKind::Move => Operation::Move(self.generate_move(&image, key?, false)?),
            OperationKind::ElectUncleanLeader => {
                let (partition, broker) = self.generate_unclean_election(&image)?;
                Operation::ElectUncleanLeader { partition, broker }
            }
        })
    }

    /// An unclean election needs to know which replica has the most records. For each partition in
    /// which `operation` would hold such an election, asks the brokers how complete their copies
    /// are. Returns `None` if a live broker does not respond.
    pub(super) fn query_copies(&mut self, image: &Image, operation: &Operation) -> Option<Copies> {
        let mut copies = Copies::default();
        for key in operation.unclean_partitions(image) {
            for broker in Copies::brokers_to_query(image) {
                let id = self.machine_of(broker)?;
                if let Some(state) = self.serving(id)?.replicas.state(key) {
                    let copy = LogCopy::of(&state.view, state.commit_mark, image.partition(key)?);
                    copies.insert(key, broker, copy);
                }
            }
        }
        Some(copies)
    }

    /// Picks a leaderless partition and one of its live replicas.
    pub(super) fn generate_unclean_election(
        &mut self,
        image: &Image,
    ) -> Option<(PartitionKey, BrokerId)> {
        let mut candidates = Vec::new();
        for key in self.check.user_partitions() {
            let leaderless = image.partition(key).filter(|it| it.leader.is_none());
            let replicas = leaderless.iter().flat_map(|it| &it.replicas);
            let live = replicas.filter(|id| image.broker(**id).is_some_and(|it| !it.fenced));
            candidates.extend(live.map(|broker| (key, *broker)));
        }
        (!candidates.is_empty()).then(|| *self.rng.choose(&candidates))
    }
}
