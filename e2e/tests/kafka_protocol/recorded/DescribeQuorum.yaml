# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '2':
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
  response:
    Nodes.length: 3
    Nodes[0].Listeners: set
    Nodes[0].NodeId: 1
    Nodes[1].Listeners: set
    Nodes[1].NodeId: 2
    Nodes[2].Listeners: set
    Nodes[2].NodeId: 3
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].CurrentVoters.length: 3
    Topics[0].Partitions[0].CurrentVoters[0].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[0].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[0].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[0].ReplicaId: 1
    Topics[0].Partitions[0].CurrentVoters[1].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[1].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[1].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[1].ReplicaId: 2
    Topics[0].Partitions[0].CurrentVoters[2].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[2].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[2].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[2].ReplicaId: 3
    Topics[0].Partitions[0].HighWatermark: set
    Topics[0].Partitions[0].LeaderEpoch: set
    Topics[0].Partitions[0].LeaderId: set
    Topics[0].TopicName: __cluster_metadata
- cases:
    '1':
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].CurrentVoters.length: 3
    Topics[0].Partitions[0].CurrentVoters[0].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[0].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[0].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[0].ReplicaId: 1
    Topics[0].Partitions[0].CurrentVoters[1].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[1].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[1].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[1].ReplicaId: 2
    Topics[0].Partitions[0].CurrentVoters[2].LastCaughtUpTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[2].LastFetchTimestamp: set
    Topics[0].Partitions[0].CurrentVoters[2].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[2].ReplicaId: 3
    Topics[0].Partitions[0].HighWatermark: set
    Topics[0].Partitions[0].LeaderEpoch: set
    Topics[0].Partitions[0].LeaderId: set
    Topics[0].TopicName: __cluster_metadata
- cases:
    '0':
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].CurrentVoters.length: 3
    Topics[0].Partitions[0].CurrentVoters[0].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[0].ReplicaId: 1
    Topics[0].Partitions[0].CurrentVoters[1].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[1].ReplicaId: 2
    Topics[0].Partitions[0].CurrentVoters[2].LogEndOffset: set
    Topics[0].Partitions[0].CurrentVoters[2].ReplicaId: 3
    Topics[0].Partitions[0].HighWatermark: set
    Topics[0].Partitions[0].LeaderEpoch: set
    Topics[0].Partitions[0].LeaderId: set
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.TopicName maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].TopicName: $length:32767
- cases:
    0 1 2:
    - 'shared-topic: Topics.TopicName unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].TopicName: $unknown
- cases:
    0 1 2:
    - 'shared-topic: Topics.TopicName empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[1].ErrorCode: 3
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics.Partitions empty'
  response:
    Topics.length: 1
    Topics[0].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].TopicName: __cluster_metadata
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 3
    Topics[1].TopicName: __cluster_metadata
- cases:
    0 1 2:
    - 'shared-topic: Topics empty'
  response: {}
