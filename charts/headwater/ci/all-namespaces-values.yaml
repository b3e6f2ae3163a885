# Clusters in every namespace, on a platform that assigns user ids.
clusterNamespaces: ["*"]
userIds: assigned
metrics:
  brokerPodMonitor:
    enabled: true
