//! A user or operator who issues random commands, through random brokers with stale metadata.

mod clocks;
mod commands;
mod compaction;
mod operations;
mod remedies;
mod security;
mod stale_election;
mod topics;

use std::collections::VecDeque;

pub(super) use self::clocks::LogEndSamples;

use clap::ValueEnum as _;
use headwater_core::ids::{BrokerId, TopicId};
use headwater_core::metadata::{AdminState, Applied, Command, ElectionKind};
use headwater_core::node::ProposalError;
use headwater_core::placement::Operation;
use headwater_log::PartitionKey;
use headwater_record::Offset;

pub(super) use self::commands::CommandKind;
pub(super) use self::operations::OperationKind;
pub(super) use self::remedies::reduce_to_one_replica;
pub(super) use self::security::check_security;
use super::machine::MachineId;
use super::process::Caller;
use super::simulation::{Event, Phase, Simulation};

const MACHINES_MAX: usize = 7;
/// Ends a chain reaction: an action can move many leaderships, each of which triggers another.
const TRIGGERED_ACTIONS_MAX: u64 = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Command(CommandKind),
    Operation(OperationKind),
    AddBroker,
    DeleteRecords,
    /// `headwater quorum recover` on one broker, after all others are gone.
    RecoverQuorum,
    /// Only in scenarios with compaction.
    ChangeCompaction,
    /// Lets a replica that has fallen behind take over. Occurs only in scenarios with transactions.
    ElectStaleReplica,
}

impl Action {
    pub(super) fn all() -> Vec<Action> {
        let commands = CommandKind::value_variants().iter().copied();
        let commands = commands.filter(|it| !it.is_internal()).map(Action::Command);
        let operations = OperationKind::value_variants().iter().copied();
        // The balancer's scenarios add repairs. A longer list here would alter the run of every seed.
        let operations = operations.filter(|it| *it != OperationKind::Repair);
        commands
            .chain(operations.map(Action::Operation))
            .chain([
                Action::AddBroker,
                Action::DeleteRecords,
                Action::RecoverQuorum,
            ])
            .collect()
    }

    /// Returns the weight of the action. Those that move or delete data are the most frequent.
    pub(super) fn weight(self) -> u64 {
        match self {
            Action::Command(CommandKind::ReassignPartitions | CommandKind::UpdateTopic)
            | Action::Operation(OperationKind::Decommission | OperationKind::ElectUncleanLeader)
            | Action::AddBroker
            | Action::DeleteRecords => 6,
            Action::RecoverQuorum => 1,
            _ => 2,
        }
    }
}

/// A request that proposes several commands in order, and stops at the first failure.
pub(super) struct AdminRequest {
    /// The command in flight, followed by the remaining ones.
    commands: VecDeque<Command>,
    /// Planned once the commands are decided, so that the broker's image is current.
    operation: Option<Operation>,
}

impl Simulation {
    pub(super) fn administer(&mut self) {
        if self.phase == Phase::Faults {
            let interval_ms = self.rng.within(50, self.scenario.action_interval_ms_max);
            self.schedule(interval_ms, Event::Administer);
            self.run_random_action(None);
        }
    }

    /// Reacts to a partition's new leader, as an operator reacts to a failover.
    pub(super) fn trigger_action(&mut self, key: PartitionKey) {
        if self.rng.per_mille(self.scenario.triggered_action_per_mille)
            && self.triggered_action_count < TRIGGERED_ACTIONS_MAX
        {
            self.triggered_action_count += 1;
            let delay_ms = self.rng.below(3_000);
            self.schedule(delay_ms, Event::AdministerPartition(key));
        }
    }

    pub(super) fn run_random_action(&mut self, preferred: Option<PartitionKey>) {
        if self.phase != Phase::Faults || self.scenario.actions.is_empty() {
            return;
        }
        let Some(id) = self.random_accepting_machine() else {
            return;
        };
        let preferred = preferred.filter(|it| self.check.user_partitions().contains(it));
        let key = preferred.or_else(|| self.random_partition());
        match *self.rng.choose(&self.scenario.actions) {
            Action::Command(kind) => {
                if let Some(command) = self.generate_command(id, kind, key) {
                    self.submit_command(id, command);
                }
            }
            Action::Operation(kind) => {
                if let Some(operation) = self.generate_operation(id, kind, key) {
                    self.submit_operation(id, operation);
                }
            }
            Action::ElectStaleReplica => _ = self.elect_stale_replica(id),
            Action::AddBroker => self.add_broker(),
            Action::DeleteRecords => _ = key.and_then(|key| self.delete_records(key)),
            Action::RecoverQuorum => self.recover_quorum(id),
            Action::ChangeCompaction => _ = key.and_then(|key| self.change_compaction(id, key)),
        }
    }

    /// Replaces a decommissioned broker, and sometimes grows the cluster beyond its first size.
    fn add_broker(&mut self) {
        let count = self.machine_ids().len();
        let is_short = count < self.scenario.broker_count as usize;
        if is_short || (count < MACHINES_MAX && self.rng.below(8) == 0) {
            self.add_machine();
        }
    }

    pub(super) fn random_accepting_machine(&mut self) -> Option<MachineId> {
        let mut ids = self.machine_ids();
        ids.retain(|id| self.accepting(*id).is_some() && self.remaining_pause_ms(*id).is_none());
        (!ids.is_empty()).then(|| *self.rng.choose(&ids))
    }

