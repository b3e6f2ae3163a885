//! Administrative operations on brokers and replicas, and the commands that implement them.

use std::collections::BTreeSet;

use headwater_log::PartitionKey;

use super::{Copies, Layout, Plan};
use crate::ids::{BrokerId, TopicId};
use crate::limits::MOVES_PER_COMMAND_MAX;
use crate::metadata::{
    AdminState, Applied, Broker, Command, Image, MoveReplicas, Partition, Rejected, ReplicaMove,
    UpdateTopic,
};

/// An administrative operation on brokers or their replicas.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    /// Transfers leadership of the broker's partitions to other brokers, and stops placing new
    /// replicas on it.
    Drain(BrokerId),
    /// Lets the broker lead and accept replicas again. Cancels its decommissioning and the moves
    /// away from it.
    Undrain(BrokerId),
    /// Moves the broker's replicas to others, then removes it from the cluster permanently.
    Decommission(BrokerId),
    /// Decommissions several brokers, either all of them or none. No replica is moved from one of
    /// these brokers to another.
    ScaleIn(Vec<BrokerId>),
    /// Moves the replicas of a broker with a lost disk to another broker.
    Replace {
        /// The broker whose disk is lost.
        old: BrokerId,
        /// The replacement broker, see [`default_replacement`]. If `None`, no replicas move yet: the old
        /// broker is only marked as leaving, which frees its node name for a new broker.
        new: Option<BrokerId>,
        last_copies: LastCopies,
    },
    /// Moves the replicas of these fenced brokers to live ones, where possible. The brokers stay
    /// members, and keep the last copies of partitions.
    Repair(Vec<BrokerId>),
    /// Adds the replicas that a restore or a recovery has left out, and spreads replicas and leaders
    /// by count. [`super::rebalance_by_load`] replaces it once all brokers can report their load.
    Rebalance,
    /// Transfers leadership to preferred replicas that are in sync. No records move.
    ElectPreferredLeaders,
    /// Moves one partition.
    Move(ReplicaMove),
    /// Elects the best live copy of a leaderless partition. Records that it lacks are lost.
    ElectUncleanLeader {
        partition: PartitionKey,
        /// This broker must hold a copy of the partition. It becomes the leader unless another
        /// broker's copy is better.
        broker: BrokerId,
    },
}

/// The treatment of partitions whose only complete copy is on a broker that is being replaced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LastCopies {
    /// The operation fails.
    Reject,
    /// They stay on that broker, without a leader. All other replicas move.
    Keep,
    /// The partitions continue with the best log that a live broker has. Records that this log
    /// lacks are lost.
    Abandon,
}

/// The commands for an operation, and the moves they cause.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlannedOperation {
    /// Must be proposed in this order. Each is idempotent.
    pub commands: Vec<Command>,
    pub plan: Plan,
}

/// A scratch copy of the image, with the commands applied to it so far.
pub(super) struct Draft {
    pub(super) image: Image,
    commands: Vec<Command>,
}

impl Operation {
    /// Returns the partitions whose copies the operation must compare.
    pub fn unclean_partitions(&self, image: &Image) -> Vec<PartitionKey> {
        match *self {
            Operation::Replace {
                old,
                new: Some(_),
                last_copies: LastCopies::Abandon,
            } => image.last_copies_on(old),
            Operation::ElectUncleanLeader { partition, .. } if image.is_leaderless(partition) => {
                vec![partition]
            }
            _ => Vec::new(),
        }
    }

    /// Plans the operation against the current image, and the `copies` of its
    /// [`Operation::unclean_partitions`].
    ///
    /// # Errors
    /// Fails if the operation is not possible.
    pub fn plan(self, image: &Image, copies: &Copies) -> Result<PlannedOperation, Rejected> {
        let mut draft = Draft::new(image);
        match self {
            Operation::Drain(broker) => draft.drain(broker)?,
            Operation::Undrain(broker) => draft.undrain(broker)?,
            Operation::Decommission(broker) => draft.decommission(&[broker])?,
            Operation::ScaleIn(brokers) => draft.decommission(&brokers)?,
            Operation::Replace {
                old,
                new,
                last_copies,
            } => draft.replace(old, new, last_copies, copies)?,
            Operation::Repair(brokers) => draft.repair(&brokers)?,
            Operation::Rebalance => {
                draft.add_missing_replicas(image)?;
                let mut layout = Layout::from_image(&draft.image);
                layout.balance();
                draft.apply_layout(&layout)?;
            }
            Operation::ElectPreferredLeaders => {
                let elections =
                    image
                        .partitions_with_non_preferred_leader()
                        .map(|(key, partition)| ReplicaMove {
                            partition: key,
                            replicas: partition.replicas.clone(),
                        });
                draft.apply_moves(elections.collect())?;
            }
            Operation::Move(replica_move) => draft.apply_moves(vec![replica_move])?,
            Operation::ElectUncleanLeader { partition, broker } => {
                draft.elect_unclean(partition, broker, copies)?;
            }
        }
        Ok(draft.finish(image))
    }
}

