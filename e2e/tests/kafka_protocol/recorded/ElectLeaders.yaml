# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2:
    - 'missing-topic: TopicPartitions.Topic maximum'
    - 'shared-topic: TopicPartitions.Topic maximum'
  response:
    ErrorCode: -1
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: -1
    ReplicaElectionResults[0].Topic: $length:32767
- cases:
    1 2:
    - 'missing-topic: ElectionType maximum'
    - 'missing-topic: ElectionType minimum'
    - 'missing-topic: ElectionType negative'
    - 'missing-topic: ElectionType unknown'
    - 'shared-topic: ElectionType maximum'
    - 'shared-topic: ElectionType minimum'
    - 'shared-topic: ElectionType negative'
    - 'shared-topic: ElectionType unknown'
  response:
    ErrorCode: 42
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 42
    ReplicaElectionResults[0].Topic: $topic
- cases:
    '0':
    - 'missing-topic: TopicPartitions.Topic maximum'
    - 'shared-topic: TopicPartitions.Topic maximum'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: -1
    ReplicaElectionResults[0].Topic: $length:32767
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions[0] negative'
    - 'shared-topic: TopicPartitions.Partitions[0] negative'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].PartitionResult[0].PartitionId: -1
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions[0] minimum'
    - 'shared-topic: TopicPartitions.Partitions[0] minimum'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].PartitionResult[0].PartitionId: -2147483648
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions[0] maximum'
    - 'shared-topic: TopicPartitions.Partitions[0] maximum'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].PartitionResult[0].PartitionId: 2147483647
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions[0] unknown'
    - 'shared-topic: TopicPartitions.Partitions[0] unknown'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].PartitionResult[0].PartitionId: 7
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: valid'
    '2':
    - 'missing-topic: unknown tag'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Topic unknown'
    - 'shared-topic: TopicPartitions.Topic unknown'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].Topic: $unknown
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Topic empty'
    - 'shared-topic: TopicPartitions.Topic empty'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
- cases:
    0 1 2:
    - 'shared-topic: TimeoutMs maximum'
    - 'shared-topic: valid'
    1 2:
    - 'shared-topic: ElectionType = 1'
    '2':
    - 'shared-topic: unknown tag'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 84
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions repeated'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 2
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].PartitionResult[1].ErrorCode: 3
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'shared-topic: TopicPartitions.Partitions repeated'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].PartitionResult.length: 2
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 84
    ReplicaElectionResults[0].PartitionResult[1].ErrorCode: 84
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions.Partitions empty'
    - 'shared-topic: TopicPartitions.Partitions empty'
  response:
    ReplicaElectionResults.length: 1
    ReplicaElectionResults[0].Topic: $topic
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions repeated'
  response:
    ReplicaElectionResults.length: 2
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[0].Topic: $topic
    ReplicaElectionResults[1].PartitionResult.length: 1
    ReplicaElectionResults[1].PartitionResult[0].ErrorCode: 3
    ReplicaElectionResults[1].Topic: $topic
- cases:
    0 1 2:
    - 'shared-topic: TopicPartitions repeated'
  response:
    ReplicaElectionResults.length: 2
    ReplicaElectionResults[0].PartitionResult.length: 1
    ReplicaElectionResults[0].PartitionResult[0].ErrorCode: 84
    ReplicaElectionResults[0].Topic: $topic
    ReplicaElectionResults[1].PartitionResult.length: 1
    ReplicaElectionResults[1].PartitionResult[0].ErrorCode: 84
    ReplicaElectionResults[1].Topic: $topic
- cases:
    0 1 2:
    - 'shared-topic: TopicPartitions null'
  response:
    ReplicaElectionResults.length: 2
    ReplicaElectionResults[0].Topic: $topic
    ReplicaElectionResults[1].Topic: written
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions null'
  response:
    ReplicaElectionResults.length: 2
    ReplicaElectionResults[0].Topic: shared
    ReplicaElectionResults[1].Topic: written
- cases:
    0 1 2:
    - 'missing-topic: TopicPartitions empty'
    - 'shared-topic: TopicPartitions empty'
  response: {}
