# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    7 8 9:
    - 'new member, abandoned-group: GroupInstanceId maximum'
    - 'new member, empty-group: GroupInstanceId maximum'
  response:
    ErrorCode: -1
    ProtocolName: null
    then.Members: 0
    then.State: ''
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, missing-group: GroupInstanceId maximum'
  response:
    ErrorCode: -1
    ProtocolName: null
    then.Members: 0
    then.State: ''
- cases:
    5 6:
    - 'new member, abandoned-group: GroupInstanceId maximum'
    - 'new member, empty-group: GroupInstanceId maximum'
  response:
    ErrorCode: -1
    then.Members: 0
    then.State: ''
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'new member, missing-group: GroupInstanceId maximum'
  response:
    ErrorCode: -1
    then.Members: 0
    then.State: ''
- cases:
    7 8 9:
    - 'known member, wrong-coordinator: GroupId maximum'
    - 'known member, wrong-coordinator: GroupId unknown'
    - 'known member, wrong-coordinator: GroupInstanceId empty'
    - 'known member, wrong-coordinator: GroupInstanceId maximum'
    - 'known member, wrong-coordinator: GroupInstanceId null'
    - 'known member, wrong-coordinator: GroupInstanceId unknown'
    - 'known member, wrong-coordinator: MemberId empty'
    - 'known member, wrong-coordinator: MemberId maximum'
    - 'known member, wrong-coordinator: MemberId unknown'
    - 'known member, wrong-coordinator: ProtocolType empty'
    - 'known member, wrong-coordinator: ProtocolType maximum'
    - 'known member, wrong-coordinator: ProtocolType unknown'
    - 'known member, wrong-coordinator: Protocols empty'
    - 'known member, wrong-coordinator: Protocols.Metadata empty'
    - 'known member, wrong-coordinator: Protocols.Metadata unknown'
    - 'known member, wrong-coordinator: Protocols.Name empty'
    - 'known member, wrong-coordinator: Protocols.Name maximum'
    - 'known member, wrong-coordinator: Protocols.Name unknown'
    - 'known member, wrong-coordinator: RebalanceTimeoutMs maximum'
    - 'known member, wrong-coordinator: unknown tag'
    - 'known member, wrong-coordinator: valid'
    8 9:
    - 'known member, wrong-coordinator: Reason empty'
    - 'known member, wrong-coordinator: Reason maximum'
    - 'known member, wrong-coordinator: Reason unknown'
  response:
    ErrorCode: 16
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'known member, wrong-coordinator: GroupId maximum'
    - 'known member, wrong-coordinator: GroupId unknown'
    - 'known member, wrong-coordinator: MemberId empty'
    - 'known member, wrong-coordinator: MemberId maximum'
    - 'known member, wrong-coordinator: MemberId unknown'
    - 'known member, wrong-coordinator: ProtocolType empty'
    - 'known member, wrong-coordinator: ProtocolType maximum'
    - 'known member, wrong-coordinator: ProtocolType unknown'
    - 'known member, wrong-coordinator: Protocols empty'
    - 'known member, wrong-coordinator: Protocols.Metadata empty'
    - 'known member, wrong-coordinator: Protocols.Metadata unknown'
    - 'known member, wrong-coordinator: Protocols.Name empty'
    - 'known member, wrong-coordinator: Protocols.Name maximum'
    - 'known member, wrong-coordinator: Protocols.Name unknown'
    - 'known member, wrong-coordinator: valid'
    1 2 3 4 5 6:
    - 'known member, wrong-coordinator: RebalanceTimeoutMs maximum'
    5 6:
    - 'known member, wrong-coordinator: GroupInstanceId empty'
    - 'known member, wrong-coordinator: GroupInstanceId maximum'
    - 'known member, wrong-coordinator: GroupInstanceId null'
    - 'known member, wrong-coordinator: GroupInstanceId unknown'
    '6':
    - 'known member, wrong-coordinator: unknown tag'
  response:
    ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'known member, completing-group: ProtocolType empty'
    - 'known member, completing-group: ProtocolType maximum'
    - 'known member, completing-group: ProtocolType unknown'
    - 'known member, completing-group: Protocols empty'
    - 'known member, completing-group: Protocols.Name empty'
    - 'known member, completing-group: Protocols.Name maximum'
    - 'known member, completing-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: ProtocolType empty'
    - 'known member, stable-group: ProtocolType maximum'
    - 'known member, stable-group: ProtocolType unknown'
    - 'known member, stable-group: Protocols empty'
    - 'known member, stable-group: Protocols.Name empty'
    - 'known member, stable-group: Protocols.Name maximum'
    - 'known member, stable-group: Protocols.Name unknown'
    - 'known member, static-group: ProtocolType empty'
    - 'known member, static-group: ProtocolType maximum'
    - 'known member, static-group: ProtocolType unknown'
    - 'known member, static-group: Protocols empty'
    - 'known member, static-group: Protocols.Name empty'
    - 'known member, static-group: Protocols.Name maximum'
    - 'known member, static-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: ProtocolType empty'
    - 'known member, rebalancing-group: ProtocolType maximum'
    - 'known member, rebalancing-group: ProtocolType unknown'
    - 'known member, rebalancing-group: Protocols empty'
    - 'known member, rebalancing-group: Protocols.Name empty'
    - 'known member, rebalancing-group: Protocols.Name maximum'
    - 'known member, rebalancing-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: ProtocolType empty'
    - 'known member, completing-group: ProtocolType maximum'
    - 'known member, completing-group: ProtocolType unknown'
    - 'known member, completing-group: Protocols empty'
    - 'known member, completing-group: Protocols.Name empty'
    - 'known member, completing-group: Protocols.Name maximum'
    - 'known member, completing-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, stable-group: ProtocolType empty'
    - 'known member, stable-group: ProtocolType maximum'
    - 'known member, stable-group: ProtocolType unknown'
    - 'known member, stable-group: Protocols empty'
    - 'known member, stable-group: Protocols.Name empty'
    - 'known member, stable-group: Protocols.Name maximum'
    - 'known member, stable-group: Protocols.Name unknown'
    - 'known member, static-group: ProtocolType empty'
    - 'known member, static-group: ProtocolType maximum'
    - 'known member, static-group: ProtocolType unknown'
    - 'known member, static-group: Protocols empty'
    - 'known member, static-group: Protocols.Name empty'
    - 'known member, static-group: Protocols.Name maximum'
    - 'known member, static-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: ProtocolType empty'
    - 'known member, rebalancing-group: ProtocolType maximum'
    - 'known member, rebalancing-group: ProtocolType unknown'
    - 'known member, rebalancing-group: Protocols empty'
    - 'known member, rebalancing-group: Protocols.Name empty'
    - 'known member, rebalancing-group: Protocols.Name maximum'
    - 'known member, rebalancing-group: Protocols.Name unknown'
  response:
    ErrorCode: 23
    MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, abandoned-group: ProtocolType empty'
    - 'new member, abandoned-group: Protocols empty'
    - 'new member, empty-group: ProtocolType empty'
    - 'new member, empty-group: Protocols empty'
  response:
    ErrorCode: 23
    ProtocolName: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, missing-group: ProtocolType empty'
    - 'new member, missing-group: Protocols empty'
  response:
    ErrorCode: 23
    ProtocolName: null
    then.Members: 0
    then.State: Empty