impl Draft {
    pub(super) fn new(image: &Image) -> Draft {
        Draft {
            image: image.clone(),
            commands: Vec::new(),
        }
    }

    pub(super) fn finish(self, original: &Image) -> PlannedOperation {
        PlannedOperation {
            plan: Plan::between(original, &self.image),
            commands: self.commands,
        }
    }

    fn apply(&mut self, command: Command) -> Result<(), Rejected> {
        if self.image.apply(&command)? != Applied::NoChange {
            self.commands.push(command);
        }
        Ok(())
    }

    fn set_admin_state(
        &mut self,
        broker: BrokerId,
        admin_state: AdminState,
    ) -> Result<(), Rejected> {
        self.apply(Command::SetAdminState {
            broker,
            admin_state,
        })
    }

    /// Adds the moves needed to reach the layout.
    pub(super) fn apply_layout(&mut self, layout: &Layout) -> Result<(), Rejected> {
        self.apply_moves(layout.moves(&self.image))
    }

    fn apply_moves(&mut self, moves: Vec<ReplicaMove>) -> Result<(), Rejected> {
        for moves in moves.chunks(MOVES_PER_COMMAND_MAX) {
            let moves = moves.to_vec();
            self.apply(Command::MoveReplicas(MoveReplicas { moves }))?;
        }
        Ok(())
    }

    pub(super) fn add_missing_replicas(&mut self, image: &Image) -> Result<(), Rejected> {
        for topic in image.topics_missing_replicas() {
            self.apply(Command::UpdateTopic(UpdateTopic {
                id: topic.id,
                expected_revision: topic.revision,
                partition_count: None,
                replication_factor: Some(topic.replication_factor),
                assignments: Vec::new(),
                config: topic.config.clone(),
            }))?;
        }
        Ok(())
    }

    fn drain(&mut self, broker: BrokerId) -> Result<(), Rejected> {
        match self.broker(broker)?.admin_state {
            AdminState::Active => self.set_admin_state(broker, AdminState::Drained),
            // A leaving broker is already drained.
            AdminState::Drained | AdminState::Leaving => Ok(()),
        }
    }

    fn undrain(&mut self, broker: BrokerId) -> Result<(), Rejected> {
        self.set_admin_state(broker, AdminState::Active)?;
        let is_moving_away = |partition: &Partition| {
            partition.replicas.contains(&broker) && !partition.final_replicas().contains(&broker)
        };
        let moving = self
            .image
            .all_partitions()
            .filter(|(_, partition)| is_moving_away(partition));
        let cancellations = moving.map(|(partition, _)| ReplicaMove {
            partition,
            replicas: Vec::new(),
        });
        self.apply_moves(cancellations.collect())
    }

    fn decommission(&mut self, brokers: &[BrokerId]) -> Result<(), Rejected> {
        for &broker in brokers {
            self.set_admin_state(broker, AdminState::Leaving)?;
            self.check_no_last_copies(
                broker,
                "bring the broker back, or replace it and accept the loss",
            )?;
        }
        let mut layout = Layout::from_image(&self.image);
        for &broker in brokers {
            layout
                .evacuate(broker)
                .map_err(|error| self.too_few_brokers(broker, &error.topics))?;
        }
        self.apply_layout(&layout)
    }

    fn replace(
        &mut self,
        old: BrokerId,
        new: Option<BrokerId>,
        last_copies: LastCopies,
        copies: &Copies,
    ) -> Result<(), Rejected> {
        if !self.broker(old)?.fenced {
            let allowed = "it is live; drain or decommission it instead";
            return Err(invalid("broker_id", old, allowed));
        }
        if last_copies == LastCopies::Reject {
            self.check_no_last_copies(old, "bring the broker back, or accept the loss")?;
        }
        self.set_admin_state(old, AdminState::Leaving)?;
        let Some(new) = new else {
            return Ok(());
        };
        if !self.image.broker(new).is_some_and(Broker::accepts_replicas) {
            let allowed = "name a live broker that is not drained";
            return Err(invalid("replacement_id", new, allowed));
        }
        let mut lost_partitions = BTreeSet::from_iter(self.image.last_copies_on(old));
        let mut layout = Layout::from_image(&self.image);
        if last_copies == LastCopies::Keep {
            let kept = std::mem::take(&mut lost_partitions);
            layout.partitions.retain(|it| !kept.contains(&it.key));
        }
        layout
            .replace(old, new)
            .map_err(|error| self.too_few_brokers(old, &error.topics))?;
        self.apply_layout(&layout)?;
        for partition in lost_partitions {
            let replicas = self
                .image
                .partition(partition)
                .map(Partition::final_replicas);
            let live = |id: &&BrokerId| self.image.broker(**id).is_some_and(|it| !it.fenced);
            let broker = replicas.and_then(|replicas| replicas.iter().find(live));
            if let Some(broker) = copies.best(partition, broker.copied()) {
                self.apply(Command::ElectUncleanLeader { partition, broker })?;
            }
        }
        Ok(())
    }