    pub(super) fn random_partition(&mut self) -> Option<PartitionKey> {
        let keys = self.check.user_partitions();
        (!keys.is_empty()).then(|| *self.rng.choose(&keys))
    }

    /// Returns at most `count` distinct brokers in random order.
    fn random_brokers(&mut self, count: u64) -> Vec<BrokerId> {
        let mut left: Vec<BrokerId> = self.check.image.brokers().map(|it| it.id).collect();
        (0..count.min(left.len() as u64))
            .map(|_| left.swap_remove(self.rng.below(left.len() as u64) as usize))
            .collect()
    }

    fn random_broker(&mut self) -> Option<BrokerId> {
        self.random_brokers(1).pop()
    }

    pub(super) fn submit_command(&mut self, id: MachineId, mut command: Command) {
        self.adapt_to_disasters(&mut command);
        let request = AdminRequest {
            commands: VecDeque::from([command]),
            operation: None,
        };
        self.continue_request(id, request);
    }

    pub(super) fn submit_operation(&mut self, id: MachineId, operation: Operation) {
        let level = self.check.image.feature_level();
        self.check
            .counts
            .count(OperationKind::of(&operation).label());
        let request = AdminRequest {
            commands: VecDeque::from([Command::RaiseFeatureLevel { level }]),
            operation: Some(operation),
        };
        self.continue_request(id, request);
    }

    fn continue_request(&mut self, id: MachineId, mut request: AdminRequest) {
        if request.commands.is_empty()
            && let Some(operation) = request.operation.take()
            && let Some(metadata) = self.metadata(id)
        {
            let image = metadata.image.clone();
            let Some(copies) = self.query_copies(&image, &operation) else {
                return;
            };
            let planned = operation.clone().plan(&image, &copies);
            self.note(format_args!(
                "{id} plans {operation:?}: {:?}",
                planned.as_ref().err()
            ));
            request.commands = planned.map(|it| it.commands.into()).unwrap_or_default();
            for command in &request.commands {
                if let Command::ElectUncleanLeader { partition, broker } = *command {
                    self.check_best_copy_is_elected(&image, partition, broker);
                }
            }
        }
        if let Some(command) = request.commands.front().cloned()
            && self.admit(&command)
        {
            self.propose(id, command, Caller::Admin(request));
        }
    }

    /// Informs the checker of the consequences that a command is allowed to have. Returns false for
    /// one that would shrink the quorum while a voter has lost its log.
    fn admit(&mut self, command: &Command) -> bool {
        match command {
            Command::ElectUncleanLeader { partition, .. } => {
                self.check.history(*partition).accept_loss();
            }
            Command::ElectLeaders(elect) if elect.kind == ElectionKind::Unclean => {
                for key in &elect.partitions {
                    self.check.history(*key).accept_loss();
                }
            }
            Command::SetAdminState {
                broker,
                admin_state: AdminState::Leaving,
            } => {
                let lost = self.lost_brokers();
                if self.check.amnesiac.is_some() || !(lost.is_empty() || lost.contains(broker)) {
                    return false;
                }
                self.check.membership_changed_ms = self.now_ms;
            }
            _ => {}
        }
        true
    }

    pub(super) fn on_admin_command_decided(
        &mut self,
        id: MachineId,
        mut request: AdminRequest,
        result: Result<Applied, ProposalError>,
    ) {
        let command = request.commands.pop_front();
        match (command, &result) {
            (Some(Command::CreateTopic(create)), Ok(_)) => self.check_created(id, create.id),
            (
                Some(Command::CreateTopic(create)),
                Err(ProposalError::NoQuorum | ProposalError::Rejected(_)),
            ) => {
                let exists = self.check.image.topic_by_id(create.id).is_some();
                assert!(!exists, "{} exists, but its creation has failed", create.id);
                self.check.rejected_topics.insert(create.id);
            }
            (_, Ok(Applied::ProducerIds(ids))) => {
                let blocks = &mut self.check.producer_id_blocks;
                let previous = blocks.range(..ids.end.0).next_back();
                let is_new = previous.is_none_or(|(_, end)| *end <= ids.start.0);
                assert!(is_new, "the producer ids {ids:?} are allocated twice");
                blocks.insert(ids.start.0, ids.end.0);
            }
            _ => {}
        }
        // Like the broker, plan an operation even if the barrier before it has failed.
        if result.is_ok() || request.operation.is_some() {
            self.continue_request(id, request);
        }
    }

    /// Checks that the caller sees the effect of its command.
    fn check_created(&mut self, id: MachineId, topic: TopicId) {
        let image = &self.metadata(id).expect("the metadata is open").image;
        let is_known = image.topic_by_id(topic).is_some() || image.deleted_topic(topic).is_some();
        assert!(
            is_known || self.check.was_deleted(topic),
            "{id} has created {topic} and does not know it"
        );
    }

    /// Deletes the first records of a partition, on its leader or through another broker.
    fn delete_records(&mut self, key: PartitionKey) -> Option<()> {
        let kept = self.rng.below(2) * self.rng.below(200);
        let id = self.machine_of(self.check.image.partition(key)?.leader?)?;
        let state = self.accepting(id)?.replicas.state(key)?;
        let before = Offset::new(state.high_watermark.get().saturating_sub(kept));
        let proxy = self.choose_proxy();
        self.on_delete_records(proxy.unwrap_or(id), key, before, proxy.is_none())
    }
}