- cases:
    '3':
    - 'new member, empty-share-group: valid'
  response:
    ErrorCode: 23
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    0 1 2 3 4 5 6:
    - 'new member, abandoned-group: ProtocolType empty'
    - 'new member, abandoned-group: Protocols empty'
    - 'new member, empty-group: ProtocolType empty'
    - 'new member, empty-group: Protocols empty'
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
    0 1 2 3 4 5 6:
    - 'new member, missing-group: ProtocolType empty'
    - 'new member, missing-group: Protocols empty'
  response:
    ErrorCode: 23
    then.Members: 0
    then.State: Empty
- cases:
    '3':
    - 'new member, share-group: valid'
  response:
    ErrorCode: 23
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    3 4:
    - 'new member, consumer-group: ProtocolType = connect'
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
    7 8 9:
    - 'known member, completing-group: GroupId empty'
    - 'known member, missing-group: GroupId empty'
    - 'known member, rebalancing-group: GroupId empty'
    - 'known member, stable-group: GroupId empty'
    - 'known member, static-group: GroupId empty'
    - 'known member, wrong-coordinator: GroupId empty'
  response:
    ErrorCode: 24
    MemberId: $member
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: GroupId empty'
    - 'known member, missing-group: GroupId empty'
    - 'known member, rebalancing-group: GroupId empty'
    - 'known member, stable-group: GroupId empty'
    - 'known member, static-group: GroupId empty'
    - 'known member, wrong-coordinator: GroupId empty'
  response:
    ErrorCode: 24
    MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'new member, abandoned-group: GroupId empty'
    - 'new member, empty-group: GroupId empty'
    - 'new member, missing-group: GroupId empty'
  response:
    ErrorCode: 24
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'new member, abandoned-group: GroupId empty'
    - 'new member, empty-group: GroupId empty'
    - 'new member, missing-group: GroupId empty'
  response:
    ErrorCode: 24
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'known member, missing-group: MemberId maximum'
    - 'new member, missing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'new member, abandoned-group: MemberId maximum'
    - 'new member, empty-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, missing-group: MemberId maximum'
    - 'new member, missing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'new member, abandoned-group: MemberId maximum'
    - 'new member, empty-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'known member, static-group: MemberId maximum'
    0 1 2 3 4 5 6:
    - 'known member, stable-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: MemberId maximum'
  response:
    ErrorCode: 25
    MemberId: $length:32767
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: GroupId maximum'
    - 'known member, completing-group: GroupId unknown'
    - 'known member, missing-group: GroupId maximum'
    - 'known member, missing-group: GroupId unknown'
    - 'known member, missing-group: GroupInstanceId empty'
    - 'known member, missing-group: GroupInstanceId maximum'
    - 'known member, missing-group: GroupInstanceId null'
    - 'known member, missing-group: GroupInstanceId unknown'
    - 'known member, missing-group: ProtocolType empty'
    - 'known member, missing-group: ProtocolType maximum'
    - 'known member, missing-group: ProtocolType unknown'
    - 'known member, missing-group: Protocols empty'
    - 'known member, missing-group: Protocols.Metadata empty'
    - 'known member, missing-group: Protocols.Metadata unknown'
    - 'known member, missing-group: Protocols.Name empty'
    - 'known member, missing-group: Protocols.Name maximum'
    - 'known member, missing-group: Protocols.Name unknown'
    - 'known member, missing-group: RebalanceTimeoutMs maximum'
    - 'known member, missing-group: unknown tag'
    - 'known member, missing-group: valid'
    - 'known member, rebalancing-group: GroupId maximum'
    - 'known member, rebalancing-group: GroupId unknown'
    - 'known member, stable-group: GroupId maximum'
    - 'known member, stable-group: GroupId unknown'
    - 'known member, static-group: GroupId maximum'
    - 'known member, static-group: GroupId unknown'
    8 9:
    - 'known member, missing-group: Reason empty'
    - 'known member, missing-group: Reason maximum'
    - 'known member, missing-group: Reason unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'known member, completing-group: GroupInstanceId empty'
    - 'known member, completing-group: GroupInstanceId maximum'
    - 'known member, completing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: GroupInstanceId empty'
    - 'known member, stable-group: GroupInstanceId maximum'
    - 'known member, stable-group: GroupInstanceId unknown'
    - 'known member, static-group: GroupInstanceId empty'
    - 'known member, static-group: GroupInstanceId maximum'
    - 'known member, static-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: GroupInstanceId empty'
    - 'known member, rebalancing-group: GroupInstanceId maximum'
    - 'known member, rebalancing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: GroupId maximum'
    - 'known member, completing-group: GroupId unknown'
    - 'known member, missing-group: GroupId maximum'
    - 'known member, missing-group: GroupId unknown'
    - 'known member, missing-group: ProtocolType empty'
    - 'known member, missing-group: ProtocolType maximum'
    - 'known member, missing-group: ProtocolType unknown'
    - 'known member, missing-group: Protocols empty'
    - 'known member, missing-group: Protocols.Metadata empty'
    - 'known member, missing-group: Protocols.Metadata unknown'
    - 'known member, missing-group: Protocols.Name empty'
    - 'known member, missing-group: Protocols.Name maximum'
    - 'known member, missing-group: Protocols.Name unknown'
    - 'known member, missing-group: valid'
    - 'known member, rebalancing-group: GroupId maximum'
    - 'known member, rebalancing-group: GroupId unknown'
    - 'known member, stable-group: GroupId maximum'
    - 'known member, stable-group: GroupId unknown'
    - 'known member, static-group: GroupId maximum'
    - 'known member, static-group: GroupId unknown'
    1 2 3 4 5 6:
    - 'known member, missing-group: RebalanceTimeoutMs maximum'
    5 6:
    - 'known member, missing-group: GroupInstanceId empty'
    - 'known member, missing-group: GroupInstanceId maximum'
    - 'known member, missing-group: GroupInstanceId null'
    - 'known member, missing-group: GroupInstanceId unknown'
    '6':
    - 'known member, missing-group: unknown tag'
  response:
    ErrorCode: 25
    MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    5 6:
    - 'known member, completing-group: GroupInstanceId empty'
    - 'known member, completing-group: GroupInstanceId maximum'
    - 'known member, completing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, stable-group: GroupInstanceId empty'
    - 'known member, stable-group: GroupInstanceId maximum'
    - 'known member, stable-group: GroupInstanceId unknown'
    - 'known member, static-group: GroupInstanceId empty'
    - 'known member, static-group: GroupInstanceId maximum'
    - 'known member, static-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, rebalancing-group: GroupInstanceId empty'
    - 'known member, rebalancing-group: GroupInstanceId maximum'
    - 'known member, rebalancing-group: GroupInstanceId unknown'
  response:
    ErrorCode: 25
    MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, missing-group: MemberId unknown'
    - 'new member, missing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'new member, abandoned-group: MemberId unknown'
    - 'new member, empty-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    ProtocolName: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, missing-group: MemberId unknown'
    - 'new member, missing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'new member, abandoned-group: MemberId unknown'
    - 'new member, empty-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'known member, static-group: MemberId unknown'
    0 1 2 3 4 5 6:
    - 'known member, stable-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: MemberId unknown'
  response:
    ErrorCode: 25
    MemberId: $unknown
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, missing-group: SessionTimeoutMs maximum'
    - 'known member, missing-group: SessionTimeoutMs minimum'
    - 'known member, missing-group: SessionTimeoutMs negative'
    - 'known member, missing-group: SessionTimeoutMs unknown'
    - 'known member, missing-group: SessionTimeoutMs zero'
    - 'known member, wrong-coordinator: SessionTimeoutMs maximum'
    - 'known member, wrong-coordinator: SessionTimeoutMs minimum'
    - 'known member, wrong-coordinator: SessionTimeoutMs negative'
    - 'known member, wrong-coordinator: SessionTimeoutMs unknown'
    - 'known member, wrong-coordinator: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'known member, completing-group: SessionTimeoutMs maximum'
    - 'known member, completing-group: SessionTimeoutMs minimum'
    - 'known member, completing-group: SessionTimeoutMs negative'
    - 'known member, completing-group: SessionTimeoutMs unknown'
    - 'known member, completing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: SessionTimeoutMs = 1800001'
    - 'known member, stable-group: SessionTimeoutMs = 5999'
    - 'known member, stable-group: SessionTimeoutMs maximum'
    - 'known member, stable-group: SessionTimeoutMs minimum'
    - 'known member, stable-group: SessionTimeoutMs negative'
    - 'known member, stable-group: SessionTimeoutMs unknown'
    - 'known member, stable-group: SessionTimeoutMs zero'
    - 'known member, static-group: SessionTimeoutMs maximum'
    - 'known member, static-group: SessionTimeoutMs minimum'
    - 'known member, static-group: SessionTimeoutMs negative'
    - 'known member, static-group: SessionTimeoutMs unknown'
    - 'known member, static-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: SessionTimeoutMs maximum'
    - 'known member, rebalancing-group: SessionTimeoutMs minimum'
    - 'known member, rebalancing-group: SessionTimeoutMs negative'
    - 'known member, rebalancing-group: SessionTimeoutMs unknown'
    - 'known member, rebalancing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, missing-group: SessionTimeoutMs maximum'
    - 'known member, missing-group: SessionTimeoutMs minimum'
    - 'known member, missing-group: SessionTimeoutMs negative'
    - 'known member, missing-group: SessionTimeoutMs unknown'
    - 'known member, missing-group: SessionTimeoutMs zero'
    - 'known member, wrong-coordinator: SessionTimeoutMs maximum'
    - 'known member, wrong-coordinator: SessionTimeoutMs minimum'
    - 'known member, wrong-coordinator: SessionTimeoutMs negative'
    - 'known member, wrong-coordinator: SessionTimeoutMs unknown'
    - 'known member, wrong-coordinator: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'known member, completing-group: SessionTimeoutMs maximum'
    - 'known member, completing-group: SessionTimeoutMs minimum'
    - 'known member, completing-group: SessionTimeoutMs negative'
    - 'known member, completing-group: SessionTimeoutMs unknown'
    - 'known member, completing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, stable-group: SessionTimeoutMs = 1800001'
    - 'known member, stable-group: SessionTimeoutMs = 5999'
    - 'known member, stable-group: SessionTimeoutMs maximum'
    - 'known member, stable-group: SessionTimeoutMs minimum'
    - 'known member, stable-group: SessionTimeoutMs negative'
    - 'known member, stable-group: SessionTimeoutMs unknown'
    - 'known member, stable-group: SessionTimeoutMs zero'
    - 'known member, static-group: SessionTimeoutMs maximum'
    - 'known member, static-group: SessionTimeoutMs minimum'
    - 'known member, static-group: SessionTimeoutMs negative'
    - 'known member, static-group: SessionTimeoutMs unknown'
    - 'known member, static-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: SessionTimeoutMs maximum'
    - 'known member, rebalancing-group: SessionTimeoutMs minimum'
    - 'known member, rebalancing-group: SessionTimeoutMs negative'
    - 'known member, rebalancing-group: SessionTimeoutMs unknown'
    - 'known member, rebalancing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, missing-group: SessionTimeoutMs maximum'
    - 'new member, missing-group: SessionTimeoutMs minimum'
    - 'new member, missing-group: SessionTimeoutMs negative'
    - 'new member, missing-group: SessionTimeoutMs unknown'
    - 'new member, missing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    ProtocolName: null
    then.Members: 0
    then.State: Dead
