//! The persisted form of a command.

use prost::{Message as _, UnknownEnumValue};

use super::admin_state::{admin_state_number, read_admin_state};
use super::impairment::{impairment_number, read_impairment};
use super::{WireError, id, malformed, producer_name, topic_name};
use crate::ids::{BrokerEpoch, BrokerId, ClusterId, IncarnationId, Revision, StorageId, TopicId};
use crate::metadata::command::{
    AllocateProducerIds, Command, ConfirmIncarnation, CreateGroupsTopic, CreateTopic, DeleteTopic,
    FEATURE_LEVEL, FormCluster, InitNamedProducer, LostWrites, RegisterBroker, UpdateTopic,
};
use crate::pb::metadata as pb;
use crate::pb::metadata::command::Body;

pub(crate) fn encode_command(command: &Command) -> Vec<u8> {
    let body = match command {
        Command::FormCluster(form) => Body::FormCluster(pb::FormCluster {
            cluster: form.cluster.0.into(),
            first_storage: form.first_storage.0.into(),
        }),
        Command::RegisterBroker(register) => Body::RegisterBroker(pb::RegisterBroker {
            storage: register.storage.0.into(),
            incarnations: register.incarnations.iter().map(|id| id.0.into()).collect(),
            node_name: register.node_name.clone(),
            version: register.version.clone(),
            feature_level_max: register.feature_level_max,
            addresses: register.addresses.clone(),
            rack: register.rack.clone(),
            lost_writes: match register.lost_writes {
                LostWrites::None => pb::LostWrites::None.into(),
                LostWrites::Unsynced => pb::LostWrites::Unsynced.into(),
                LostWrites::Any => pb::LostWrites::Any.into(),
            },
        }),
        Command::ConfirmIncarnation(confirm) => Body::ConfirmIncarnation(pb::ConfirmIncarnation {
            broker: confirm.broker.0,
            epoch: confirm.epoch.0,
            incarnation: confirm.incarnation.0.into(),
        }),
        Command::CreateTopic(create) => Body::CreateTopic(pb::CreateTopic {
            id: create.id.0.into(),
            name: create.name.to_string(),
            default_namespace: create.default_namespace.clone(),
            partitions: create.partition_count,
            replication_factor: create.replication_factor,
            assignments: create.assignments.iter().map(Into::into).collect(),
            config: Some((&create.config).into()),
            create_time_ms: create.create_time_ms,
        }),
        Command::UpdateTopic(update) => Body::UpdateTopic(pb::UpdateTopic {
            id: update.id.0.into(),
            expected_revision: update.expected_revision.0,
            partitions: update.partition_count,
            config: Some((&update.config).into()),
            replication_factor: update.replication_factor,
            assignments: update.assignments.iter().map(Into::into).collect(),
        }),
        Command::DeleteTopic(delete) => Body::DeleteTopic(pb::DeleteTopic {
            id: delete.id.0.into(),
            tiered: delete.tiered,
        }),
        Command::ConfirmTopicDeleted { id, broker } => {
            Body::ConfirmTopicDeleted(pb::ConfirmTopicDeleted {
                id: id.0.into(),
                broker: broker.0,
            })
        }
        Command::AllocateProducerIds(allocate) => {
            Body::AllocateProducerIds(pb::AllocateProducerIds {
                count: allocate.count,
            })
        }
        Command::InitNamedProducer(init) => Body::InitNamedProducer(pb::InitNamedProducer {
            name: init.name.to_string(),
            time_ms: init.time_ms,
        }),
        Command::CommitTierHeads(commit) => Body::CommitTierHeads(commit.into()),
        Command::ConfirmTierDeleted { id } => {
            Body::ConfirmTierDeleted(pb::ConfirmTierDeleted { id: id.0.into() })
        }
        Command::RaiseFeatureLevel { level } => {
            Body::RaiseFeatureLevel(pb::RaiseFeatureLevel { level: *level })
        }
        Command::AdoptTier { cluster } => Body::AdoptTier(pb::AdoptTier {
            cluster: cluster.0.into(),
        }),
        Command::SetTopicDefaults(defaults) => Body::SetTopicDefaults(defaults.into()),
        Command::CreateGroupsTopic(create) => Body::CreateGroupsTopic(pb::CreateGroupsTopic {
            id: create.id.0.into(),
            create_time_ms: create.create_time_ms,
        }),
        Command::FenceBroker(broker) => Body::FenceBroker(broker.into()),
        Command::UnfenceBroker(broker) => Body::UnfenceBroker(broker.into()),
        Command::AlterIsr(change) => Body::AlterIsr(change.into()),
        Command::ReportLogEnds(report) => Body::ReportLogEnds(report.into()),
        Command::ReportReplicas(report) => Body::ReportReplicas(report.into()),
        Command::SetImpairment { broker, impairment } => Body::SetImpairment(pb::SetImpairment {
            broker: Some(broker.into()),
            impairment: impairment_number(*impairment),
        }),
        Command::ReclaimLeadership(broker) => Body::ReclaimLeadership(broker.into()),
        Command::RetireBroker { broker } => Body::RetireBroker(pb::BrokerId { broker: broker.0 }),
        Command::MoveReplicas(moves) => Body::MoveReplicas(moves.into()),
        Command::ReassignPartitions(moves) => Body::ReassignPartitions(moves.into()),
        Command::ElectLeaders(elect) => Body::ElectLeaders(elect.into()),
        Command::ChangeSecurity(change) => Body::ChangeSecurity(change.into()),
        Command::ElectUncleanLeader { partition, broker } => {
            Body::ElectLeaderWithLoss(pb::ElectLeaderWithLoss::new(*partition, *broker))
        }
        Command::SetRack { broker, rack } => Body::SetRack(pb::SetRack {
            broker: broker.0,
            rack: rack.clone(),
        }),
        Command::TakeDisruptionToken { broker, time_ms } => {
            Body::TakeDisruptionToken(pb::DisruptionToken {
                broker: broker.0,
                time_ms: *time_ms,
            })
        }
        Command::ScheduleCleanup { time_ms } => {
            Body::ScheduleCleanup(pb::ScheduleCleanup { time_ms: *time_ms })
        }
        Command::ResumeCleanup => Body::ResumeCleanup(pb::ResumeCleanup {}),
        Command::ReturnDisruptionToken { broker } => {
            Body::ReturnDisruptionToken(pb::BrokerId { broker: broker.0 })
        }
        Command::SetAdminState {
            broker,
            admin_state,
        } => Body::SetAdminState(pb::SetAdminState {
            broker: broker.0,
            admin_state: admin_state_number(*admin_state),
        }),
    };
    pb::Command {
        feature_level: command.feature_level(),
        body: Some(body),
    }
    .encode_to_vec()
}

