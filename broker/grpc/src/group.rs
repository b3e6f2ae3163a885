//! `GroupService`.

use headwater_boxed::boxed;
use headwater_broker_service::facade::{GroupView, OffsetReset, PartitionView, ResetTo};
use headwater_broker_service::runtime::auth::{Action, Principal, Resource};
use headwater_broker_service::runtime::error::BrokerError;
use headwater_broker_service::runtime::limits::LIST_PAGE_SIZE_MAX;
use headwater_core::group::{
    Assignor, GroupDescription, GroupKind, GroupState, GroupSummary, MemberDescription,
};
use headwater_core::names::GroupKey;
use headwater_proto::v1;
use headwater_proto::v1::group_service_server::GroupService;
use tonic::{Request, Response, Status};

use super::{Service, convert, offsets, status};

#[boxed]
impl GroupService for Service {
    async fn list_groups(
        &self,
        request: Request<v1::ListGroupsRequest>,
    ) -> Result<Response<v1::ListGroupsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let namespace = Some(request.namespace.as_str()).filter(|namespace| !namespace.is_empty());
        let page_size =
            convert::non_negative_or("page_size", request.page_size, LIST_PAGE_SIZE_MAX)?
                .min(LIST_PAGE_SIZE_MAX);
        let mut after = match request.page_token.as_str() {
            "" => None,
            token => Some(parse_page_token(token)?),
        };
        let mut groups = Vec::new();
        // If too few groups of a page are in the requested states, fill it from the following
        // pages.
        let next_page_after = loop {
            let listed = self
                .broker
                .list_groups(&principal, namespace, after.as_ref(), page_size)
                .await?;
            let is_last = listed.len() < page_size;
            after = listed.last().map(|group| group.key.clone());
            let wire = listed
                .iter()
                .filter(|it| it.kind != GroupKind::Queue)
                .map(group_to_wire);
            let is_wanted = |group: &v1::Group| {
                request.states.is_empty() || request.states.contains(&group.state)
            };
            groups.extend(wire.filter(is_wanted));
            if is_last {
                break None;
            }
            if groups.len() >= page_size {
                break after;
            }
        };
        Ok(Response::new(v1::ListGroupsResponse {
            groups,
            next_page_token: next_page_after.map_or_else(String::new, |group| group.to_string()),
        }))
    }

    async fn get_group(
        &self,
        request: Request<v1::GetGroupRequest>,
    ) -> Result<Response<v1::GetGroupResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        let GroupView { group, partitions } = self.broker.group_view(&principal, &key).await?;
        let GroupDescription {
            summary, members, ..
        } = group;
        Ok(Response::new(v1::GetGroupResponse {
            group: Some(group_to_wire(&summary)),
            members: members
                .into_iter()
                .map(|member| self.member_to_wire(&principal, member))
                .collect(),
            partitions: partitions.into_iter().map(partition_to_wire).collect(),
        }))
    }

    async fn delete_group(
        &self,
        request: Request<v1::DeleteGroupRequest>,
    ) -> Result<Response<v1::DeleteGroupResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        self.broker.delete_group(&principal, &key).await?;
        Ok(Response::new(v1::DeleteGroupResponse {}))
    }

    async fn fetch_offsets(
        &self,
        request: Request<v1::FetchOffsetsRequest>,
    ) -> Result<Response<v1::FetchOffsetsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        let requested = &request.partitions;
        let partitions = if requested.is_empty() {
            None
        } else {
            Some(offsets::resolve_partitions(
                &self.broker,
                &principal,
                Action::Describe,
                requested,
            )?)
        };
        let offsets = self
            .broker
            .group_offsets(&principal, &key, partitions, false);
        let committed = offsets
            .await?
            .into_iter()
            .filter_map(|(partition, progress)| {
                let topic = self.broker.topic_of(partition)?;
                Some(offsets::to_wire(
                    topic,
                    partition.index,
                    &progress.committed()?,
                ))
            });
        let mut offsets: Vec<_> = committed.collect();
        offsets.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
        Ok(Response::new(v1::FetchOffsetsResponse { offsets }))
    }

    async fn commit_offsets(
        &self,
        request: Request<v1::CommitOffsetsRequest>,
    ) -> Result<Response<v1::CommitOffsetsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        let committed = offsets::commit(&self.broker, &principal, &key, None, request.offsets);
        let offsets = committed.await?;
        Ok(Response::new(v1::CommitOffsetsResponse { offsets }))
    }

    async fn delete_offsets(
        &self,
        request: Request<v1::DeleteOffsetsRequest>,
    ) -> Result<Response<v1::DeleteOffsetsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        convert::check_count("partitions", request.partitions.len())?;
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        let (broker, requested) = (&self.broker, &request.partitions);
        let partitions = offsets::resolve_partitions(broker, &principal, Action::Read, requested)?;
        let results = broker
            .delete_group_offsets(&principal, &key, partitions.clone())
            .await?;
        let deleted = partitions
            .into_iter()
            .zip(results)
            .map(|(partition, result)| v1::CommittedOffset {
                topic: broker.topic_of(partition).unwrap_or_default(),
                partition: partition.index as i32,
                error: result
                    .err()
                    .map(|rejection| status::entry_error(&rejection.into())),
            });
        let offsets = deleted.collect();
        Ok(Response::new(v1::DeleteOffsetsResponse { offsets }))
    }

    async fn reset_offsets(
        &self,
        request: Request<v1::ResetOffsetsRequest>,
    ) -> Result<Response<v1::ResetOffsetsResponse>, Status> {
        let principal = self.principal(&request);
        let request = request.into_inner();
        let key = self.broker.group_key(&request.namespace, &request.group)?;
        let to = match request.to {
            Some(v1::reset_offsets_request::To::Shift(by)) => ResetTo::Shift(by),
            Some(v1::reset_offsets_request::To::Position(position)) => {
                ResetTo::Position(convert::position(Some(position))?)
            }
            None => {
                return Err(BrokerError::invalid("to", "specify either position or shift").into());
            }
        };
        let (broker, requested) = (&self.broker, &request.partitions);
        let partitions = if requested.is_empty() {
            None
        } else {
            Some(offsets::resolve_partitions(
                broker,
                &principal,
                Action::Read,
                requested,
            )?)
        };
        let dry_run = request.validate_only;
        let resets = broker
            .reset_offsets(&principal, &key, partitions, to, dry_run)
            .await?;
        let mut offsets: Vec<_> = resets.into_iter().map(reset_to_wire).collect();
        offsets.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
        Ok(Response::new(v1::ResetOffsetsResponse { offsets }))
    }
}