- cases:
    7 8 9:
    - 'new member, abandoned-group: SessionTimeoutMs maximum'
    - 'new member, abandoned-group: SessionTimeoutMs minimum'
    - 'new member, abandoned-group: SessionTimeoutMs negative'
    - 'new member, abandoned-group: SessionTimeoutMs unknown'
    - 'new member, abandoned-group: SessionTimeoutMs zero'
    - 'new member, empty-group: SessionTimeoutMs maximum'
    - 'new member, empty-group: SessionTimeoutMs minimum'
    - 'new member, empty-group: SessionTimeoutMs negative'
    - 'new member, empty-group: SessionTimeoutMs unknown'
    - 'new member, empty-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    ProtocolName: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'new member, missing-group: SessionTimeoutMs maximum'
    - 'new member, missing-group: SessionTimeoutMs minimum'
    - 'new member, missing-group: SessionTimeoutMs negative'
    - 'new member, missing-group: SessionTimeoutMs unknown'
    - 'new member, missing-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'new member, abandoned-group: SessionTimeoutMs maximum'
    - 'new member, abandoned-group: SessionTimeoutMs minimum'
    - 'new member, abandoned-group: SessionTimeoutMs negative'
    - 'new member, abandoned-group: SessionTimeoutMs unknown'
    - 'new member, abandoned-group: SessionTimeoutMs zero'
    - 'new member, empty-group: SessionTimeoutMs maximum'
    - 'new member, empty-group: SessionTimeoutMs minimum'
    - 'new member, empty-group: SessionTimeoutMs negative'
    - 'new member, empty-group: SessionTimeoutMs unknown'
    - 'new member, empty-group: SessionTimeoutMs zero'
  response:
    ErrorCode: 26
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, abandoned-group: ProtocolType maximum'
    - 'new member, abandoned-group: ProtocolType unknown'
    - 'new member, abandoned-group: Protocols.Metadata empty'
    - 'new member, abandoned-group: Protocols.Metadata unknown'
    - 'new member, abandoned-group: Protocols.Name empty'
    - 'new member, abandoned-group: Protocols.Name maximum'
    - 'new member, abandoned-group: Protocols.Name unknown'
    - 'new member, abandoned-group: RebalanceTimeoutMs maximum'
    - 'new member, abandoned-group: unknown tag'
    - 'new member, abandoned-group: valid'
    - 'new member, empty-group: ProtocolType maximum'
    - 'new member, empty-group: ProtocolType unknown'
    - 'new member, empty-group: Protocols.Metadata empty'
    - 'new member, empty-group: Protocols.Metadata unknown'
    - 'new member, empty-group: Protocols.Name empty'
    - 'new member, empty-group: Protocols.Name maximum'
    - 'new member, empty-group: Protocols.Name unknown'
    - 'new member, empty-group: RebalanceTimeoutMs maximum'
    - 'new member, empty-group: unknown tag'
    - 'new member, empty-group: valid'
    8 9:
    - 'new member, abandoned-group: Reason empty'
    - 'new member, abandoned-group: Reason maximum'
    - 'new member, abandoned-group: Reason unknown'
    - 'new member, empty-group: Reason empty'
    - 'new member, empty-group: Reason maximum'
    - 'new member, empty-group: Reason unknown'
  response:
    ErrorCode: 79
    MemberId: set
    ProtocolName: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, missing-group: MemberId empty'
    - 'new member, abandoned-group: GroupId maximum'
    - 'new member, abandoned-group: GroupId unknown'
    - 'new member, empty-group: GroupId maximum'
    - 'new member, empty-group: GroupId unknown'
    - 'new member, missing-group: GroupId maximum'
    - 'new member, missing-group: GroupId unknown'
    - 'new member, missing-group: ProtocolType maximum'
    - 'new member, missing-group: ProtocolType unknown'
    - 'new member, missing-group: Protocols.Metadata empty'
    - 'new member, missing-group: Protocols.Metadata unknown'
    - 'new member, missing-group: Protocols.Name empty'
    - 'new member, missing-group: Protocols.Name maximum'
    - 'new member, missing-group: Protocols.Name unknown'
    - 'new member, missing-group: RebalanceTimeoutMs maximum'
    - 'new member, missing-group: unknown tag'
    - 'new member, missing-group: valid'
    8 9:
    - 'new member, missing-group: Reason empty'
    - 'new member, missing-group: Reason maximum'
    - 'new member, missing-group: Reason unknown'
  response:
    ErrorCode: 79
    MemberId: set
    ProtocolName: null
    then.Members: 0
    then.State: Empty
