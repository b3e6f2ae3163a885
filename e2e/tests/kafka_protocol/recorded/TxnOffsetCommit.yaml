# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata = $length:4097'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    '4':
    - 'no member, empty-transaction: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 120
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'no member, wrong-coordinator: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 16
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, missing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, consumer-group: GenerationIdOrMemberEpoch = -1'
    - 'member, consumer-group: GenerationIdOrMemberEpoch = 0'
    - 'member, consumer-group: GenerationIdOrMemberEpoch = 2147483647'
    - 'member, stable-group: GenerationIdOrMemberEpoch = -1'
    - 'member, stable-group: GenerationIdOrMemberEpoch = 0'
    - 'member, stable-group: GenerationIdOrMemberEpoch = 2147483647'
    - 'member, static-group: GenerationIdOrMemberEpoch = -1'
    - 'member, static-group: GenerationIdOrMemberEpoch = 0'
    - 'member, static-group: GenerationIdOrMemberEpoch = 2147483647'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: GroupId empty'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 24
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, abandoned-consumer-group: valid'
    - 'member, empty-group: valid'
    - 'no member, empty-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, empty-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, empty-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, consumer-group: MemberId = '
    - 'member, consumer-group: MemberId = $unknown'
    - 'member, stable-group: GroupInstanceId = $unknown'
    - 'member, stable-group: MemberId = '
    - 'member, stable-group: MemberId = $unknown'
    - 'member, static-group: GroupInstanceId = $unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: TransactionalId empty'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 42
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, committed-transaction-v2: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 47
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1 2 3 4 5:
    - 'no member, fenced-transaction: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 47
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: ProducerEpoch maximum'
    - 'no member, empty-group: ProducerEpoch minimum'
    - 'no member, empty-group: ProducerEpoch negative'
    - 'no member, empty-group: ProducerEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 47
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3:
    - 'no member, empty-transaction: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 48
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'no member, missing-transaction: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 49
    then.Members: 0
    then.State: Dead
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: ProducerId maximum'
    - 'no member, empty-group: ProducerId minimum'
    - 'no member, empty-group: ProducerId negative'
    - 'no member, empty-group: ProducerId unknown'
    - 'no member, empty-group: ProducerId zero'
    - 'no member, empty-group: TransactionalId maximum'
    - 'no member, empty-group: TransactionalId unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 49
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    '5':
    - 'no member, empty-share-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    '5':
    - 'no member, share-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, static-group: MemberId = '
    - 'member, static-group: MemberId = $unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 82
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: ProducerEpoch zero'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata = $length:4096'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata null'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata unknown'
    - 'no member, empty-group: Topics.Partitions.CommittedOffset maximum'
    - 'no member, empty-group: Topics.Partitions.CommittedOffset minimum'
    - 'no member, empty-group: Topics.Partitions.CommittedOffset negative'
    - 'no member, empty-group: Topics.Partitions.CommittedOffset unknown'
    - 'no member, empty-group: Topics.Partitions.CommittedOffset zero'
    - 'no member, empty-group: valid'
    2 3 4 5:
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch zero'
    3 4 5:
    - 'no member, empty-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, empty-group: GroupInstanceId empty'
    - 'no member, empty-group: GroupInstanceId maximum'
    - 'no member, empty-group: GroupInstanceId unknown'
    - 'no member, empty-group: MemberId maximum'
    - 'no member, empty-group: MemberId unknown'
    - 'no member, empty-group: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: GroupId maximum'
    - 'no member, empty-group: GroupId unknown'
    - 'no member, missing-group: valid'
    '5':
    - 'no member, empty-transaction: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, completing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, consumer-group: valid'
    - 'no member, stable-group: valid'
    3 4 5:
    - 'member, consumer-group: GroupInstanceId = $unknown'
    - 'member, consumer-group: valid'
    - 'member, stable-group: valid'
    - 'member, static-consumer-group: valid'
    - 'member, static-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, rebalancing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    3 4 5:
    - 'member, reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].ErrorCode: 88
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4 5:
    - 'no member, empty-group: Topics empty'
    - 'no member, empty-group: Topics.Partitions empty'
  response:
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
