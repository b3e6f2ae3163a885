# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2:
    - 'wrong-coordinator: GroupsNames repeated'
    - 'wrong-coordinator: valid'
    '2':
    - 'wrong-coordinator: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 16
    Results[0].GroupId: $group
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'wrong-coordinator: GroupsNames[0] maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 16
    Results[0].GroupId: $length:32767
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'wrong-coordinator: GroupsNames[0] unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 16
    Results[0].GroupId: $unknown
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'wrong-coordinator: GroupsNames[0] empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    '2':
    - 'share-group: valid'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    0 1 2:
    - 'completing-group: GroupsNames repeated'
    - 'completing-group: valid'
    '2':
    - 'completing-group: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '2':
    - 'away-consumer-group: valid'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'stable-group: GroupsNames repeated'
    - 'stable-group: valid'
    - 'static-group: GroupsNames repeated'
    - 'static-group: valid'
    '2':
    - 'consumer-group: valid'
    - 'stable-group: unknown tag'
    - 'static-consumer-group: valid'
    - 'static-group: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'rebalancing-group: GroupsNames repeated'
    - 'rebalancing-group: valid'
    '2':
    - 'rebalancing-group: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '2':
    - 'reconciling-consumer-group: valid'
  response:
    Results.length: 1
    Results[0].ErrorCode: 68
    Results[0].GroupId: $group
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'missing-group: GroupsNames repeated'
    - 'missing-group: valid'
    '2':
    - 'missing-group: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 69
    Results[0].GroupId: $group
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'abandoned-group: GroupsNames[0] maximum'
    - 'completing-group: GroupsNames[0] maximum'
    - 'empty-group: GroupsNames[0] maximum'
    - 'missing-group: GroupsNames[0] maximum'
    - 'rebalancing-group: GroupsNames[0] maximum'
    - 'stable-group: GroupsNames[0] maximum'
    - 'static-group: GroupsNames[0] maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 69
    Results[0].GroupId: $length:32767
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'abandoned-group: GroupsNames[0] unknown'
    - 'completing-group: GroupsNames[0] unknown'
    - 'empty-group: GroupsNames[0] unknown'
    - 'missing-group: GroupsNames[0] unknown'
    - 'rebalancing-group: GroupsNames[0] unknown'
    - 'stable-group: GroupsNames[0] unknown'
    - 'static-group: GroupsNames[0] unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 69
    Results[0].GroupId: $unknown
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'abandoned-group: GroupsNames[0] empty'
    - 'completing-group: GroupsNames[0] empty'
    - 'empty-group: GroupsNames[0] empty'
    - 'missing-group: GroupsNames[0] empty'
    - 'rebalancing-group: GroupsNames[0] empty'
    - 'static-group: GroupsNames[0] empty'
    1 2:
    - 'stable-group: GroupsNames[0] empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    '2':
    - 'empty-share-group: valid'
  response:
    Results.length: 1
    Results[0].GroupId: $group
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    0 1 2:
    - 'abandoned-group: GroupsNames repeated'
    - 'abandoned-group: valid'
    - 'empty-group: GroupsNames repeated'
    - 'empty-group: valid'
    '2':
    - 'abandoned-consumer-group: valid'
    - 'abandoned-group: unknown tag'
    - 'empty-group: unknown tag'
  response:
    Results.length: 1
    Results[0].GroupId: $group
    then.Members: 0
    then.State: Dead
- cases:
    '0':
    - 'stable-group: GroupsNames[0] empty'
  response:
    Results.length: 1
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'missing-group: GroupsNames empty'
    - 'wrong-coordinator: GroupsNames empty'
  response:
    then.Members: 0
    then.State: Dead
- cases:
    0 1 2:
    - 'abandoned-group: GroupsNames empty'
    - 'empty-group: GroupsNames empty'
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
    - 'completing-group: GroupsNames empty'
  response:
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'stable-group: GroupsNames empty'
    - 'static-group: GroupsNames empty'
  response:
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    0 1 2:
    - 'rebalancing-group: GroupsNames empty'
  response:
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
