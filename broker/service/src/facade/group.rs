//! Consumer groups: authorises requests and routes them to the group's coordinator.

mod classic;
mod consumer;
mod local;
mod offsets;
mod poll;
mod reset;
mod settings;
mod start;
mod view;

pub use classic::ClassicJoin;
use headwater_boxed::boxed;
use headwater_core::coordinator;
use headwater_core::group::{self, GroupSummary, Lookup, MemberId, Request, Response, queue};
use headwater_core::ids::{BrokerId, PartitionIdx, TopicId};
use headwater_core::limits::{GROUP_NAME_BYTES_MAX, GROUPS_TOPIC_PARTITIONS};
use headwater_core::metadata::{Command, CreateGroupsTopic, GROUPS_LEVEL};
use headwater_core::names::{GroupKey, KeyError};
use headwater_core::peer::Destination;
pub use poll::{PollRequest, Polled};
pub use reset::{OffsetReset, ResetTo};
pub use start::{FailedLookup, RemoteRead, StartPositions};
use uuid::Uuid;
pub use view::{GroupView, Lag, PartitionView};

use super::Broker;
use crate::group::{AssignmentWatch, is_redrive_progress};
use crate::peer::forward::CoordinatorRequest;
use crate::runtime::auth::{Action, Principal, Resource, ResourceKind};
use crate::runtime::error::BrokerError;
use crate::runtime::limits::LIST_PAGE_SIZE_MAX;

impl Broker {
    /// Parses a group name. An empty namespace selects the default one.
    pub fn group_key(&self, namespace: &str, name: &str) -> Result<GroupKey, BrokerError> {
        if name.is_empty() {
            let (what, max) = ("group's name", GROUP_NAME_BYTES_MAX);
            let error = KeyError::Empty { what, max };
            return Err(BrokerError::invalid("group", error.to_string()));
        }
        self.kafka_group_key(namespace, name)
    }

    /// Like `group_key`, but allows an empty name, because old Kafka clients commit offsets with an
    /// empty group id.
    pub fn kafka_group_key(&self, namespace: &str, name: &str) -> Result<GroupKey, BrokerError> {
        let namespace = match namespace {
            "" => &self.settings.default_namespace,
            explicit => explicit,
        };
        GroupKey::new(namespace, name).map_err(|error| {
            let field = match error {
                KeyError::Namespace { .. } => "namespace",
                _ => "group",
            };
            BrokerError::invalid(field, error.to_string())
        })
    }

    /// Authorises a request and sends it to the group's coordinator.
    #[boxed]
    pub async fn group_request(
        &self,
        principal: &Principal,
        group: &GroupKey,
        request: Request,
    ) -> Result<Response, BrokerError> {
        let action = match &request {
            Request::Queue(queue::Request::Topics) => Action::Describe,
            Request::Join(_)
            | Request::Heartbeat(_)
            | Request::Leave(_)
            | Request::Commit { .. }
            | Request::CommitInTransaction(_)
            | Request::CommitMirrored(_)
            | Request::Classic(_)
            | Request::Consumer(_)
            | Request::Queue(_) => Action::Read,
            Request::FetchOffsets { .. } | Request::Describe => Action::Describe,
            Request::DeleteOffsets(_) | Request::Delete => Action::Delete,
        };
        self.authorize(principal, action, Resource::Group(group))?;
        let route = match group::look_up(&self.image(), group, &request) {
            Lookup::Coordinator(route) => route,
            Lookup::Respond(response) => return Ok(response?),
            Lookup::NeedsUpgrade(rejected) => return Err(rejected.into()),
        };
        self.prepare_route(route).await?;
        let may_change_queue = matches!(
            request,
            Request::Queue(
                queue::Request::Subscribe(_)
                    | queue::Request::Reset(_)
                    | queue::Request::CopyStarts(_)
            ) | Request::DeleteOffsets(_)
                | Request::Delete
        );
        let query = CoordinatorRequest::Group(group.clone(), request);
        let response = self
            .query_coordinator(principal, route.partition, query)
            .await;
        if may_change_queue {
            self.forget_queue(group);
        }
        response
    }

    /// Creates the groups topic if it is missing and another broker could become a coordinator.
    #[boxed]
    pub async fn place_coordinators(&self) -> Result<(), BrokerError> {
        let image = self.image();
        if image.groups_topic().is_some() || image.brokers().nth(1).is_none() {
            return Ok(());
        }
        self.metadata.raise_feature_level(GROUPS_LEVEL).await?;
        self.create_groups_topic().await
    }

    /// Raises the feature level and creates the groups topic, as far as the route needs it.
    pub(super) async fn prepare_route(&self, route: coordinator::Route) -> Result<(), BrokerError> {
        if let Some(level) = route.feature_level {
            self.metadata.raise_feature_level(level).await?;
        }
        if route.creates_topic {
            self.create_groups_topic().await?;
        }
        Ok(())
    }

