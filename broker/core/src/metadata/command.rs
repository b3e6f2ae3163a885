//! What changes the metadata.

use std::borrow::Cow;
use std::collections::BTreeMap;

use headwater_log::PartitionKey;

use crate::ids::{
    BrokerEpoch, BrokerId, ClusterId, IncarnationId, Peer, Revision, StorageId, TopicId,
};
use crate::names::{ProducerName, TopicName};

use super::election::ElectLeaders;
use super::impairment::Impairment;
use super::in_sync::ChangeInSync;
use super::log_ends::TellLogEnds;
use super::moves::MoveReplicas;
use super::parts::{Duty, TopicDefaults};
use super::repair::ReportReplicas;
use super::tier::CommitTierHeads;
use super::topic_config::TopicConfig;

/// The highest feature level that this program knows. Raised with each new kind of command, each
/// change of a persisted format, and each change of what an old command does (placement included).
pub const FEATURE_LEVEL: u32 = 8;
/// The feature level of everything about the tier.
pub const TIER_LEVEL: u32 = 2;
/// The feature level of consumer groups, and of what several brokers have to know of each other.
pub const GROUPS_LEVEL: u32 = 3;
/// The feature level of replicas on several brokers: fencing, elections, changes of in-sync sets.
pub const REPLICAS_LEVEL: u32 = 4;
/// The feature level of what the operator needs for several brokers: disruption tokens, and racks set by command.
pub const OPERATOR_LEVEL: u32 = 5;
/// The feature level of offline replicas.
pub const REPAIR_LEVEL: u32 = 6;
/// The feature level of safe reassignments and leader hand-overs. A cluster of several brokers raises it by itself once all
/// of them support it.
pub const SAFETY_LEVEL: u32 = 7;
/// The feature level of values that Kafka accepts and earlier brokers reject.
pub const KAFKA_LEVEL: u32 = 8;

