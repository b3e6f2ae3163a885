//! Output views of consumer groups. Field names match the API.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::Admin;
use headwater_client::types::{
    GetGroupResponse, Group, GroupAssignor, GroupKind, GroupMember, GroupPartition, GroupState,
    ResetOffset, TopicPartitions,
};
use headwater_settings::LagTotal;
use serde::Serialize;

use crate::output::{Printable, columns, key_values};
use crate::units::{format_count, format_duration, pluralize};

/// Placeholder for a missing value in tables.
const NONE: &str = "-";
const UNKNOWN: &str = "unknown";

#[derive(Serialize)]
pub(super) struct GroupList {
    groups: Vec<ListedGroup>,
}

#[derive(Serialize)]
struct ListedGroup {
    #[serde(flatten)]
    summary: SummaryView,
    /// The group's total lag, with the same meaning as in [`LagView`].
    lag: Option<u64>,
    #[serde(skip)]
    total: LagTotal,
}

#[derive(Serialize)]
struct SummaryView {
    namespace: String,
    name: String,
    state: &'static str,
    members: i32,
    epoch: i64,
    assignor: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    empty_since_ms: Option<i64>,
}

impl SummaryView {
    fn full_name(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }
}

impl From<Group> for SummaryView {
    fn from(group: Group) -> SummaryView {
        SummaryView {
            state: match group.state() {
                GroupState::Empty => "empty",
                GroupState::Reconciling => "reconciling",
                GroupState::Stable => "stable",
                GroupState::Unspecified => "unknown",
            },
            assignor: match (group.kind(), group.assignor()) {
                _ if super::is_queue(&group) => NONE.to_owned(),
                // For classic groups, the protocol that the Kafka clients negotiated.
                (GroupKind::Classic, _) if group.protocol.is_empty() => NONE.to_owned(),
                (GroupKind::Classic, _) => group.protocol,
                (_, GroupAssignor::Range) => "range".to_owned(),
                (_, GroupAssignor::RoundRobin) => "round-robin".to_owned(),
                (_, GroupAssignor::Sticky | GroupAssignor::Unspecified) => "sticky".to_owned(),
            },
            namespace: group.namespace,
            name: group.name,
            members: group.members,
            epoch: group.epoch,
            empty_since_ms: group.empty_since_ms,
        }
    }
}

impl From<Vec<(Group, LagTotal)>> for GroupList {
    fn from(groups: Vec<(Group, LagTotal)>) -> GroupList {
        let listed = |(group, total): (Group, LagTotal)| ListedGroup {
            summary: group.into(),
            lag: total.value(),
            total,
        };
        let groups = groups.into_iter().map(listed).collect();
        GroupList { groups }
    }
}

impl Printable for GroupList {
    fn table(&self) -> String {
        if self.groups.is_empty() {
            return String::new();
        }
        let rows = self.groups.iter().map(|listed| {
            let group = &listed.summary;
            let lag = listed.total.format(format_count);
            let members = group.members.to_string();
            vec![group.full_name(), group.state.to_owned(), members, lag]
        });
        columns(&["group", "state", "members", "lag"], &[2, 3], rows)
    }

    fn names(&self) -> Vec<String> {
        self.groups
            .iter()
            .map(|it| it.summary.full_name())
            .collect()
    }
}

#[derive(Serialize)]
pub(super) struct GroupView {
    group: SummaryView,
    members: Vec<MemberView>,
    partitions: Vec<PartitionView>,
}

#[derive(Serialize)]
struct MemberView {
    member_id: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    instance_id: String,
    client_id: String,
    client_address: String,
    topics: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pattern: String,
    session_timeout_ms: i32,
    rebalance_timeout_ms: i32,
    assigned: Vec<AssignedView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    revoking: Vec<AssignedView>,
}

#[derive(Serialize)]
struct AssignedView {
    topic: String,
    partitions: Vec<i32>,
}

/// A partition's committed offset, lag and owner in a group.
#[derive(Serialize)]
pub(super) struct PartitionView {
    topic: String,
    partition: i32,
    #[serde(skip_serializing_if = "String::is_empty")]
    member_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    committed_offset: Option<i64>,
    log_start_offset: i64,
    high_watermark: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    lag: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lag_ms: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    /// If the group has no valid offset, the number of records that may be unread.
    #[serde(skip)]
    unread_max: Option<u64>,
}

