//! The chart's values and their defaults. The doc comments here become the descriptions in
//! `values.schema.json` and in the chart's README.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// An object whose schema Kubernetes defines and validates.
type Object = Map<String, Value>;

/// Matches a log level, or a list of per-module directives. Any other word would be parsed as a
/// module name and turn off all other logging.
const LOG_LEVEL: &str =
    "^([Oo]ff|[Ee]rror|[Ww]arn|[Ii]nfo|[Dd]ebug|[Tt]race|OFF|ERROR|WARN|INFO|DEBUG|TRACE|.*=.*)$";

/// Matches a Prometheus duration or the empty string.
const INTERVAL: &str = "^([0-9]+(ms|s|m|h))*$";

/// Values of the chart.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(crate) struct Values {
    global: Global,
    /// Overrides the chart name in labels and resource names.
    #[schemars(length(max = 40))]
    name_override: String,
    /// Overrides the prefix of all resource names.
    #[schemars(length(max = 40))]
    fullname_override: String,
    /// Labels added to every resource of the chart.
    common_labels: BTreeMap<String, String>,
    image: Image,
    /// Image pull Secrets of the chart's pods. Brokers use `spec.image.pullSecrets` of their
    /// Cluster.
    image_pull_secrets: Vec<SecretName>,
    /// Default broker image of new Clusters, as a full reference. Empty: the operator's image.
    broker_image: String,
    /// Namespaces in which the operator manages Clusters. They must exist. Empty: the release
    /// namespace. `*`: all, which lets the operator read Secrets everywhere. Other resources are
    /// watched in all namespaces.
    #[schemars(
        inner(length(min = 1, max = 63), regex(pattern = r"^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$")),
        extend("uniqueItems" = true)
    )]
    cluster_namespaces: Vec<String>,
    /// Further namespaces in which the operator may write the Secrets of Users. They must exist.
    #[schemars(
        inner(length(min = 1, max = 63), regex(pattern = r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")),
        extend("uniqueItems" = true)
    )]
    user_namespaces: Vec<String>,
    /// Rejects new Clusters without `spec.security`. Running ones are unaffected.
    require_security: bool,
    /// Serves the schema registry in new Clusters that omit `spec.schemaRegistry` and use the default
    /// broker image. Running ones are unaffected.
    schema_registry: bool,
    /// Number of operator pods. One is active, and another takes over if its node fails.
    #[schemars(range(min = 0, max = 10))]
    replicas: i32,
    /// Log level: error, warn, info, debug or trace, or directives per module.
    #[schemars(regex(pattern = LOG_LEVEL))]
    log_level: String,
    /// Log format: json or text.
    log_format: LogFormat,
    /// Extra environment variables of the operator.
    extra_env: Vec<Variable>,
    /// Extra arguments of the operator.
    extra_args: Vec<String>,
    crds: Crds,
    rbac: Rbac,
    service_account: ServiceAccount,
    /// Resource requests and limits of the operator.
    resources: Object,
    /// Node selector of the chart's pods.
    node_selector: BTreeMap<String, String>,
    /// Tolerations of the chart's pods. Unless they cover it, the pods leave a failed node after 10 s.
    tolerations: Vec<Object>,
    /// Affinity of the chart's pods. Empty: the operator's pods prefer separate zones.
    affinity: Object,
    /// Topology spread constraints of the operator's pods. Empty: they prefer separate nodes.
    topology_spread_constraints: Vec<Object>,
    /// PriorityClass of all pods of the chart.
    priority_class_name: String,
    /// User ids of the chart's pods and of the brokers. `fixed`: 65532. `assigned`: none, as
    /// OpenShift requires. `auto`: `assigned` if the API server has OpenShift's security API.
    user_ids: UserIds,
    /// Replaces the security context of the chart's pods.
    pod_security_context: Object,
    /// Annotations of the operator's pods.
    pod_annotations: BTreeMap<String, String>,
    /// Labels of the operator's pods.
    pod_labels: BTreeMap<String, String>,
    metrics: Metrics,
    uninstall_hook: UninstallHook,
    test: Test,
}

