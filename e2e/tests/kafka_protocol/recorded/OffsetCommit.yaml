# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Name maximum'
    - 'member, wrong-coordinator: Topics.Name maximum'
    - 'no member, missing-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Name maximum'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Name maximum'
    - 'member, static-group: Topics.Name maximum'
    - 'no member, stable-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'consumer, away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 113
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = -1'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 0'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 2147483647'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 113
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedMetadata = $length:4097'
    - 'member, stable-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, static-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4:
    - 'member, wrong-coordinator: RetentionTimeMs maximum'
    - 'member, wrong-coordinator: RetentionTimeMs minimum'
    - 'member, wrong-coordinator: RetentionTimeMs unknown'
    - 'member, wrong-coordinator: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch maximum'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch minimum'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch negative'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch unknown'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch zero'
    - 'member, wrong-coordinator: GroupId empty'
    - 'member, wrong-coordinator: GroupId maximum'
    - 'member, wrong-coordinator: GroupId unknown'
    - 'member, wrong-coordinator: MemberId empty'
    - 'member, wrong-coordinator: MemberId maximum'
    - 'member, wrong-coordinator: MemberId unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata empty'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata null'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset minimum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset negative'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset zero'
    - 'member, wrong-coordinator: valid'
    6 7 8 9:
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch zero'
    7 8 9:
    - 'member, wrong-coordinator: GroupInstanceId empty'
    - 'member, wrong-coordinator: GroupInstanceId maximum'
    - 'member, wrong-coordinator: GroupInstanceId null'
    - 'member, wrong-coordinator: GroupInstanceId unknown'
    8 9:
    - 'member, wrong-coordinator: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4:
    - 'member, missing-group: RetentionTimeMs maximum'
    - 'member, missing-group: RetentionTimeMs minimum'
    - 'member, missing-group: RetentionTimeMs unknown'
    - 'member, missing-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8:
    - 'member, completing-group: GroupId empty'
    - 'member, completing-group: GroupId maximum'
    - 'member, completing-group: GroupId unknown'
    - 'member, empty-group: GroupId empty'
    - 'member, empty-group: GroupId maximum'
    - 'member, empty-group: GroupId unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch zero'
    - 'member, missing-group: GroupId empty'
    - 'member, missing-group: GroupId maximum'
    - 'member, missing-group: GroupId unknown'
    - 'member, missing-group: MemberId empty'
    - 'member, missing-group: MemberId maximum'
    - 'member, missing-group: MemberId unknown'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata null'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset negative'
    - 'member, missing-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset zero'
    - 'member, missing-group: valid'
    - 'member, rebalancing-group: GroupId empty'
    - 'member, rebalancing-group: GroupId maximum'
    - 'member, rebalancing-group: GroupId unknown'
    - 'member, stable-group: GroupId empty'
    - 'member, stable-group: GroupId maximum'
    - 'member, stable-group: GroupId unknown'
    - 'member, static-group: GroupId empty'
    - 'member, static-group: GroupId maximum'
    - 'member, static-group: GroupId unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch zero'
    6 7 8:
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch zero'
    7 8:
    - 'member, missing-group: GroupInstanceId empty'
    - 'member, missing-group: GroupInstanceId maximum'
    - 'member, missing-group: GroupInstanceId null'
    - 'member, missing-group: GroupInstanceId unknown'
    '8':
    - 'member, missing-group: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, completing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, completing-group: GenerationIdOrMemberEpoch negative'
    - 'member, completing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, completing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: GenerationIdOrMemberEpoch maximum'
    - 'member, stable-group: GenerationIdOrMemberEpoch minimum'
    - 'member, stable-group: GenerationIdOrMemberEpoch negative'
    - 'member, stable-group: GenerationIdOrMemberEpoch unknown'
    - 'member, stable-group: GenerationIdOrMemberEpoch zero'
    - 'member, static-group: GenerationIdOrMemberEpoch maximum'
    - 'member, static-group: GenerationIdOrMemberEpoch minimum'
    - 'member, static-group: GenerationIdOrMemberEpoch negative'
    - 'member, static-group: GenerationIdOrMemberEpoch unknown'
    - 'member, static-group: GenerationIdOrMemberEpoch zero'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch negative'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4:
    - 'member, empty-group: RetentionTimeMs maximum'
    - 'member, empty-group: RetentionTimeMs minimum'
    - 'member, empty-group: RetentionTimeMs unknown'
    - 'member, empty-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: GenerationIdOrMemberEpoch maximum'
    - 'member, empty-group: GenerationIdOrMemberEpoch unknown'
    - 'member, empty-group: GenerationIdOrMemberEpoch zero'
    - 'member, empty-group: MemberId empty'
    - 'member, empty-group: MemberId maximum'
    - 'member, empty-group: MemberId unknown'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata null'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, empty-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, empty-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, empty-group: Topics.Partitions.CommittedOffset negative'
    - 'member, empty-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, empty-group: Topics.Partitions.CommittedOffset zero'
    - 'member, empty-group: valid'
    - 'no member, empty-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, empty-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, empty-group: GenerationIdOrMemberEpoch zero'
    6 7 8 9:
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch zero'
    7 8 9:
    - 'member, empty-group: GroupInstanceId empty'
    - 'member, empty-group: GroupInstanceId maximum'
    - 'member, empty-group: GroupInstanceId null'
    - 'member, empty-group: GroupInstanceId unknown'
    8 9:
    - 'consumer, abandoned-consumer-group: valid'
    - 'member, empty-group: unknown tag'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: MemberId empty'
    - 'member, completing-group: MemberId maximum'
    - 'member, completing-group: MemberId unknown'
    7 8 9:
    - 'member, completing-group: GroupInstanceId empty'
    - 'member, completing-group: GroupInstanceId maximum'
    - 'member, completing-group: GroupInstanceId unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'no member, away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4:
    - 'no member, stable-group: RetentionTimeMs maximum'
    - 'no member, stable-group: RetentionTimeMs minimum'
    - 'no member, stable-group: RetentionTimeMs unknown'
    - 'no member, stable-group: RetentionTimeMs zero'
    2 3 4 5 6:
    - 'member, static-group: MemberId empty'
    - 'member, static-group: MemberId maximum'
    - 'member, static-group: MemberId unknown'
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: MemberId empty'
    - 'member, stable-group: MemberId maximum'
    - 'member, stable-group: MemberId unknown'
    - 'no member, stable-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, stable-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, stable-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, stable-group: GenerationIdOrMemberEpoch zero'
    - 'no member, stable-group: MemberId maximum'
    - 'no member, stable-group: MemberId unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata null'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset minimum'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset negative'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset zero'
    - 'no member, stable-group: valid'
    6 7 8 9:
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch zero'
    7 8 9:
    - 'member, stable-group: GroupInstanceId empty'
    - 'member, stable-group: GroupInstanceId maximum'
    - 'member, stable-group: GroupInstanceId unknown'
    - 'member, static-group: GroupInstanceId empty'
    - 'member, static-group: GroupInstanceId maximum'
    - 'member, static-group: GroupInstanceId unknown'
    - 'no member, stable-group: GroupInstanceId empty'
    - 'no member, stable-group: GroupInstanceId maximum'
    - 'no member, stable-group: GroupInstanceId unknown'
    8 9:
    - 'consumer, consumer-group: MemberId = '
    - 'consumer, consumer-group: MemberId = $unknown'
    - 'no member, stable-group: unknown tag'
    '9':
    - 'no member, consumer-group: valid'
    - 'no member, static-consumer-group: valid'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: MemberId empty'
    - 'member, rebalancing-group: MemberId maximum'
    - 'member, rebalancing-group: MemberId unknown'
    7 8 9:
    - 'member, rebalancing-group: GroupInstanceId empty'
    - 'member, rebalancing-group: GroupInstanceId maximum'
    - 'member, rebalancing-group: GroupInstanceId unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'no member, reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4:
    - 'member, completing-group: RetentionTimeMs maximum'
    - 'member, completing-group: RetentionTimeMs minimum'
    - 'member, completing-group: RetentionTimeMs unknown'
    - 'member, completing-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata null'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, completing-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, completing-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, completing-group: Topics.Partitions.CommittedOffset negative'
    - 'member, completing-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, completing-group: Topics.Partitions.CommittedOffset zero'
    - 'member, completing-group: valid'
    6 7 8 9:
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch zero'
    7 8 9:
    - 'member, completing-group: GroupInstanceId null'
    8 9:
    - 'member, completing-group: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 27
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Partitions.PartitionIndex negative'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex negative'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Partitions.PartitionIndex negative'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.PartitionIndex negative'
    - 'member, static-group: Topics.Partitions.PartitionIndex negative'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Partitions.PartitionIndex minimum'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex minimum'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Partitions.PartitionIndex minimum'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.PartitionIndex minimum'
    - 'member, static-group: Topics.Partitions.PartitionIndex minimum'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Partitions.PartitionIndex maximum'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex maximum'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Partitions.PartitionIndex maximum'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.PartitionIndex maximum'
    - 'member, static-group: Topics.Partitions.PartitionIndex maximum'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Partitions.PartitionIndex unknown'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex unknown'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Partitions.PartitionIndex unknown'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.PartitionIndex unknown'
    - 'member, static-group: Topics.Partitions.PartitionIndex unknown'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '8':
    - 'consumer, away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 35
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '8':
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = -1'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 0'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 2147483647'
    - 'consumer, consumer-group: valid'
    - 'consumer, static-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 35
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '8':
    - 'consumer, reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 35
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    8 9:
    - 'no member, empty-share-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '9':
    - 'member, completing-group: GroupId empty'
    - 'member, completing-group: GroupId maximum'
    - 'member, completing-group: GroupId unknown'
    - 'member, empty-group: GroupId empty'
    - 'member, empty-group: GroupId maximum'
    - 'member, empty-group: GroupId unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch zero'
    - 'member, missing-group: GroupId empty'
    - 'member, missing-group: GroupId maximum'
    - 'member, missing-group: GroupId unknown'
    - 'member, missing-group: GroupInstanceId empty'
    - 'member, missing-group: GroupInstanceId maximum'
    - 'member, missing-group: GroupInstanceId null'
    - 'member, missing-group: GroupInstanceId unknown'
    - 'member, missing-group: MemberId empty'
    - 'member, missing-group: MemberId maximum'
    - 'member, missing-group: MemberId unknown'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata null'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset negative'
    - 'member, missing-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset zero'
    - 'member, missing-group: unknown tag'
    - 'member, missing-group: valid'
    - 'member, rebalancing-group: GroupId empty'
    - 'member, rebalancing-group: GroupId maximum'
    - 'member, rebalancing-group: GroupId unknown'
    - 'member, stable-group: GroupId empty'
    - 'member, stable-group: GroupId maximum'
    - 'member, stable-group: GroupId unknown'
    - 'member, static-group: GroupId empty'
    - 'member, static-group: GroupId maximum'
    - 'member, static-group: GroupId unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    8 9:
    - 'no member, share-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    7 8 9:
    - 'member, static-group: MemberId empty'
    - 'member, static-group: MemberId maximum'
    - 'member, static-group: MemberId unknown'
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
- cases:
    6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedOffset negative'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset negative'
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
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedOffset minimum'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    2 3 4:
    - 'no member, empty-group: RetentionTimeMs maximum'
    - 'no member, empty-group: RetentionTimeMs minimum'
    - 'no member, empty-group: RetentionTimeMs unknown'
    - 'no member, empty-group: RetentionTimeMs zero'
    - 'no member, missing-group: RetentionTimeMs maximum'
    - 'no member, missing-group: RetentionTimeMs minimum'
    - 'no member, missing-group: RetentionTimeMs unknown'
    - 'no member, missing-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: GenerationIdOrMemberEpoch minimum'
    - 'member, empty-group: GenerationIdOrMemberEpoch negative'
    - 'member, missing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, missing-group: GenerationIdOrMemberEpoch negative'
    - 'no member, empty-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, empty-group: GroupId empty'
    - 'no member, empty-group: GroupId maximum'
    - 'no member, empty-group: GroupId unknown'
    - 'no member, empty-group: MemberId maximum'
    - 'no member, empty-group: MemberId unknown'
    - 'no member, empty-group: valid'
    - 'no member, missing-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, missing-group: GroupId empty'
    - 'no member, missing-group: GroupId maximum'
    - 'no member, missing-group: GroupId unknown'
    - 'no member, missing-group: MemberId maximum'
    - 'no member, missing-group: MemberId unknown'
    - 'no member, missing-group: valid'
    - 'no member, stable-group: GroupId empty'
    - 'no member, stable-group: GroupId maximum'
    - 'no member, stable-group: GroupId unknown'
    7 8 9:
    - 'no member, empty-group: GroupInstanceId empty'
    - 'no member, empty-group: GroupInstanceId maximum'
    - 'no member, empty-group: GroupInstanceId unknown'
    - 'no member, missing-group: GroupInstanceId empty'
    - 'no member, missing-group: GroupInstanceId maximum'
    - 'no member, missing-group: GroupInstanceId unknown'
    8 9:
    - 'no member, empty-group: unknown tag'
    - 'no member, missing-group: unknown tag'
    '9':
    - 'no member, abandoned-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata null'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedOffset unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedOffset maximum'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions.CommittedOffset zero'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset negative'
    - 'member, static-group: Topics.Partitions.CommittedOffset negative'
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
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset = -2'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, static-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedMetadata = $length:4096'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $length:4096
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, static-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    2 3 4:
    - 'member, stable-group: RetentionTimeMs maximum'
    - 'member, stable-group: RetentionTimeMs minimum'
    - 'member, stable-group: RetentionTimeMs unknown'
    - 'member, stable-group: RetentionTimeMs zero'
    - 'member, static-group: RetentionTimeMs maximum'
    - 'member, static-group: RetentionTimeMs minimum'
    - 'member, static-group: RetentionTimeMs unknown'
    - 'member, static-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: valid'
    - 'member, static-group: valid'
    7 8 9:
    - 'member, stable-group: GroupInstanceId null'
    - 'member, static-group: GroupInstanceId null'
    8 9:
    - 'member, stable-group: unknown tag'
    - 'member, static-group: unknown tag'
    '9':
    - 'consumer, consumer-group: valid'
    - 'consumer, static-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, stable-group: Topics.Partitions.CommittedMetadata null'
    - 'member, static-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, static-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, static-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, static-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions.CommittedOffset zero'
    - 'member, static-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset negative'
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
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    2 3 4:
    - 'member, rebalancing-group: RetentionTimeMs maximum'
    - 'member, rebalancing-group: RetentionTimeMs minimum'
    - 'member, rebalancing-group: RetentionTimeMs unknown'
    - 'member, rebalancing-group: RetentionTimeMs zero'
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: valid'
    7 8 9:
    - 'member, rebalancing-group: GroupInstanceId null'
    8 9:
    - 'member, rebalancing-group: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '9':
    - 'consumer, reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, wrong-coordinator: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[1].ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8:
    - 'member, missing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 22
    Topics[0].Partitions[1].ErrorCode: 22
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].Partitions[1].ErrorCode: 25
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, stable-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].Partitions[1].ErrorCode: 25
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 27
    Topics[0].Partitions[1].ErrorCode: 27
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'member, missing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 69
    Topics[0].Partitions[1].ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics.Partitions repeated'
    - 'no member, missing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Partitions repeated'
    - 'member, static-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Name unknown'
    - 'member, wrong-coordinator: Topics.Name unknown'
    - 'no member, missing-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Name unknown'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Name unknown'
    - 'member, static-group: Topics.Name unknown'
    - 'no member, stable-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.TopicId unknown'
    - 'member, wrong-coordinator: Topics.TopicId unknown'
    - 'no member, missing-group: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    Topics[0].TopicId: $unknown_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.TopicId unknown'
    - 'no member, empty-group: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    Topics[0].TopicId: $unknown_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    Topics[0].TopicId: $unknown_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.TopicId unknown'
    - 'member, static-group: Topics.TopicId unknown'
    - 'no member, stable-group: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    Topics[0].TopicId: $unknown_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    Topics[0].TopicId: $unknown_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.TopicId zero'
    - 'member, wrong-coordinator: Topics.TopicId zero'
    - 'no member, missing-group: Topics.TopicId zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.TopicId zero'
    - 'no member, empty-group: Topics.TopicId zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.TopicId zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.TopicId zero'
    - 'member, static-group: Topics.TopicId zero'
    - 'no member, stable-group: Topics.TopicId zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.TopicId zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 100
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'consumer, away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 113
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = -1'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 0'
    - 'consumer, consumer-group: GenerationIdOrMemberEpoch = 2147483647'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 113
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedMetadata = $length:4097'
    - 'member, stable-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, static-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 12
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch maximum'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch minimum'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch negative'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch unknown'
    - 'member, wrong-coordinator: GenerationIdOrMemberEpoch zero'
    - 'member, wrong-coordinator: GroupId empty'
    - 'member, wrong-coordinator: GroupId maximum'
    - 'member, wrong-coordinator: GroupId unknown'
    - 'member, wrong-coordinator: GroupInstanceId empty'
    - 'member, wrong-coordinator: GroupInstanceId maximum'
    - 'member, wrong-coordinator: GroupInstanceId null'
    - 'member, wrong-coordinator: GroupInstanceId unknown'
    - 'member, wrong-coordinator: MemberId empty'
    - 'member, wrong-coordinator: MemberId maximum'
    - 'member, wrong-coordinator: MemberId unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata empty'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata null'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedMetadata unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset maximum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset minimum'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset negative'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset unknown'
    - 'member, wrong-coordinator: Topics.Partitions.CommittedOffset zero'
    - 'member, wrong-coordinator: unknown tag'
    - 'member, wrong-coordinator: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, completing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, completing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, completing-group: GenerationIdOrMemberEpoch negative'
    - 'member, completing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, completing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: GenerationIdOrMemberEpoch maximum'
    - 'member, stable-group: GenerationIdOrMemberEpoch minimum'
    - 'member, stable-group: GenerationIdOrMemberEpoch negative'
    - 'member, stable-group: GenerationIdOrMemberEpoch unknown'
    - 'member, stable-group: GenerationIdOrMemberEpoch zero'
    - 'member, static-group: GenerationIdOrMemberEpoch maximum'
    - 'member, static-group: GenerationIdOrMemberEpoch minimum'
    - 'member, static-group: GenerationIdOrMemberEpoch negative'
    - 'member, static-group: GenerationIdOrMemberEpoch unknown'
    - 'member, static-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch negative'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, rebalancing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'consumer, abandoned-consumer-group: valid'
    - 'member, empty-group: GenerationIdOrMemberEpoch maximum'
    - 'member, empty-group: GenerationIdOrMemberEpoch unknown'
    - 'member, empty-group: GenerationIdOrMemberEpoch zero'
    - 'member, empty-group: GroupInstanceId empty'
    - 'member, empty-group: GroupInstanceId maximum'
    - 'member, empty-group: GroupInstanceId null'
    - 'member, empty-group: GroupInstanceId unknown'
    - 'member, empty-group: MemberId empty'
    - 'member, empty-group: MemberId maximum'
    - 'member, empty-group: MemberId unknown'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, empty-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata null'
    - 'member, empty-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, empty-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, empty-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, empty-group: Topics.Partitions.CommittedOffset negative'
    - 'member, empty-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, empty-group: Topics.Partitions.CommittedOffset zero'
    - 'member, empty-group: unknown tag'
    - 'member, empty-group: valid'
    - 'no member, empty-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, empty-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, empty-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: GroupInstanceId empty'
    - 'member, completing-group: GroupInstanceId maximum'
    - 'member, completing-group: GroupInstanceId unknown'
    - 'member, completing-group: MemberId empty'
    - 'member, completing-group: MemberId maximum'
    - 'member, completing-group: MemberId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'consumer, consumer-group: MemberId = '
    - 'consumer, consumer-group: MemberId = $unknown'
    - 'member, stable-group: GroupInstanceId empty'
    - 'member, stable-group: GroupInstanceId maximum'
    - 'member, stable-group: GroupInstanceId unknown'
    - 'member, stable-group: MemberId empty'
    - 'member, stable-group: MemberId maximum'
    - 'member, stable-group: MemberId unknown'
    - 'member, static-group: GroupInstanceId empty'
    - 'member, static-group: GroupInstanceId maximum'
    - 'member, static-group: GroupInstanceId unknown'
    - 'no member, stable-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, stable-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, stable-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, stable-group: GenerationIdOrMemberEpoch zero'
    - 'no member, stable-group: GroupInstanceId empty'
    - 'no member, stable-group: GroupInstanceId maximum'
    - 'no member, stable-group: GroupInstanceId unknown'
    - 'no member, stable-group: MemberId maximum'
    - 'no member, stable-group: MemberId unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata null'
    - 'no member, stable-group: Topics.Partitions.CommittedMetadata unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset maximum'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset minimum'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset negative'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset unknown'
    - 'no member, stable-group: Topics.Partitions.CommittedOffset zero'
    - 'no member, stable-group: unknown tag'
    - 'no member, stable-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: GroupInstanceId empty'
    - 'member, rebalancing-group: GroupInstanceId maximum'
    - 'member, rebalancing-group: GroupInstanceId unknown'
    - 'member, rebalancing-group: MemberId empty'
    - 'member, rebalancing-group: MemberId maximum'
    - 'member, rebalancing-group: MemberId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: GroupInstanceId null'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, completing-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata null'
    - 'member, completing-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, completing-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, completing-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, completing-group: Topics.Partitions.CommittedOffset negative'
    - 'member, completing-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, completing-group: Topics.Partitions.CommittedOffset zero'
    - 'member, completing-group: unknown tag'
    - 'member, completing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 27
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.Partitions.PartitionIndex negative'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex negative'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.Partitions.PartitionIndex negative'
    - 'no member, empty-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.PartitionIndex negative'
    - 'member, static-group: Topics.Partitions.PartitionIndex negative'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.Partitions.PartitionIndex minimum'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex minimum'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.Partitions.PartitionIndex minimum'
    - 'no member, empty-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.PartitionIndex minimum'
    - 'member, static-group: Topics.Partitions.PartitionIndex minimum'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.Partitions.PartitionIndex maximum'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex maximum'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.Partitions.PartitionIndex maximum'
    - 'no member, empty-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.PartitionIndex maximum'
    - 'member, static-group: Topics.Partitions.PartitionIndex maximum'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.Partitions.PartitionIndex unknown'
    - 'member, wrong-coordinator: Topics.Partitions.PartitionIndex unknown'
    - 'no member, missing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.Partitions.PartitionIndex unknown'
    - 'no member, empty-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.PartitionIndex unknown'
    - 'member, static-group: Topics.Partitions.PartitionIndex unknown'
    - 'no member, stable-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, missing-group: Topics.Name empty'
    - 'member, wrong-coordinator: Topics.Name empty'
    - 'no member, missing-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics.Name empty'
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
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics.Name empty'
    - 'member, static-group: Topics.Name empty'
    - 'no member, stable-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: GroupId empty'
    - 'member, completing-group: GroupId maximum'
    - 'member, completing-group: GroupId unknown'
    - 'member, empty-group: GroupId empty'
    - 'member, empty-group: GroupId maximum'
    - 'member, empty-group: GroupId unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'member, missing-group: GenerationIdOrMemberEpoch zero'
    - 'member, missing-group: GroupId empty'
    - 'member, missing-group: GroupId maximum'
    - 'member, missing-group: GroupId unknown'
    - 'member, missing-group: GroupInstanceId empty'
    - 'member, missing-group: GroupInstanceId maximum'
    - 'member, missing-group: GroupInstanceId null'
    - 'member, missing-group: GroupInstanceId unknown'
    - 'member, missing-group: MemberId empty'
    - 'member, missing-group: MemberId maximum'
    - 'member, missing-group: MemberId unknown'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, missing-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata maximum'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata null'
    - 'member, missing-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, missing-group: Topics.Partitions.CommittedOffset negative'
    - 'member, missing-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, missing-group: Topics.Partitions.CommittedOffset zero'
    - 'member, missing-group: unknown tag'
    - 'member, missing-group: valid'
    - 'member, rebalancing-group: GroupId empty'
    - 'member, rebalancing-group: GroupId maximum'
    - 'member, rebalancing-group: GroupId unknown'
    - 'member, stable-group: GroupId empty'
    - 'member, stable-group: GroupId maximum'
    - 'member, stable-group: GroupId unknown'
    - 'member, static-group: GroupId empty'
    - 'member, static-group: GroupId maximum'
    - 'member, static-group: GroupId unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch maximum'
    - 'no member, missing-group: GenerationIdOrMemberEpoch unknown'
    - 'no member, missing-group: GenerationIdOrMemberEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, static-group: MemberId empty'
    - 'member, static-group: MemberId maximum'
    - 'member, static-group: MemberId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 82
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedOffset negative'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedOffset minimum'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    '10':
    - 'member, empty-group: GenerationIdOrMemberEpoch minimum'
    - 'member, empty-group: GenerationIdOrMemberEpoch negative'
    - 'member, missing-group: GenerationIdOrMemberEpoch minimum'
    - 'member, missing-group: GenerationIdOrMemberEpoch negative'
    - 'no member, empty-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, empty-group: GroupId empty'
    - 'no member, empty-group: GroupId maximum'
    - 'no member, empty-group: GroupId unknown'
    - 'no member, empty-group: GroupInstanceId empty'
    - 'no member, empty-group: GroupInstanceId maximum'
    - 'no member, empty-group: GroupInstanceId unknown'
    - 'no member, empty-group: MemberId maximum'
    - 'no member, empty-group: MemberId unknown'
    - 'no member, empty-group: unknown tag'
    - 'no member, empty-group: valid'
    - 'no member, missing-group: GenerationIdOrMemberEpoch minimum'
    - 'no member, missing-group: GroupId empty'
    - 'no member, missing-group: GroupId maximum'
    - 'no member, missing-group: GroupId unknown'
    - 'no member, missing-group: GroupInstanceId empty'
    - 'no member, missing-group: GroupInstanceId maximum'
    - 'no member, missing-group: GroupInstanceId unknown'
    - 'no member, missing-group: MemberId maximum'
    - 'no member, missing-group: MemberId unknown'
    - 'no member, missing-group: unknown tag'
    - 'no member, missing-group: valid'
    - 'no member, stable-group: GroupId empty'
    - 'no member, stable-group: GroupId maximum'
    - 'no member, stable-group: GroupId unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, empty-group: Topics.Partitions.CommittedMetadata null'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata empty'
    - 'no member, missing-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedOffset unknown'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedOffset maximum'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions.CommittedOffset zero'
    - 'no member, missing-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch minimum'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch zero'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch maximum'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedLeaderEpoch unknown'
    - 'member, static-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset negative'
    - 'member, static-group: Topics.Partitions.CommittedOffset negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset = -2'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset minimum'
    - 'member, static-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedMetadata = $length:4096'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $length:4096
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedMetadata unknown'
    - 'member, static-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    '10':
    - 'consumer, consumer-group: valid'
    - 'consumer, static-consumer-group: valid'
    - 'member, stable-group: GroupInstanceId null'
    - 'member, stable-group: unknown tag'
    - 'member, stable-group: valid'
    - 'member, static-group: GroupInstanceId null'
    - 'member, static-group: unknown tag'
    - 'member, static-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, stable-group: Topics.Partitions.CommittedMetadata null'
    - 'member, static-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, static-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset unknown'
    - 'member, static-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset maximum'
    - 'member, static-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions.CommittedOffset zero'
    - 'member, static-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: -2147483648
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 0
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 2147483647
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedLeaderEpoch: 7
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: -9223372036854775808
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: $unknown
- cases:
    '10':
    - 'member, rebalancing-group: GroupInstanceId null'
    - 'member, rebalancing-group: unknown tag'
    - 'member, rebalancing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata empty'
    - 'member, rebalancing-group: Topics.Partitions.CommittedMetadata null'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 7
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 9223372036854775807
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions.CommittedOffset zero'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'consumer, reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, wrong-coordinator: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].Partitions[1].ErrorCode: 16
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].Partitions[1].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'no member, stable-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].Partitions[1].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 27
    Topics[0].Partitions[1].ErrorCode: 27
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 69
    Topics[0].Partitions[1].ErrorCode: 69
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'no member, empty-group: Topics.Partitions repeated'
    - 'no member, missing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics.Partitions repeated'
    - 'member, static-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, wrong-coordinator: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8:
    - 'member, missing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 22
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 22
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, empty-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 25
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, stable-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 25
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, completing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 27
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 27
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '9':
    - 'member, missing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9:
    - 'no member, empty-group: Topics repeated'
    - 'no member, missing-group: Topics repeated'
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
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, stable-group: Topics repeated'
    - 'member, static-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9:
    - 'member, rebalancing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, wrong-coordinator: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 16
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 16
    Topics[1].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'member, empty-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 25
    Topics[1].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'no member, stable-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 25
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 25
    Topics[1].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, completing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 27
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 27
    Topics[1].TopicId: $topic_id
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '10':
    - 'member, missing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 69
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 69
    Topics[1].TopicId: $topic_id
    then.Members: 0
    then.State: Dead
