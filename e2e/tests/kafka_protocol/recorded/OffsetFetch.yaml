# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    2 3 4 5 6 7:
    - 'wrong-coordinator: GroupId empty'
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: Topics empty'
    - 'wrong-coordinator: Topics null'
    - 'wrong-coordinator: Topics repeated'
    - 'wrong-coordinator: Topics.Name empty'
    - 'wrong-coordinator: Topics.Name maximum'
    - 'wrong-coordinator: Topics.Name unknown'
    - 'wrong-coordinator: Topics.PartitionIndexes empty'
    - 'wrong-coordinator: Topics.PartitionIndexes repeated'
    - 'wrong-coordinator: Topics.PartitionIndexes[0] maximum'
    - 'wrong-coordinator: Topics.PartitionIndexes[0] minimum'
    - 'wrong-coordinator: Topics.PartitionIndexes[0] negative'
    - 'wrong-coordinator: Topics.PartitionIndexes[0] unknown'
    - 'wrong-coordinator: valid'
    6 7:
    - 'wrong-coordinator: unknown tag'
    '7':
    - 'wrong-coordinator: RequireStable true'
  response:
    ErrorCode: 16
- cases:
    9 10:
    - 'consumer-group: Groups.MemberId = null'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
    Groups[0].GroupId: $group
- cases:
    9 10:
    - 'consumer-group: Groups.MemberEpoch = -1'
    - 'consumer-group: Groups.MemberEpoch = 0'
    - 'consumer-group: Groups.MemberEpoch = 2147483647'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 113
    Groups[0].GroupId: $group
- cases:
    '10':
    - 'wrong-coordinator: Groups.Topics.TopicId unknown'
    - 'wrong-coordinator: Groups.Topics.TopicId zero'
    8 9:
    - 'wrong-coordinator: Groups.Topics.Name empty'
    - 'wrong-coordinator: Groups.Topics.Name maximum'
    - 'wrong-coordinator: Groups.Topics.Name unknown'
    8 9 10:
    - 'wrong-coordinator: Groups.Topics empty'
    - 'wrong-coordinator: Groups.Topics null'
    - 'wrong-coordinator: Groups.Topics repeated'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes empty'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes repeated'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes[0] maximum'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes[0] minimum'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes[0] negative'
    - 'wrong-coordinator: Groups.Topics.PartitionIndexes[0] unknown'
    - 'wrong-coordinator: RequireStable true'
    - 'wrong-coordinator: unknown tag'
    - 'wrong-coordinator: valid'
    9 10:
    - 'wrong-coordinator: Groups.MemberEpoch maximum'
    - 'wrong-coordinator: Groups.MemberEpoch minimum'
    - 'wrong-coordinator: Groups.MemberEpoch unknown'
    - 'wrong-coordinator: Groups.MemberEpoch zero'
    - 'wrong-coordinator: Groups.MemberId empty'
    - 'wrong-coordinator: Groups.MemberId maximum'
    - 'wrong-coordinator: Groups.MemberId unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
- cases:
    8 9 10:
    - 'wrong-coordinator: Groups.GroupId maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $length:32767
- cases:
    8 9 10:
    - 'wrong-coordinator: Groups.GroupId unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $unknown
- cases:
    8 9 10:
    - 'wrong-coordinator: Groups.GroupId empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
- cases:
    9 10:
    - 'abandoned-consumer-group: valid'
    - 'consumer-group: Groups.MemberId = '
    - 'consumer-group: Groups.MemberId = $unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 25
    Groups[0].GroupId: $group