    /// Sends a query to the local or remote coordinator of a partition of the groups topic.
    pub(super) async fn query_coordinator(
        &self,
        principal: &Principal,
        partition: PartitionIdx,
        query: CoordinatorRequest,
    ) -> Result<Response, BrokerError> {
        let leader = self.coordinator(partition);
        // The local coordinator rejects the query itself if it is not running.
        let response = match self.router().route(leader, true, principal.is_direct()) {
            Destination::Local | Destination::Offline => {
                self.query_local_coordinator(partition, query).await
            }
            Destination::Forward(leader) => {
                let forwarding = self.forwarding();
                forwarding.call_coordinator(leader, partition, query).await
            }
            Destination::Redirect(leader) => {
                let address = self.client_address(leader);
                return Err(BrokerError::NotCoordinator { leader, address });
            }
        };
        Ok(response?)
    }

    /// Subscribes a member's connection to its new assignments.
    pub fn watch_assignments(&self, group: GroupKey, member: MemberId) -> AssignmentWatch {
        self.groups.watch_assignments(group, member)
    }

    /// Returns the group's coordinator, or `None` if it currently has none.
    pub fn coordinator_of(&self, group: &GroupKey) -> Option<BrokerId> {
        self.coordinator(group.partition(GROUPS_TOPIC_PARTITIONS))
    }

    /// Returns the coordinator for a partition of the groups topic, or `None` if it currently has
    /// none.
    pub fn coordinator(&self, partition: PartitionIdx) -> Option<BrokerId> {
        coordinator::coordinator_of(&self.image(), partition)
    }

    /// Lists up to `max` groups visible to the principal whose keys sort after `after`. Covers all
    /// brokers for a proxied client. For a client that connects to each broker directly, covers
    /// only the groups that this broker coordinates.
    #[boxed]
    pub async fn list_groups(
        &self,
        principal: &Principal,
        namespace: Option<&str>,
        after: Option<&GroupKey>,
        max: usize,
    ) -> Result<Vec<GroupSummary>, BrokerError> {
        if !self
            .image()
            .security()
            .may_describe_any(&principal.identity(), ResourceKind::Group)
        {
            return Ok(Vec::new());
        }
        let (mut visible, mut after) = (Vec::new(), after.cloned());
        loop {
            // The list also has groups that the caller may not see, such as those of other tenants.
            // They are filtered out afterwards, and there may be many. So request large pages even
            // if `max` is small, which saves requests.
            let wanted = max.max(LIST_PAGE_SIZE_MAX);
            let groups = self
                .all_groups(principal, namespace, after.as_ref(), wanted)
                .await?;
            let is_last = groups.len() < wanted;
            after = groups.last().map(|group| group.key.clone());
            visible.extend(
                groups
                    .into_iter()
                    .filter(|group| self.is_listed(principal, group)),
            );
            if is_last || visible.len() >= max {
                visible.truncate(max);
                return Ok(visible);
            }
        }
    }

    /// Lists the queues of all tenants, including those that store the progress of redrives.
    #[boxed]
    pub(super) async fn all_queue_keys(&self) -> Result<Vec<GroupKey>, BrokerError> {
        let principal = Principal::local();
        let mut keys = Vec::new();
        let mut after = None;
        loop {
            let page = self
                .all_groups(&principal, None, after.as_ref(), LIST_PAGE_SIZE_MAX)
                .await?;
            after = page.get(LIST_PAGE_SIZE_MAX - 1).map(|it| it.key.clone());
            let queues = page
                .into_iter()
                .filter(|it| it.kind == group::GroupKind::Queue);
            keys.extend(queues.map(|it| it.key));
            if after.is_none() {
                return Ok(keys);
            }
        }
    }

    pub(super) fn is_listed(&self, principal: &Principal, group: &GroupSummary) -> bool {
        !is_redrive_progress(group) && self.may_describe(principal, Resource::Group(&group.key))
    }

    /// Like `list_groups`, but includes groups that are not visible to the principal.
    async fn all_groups(
        &self,
        principal: &Principal,
        namespace: Option<&str>,
        after: Option<&GroupKey>,
        max: usize,
    ) -> Result<Vec<GroupSummary>, BrokerError> {
        if self.image().groups_topic().is_none() {
            return Ok(Vec::new());
        }
        let own_id = Some(self.identity.broker_id);
        let is_included = |partition: &u32| {
            !principal.is_direct() || self.coordinator(PartitionIdx(*partition)) == own_id
        };
        let lists = (0..GROUPS_TOPIC_PARTITIONS)
            .filter(is_included)
            .map(|partition| {
                let query = CoordinatorRequest::List {
                    namespace: namespace.map(str::to_owned),
                    after: after.cloned(),
                    max,
                };
                self.query_coordinator(principal, PartitionIdx(partition), query)
            });
        let mut groups = Vec::new();
        for response in futures::future::try_join_all(lists).await? {
            if let Response::Groups(page) = response {
                groups.extend(page.into_iter().map(|it| it.summary));
            }
        }
        groups.sort_by(|a, b| a.key.cmp(&b.key));
        groups.truncate(max);
        Ok(groups)
    }

    /// Creates the internal topic that stores group state.
    async fn create_groups_topic(&self) -> Result<(), BrokerError> {
        let create = CreateGroupsTopic {
            id: TopicId(Uuid::new_v4()),
            create_time_ms: self.clock.now().wall_ms,
        };
        self.metadata
            .propose_idempotent(Command::CreateGroupsTopic(create))
            .await?;
        Ok(())
    }
}
