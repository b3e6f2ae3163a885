//! Fake brokers and their quorum. Replicas take two rounds to catch up.

use futures::stream::BoxStream;
use headwater_core::metadata::{COMPACTION_LEVEL, OPERATOR_LEVEL};
use headwater_proto::internal::v1::change_members_request::Change;
use headwater_proto::internal::v1::{
    BrokerState, GetBrokerResponse, GetMembersResponse, JoinClusterRequest, Member,
};
use headwater_proto::v1;
use serde_json::json;
use uuid::Uuid;

use super::{Connection, World, pod_path};
use crate::brokers::{BrokerEndpoint, BrokerError, Brokers, ResponseFuture};
use crate::fake::unexpected_call;

const SYNC_ROUNDS: i32 = 2;

fn pod_of(endpoint: &BrokerEndpoint) -> &str {
    endpoint.address.trim_end_matches(":7651")
}

fn rejected(reason: &str) -> Result<(), BrokerError> {
    let (reason, message) = (reason.to_owned(), String::new());
    Err(BrokerError::Rejected { reason, message })
}

impl World {
    pub(super) fn run_brokers(&mut self) {
        let mut quorum = std::mem::take(&mut self.quorum);
        quorum.partitions_syncing =
            (quorum.partitions_syncing - i32::from(!self.is_replication_stuck)).max(0);
        for member in &mut quorum.members {
            member.fenced = self.storage_id(&member.node_name).as_ref() != Some(&member.storage_id);
            if !member.fenced {
                let pod = self.objects.get_mut(&pod_path(&member.node_name)).unwrap();
                pod["status"]["conditions"] = json!([{"type": "Ready", "status": "True"}]);
            } else if member.assigned {
                (
                    quorum.token_holder,
                    quorum.partitions_syncing,
                    quorum.leaders_displaced,
                ) = (None, SYNC_ROUNDS, 1);
            }
        }
        let is_synced = quorum.partitions_syncing == 0;
        let removed = quorum
            .members
            .extract_if(.., |member| is_synced && member.leaving && !member.assigned);
        quorum
            .retired_storage_ids
            .extend(removed.map(|member| member.storage_id));
        let live: Vec<i32> = quorum
            .members
            .iter()
            .filter(|member| !member.fenced)
            .map(|member| member.broker_id)
            .collect();
        let leader = quorum
            .quorum_leader
            .filter(|id| live.contains(id))
            .or(live.first().copied());
        quorum.quorum_leader = leader.filter(|_| 2 * live.len() > quorum.members.len());
        quorum.any_may_stop = is_synced && quorum.token_holder.is_none();
        self.quorum = quorum;
    }

    fn describe(&self, pod: &str) -> GetBrokerResponse {
        let storage_id = self.storage_id(pod).unwrap();
        let mut members = self.quorum.members.iter();
        let member = members.find(|member| member.storage_id == storage_id);
        let disk_empty = member.is_none() && !self.quorum.retired_storage_ids.contains(&storage_id);
        let state = if disk_empty {
            BrokerState::Unformed
        } else {
            BrokerState::Serving
        };
        GetBrokerResponse {
            state: state.into(),
            node_name: pod.to_owned(),
            version: String::new(),
            feature_level_max: if self.has_old_brokers {
                OPERATOR_LEVEL
            } else {
                COMPACTION_LEVEL
            } as i32,
            cluster_id: self
                .cluster_id
                .clone()
                .filter(|_| !disk_empty)
                .unwrap_or_default(),
            broker_id: member.map(|member| member.broker_id),
            storage_id,
            disk_empty,
            ..self.describe_security(pod)
        }
    }

    fn register(&mut self, pod: &str, storage_id: String) -> i32 {
        let members = &mut self.quorum.members;
        assert!(
            members
                .iter()
                .all(|other| other.node_name != pod || other.leaving),
            "{pod} is taken"
        );
        let broker_id = (members.len() + self.quorum.retired_storage_ids.len() + 1) as i32;
        members.push(Member {
            broker_id,
            node_name: pod.to_owned(),
            storage_id,
            assigned: true,
            ..Member::default()
        });
        broker_id
    }

    fn member(&mut self, id: i32) -> &mut Member {
        self.quorum
            .members
            .iter_mut()
            .find(|member| member.broker_id == id)
            .unwrap()
    }

    fn reassign(&mut self, id: i32, leaving: bool, assigned: bool) {
        let member = self.member(id);
        (member.leaving, member.assigned) = (leaving, assigned);
        self.quorum.partitions_syncing = SYNC_ROUNDS;
    }

