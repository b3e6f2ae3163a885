//! Lists groups and their sampled lag. If some coordinators are unavailable, the result is partial
//! instead of an error.

use futures::future::join_all;
use headwater_boxed::boxed;
use headwater_core::group::{GroupSummary, Response};
use headwater_core::ids::PartitionIdx;
use headwater_core::limits::GROUPS_TOPIC_PARTITIONS;
use headwater_core::metadata::RECOVERY_LEVEL;
use headwater_core::names::GroupKey;
use tokio::time::timeout;

use super::Broker;
use crate::peer::forward::CoordinatorRequest;
use crate::peer::replica_service::{LagSelection, LocalReplicas as _, TopicLag};
use crate::runtime::auth::{Principal, Resource, ResourceKind};
use crate::runtime::limits::{LIST_PAGE_SIZE_MAX, REPORT_TIMEOUT};

#[derive(Default)]
pub struct GroupListing {
    /// Sorted by key.
    pub groups: Vec<GroupSummary>,
    /// The partitions of the groups topic whose coordinator is unavailable. Their groups are
    /// missing from the list.
    pub unavailable: Vec<PartitionIdx>,
    /// Whether a coordinator may have more groups.
    pub is_truncated: bool,
}

pub struct SampledLags {
    pub lags: Vec<TopicLag>,
    /// Whether every coordinator has responded.
    pub is_complete: bool,
}

impl Broker {
    /// Lists the groups that the caller may see and whose keys contain `filter`. Returns at most
    /// `max` groups per coordinator.
    #[boxed]
    pub async fn list_reachable_groups(
        &self,
        principal: &Principal,
        filter: &str,
        after: Option<&GroupKey>,
        max: usize,
    ) -> GroupListing {
        let image = self.image();
        let mut listing = GroupListing::default();
        let may_see_any = image
            .security()
            .may_describe_any(&principal.identity(), ResourceKind::Group);
        if image.groups_topic().is_none() || !may_see_any {
            return listing;
        }
        let list = |partition| async move {
            let mut groups = Vec::new();
            let mut after = after.cloned();
            loop {
                let query = CoordinatorRequest::List {
                    namespace: None,
                    after,
                    max: LIST_PAGE_SIZE_MAX,
                };
                let Ok(Response::Groups(page)) =
                    self.query_coordinator(principal, partition, query).await
                else {
                    return None;
                };
                after = page
                    .get(LIST_PAGE_SIZE_MAX - 1)
                    .map(|it| it.summary.key.clone());
                groups.extend(page.into_iter().map(|it| it.summary).filter(|it| {
                    it.key.as_str().contains(filter) && self.is_listed(principal, it)
                }));
                if after.is_none() || groups.len() >= max {
                    groups.truncate(max);
                    return Some(groups);
                }
            }
        };
        let partitions = (0..GROUPS_TOPIC_PARTITIONS).map(PartitionIdx);
        let lists = join_all(
            partitions
                .clone()
                .map(|it| timeout(REPORT_TIMEOUT, list(it))),
        )
        .await;
        for (partition, listed) in partitions.zip(lists) {
            if let Ok(Some(groups)) = listed {
                listing.is_truncated |= groups.len() == max;
                listing.groups.extend(groups);
            } else {
                listing.unavailable.push(partition);
            }
        }
        listing.groups.sort_by(|a, b| a.key.cmp(&b.key));
        listing
    }

    /// Returns the selected lags of all brokers, as far as the principal may see group and topic.
    #[boxed]
    pub async fn sampled_lags(
        &self,
        principal: &Principal,
        selection: LagSelection,
    ) -> SampledLags {
        let local = self.lags(&selection);
        let mut by_broker = self.remote_brokers().lags(selection).await;
        // Brokers before version 0.2.0 report an unknown lag as 0, so treat all their numbers as
        // incomplete.
        let image = self.image();
        for old in image
            .brokers()
            .filter(|it| it.feature_level_max < RECOVERY_LEVEL)
        {
            for lag in by_broker.get_mut(&old.id).into_iter().flatten() {
                lag.unknown_records = 1;
                lag.age_ms = 0;
                lag.unknown_ages = 1;
            }
        }
        by_broker.insert(self.id(), local);
        let has_responded = |index| {
            self.coordinator(PartitionIdx(index))
                .is_some_and(|it| by_broker.contains_key(&it))
        };
        let is_complete = image.groups_topic().is_none()
            || (self.in_quorum() && (0..GROUPS_TOPIC_PARTITIONS).all(has_responded));
        let mut lags: Vec<_> = by_broker.into_values().flatten().collect();
        // Two brokers report a group for a while after its coordinator has moved.
        lags.sort_by(|a, b| (&a.group, &a.topic).cmp(&(&b.group, &b.topic)));
        lags.dedup_by(|a, b| (&a.group, &a.topic) == (&b.group, &b.topic));
        lags.retain(|lag| {
            GroupKey::parse(&lag.group)
                .is_ok_and(|it| self.may_describe(principal, Resource::Group(&it)))
                && self
                    .topic_name("topic", &lag.topic)
                    .is_ok_and(|it| self.may_describe(principal, Resource::Topic(&it)))
        });
        SampledLags { lags, is_complete }
    }
}
