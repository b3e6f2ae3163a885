//! What the people who run a cluster ask of it, and the commands that do it.

use std::collections::BTreeSet;

use headwater_log::PartitionKey;

use super::{Layout, Plan};
use crate::ids::{BrokerId, TopicId};
use crate::limits::MOVES_PER_COMMAND_MAX;
use crate::metadata::{
    Applied, Broker, Command, Duty, Image, MoveReplicas, Partition, Refused, ReplicaMove,
};

/// Something to do with brokers and with what they hold.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    /// The broker hands over what it leads, and gets no new replicas.
    Drain(BrokerId),
    /// The broker leads and gets replicas again. What moves away from it stays, and it does not leave any more.
    Undrain(BrokerId),
    /// The broker's replicas move to others. Then it leaves the cluster for good.
    Decommission(BrokerId),
    /// Decommissions several brokers, or none of them. No replica moves from one of them to another.
    ScaleIn(Vec<BrokerId>),
    /// A broker's disk is lost: another one gets its replicas.
    Replace {
        /// Whose disk is lost.
        old: BrokerId,
        /// Who takes its place, see [`successor`]. As long as there is nobody the old one gives up its name, and nothing else
        /// happens.
        new: Option<BrokerId>,
        /// Partitions of which nobody else has a complete copy begin again with what is left.
        accept_loss: bool,
    },
    /// Replicas and leaders are spread evenly.
    Rebalance,
    /// Preferred replicas that are in sync lead again. No records move.
    ElectPreferredLeaders,
    /// One partition moves.
    Move(ReplicaMove),
    /// A broker leads a partition that has no leader. What it does not have is lost.
    LeadWithLoss {
        /// The partition.
        partition: PartitionKey,
        /// Who holds a replica of it.
        broker: BrokerId,
    },
}

/// What is to be done, and what that moves.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Planned {
    /// To be proposed in this order. Each may be repeated.
    pub commands: Vec<Command>,
    /// What they move.
    pub plan: Plan,
}

/// An image that commands have changed in thought.
struct Draft {
    image: Image,
    commands: Vec<Command>,
}

impl Operation {
    /// What an operation would do now.
    ///
    /// # Errors
    /// When it cannot be done.
    pub fn plan(self, image: &Image) -> Result<Planned, Refused> {
        let mut draft = Draft {
            image: image.clone(),
            commands: Vec::new(),
        };
        match self {
            Operation::Drain(broker) => draft.drain(broker)?,
            Operation::Undrain(broker) => draft.undrain(broker)?,
            Operation::Decommission(broker) => draft.decommission(&[broker])?,
            Operation::ScaleIn(brokers) => draft.decommission(&brokers)?,
            Operation::Replace {
                old,
                new,
                accept_loss,
            } => draft.replace(old, new, accept_loss)?,
            Operation::Rebalance => {
                let mut layout = Layout::of(image);
                layout.balance();
                draft.reach(&layout)?;
            }
            Operation::ElectPreferredLeaders => {
                let in_place = image
                    .displaced_leaders()
                    .map(|(key, partition)| ReplicaMove {
                        partition: key,
                        replicas: partition.replicas.clone(),
                    });
                draft.send(in_place.collect())?;
            }
            Operation::Move(one) => draft.send(vec![one])?,
            Operation::LeadWithLoss { partition, broker } => {
                draft.apply(Command::LeadWithLoss { partition, broker })?;
            }
        }
        Ok(Planned {
            plan: Plan::between(image, &draft.image),
            commands: draft.commands,
        })
    }
}

impl Draft {
    fn apply(&mut self, command: Command) -> Result<(), Refused> {
        if self.image.apply(&command)? != Applied::Nothing {
            self.commands.push(command);
        }
        Ok(())
    }

    fn set_duty(&mut self, broker: BrokerId, duty: Duty) -> Result<(), Refused> {
        self.apply(Command::SetDuty { broker, duty })
    }

    /// Moves what is not yet as in the layout.
    fn reach(&mut self, layout: &Layout) -> Result<(), Refused> {
        self.send(layout.moves(&self.image))
    }

    fn send(&mut self, moves: Vec<ReplicaMove>) -> Result<(), Refused> {
        for moves in moves.chunks(MOVES_PER_COMMAND_MAX) {
            let moves = moves.to_vec();
            self.apply(Command::MoveReplicas(MoveReplicas { moves }))?;
        }
        Ok(())
    }

    fn drain(&mut self, broker: BrokerId) -> Result<(), Refused> {
        match self.broker(broker)?.duty {
            Duty::Full => self.set_duty(broker, Duty::Drained),
            // Who leaves leads nothing either.
            Duty::Drained | Duty::Leaving => Ok(()),
        }
    }

    fn undrain(&mut self, broker: BrokerId) -> Result<(), Refused> {
        self.set_duty(broker, Duty::Full)?;
        let leaves = |partition: &Partition| {
            partition.replicas.contains(&broker) && !partition.final_replicas().contains(&broker)
        };
        let moving = self.image.all_partitions();
        let moving = moving.filter(|(_, partition)| leaves(partition));
        let stops = moving.map(|(partition, _)| ReplicaMove {
            partition,
            replicas: Vec::new(),
        });
        self.send(stops.collect())
    }

