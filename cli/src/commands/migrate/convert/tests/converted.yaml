# Differences:
#   Kafka old: the super users ["CN=root"] get only their ACLs
#   Kafka old: log.retention.hours=-1 is not copied; for new topics, set topics.retention_time, which is 7d
#   Kafka old: num.partitions=2 is not copied; for new topics, set topics.partitions
#   Kafka old: it creates topics on first use; set topics.auto_create if clients rely on that
#   KafkaTopic converted-prices: max.message.bytes=104857600 is out of range, and becomes 16MiB
#   KafkaTopic converted-prices: preallocate=true is left out, because a Topic has no such field
#   KafkaTopic consumer-offsets: skipped, because the topic is internal
#   KafkaUser converted-shop: spec.authorization.acls[4] is left out, because it allows only the host 192.0.2.1
#   KafkaUser converted-shop: spec.quotas.requestPercentage is left out, because only byte rates have an equivalent
#   KafkaUser converted-shop: its login becomes headwater/converted-shop
#   KafkaUser converted-shop: its roles on groups and transactional ids also cover those names after `headwater.`
#   KafkaUser audit: spec.authorization.acls[2] denies all hosts instead of 192.0.2.1
#   KafkaUser audit: it gets no User; put the ca.crt of its CA into the Cluster's spec.security.tls.clientCASecret
# Run these commands in order:
#   kubectl get secret converted-shop -n headwater -o 'go-template={{.data.password | base64decode}}' | kubectl create secret generic converted-shop-password -n headwater --from-file=password=/dev/stdin
#   headwater user allow headwater/converted-shop --action create --topic 'headwater/converted-*'
#   headwater user allow headwater/converted-shop --action describe-configs --cluster
#   headwater user quota cert:audit --consume-bytes 2097152
#   headwater user deny cert:audit --action read --topic headwater/NO
#   headwater user allow cert:audit --action read --topic 'headwater/*'
#   headwater user allow cert:audit --action write --producer 'headwater/it'\''s $(id)'
---
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata: {name: "converted-orders", namespace: "headwater"}
spec:
  clusterRef: {name: "old"}
  cleanupPolicy: "delete"
  config: {timestamp_ahead_max: "36500d"}
  maxMessageBytes: "1048588B"
  minInSyncReplicas: 1
  partitions: 2
  replicationFactor: 1
  retention: {size: "unlimited", time: "forever"}
  timestampType: "create_time"
  topicName: "NO"
---
apiVersion: headwater.dev/v1alpha1
kind: Topic
metadata: {name: "converted-prices", namespace: "headwater"}
spec:
  clusterRef: {name: "old"}
  cleanupPolicy: "compact_and_delete"
  compaction: {deleteRetention: "1d", maxLag: "forever", minDirtyPercent: 10, minLag: "0s"}
  config: {segment_bytes: "1GiB", timestamp_ahead_max: "36500d"}
  maxMessageBytes: "16MiB"
  minInSyncReplicas: 1
  partitions: 3
  replicationFactor: 1
  retention: {size: "unlimited", time: "30d"}
  timestampType: "create_time"
---
apiVersion: headwater.dev/v1alpha1
kind: User
metadata: {name: "converted-shop", namespace: "headwater"}
spec:
  clusterRef: {name: "old"}
  allow:
    - {groups: ["billing"], role: "consume"}
    - {role: "consume", topics: ["converted-*"]}
    - {role: "produce", topics: ["NO"]}
  passwordSecret: {name: "converted-shop-password"}
  quota: {produceBytesPerSecond: "1048576"}
  secretName: "converted-shop-headwater"
