//! The persisted form of a command.

use std::collections::BTreeMap;

use prost::Message as _;

use super::duty::{
    BrokerIdMessage, SetDutyMessage, SetRackMessage, TokenMessage, duty_number, read_duty,
};
use super::impairment::{SetImpairmentMessage, impairment_number, read_impairment};
use super::in_sync::{ChangeInSyncMessage, PeerMessage};
use super::log_ends::TellLogEndsMessage;
use super::moves::{
    AssignmentMessage, ElectLeadersMessage, LeadWithLossMessage, MoveReplicasMessage,
};
use super::repair::ReportReplicasMessage;
use super::tier::CommitTierHeadsMessage;
use super::topic::TopicDefaultsMessage;
use super::{ConfigMessage, WireError, id, malformed, producer_name, topic_name};
use crate::ids::{BrokerEpoch, BrokerId, ClusterId, IncarnationId, Revision, StorageId, TopicId};
use crate::metadata::command::{
    AllocateProducerIds, Command, ConfirmIncarnation, CreateGroupsTopic, CreateTopic, DeleteTopic,
    FEATURE_LEVEL, FormCluster, InitNamedProducer, LostWrites, RegisterBroker, UpdateTopic,
};

#[derive(Clone, PartialEq, prost::Message)]
struct Envelope {
    /// Who knows less must not go on.
    #[prost(uint32, tag = "1")]
    feature_level: u32,
    #[prost(
        oneof = "Body",
        tags = "2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32"
    )]
    body: Option<Body>,
}

#[derive(Clone, PartialEq, prost::Oneof)]
enum Body {
    #[prost(message, tag = "2")]
    FormCluster(FormClusterMessage),
    #[prost(message, tag = "3")]
    RegisterBroker(RegisterBrokerMessage),
    #[prost(message, tag = "4")]
    ConfirmIncarnation(ConfirmIncarnationMessage),
    #[prost(message, tag = "5")]
    CreateTopic(CreateTopicMessage),
    #[prost(message, tag = "6")]
    UpdateTopic(UpdateTopicMessage),
    #[prost(message, tag = "7")]
    DeleteTopic(DeleteTopicMessage),
    #[prost(message, tag = "8")]
    ConfirmTopicDeleted(ConfirmTopicDeletedMessage),
    #[prost(message, tag = "9")]
    AllocateProducerIds(AllocateProducerIdsMessage),
    #[prost(message, tag = "10")]
    InitNamedProducer(InitNamedProducerMessage),
    #[prost(message, tag = "11")]
    CommitTierHeads(CommitTierHeadsMessage),
    #[prost(message, tag = "12")]
    ConfirmTierDeleted(ConfirmTierDeletedMessage),
    #[prost(message, tag = "13")]
    RaiseFeatureLevel(RaiseFeatureLevelMessage),
    #[prost(message, tag = "14")]
    AdoptTier(AdoptTierMessage),
    #[prost(message, tag = "15")]
    SetTopicDefaults(TopicDefaultsMessage),
    #[prost(message, tag = "16")]
    CreateGroupsTopic(CreateGroupsTopicMessage),
    #[prost(message, tag = "17")]
    FenceBroker(PeerMessage),
    #[prost(message, tag = "18")]
    UnfenceBroker(PeerMessage),
    #[prost(message, tag = "19")]
    ChangeInSync(ChangeInSyncMessage),
    #[prost(message, tag = "20")]
    TellLogEnds(TellLogEndsMessage),
    #[prost(message, tag = "21")]
    SetDuty(SetDutyMessage),
    #[prost(message, tag = "22")]
    MoveReplicas(MoveReplicasMessage),
    #[prost(message, tag = "23")]
    LeadWithLoss(LeadWithLossMessage),
    #[prost(message, tag = "24")]
    RetireBroker(BrokerIdMessage),
    #[prost(message, tag = "25")]
    SetRack(SetRackMessage),
    #[prost(message, tag = "26")]
    TakeDisruptionToken(TokenMessage),
    #[prost(message, tag = "27")]
    ReturnDisruptionToken(BrokerIdMessage),
    #[prost(message, tag = "28")]
    ReportReplicas(ReportReplicasMessage),
    #[prost(message, tag = "29")]
    SetImpairment(SetImpairmentMessage),
    #[prost(message, tag = "30")]
    ReclaimLeadership(PeerMessage),
    #[prost(message, tag = "31")]
    ReassignPartitions(MoveReplicasMessage),
    #[prost(message, tag = "32")]
    ElectLeaders(ElectLeadersMessage),
}

