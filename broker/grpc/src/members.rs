//! `MemberService`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_boxed::boxed;
use headwater_broker_service::runtime::auth::Principal;
use headwater_broker_service::runtime::error::BrokerError;
use headwater_core::ids::{BrokerId, PartitionIdx};
use headwater_core::metadata::{AdminState, Broker, Command, Image};
use headwater_core::placement::{LastCopies, Operation, RepairProgress};
use headwater_log::PartitionKey;
use headwater_proto::internal::v1;
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_proto::internal::v1::member_service_server::MemberService;
use tonic::{Request, Response, Status};

use super::Service;
use super::operate::parse_broker_id;

/// Maximum length of `Member.last_copy_topics`.
const LAST_COPY_TOPICS_MAX: usize = 8;

#[boxed]
impl MemberService for Service {
    async fn get_members(
        &self,
        request: Request<v1::GetMembersRequest>,
    ) -> Result<Response<v1::GetMembersResponse>, Status> {
        self.authorize_cluster(&request)?;
        let leader = self.broker.quorum_status().leader;
        Ok(Response::new(members_response(
            &self.broker.image(),
            leader,
        )))
    }

    async fn change_members(
        &self,
        request: Request<v1::ChangeMembersRequest>,
    ) -> Result<Response<v1::ChangeMembersResponse>, Status> {
        let principal = self.principal(&request);
        let change = request.into_inner().change;
        let change = change.ok_or_else(|| BrokerError::invalid("change", "required"))?;
        self.change(&principal, change).await?;
        Ok(Response::new(v1::ChangeMembersResponse {}))
    }
}

impl Service {
    async fn change(&self, principal: &Principal, change: Change) -> Result<(), BrokerError> {
        match MemberChange::parse(change, self.broker.now().wall_ms)? {
            MemberChange::Command(command) => {
                self.broker
                    .propose_broker_command(principal, *command)
                    .await
            }
            MemberChange::Operation(operation) => {
                let started = self.broker.start_operation(principal, operation, false);
                started.await.map(drop)
            }
        }
    }
}

/// The meaning of a `ChangeMembers` request. Public for the operator's simulation.
pub enum MemberChange {
    Command(Box<Command>),
    Operation(Operation),
}

impl MemberChange {
    /// # Errors
    /// If a broker id is invalid.
    pub fn parse(change: Change, time_ms: i64) -> Result<MemberChange, BrokerError> {
        let id = |id| parse_broker_id("broker_id", id);
        let command = |command| Ok(MemberChange::Command(Box::new(command)));
        let operation = match change {
            Change::TakeToken(broker) => {
                let broker = id(broker)?;
                return command(Command::TakeDisruptionToken { broker, time_ms });
            }
            Change::ReturnToken(broker) => {
                let broker = id(broker)?;
                return command(Command::ReturnDisruptionToken { broker });
            }
            Change::SetRack(v1::SetRack { broker_id, rack }) => {
                let broker = id(broker_id)?;
                return command(Command::SetRack { broker, rack });
            }
            Change::ScaleIn(v1::ScaleIn { broker_ids }) => {
                Operation::ScaleIn(broker_ids.into_iter().map(id).collect::<Result<_, _>>()?)
            }
            Change::Repair(v1::Repair { broker_ids }) => {
                Operation::Repair(broker_ids.into_iter().map(id).collect::<Result<_, _>>()?)
            }
            Change::Keep(broker) => Operation::Undrain(id(broker)?),
            Change::Replace(replace) => Operation::Replace {
                old: id(replace.broker_id)?,
                new: replace.replacement_id.map(id).transpose()?,
                last_copies: if replace.keep_last_copies {
                    LastCopies::Keep
                } else {
                    LastCopies::Reject
                },
            },
            Change::Rebalance(rebalance) if rebalance.leaders_only => {
                Operation::ElectPreferredLeaders
            }
            Change::Rebalance(_) => Operation::Rebalance,
        };
        Ok(MemberChange::Operation(operation))
    }
}

fn repair_progress(image: &Image, broker: BrokerId) -> v1::RepairProgress {
    let progress = RepairProgress::of(image, broker);
    v1::RepairProgress {
        movable: progress.movable as i32,
        copying: progress.copying as i32,
        without_host: progress.without_host as i32,
        without_source: progress.without_source as i32,
        at_risk: progress.at_risk as i32,
    }
}

/// Describes the members of an image. Public for the operator's simulation.
pub fn members_response(image: &Image, quorum_leader: Option<BrokerId>) -> v1::GetMembersResponse {
    let replaced = image.brokers().filter(|broker| broker.is_being_replaced());
    let lost: BTreeSet<PartitionKey> = replaced
        .flat_map(|it| image.last_copies_on(it.id))
        .collect();
    let mut assigned = BTreeSet::<BrokerId>::new();
    let mut lost_topics = BTreeMap::<BrokerId, BTreeSet<&str>>::new();
    let (mut syncing_count, mut unavailable_count) = (0, 0);
    for topic in image.all_topics() {
        for (index, partition) in (0..).map(PartitionIdx).zip(&topic.partitions) {
            if lost.contains(&topic.id.partition(index)) {
                for broker in &partition.replicas {
                    lost_topics
                        .entry(*broker)
                        .or_default()
                        .insert(topic.name.as_str());
                }
                continue;
            }
            assigned.extend(partition.final_replicas());
            let in_sync = partition.isr.len();
            syncing_count +=
                i32::from(!partition.moving_to.is_empty() || in_sync < partition.replicas.len());
            unavailable_count +=
                i32::from(partition.leader.is_none() || in_sync < topic.min_in_sync() as usize);
        }
    }
    let member = |broker: &Broker| {
        let (topics, is_assigned) = (lost_topics.get(&broker.id), assigned.contains(&broker.id));
        let last_copies = topics.filter(|_| broker.is_being_replaced());
        let named = last_copies.into_iter().flatten().take(LAST_COPY_TOPICS_MAX);
        v1::Member {
            broker_id: broker.id.0 as i32,
            node_name: broker.node_name.clone(),
            storage_id: broker.storage.to_string(),
            rack: broker.rack.clone(),
            fenced: broker.fenced,
            leaving: broker.admin_state == AdminState::Leaving,
            assigned: is_assigned || topics.is_some(),
            last_copy_topics: named.map(|it| (*it).to_owned()).collect(),
            only_last_copies: last_copies.is_some() && !is_assigned,
            repair: broker.fenced.then(|| repair_progress(image, broker.id)),
        }
    };
    let replica_counts = image
        .all_partitions()
        .map(|(_, it)| it.final_replicas().len());
    v1::GetMembersResponse {
        members: image.brokers().map(member).collect(),
        retired_storage_ids: image.retired_storage().map(|id| id.to_string()).collect(),
        quorum_leader: quorum_leader.map(|leader| leader.0 as i32),
        token_holder: image.disruption_token().map(|token| token.broker.0 as i32),
        any_may_stop: image.may_any_broker_stop(),
        holder_may_stop: image.may_token_holder_stop(),
        partitions_syncing: syncing_count,
        partitions_unavailable: unavailable_count,
        leaders_displaced: image.partitions_with_non_preferred_leader().count() as i32,
        topics_missing_replicas: image.topics_missing_replicas().count() as i32,
        replication_factor_max: replica_counts.max().unwrap_or(0) as i32,
    }
}