    fn repair(&mut self, brokers: &[BrokerId]) -> Result<(), Rejected> {
        for &broker in brokers {
            if !self.broker(broker)?.fenced {
                let allowed = "it is live, so its replicas need no repair";
                return Err(invalid("broker_ids", broker, allowed));
            }
        }
        let fenced = brokers.iter().copied().collect();
        self.apply_moves(super::repair::moves(&self.image, &fenced))
    }

    fn elect_unclean(
        &mut self,
        key: PartitionKey,
        named: BrokerId,
        copies: &Copies,
    ) -> Result<(), Rejected> {
        if let Some(partition) = self.image.partition(key)
            && partition.leader.is_none()
        {
            let is_live = self
                .image
                .broker(named)
                .is_some_and(|broker| !broker.fenced);
            let has_copy = partition.replicas.contains(&named)
                || partition.moving_to.contains(&named)
                || copies.contains(key, named);
            if !is_live || !has_copy {
                let topic = self.format_topic_names(&BTreeSet::from([TopicId(key.topic)]));
                let example = copies
                    .best(key, None)
                    .map(|id| format!(", such as broker {id}"));
                let allowed = format!(
                    "name a live broker that holds a replica of {topic}/{}{}",
                    key.index,
                    example.unwrap_or_default()
                );
                return Err(invalid("broker", named, &allowed));
            }
        }
        let broker = copies.best(key, Some(named)).unwrap_or(named);
        self.apply(Command::ElectUncleanLeader {
            partition: key,
            broker,
        })
    }

    fn broker(&self, broker: BrokerId) -> Result<&Broker, Rejected> {
        self.image
            .broker(broker)
            .ok_or(Rejected::BrokerNotFound { broker })
    }

    fn check_no_last_copies(&self, broker: BrokerId, remedy: &'static str) -> Result<(), Rejected> {
        let lost_partitions = self.image.last_copies_on(broker);
        let topics: BTreeSet<TopicId> = lost_partitions
            .iter()
            .map(|key| TopicId(key.topic))
            .collect();
        if topics.is_empty() {
            Ok(())
        } else {
            Err(Rejected::LastCopy {
                broker,
                topics: self.format_topic_names(&topics),
                remedy: remedy.into(),
            })
        }
    }

    fn too_few_brokers(&self, broker: BrokerId, topics: &BTreeSet<TopicId>) -> Rejected {
        Rejected::TooFewBrokersLeft {
            broker,
            topics: self.format_topic_names(topics),
        }
    }

    /// Formats the first few topic names and the number of remaining ones.
    fn format_topic_names(&self, topics: &BTreeSet<TopicId>) -> String {
        const NAMED_MAX: usize = 5;
        let names: Vec<&str> = topics
            .iter()
            .filter_map(|id| self.image.topic_by_id(*id))
            .take(NAMED_MAX)
            .map(|it| it.name.as_str())
            .collect();
        let more = topics.len() - names.len();
        let more = (more > 0).then(|| format!(" and {more} more"));
        names.join(", ") + &more.unwrap_or_default()
    }
}

/// Picks the default replacement for a broker with a lost disk: the live broker that now has its
/// node name, or else the only one without replicas.
pub fn default_replacement(image: &Image, old: BrokerId) -> Option<BrokerId> {
    let name = &image.broker(old)?.node_name;
    let live = || image.brokers().filter(|broker| broker.accepts_replicas());
    let same_name = live().find(|broker| broker.node_name == *name);
    let mut empty_brokers = live().filter(|broker| broker.replica_count == 0);
    let only_empty_broker = empty_brokers
        .next()
        .filter(|_| empty_brokers.next().is_none());
    same_name.or(only_empty_broker).map(|broker| broker.id)
}

fn invalid(field: &'static str, given: BrokerId, allowed: &str) -> Rejected {
    Rejected::Invalid {
        field: field.into(),
        given: given.to_string(),
        allowed: allowed.to_owned(),
    }
}
