# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'join, missing-group: MemberId maximum'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $length:32767
    then.Members: 1
    then.State: Stable
- cases:
    0 1:
    - 'join, missing-group: MemberId unknown'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $unknown
    then.Members: 1
    then.State: Stable
- cases:
    0 1:
    - 'join, abandoned-consumer-group: valid'
    - 'join, abandoned-group: valid'
    - 'join, empty-group: valid'
    - 'static join, away-consumer-group: valid'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'join, missing-group: MemberId empty'
    0 1:
    - 'join, consumer-group: GroupId maximum'
    - 'join, consumer-group: GroupId unknown'
    - 'join, missing-group: GroupId maximum'
    - 'join, missing-group: GroupId unknown'
    - 'join, missing-group: InstanceId maximum'
    - 'join, missing-group: InstanceId unknown'
    - 'join, missing-group: RackId maximum'
    - 'join, missing-group: RackId unknown'
    - 'join, missing-group: RebalanceTimeoutMs maximum'
    - 'join, missing-group: RebalanceTimeoutMs minimum'
    - 'join, missing-group: RebalanceTimeoutMs unknown'
    - 'join, missing-group: RebalanceTimeoutMs zero'
    - 'join, missing-group: ServerAssignor = range'
    - 'join, missing-group: ServerAssignor = uniform'
    - 'join, missing-group: SubscribedTopicNames repeated'
    - 'join, missing-group: unknown tag'
    - 'join, missing-group: valid'
    '1':
    - 'join, missing-group: SubscribedTopicRegex = [^/]+-absent'
    - 'join, missing-group: SubscribedTopicRegex empty'
    - 'join, missing-group: SubscribedTopicRegex maximum'
    - 'join, missing-group: SubscribedTopicRegex unknown'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 1
    then.State: Stable
- cases:
    0 1:
    - 'member, reconciling-consumer-group: valid'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $member
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'static join, static-group: valid'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 0
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, stable-group: valid'
  response:
    Assignment.TopicPartitions.length: 1
    Assignment.TopicPartitions[0].Partitions:
    - 1
    Assignment.TopicPartitions[0].TopicId: $topic_id
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, missing-group: ServerAssignor maximum'
    - 'member, consumer-group: GroupId maximum'
    - 'member, static-consumer-group: GroupId maximum'
  response:
    ErrorCode: -1
    then.Members: 0
    then.State: Dead
- cases:
    0 1:
    - 'join, consumer-group: ServerAssignor maximum'
    - 'member, consumer-group: InstanceId maximum'
    - 'member, consumer-group: MemberId maximum'
    - 'member, consumer-group: ServerAssignor maximum'
    - 'member, static-consumer-group: InstanceId maximum'
    - 'member, static-consumer-group: MemberId maximum'
    - 'member, static-consumer-group: ServerAssignor maximum'
  response:
    ErrorCode: -1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'member, away-consumer-group: valid'
  response:
    ErrorCode: 110
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'member, consumer-group: MemberEpoch maximum'
    - 'member, consumer-group: MemberEpoch unknown'
    - 'member, static-consumer-group: MemberEpoch maximum'
    - 'member, static-consumer-group: MemberEpoch unknown'
  response:
    ErrorCode: 110
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'static join, static-consumer-group: valid'
  response:
    ErrorCode: 111
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, missing-group: ServerAssignor empty'
    - 'join, missing-group: ServerAssignor unknown'
  response:
    ErrorCode: 112
    then.Members: 0
    then.State: Dead
- cases:
    0 1:
    - 'join, consumer-group: ServerAssignor empty'
    - 'join, consumer-group: ServerAssignor unknown'
    - 'member, consumer-group: ServerAssignor empty'
    - 'member, consumer-group: ServerAssignor unknown'
    - 'member, static-consumer-group: ServerAssignor empty'
    - 'member, static-consumer-group: ServerAssignor unknown'
  response:
    ErrorCode: 112
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '1':
    - 'join, missing-group: SubscribedTopicRegex = ('
  response:
    ErrorCode: 128
    then.Members: 0
    then.State: Dead