- cases:
    7 8 9:
    - 'known member, completing-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    ProtocolName: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, stable-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    ProtocolName: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '4':
    - 'new member, abandoned-consumer-group: valid'
    4 5 6:
    - 'new member, abandoned-group: ProtocolType maximum'
    - 'new member, abandoned-group: ProtocolType unknown'
    - 'new member, abandoned-group: Protocols.Metadata empty'
    - 'new member, abandoned-group: Protocols.Metadata unknown'
    - 'new member, abandoned-group: Protocols.Name empty'
    - 'new member, abandoned-group: Protocols.Name maximum'
    - 'new member, abandoned-group: Protocols.Name unknown'
    - 'new member, abandoned-group: RebalanceTimeoutMs maximum'
    - 'new member, abandoned-group: valid'
    - 'new member, empty-group: ProtocolType maximum'
    - 'new member, empty-group: ProtocolType unknown'
    - 'new member, empty-group: Protocols.Metadata empty'
    - 'new member, empty-group: Protocols.Metadata unknown'
    - 'new member, empty-group: Protocols.Name empty'
    - 'new member, empty-group: Protocols.Name maximum'
    - 'new member, empty-group: Protocols.Name unknown'
    - 'new member, empty-group: RebalanceTimeoutMs maximum'
    - 'new member, empty-group: valid'
    '6':
    - 'new member, abandoned-group: unknown tag'
    - 'new member, empty-group: unknown tag'
  response:
    ErrorCode: 79
    MemberId: set
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    4 5 6:
    - 'known member, missing-group: MemberId empty'
    - 'new member, abandoned-group: GroupId maximum'
    - 'new member, abandoned-group: GroupId unknown'
    - 'new member, empty-group: GroupId maximum'
    - 'new member, empty-group: GroupId unknown'
    - 'new member, missing-group: GroupId maximum'
    - 'new member, missing-group: GroupId unknown'
    - 'new member, missing-group: ProtocolType maximum'
    - 'new member, missing-group: ProtocolType unknown'
    - 'new member, missing-group: Protocols.Metadata empty'
    - 'new member, missing-group: Protocols.Metadata unknown'
    - 'new member, missing-group: Protocols.Name empty'
    - 'new member, missing-group: Protocols.Name maximum'
    - 'new member, missing-group: Protocols.Name unknown'
    - 'new member, missing-group: RebalanceTimeoutMs maximum'
    - 'new member, missing-group: valid'
    '6':
    - 'new member, missing-group: unknown tag'
  response:
    ErrorCode: 79
    MemberId: set
    then.Members: 0
    then.State: Empty