#[derive(Clone, PartialEq, prost::Message)]
struct FormClusterMessage {
    #[prost(bytes = "vec", tag = "1")]
    cluster: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    first_storage: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RegisterBrokerMessage {
    #[prost(bytes = "vec", tag = "1")]
    storage: Vec<u8>,
    #[prost(bytes = "vec", repeated, tag = "2")]
    incarnations: Vec<Vec<u8>>,
    #[prost(string, tag = "3")]
    node_name: String,
    #[prost(string, tag = "4")]
    version: String,
    #[prost(uint32, tag = "5")]
    feature_level_max: u32,
    #[prost(btree_map = "string, string", tag = "6")]
    addresses: BTreeMap<String, String>,
    /// 0 nothing, 1 what was not synced, 2 anything.
    #[prost(uint32, tag = "7")]
    lost_writes: u32,
    #[prost(string, tag = "8")]
    rack: String,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ConfirmIncarnationMessage {
    #[prost(uint32, tag = "1")]
    broker: u32,
    #[prost(uint64, tag = "2")]
    epoch: u64,
    #[prost(bytes = "vec", tag = "3")]
    incarnation: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct CreateTopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(string, tag = "3")]
    default_namespace: String,
    #[prost(uint32, tag = "4")]
    partitions: u32,
    #[prost(uint32, optional, tag = "5")]
    replication_factor: Option<u32>,
    #[prost(message, optional, tag = "6")]
    config: Option<ConfigMessage>,
    #[prost(int64, tag = "7")]
    create_time_ms: i64,
    #[prost(message, repeated, tag = "8")]
    assignments: Vec<AssignmentMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct UpdateTopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(uint64, tag = "2")]
    expected_revision: u64,
    #[prost(uint32, optional, tag = "3")]
    partitions: Option<u32>,
    #[prost(message, optional, tag = "4")]
    config: Option<ConfigMessage>,
    #[prost(uint32, optional, tag = "5")]
    replication_factor: Option<u32>,
    #[prost(message, repeated, tag = "6")]
    assignments: Vec<AssignmentMessage>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct DeleteTopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(bool, tag = "2")]
    tiered: bool,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ConfirmTopicDeletedMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(uint32, tag = "2")]
    broker: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
struct AllocateProducerIdsMessage {
    #[prost(uint32, tag = "1")]
    count: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
struct InitNamedProducerMessage {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(int64, tag = "2")]
    time_ms: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct ConfirmTierDeletedMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct RaiseFeatureLevelMessage {
    #[prost(uint32, tag = "1")]
    level: u32,
}

#[derive(Clone, PartialEq, prost::Message)]
struct AdoptTierMessage {
    #[prost(bytes = "vec", tag = "1")]
    cluster: Vec<u8>,
}

#[derive(Clone, PartialEq, prost::Message)]
struct CreateGroupsTopicMessage {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(int64, tag = "2")]
    create_time_ms: i64,
}

