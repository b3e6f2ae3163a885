# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: Topics empty'
    - 'wrong-coordinator: Topics repeated'
    - 'wrong-coordinator: Topics.Name empty'
    - 'wrong-coordinator: Topics.Name maximum'
    - 'wrong-coordinator: Topics.Name unknown'
    - 'wrong-coordinator: Topics.Partitions empty'
    - 'wrong-coordinator: Topics.Partitions repeated'
    - 'wrong-coordinator: Topics.Partitions.PartitionIndex maximum'
    - 'wrong-coordinator: Topics.Partitions.PartitionIndex minimum'
    - 'wrong-coordinator: Topics.Partitions.PartitionIndex negative'
    - 'wrong-coordinator: Topics.Partitions.PartitionIndex unknown'
    - 'wrong-coordinator: valid'
  response:
    ErrorCode: 16
    then.Members: 0
    then.State: Dead
- cases:
    '0':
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
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 2
    then.Topics[0].Partitions[0].Metadata: second
- cases:
    '0':
    - 'empty-share-group: valid'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'abandoned-group: GroupId maximum'
    - 'abandoned-group: GroupId unknown'
    - 'completing-group: GroupId maximum'
    - 'completing-group: GroupId unknown'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
    - 'missing-group: GroupId maximum'
    - 'missing-group: GroupId unknown'
    - 'missing-group: Topics empty'
    - 'missing-group: Topics repeated'
    - 'missing-group: Topics.Name empty'
    - 'missing-group: Topics.Name maximum'
    - 'missing-group: Topics.Name unknown'
    - 'missing-group: Topics.Partitions empty'
    - 'missing-group: Topics.Partitions repeated'
    - 'missing-group: Topics.Partitions.PartitionIndex maximum'
    - 'missing-group: Topics.Partitions.PartitionIndex minimum'
    - 'missing-group: Topics.Partitions.PartitionIndex negative'
    - 'missing-group: Topics.Partitions.PartitionIndex unknown'
    - 'missing-group: valid'
    - 'rebalancing-group: GroupId maximum'
    - 'rebalancing-group: GroupId unknown'
    - 'stable-group: GroupId maximum'
    - 'stable-group: GroupId unknown'
    - 'static-group: GroupId maximum'
    - 'static-group: GroupId unknown'
  response:
    ErrorCode: 69
    then.Members: 0
    then.State: Dead
- cases:
    '0':
    - 'share-group: valid'
  response:
    ErrorCode: 69
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '0':
    - 'abandoned-group: Topics.Name maximum'
    - 'empty-group: Topics.Name maximum'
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
    '0':
    - 'completing-group: Topics.Name maximum'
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
    '0':
    - 'stable-group: Topics.Name maximum'
    - 'static-group: Topics.Name maximum'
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
    '0':
    - 'rebalancing-group: Topics.Name maximum'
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
    '0':
    - 'abandoned-group: Topics.Partitions.PartitionIndex negative'
    - 'empty-group: Topics.Partitions.PartitionIndex negative'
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
    '0':
    - 'completing-group: Topics.Partitions.PartitionIndex negative'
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
    '0':
    - 'stable-group: Topics.Partitions.PartitionIndex negative'
    - 'static-group: Topics.Partitions.PartitionIndex negative'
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
    '0':
    - 'rebalancing-group: Topics.Partitions.PartitionIndex negative'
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
    '0':
    - 'abandoned-group: Topics.Partitions.PartitionIndex minimum'
    - 'empty-group: Topics.Partitions.PartitionIndex minimum'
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
    '0':
    - 'completing-group: Topics.Partitions.PartitionIndex minimum'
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
    '0':
    - 'stable-group: Topics.Partitions.PartitionIndex minimum'
    - 'static-group: Topics.Partitions.PartitionIndex minimum'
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
    '0':
    - 'rebalancing-group: Topics.Partitions.PartitionIndex minimum'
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
    '0':
    - 'abandoned-group: Topics.Partitions.PartitionIndex maximum'
    - 'empty-group: Topics.Partitions.PartitionIndex maximum'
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
    '0':
    - 'completing-group: Topics.Partitions.PartitionIndex maximum'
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
    '0':
    - 'stable-group: Topics.Partitions.PartitionIndex maximum'
    - 'static-group: Topics.Partitions.PartitionIndex maximum'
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
    '0':
    - 'rebalancing-group: Topics.Partitions.PartitionIndex maximum'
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
    '0':
    - 'abandoned-group: Topics.Partitions.PartitionIndex unknown'
    - 'empty-group: Topics.Partitions.PartitionIndex unknown'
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
    '0':
    - 'completing-group: Topics.Partitions.PartitionIndex unknown'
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
    '0':
    - 'stable-group: Topics.Partitions.PartitionIndex unknown'
    - 'static-group: Topics.Partitions.PartitionIndex unknown'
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
    '0':
    - 'rebalancing-group: Topics.Partitions.PartitionIndex unknown'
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
    '0':
    - 'completing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'away-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    then.Members: 1
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'consumer-group: valid'
    - 'stable-group: valid'
    - 'static-consumer-group: valid'
    - 'static-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'rebalancing-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'reconciling-consumer-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    then.Members: 2
    then.State: Reconciling
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'abandoned-consumer-group: valid'
    - 'abandoned-group: valid'
    - 'empty-group: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    then.Members: 0
    then.State: Empty