/// A change of the metadata. Each is judged alone, and accepted or refused as a whole.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Command {
    /// Forms the cluster. The same again changes nothing.
    FormCluster(FormCluster),
    /// A broker's process has started. Its leaderships end: a broker that is alone leads under the next
    /// epoch, one of several is fenced until [`Command::UnfenceBroker`]. The same incarnation again
    /// changes its addresses and nothing else.
    RegisterBroker(RegisterBroker),
    /// A running broker has drawn a new incarnation id.
    ConfirmIncarnation(ConfirmIncarnation),
    /// Creates a topic.
    CreateTopic(CreateTopic),
    /// Changes a topic's settings or how many replicas it has, or grows it.
    UpdateTopic(UpdateTopic),
    /// Deletes a topic. A tombstone stays until every replica is known to be gone.
    DeleteTopic(DeleteTopic),
    /// A broker holds nothing of a deleted topic any more. Again changes nothing.
    ConfirmTopicDeleted {
        /// The deleted topic.
        id: TopicId,
        /// The broker.
        broker: BrokerId,
    },
    /// Takes producer ids out of those that nobody has.
    AllocateProducerIds(AllocateProducerIds),
    /// Raises the epoch of a producer that is known by name, which fences who used the name before;
    /// makes it known if it is not. A name that is new, that gave way to others in between or whose
    /// epochs are used up gets a new id, which fences nobody: partitions compare epochs of one id.
    InitNamedProducer(InitNamedProducer),
    /// A leader's new heads in the tier. Each is judged alone; the command is accepted even if all
    /// of them are refused, and then changes nothing.
    CommitTierHeads(CommitTierHeads),
    /// Nothing of a deleted topic is in the tier any more. Again changes nothing.
    ConfirmTierDeleted {
        /// The deleted topic.
        id: TopicId,
    },
    /// Brokers older than this level never come back. Refused unless every broker that ever
    /// registered knows it; a level that was reached already changes nothing.
    RaiseFeatureLevel {
        /// The new level, see [`FEATURE_LEVEL`].
        level: u32,
    },
    /// A restored cluster takes the objects of the old one for its own. Again changes nothing.
    AdoptTier {
        /// The cluster that it was restored from.
        cluster: ClusterId,
    },
    /// Sets what holds for topics that do not say. The same again changes nothing.
    SetTopicDefaults(TopicDefaults),
    /// Creates the topic in which consumer groups keep their state. Changes nothing if there is one,
    /// whatever its id. No command changes or deletes it.
    CreateGroupsTopic(CreateGroupsTopic),
    /// The quorum does not hear a broker any more: others lead in its place, and it leaves in-sync sets.
    /// Again changes nothing, nor does it in a cluster of one.
    FenceBroker(Peer),
    /// A broker is heard and has its partitions open: it may lead and be in sync. Again changes nothing.
    UnfenceBroker(Peer),
    /// A leader's new in-sync sets. Each is judged alone; the command is accepted even if all of them are
    /// refused, and then changes nothing.
    ChangeInSync(ChangeInSync),
    /// Drains a broker, has it leave, or ends either. The same again changes nothing.
    SetDuty {
        /// The broker.
        broker: BrokerId,
        /// What it is there for from now on.
        duty: Duty,
    },
    /// A broker that was to leave holds nothing any more. Its id is never used again, and its data directory never joins
    /// again.
    RetireBroker {
        /// The broker.
        broker: BrokerId,
    },
    /// Moves partitions to other brokers, or changes who is preferred as leader. The new replicas catch up, a few on each
    /// broker at a time; once all that a partition is to have are in sync, the others leave and the first one leads.
    MoveReplicas(MoveReplicas),
    /// Has a broker lead a partition that has no leader, with the records that it has. What others may have more is lost.
    /// From feature level 7 it may name the present leader: replicas then give up the records that it lacks.
    LeadWithLoss {
        /// The partition.
        partition: PartitionKey,
        /// Who holds it, or is to.
        broker: BrokerId,
    },
    /// How far a broker's logs reach, where the partition waits for that to find a leader, see
    /// [`super::Partition::last_known`].
    TellLogEnds(TellLogEnds),
    /// A broker reports that it cannot take writes, or that it can again. While it is impaired, it leads only what no other
    /// replica can, and is in sync only where the ISR would be too small without it.
    SetImpairment {
        /// The reporting broker.
        broker: Peer,
        /// `None` if it is sound.
        impairment: Option<Impairment>,
    },
    /// The broker takes over the settled partitions whose preferred replica it is.
    ReclaimLeadership(Peer),
    /// Sets the rack of a broker. A registration without a rack keeps it.
    SetRack {
        /// The broker.
        broker: BrokerId,
        /// Its rack.
        rack: String,
    },
    /// Asks whether a broker may stop now, see [`super::DisruptionToken`]. The holder may ask again, and is judged again.
    TakeDisruptionToken {
        /// The broker.
        broker: BrokerId,
        /// When, by the proposer's wall clock, in milliseconds since the epoch.
        time_ms: i64,
    },
    /// The broker does not stop after all. Changes nothing unless it holds the token.
    ReturnDisruptionToken {
        /// The broker.
        broker: BrokerId,
    },
    /// The condition of some of a broker's replicas. Each takes the step that [`super::Image::repair`] names.
    ReportReplicas(ReportReplicas),
    /// As [`Command::MoveReplicas`] with Kafka's rules: the number of replicas may change, a target may be down, a new order
    /// of the same replicas applies at once and keeps the leader, and an empty list returns to the replicas before the move.
    ReassignPartitions(MoveReplicas),
    /// Gives each partition the leader that [`super::Image::election`] names, if it names one.
    ElectLeaders(ElectLeaders),
}

