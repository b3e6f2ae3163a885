apiVersion: v1
kind: List
items:
  - apiVersion: kafka.strimzi.io/v1
    kind: Kafka
    metadata: {name: old}
    spec:
      kafka:
        version: 3.9.0
        config: {log.retention.hours: -1, min.insync.replicas: 2, num.partitions: 2}
        authorization: {type: simple, superUsers: [CN=root]}
  - apiVersion: kafka.strimzi.io/v1
    kind: KafkaTopic
    metadata: {name: converted-orders, labels: {strimzi.io/cluster: old}}
    spec: {topicName: "NO", replicas: 1}
  - apiVersion: kafka.strimzi.io/v1beta2
    kind: KafkaTopic
    metadata: {name: converted-prices}
    spec:
      partitions: 3
      replicas: 1
      config:
        cleanup.policy: [compact, delete]
        retention.ms: 2.592e+09
        min.cleanable.dirty.ratio: 0.1
        max.message.bytes: "104857600"
        segment.bytes: 1073741824
        preallocate: true
  - apiVersion: kafka.strimzi.io/v1beta2
    kind: KafkaTopic
    metadata: {name: consumer-offsets}
    spec: {topicName: __consumer_offsets}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: converted-shop, namespace: headwater}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: converted-, patternType: prefix}, operations: [Read, Describe, Create], host: "*"}
      - {resource: {type: topic, name: "NO"}, operation: Write}
      - {resource: {type: group, name: billing}, operations: [Read]}
      - {resource: {type: cluster}, operations: [DescribeConfigs]}
      - {resource: {type: topic, name: "*"}, operations: [All], host: 192.0.2.1}
  quotas: {producerByteRate: 1048576, requestPercentage: 50}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: audit}
spec:
  authentication: {type: tls-external}
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: "*"}, operations: [Read]}
      - {resource: {type: transactionalId, name: "it's $(id)"}, operations: [Write]}
      - {resource: {type: topic, name: "NO"}, operations: [Read], type: deny, host: 192.0.2.1}
  quotas: {consumerByteRate: 2097152}
