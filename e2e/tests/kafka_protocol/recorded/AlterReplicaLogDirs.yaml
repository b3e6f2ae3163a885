# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Name maximum'
    - 'shared-topic: Dirs.Topics.Name maximum'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 17
    Results[0].TopicName: $length:32767
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Partitions[0] negative'
    - 'shared-topic: Dirs.Topics.Partitions[0] negative'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].Partitions[0].PartitionIndex: -1
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Partitions[0] minimum'
    - 'shared-topic: Dirs.Topics.Partitions[0] minimum'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].Partitions[0].PartitionIndex: -2147483648
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Partitions[0] maximum'
    - 'shared-topic: Dirs.Topics.Partitions[0] maximum'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].Partitions[0].PartitionIndex: 2147483647
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Partitions[0] unknown'
    - 'shared-topic: Dirs.Topics.Partitions[0] unknown'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].Partitions[0].PartitionIndex: 7
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs repeated'
    - 'missing-topic: Dirs.Topics repeated'
    - 'missing-topic: Dirs.Topics.Partitions repeated'
    - 'missing-topic: valid'
    '2':
    - 'missing-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Name unknown'
    - 'shared-topic: Dirs.Topics.Name unknown'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
    Results[0].TopicName: $unknown
- cases:
    1 2:
    - 'missing-topic: Dirs.Topics.Name empty'
    - 'shared-topic: Dirs.Topics.Name empty'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 3
- cases:
    1 2:
    - 'missing-topic: Dirs.Path empty'
    - 'missing-topic: Dirs.Path maximum'
    - 'missing-topic: Dirs.Path unknown'
    - 'shared-topic: Dirs.Path empty'
    - 'shared-topic: Dirs.Path maximum'
    - 'shared-topic: Dirs.Path unknown'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].Partitions[0].ErrorCode: 57
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'shared-topic: Dirs repeated'
    - 'shared-topic: Dirs.Topics repeated'
    - 'shared-topic: Dirs.Topics.Partitions repeated'
    - 'shared-topic: valid'
    '2':
    - 'shared-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].Partitions.length: 1
    Results[0].TopicName: $topic
- cases:
    1 2:
    - 'missing-topic: Dirs empty'
    - 'missing-topic: Dirs.Topics empty'
    - 'missing-topic: Dirs.Topics.Partitions empty'
    - 'shared-topic: Dirs empty'
    - 'shared-topic: Dirs.Topics empty'
    - 'shared-topic: Dirs.Topics.Partitions empty'
  response: {}