impl Default for Values {
    fn default() -> Values {
        let resources = json!({
            "requests": {"cpu": "10m", "memory": "32Mi"},
            "limits": {"memory": "128Mi"},
        });
        Values {
            global: Global::default(),
            name_override: String::new(),
            fullname_override: String::new(),
            common_labels: BTreeMap::new(),
            image: Image::default(),
            image_pull_secrets: Vec::new(),
            broker_image: String::new(),
            cluster_namespaces: Vec::new(),
            user_namespaces: Vec::new(),
            require_security: false,
            schema_registry: false,
            replicas: 2,
            log_level: "info".to_owned(),
            log_format: LogFormat::Json,
            extra_env: Vec::new(),
            extra_args: Vec::new(),
            crds: Crds::default(),
            rbac: Rbac::default(),
            service_account: ServiceAccount::default(),
            resources: resources.as_object().cloned().unwrap_or_default(),
            node_selector: BTreeMap::new(),
            tolerations: Vec::new(),
            affinity: Object::new(),
            topology_spread_constraints: Vec::new(),
            priority_class_name: String::new(),
            user_ids: UserIds::Auto,
            pod_security_context: Object::new(),
            pod_annotations: BTreeMap::new(),
            pod_labels: BTreeMap::new(),
            metrics: Metrics::default(),
            uninstall_hook: UninstallHook::default(),
            test: Test::default(),
        }
    }
}

/// Values shared by a parent chart. Unknown keys are allowed here.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
struct Global {
    /// Overrides `image.registry`.
    image_registry: String,
}

/// The image of the operator.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Image {
    /// Host of the registry. Empty: the container runtime's default registry. The default value is
    /// a placeholder that never resolves. It applies only together with the default `repository`.
    registry: String,
    /// Name of the image in the registry.
    #[schemars(length(min = 1))]
    repository: String,
    /// Tag. Empty: the chart's appVersion.
    #[schemars(regex(pattern = r"^([A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?$"))]
    tag: String,
    /// Image digest, `sha256:...`. Overrides the tag.
    #[schemars(regex(pattern = r"^(sha256:[0-9a-f]{64})?$"))]
    digest: String,
    /// Pull policy: Always, IfNotPresent or Never.
    pull_policy: PullPolicy,
}

impl Default for Image {
    fn default() -> Image {
        Image {
            registry: "registry.invalid".to_owned(),
            repository: "headwater/headwater".to_owned(),
            tag: String::new(),
            digest: String::new(),
            pull_policy: PullPolicy::IfNotPresent,
        }
    }
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
enum PullPolicy {
    Always,
    IfNotPresent,
    Never,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum LogFormat {
    Json,
    Text,
}

#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum UserIds {
    Auto,
    Fixed,
    Assigned,
}

/// Reference to a Secret.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct SecretName {
    /// Name of the Secret.
    #[schemars(length(min = 1))]
    name: String,
}

/// An environment variable, as in a container spec.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Variable {
    /// Name of the variable.
    #[schemars(length(min = 1))]
    name: String,
    /// Value of the variable. It must be a string, so quote numbers.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    value: String,
    /// Source of the variable's value.
    #[serde(default, skip_serializing_if = "Object::is_empty")]
    value_from: Object,
}

/// The CRDs of Cluster and Topic.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Crds {
    /// Install and upgrade the CRDs.
    install: bool,
    /// Keep the CRDs on uninstall. Deleting them deletes every Cluster and Topic: brokers stop,
    /// volumes stay.
    keep: bool,
}

impl Default for Crds {
    fn default() -> Crds {
        Crds {
            install: true,
            keep: true,
        }
    }
}

