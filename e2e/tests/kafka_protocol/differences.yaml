- reason: A name or value of 32,767 bytes gets its usual error in admin requests. Kafka fails with UNKNOWN_SERVER_ERROR, because its message is too long.
  matches:
    - api: ElectLeaders|AlterPartitionReassignments|DescribeProducers|CreateTopics
      case: "*Topic maximum|*Name maximum|*Value maximum"
      field: "*ErrorCode"
      kafka: "*ErrorCode=-1"

- reason: An ACL request with the value UNKNOWN gets SECURITY_DISABLED like any other. Kafka closes the connection.
  matches:
    - api: DescribeAcls|CreateAcls|DeleteAcls
      case: "* zero"
      headwater: "*ErrorCode=54"
      kafka: outcome=connection closed

- reason: A topic without a replication factor gets three replicas and a minimum ISR of two, so that it survives the loss of a broker.
  matches:
    - api: CreateTopics
      case: "*Topics.Assignments empty|*Topics.ReplicationFactor negative"
      field: "*.ReplicationFactor|*[min.insync.replicas].Value"
      headwater: "*.ReplicationFactor=3"

- reason: The limit on partitions applies to each new topic. Kafka rejects the whole request, even for a topic that exists.
  matches:
    - api: CreateTopics
      case: "shared-topic: Topics.NumPartitions maximum"
      field: "*ErrorCode"
      headwater: "*ErrorCode=36"