impl GroupView {
    pub(super) async fn new(admin: &Admin, response: GetGroupResponse) -> GroupView {
        GroupView {
            group: response.group.unwrap_or_default().into(),
            members: response.members.into_iter().map(MemberView::from).collect(),
            partitions: partition_views(admin, response.partitions).await,
        }
    }
}

impl From<GroupMember> for MemberView {
    fn from(member: GroupMember) -> MemberView {
        let assigned = |topics: Vec<TopicPartitions>| {
            let topics = topics.into_iter();
            let view = |TopicPartitions { topic, partitions }| AssignedView { topic, partitions };
            topics.map(view).collect()
        };
        MemberView {
            member_id: member.member_id,
            instance_id: member.instance_id,
            client_id: member.client_id,
            client_address: member.client_address,
            topics: member.topics,
            pattern: member.pattern,
            session_timeout_ms: member.session_timeout_ms,
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            assigned: assigned(member.assigned),
            revoking: assigned(member.revoking),
        }
    }
}

async fn partition_views(admin: &Admin, partitions: Vec<GroupPartition>) -> Vec<PartitionView> {
    let mut gaps = BTreeMap::new();
    let mut views = Vec::from_iter(partitions.into_iter().map(PartitionView::from));
    for view in views
        .iter_mut()
        .filter(|it| it.lag.is_none() && it.error.is_none())
    {
        if !gaps.contains_key(&view.topic) {
            // A gap is a range of offsets that was skipped after a loss of records, so it does not
            // count as unread. If the request for the gaps fails, assume none: `unread_max` is then
            // higher, but still a correct upper bound.
            let found = admin.topic_gaps(&view.topic).await.unwrap_or_default();
            gaps.insert(view.topic.clone(), found);
        }
        let offsets = view.log_start_offset..view.high_watermark;
        view.unread_max = Some(gaps[&view.topic].count_outside(view.partition, offsets));
    }
    views
}

impl From<GroupPartition> for PartitionView {
    fn from(partition: GroupPartition) -> PartitionView {
        PartitionView {
            unread_max: None,
            topic: partition.topic,
            partition: partition.partition,
            member_id: partition.member_id,
            committed_offset: partition.committed.map(|committed| committed.offset),
            log_start_offset: partition.log_start_offset,
            high_watermark: partition.high_watermark,
            lag: partition.lag,
            lag_ms: partition.lag_ms,
            error: partition.error.map(|error| error.message),
        }
    }
}

impl Printable for GroupView {
    fn table(&self) -> String {
        let group = &self.group;
        let head = key_values(&[
            ("group", group.full_name()),
            ("state", group.state.to_owned()),
            ("assignor", group.assignor.clone()),
        ]);
        let members = self.members.iter().map(|member| {
            let assigned_count: usize = member
                .assigned
                .iter()
                .map(|topic| topic.partitions.len())
                .sum();
            vec![
                member.member_id.clone(),
                member.client_id.clone(),
                member.client_address.clone(),
                assigned_count.to_string(),
            ]
        });
        let members = if self.members.is_empty() {
            String::new()
        } else {
            let header = ["member", "client", "address", "partitions"];
            format!("\n\n{}", columns(&header, &[3], members))
        };
        let partitions = if self.partitions.is_empty() {
            String::new()
        } else {
            format!("\n\n{}", partitions_table(&self.partitions))
        };
        format!("{head}{members}{partitions}")
    }

    fn names(&self) -> Vec<String> {
        vec![self.group.full_name()]
    }
}

/// A group's total and per-partition lag.
#[derive(Serialize)]
pub(super) struct LagView {
    /// The sum of the partitions' lags. If some of them are unknown, it is only a lower bound. A
    /// lower bound of 0 says nothing, so it becomes `None`.
    lag: Option<u64>,
    partitions: Vec<PartitionView>,
}

impl LagView {
    pub(super) async fn new(admin: &Admin, response: GetGroupResponse) -> LagView {
        let partitions = partition_views(admin, response.partitions).await;
        LagView {
            lag: total_lag(&partitions).value(),
            partitions,
        }
    }
}