impl Command {
    /// The feature level without which this command makes no sense. Who knows less must stop where
    /// it reads the command.
    pub fn feature_level(&self) -> u32 {
        match self {
            Command::RegisterBroker(register)
                if register.lost_writes != LostWrites::None || !register.rack.is_empty() =>
            {
                REPLICAS_LEVEL
            }
            Command::RegisterBroker(register) if !register.addresses.is_empty() => GROUPS_LEVEL,
            Command::InitNamedProducer(init) if init.time_ms != 0 => GROUPS_LEVEL,
            Command::CreateTopic(create) if create.name.is_long() => KAFKA_LEVEL,
            Command::CreateTopic(create) if !create.assignments.is_empty() => KAFKA_LEVEL,
            Command::UpdateTopic(update) if !update.assignments.is_empty() => KAFKA_LEVEL,
            Command::ReassignPartitions(_) | Command::ElectLeaders(_) => KAFKA_LEVEL,
            Command::CreateTopic(create) => create.config.feature_level(),
            Command::UpdateTopic(update) if update.replication_factor.is_some() => {
                update.config.feature_level().max(REPLICAS_LEVEL)
            }
            Command::UpdateTopic(update) => update.config.feature_level(),
            Command::DeleteTopic(delete) if delete.tiered => TIER_LEVEL,
            Command::CommitTierHeads(_)
            | Command::ConfirmTierDeleted { .. }
            | Command::AdoptTier { .. } => TIER_LEVEL,
            Command::RaiseFeatureLevel { level } => (*level).max(TIER_LEVEL),
            Command::SetTopicDefaults(defaults) => {
                defaults.config.feature_level().max(GROUPS_LEVEL)
            }
            Command::CreateGroupsTopic(_) => GROUPS_LEVEL,
            Command::ChangeInSync(all) if all.changes.iter().any(|it| it.resigns_for.is_some()) => {
                SAFETY_LEVEL
            }
            Command::FenceBroker(_)
            | Command::UnfenceBroker(_)
            | Command::ChangeInSync(_)
            | Command::SetDuty { .. }
            | Command::RetireBroker { .. }
            | Command::MoveReplicas(_)
            | Command::LeadWithLoss { .. }
            | Command::TellLogEnds(_) => REPLICAS_LEVEL,
            Command::SetRack { .. }
            | Command::TakeDisruptionToken { .. }
            | Command::ReturnDisruptionToken { .. } => OPERATOR_LEVEL,
            Command::ReportReplicas(_) => REPAIR_LEVEL,
            Command::SetImpairment { .. } | Command::ReclaimLeadership(_) => SAFETY_LEVEL,
            Command::FormCluster(_)
            | Command::RegisterBroker(_)
            | Command::ConfirmIncarnation(_)
            | Command::DeleteTopic(_)
            | Command::ConfirmTopicDeleted { .. }
            | Command::AllocateProducerIds(_)
            | Command::InitNamedProducer(_) => 1,
        }
    }

    /// The command without what clusters below its feature level do not keep, where it makes sense
    /// without that.
    pub(super) fn at_level(&self, level: u32) -> Cow<'_, Command> {
        match self {
            Command::RegisterBroker(register) if level < REPLICAS_LEVEL => {
                let mut register = register.clone();
                register.lost_writes = LostWrites::None;
                register.rack.clear();
                if level < GROUPS_LEVEL {
                    register.addresses.clear();
                }
                Cow::Owned(register.into())
            }
            Command::InitNamedProducer(init) if level < GROUPS_LEVEL => {
                let name = init.name.clone();
                Cow::Owned(InitNamedProducer { name, time_ms: 0 }.into())
            }
            _ => Cow::Borrowed(self),
        }
    }
}

/// See [`Command::FormCluster`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FormCluster {
    /// The new cluster.
    pub cluster: ClusterId,
    /// Data directory of the broker that is to register first.
    pub first_storage: StorageId,
}