pub(crate) fn decode_command(bytes: &[u8]) -> Result<Command, WireError> {
    let pb::Command {
        feature_level,
        body,
    } = pb::Command::decode(bytes)?;
    if feature_level > FEATURE_LEVEL {
        let (found, known) = (feature_level.into(), FEATURE_LEVEL.into());
        return Err(WireError::UnsupportedVersion {
            what: "feature level",
            found,
            supported_max: known,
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
                lost_writes: match register.lost_writes.try_into() {
                    Ok(pb::LostWrites::None) => LostWrites::None,
                    Ok(pb::LostWrites::Unsynced) => LostWrites::Unsynced,
                    Ok(pb::LostWrites::Any) => LostWrites::Any,
                    Err(UnknownEnumValue(other)) => return Err(malformed("lost writes", other)),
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
                partition_count: create.partitions,
                replication_factor: create.replication_factor,
                assignments: create
                    .assignments
                    .iter()
                    .map(pb::Assignment::read)
                    .collect(),
                config: pb::TopicConfig::read(create.config)?,
                create_time_ms: create.create_time_ms,
            })
        }
        Body::UpdateTopic(update) => Command::UpdateTopic(UpdateTopic {
            id: id("topic id", &update.id, TopicId::from_slice)?,
            expected_revision: Revision(update.expected_revision),
            partition_count: update.partitions,
            replication_factor: update.replication_factor,
            assignments: update
                .assignments
                .iter()
                .map(pb::Assignment::read)
                .collect(),
            config: pb::TopicConfig::read(update.config)?,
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
        Body::AlterIsr(change) => Command::AlterIsr(change.read()?),
        Body::ReportLogEnds(report) => Command::ReportLogEnds(report.read()?),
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
        Body::ChangeSecurity(change) => Command::ChangeSecurity(change.read()?),
        Body::ElectLeaderWithLoss(lead) => {
            let (partition, broker) = lead.read()?;
            Command::ElectUncleanLeader { partition, broker }
        }
        Body::SetRack(set) => Command::SetRack {
            broker: BrokerId(set.broker),
            rack: set.rack,
        },
        Body::TakeDisruptionToken(take) => Command::TakeDisruptionToken {
            broker: BrokerId(take.broker),
            time_ms: take.time_ms,
        },
        Body::ScheduleCleanup(schedule) => Command::ScheduleCleanup {
            time_ms: schedule.time_ms,
        },
        Body::ResumeCleanup(_) => Command::ResumeCleanup,
        Body::ReturnDisruptionToken(holder) => Command::ReturnDisruptionToken {
            broker: BrokerId(holder.broker),
        },
        Body::SetAdminState(set) => Command::SetAdminState {
            broker: BrokerId(set.broker),
            admin_state: read_admin_state(set.admin_state)?,
        },
    })
}
