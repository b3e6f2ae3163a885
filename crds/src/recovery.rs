//! Restoring a Cluster from its tier, and recovering its quorum from one volume.

#![allow(
    unreachable_pub,
    reason = "KubeSchema derives a private copy of each struct"
)]

use kube::KubeSchema;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const UUID: &str = r"^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$";

/// The cluster to restore. `{}` selects the newest cluster that had this Cluster's namespace and
/// name. If there is none, it selects the only cluster in the bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, KubeSchema)]
#[serde(rename_all = "camelCase")]
#[x_kube(
    validation = Rule::new("!has(self.time) || !has(self.adopt) || !self.adopt").message("spec.restoreFrom cannot have both time and adopt: the later records would be deleted from the bucket"),
    validation = Rule::new("!has(self.drill) || !self.drill || !has(self.adopt) || !self.adopt").message("spec.restoreFrom cannot have both drill and adopt: the drill would fence the real cluster")
)]
pub struct RestoreSpec {
    /// `status.clusterId` of the old Cluster. If this Cluster has been restored from that cluster
    /// before, the newest cluster that descends from it is restored instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = UUID))]
    pub cluster_id: Option<String>,
    /// Leaves out the records appended after this time, such as `2026-01-01T12:00:00Z`. The time
    /// does not affect topics, settings and users, which get their newest state. It applies only
    /// once: if the restored cluster is lost too, the next restore ignores the same time.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub time: Option<String>,
    /// Takes ownership of the old cluster's objects, so that retention deletes them. This fences the
    /// old cluster permanently and takes ten minutes. Otherwise both clusters can run, and the
    /// objects stay until `headwater tier release`.
    #[serde(default)]
    pub adopt: bool,
    /// Marks the new cluster as a test. Later restores ignore it, unless `clusterId` names it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drill: bool,
    /// UUIDs of clusters that must not be restored, such as the result of a mistaken restore. Their
    /// objects stay in the bucket.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(regex(pattern = UUID)))]
    pub exclude: Vec<String>,
}

/// The result of a restore.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreStatus {
    /// UUID of the old cluster.
    pub cluster_id: String,
    /// Number of topics.
    pub topics: i32,
    /// Number of consumer groups.
    pub groups: i32,
    /// Number of committed offsets that were beyond the restored records, and were lowered.
    pub lowered_offsets: i32,
    /// Number of missing or damaged objects. The log of the first pod lists them.
    pub damaged_objects: i64,
    /// Number of partitions that may keep records from after `time`, because of compaction or old timestamps.
    pub partitions_after_time: i32,
    /// The clusters whose objects are held until `headwater tier release`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub held_clusters: Vec<String>,
}

/// A recovery from one volume. It retires all other brokers permanently.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryStatus {
    /// To start the recovery, set the annotation `headwater.dev/recover-quorum` to this value.
    pub id: String,
    /// The pod whose volume has the newest metadata. Later changes, such as new topics and
    /// revocations of users, are lost.
    pub survivor: String,
    /// The pods of the voters whose volumes are lost.
    pub lost_volumes: Vec<String>,
    /// IDs of the brokers that will be retired.
    pub retired_brokers: Vec<i32>,
    /// Number of partitions that the survivor had in sync, including those with group offsets. They
    /// lack records only if the cluster continued without the survivor.
    pub complete_partitions: i32,
    /// Number of partitions that may lose acknowledged records.
    pub incomplete_partitions: i32,
    /// The first 32 of those, each with its loss.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<String>,
}