/// See [`Command::RegisterBroker`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RegisterBroker {
    /// Its data directory.
    pub storage: StorageId,
    /// Every incarnation id since the last that the metadata has confirmed, oldest first, that one
    /// included; the last is that of this start.
    pub incarnations: Vec<IncarnationId>,
    /// Its stable name, a DNS name.
    pub node_name: String,
    /// Version of the program.
    pub version: String,
    /// The highest feature level that it knows: [`FEATURE_LEVEL`].
    pub feature_level_max: u32,
    /// Where it can be reached, `host:port` by the name of the listener. Clusters below feature
    /// level 3 do not keep them: once the level is raised, the same incarnation registers again.
    pub addresses: BTreeMap<String, String>,
    /// What it shares with brokers that fail together with it, such as a rack or a zone; empty if that is not known. Clusters
    /// below feature level 4 do not keep it.
    pub rack: String,
    /// What its disk may have lost since the last registration. Clusters below feature level 4 do not
    /// ask.
    pub lost_writes: LostWrites,
}

/// What a disk may have lost of what was written to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum LostWrites {
    /// Nothing.
    #[default]
    None,
    /// What was not synced: the host went down.
    Unsynced,
    /// What was synced as well: a sync has failed, or the journal is damaged.
    Any,
}

/// See [`Command::ConfirmIncarnation`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConfirmIncarnation {
    /// The broker.
    pub broker: BrokerId,
    /// Its registration.
    pub epoch: BrokerEpoch,
    /// The new id.
    pub incarnation: IncarnationId,
}

/// See [`Command::CreateTopic`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CreateTopic {
    /// Its id, drawn by the proposer.
    pub id: TopicId,
    /// Its name.
    pub name: TopicName,
    /// What bare names mean; decides which Kafka names collide, see
    /// [`TopicName::collides_with`].
    pub default_namespace: String,
    /// How many partitions.
    pub partitions: u32,
    /// Replicas of each partition; `None` is the cluster's default. Ignored if there are assignments.
    pub replication_factor: Option<u32>,
    /// The replicas of each partition, the preferred leader first. If it is empty, the cluster places them.
    pub assignments: Vec<Vec<BrokerId>>,
    /// Its settings.
    pub config: TopicConfig,
    /// When, by the proposer's wall clock, in milliseconds since the epoch.
    pub create_time_ms: i64,
}

/// See [`Command::UpdateTopic`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UpdateTopic {
    /// The topic.
    pub id: TopicId,
    /// Refused unless the topic still has this revision.
    pub expected_revision: Revision,
    /// Grow to this many partitions.
    pub partitions: Option<u32>,
    /// Hold each partition on so many brokers from now on.
    pub replication_factor: Option<u32>,
    /// The replicas of each added partition, as in [`CreateTopic::assignments`].
    pub assignments: Vec<Vec<BrokerId>>,
    /// All of its settings from now on.
    pub config: TopicConfig,
}

/// See [`Command::DeleteTopic`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DeleteTopic {
    /// The topic.
    pub id: TopicId,
    /// Objects of it may be in a tier: the proposer has one. The tombstone then stays until
    /// [`Command::ConfirmTierDeleted`], as it does where a partition has a head.
    pub tiered: bool,
}

/// See [`Command::CreateGroupsTopic`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CreateGroupsTopic {
    /// Its id, drawn by the proposer.
    pub id: TopicId,
    /// When, by the proposer's wall clock, in milliseconds since the epoch.
    pub create_time_ms: i64,
}

/// See [`Command::AllocateProducerIds`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AllocateProducerIds {
    /// How many, see [`crate::limits::PRODUCER_ID_BLOCK`].
    pub count: u32,
}

/// See [`Command::InitNamedProducer`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InitNamedProducer {
    /// Its name.
    pub name: ProducerName,
    /// When, by the proposer's wall clock, in milliseconds since the epoch. Clusters below feature
    /// level 3 do not keep it.
    pub time_ms: i64,
}
