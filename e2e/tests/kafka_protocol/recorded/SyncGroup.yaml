# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '5':
    - 'completing-group: Assignments repeated'
    - 'completing-group: GroupInstanceId null'
    - 'completing-group: unknown tag'
    - 'completing-group: valid'
    - 'stable-group: Assignments empty'
    - 'stable-group: Assignments repeated'
    - 'stable-group: Assignments.Assignment empty'
    - 'stable-group: Assignments.Assignment unknown'
    - 'stable-group: Assignments.MemberId empty'
    - 'stable-group: Assignments.MemberId maximum'
    - 'stable-group: Assignments.MemberId unknown'
    - 'stable-group: GroupInstanceId null'
    - 'stable-group: unknown tag'
    - 'stable-group: valid'
    - 'static-group: Assignments empty'
    - 'static-group: Assignments repeated'
    - 'static-group: Assignments.Assignment empty'
    - 'static-group: Assignments.Assignment unknown'
    - 'static-group: Assignments.MemberId empty'
    - 'static-group: Assignments.MemberId maximum'
    - 'static-group: Assignments.MemberId unknown'
    - 'static-group: GroupInstanceId null'
    - 'static-group: unknown tag'
    - 'static-group: valid'
  response:
    Assignment: 00000000000100067368617265640000000100000000ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'completing-group: Assignments repeated'
    - 'completing-group: valid'
    - 'stable-group: Assignments empty'
    - 'stable-group: Assignments repeated'
    - 'stable-group: Assignments.Assignment empty'
    - 'stable-group: Assignments.Assignment unknown'
    - 'stable-group: Assignments.MemberId empty'
    - 'stable-group: Assignments.MemberId maximum'
    - 'stable-group: Assignments.MemberId unknown'
    - 'stable-group: valid'
    - 'static-group: Assignments empty'
    - 'static-group: Assignments repeated'
    - 'static-group: Assignments.Assignment empty'
    - 'static-group: Assignments.Assignment unknown'
    - 'static-group: Assignments.MemberId empty'
    - 'static-group: Assignments.MemberId maximum'
    - 'static-group: Assignments.MemberId unknown'
    - 'static-group: valid'
    3 4:
    - 'completing-group: GroupInstanceId null'
    - 'stable-group: GroupInstanceId null'
    - 'static-group: GroupInstanceId null'
    '4':
    - 'completing-group: unknown tag'
    - 'stable-group: unknown tag'
    - 'static-group: unknown tag'
  response:
    Assignment: 00000000000100067368617265640000000100000000ffffffff
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '5':
    - 'completing-group: Assignments.Assignment unknown'
  response:
    Assignment: ffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'completing-group: Assignments.Assignment unknown'
  response:
    Assignment: ffffff
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5:
    - 'wrong-coordinator: Assignments empty'
    - 'wrong-coordinator: Assignments repeated'
    - 'wrong-coordinator: Assignments.Assignment empty'
    - 'wrong-coordinator: Assignments.Assignment unknown'
    - 'wrong-coordinator: Assignments.MemberId empty'
    - 'wrong-coordinator: Assignments.MemberId maximum'
    - 'wrong-coordinator: Assignments.MemberId unknown'
    - 'wrong-coordinator: GenerationId maximum'
    - 'wrong-coordinator: GenerationId minimum'
    - 'wrong-coordinator: GenerationId negative'
    - 'wrong-coordinator: GenerationId unknown'
    - 'wrong-coordinator: GenerationId zero'
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: MemberId empty'
    - 'wrong-coordinator: MemberId maximum'
    - 'wrong-coordinator: MemberId unknown'
    - 'wrong-coordinator: valid'
    3 4 5:
    - 'wrong-coordinator: GroupInstanceId empty'
    - 'wrong-coordinator: GroupInstanceId maximum'
    - 'wrong-coordinator: GroupInstanceId null'
    - 'wrong-coordinator: GroupInstanceId unknown'
    4 5:
    - 'wrong-coordinator: unknown tag'
    '5':
    - 'wrong-coordinator: ProtocolName empty'
    - 'wrong-coordinator: ProtocolName maximum'
    - 'wrong-coordinator: ProtocolName unknown'
    - 'wrong-coordinator: ProtocolType empty'
    - 'wrong-coordinator: ProtocolType maximum'
    - 'wrong-coordinator: ProtocolType unknown'
  response:
    ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5:
    - 'completing-group: GenerationId maximum'
    - 'completing-group: GenerationId minimum'
    - 'completing-group: GenerationId negative'
    - 'completing-group: GenerationId unknown'
    - 'completing-group: GenerationId zero'
  response:
    ErrorCode: 22
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5:
    - 'stable-group: GenerationId maximum'
    - 'stable-group: GenerationId minimum'
    - 'stable-group: GenerationId negative'
    - 'stable-group: GenerationId unknown'
    - 'stable-group: GenerationId zero'
    - 'static-group: GenerationId maximum'
    - 'static-group: GenerationId minimum'
    - 'static-group: GenerationId negative'
    - 'static-group: GenerationId unknown'
    - 'static-group: GenerationId zero'
  response:
    ErrorCode: 22
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5:
    - 'rebalancing-group: GenerationId maximum'
    - 'rebalancing-group: GenerationId minimum'
    - 'rebalancing-group: GenerationId negative'
    - 'rebalancing-group: GenerationId unknown'
    - 'rebalancing-group: GenerationId zero'
  response:
    ErrorCode: 22
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '5':
    - 'missing-group: ProtocolName null'
    - 'missing-group: ProtocolType null'
    - 'wrong-coordinator: ProtocolName null'
    - 'wrong-coordinator: ProtocolType null'
  response:
    ErrorCode: 23
    then.Members: 0
    then.State: Dead