- cases:
    4 5 6:
    - 'known member, completing-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '4':
    - 'known member, static-group: MemberId empty'
    - 'new member, consumer-group: valid'
    4 5 6:
    - 'known member, stable-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    4 5 6:
    - 'known member, rebalancing-group: MemberId empty'
  response:
    ErrorCode: 79
    MemberId: set
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, static-group: MemberId maximum'
  response:
    ErrorCode: 82
    MemberId: $length:32767
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, static-group: MemberId maximum'
  response:
    ErrorCode: 82
    MemberId: $length:32767
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, static-group: MemberId unknown'
  response:
    ErrorCode: 82
    MemberId: $unknown
    ProtocolName: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, static-group: MemberId unknown'
  response:
    ErrorCode: 82
    MemberId: $unknown
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, static-group: GroupInstanceId null'
    - 'known member, static-group: RebalanceTimeoutMs maximum'
    - 'known member, static-group: unknown tag'
    - 'known member, static-group: valid'
    8 9:
    - 'known member, static-group: Reason empty'
    - 'known member, static-group: Reason maximum'
    - 'known member, static-group: Reason unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, static-group: GroupInstanceId null'
    - 'known member, static-group: RebalanceTimeoutMs maximum'
    - 'known member, static-group: valid'
    '6':
    - 'known member, static-group: unknown tag'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, static-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, static-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, static-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'known member, static-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: GroupInstanceId null'
    - 'known member, completing-group: RebalanceTimeoutMs maximum'
    - 'known member, completing-group: unknown tag'
    - 'known member, completing-group: valid'
    - 'known member, stable-group: GroupInstanceId null'
    - 'known member, stable-group: RebalanceTimeoutMs maximum'
    - 'known member, stable-group: SessionTimeoutMs = 1800000'
    - 'known member, stable-group: SessionTimeoutMs = 6000'
    - 'known member, stable-group: unknown tag'
    - 'known member, stable-group: valid'
    8 9:
    - 'known member, completing-group: Reason empty'
    - 'known member, completing-group: Reason maximum'
    - 'known member, completing-group: Reason unknown'
    - 'known member, stable-group: Reason empty'
    - 'known member, stable-group: Reason maximum'
    - 'known member, stable-group: Reason unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'known member, static-group: valid'
    0 1 2 3 4 5 6:
    - 'known member, completing-group: valid'
    - 'known member, stable-group: SessionTimeoutMs = 1800000'
    - 'known member, stable-group: SessionTimeoutMs = 6000'
    - 'known member, stable-group: valid'
    1 2 3 4:
    - 'known member, static-group: RebalanceTimeoutMs maximum'
    1 2 3 4 5 6:
    - 'known member, completing-group: RebalanceTimeoutMs maximum'
    - 'known member, stable-group: RebalanceTimeoutMs maximum'
    5 6:
    - 'known member, completing-group: GroupInstanceId null'
    - 'known member, stable-group: GroupInstanceId null'
    '6':
    - 'known member, completing-group: unknown tag'
    - 'known member, stable-group: unknown tag'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: Protocols.Metadata unknown'
    - 'known member, stable-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'known member, static-group: Protocols.Metadata unknown'
    0 1 2 3 4 5 6:
    - 'known member, completing-group: Protocols.Metadata unknown'
    - 'known member, stable-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, completing-group: Protocols.Metadata empty'
    - 'known member, stable-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4:
    - 'known member, static-group: Protocols.Metadata empty'
    0 1 2 3 4 5 6:
    - 'known member, completing-group: Protocols.Metadata empty'
    - 'known member, stable-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 1
    Members[0].MemberId: $member
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: GroupInstanceId null'
    - 'known member, rebalancing-group: RebalanceTimeoutMs maximum'
    - 'known member, rebalancing-group: unknown tag'
    - 'known member, rebalancing-group: valid'
    8 9:
    - 'known member, rebalancing-group: Reason empty'
    - 'known member, rebalancing-group: Reason maximum'
    - 'known member, rebalancing-group: Reason unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: valid'
    1 2 3 4 5 6:
    - 'known member, rebalancing-group: RebalanceTimeoutMs maximum'
    5 6:
    - 'known member, rebalancing-group: GroupInstanceId null'
    '6':
    - 'known member, rebalancing-group: unknown tag'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[0].Metadata: ffffff
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'known member, rebalancing-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3 4 5 6:
    - 'known member, rebalancing-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: $member
    Members.length: 2
    Members[0].MemberId: $member
    Members[1].MemberId: set
    Members[1].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 2
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8:
    - 'known member, static-group: MemberId empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: set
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
    5 6:
    - 'known member, static-group: MemberId empty'
  response:
    GenerationId: set
    Leader: $member
    MemberId: set
    ProtocolName: range
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, abandoned-group: GroupInstanceId empty'
    - 'new member, empty-group: GroupInstanceId empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: ''
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, missing-group: GroupInstanceId empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: ''
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    5 6:
    - 'new member, abandoned-group: GroupInstanceId empty'
    - 'new member, empty-group: GroupInstanceId empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: ''
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'new member, missing-group: GroupInstanceId empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: ''
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    7 8 9:
    - 'new member, abandoned-group: GroupInstanceId unknown'
    - 'new member, empty-group: GroupInstanceId unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    7 8 9:
    - 'new member, missing-group: GroupInstanceId unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    5 6:
    - 'new member, abandoned-group: GroupInstanceId unknown'
    - 'new member, empty-group: GroupInstanceId unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    5 6:
    - 'new member, missing-group: GroupInstanceId unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    '9':
    - 'known member, static-group: MemberId empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    ProtocolType: consumer
    SkipAssignment: true
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: Protocols.Name maximum'
    - 'new member, empty-group: Protocols.Name maximum'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: $length:32767
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, missing-group: Protocols.Name maximum'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: $length:32767
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: Protocols.Name unknown'
    - 'new member, empty-group: Protocols.Name unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: $unknown
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, missing-group: Protocols.Name unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: $unknown
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: ProtocolType maximum'
    - 'new member, abandoned-group: ProtocolType unknown'
    - 'new member, abandoned-group: valid'
    - 'new member, empty-group: ProtocolType maximum'
    - 'new member, empty-group: ProtocolType unknown'
    - 'new member, empty-group: valid'
    1 2 3:
    - 'new member, abandoned-group: RebalanceTimeoutMs maximum'
    - 'new member, empty-group: RebalanceTimeoutMs maximum'
    '3':
    - 'new member, abandoned-consumer-group: valid'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'known member, missing-group: MemberId empty'
    - 'new member, abandoned-group: GroupId maximum'
    - 'new member, abandoned-group: GroupId unknown'
    - 'new member, empty-group: GroupId maximum'
    - 'new member, empty-group: GroupId unknown'
    - 'new member, missing-group: GroupId maximum'
    - 'new member, missing-group: GroupId unknown'
    - 'new member, missing-group: ProtocolType maximum'
    - 'new member, missing-group: ProtocolType unknown'
    - 'new member, missing-group: valid'
    1 2 3:
    - 'new member, missing-group: RebalanceTimeoutMs maximum'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: Protocols.Name empty'
    - 'new member, empty-group: Protocols.Name empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, missing-group: Protocols.Name empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: 0000000000010006736861726564ffffffff
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: Protocols.Metadata unknown'
    - 'new member, empty-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: ffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, missing-group: Protocols.Metadata unknown'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    Members[0].Metadata: ffffff
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    0 1 2 3:
    - 'new member, abandoned-group: Protocols.Metadata empty'
    - 'new member, empty-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'new member, missing-group: Protocols.Metadata empty'
  response:
    GenerationId: set
    Leader: set
    MemberId: set
    Members.length: 1
    Members[0].MemberId: set
    ProtocolName: range
    then.Members: 1
    then.State: CompletingRebalance
- cases:
    '3':
    - 'new member, consumer-group: valid'
  response:
    GenerationId: set
    MemberId: set
    ProtocolName: range
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'known member, completing-group: MemberId empty'
    - 'known member, stable-group: MemberId empty'
    - 'known member, static-group: MemberId empty'
  response:
    outcome: waits for the other members
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2 3:
    - 'known member, rebalancing-group: MemberId empty'
  response:
    outcome: waits for the other members
    then.Members: 3
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
