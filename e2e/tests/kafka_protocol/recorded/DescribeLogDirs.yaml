# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '4':
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 1
    Results[0].Topics[0].Name: $topic
    Results[0].Topics[0].Partitions.length: 1
    Results[0].Topics[0].Partitions[0].PartitionSize: 88
    Results[0].TotalBytes: set
    Results[0].UsableBytes: set
- cases:
    1 2 3:
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'shared-topic: valid'
    2 3:
    - 'shared-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 1
    Results[0].Topics[0].Name: $topic
    Results[0].Topics[0].Partitions.length: 1
    Results[0].Topics[0].Partitions[0].PartitionSize: 88
- cases:
    '4':
    - 'shared-topic: Topics null'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 2
    Results[0].Topics[0].Name: $topic
    Results[0].Topics[0].Partitions.length: 2
    Results[0].Topics[0].Partitions[0].PartitionIndex: 1
    Results[0].Topics[0].Partitions[1].PartitionSize: 88
    Results[0].Topics[1].Name: written
    Results[0].Topics[1].Partitions.length: 2
    Results[0].Topics[1].Partitions[0].PartitionIndex: 1
    Results[0].Topics[1].Partitions[1].PartitionSize: 88
    Results[0].TotalBytes: set
    Results[0].UsableBytes: set
- cases:
    1 2 3:
    - 'shared-topic: Topics null'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 2
    Results[0].Topics[0].Name: $topic
    Results[0].Topics[0].Partitions.length: 2
    Results[0].Topics[0].Partitions[0].PartitionIndex: 1
    Results[0].Topics[0].Partitions[1].PartitionSize: 88
    Results[0].Topics[1].Name: written
    Results[0].Topics[1].Partitions.length: 2
    Results[0].Topics[1].Partitions[0].PartitionIndex: 1
    Results[0].Topics[1].Partitions[1].PartitionSize: 88
- cases:
    '4':
    - 'missing-topic: Topics null'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 2
    Results[0].Topics[0].Name: shared
    Results[0].Topics[0].Partitions.length: 2
    Results[0].Topics[0].Partitions[0].PartitionIndex: 1
    Results[0].Topics[0].Partitions[1].PartitionSize: 88
    Results[0].Topics[1].Name: written
    Results[0].Topics[1].Partitions.length: 2
    Results[0].Topics[1].Partitions[0].PartitionIndex: 1
    Results[0].Topics[1].Partitions[1].PartitionSize: 88
    Results[0].TotalBytes: set
    Results[0].UsableBytes: set
- cases:
    1 2 3:
    - 'missing-topic: Topics null'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].Topics.length: 2
    Results[0].Topics[0].Name: shared
    Results[0].Topics[0].Partitions.length: 2
    Results[0].Topics[0].Partitions[0].PartitionIndex: 1
    Results[0].Topics[0].Partitions[1].PartitionSize: 88
    Results[0].Topics[1].Name: written
    Results[0].Topics[1].Partitions.length: 2
    Results[0].Topics[1].Partitions[0].PartitionIndex: 1
    Results[0].Topics[1].Partitions[1].PartitionSize: 88
- cases:
    '4':
    - 'missing-topic: Topics empty'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions empty'
    - 'missing-topic: Topics.Partitions repeated'
    - 'missing-topic: Topics.Partitions[0] maximum'
    - 'missing-topic: Topics.Partitions[0] minimum'
    - 'missing-topic: Topics.Partitions[0] negative'
    - 'missing-topic: Topics.Partitions[0] unknown'
    - 'missing-topic: Topics.Topic empty'
    - 'missing-topic: Topics.Topic maximum'
    - 'missing-topic: Topics.Topic unknown'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
    - 'shared-topic: Topics empty'
    - 'shared-topic: Topics.Partitions empty'
    - 'shared-topic: Topics.Partitions[0] maximum'
    - 'shared-topic: Topics.Partitions[0] minimum'
    - 'shared-topic: Topics.Partitions[0] negative'
    - 'shared-topic: Topics.Partitions[0] unknown'
    - 'shared-topic: Topics.Topic empty'
    - 'shared-topic: Topics.Topic maximum'
    - 'shared-topic: Topics.Topic unknown'
    - 'wrong-broker: Topics empty'
    - 'wrong-broker: Topics null'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions empty'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions[0] maximum'
    - 'wrong-broker: Topics.Partitions[0] minimum'
    - 'wrong-broker: Topics.Partitions[0] negative'
    - 'wrong-broker: Topics.Partitions[0] unknown'
    - 'wrong-broker: Topics.Topic empty'
    - 'wrong-broker: Topics.Topic maximum'
    - 'wrong-broker: Topics.Topic unknown'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
  response:
    Results.length: 1
    Results[0].LogDir: set
    Results[0].TotalBytes: set
    Results[0].UsableBytes: set
- cases:
    1 2 3:
    - 'missing-topic: Topics empty'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions empty'
    - 'missing-topic: Topics.Partitions repeated'
    - 'missing-topic: Topics.Partitions[0] maximum'
    - 'missing-topic: Topics.Partitions[0] minimum'
    - 'missing-topic: Topics.Partitions[0] negative'
    - 'missing-topic: Topics.Partitions[0] unknown'
    - 'missing-topic: Topics.Topic empty'
    - 'missing-topic: Topics.Topic maximum'
    - 'missing-topic: Topics.Topic unknown'
    - 'missing-topic: valid'
    - 'shared-topic: Topics empty'
    - 'shared-topic: Topics.Partitions empty'
    - 'shared-topic: Topics.Partitions[0] maximum'
    - 'shared-topic: Topics.Partitions[0] minimum'
    - 'shared-topic: Topics.Partitions[0] negative'
    - 'shared-topic: Topics.Partitions[0] unknown'
    - 'shared-topic: Topics.Topic empty'
    - 'shared-topic: Topics.Topic maximum'
    - 'shared-topic: Topics.Topic unknown'
    - 'wrong-broker: Topics empty'
    - 'wrong-broker: Topics null'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions empty'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions[0] maximum'
    - 'wrong-broker: Topics.Partitions[0] minimum'
    - 'wrong-broker: Topics.Partitions[0] negative'
    - 'wrong-broker: Topics.Partitions[0] unknown'
    - 'wrong-broker: Topics.Topic empty'
    - 'wrong-broker: Topics.Topic maximum'
    - 'wrong-broker: Topics.Topic unknown'
    - 'wrong-broker: valid'
    2 3:
    - 'missing-topic: unknown tag'
    - 'wrong-broker: unknown tag'
  response:
    Results.length: 1
    Results[0].LogDir: set