- cases:
    0 1:
    - 'join, wrong-coordinator: valid'
  response:
    ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    0 1:
    - 'leave, abandoned-consumer-group: valid'
    - 'member, abandoned-consumer-group: valid'
  response:
    ErrorCode: 25
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, consumer-group: MemberEpoch maximum'
    - 'join, consumer-group: MemberEpoch negative'
    - 'join, consumer-group: MemberEpoch unknown'
    - 'member, consumer-group: InstanceId unknown'
    - 'member, consumer-group: MemberId unknown'
    - 'member, static-consumer-group: InstanceId unknown'
  response:
    ErrorCode: 25
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, consumer-group: GroupId empty'
    - 'join, missing-group: GroupId empty'
    - 'join, missing-group: InstanceId empty'
    - 'join, missing-group: MemberEpoch = -2'
    - 'join, missing-group: MemberEpoch minimum'
    - 'join, missing-group: RackId empty'
    - 'join, missing-group: RebalanceTimeoutMs negative'
    - 'join, missing-group: SubscribedTopicNames null'
    - 'join, missing-group: TopicPartitions null'
    - 'join, missing-group: TopicPartitions repeated'
    - 'join, missing-group: TopicPartitions.Partitions repeated'
    - 'join, missing-group: TopicPartitions.Partitions[0] maximum'
    - 'join, missing-group: TopicPartitions.Partitions[0] minimum'
    - 'join, missing-group: TopicPartitions.Partitions[0] negative'
    - 'join, missing-group: TopicPartitions.Partitions[0] unknown'
    - 'join, missing-group: TopicPartitions.TopicId unknown'
    - 'member, consumer-group: GroupId empty'
    - 'member, static-consumer-group: GroupId empty'
    '1':
    - 'join, missing-group: MemberId empty'
  response:
    ErrorCode: 42
    then.Members: 0
    then.State: Dead
- cases:
    0 1:
    - 'join, consumer-group: InstanceId empty'
    - 'join, consumer-group: MemberEpoch minimum'
    - 'join, consumer-group: RackId empty'
    - 'join, consumer-group: RebalanceTimeoutMs negative'
    - 'join, consumer-group: SubscribedTopicNames null'
    - 'join, consumer-group: TopicPartitions null'
    - 'join, consumer-group: TopicPartitions repeated'
    - 'join, consumer-group: TopicPartitions.Partitions repeated'
    - 'join, consumer-group: TopicPartitions.Partitions[0] maximum'
    - 'join, consumer-group: TopicPartitions.Partitions[0] minimum'
    - 'join, consumer-group: TopicPartitions.Partitions[0] negative'
    - 'join, consumer-group: TopicPartitions.Partitions[0] unknown'
    - 'join, consumer-group: TopicPartitions.TopicId unknown'
    - 'member, consumer-group: InstanceId empty'
    - 'member, consumer-group: MemberEpoch = -2'
    - 'member, consumer-group: MemberEpoch minimum'
    - 'member, consumer-group: MemberEpoch zero'
    - 'member, consumer-group: MemberId empty'
    - 'member, consumer-group: RackId empty'
    - 'member, static-consumer-group: InstanceId empty'
    - 'member, static-consumer-group: MemberEpoch minimum'
    - 'member, static-consumer-group: MemberEpoch zero'
    - 'member, static-consumer-group: MemberId empty'
    - 'member, static-consumer-group: RackId empty'
    '1':
    - 'join, consumer-group: MemberId empty'
  response:
    ErrorCode: 42
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '1':
    - 'join, empty-share-group: valid'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    0 1:
    - 'join, missing-group: MemberEpoch maximum'
    - 'join, missing-group: MemberEpoch negative'
    - 'join, missing-group: MemberEpoch unknown'
    - 'leave, missing-group: valid'
    - 'member, consumer-group: GroupId unknown'
    - 'member, missing-group: valid'
    - 'member, static-consumer-group: GroupId unknown'
  response:
    ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    '1':
    - 'join, share-group: valid'
  response:
    ErrorCode: 69
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    0 1:
    - 'leave, stable-group: valid'
    - 'member, stable-group: valid'
  response:
    ErrorCode: 69
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'member, static-consumer-group: MemberId unknown'
  response:
    ErrorCode: 82
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, consumer-group: MemberId maximum'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $length:32767
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'member, consumer-group: SubscribedTopicNames empty'
    - 'member, consumer-group: SubscribedTopicNames repeated'
    - 'member, consumer-group: SubscribedTopicNames[0] maximum'
    - 'member, consumer-group: SubscribedTopicNames[0] unknown'
    - 'member, static-consumer-group: SubscribedTopicNames empty'
    - 'member, static-consumer-group: SubscribedTopicNames repeated'
    - 'member, static-consumer-group: SubscribedTopicNames[0] maximum'
    - 'member, static-consumer-group: SubscribedTopicNames[0] unknown'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $member
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'member, consumer-group: InstanceId null'
    - 'member, consumer-group: RackId maximum'
    - 'member, consumer-group: RackId unknown'
    - 'member, consumer-group: RebalanceTimeoutMs maximum'
    - 'member, consumer-group: RebalanceTimeoutMs minimum'
    - 'member, consumer-group: RebalanceTimeoutMs unknown'
    - 'member, consumer-group: RebalanceTimeoutMs zero'
    - 'member, consumer-group: TopicPartitions empty'
    - 'member, consumer-group: TopicPartitions repeated'
    - 'member, consumer-group: TopicPartitions.Partitions repeated'
    - 'member, consumer-group: TopicPartitions.Partitions[0] maximum'
    - 'member, consumer-group: TopicPartitions.Partitions[0] minimum'
    - 'member, consumer-group: TopicPartitions.Partitions[0] negative'
    - 'member, consumer-group: TopicPartitions.Partitions[0] unknown'
    - 'member, consumer-group: TopicPartitions.TopicId unknown'
    - 'member, consumer-group: unknown tag'
    - 'member, consumer-group: valid'
    - 'member, static-consumer-group: InstanceId null'
    - 'member, static-consumer-group: RackId maximum'
    - 'member, static-consumer-group: RackId unknown'
    - 'member, static-consumer-group: RebalanceTimeoutMs maximum'
    - 'member, static-consumer-group: RebalanceTimeoutMs minimum'
    - 'member, static-consumer-group: RebalanceTimeoutMs unknown'
    - 'member, static-consumer-group: RebalanceTimeoutMs zero'
    - 'member, static-consumer-group: TopicPartitions empty'
    - 'member, static-consumer-group: TopicPartitions repeated'
    - 'member, static-consumer-group: TopicPartitions.Partitions repeated'
    - 'member, static-consumer-group: TopicPartitions.Partitions[0] maximum'
    - 'member, static-consumer-group: TopicPartitions.Partitions[0] minimum'
    - 'member, static-consumer-group: TopicPartitions.Partitions[0] negative'
    - 'member, static-consumer-group: TopicPartitions.Partitions[0] unknown'
    - 'member, static-consumer-group: TopicPartitions.TopicId unknown'
    - 'member, static-consumer-group: unknown tag'
    - 'member, static-consumer-group: valid'
    '1':
    - 'member, consumer-group: SubscribedTopicRegex empty'
    - 'member, consumer-group: SubscribedTopicRegex maximum'
    - 'member, consumer-group: SubscribedTopicRegex unknown'
    - 'member, static-consumer-group: SubscribedTopicRegex empty'
    - 'member, static-consumer-group: SubscribedTopicRegex maximum'
    - 'member, static-consumer-group: SubscribedTopicRegex unknown'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, consumer-group: MemberId unknown'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: $unknown
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, missing-group: SubscribedTopicNames empty'
    - 'join, missing-group: SubscribedTopicNames[0] empty'
    - 'join, missing-group: SubscribedTopicNames[0] maximum'
    - 'join, missing-group: SubscribedTopicNames[0] unknown'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 1
    then.State: Stable
