//! The brokers' metadata. The image, its commands and the planner are the broker's own code. Raft
//! and replication are modelled: a replica catches up in two rounds, and a majority of the voters
//! elects a leader in one.

use std::collections::{BTreeMap, BTreeSet};

use headwater_broker_grpc::{MemberChange, members_response};
use headwater_core::ids::{BrokerId, IncarnationId, StorageId, TopicId};
use headwater_core::metadata::{
    AdminState, AlterIsr, Broker, Command, CreateGroupsTopic, CreateTopic, FEATURE_LEVEL, Image,
    IsrChange, LostWrites, RegisterBroker, Rejected, ReplicaHealth, ReportReplicas, TopicConfig,
};
use headwater_proto::internal::v1::GetMembersResponse;
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_settings::names::TopicName;
use uuid::Uuid;

use crate::brokers::BrokerError;

/// A running broker whose volume belongs to the cluster.
pub(super) struct Process {
    pub(super) pod: String,
    pub(super) storage: StorageId,
    pub(super) incarnation: IncarnationId,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::cluster) struct Quorum {
    pub(in crate::cluster) image: Image,
    pub(in crate::cluster) voters: BTreeSet<BrokerId>,
    pub(in crate::cluster) leader: Option<BrokerId>,
    pub(in crate::cluster) is_replication_stuck: bool,
    pub(in crate::cluster) lacks_space_for_repair: bool,
    /// The followers that were live and out of sync in the previous round, with the leader.
    catching_up: BTreeSet<(BrokerId, BrokerId)>,
}

impl Quorum {
    pub(in crate::cluster) fn members(&self) -> GetMembersResponse {
        members_response(&self.image, self.leader)
    }

    pub(in crate::cluster) fn broker_on(&self, storage: StorageId) -> Option<&Broker> {
        self.image.brokers().find(|it| it.storage == storage)
    }

    pub(super) fn is_registered(&self, process: &Process) -> bool {
        self.broker_on(process.storage)
            .is_some_and(|it| it.incarnation == process.incarnation)
    }

    pub(super) fn apply(&mut self, command: Command) {
        self.image.apply(&command).unwrap();
    }

    /// Creates a topic with one partition on each list of brokers.
    pub(in crate::cluster) fn create_topic(&mut self, name: &str, assignments: Vec<Vec<BrokerId>>) {
        self.apply(Command::CreateTopic(CreateTopic {
            id: TopicId(Uuid::from_u128(self.image.revision().0.into())),
            name: TopicName::parse(name, "default").unwrap(),
            default_namespace: "default".to_owned(),
            partition_count: assignments.len() as u32,
            replication_factor: None,
            assignments,
            config: TopicConfig::default(),
            create_time_ms: 0,
        }));
    }

    pub(in crate::cluster) fn create_groups_topic(&mut self) {
        let id = TopicId(Uuid::max());
        self.apply(Command::CreateGroupsTopic(CreateGroupsTopic {
            id,
            create_time_ms: 0,
        }));
    }

    pub(in crate::cluster) fn change_members(&mut self, change: Change) -> Result<(), BrokerError> {
        if self.leader.is_none() {
            return Err(BrokerError::Unreachable("no quorum".to_owned()));
        }
        let rejected = |error: Rejected| BrokerError::Rejected {
            reason: error.reason().name().to_owned(),
            message: error.to_string(),
        };
        if self.lacks_space_for_repair && matches!(change, Change::Repair(_)) {
            return Err(rejected(Rejected::LimitExceeded {
                what: "bytes".into(),
                limit: 0,
                remedy: "add a broker".into(),
            }));
        }
        let commands = match MemberChange::parse(change, 0).unwrap() {
            MemberChange::Command(command) => vec![*command],
            MemberChange::Operation(operation) => {
                operation
                    .plan(&self.image, &Default::default())
                    .map_err(rejected)?
                    .commands
            }
        };
        commands
            .iter()
            .try_for_each(|it| self.image.apply(it).map(drop).map_err(rejected))
    }

