# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2:
    - 'missing-topic: Topics.Name maximum'
    - 'own-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'own-topic: Topics.Partitions.Offset = 4'
    - 'own-topic: Topics.Partitions.Offset maximum'
    - 'own-topic: Topics.Partitions.Offset minimum'
    - 'own-topic: Topics.Partitions.Offset unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 1
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'missing-topic: Topics.Partitions.PartitionIndex negative'
    - 'own-topic: Topics.Partitions.PartitionIndex negative'
    - 'wrong-broker: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
    Topics[0].Partitions[0].PartitionIndex: -1
- cases:
    0 1 2:
    - 'missing-topic: Topics.Partitions.PartitionIndex minimum'
    - 'own-topic: Topics.Partitions.PartitionIndex minimum'
    - 'wrong-broker: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
    Topics[0].Partitions[0].PartitionIndex: -2147483648
- cases:
    0 1 2:
    - 'missing-topic: Topics.Partitions.PartitionIndex maximum'
    - 'own-topic: Topics.Partitions.PartitionIndex maximum'
    - 'wrong-broker: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
    Topics[0].Partitions[0].PartitionIndex: 2147483647
- cases:
    0 1 2:
    - 'missing-topic: Topics.Partitions.PartitionIndex unknown'
    - 'own-topic: Topics.Partitions.PartitionIndex unknown'
    - 'wrong-broker: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
    Topics[0].Partitions[0].PartitionIndex: 7
- cases:
    0 1 2:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: TimeoutMs minimum'
    - 'missing-topic: TimeoutMs negative'
    - 'missing-topic: TimeoutMs unknown'
    - 'missing-topic: TimeoutMs zero'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions repeated'
    - 'missing-topic: Topics.Partitions.Offset maximum'
    - 'missing-topic: Topics.Partitions.Offset minimum'
    - 'missing-topic: Topics.Partitions.Offset negative'
    - 'missing-topic: Topics.Partitions.Offset unknown'
    - 'missing-topic: Topics.Partitions.Offset zero'
    - 'missing-topic: valid'
    '2':
    - 'missing-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'wrong-broker: TimeoutMs maximum'
    - 'wrong-broker: TimeoutMs minimum'
    - 'wrong-broker: TimeoutMs negative'
    - 'wrong-broker: TimeoutMs unknown'
    - 'wrong-broker: TimeoutMs zero'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions.Offset maximum'
    - 'wrong-broker: Topics.Partitions.Offset minimum'
    - 'wrong-broker: Topics.Partitions.Offset negative'
    - 'wrong-broker: Topics.Partitions.Offset unknown'
    - 'wrong-broker: Topics.Partitions.Offset zero'
    - 'wrong-broker: valid'
    '2':
    - 'wrong-broker: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'own-topic: TimeoutMs maximum'
    - 'own-topic: TimeoutMs minimum'
    - 'own-topic: TimeoutMs negative'
    - 'own-topic: TimeoutMs unknown'
    - 'own-topic: TimeoutMs zero'
    - 'own-topic: Topics repeated'
    - 'own-topic: Topics.Partitions repeated'
    - 'own-topic: valid'
    '2':
    - 'own-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LowWatermark: 1
- cases:
    0 1 2:
    - 'own-topic: Topics.Partitions.Offset = 3'
    - 'own-topic: Topics.Partitions.Offset negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LowWatermark: 3
- cases:
    0 1 2:
    - 'own-topic: Topics.Partitions.Offset zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
- cases:
    0 1 2:
    - 'missing-topic: Topics.Name unknown'
    - 'own-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'missing-topic: Topics.Name empty'
    - 'own-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].LowWatermark: -1
- cases:
    0 1 2:
    - 'missing-topic: Topics empty'
    - 'missing-topic: Topics.Partitions empty'
    - 'own-topic: Topics empty'
    - 'own-topic: Topics.Partitions empty'
    - 'wrong-broker: Topics empty'
    - 'wrong-broker: Topics.Partitions empty'
  response: {}