impl Service {
    fn member_to_wire(&self, principal: &Principal, member: MemberDescription) -> v1::GroupMember {
        let subscription = &member.subscription;
        v1::GroupMember {
            member_id: member.id.to_string(),
            instance_id: member
                .instance
                .map_or_else(String::new, |id| id.to_string()),
            client_id: member.client.id,
            client_address: member.client.address,
            topics: subscription
                .topics()
                .iter()
                .filter(|it| self.broker.may_describe(principal, Resource::Topic(it)))
                .map(ToString::to_string)
                .collect(),
            pattern: subscription
                .pattern()
                .map_or_else(String::new, |pattern| pattern.as_str().to_owned()),
            session_timeout_ms: member.session_timeout_ms as i32,
            rebalance_timeout_ms: member.rebalance_timeout_ms as i32,
            epoch: member.epoch.0 as i64,
            assigned: offsets::by_topic(&self.broker, &member.assigned),
            revoking: offsets::by_topic(&self.broker, &member.revoking),
        }
    }
}

/// Parses a page token, which is the key of the previous page's last group.
fn parse_page_token(token: &str) -> Result<GroupKey, BrokerError> {
    let key = token
        .split_once('/')
        .map(|(namespace, name)| GroupKey::new(namespace, name));
    let message = "the token is not from ListGroups; leave it empty for the first page";
    key.and_then(Result::ok)
        .ok_or_else(|| BrokerError::invalid("page_token", message))
}

fn group_to_wire(group: &GroupSummary) -> v1::Group {
    let kind = match group.kind {
        GroupKind::Consumer | GroupKind::Mixed => v1::GroupKind::Consumer,
        GroupKind::Classic => v1::GroupKind::Classic,
        // The API's `GroupKind` has no value for queues. That enum is already released, and a
        // released enum must not get new values (ADR 44).
        GroupKind::Queue => v1::GroupKind::Unspecified,
    };
    let state = match group.state {
        GroupState::Empty => v1::GroupState::Empty,
        GroupState::Reconciling | GroupState::Preparing | GroupState::Completing => {
            v1::GroupState::Reconciling
        }
        GroupState::Stable => v1::GroupState::Stable,
    };
    let assignor = match group.assignor {
        Assignor::Sticky => v1::Assignor::Sticky,
        Assignor::Range => v1::Assignor::Range,
        Assignor::RoundRobin => v1::Assignor::RoundRobin,
    };
    v1::Group {
        namespace: group.key.namespace().to_owned(),
        name: group.key.name().to_owned(),
        kind: kind.into(),
        state: state.into(),
        epoch: group.epoch.0 as i64,
        members: group.member_count as i32,
        assignor: assignor.into(),
        empty_since_ms: group.empty_since_ms,
        protocol: match &group.classic_protocol {
            Some(agreed) => agreed.protocol.clone(),
            None if group.kind == GroupKind::Queue => "share".to_owned(),
            None => String::new(),
        },
    }
}

fn partition_to_wire(view: PartitionView) -> v1::GroupPartition {
    let topic = view.topic.to_string();
    let committed = view.committed.as_ref();
    let mut partition = v1::GroupPartition {
        committed: committed
            .map(|committed| offsets::to_wire(topic.clone(), view.partition, committed)),
        topic,
        partition: view.partition as i32,
        member_id: view
            .member
            .map_or_else(String::new, |member| member.to_string()),
        ..Default::default()
    };
    match view.lag {
        Ok(lag) => {
            partition.log_start_offset = lag.bounds.log_start.to_i64();
            partition.high_watermark = lag.bounds.high_watermark.to_i64();
            partition.lag = lag.records.map(|records| records as i64);
            partition.lag_ms = lag.age_ms.map(|ms| ms as i64);
        }
        Err(error) => partition.error = Some(status::entry_error(&error)),
    }
    partition
}

fn reset_to_wire(reset: OffsetReset) -> v1::ResetOffset {
    let to = reset.to.as_ref();
    v1::ResetOffset {
        topic: reset.partition.topic().to_string(),
        partition: reset.partition.key().index as i32,
        from_offset: reset.from.map(|offset| offset.to_i64()),
        to_offset: to.map_or(0, |offset| offset.to_i64()),
        error: to.err().map(status::entry_error),
    }
}