pub(crate) fn encode_command(command: &Command) -> Vec<u8> {
    let body = match command {
        Command::FormCluster(form) => Body::FormCluster(FormClusterMessage {
            cluster: form.cluster.0.into(),
            first_storage: form.first_storage.0.into(),
        }),
        Command::RegisterBroker(register) => Body::RegisterBroker(RegisterBrokerMessage {
            storage: register.storage.0.into(),
            incarnations: register.incarnations.iter().map(|id| id.0.into()).collect(),
            node_name: register.node_name.clone(),
            version: register.version.clone(),
            feature_level_max: register.feature_level_max,
            addresses: register.addresses.clone(),
            rack: register.rack.clone(),
            lost_writes: match register.lost_writes {
                LostWrites::None => 0,
                LostWrites::Unsynced => 1,
                LostWrites::Any => 2,
            },
        }),
        Command::ConfirmIncarnation(confirm) => {
            Body::ConfirmIncarnation(ConfirmIncarnationMessage {
                broker: confirm.broker.0,
                epoch: confirm.epoch.0,
                incarnation: confirm.incarnation.0.into(),
            })
        }
        Command::CreateTopic(create) => Body::CreateTopic(CreateTopicMessage {
            id: create.id.0.into(),
            name: create.name.to_string(),
            default_namespace: create.default_namespace.clone(),
            partitions: create.partitions,
            replication_factor: create.replication_factor,
            assignments: create.assignments.iter().map(Into::into).collect(),
            config: Some((&create.config).into()),
            create_time_ms: create.create_time_ms,
        }),
        Command::UpdateTopic(update) => Body::UpdateTopic(UpdateTopicMessage {
            id: update.id.0.into(),
            expected_revision: update.expected_revision.0,
            partitions: update.partitions,
            config: Some((&update.config).into()),
            replication_factor: update.replication_factor,
            assignments: update.assignments.iter().map(Into::into).collect(),
        }),
        Command::DeleteTopic(delete) => Body::DeleteTopic(DeleteTopicMessage {
            id: delete.id.0.into(),
            tiered: delete.tiered,
        }),
        Command::ConfirmTopicDeleted { id, broker } => {
            Body::ConfirmTopicDeleted(ConfirmTopicDeletedMessage {
                id: id.0.into(),
                broker: broker.0,
            })
        }
        Command::AllocateProducerIds(allocate) => {
            Body::AllocateProducerIds(AllocateProducerIdsMessage {
                count: allocate.count,
            })
        }
        Command::InitNamedProducer(init) => Body::InitNamedProducer(InitNamedProducerMessage {
            name: init.name.to_string(),
            time_ms: init.time_ms,
        }),
        Command::CommitTierHeads(commit) => Body::CommitTierHeads(commit.into()),
        Command::ConfirmTierDeleted { id } => {
            Body::ConfirmTierDeleted(ConfirmTierDeletedMessage { id: id.0.into() })
        }
        Command::RaiseFeatureLevel { level } => {
            Body::RaiseFeatureLevel(RaiseFeatureLevelMessage { level: *level })
        }
        Command::AdoptTier { cluster } => Body::AdoptTier(AdoptTierMessage {
            cluster: cluster.0.into(),
        }),
        Command::SetTopicDefaults(defaults) => Body::SetTopicDefaults(defaults.into()),
        Command::CreateGroupsTopic(create) => Body::CreateGroupsTopic(CreateGroupsTopicMessage {
            id: create.id.0.into(),
            create_time_ms: create.create_time_ms,
        }),
        Command::FenceBroker(broker) => Body::FenceBroker(broker.into()),
        Command::UnfenceBroker(broker) => Body::UnfenceBroker(broker.into()),
        Command::ChangeInSync(change) => Body::ChangeInSync(change.into()),
        Command::TellLogEnds(told) => Body::TellLogEnds(told.into()),
        Command::ReportReplicas(report) => Body::ReportReplicas(report.into()),
        Command::SetImpairment { broker, impairment } => {
            Body::SetImpairment(SetImpairmentMessage {
                broker: Some(broker.into()),
                impairment: impairment_number(*impairment),
            })
        }
        Command::ReclaimLeadership(broker) => Body::ReclaimLeadership(broker.into()),
        Command::RetireBroker { broker } => {
            Body::RetireBroker(BrokerIdMessage { broker: broker.0 })
        }
        Command::MoveReplicas(moves) => Body::MoveReplicas(moves.into()),
        Command::ReassignPartitions(moves) => Body::ReassignPartitions(moves.into()),
        Command::ElectLeaders(elect) => Body::ElectLeaders(elect.into()),
        Command::LeadWithLoss { partition, broker } => {
            Body::LeadWithLoss(LeadWithLossMessage::new(*partition, *broker))
        }
        Command::SetRack { broker, rack } => Body::SetRack(SetRackMessage {
            broker: broker.0,
            rack: rack.clone(),
        }),
        Command::TakeDisruptionToken { broker, time_ms } => {
            Body::TakeDisruptionToken(TokenMessage {
                broker: broker.0,
                time_ms: *time_ms,
            })
        }
        Command::ReturnDisruptionToken { broker } => {
            Body::ReturnDisruptionToken(BrokerIdMessage { broker: broker.0 })
        }
        Command::SetDuty { broker, duty } => Body::SetDuty(SetDutyMessage {
            broker: broker.0,
            duty: duty_number(*duty),
        }),
    };
    Envelope {
        feature_level: command.feature_level(),
        body: Some(body),
    }
    .encode_to_vec()
}