- cases:
    8 9:
    - 'empty-group: Groups.Topics.Name maximum'
    - 'missing-group: Groups.Topics.Name maximum'
    - 'rebalancing-group: Groups.Topics.Name maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $length:32767
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '9':
    - 'empty-share-group: valid'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 1
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
- cases:
    8 9:
    - 'empty-group: Groups.Topics null'
    - 'rebalancing-group: Groups.Topics null'
    '9':
    - 'consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 1
    Groups[0].Topics[0].Partitions[0].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[0].Metadata: first
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes[0] negative'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] negative'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] negative'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: -1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes[0] minimum'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] minimum'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] minimum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: -2147483648
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes[0] maximum'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] maximum'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 2147483647
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes[0] unknown'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] unknown'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 7
- cases:
    8 9:
    - 'missing-group: RequireStable true'
    - 'missing-group: unknown tag'
    - 'missing-group: valid'
    '9':
    - 'missing-group: Groups.MemberEpoch maximum'
    - 'missing-group: Groups.MemberEpoch minimum'
    - 'missing-group: Groups.MemberEpoch unknown'
    - 'missing-group: Groups.MemberEpoch zero'
    - 'missing-group: Groups.MemberId empty'
    - 'missing-group: Groups.MemberId maximum'
    - 'missing-group: Groups.MemberId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    8 9:
    - 'empty-group: RequireStable true'
    - 'empty-group: unknown tag'
    - 'empty-group: valid'
    - 'rebalancing-group: RequireStable true'
    - 'rebalancing-group: unknown tag'
    - 'rebalancing-group: valid'
    '9':
    - 'empty-group: Groups.MemberEpoch maximum'
    - 'empty-group: Groups.MemberEpoch minimum'
    - 'empty-group: Groups.MemberEpoch unknown'
    - 'empty-group: Groups.MemberEpoch zero'
    - 'empty-group: Groups.MemberId empty'
    - 'empty-group: Groups.MemberId maximum'
    - 'empty-group: Groups.MemberId unknown'
    - 'rebalancing-group: Groups.MemberEpoch maximum'
    - 'rebalancing-group: Groups.MemberEpoch minimum'
    - 'rebalancing-group: Groups.MemberEpoch unknown'
    - 'rebalancing-group: Groups.MemberEpoch zero'
    - 'rebalancing-group: Groups.MemberId empty'
    - 'rebalancing-group: Groups.MemberId maximum'
    - 'rebalancing-group: Groups.MemberId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
- cases:
    8 9:
    - 'missing-group: Groups.Topics.PartitionIndexes repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes repeated'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[0].Metadata: first
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
- cases:
    8 9:
    - 'empty-group: Groups.Topics.PartitionIndexes empty'
    - 'missing-group: Groups.Topics.PartitionIndexes empty'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
- cases:
    8 9:
    - 'empty-group: Groups.Topics.Name unknown'
    - 'missing-group: Groups.Topics.Name unknown'
    - 'rebalancing-group: Groups.Topics.Name unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $unknown
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '10':
    - 'consumer-group: valid'
    - 'empty-group: Groups.Topics null'
    - 'rebalancing-group: Groups.Topics null'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 1
    Groups[0].Topics[0].Partitions[0].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[0].Metadata: first
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.TopicId unknown'
    - 'missing-group: Groups.Topics.TopicId unknown'
    - 'rebalancing-group: Groups.Topics.TopicId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].ErrorCode: 100
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].ErrorCode: 100
    Groups[0].Topics[0].TopicId: $unknown_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.TopicId zero'
    - 'missing-group: Groups.Topics.TopicId zero'
    - 'rebalancing-group: Groups.Topics.TopicId zero'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].ErrorCode: 100
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].ErrorCode: 100
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes[0] negative'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] negative'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] negative'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: -1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes[0] minimum'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] minimum'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] minimum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: -2147483648
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes[0] maximum'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] maximum'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 2147483647
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes[0] unknown'
    - 'missing-group: Groups.Topics.PartitionIndexes[0] unknown'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes[0] unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].PartitionIndex: 7
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'missing-group: Groups.MemberEpoch maximum'
    - 'missing-group: Groups.MemberEpoch minimum'
    - 'missing-group: Groups.MemberEpoch unknown'
    - 'missing-group: Groups.MemberEpoch zero'
    - 'missing-group: Groups.MemberId empty'
    - 'missing-group: Groups.MemberId maximum'
    - 'missing-group: Groups.MemberId unknown'
    - 'missing-group: RequireStable true'
    - 'missing-group: unknown tag'
    - 'missing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'empty-group: Groups.Topics.Name empty'
    - 'missing-group: Groups.Topics.Name empty'
    - 'rebalancing-group: Groups.Topics.Name empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '10':
    - 'empty-group: Groups.MemberEpoch maximum'
    - 'empty-group: Groups.MemberEpoch minimum'
    - 'empty-group: Groups.MemberEpoch unknown'
    - 'empty-group: Groups.MemberEpoch zero'
    - 'empty-group: Groups.MemberId empty'
    - 'empty-group: Groups.MemberId maximum'
    - 'empty-group: Groups.MemberId unknown'
    - 'empty-group: RequireStable true'
    - 'empty-group: unknown tag'
    - 'empty-group: valid'
    - 'rebalancing-group: Groups.MemberEpoch maximum'
    - 'rebalancing-group: Groups.MemberEpoch minimum'
    - 'rebalancing-group: Groups.MemberEpoch unknown'
    - 'rebalancing-group: Groups.MemberEpoch zero'
    - 'rebalancing-group: Groups.MemberId empty'
    - 'rebalancing-group: Groups.MemberId maximum'
    - 'rebalancing-group: Groups.MemberId unknown'
    - 'rebalancing-group: RequireStable true'
    - 'rebalancing-group: unknown tag'
    - 'rebalancing-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'missing-group: Groups.Topics.PartitionIndexes repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes repeated'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[0].Metadata: first
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics.PartitionIndexes empty'
    - 'missing-group: Groups.Topics.PartitionIndexes empty'
    - 'rebalancing-group: Groups.Topics.PartitionIndexes empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'missing-group: Groups.Topics repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 2
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[1].Name: $topic
    Groups[0].Topics[1].Partitions.length: 2
    Groups[0].Topics[1].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[1].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[1].Partitions[1].CommittedOffset: -1