- cases:
    '0':
    - 'completing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[0].Partitions[1].ErrorCode: 86
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'stable-group: Topics.Partitions repeated'
    - 'static-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[0].Partitions[1].ErrorCode: 86
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'rebalancing-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[0].Partitions[1].ErrorCode: 86
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'abandoned-group: Topics.Partitions repeated'
    - 'empty-group: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    then.Members: 0
    then.State: Empty
- cases:
    '0':
    - 'abandoned-group: Topics.Name unknown'
    - 'empty-group: Topics.Name unknown'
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
    '0':
    - 'completing-group: Topics.Name unknown'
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
    '0':
    - 'stable-group: Topics.Name unknown'
    - 'static-group: Topics.Name unknown'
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
    '0':
    - 'rebalancing-group: Topics.Name unknown'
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
    '0':
    - 'abandoned-group: Topics.Name empty'
    - 'empty-group: Topics.Name empty'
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
    '0':
    - 'completing-group: Topics.Name empty'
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
    '0':
    - 'stable-group: Topics.Name empty'
    - 'static-group: Topics.Name empty'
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
    '0':
    - 'rebalancing-group: Topics.Name empty'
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
    '0':
    - 'completing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 86
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'stable-group: Topics repeated'
    - 'static-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 86
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'rebalancing-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 86
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 86
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'abandoned-group: Topics repeated'
    - 'empty-group: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    then.Members: 0
    then.State: Empty
- cases:
    '0':
    - 'abandoned-group: Topics empty'
    - 'abandoned-group: Topics.Partitions empty'
    - 'empty-group: Topics empty'
    - 'empty-group: Topics.Partitions empty'
  response:
    then.Members: 0
    then.State: Empty
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'completing-group: Topics empty'
    - 'completing-group: Topics.Partitions empty'
  response:
    then.Members: 1
    then.State: CompletingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'stable-group: Topics empty'
    - 'stable-group: Topics.Partitions empty'
    - 'static-group: Topics empty'
    - 'static-group: Topics.Partitions empty'
  response:
    then.Members: 1
    then.State: Stable
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
- cases:
    '0':
    - 'rebalancing-group: Topics empty'
    - 'rebalancing-group: Topics.Partitions empty'
  response:
    then.Members: 2
    then.State: PreparingRebalance
    then.Topics.length: 1
    then.Topics[0].Name: $topic
    then.Topics[0].Partitions.length: 1
    then.Topics[0].Partitions[0].CommittedOffset: 1
    then.Topics[0].Partitions[0].Metadata: first
