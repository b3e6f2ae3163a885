//! Names that the operator, the CLI and the chart agree on.

/// The API group.
pub const GROUP: &str = "headwater.dev";
/// The API version.
pub const VERSION: &str = "v1alpha1";
/// The operator's field manager name for server-side apply.
pub const FIELD_MANAGER: &str = "headwater-operator";
/// Finalizer that keeps a Cluster with deletion policy `Delete` until its claims are deleted.
pub const CLUSTER_FINALIZER: &str = "headwater.dev/cluster";
/// Finalizer that keeps a Topic with deletion policy `Delete` until its records are deleted.
pub const TOPIC_FINALIZER: &str = "headwater.dev/topic";

/// Annotation of the broker pods of a Cluster with `spec.security`: the value of `internal.tls`.
pub const INTERNAL_TLS_ANNOTATION: &str = "headwater.dev/internal-tls";

/// Annotation of a broker's pod. `true` moves the broker to a new volume, and `false` cancels that.
pub const REPLACE_ANNOTATION: &str = "headwater.dev/replace";

/// Annotation of a Cluster that starts the recovery whose `status.recovery.id` it has.
pub const RECOVER_QUORUM_ANNOTATION: &str = "headwater.dev/recover-quorum";

/// Interval at which the operator renews `status.checkedAt`.
pub const CHECK_INTERVAL: std::time::Duration = std::time::Duration::from_secs(60);

/// Label selector for the operators' leader election Leases, regardless of their names.
pub const LEASE_SELECTOR: &str = "app.kubernetes.io/managed-by=headwater-operator";

/// Returns the name of a cluster's Secret, which has the keys `secret`, `clusterId` and `formed`.
/// The Secret has no owner reference, so it outlives the Cluster, and a recreated Cluster can
/// reopen its previous data.
pub fn internal_secret_name(cluster: &str) -> String {
    format!("{cluster}-internal")
}

/// Returns the name of the ServiceAccount whose tokens have every permission in a cluster.
pub fn admin_account_name(cluster: &str) -> String {
    format!("{cluster}-admin")
}

/// Returns the audience that a ServiceAccount token needs to log in to a cluster.
pub fn token_audience(namespace: &str, cluster: &str) -> String {
    format!("headwater:{namespace}/{cluster}")
}