- cases:
    8 9:
    - 'empty-group: Groups.Topics repeated'
    - 'rebalancing-group: Groups.Topics repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 2
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[0].Topics[1].Name: $topic
    Groups[0].Topics[1].Partitions.length: 2
    Groups[0].Topics[1].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[1].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[1].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[1].Partitions[1].Metadata: first
- cases:
    '10':
    - 'missing-group: Groups.Topics repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 2
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[1].Partitions.length: 2
    Groups[0].Topics[1].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[1].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[1].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[1].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups.Topics repeated'
    - 'rebalancing-group: Groups.Topics repeated'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 2
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[0].Topics[1].Partitions.length: 2
    Groups[0].Topics[1].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[1].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[1].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[1].Partitions[1].Metadata: first
    Groups[0].Topics[1].TopicId: $topic_id
- cases:
    8 9 10:
    - 'empty-group: Groups.Topics empty'
    - 'missing-group: Groups.Topics empty'
    - 'missing-group: Groups.Topics null'
    - 'rebalancing-group: Groups.Topics empty'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
- cases:
    8 9:
    - 'empty-group: Groups.GroupId maximum'
    - 'missing-group: Groups.GroupId maximum'
    - 'rebalancing-group: Groups.GroupId maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $length:32767
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '10':
    - 'empty-group: Groups.GroupId maximum'
    - 'missing-group: Groups.GroupId maximum'
    - 'rebalancing-group: Groups.GroupId maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $length:32767
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'empty-group: Groups.GroupId unknown'
    - 'missing-group: Groups.GroupId unknown'
    - 'rebalancing-group: Groups.GroupId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $unknown
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '10':
    - 'empty-group: Groups.GroupId unknown'
    - 'missing-group: Groups.GroupId unknown'
    - 'rebalancing-group: Groups.GroupId unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $unknown
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'empty-group: Groups.GroupId empty'
    - 'missing-group: Groups.GroupId empty'
    - 'rebalancing-group: Groups.GroupId empty'
  response:
    Groups.length: 1
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '10':
    - 'empty-group: Groups.GroupId empty'
    - 'missing-group: Groups.GroupId empty'
    - 'rebalancing-group: Groups.GroupId empty'
  response:
    Groups.length: 1
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
- cases:
    8 9 10:
    - 'wrong-coordinator: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
    Groups[1].ErrorCode: 16
    Groups[1].GroupId: $group
- cases:
    8 9:
    - 'missing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Name: $topic
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    8 9:
    - 'empty-group: Groups repeated'
    - 'rebalancing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Name: $topic
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Name: $topic
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[1].Topics[0].Partitions[1].Metadata: first
- cases:
    '10':
    - 'missing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].Partitions[1].CommittedOffset: -1
    Groups[1].Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'empty-group: Groups repeated'
    - 'rebalancing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].Topics.length: 1
    Groups[0].Topics[0].Partitions.length: 2
    Groups[0].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[0].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[0].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[0].Topics[0].Partitions[1].Metadata: first
    Groups[0].Topics[0].TopicId: $topic_id
    Groups[1].GroupId: $group
    Groups[1].Topics.length: 1
    Groups[1].Topics[0].Partitions.length: 2
    Groups[1].Topics[0].Partitions[0].CommittedOffset: -1
    Groups[1].Topics[0].Partitions[0].PartitionIndex: 1
    Groups[1].Topics[0].Partitions[1].CommittedOffset: 1
    Groups[1].Topics[0].Partitions[1].Metadata: first
    Groups[1].Topics[0].TopicId: $topic_id
