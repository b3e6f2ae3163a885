//! `ClusterService`.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_boxed::boxed;
use headwater_broker_service::facade::{Broker, nearest_follower};
use headwater_broker_service::peer::fan_out::report_timeout;
use headwater_broker_service::runtime::auth::{Action, Principal, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::{MESSAGE_BYTES_MAX, REQUEST_PARTITIONS_MAX};
use headwater_core::ids::BrokerId;
use headwater_core::metadata::{AdminState, Image, Topic};
use headwater_core::placement::Operation;
use headwater_log::PartitionKey;
use headwater_proto::v1;
use headwater_proto::v1::cluster_service_server::ClusterService;
use tonic::codegen::BoxStream;
use tonic::{Request, Response, Status};

use super::{Service, convert};

#[boxed]
impl ClusterService for Service {
    async fn get_cluster(
        &self,
        request: Request<v1::GetClusterRequest>,
    ) -> Result<Response<v1::GetClusterResponse>, Status> {
        let (principal, image) = (self.principal(&request), self.broker.image());
        let sees_all = self.broker.may_describe(&principal, Resource::Cluster);
        let is_visible = |it: &&Topic| {
            sees_all
                || self
                    .broker
                    .may_describe(&principal, Resource::Topic(&it.name))
        };
        let topics: Vec<&Topic> = image.topics().filter(is_visible).collect();
        let partitions = image
            .all_topics()
            .filter(is_visible)
            .flat_map(|it| &it.partitions);
        let moving = partitions.filter(|partition| !partition.moving_to.is_empty());
        let partition_count: usize = topics.iter().map(|topic| topic.partitions.len()).sum();
        Ok(Response::new(v1::GetClusterResponse {
            cluster_id: self.broker.cluster_id().to_string(),
            broker_id: self.broker.id().0 as i32,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            metadata_revision: image.revision().0 as i64,
            feature_level: image.feature_level() as i32,
            default_namespace: self.broker.default_namespace().to_owned(),
            batch_bytes_max: MESSAGE_BYTES_MAX as i64,
            topics: topics.len() as i32,
            partitions: partition_count as i32,
            brokers: image.brokers().count() as i32,
            partitions_moving: moving.count() as i32,
            in_quorum: Some(self.broker.in_quorum()),
        }))
    }

    async fn list_brokers(
        &self,
        request: Request<v1::ListBrokersRequest>,
    ) -> Result<Response<v1::ListBrokersResponse>, Status> {
        let principal = self.principal(&request);
        let image = self.broker.image();
        let mut names = Vec::new();
        if self.broker.may_describe(&principal, Resource::Cluster) {
            names.extend(image.brokers().map(|it| v1::BrokerName {
                broker_id: it.id.0 as i32,
                node_name: it.node_name.clone(),
            }));
        }
        let brokers = brokers(&self.broker, &principal, &image);
        Ok(Response::new(v1::ListBrokersResponse { brokers, names }))
    }

    async fn find_nearest_broker(
        &self,
        request: Request<v1::FindNearestBrokerRequest>,
    ) -> Result<Response<v1::FindNearestBrokerResponse>, Status> {
        let cluster_id = self.broker.cluster_id().to_string();
        let expected = &request.get_ref().cluster_id;
        if !expected.is_empty() && *expected != cluster_id {
            let message = format!("this broker belongs to another cluster, {cluster_id}");
            return Err(BrokerError::invalid("cluster_id", message).into());
        }
        let nearest_address = self.broker.nearest_address(&self.principal(&request));
        Ok(Response::new(v1::FindNearestBrokerResponse {
            nearest_address: nearest_address.unwrap_or_default(),
            cluster_id,
        }))
    }

    async fn get_broker_settings(
        &self,
        request: Request<v1::GetBrokerSettingsRequest>,
    ) -> Result<Response<v1::GetBrokerSettingsResponse>, Status> {
        let principal = self.principal(&request);
        let timeout = report_timeout(&request);
        let own_id = self.broker.id().0 as usize;
        let id = convert::non_negative_or("broker_id", request.get_ref().broker_id, own_id)?;
        let reports = self.broker.reports();
        let settings = reports.broker_settings(&principal, BrokerId(id as u32), timeout);
        Ok(Response::new(settings.await?))
    }

    async fn get_metadata(
        &self,
        request: Request<v1::GetMetadataRequest>,
    ) -> Result<Response<v1::GetMetadataResponse>, Status> {
        let principal = self.principal(&request);
        let v1::GetMetadataRequest { topics, rack } = request.into_inner();
        let metadata = metadata(&self.broker, &principal, &topics)?;
        Ok(Response::new(v1::GetMetadataResponse {
            nearest_replicas: nearest_replicas(&self.broker, &principal, &metadata, &rack),
            metadata: Some(metadata),
            quorum_lost: self.broker.has_lost_quorum(),
        }))
    }

    type WatchMetadataStream = BoxStream<v1::WatchMetadataResponse>;

    async fn watch_metadata(
        &self,
        request: Request<v1::WatchMetadataRequest>,
    ) -> Result<Response<BoxStream<v1::WatchMetadataResponse>>, Status> {
        let principal = self.principal(&request);
        let topics = request.into_inner().topics;
        check_topics(&topics)?;
        let mut changes = self.broker.watch_topology();
        changes.mark_changed();
        let changes = (changes, self.broker.watch_security());
        let state = (self.broker.clone(), changes, self.broker.draining());
        let stream = futures::stream::unfold(state, move |(broker, mut changes, mut draining)| {
            let (principal, topics) = (principal.clone(), topics.clone());
            async move {
                tokio::select! {
                    changed = changes.0.changed() => changed.ok()?,
                    changed = changes.1.changed() => changed.ok()?,
                    _ = draining.wait_for(|draining| *draining) => return None,
                }
                let session = broker.check_session(&principal).map_err(BrokerError::from);
                let response = session
                    .and_then(|()| metadata(&broker, &principal, &topics))
                    .map(|metadata| v1::WatchMetadataResponse {
                        metadata: Some(metadata),
                    })
                    .map_err(Status::from);
                Some((response, (broker, changes, draining)))
            }
        });
        Ok(Response::new(Box::pin(stream)))
    }

    async fn get_health(
        &self,
        request: Request<v1::GetHealthRequest>,
    ) -> Result<Response<v1::GetHealthResponse>, Status> {
        let (principal, timeout) = (self.principal(&request), report_timeout(&request));
        let health = self.broker.reports().health(&principal, timeout).await?;
        Ok(Response::new(health))
    }

    async fn get_overview(
        &self,
        request: Request<v1::GetOverviewRequest>,
    ) -> Result<Response<v1::GetOverviewResponse>, Status> {
        let (principal, timeout) = (self.principal(&request), report_timeout(&request));
        let reports = self.broker.reports();
        let overview = reports.overview(&principal, request.into_inner(), timeout);
        Ok(Response::new(overview.await?))
    }

    async fn drain_broker(
        &self,
        request: Request<v1::DrainBrokerRequest>,
    ) -> Result<Response<v1::DrainBrokerResponse>, Status> {
        let principal = self.principal(&request);
        let v1::DrainBrokerRequest {
            broker_id,
            validate_only,
        } = request.into_inner();
        let plan = self.operate_on(&principal, Operation::Drain, broker_id, validate_only);
        Ok(Response::new(v1::DrainBrokerResponse { plan: plan.await? }))
    }

    async fn undrain_broker(
        &self,
        request: Request<v1::UndrainBrokerRequest>,
    ) -> Result<Response<v1::UndrainBrokerResponse>, Status> {
        let principal = self.principal(&request);
        let v1::UndrainBrokerRequest {
            broker_id,
            validate_only,
        } = request.into_inner();
        let plan = self.operate_on(&principal, Operation::Undrain, broker_id, validate_only);
        Ok(Response::new(v1::UndrainBrokerResponse {
            plan: plan.await?,
        }))
    }

    async fn decommission_broker(
        &self,
        request: Request<v1::DecommissionBrokerRequest>,
    ) -> Result<Response<v1::DecommissionBrokerResponse>, Status> {
        let principal = self.principal(&request);
        let v1::DecommissionBrokerRequest {
            broker_id,
            validate_only,
        } = request.into_inner();
        let plan = self.operate_on(
            &principal,
            Operation::Decommission,
            broker_id,
            validate_only,
        );
        Ok(Response::new(v1::DecommissionBrokerResponse {
            plan: plan.await?,
        }))
    }

    async fn replace_broker(
        &self,
        request: Request<v1::ReplaceBrokerRequest>,
    ) -> Result<Response<v1::ReplaceBrokerResponse>, Status> {
        Ok(Response::new(self.replace(request).await?))
    }

    async fn rebalance_partitions(
        &self,
        request: Request<v1::RebalancePartitionsRequest>,
    ) -> Result<Response<v1::RebalancePartitionsResponse>, Status> {
        let principal = self.principal(&request);
        let validate_only = request.into_inner().validate_only;
        let response = self.rebalance(&principal, validate_only).await?;
        Ok(Response::new(response))
    }

    async fn move_partition(
        &self,
        request: Request<v1::MovePartitionRequest>,
    ) -> Result<Response<v1::MovePartitionResponse>, Status> {
        Ok(Response::new(self.start_partition_move(request).await?))
    }

    async fn elect_leader(
        &self,
        request: Request<v1::ElectLeaderRequest>,
    ) -> Result<Response<v1::ElectLeaderResponse>, Status> {
        Ok(Response::new(self.elect(request).await?))
    }

    async fn upgrade_cluster(
        &self,
        request: Request<v1::UpgradeClusterRequest>,
    ) -> Result<Response<v1::UpgradeClusterResponse>, Status> {
        Ok(Response::new(self.upgrade(request).await?))
    }

    async fn resume_cleanup(
        &self,
        request: Request<v1::ResumeCleanupRequest>,
    ) -> Result<Response<v1::ResumeCleanupResponse>, Status> {
        let principal = self.principal(&request);
        let validate_only = request.get_ref().validate_only;
        let was_paused = self
            .broker
            .resume_cleanup(&principal, validate_only)
            .await?;
        Ok(Response::new(v1::ResumeCleanupResponse { was_paused }))
    }

    async fn clear_findings(
        &self,
        request: Request<v1::ClearFindingsRequest>,
    ) -> Result<Response<v1::ClearFindingsResponse>, Status> {
        let principal = self.principal(&request);
        let cleared = self.broker.clear_findings(&principal, request.into_inner());
        Ok(Response::new(cleared.await?))
    }

    async fn get_quorum(
        &self,
        request: Request<v1::GetQuorumRequest>,
    ) -> Result<Response<v1::GetQuorumResponse>, Status> {
        self.authorize_cluster(&request)?;
        let (principal, timeout) = (self.principal(&request), report_timeout(&request));
        let status = self
            .broker
            .reports()
            .quorum_status(&principal, timeout)
            .await;
        Ok(Response::new(status))
    }
}

impl Service {
    pub(super) fn authorize_cluster<T>(&self, request: &Request<T>) -> Result<(), BrokerError> {
        let principal = self.principal(request);
        self.broker
            .authorize(&principal, Action::Describe, Resource::Cluster)
    }
}

fn check_topics(topics: &[String]) -> Result<(), BrokerError> {
    if topics.is_empty() || topics.len() <= REQUEST_PARTITIONS_MAX {
        return Ok(());
    }
    convert::check_count("topics", topics.len())
}

/// A caller that may not describe the cluster gets only what it needs to find leaders. A client of
/// the external listener gets no addresses, because it can reach none of them.
fn brokers(broker: &Broker, principal: &Principal, image: &Image) -> Vec<v1::Broker> {
    let sees_all = broker.may_describe(principal, Resource::Cluster);
    let own_id = broker.id();
    let space = broker.disk_space();
    let to_wire = |registered: &headwater_core::metadata::Broker| {
        let is_self = registered.id == own_id;
        let public = v1::Broker {
            broker_id: registered.id.0 as i32,
            address: if principal.is_external() {
                String::new()
            } else {
                broker.client_address(registered.id)
            },
            state: if registered.fenced {
                v1::BrokerState::Fenced.into()
            } else {
                v1::BrokerState::Live.into()
            },
            rack: registered.rack.clone(),
            ..v1::Broker::default()
        };
        if !sees_all {
            return public;
        }
        let leader_count = image
            .topics()
            .flat_map(|topic| &topic.partitions)
            .filter(|partition| partition.leader == Some(registered.id))
            .count();
        v1::Broker {
            broker_epoch: registered.epoch.0 as i64,
            storage_id: registered.storage.to_string(),
            version: registered.version.clone(),
            leaders: leader_count as i32,
            disk_total_bytes: is_self.then_some(space.total_bytes as i64),
            disk_free_bytes: is_self.then_some(space.free_bytes as i64),
            duty: match registered.admin_state {
                AdminState::Active => v1::BrokerDuty::Full.into(),
                AdminState::Drained => v1::BrokerDuty::Drained.into(),
                AdminState::Leaving => v1::BrokerDuty::Leaving.into(),
            },
            replicas: registered.replica_count as i32,
            ..public
        }
    };
    image.brokers().map(to_wire).collect()
}

fn metadata(
    broker: &Arc<Broker>,
    principal: &Principal,
    topics: &[String],
) -> Result<v1::Metadata, BrokerError> {
    check_topics(topics)?;
    let image = broker.image();
    let mut metadata = v1::Metadata {
        cluster_id: broker.cluster_id().to_string(),
        revision: image.revision().0 as i64,
        brokers: brokers(broker, principal, &image),
        ..Default::default()
    };
    if topics.is_empty() {
        let visible = image
            .topics()
            .filter(|topic| broker.may_describe(principal, Resource::Topic(&topic.name)));
        metadata.topics = visible.map(|topic| topic_to_wire(broker, topic)).collect();
        return Ok(metadata);
    }
    // Deduplicate the names. Otherwise a small request that repeats a name would get a huge
    // response.
    let mut seen = BTreeSet::new();
    for name in topics.iter().filter(|name| seen.insert(*name)) {
        match broker.get_topic(principal, name) {
            Ok(topic) => metadata.topics.push(topic_to_wire(broker, &topic)),
            Err(BrokerError::TopicNotFound { topic, .. }) => metadata.missing_topics.push(topic),
            Err(error) => return Err(error),
        }
    }
    Ok(metadata)
}

fn nearest_replicas(
    broker: &Broker,
    principal: &Principal,
    metadata: &v1::Metadata,
    rack: &str,
) -> Vec<v1::NearestReplica> {
    let (image, mut replicas) = (broker.image(), Vec::new());
    for topic in metadata.topics.iter().filter(|_| !rack.is_empty()) {
        let Ok(id) = topic.topic_id.parse() else {
            continue;
        };
        replicas.extend((0..topic.partitions.len() as u32).filter_map(|index| {
            let key = PartitionKey { topic: id, index };
            let follower = nearest_follower(&image, principal, key, rack)?;
            Some(v1::NearestReplica {
                topic: topic.name.clone(),
                partition: index as i32,
                broker_id: follower.0 as i32,
            })
        }));
    }
    replicas
}

fn topic_to_wire(broker: &Broker, topic: &Topic) -> v1::TopicMetadata {
    let partition =
        |(index, partition): (usize, &headwater_core::metadata::Partition)| v1::PartitionMetadata {
            partition: index as i32,
            leader: partition.leader.map_or(-1, |leader| leader.0 as i32),
            leader_epoch: partition.leader_epoch.0 as i32,
            replicas: convert::broker_ids(&partition.replicas),
            in_sync_replicas: convert::broker_ids(&partition.isr),
            moving_to: convert::broker_ids(&partition.moving_to),
        };
    v1::TopicMetadata {
        name: topic.name.to_string(),
        topic_id: topic.id.to_string(),
        partitions: topic.partitions.iter().enumerate().map(partition).collect(),
        message_bytes_max: broker.effective_config(topic).message_bytes_max as i64,
        revision: topic.revision.0 as i64,
    }
}