- cases:
    '10':
    - 'no member, empty-group: Topics repeated'
    - 'no member, missing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].TopicId: $topic_id
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, stable-group: Topics repeated'
    - 'member, static-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].TopicId: $topic_id
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '10':
    - 'member, rebalancing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].TopicId: $topic_id
    Topics[1].Partitions.length: 1
    Topics[1].TopicId: $topic_id
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    2 3 4 5 6 7 8 9 10:
    - 'member, missing-group: Topics empty'
    - 'member, missing-group: Topics.Partitions empty'
    - 'member, wrong-coordinator: Topics empty'
    - 'member, wrong-coordinator: Topics.Partitions empty'
    - 'no member, missing-group: Topics empty'
    - 'no member, missing-group: Topics.Partitions empty'
  response:
    then.Members: 0
    then.State: Dead
- cases:
    2 3 4 5 6 7 8 9 10:
    - 'member, empty-group: Topics empty'
    - 'member, empty-group: Topics.Partitions empty'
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
- cases:
    2 3 4 5 6 7 8 9 10:
    - 'member, completing-group: Topics empty'
    - 'member, completing-group: Topics.Partitions empty'
  response:
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9 10:
    - 'member, stable-group: Topics empty'
    - 'member, stable-group: Topics.Partitions empty'
    - 'member, static-group: Topics empty'
    - 'member, static-group: Topics.Partitions empty'
    - 'no member, stable-group: Topics empty'
    - 'no member, stable-group: Topics.Partitions empty'
  response:
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    2 3 4 5 6 7 8 9 10:
    - 'member, rebalancing-group: Topics empty'
    - 'member, rebalancing-group: Topics.Partitions empty'
  response:
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