/// RBAC settings.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Rbac {
    /// Create the operator's roles and bind them.
    create: bool,
    /// Add Clusters and Topics to the ClusterRoles view, edit and admin.
    aggregate: bool,
}

impl Default for Rbac {
    fn default() -> Rbac {
        Rbac {
            create: true,
            aggregate: true,
        }
    }
}

/// The operator's ServiceAccount.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct ServiceAccount {
    /// Create the operator's ServiceAccount.
    create: bool,
    /// Name of the ServiceAccount. Empty: the operator's name, or `default` if `create` is false.
    name: String,
    /// Annotations of the ServiceAccount.
    annotations: BTreeMap<String, String>,
}

impl Default for ServiceAccount {
    fn default() -> ServiceAccount {
        ServiceAccount {
            create: true,
            name: String::new(),
            annotations: BTreeMap::new(),
        }
    }
}

/// Monitoring with Prometheus and Grafana.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Metrics {
    service: MetricsService,
    pod_monitor: PodMonitor,
    broker_pod_monitor: BrokerPodMonitor,
    alerts: Alerts,
    dashboard: Dashboard,
}

/// A Service for metrics.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct MetricsService {
    /// Create a Service for the operator's metrics, `http://...:7680/metrics`.
    enabled: bool,
}

/// A PodMonitor for the operator.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct PodMonitor {
    /// Create a PodMonitor for the operator. Needs the Prometheus Operator.
    enabled: bool,
    /// Labels that match the podMonitorSelector of your Prometheus.
    labels: BTreeMap<String, String>,
    /// Scrape interval, such as `30s`. Empty: the default of your Prometheus.
    #[schemars(regex(pattern = INTERVAL))]
    interval: String,
}

/// A PodMonitor for brokers.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct BrokerPodMonitor {
    /// Create a PodMonitor for all brokers in `clusterNamespaces`. Needs the Prometheus Operator.
    enabled: bool,
    /// Labels that match the podMonitorSelector of your Prometheus.
    labels: BTreeMap<String, String>,
    /// Scrape interval, such as `30s`. Empty: the default of your Prometheus.
    #[schemars(regex(pattern = INTERVAL))]
    interval: String,
}

/// Alerting rules.
#[derive(Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Alerts {
    /// Create a PrometheusRule. The alerts use the labels that `metrics.brokerPodMonitor` adds.
    enabled: bool,
    /// Labels that match the ruleSelector of your Prometheus.
    labels: BTreeMap<String, String>,
    /// Names of alerts to leave out.
    disabled: Vec<String>,
}

/// A Grafana dashboard.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Dashboard {
    /// Create a ConfigMap with the Grafana dashboard.
    enabled: bool,
    /// Labels that Grafana's dashboard sidecar looks for.
    labels: BTreeMap<String, String>,
    /// Namespace of the ConfigMap. Empty: the release namespace.
    namespace: String,
}

impl Default for Dashboard {
    fn default() -> Dashboard {
        Dashboard {
            enabled: false,
            labels: [("grafana_dashboard".to_owned(), "1".to_owned())].into(),
            namespace: String::new(),
        }
    }
}

/// The hook that runs before the release is uninstalled.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct UninstallHook {
    /// Remove the finalizers from all Topics and Clusters on uninstall, so that their namespaces
    /// can be deleted later. No data is deleted.
    enabled: bool,
}

impl Default for UninstallHook {
    fn default() -> UninstallHook {
        UninstallHook { enabled: true }
    }
}

/// Settings of `helm test`.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct Test {
    /// Cluster that `helm test` uses. It must be in the release namespace. If `clusterNamespaces`
    /// excludes that namespace, it must be in the first one listed.
    #[schemars(length(max = 44), regex(pattern = r"^[a-z]([-a-z0-9]*[a-z0-9])?$"))]
    cluster: String,
}

impl Default for Test {
    fn default() -> Test {
        Test {
            cluster: "demo".to_owned(),
        }
    }
}
