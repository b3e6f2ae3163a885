# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: -1
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes[0] negative'
    - 'shared-topic: Topics.PartitionIndexes[0] negative'
    - 'wrong-broker: Topics.PartitionIndexes[0] negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes[0] minimum'
    - 'shared-topic: Topics.PartitionIndexes[0] minimum'
    - 'wrong-broker: Topics.PartitionIndexes[0] minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes[0] maximum'
    - 'shared-topic: Topics.PartitionIndexes[0] maximum'
    - 'wrong-broker: Topics.PartitionIndexes[0] maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes[0] unknown'
    - 'shared-topic: Topics.PartitionIndexes[0] unknown'
    - 'wrong-broker: Topics.PartitionIndexes[0] unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
- cases:
    '0':
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    '0':
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
- cases:
    '0':
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[1].ErrorCode: 3
- cases:
    '0':
    - 'wrong-broker: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[0].Partitions[1].ErrorCode: 6
- cases:
    '0':
    - 'shared-topic: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
- cases:
    '0':
    - 'missing-topic: Topics.PartitionIndexes empty'
    - 'shared-topic: Topics.PartitionIndexes empty'
    - 'wrong-broker: Topics.PartitionIndexes empty'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
- cases:
    '0':
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    '0':
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 17
- cases:
    '0':
    - 'missing-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 3
- cases:
    '0':
    - 'wrong-broker: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 6
- cases:
    '0':
    - 'shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
- cases:
    '0':
    - 'missing-topic: Topics empty'
    - 'shared-topic: Topics empty'
    - 'wrong-broker: Topics empty'
  response: {}