impl Printable for LagView {
    fn table(&self) -> String {
        let total = total_lag(&self.partitions).format(|it| pluralize(it, "record"));
        if self.partitions.is_empty() {
            "the group reads no partition and has no offset".to_owned()
        } else {
            format!(
                "{}\n\ntotal lag: {total}",
                partitions_table(&self.partitions)
            )
        }
    }

    fn names(&self) -> Vec<String> {
        vec![self.lag.map_or(UNKNOWN.to_owned(), |it| it.to_string())]
    }
}

fn total_lag(partitions: &[PartitionView]) -> LagTotal {
    LagTotal::sum(partitions.iter().map(|it| it.lag.map(i64::unsigned_abs)))
}

/// A partition without a committed offset has an unknown lag. Returns a note that counts such
/// partitions, and the records that may be unread in them.
fn uncommitted_note(partitions: &[PartitionView]) -> String {
    let sizes = partitions.iter().filter_map(|it| it.unread_max);
    match sizes.clone().sum() {
        0 => String::new(),
        records => format!(
            "\n\nno valid committed offset in {}: up to {} may be unread there",
            pluralize(sizes.count() as u64, "partition"),
            pluralize(records, "record")
        ),
    }
}

fn partitions_table(partitions: &[PartitionView]) -> String {
    let count = |count: Option<i64>| {
        count.map_or(NONE.to_owned(), |count| format_count(count.unsigned_abs()))
    };
    let rows = partitions.iter().map(|partition| {
        let time_lag = partition
            .lag_ms
            .map(|ms| Duration::from_millis(ms.unsigned_abs()));
        let member = match partition.member_id.as_str() {
            "" => NONE.to_owned(),
            member => member.to_owned(),
        };
        vec![
            partition.topic.clone(),
            partition.partition.to_string(),
            count(partition.committed_offset),
            count(
                partition
                    .error
                    .is_none()
                    .then_some(partition.high_watermark),
            ),
            LagTotal::from(partition.lag.map(i64::unsigned_abs)).format(format_count),
            time_lag.map_or(UNKNOWN.to_owned(), format_duration),
            partition.error.clone().unwrap_or(member),
        ]
    });
    let header = [
        "topic",
        "partition",
        "offset",
        "end",
        "lag",
        "waits",
        "read by",
    ];
    columns(&header, &[1, 2, 3, 4, 5], rows) + &uncommitted_note(partitions)
}

/// The old and new offsets of a reset.
#[derive(Serialize)]
pub(super) struct ResetList {
    offsets: Vec<ResetView>,
}

#[derive(Serialize)]
struct ResetView {
    topic: String,
    partition: i32,
    #[serde(skip_serializing_if = "Option::is_none")]
    from_offset: Option<i64>,
    to_offset: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

impl From<Vec<ResetOffset>> for ResetList {
    fn from(offsets: Vec<ResetOffset>) -> ResetList {
        let view = |offset: ResetOffset| ResetView {
            topic: offset.topic,
            partition: offset.partition,
            from_offset: offset.from_offset,
            to_offset: offset.to_offset,
            error: offset.error.map(|error| error.message),
        };
        let offsets = offsets.into_iter().map(view).collect();
        ResetList { offsets }
    }
}

impl ResetList {
    pub(super) fn is_empty(&self) -> bool {
        self.offsets.is_empty()
    }

    /// Returns the number of partitions whose reset failed.
    pub(super) fn failed_count(&self) -> usize {
        self.offsets
            .iter()
            .filter(|offset| offset.error.is_some())
            .count()
    }
}

impl Printable for ResetList {
    fn table(&self) -> String {
        let rows = self.offsets.iter().map(|offset| {
            let number = |offset: i64| format_count(offset.unsigned_abs());
            vec![
                offset.topic.clone(),
                offset.partition.to_string(),
                offset.from_offset.map_or(NONE.to_owned(), number),
                offset
                    .error
                    .clone()
                    .unwrap_or_else(|| number(offset.to_offset)),
            ]
        });
        columns(&["topic", "partition", "from", "to"], &[1, 2, 3], rows)
    }

    fn names(&self) -> Vec<String> {
        let name = |offset: &ResetView| format!("{}/{}", offset.topic, offset.partition);
        self.offsets.iter().map(name).collect()
    }
}
