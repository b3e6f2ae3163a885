# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '1':
    - 'join, empty-share-group: MemberId = $length:36'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: $length:36
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, empty-share-group: MemberId unknown'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: $unknown
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, empty-share-group: RackId maximum'
    - 'join, empty-share-group: RackId unknown'
    - 'join, empty-share-group: SubscribedTopicNames repeated'
    - 'join, empty-share-group: unknown tag'
    - 'join, empty-share-group: valid'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: joining-member
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'member, share-group: GroupId maximum'
  response:
    ErrorCode: -1
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'member, share-group: MemberEpoch maximum'
  response:
    ErrorCode: 110
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, wrong-coordinator: valid'
  response:
    ErrorCode: 16
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    '1':
    - 'join, empty-share-group: MemberEpoch maximum'
    - 'join, empty-share-group: MemberEpoch negative'
    - 'join, empty-share-group: MemberEpoch unknown'
    - 'member, empty-share-group: valid'
  response:
    ErrorCode: 25
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '1':
    - 'member, share-group: MemberId unknown'
  response:
    ErrorCode: 25
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, empty-share-group: GroupId empty'
    - 'join, empty-share-group: MemberEpoch minimum'
    - 'join, empty-share-group: MemberId = $length:37'
    - 'join, empty-share-group: MemberId empty'
    - 'join, empty-share-group: MemberId maximum'
    - 'join, empty-share-group: RackId empty'
    - 'join, empty-share-group: SubscribedTopicNames empty'
    - 'join, empty-share-group: SubscribedTopicNames null'
  response:
    ErrorCode: 42
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '1':
    - 'member, share-group: GroupId empty'
    - 'member, share-group: MemberEpoch minimum'
    - 'member, share-group: MemberEpoch zero'
    - 'member, share-group: MemberId empty'
    - 'member, share-group: MemberId maximum'
    - 'member, share-group: RackId empty'
  response:
    ErrorCode: 42
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, consumer-group: valid'
    - 'join, empty-group: valid'
    - 'member, consumer-group: valid'
    - 'member, missing-group: valid'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    '1':
    - 'member, share-group: GroupId unknown'
  response:
    ErrorCode: 69
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'member, share-group: RackId maximum'
    - 'member, share-group: RackId unknown'
    - 'member, share-group: unknown tag'
    - 'member, share-group: valid'
  response:
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: $member
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'join, empty-share-group: GroupId maximum'
    - 'join, empty-share-group: GroupId unknown'
  response:
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: joining-member
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '1':
    - 'join, missing-group: valid'
  response:
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: joining-member
    then.Members: 1
    then.StartOffset: -1
    then.State: Stable
- cases:
    '1':
    - 'join, empty-share-group: SubscribedTopicNames[0] empty'
    - 'join, empty-share-group: SubscribedTopicNames[0] maximum'
    - 'join, empty-share-group: SubscribedTopicNames[0] unknown'
  response:
    HeartbeatIntervalMs: 5000
    MemberEpoch: set
    MemberId: joining-member
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '1':
    - 'member, share-group: MemberEpoch negative'
  response:
    MemberEpoch: -1
    MemberId: $member
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
