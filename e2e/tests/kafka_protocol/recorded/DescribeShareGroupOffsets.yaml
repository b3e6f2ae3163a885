# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'share-session: Groups.Topics.Partitions empty'
    - 'share-session: Groups.Topics.Partitions[0] minimum'
    - 'share-session: Groups.Topics.Partitions[0] negative'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
    Groups[0].GroupId: $group
- cases:
    0 1:
    - 'share-session: Groups.GroupId empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
- cases:
    0 1:
    - 'all, wrong-coordinator: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
- cases:
    '1':
    - 'share-session: Groups.Topics.Partitions repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 1
    Groups[0].Topics[0].Partitions[0].Lag: 3
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    '0':
    - 'share-session: Groups.Topics.Partitions repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    '1':
    - 'all, empty-share-group: valid'
    - 'empty-share-group: valid'
    - 'share-session: Groups.Topics null'
    - 'share-session: Groups.Topics repeated'
    - 'share-session: unknown tag'
    - 'share-session: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].Lag: 0
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].Lag: 3
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    0 1:
    - 'empty-group: valid'
    - 'missing-group: valid'
    - 'wrong-coordinator: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    0 1:
    - 'share-session: Groups.Topics.TopicName maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
    Groups[0].Topics[0].TopicName: $length:32767
- cases:
    0 1:
    - 'share-session: Groups.Topics.TopicName unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
    Groups[0].Topics[0].TopicName: $unknown
- cases:
    0 1:
    - 'share-session: Groups.Topics.TopicName empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
- cases:
    '0':
    - 'all, empty-share-group: valid'
    - 'empty-share-group: valid'
    - 'share-session: Groups.Topics null'
    - 'share-session: Groups.Topics repeated'
    - 'share-session: unknown tag'
    - 'share-session: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    0 1:
    - 'all, empty-group: valid'
    - 'all, missing-group: valid'
    - 'share-session: Groups.Topics empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
- cases:
    0 1:
    - 'share-session: Groups.GroupId maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $length:32767
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    0 1:
    - 'share-session: Groups.GroupId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $unknown
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[0].StartOffset: -1
    Groups[0].Topics[0].Partitions[1].StartOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
- cases:
    '1':
    - 'share-session: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].Lag: 0
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].Lag: 3
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].Lag: 0
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].Partitions[1].Lag: 3
    Groups[1].Topics[0].TopicId: $topic_id
    Groups[1].Topics[0].TopicName: $topic
- cases:
    '0':
    - 'share-session: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[0].TopicName: $topic
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].TopicId: $topic_id
    Groups[1].Topics[0].TopicName: $topic
- cases:
    0 1:
    - 'share-session: Groups empty'
  response: {}
