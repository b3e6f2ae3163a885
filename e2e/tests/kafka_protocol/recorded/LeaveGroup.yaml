# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2:
    - 'wrong-coordinator: MemberId empty'
    - 'wrong-coordinator: MemberId maximum'
    - 'wrong-coordinator: MemberId unknown'
    0 1 2 3 4 5:
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: valid'
    3 4 5:
    - 'wrong-coordinator: Members empty'
    - 'wrong-coordinator: Members repeated'
    - 'wrong-coordinator: Members.GroupInstanceId empty'
    - 'wrong-coordinator: Members.GroupInstanceId maximum'
    - 'wrong-coordinator: Members.GroupInstanceId null'
    - 'wrong-coordinator: Members.GroupInstanceId unknown'
    - 'wrong-coordinator: Members.MemberId empty'
    - 'wrong-coordinator: Members.MemberId maximum'
    - 'wrong-coordinator: Members.MemberId unknown'
    4 5:
    - 'wrong-coordinator: unknown tag'
    '5':
    - 'wrong-coordinator: Members.Reason empty'
    - 'wrong-coordinator: Members.Reason maximum'
    - 'wrong-coordinator: Members.Reason unknown'
  response:
    ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2 3 4 5:
    - 'abandoned-group: GroupId empty'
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
    '2':
    - 'empty-share-group: valid'
  response:
    ErrorCode: 25
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    0 1 2:
    - 'abandoned-group: GroupId maximum'
    - 'abandoned-group: GroupId unknown'
    - 'completing-group: GroupId maximum'
    - 'completing-group: GroupId unknown'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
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
  response:
    ErrorCode: 25
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'abandoned-group: MemberId empty'
    - 'abandoned-group: MemberId maximum'
    - 'abandoned-group: MemberId unknown'
    - 'abandoned-group: valid'
    - 'empty-group: MemberId empty'
    - 'empty-group: MemberId maximum'
    - 'empty-group: MemberId unknown'
    - 'empty-group: valid'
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
    '2':
    - 'share-group: valid'
  response:
    ErrorCode: 25
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    0 1 2:
    - 'completing-group: MemberId empty'
    - 'completing-group: MemberId maximum'
    - 'completing-group: MemberId unknown'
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
    - 'stable-group: MemberId empty'
    - 'stable-group: MemberId maximum'
    - 'stable-group: MemberId unknown'
    - 'static-group: MemberId empty'
    - 'static-group: MemberId maximum'
    - 'static-group: MemberId unknown'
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
    0 1 2:
    - 'rebalancing-group: MemberId empty'
    - 'rebalancing-group: MemberId maximum'
    - 'rebalancing-group: MemberId unknown'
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
    3 4 5:
    - 'missing-group: Members.GroupInstanceId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $length:32767
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.GroupInstanceId maximum'
    - 'empty-group: Members.GroupInstanceId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $length:32767
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.GroupInstanceId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $length:32767
    Members[0].MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.GroupInstanceId maximum'
    - 'static-group: Members.GroupInstanceId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $length:32767
    Members[0].MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.GroupInstanceId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $length:32767
    Members[0].MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members.GroupInstanceId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.GroupInstanceId unknown'
    - 'empty-group: Members.GroupInstanceId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.GroupInstanceId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.GroupInstanceId unknown'
    - 'static-group: Members.GroupInstanceId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.GroupInstanceId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: $unknown
    Members[0].MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: GroupId maximum'
    - 'static-group: GroupId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'missing-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $length:32767
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.MemberId maximum'
    - 'empty-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $length:32767
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $length:32767
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $length:32767
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $length:32767
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'abandoned-group: GroupId maximum'
    - 'abandoned-group: GroupId unknown'
    - 'completing-group: GroupId maximum'
    - 'completing-group: GroupId unknown'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
    - 'missing-group: GroupId maximum'
    - 'missing-group: GroupId unknown'
    - 'missing-group: Members.GroupInstanceId null'
    - 'missing-group: valid'
    - 'rebalancing-group: GroupId maximum'
    - 'rebalancing-group: GroupId unknown'
    - 'stable-group: GroupId maximum'
    - 'stable-group: GroupId unknown'
    4 5:
    - 'missing-group: unknown tag'
    '5':
    - 'missing-group: Members.Reason empty'
    - 'missing-group: Members.Reason maximum'
    - 'missing-group: Members.Reason unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.GroupInstanceId null'
    - 'abandoned-group: valid'
    - 'empty-group: Members.GroupInstanceId null'
    - 'empty-group: valid'
    4 5:
    - 'abandoned-group: unknown tag'
    - 'empty-group: unknown tag'
    '5':
    - 'abandoned-group: Members.Reason empty'
    - 'abandoned-group: Members.Reason maximum'
    - 'abandoned-group: Members.Reason unknown'
    - 'empty-group: Members.Reason empty'
    - 'empty-group: Members.Reason maximum'
    - 'empty-group: Members.Reason unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $unknown
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.MemberId unknown'
    - 'empty-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $unknown
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $unknown
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $unknown
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $unknown
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.MemberId empty'
    - 'empty-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members.GroupInstanceId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members.GroupInstanceId empty'
    - 'empty-group: Members.GroupInstanceId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.GroupInstanceId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members.GroupInstanceId empty'
    - 'static-group: Members.GroupInstanceId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].MemberId: $member
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.GroupInstanceId empty'
  response:
    Members.length: 1
    Members[0].ErrorCode: 25
    Members[0].MemberId: $member
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: Members.MemberId maximum'
  response:
    Members.length: 1
    Members[0].ErrorCode: 82
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $length:32767
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: Members.MemberId unknown'
  response:
    Members.length: 1
    Members[0].ErrorCode: 82
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $unknown
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: valid'
    4 5:
    - 'static-group: unknown tag'
    '5':
    - 'static-group: Members.Reason empty'
    - 'static-group: Members.Reason maximum'
    - 'static-group: Members.Reason unknown'
  response:
    Members.length: 1
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: Members.MemberId empty'
  response:
    Members.length: 1
    Members[0].GroupInstanceId: instance
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members.GroupInstanceId null'
    - 'completing-group: valid'
    - 'stable-group: Members.GroupInstanceId null'
    - 'stable-group: valid'
    - 'static-group: Members.GroupInstanceId null'
    4 5:
    - 'completing-group: unknown tag'
    - 'stable-group: unknown tag'
    '5':
    - 'completing-group: Members.Reason empty'
    - 'completing-group: Members.Reason maximum'
    - 'completing-group: Members.Reason unknown'
    - 'stable-group: Members.Reason empty'
    - 'stable-group: Members.Reason maximum'
    - 'stable-group: Members.Reason unknown'
  response:
    Members.length: 1
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members.GroupInstanceId null'
    - 'rebalancing-group: valid'
    4 5:
    - 'rebalancing-group: unknown tag'
    '5':
    - 'rebalancing-group: Members.Reason empty'
    - 'rebalancing-group: Members.Reason maximum'
    - 'rebalancing-group: Members.Reason unknown'
  response:
    Members.length: 1
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'static-group: Members repeated'
  response:
    Members.length: 2
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: instance
    Members[0].MemberId: $member
    Members[1].GroupInstanceId: instance
    Members[1].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members repeated'
  response:
    Members.length: 2
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    Members[1].ErrorCode: 25
    Members[1].GroupInstanceId: null
    Members[1].MemberId: $member
    then.Members: 0
    then.State: Dead
- cases:
    3 4 5:
    - 'abandoned-group: Members repeated'
    - 'empty-group: Members repeated'
  response:
    Members.length: 2
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    Members[1].ErrorCode: 25
    Members[1].GroupInstanceId: null
    Members[1].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'completing-group: Members repeated'
    - 'stable-group: Members repeated'
  response:
    Members.length: 2
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    Members[1].GroupInstanceId: null
    Members[1].MemberId: $member
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members repeated'
  response:
    Members.length: 2
    Members[0].ErrorCode: 25
    Members[0].GroupInstanceId: null
    Members[0].MemberId: $member
    Members[1].GroupInstanceId: null
    Members[1].MemberId: $member
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'missing-group: Members empty'
  response:
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'completing-group: valid'
    - 'stable-group: valid'
    - 'static-group: valid'
    3 4 5:
    - 'abandoned-group: Members empty'
    - 'empty-group: Members empty'
  response:
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'rebalancing-group: valid'
    3 4 5:
    - 'completing-group: Members empty'
  response:
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'stable-group: Members empty'
    - 'static-group: Members empty'
  response:
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    3 4 5:
    - 'rebalancing-group: Members empty'
  response:
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
