//! The `ConsumerGroup` resource.

#![allow(
    unreachable_pub,
    reason = "KubeSchema derives a private copy of each struct"
)]
#![allow(
    clippy::duplicated_attributes,
    reason = "printer columns share attribute values"
)]

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use kube::{CustomResource, KubeSchema};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::limits::NAMES_PER_GRANT_MAX;
use crate::queue::{QueueSpec, QueueStatus};
use crate::settings::{AMOUNT_MAX, TIME};
use crate::topic::ClusterRef;

/// Condition type: the group's lag is within `spec.lagObjective`.
pub const LAG_OBJECTIVE_MET: &str = "LagObjectiveMet";

/// The desired state of a consumer group.
#[derive(CustomResource, KubeSchema, Clone, Debug, PartialEq, Serialize, Deserialize)]
#[kube(
    group = "headwater.dev",
    version = "v1alpha1",
    kind = "ConsumerGroup",
    namespaced,
    status = "ConsumerGroupStatus",
    derive = "PartialEq",
    shortname = "hwg",
    category = "headwater",
    doc = "A consumer group in a Headwater cluster: its members, its lag against an objective, and a one-time reset of its offsets. It can declare the group as a queue. Consumers need no such resource, and deleting it keeps the group and its offsets.",
    printcolumn(
        name = "Cluster",
        type_ = "string",
        json_path = ".spec.clusterRef.name"
    ),
    printcolumn(name = "State", type_ = "string", json_path = ".status.state"),
    printcolumn(name = "Members", type_ = "integer", json_path = ".status.memberCount"),
    printcolumn(name = "Lag", type_ = "integer", json_path = ".status.lagRecords"),
    printcolumn(
        name = "Lag Seconds",
        type_ = "integer",
        json_path = ".status.lagSeconds"
    ),
    printcolumn(
        name = "Objective Met",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"LagObjectiveMet\")].status"
    ),
    printcolumn(
        name = "Ready",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].status"
    ),
    printcolumn(
        name = "Reason",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].reason"
    ),
    printcolumn(name = "Checked", type_ = "date", json_path = ".status.checkedAt"),
    printcolumn(
        name = "Age",
        type_ = "date",
        json_path = ".metadata.creationTimestamp"
    ),
    printcolumn(
        name = "Message",
        type_ = "string",
        json_path = ".status.conditions[?(@.type==\"Ready\")].message",
        priority = 1
    )
)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("!has(self.groupName) || !has(self.kafkaGroupId)").message("spec.groupName and spec.kafkaGroupId both name the group: remove one")
)]
pub struct ConsumerGroupSpec {
    /// The Cluster that hosts the group.
    pub cluster_ref: ClusterRef,

    /// Name of the group in this resource's namespace. Defaults to the resource's name. In the
    /// Cluster's own namespace, this is also the `group.id` of Kafka clients. In any other
    /// namespace, Kafka clients use the `group.id` `NAMESPACE.NAME`. If this field is unset and
    /// only that Kafka group exists, the resource refers to the Kafka group.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub group_name: Option<String>,

    /// The `group.id` of Kafka clients, in place of `groupName`. Outside the Cluster's namespace, it
    /// must start with this resource's namespace and a dot.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1024))]
    pub kafka_group_id: Option<String>,

    /// Declares the group as a queue, whose workers acknowledge single records. Removing this field
    /// or the resource keeps the queue and its records.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<QueueSpec>,

    /// Resets the offsets once, as soon as the group has no members. Changing any of its fields
    /// requests another reset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reset: Option<OffsetReset>,

    /// The highest acceptable lag. The condition `LagObjectiveMet` shows whether it holds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag_objective: Option<LagObjective>,
}

impl ConsumerGroup {
    /// Returns the namespace and name of the referenced Cluster.
    pub fn cluster(&self) -> (&str, &str) {
        self.spec.cluster_ref.resolve(&self.metadata)
    }
}

/// A one-time reset of a group's offsets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("(self.to == 'time') == has(self.time)").message("spec.reset.time is required if spec.reset.to is time, and not allowed otherwise"),
    validation = Rule::new("(self.to == 'offset') == has(self.offset)").message("spec.reset.offset is required if spec.reset.to is offset, and not allowed otherwise"),
    validation = Rule::new("!has(self.partitions) || has(self.topics)").message("spec.reset.partitions needs spec.reset.topics")
)]
pub struct OffsetReset {
    /// The new position: `earliest`, `latest`, `time` or `offset`.
    pub to: ResetTarget,
    /// With `to: time`, the group resumes at the first record with this timestamp or a later one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub time: Option<String>,
    /// With `to: offset`, the group resumes at this offset.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub offset: Option<i64>,
    /// Topics of this namespace, or as `namespace/name` others in which the group has offsets.
    /// Defaults to all topics in which it has offsets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = NAMES_PER_GRANT_MAX))]
    pub topics: Vec<String>,
    /// Partitions of those topics. Defaults to all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub partitions: Vec<i32>,
    /// The reset is not applied after this time, such as `2026-01-01T12:00:00Z`. A manifest that stays
    /// in Git therefore does not reset the group again when the resource is recreated.
    #[schemars(extend("format" = "date-time"))]
    pub deadline: String,
}

/// The kind of position to which offsets are reset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ResetTarget {
    /// The oldest record.
    Earliest,
    /// After the newest record.
    Latest,
    /// A timestamp.
    Time,
    /// An offset.
    Offset,
}

/// Limits for a group's lag. If both are set, both must hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(validation = Rule::new("has(self.records) || has(self.time)").message("spec.lagObjective needs records, time or both"))]
pub struct LagObjective {
    /// Maximum number of unread records in all partitions together.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub records: Option<i64>,
    /// Maximum age of the oldest unread record, such as `5m`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = AMOUNT_MAX), regex(pattern = TIME))]
    pub time: Option<String>,
}

/// The most recently observed state of a consumer group. It is refreshed every 15 seconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerGroupStatus {
    /// The generation of the spec that this status reflects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// The Ready, Reconciling, Stalled and LagObjectiveMet conditions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["type"]))]
    pub conditions: Vec<Condition>,
    /// Time at which the operator last checked the group, to within a minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub checked_at: Option<Time>,
    /// Name of the group in the cluster, as `namespace/name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_name: Option<String>,
    /// `Stable`, `Reconciling`, `Empty`, `Queue`, or `Absent` if the group has neither members nor offsets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// Number of members.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member_count: Option<i32>,
    /// The first 32 members.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<GroupMember>,
    /// Unread records in the partitions that have a committed offset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag_records: Option<i64>,
    /// Age of the oldest of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag_seconds: Option<i64>,
    /// The state of the queue that `spec.queue` declares.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue: Option<QueueStatus>,
    /// The last reset that was applied.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reset: Option<AppliedReset>,
}

/// A member of a consumer group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GroupMember {
    /// The name that the client has given itself.
    pub client_id: String,
    /// The client's address.
    pub address: String,
    /// Number of assigned partitions.
    pub partitions: i32,
}

/// A reset that was applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AppliedReset {
    /// Digest of the `spec.reset` that it belongs to.
    pub request: String,
    /// Time at which it was applied.
    pub applied_at: Time,
    /// Number of partitions.
    pub partitions: i32,
    /// The first 32 partitions, each with its old and its new offset.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offsets: Vec<String>,
}