pub(crate) fn decode_command(bytes: &[u8]) -> Result<Command, WireError> {
    let Envelope {
        feature_level,
        body,
    } = Envelope::decode(bytes)?;
    if feature_level > FEATURE_LEVEL {
        let (found, known) = (feature_level.into(), FEATURE_LEVEL.into());
        return Err(WireError::Newer {
            what: "feature level",
            found,
            known,
        });
    }
    let body = body.ok_or_else(|| WireError::Malformed("the command is unknown".to_owned()))?;
    Ok(match body {
        Body::FormCluster(form) => Command::FormCluster(FormCluster {
            cluster: id("cluster id", &form.cluster, ClusterId::from_slice)?,
            first_storage: id("storage id", &form.first_storage, StorageId::from_slice)?,
        }),
        Body::RegisterBroker(register) => {
            let incarnation =
                |bytes: &Vec<u8>| id("incarnation id", bytes, IncarnationId::from_slice);
            Command::RegisterBroker(RegisterBroker {
                storage: id("storage id", &register.storage, StorageId::from_slice)?,
                incarnations: register
                    .incarnations
                    .iter()
                    .map(incarnation)
                    .collect::<Result<_, _>>()?,
                node_name: register.node_name,
                version: register.version,
                feature_level_max: register.feature_level_max,
                addresses: register.addresses,
                rack: register.rack,
                lost_writes: match register.lost_writes {
                    0 => LostWrites::None,
                    1 => LostWrites::Unsynced,
                    2 => LostWrites::Any,
                    other => return Err(malformed("lost writes", other)),
                },
            })
        }
        Body::ConfirmIncarnation(confirm) => Command::ConfirmIncarnation(ConfirmIncarnation {
            broker: BrokerId(confirm.broker),
            epoch: BrokerEpoch(confirm.epoch),
            incarnation: id(
                "incarnation id",
                &confirm.incarnation,
                IncarnationId::from_slice,
            )?,
        }),
        Body::CreateTopic(create) => {
            if !crate::names::is_namespace(&create.default_namespace) {
                return Err(malformed("default namespace", create.default_namespace));
            }
            Command::CreateTopic(CreateTopic {
                id: id("topic id", &create.id, TopicId::from_slice)?,
                name: topic_name(&create.name)?,
                default_namespace: create.default_namespace,
                partitions: create.partitions,
                replication_factor: create.replication_factor,
                assignments: create
                    .assignments
                    .iter()
                    .map(AssignmentMessage::read)
                    .collect(),
                config: ConfigMessage::read(create.config)?,
                create_time_ms: create.create_time_ms,
            })
        }
        Body::UpdateTopic(update) => Command::UpdateTopic(UpdateTopic {
            id: id("topic id", &update.id, TopicId::from_slice)?,
            expected_revision: Revision(update.expected_revision),
            partitions: update.partitions,
            replication_factor: update.replication_factor,
            assignments: update
                .assignments
                .iter()
                .map(AssignmentMessage::read)
                .collect(),
            config: ConfigMessage::read(update.config)?,
        }),
        Body::DeleteTopic(delete) => Command::DeleteTopic(DeleteTopic {
            id: id("topic id", &delete.id, TopicId::from_slice)?,
            tiered: delete.tiered,
        }),
        Body::ConfirmTopicDeleted(confirm) => Command::ConfirmTopicDeleted {
            id: id("topic id", &confirm.id, TopicId::from_slice)?,
            broker: BrokerId(confirm.broker),
        },
        Body::AllocateProducerIds(allocate) => Command::AllocateProducerIds(AllocateProducerIds {
            count: allocate.count,
        }),
        Body::InitNamedProducer(init) => Command::InitNamedProducer(InitNamedProducer {
            name: producer_name(&init.name)?,
            time_ms: init.time_ms,
        }),
        Body::CommitTierHeads(commit) => Command::CommitTierHeads(commit.read()?),
        Body::ConfirmTierDeleted(confirm) => Command::ConfirmTierDeleted {
            id: id("topic id", &confirm.id, TopicId::from_slice)?,
        },
        Body::RaiseFeatureLevel(raise) => Command::RaiseFeatureLevel { level: raise.level },
        Body::AdoptTier(adopt) => Command::AdoptTier {
            cluster: id("cluster id", &adopt.cluster, ClusterId::from_slice)?,
        },
        Body::SetTopicDefaults(defaults) => Command::SetTopicDefaults(defaults.read()?),
        Body::CreateGroupsTopic(create) => Command::CreateGroupsTopic(CreateGroupsTopic {
            id: id("topic id", &create.id, TopicId::from_slice)?,
            create_time_ms: create.create_time_ms,
        }),
        Body::FenceBroker(broker) => Command::FenceBroker(broker.read()),
        Body::UnfenceBroker(broker) => Command::UnfenceBroker(broker.read()),
        Body::ChangeInSync(change) => Command::ChangeInSync(change.read()?),
        Body::TellLogEnds(told) => Command::TellLogEnds(told.read()?),
        Body::ReportReplicas(report) => Command::ReportReplicas(report.read()?),
        Body::SetImpairment(set) => Command::SetImpairment {
            broker: set.broker.unwrap_or_default().read(),
            impairment: read_impairment(set.impairment)?,
        },
        Body::ReclaimLeadership(broker) => Command::ReclaimLeadership(broker.read()),
        Body::RetireBroker(retire) => Command::RetireBroker {
            broker: BrokerId(retire.broker),
        },
        Body::MoveReplicas(moves) => Command::MoveReplicas(moves.read()?),
        Body::ReassignPartitions(moves) => Command::ReassignPartitions(moves.read()?),
        Body::ElectLeaders(elect) => Command::ElectLeaders(elect.read()?),
        Body::LeadWithLoss(lead) => {
            let (partition, broker) = lead.read()?;
            Command::LeadWithLoss { partition, broker }
        }
        Body::SetRack(set) => Command::SetRack {
            broker: BrokerId(set.broker),
            rack: set.rack,
        },
        Body::TakeDisruptionToken(take) => Command::TakeDisruptionToken {
            broker: BrokerId(take.broker),
            time_ms: take.time_ms,
        },
        Body::ReturnDisruptionToken(holder) => Command::ReturnDisruptionToken {
            broker: BrokerId(holder.broker),
        },
        Body::SetDuty(set) => Command::SetDuty {
            broker: BrokerId(set.broker),
            duty: read_duty(set.duty)?,
        },
    })
}