    pub(super) fn run_round(&mut self, processes: &[Process]) {
        if self.voters.is_empty() {
            let first = self.image.cluster().map(|it| it.first_storage);
            let first = processes.iter().find(|it| Some(it.storage) == first);
            first.inspect(|it| self.register(it));
            self.voters = self.image.brokers().map(|it| it.id).collect();
        }
        let running = processes.iter().filter_map(|it| self.broker_on(it.storage));
        let running: BTreeSet<BrokerId> = running.map(|it| it.id).collect();
        let electable = &self.voters & &running;
        let leader = self
            .leader
            .filter(|it| electable.contains(it))
            .or(electable.first().copied());
        self.leader = leader.filter(|_| 2 * electable.len() > self.voters.len());
        if self.leader.is_none() {
            return;
        }
        self.replicate(processes);
        for broker in Vec::from_iter(self.image.brokers().cloned()) {
            let is_up = processes
                .iter()
                .any(|it| it.incarnation == broker.incarnation);
            let has_left = broker.admin_state == AdminState::Leaving && broker.replica_count == 0;
            if has_left && !self.voters.contains(&broker.id) {
                self.apply(Command::RetireBroker { broker: broker.id });
            } else if is_up && broker.fenced {
                self.apply(Command::UnfenceBroker(broker.peer()));
            } else if !is_up && !broker.fenced {
                self.apply(Command::FenceBroker(broker.peer()));
            }
        }
        self.change_voters(&running);
        for process in processes {
            if !self.is_registered(process) {
                self.register(process);
            }
        }
    }

    fn register(&mut self, process: &Process) {
        let previous = self.broker_on(process.storage).map(|it| it.incarnation);
        let registered = self.image.apply(&Command::RegisterBroker(RegisterBroker {
            storage: process.storage,
            incarnations: previous.into_iter().chain([process.incarnation]).collect(),
            node_name: process.pod.clone(),
            version: String::new(),
            feature_level_max: FEATURE_LEVEL,
            addresses: BTreeMap::new(),
            rack: String::new(),
            lost_writes: LostWrites::None,
        }));
        let may_wait = matches!(
            registered,
            Ok(_) | Err(Rejected::NodeNameTaken { .. } | Rejected::BrokerRetired { .. })
        );
        assert!(may_wait, "{registered:?}");
    }

    fn replicate(&mut self, processes: &[Process]) {
        let (image, caught_up) = (self.image.clone(), std::mem::take(&mut self.catching_up));
        let is_up = |it: &&Broker| {
            !it.fenced
                && processes
                    .iter()
                    .any(|process| process.incarnation == it.incarnation)
        };
        let live = |id: &BrokerId| image.broker(*id).filter(is_up);
        for (key, partition) in image
            .all_partitions()
            .filter(|_| !self.is_replication_stuck)
        {
            let Some(leader) = partition.leader.filter(|it| live(it).is_some()) else {
                continue;
            };
            for broker in partition
                .moving_to
                .iter()
                .filter_map(live)
                .map(Broker::peer)
            {
                if image
                    .next_repair_step(key, broker.broker, ReplicaHealth::Healthy)
                    .is_some()
                {
                    let conditions = vec![(key, ReplicaHealth::Healthy)];
                    let report = ReportReplicas { broker, conditions };
                    self.image.apply(&Command::ReportReplicas(report)).unwrap();
                }
            }
            let behind = partition
                .replicas
                .iter()
                .filter(|id| !partition.isr.contains(id) && live(id).is_some());
            self.catching_up
                .extend(behind.clone().map(|id| (*id, leader)));
            let joining: Vec<&BrokerId> = behind
                .filter(|id| caught_up.contains(&(**id, leader)))
                .collect();
            if !joining.is_empty() {
                let followers = partition
                    .isr
                    .iter()
                    .chain(joining)
                    .filter(|id| **id != leader);
                let changes = vec![IsrChange {
                    partition: key,
                    leader_epoch: partition.leader_epoch,
                    partition_epoch: partition.epoch,
                    in_sync_followers: followers
                        .map(|id| image.broker(*id).unwrap().peer())
                        .collect(),
                    resign_in_favor_of: None,
                }];
                self.image
                    .apply(&Command::AlterIsr(AlterIsr {
                        broker: leader,
                        changes,
                    }))
                    .unwrap();
            }
        }
    }

    /// Chooses one, three or five voters among the brokers that stay.
    fn change_voters(&mut self, running: &BTreeSet<BrokerId>) {
        let staying = self.image.remaining_brokers().map(|it| it.id);
        let mut next: Vec<BrokerId> = staying
            .filter(|id| self.voters.contains(id) || running.contains(id))
            .collect();
        next.sort_by_key(|id| (!running.contains(id), !self.voters.contains(id)));
        next.truncate([1, 1, 1, 3, 3].get(next.len()).copied().unwrap_or(5));
        let is_draining =
            |it: &Broker| it.admin_state == AdminState::Leaving && it.replica_count > 0;
        let has_draining_voter = self
            .voters
            .iter()
            .filter_map(|id| self.image.broker(*id))
            .any(is_draining);
        let has_majority = 2 * next.iter().filter(|id| running.contains(id)).count() > next.len();
        if has_majority && (next.len() >= self.voters.len() || !has_draining_voter) {
            self.voters = next.into_iter().collect();
        }
    }
}