- cases:
    '0':
    - 'join, consumer-group: MemberId empty'
    0 1:
    - 'join, consumer-group: InstanceId maximum'
    - 'join, consumer-group: InstanceId unknown'
    - 'join, consumer-group: RackId maximum'
    - 'join, consumer-group: RackId unknown'
    - 'join, consumer-group: RebalanceTimeoutMs maximum'
    - 'join, consumer-group: RebalanceTimeoutMs minimum'
    - 'join, consumer-group: RebalanceTimeoutMs unknown'
    - 'join, consumer-group: RebalanceTimeoutMs zero'
    - 'join, consumer-group: SubscribedTopicNames repeated'
    - 'join, consumer-group: SubscribedTopicNames[0] empty'
    - 'join, consumer-group: SubscribedTopicNames[0] maximum'
    - 'join, consumer-group: SubscribedTopicNames[0] unknown'
    - 'join, consumer-group: unknown tag'
    - 'join, consumer-group: valid'
    '1':
    - 'join, consumer-group: SubscribedTopicRegex empty'
    - 'join, consumer-group: SubscribedTopicRegex maximum'
    - 'join, consumer-group: SubscribedTopicRegex unknown'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'join, consumer-group: SubscribedTopicNames empty'
  response:
    HeartbeatIntervalMs: set
    MemberEpoch: set
    MemberId: set
    then.Members: 2
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'leave, away-consumer-group: valid'
    - 'member, consumer-group: MemberEpoch negative'
    - 'member, static-consumer-group: MemberEpoch negative'
  response:
    MemberEpoch: -1
    MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1:
    - 'leave, reconciling-consumer-group: valid'
  response:
    MemberEpoch: -1
    MemberId: $member
    then.Members: 1
    then.State: Assigning
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
