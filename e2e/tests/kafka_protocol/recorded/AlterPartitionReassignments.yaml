# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '1':
    - 'missing-topic: AllowReplicationFactorChange false'
  response:
    AllowReplicationFactorChange: false
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
- cases:
    '1':
    - 'own-topic: AllowReplicationFactorChange false'
  response:
    AllowReplicationFactorChange: false
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
- cases:
    0 1:
    - 'missing-topic: Topics.Name maximum'
    - 'own-topic: Topics.Name maximum'
  response:
    ErrorCode: -1
    Responses.length: 1
    Responses[0].Name: $length:32767
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions.PartitionIndex negative'
    - 'own-topic: Topics.Partitions.PartitionIndex negative'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -1
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions.PartitionIndex minimum'
    - 'own-topic: Topics.Partitions.PartitionIndex minimum'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -2147483648
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions.PartitionIndex maximum'
    - 'own-topic: Topics.Partitions.PartitionIndex maximum'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 2147483647
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions.PartitionIndex unknown'
    - 'own-topic: Topics.Partitions.PartitionIndex unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 7
- cases:
    0 1:
    - 'own-topic: Topics.Partitions.Replicas empty'
    - 'own-topic: Topics.Partitions.Replicas repeated'
    - 'own-topic: Topics.Partitions.Replicas[0] maximum'
    - 'own-topic: Topics.Partitions.Replicas[0] minimum'
    - 'own-topic: Topics.Partitions.Replicas[0] negative'
    - 'own-topic: Topics.Partitions.Replicas[0] unknown'
    - 'own-topic: Topics.Partitions.Replicas[0] zero'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 39
- cases:
    0 1:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: Topics.Partitions.Replicas empty'
    - 'missing-topic: Topics.Partitions.Replicas null'
    - 'missing-topic: Topics.Partitions.Replicas repeated'
    - 'missing-topic: Topics.Partitions.Replicas[0] maximum'
    - 'missing-topic: Topics.Partitions.Replicas[0] minimum'
    - 'missing-topic: Topics.Partitions.Replicas[0] negative'
    - 'missing-topic: Topics.Partitions.Replicas[0] unknown'
    - 'missing-topic: Topics.Partitions.Replicas[0] zero'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
- cases:
    0 1:
    - 'own-topic: Topics.Partitions.Replicas null'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 85
- cases:
    0 1:
    - 'own-topic: TimeoutMs maximum'
    - 'own-topic: Topics.Partitions.Replicas = [1,2]'
    - 'own-topic: Topics.Partitions.Replicas = [1]'
    - 'own-topic: Topics.Partitions.Replicas = [3,2,1]'
    - 'own-topic: unknown tag'
    - 'own-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions repeated'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 2
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[1].ErrorCode: 3
- cases:
    0 1:
    - 'own-topic: Topics.Partitions repeated'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 2
- cases:
    0 1:
    - 'missing-topic: Topics.Partitions empty'
    - 'own-topic: Topics.Partitions empty'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
- cases:
    0 1:
    - 'missing-topic: Topics.Name unknown'
    - 'own-topic: Topics.Name unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $unknown
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
- cases:
    0 1:
    - 'missing-topic: Topics.Name empty'
    - 'own-topic: Topics.Name empty'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
- cases:
    0 1:
    - 'missing-topic: Topics repeated'
  response:
    Responses.length: 2
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[1].Name: $topic
    Responses[1].Partitions.length: 1
    Responses[1].Partitions[0].ErrorCode: 3
- cases:
    0 1:
    - 'own-topic: Topics repeated'
  response:
    Responses.length: 2
    Responses[0].Name: $topic
    Responses[0].Partitions.length: 1
    Responses[1].Name: $topic
    Responses[1].Partitions.length: 1
- cases:
    0 1:
    - 'missing-topic: Topics empty'
    - 'own-topic: Topics empty'
  response: {}