- cases:
    '1':
    - 'wrong-coordinator: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.Name maximum'
    - 'missing-group: Topics.Name maximum'
    - 'rebalancing-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    2 3 4 5 6 7:
    - 'empty-group: Topics null'
    - 'rebalancing-group: Topics null'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].CommittedOffset: 1
    Topics[0].Partitions[0].Metadata: first
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes[0] negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes[0] minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes[0] maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[0].Partitions[1].PartitionIndex: 2147483647
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes[0] unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[0].Partitions[1].PartitionIndex: 7
- cases:
    '1':
    - 'wrong-coordinator: GroupId empty'
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes[0] negative'
    - 'missing-group: Topics.PartitionIndexes[0] negative'
    - 'rebalancing-group: Topics.PartitionIndexes[0] negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes[0] minimum'
    - 'missing-group: Topics.PartitionIndexes[0] minimum'
    - 'rebalancing-group: Topics.PartitionIndexes[0] minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].PartitionIndex: 1
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes[0] maximum'
    - 'missing-group: Topics.PartitionIndexes[0] maximum'
    - 'rebalancing-group: Topics.PartitionIndexes[0] maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].PartitionIndex: 2147483647
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes[0] unknown'
    - 'missing-group: Topics.PartitionIndexes[0] unknown'
    - 'rebalancing-group: Topics.PartitionIndexes[0] unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].PartitionIndex: 7
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: GroupId empty'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
    - 'missing-group: GroupId empty'
    - 'missing-group: GroupId maximum'
    - 'missing-group: GroupId unknown'
    - 'missing-group: valid'
    - 'rebalancing-group: GroupId empty'
    - 'rebalancing-group: GroupId maximum'
    - 'rebalancing-group: GroupId unknown'
    6 7:
    - 'missing-group: unknown tag'
    '7':
    - 'missing-group: RequireStable true'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: valid'
    - 'rebalancing-group: valid'
    6 7:
    - 'empty-group: unknown tag'
    - 'rebalancing-group: unknown tag'
    '7':
    - 'empty-group: RequireStable true'
    - 'rebalancing-group: RequireStable true'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: 1
    Topics[0].Partitions[1].Metadata: first
- cases:
    1 2 3 4 5 6 7:
    - 'missing-group: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes repeated'
    - 'rebalancing-group: Topics.PartitionIndexes repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: 1
    Topics[0].Partitions[0].Metadata: first
    Topics[0].Partitions[1].CommittedOffset: 1
    Topics[0].Partitions[1].Metadata: first
- cases:
    '1':
    - 'wrong-coordinator: Topics.PartitionIndexes empty'
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.PartitionIndexes empty'
    - 'missing-group: Topics.PartitionIndexes empty'
    - 'rebalancing-group: Topics.PartitionIndexes empty'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
- cases:
    '1':
    - 'wrong-coordinator: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.Name unknown'
    - 'missing-group: Topics.Name unknown'
    - 'rebalancing-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '1':
    - 'wrong-coordinator: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics.Name empty'
    - 'missing-group: Topics.Name empty'
    - 'rebalancing-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
- cases:
    '1':
    - 'wrong-coordinator: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].CommittedOffset: -1
    Topics[1].Partitions[0].ErrorCode: 16
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[1].CommittedOffset: -1
    Topics[1].Partitions[1].ErrorCode: 16
- cases:
    1 2 3 4 5 6 7:
    - 'missing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: -1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].CommittedOffset: -1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[1].CommittedOffset: -1
- cases:
    1 2 3 4 5 6 7:
    - 'empty-group: Topics repeated'
    - 'rebalancing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].CommittedOffset: -1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[1].CommittedOffset: 1
    Topics[0].Partitions[1].Metadata: first
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].CommittedOffset: -1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[1].CommittedOffset: 1
    Topics[1].Partitions[1].Metadata: first
- cases:
    '1':
    - 'wrong-coordinator: Topics empty'
    1 2 3 4 5 6 7:
    - 'empty-group: Topics empty'
    - 'missing-group: Topics empty'
    - 'rebalancing-group: Topics empty'
    2 3 4 5 6 7:
    - 'missing-group: Topics null'
    8 9 10:
    - 'empty-group: Groups empty'
    - 'missing-group: Groups empty'
    - 'rebalancing-group: Groups empty'
    - 'wrong-coordinator: Groups empty'
  response: {}