    fn decommission(&mut self, brokers: &[BrokerId]) -> Result<(), Refused> {
        for &broker in brokers {
            self.set_duty(broker, Duty::Leaving)?;
            self.check_copies(
                broker,
                "bring the broker back, or replace it and accept the loss",
            )?;
        }
        let mut layout = Layout::of(&self.image);
        for &broker in brokers {
            let emptied = layout.empty(broker);
            emptied.map_err(|error| self.too_few_brokers(broker, &error.topics))?;
        }
        self.reach(&layout)
    }

    fn replace(
        &mut self,
        old: BrokerId,
        new: Option<BrokerId>,
        accept_loss: bool,
    ) -> Result<(), Refused> {
        if !self.broker(old)?.fenced {
            let allowed = "it is live; drain or decommission it instead";
            return Err(invalid("broker_id", old, allowed));
        }
        if !accept_loss {
            self.check_copies(old, "bring the broker back, or accept the loss")?;
        }
        self.set_duty(old, Duty::Leaving)?;
        let Some(new) = new else {
            return Ok(());
        };
        if !self.image.broker(new).is_some_and(Broker::takes_replicas) {
            let allowed = "name a live broker that is not drained";
            return Err(invalid("replacement_id", new, allowed));
        }
        let lost = self.only_on(old);
        let mut layout = Layout::of(&self.image);
        let replaced = layout.replace(old, new);
        replaced.map_err(|error| self.too_few_brokers(old, &error.topics))?;
        self.reach(&layout)?;
        for partition in lost {
            let replicas = self
                .image
                .partition(partition)
                .map(Partition::final_replicas);
            let live = |id: &&BrokerId| self.image.broker(**id).is_some_and(|it| !it.fenced);
            let broker = replicas.and_then(|replicas| replicas.iter().find(live));
            if let Some(&broker) = broker {
                self.apply(Command::LeadWithLoss { partition, broker })?;
            }
        }
        Ok(())
    }

    fn broker(&self, broker: BrokerId) -> Result<&Broker, Refused> {
        let known = self.image.broker(broker);
        known.ok_or(Refused::BrokerNotFound { broker })
    }

    /// Partitions of which all that is committed was on one broker alone, which is down. Brokers that are being
    /// replaced count as no copy.
    fn only_on(&self, broker: BrokerId) -> Vec<PartitionKey> {
        let is_given_up = |id: &BrokerId| {
            self.image
                .broker(*id)
                .is_some_and(|it| it.fenced && it.duty == Duty::Leaving)
        };
        let is_lost = |partition: &Partition| {
            let complete = partition.isr.iter().chain(&partition.eligible);
            let mut known = complete.chain(partition.last_known.keys());
            partition.leader.is_none()
                && partition.replicas.contains(&broker)
                && known.all(|id| *id == broker || is_given_up(id))
        };
        let partitions = self.image.all_partitions();
        let lost = partitions.filter(|(_, partition)| is_lost(partition));
        lost.map(|(key, _)| key).collect()
    }

    fn check_copies(&self, broker: BrokerId, remedy: &'static str) -> Result<(), Refused> {
        let lost = self.only_on(broker);
        let topics: BTreeSet<TopicId> = lost.iter().map(|key| TopicId(key.topic)).collect();
        match topics.is_empty() {
            true => Ok(()),
            false => Err(Refused::LastCopy {
                broker,
                topics: self.names(&topics),
                remedy,
            }),
        }
    }

    fn too_few_brokers(&self, broker: BrokerId, topics: &BTreeSet<TopicId>) -> Refused {
        Refused::TooFewBrokersLeft {
            broker,
            topics: self.names(topics),
        }
    }

    /// Some of the topics, and how many more there are.
    fn names(&self, topics: &BTreeSet<TopicId>) -> String {
        const NAMED_MAX: usize = 5;
        let names = topics.iter().filter_map(|id| self.image.topic_by_id(*id));
        let names: Vec<&str> = names.take(NAMED_MAX).map(|it| it.name.as_str()).collect();
        let more = topics.len() - names.len();
        let more = (more > 0).then(|| format!(" and {more} more"));
        names.join(", ") + &more.unwrap_or_default()
    }
}

/// Who takes the place of a broker whose disk is lost, if nobody says: the live broker that has its node name now, or else the
/// only one that holds nothing.
pub fn successor(image: &Image, old: BrokerId) -> Option<BrokerId> {
    let name = &image.broker(old)?.node_name;
    let live = || image.brokers().filter(|broker| broker.takes_replicas());
    let namesake = live().find(|broker| broker.node_name == *name);
    let mut empty = live().filter(|broker| broker.replicas == 0);
    let only = empty.next().filter(|_| empty.next().is_none());
    namesake.or(only).map(|broker| broker.id)
}

fn invalid(field: &'static str, given: BrokerId, allowed: &str) -> Refused {
    Refused::Invalid {
        field,
        given: given.to_string(),
        allowed: allowed.to_owned(),
    }
}
