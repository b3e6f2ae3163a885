# Default values. values.schema.json defines their types and rejects unknown keys.

# Values shared by a parent chart.
global:
  # Overrides image.registry.
  imageRegistry: ""

# Overrides the chart name in labels and resource names.
nameOverride: ""

# Overrides the prefix of all resource names.
fullnameOverride: ""

# Labels added to every resource of the chart.
commonLabels: {}

image:
  # Host of the registry. Empty: the container runtime's default registry. The default value is
  # a placeholder that never resolves. It applies only together with the default repository.
  registry: registry.invalid
  # Name of the image in the registry.
  repository: headwater/headwater
  # Tag. Empty: the chart's appVersion.
  tag: ""
  # Image digest, sha256:.... Overrides the tag.
  digest: ""
  # Pull policy: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

# Image pull Secrets of the chart's pods. Brokers use spec.image.pullSecrets of their Cluster.
imagePullSecrets: []

# Default broker image of new Clusters, as a full reference. Empty: the operator's image.
brokerImage: ""

# Namespaces in which the operator manages Clusters. They must exist. Empty: the release namespace.
# *: all, which lets the operator read Secrets everywhere. Other resources are watched in all namespaces.
clusterNamespaces: []

# Further namespaces in which the operator may write the Secrets of Users. They must exist.
userNamespaces: []

# Rejects new Clusters without spec.security. Running ones are unaffected.
requireSecurity: false

# Serves the schema registry in new Clusters that omit spec.schemaRegistry and use the default
# broker image. Running ones are unaffected.
schemaRegistry: false

# Number of operator pods. One is active, and another takes over if its node fails.
replicas: 2

# Log level: error, warn, info, debug or trace, or directives per module.
logLevel: info

# Log format: json or text.
logFormat: json

# Extra environment variables of the operator.
extraEnv: []

# Extra arguments of the operator.
extraArgs: []

crds:
  # Install and upgrade the CRDs.
  install: true
  # Keep the CRDs on uninstall. Deleting them deletes every Cluster and Topic: brokers stop, volumes
  # stay.
  keep: true

rbac:
  # Create the operator's roles and bind them.
  create: true
  # Add Clusters and Topics to the ClusterRoles view, edit and admin.
  aggregate: true

serviceAccount:
  # Create the operator's ServiceAccount.
  create: true
  # Name of the ServiceAccount. Empty: the operator's name, or default if create is false.
  name: ""
  # Annotations of the ServiceAccount.
  annotations: {}

# Resource requests and limits of the operator.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 128Mi

# Node selector of the chart's pods.
nodeSelector: {}

# Tolerations of the chart's pods. Unless they cover it, the pods leave a failed node after 10 s.
tolerations: []

# Affinity of the chart's pods. Empty: the operator's pods prefer separate zones.
affinity: {}

# Topology spread constraints of the operator's pods. Empty: they prefer separate nodes.
topologySpreadConstraints: []

# PriorityClass of all pods of the chart.
priorityClassName: ""

# User ids of the chart's pods and of the brokers. fixed: 65532. assigned: none, as OpenShift requires.
# auto: assigned if the API server has OpenShift's security API.
userIds: auto

# Replaces the security context of the chart's pods.
podSecurityContext: {}

# Annotations of the operator's pods.
podAnnotations: {}

# Labels of the operator's pods.
podLabels: {}

metrics:
  service:
    # Create a Service for the operator's metrics, http://...:7680/metrics.
    enabled: false
  podMonitor:
    # Create a PodMonitor for the operator. Needs the Prometheus Operator.
    enabled: false
    # Labels that match the podMonitorSelector of your Prometheus.
    labels: {}
    # Scrape interval, such as 30s. Empty: the default of your Prometheus.
    interval: ""
  brokerPodMonitor:
    # Create a PodMonitor for all brokers in clusterNamespaces. Needs the Prometheus Operator.
    enabled: false
    # Labels that match the podMonitorSelector of your Prometheus.
    labels: {}
    # Scrape interval, such as 30s. Empty: the default of your Prometheus.
    interval: ""
  alerts:
    # Create a PrometheusRule. The alerts use the labels that metrics.brokerPodMonitor adds.
    enabled: false
    # Labels that match the ruleSelector of your Prometheus.
    labels: {}
    # Names of alerts to leave out.
    disabled: []
  dashboard:
    # Create a ConfigMap with the Grafana dashboard.
    enabled: false
    # Labels that Grafana's dashboard sidecar looks for.
    labels:
      grafana_dashboard: "1"
    # Namespace of the ConfigMap. Empty: the release namespace.
    namespace: ""

uninstallHook:
  # Remove the finalizers from all Topics and Clusters on uninstall, so that their namespaces can be
  # deleted later. No data is deleted.
  enabled: true

test:
  # Cluster that helm test uses. It must be in the release namespace. If clusterNamespaces excludes
  # that namespace, it must be in the first one listed.
  cluster: demo