- cases:
    '5':
    - 'empty-group: ProtocolName null'
    - 'empty-group: ProtocolType null'
  response:
    ErrorCode: 23
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '5':
    - 'completing-group: ProtocolName empty'
    - 'completing-group: ProtocolName maximum'
    - 'completing-group: ProtocolName null'
    - 'completing-group: ProtocolName unknown'
    - 'completing-group: ProtocolType empty'
    - 'completing-group: ProtocolType maximum'
    - 'completing-group: ProtocolType null'
    - 'completing-group: ProtocolType unknown'
  response:
    ErrorCode: 23
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '5':
    - 'stable-group: ProtocolName empty'
    - 'stable-group: ProtocolName maximum'
    - 'stable-group: ProtocolName null'
    - 'stable-group: ProtocolName unknown'
    - 'stable-group: ProtocolType empty'
    - 'stable-group: ProtocolType maximum'
    - 'stable-group: ProtocolType null'
    - 'stable-group: ProtocolType unknown'
    - 'static-group: ProtocolName empty'
    - 'static-group: ProtocolName maximum'
    - 'static-group: ProtocolName null'
    - 'static-group: ProtocolName unknown'
    - 'static-group: ProtocolType empty'
    - 'static-group: ProtocolType maximum'
    - 'static-group: ProtocolType null'
    - 'static-group: ProtocolType unknown'
  response:
    ErrorCode: 23
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '5':
    - 'rebalancing-group: ProtocolName empty'
    - 'rebalancing-group: ProtocolName maximum'
    - 'rebalancing-group: ProtocolName null'
    - 'rebalancing-group: ProtocolName unknown'
    - 'rebalancing-group: ProtocolType empty'
    - 'rebalancing-group: ProtocolType maximum'
    - 'rebalancing-group: ProtocolType null'
    - 'rebalancing-group: ProtocolType unknown'
  response:
    ErrorCode: 23
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5:
    - 'completing-group: GroupId empty'
    - 'empty-group: GroupId empty'
    - 'missing-group: GroupId empty'
    - 'rebalancing-group: GroupId empty'
    - 'stable-group: GroupId empty'
    - 'static-group: GroupId empty'
    - 'wrong-coordinator: GroupId empty'
  response:
    ErrorCode: 24
    then.Members: 0
    then.State: Dead