    fn change_members(&mut self, change: Change) -> Result<(), BrokerError> {
        let quorum = &mut self.quorum;
        match change {
            Change::TakeToken(id) if quorum.any_may_stop || quorum.token_holder == Some(id) => {
                quorum.token_holder = Some(id)
            }
            Change::TakeToken(_) => return rejected("DISRUPTION_UNSAFE"),
            Change::ReturnToken(_) => quorum.token_holder = None,
            Change::Rebalance(_) => quorum.leaders_displaced = 0,
            Change::SetRack(set) => self.member(set.broker_id).rack = set.rack,
            Change::ScaleIn(_) | Change::Replace(_) if self.holds_last_replicas => {
                return rejected("LAST_COPY");
            }
            Change::ScaleIn(leaving) => leaving
                .broker_ids
                .into_iter()
                .for_each(|id| self.reassign(id, true, false)),
            Change::Keep(id) => self.reassign(id, false, true),
            Change::Replace(replace) => {
                assert!(self.member(replace.broker_id).fenced);
                self.reassign(replace.broker_id, true, replace.replacement_id.is_none());
            }
        }
        Ok(())
    }
}

impl Brokers for Connection {
    fn describe_broker(&self, endpoint: &BrokerEndpoint) -> ResponseFuture<GetBrokerResponse> {
        self.call(false, |world| {
            world.check_credentials(pod_of(endpoint), endpoint)?;
            Ok(world.describe(pod_of(endpoint)))
        })
    }

    fn security(&self, _: &BrokerEndpoint) -> ResponseFuture<v1::GetSecurityResponse> {
        self.call(false, |world| Ok(world.get_security()))
    }

    fn declare_security(
        &self,
        _: &BrokerEndpoint,
        owner: String,
        changes: Vec<v1::SecurityChange>,
    ) -> ResponseFuture<bool> {
        // Repeated in every reconciliation, so not a crash point.
        self.call(false, |world| Ok(world.declare(owner, changes)))
    }

    fn form_cluster(
        &self,
        endpoint: &BrokerEndpoint,
        cluster: Uuid,
        storage: String,
    ) -> ResponseFuture<i32> {
        self.call(true, |world| {
            assert_eq!(
                world.cluster_id.replace(cluster.to_string()),
                None,
                "a second cluster"
            );
            Ok(world.register(pod_of(endpoint), storage))
        })
    }

    fn join_cluster(
        &self,
        endpoint: &BrokerEndpoint,
        request: JoinClusterRequest,
    ) -> ResponseFuture<()> {
        self.call(true, |world| {
            assert_eq!(world.cluster_id, Some(request.cluster_id));
            world.register(pod_of(endpoint), request.storage_id);
            Ok(())
        })
    }

    fn members(&self, _: &BrokerEndpoint) -> ResponseFuture<GetMembersResponse> {
        self.call(false, |world| Ok(world.quorum.clone()))
    }

    fn change_members(&self, _: &BrokerEndpoint, change: Change) -> ResponseFuture<()> {
        self.call(true, |world| world.change_members(change))
    }

    fn check_configuration(&self, _: &BrokerEndpoint, file: String) -> ResponseFuture<Vec<String>> {
        let unknown = file.lines().filter(|line| line.starts_with("unknown"));
        self.call(false, |_| Ok(unknown.map(str::to_owned).collect()))
    }

    fn findings(&self, _: &BrokerEndpoint) -> ResponseFuture<Vec<v1::Finding>> {
        self.call(false, |_| Ok(Vec::new()))
    }

    fn upgrade_cluster(
        &self,
        _: &BrokerEndpoint,
        request: v1::UpgradeClusterRequest,
    ) -> ResponseFuture<v1::UpgradePlan> {
        self.call(!request.validate_only, |world| {
            if world.has_old_brokers {
                rejected("")?;
            }
            let target_level = COMPACTION_LEVEL as i32;
            let plan = v1::UpgradePlan {
                current_level: target_level - i32::from(!world.waiting_topics.is_empty()),
                target_level,
                outdated_brokers: Vec::new(),
                compacted_topics: world.waiting_topics.clone(),
            };
            if !request.validate_only {
                assert_eq!(request.feature_level, target_level);
                world.waiting_topics.clear();
            }
            Ok(plan)
        })
    }

    fn topic(&self, _: &BrokerEndpoint, _: String) -> ResponseFuture<Option<v1::Topic>> {
        unexpected_call()
    }

    fn create_topic(&self, _: &BrokerEndpoint, _: v1::Topic) -> ResponseFuture<v1::Topic> {
        unexpected_call()
    }

    fn update_topic(
        &self,
        _: &BrokerEndpoint,
        _: v1::Topic,
        _: Vec<String>,
    ) -> ResponseFuture<v1::Topic> {
        unexpected_call()
    }

    fn dry_run_update_topic(
        &self,
        _: &BrokerEndpoint,
        _: v1::Topic,
        _: Vec<String>,
    ) -> ResponseFuture<v1::Topic> {
        unexpected_call()
    }

    fn delete_topic(&self, _: &BrokerEndpoint, _: String, _: String) -> ResponseFuture<bool> {
        unexpected_call()
    }

    fn partitions(&self, _: &BrokerEndpoint, _: String) -> ResponseFuture<Vec<v1::Partition>> {
        unexpected_call()
    }

    fn watch_metadata(
        &self,
        _: &BrokerEndpoint,
    ) -> BoxStream<'static, Result<v1::Metadata, BrokerError>> {
        Box::pin(futures::stream::empty())
    }
}