- cases:
    '3':
    - 'empty-share-group: valid'
  response:
    ErrorCode: 25
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    0 1 2 3 4 5:
    - 'completing-group: GroupId maximum'
    - 'completing-group: GroupId unknown'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
    - 'missing-group: Assignments empty'
    - 'missing-group: Assignments repeated'
    - 'missing-group: Assignments.Assignment empty'
    - 'missing-group: Assignments.Assignment unknown'
    - 'missing-group: Assignments.MemberId empty'
    - 'missing-group: Assignments.MemberId maximum'
    - 'missing-group: Assignments.MemberId unknown'
    - 'missing-group: GenerationId maximum'
    - 'missing-group: GenerationId minimum'
    - 'missing-group: GenerationId negative'
    - 'missing-group: GenerationId unknown'
    - 'missing-group: GenerationId zero'
    - 'missing-group: GroupId maximum'
    - 'missing-group: GroupId unknown'
    - 'missing-group: MemberId empty'
    - 'missing-group: MemberId maximum'
    - 'missing-group: MemberId unknown'
    - 'missing-group: valid'
    - 'rebalancing-group: GroupId maximum'
    - 'rebalancing-group: GroupId unknown'
    - 'stable-group: GroupId maximum'
    - 'stable-group: GroupId unknown'
    - 'static-group: GroupId maximum'
    - 'static-group: GroupId unknown'
    3 4 5:
    - 'missing-group: GroupInstanceId empty'
    - 'missing-group: GroupInstanceId maximum'
    - 'missing-group: GroupInstanceId null'
    - 'missing-group: GroupInstanceId unknown'
    4 5:
    - 'missing-group: unknown tag'
    '5':
    - 'missing-group: ProtocolName empty'
    - 'missing-group: ProtocolName maximum'
    - 'missing-group: ProtocolName unknown'
    - 'missing-group: ProtocolType empty'
    - 'missing-group: ProtocolType maximum'
    - 'missing-group: ProtocolType unknown'
  response:
    ErrorCode: 25
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5:
    - 'empty-group: Assignments empty'
    - 'empty-group: Assignments repeated'
    - 'empty-group: Assignments.Assignment empty'
    - 'empty-group: Assignments.Assignment unknown'
    - 'empty-group: Assignments.MemberId empty'
    - 'empty-group: Assignments.MemberId maximum'
    - 'empty-group: Assignments.MemberId unknown'
    - 'empty-group: GenerationId maximum'
    - 'empty-group: GenerationId minimum'
    - 'empty-group: GenerationId negative'
    - 'empty-group: GenerationId unknown'
    - 'empty-group: GenerationId zero'
    - 'empty-group: MemberId empty'
    - 'empty-group: MemberId maximum'
    - 'empty-group: MemberId unknown'
    - 'empty-group: valid'
    3 4 5:
    - 'empty-group: GroupInstanceId empty'
    - 'empty-group: GroupInstanceId maximum'
    - 'empty-group: GroupInstanceId null'
    - 'empty-group: GroupInstanceId unknown'
    4 5:
    - 'empty-group: unknown tag'
    '5':
    - 'empty-group: ProtocolName empty'
    - 'empty-group: ProtocolName maximum'
    - 'empty-group: ProtocolName unknown'
    - 'empty-group: ProtocolType empty'
    - 'empty-group: ProtocolType maximum'
    - 'empty-group: ProtocolType unknown'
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
    '3':
    - 'share-group: valid'
  response:
    ErrorCode: 25
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    0 1 2 3 4 5:
    - 'completing-group: MemberId empty'
    - 'completing-group: MemberId maximum'
    - 'completing-group: MemberId unknown'
    3 4 5:
    - 'completing-group: GroupInstanceId empty'
    - 'completing-group: GroupInstanceId maximum'
    - 'completing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'static-group: MemberId empty'
    - 'static-group: MemberId maximum'
    - 'static-group: MemberId unknown'
    0 1 2 3 4 5:
    - 'stable-group: MemberId empty'
    - 'stable-group: MemberId maximum'
    - 'stable-group: MemberId unknown'
    3 4 5:
    - 'stable-group: GroupInstanceId empty'
    - 'stable-group: GroupInstanceId maximum'
    - 'stable-group: GroupInstanceId unknown'
    - 'static-group: GroupInstanceId empty'
    - 'static-group: GroupInstanceId maximum'
    - 'static-group: GroupInstanceId unknown'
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
    0 1 2 3 4 5:
    - 'rebalancing-group: MemberId empty'
    - 'rebalancing-group: MemberId maximum'
    - 'rebalancing-group: MemberId unknown'
    3 4 5:
    - 'rebalancing-group: GroupInstanceId empty'
    - 'rebalancing-group: GroupInstanceId maximum'
    - 'rebalancing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5:
    - 'rebalancing-group: Assignments empty'
    - 'rebalancing-group: Assignments repeated'
    - 'rebalancing-group: Assignments.Assignment empty'
    - 'rebalancing-group: Assignments.Assignment unknown'
    - 'rebalancing-group: Assignments.MemberId empty'
    - 'rebalancing-group: Assignments.MemberId maximum'
    - 'rebalancing-group: Assignments.MemberId unknown'
    - 'rebalancing-group: valid'
    3 4 5:
    - 'rebalancing-group: GroupInstanceId null'
    4 5:
    - 'rebalancing-group: unknown tag'
  response:
    ErrorCode: 27
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: MemberId empty'
    - 'static-group: MemberId maximum'
    - 'static-group: MemberId unknown'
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
    '5':
    - 'completing-group: Assignments empty'
    - 'completing-group: Assignments.Assignment empty'
    - 'completing-group: Assignments.MemberId empty'
    - 'completing-group: Assignments.MemberId maximum'
    - 'completing-group: Assignments.MemberId unknown'
  response:
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'completing-group: Assignments empty'
    - 'completing-group: Assignments.Assignment empty'
    - 'completing-group: Assignments.MemberId empty'
    - 'completing-group: Assignments.MemberId maximum'
    - 'completing-group: Assignments.MemberId unknown'
  response:
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
