# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    7 8 9 10 11 12:
    - 'missing-topic: SessionId maximum'
    - 'missing-topic: SessionId minimum'
    - 'shared-topic: SessionId maximum'
    - 'shared-topic: SessionId minimum'
    - 'wrong-broker: SessionId maximum'
    - 'wrong-broker: SessionId minimum'
  response:
    ErrorCode: -1
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
    SessionId: set
- cases:
    7 8 9 10 11 12:
    - 'shared-topic: IsolationLevel maximum'
    - 'shared-topic: IsolationLevel minimum'
    - 'shared-topic: IsolationLevel negative'
    - 'shared-topic: IsolationLevel unknown'
    - 'wrong-broker: IsolationLevel maximum'
    - 'wrong-broker: IsolationLevel minimum'
    - 'wrong-broker: IsolationLevel negative'
    - 'wrong-broker: IsolationLevel unknown'
  response:
    ErrorCode: -1
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: SessionId maximum'
    - 'missing-topic: SessionId minimum'
    - 'shared-topic: SessionId maximum'
    - 'shared-topic: SessionId minimum'
    - 'wrong-broker: SessionId maximum'
    - 'wrong-broker: SessionId minimum'
  response:
    ErrorCode: -1
    SessionId: set
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: IsolationLevel maximum'
    - 'shared-topic: IsolationLevel minimum'
    - 'shared-topic: IsolationLevel negative'
    - 'shared-topic: IsolationLevel unknown'
    - 'wrong-broker: IsolationLevel maximum'
    - 'wrong-broker: IsolationLevel minimum'
    - 'wrong-broker: IsolationLevel negative'
    - 'wrong-broker: IsolationLevel unknown'
  response:
    ErrorCode: -1
- cases:
    7 8 9 10 11 12 13 14 15 16 17 18:
    - 'missing-topic: SessionEpoch maximum'
    - 'missing-topic: SessionEpoch minimum'
    - 'missing-topic: SessionEpoch unknown'
    - 'shared-topic: SessionEpoch maximum'
    - 'shared-topic: SessionEpoch minimum'
    - 'shared-topic: SessionEpoch unknown'
    - 'wrong-broker: SessionEpoch maximum'
    - 'wrong-broker: SessionEpoch minimum'
    - 'wrong-broker: SessionEpoch unknown'
  response:
    ErrorCode: 70
- cases:
    16 17 18:
    - 'wrong-broker: SessionEpoch zero'
  response:
    NodeEndpoints.length: 1
    NodeEndpoints[0].Host: 127.0.0.1
    NodeEndpoints[0].NodeId: 1
    NodeEndpoints[0].Port: of broker 1
    NodeEndpoints[0].Rack: zone-1
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].CurrentLeader.LeaderEpoch: 0
    Responses[0].Partitions[0].CurrentLeader.LeaderId: 1
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
    SessionId: set
- cases:
    16 17 18:
    - 'wrong-broker: ClusterId empty'
    - 'wrong-broker: ClusterId maximum'
    - 'wrong-broker: ClusterId unknown'
    - 'wrong-broker: ForgottenTopicsData repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] maximum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] minimum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] negative'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] unknown'
    - 'wrong-broker: ForgottenTopicsData.TopicId unknown'
    - 'wrong-broker: MaxBytes minimum'
    - 'wrong-broker: MaxBytes negative'
    - 'wrong-broker: MaxBytes unknown'
    - 'wrong-broker: MaxBytes zero'
    - 'wrong-broker: MaxWaitMs maximum'
    - 'wrong-broker: MaxWaitMs minimum'
    - 'wrong-broker: MaxWaitMs negative'
    - 'wrong-broker: MaxWaitMs unknown'
    - 'wrong-broker: MaxWaitMs zero'
    - 'wrong-broker: MinBytes maximum'
    - 'wrong-broker: MinBytes minimum'
    - 'wrong-broker: MinBytes negative'
    - 'wrong-broker: MinBytes unknown'
    - 'wrong-broker: MinBytes zero'
    - 'wrong-broker: RackId maximum'
    - 'wrong-broker: RackId unknown'
    - 'wrong-broker: ReplicaState.ReplicaEpoch maximum'
    - 'wrong-broker: ReplicaState.ReplicaEpoch minimum'
    - 'wrong-broker: ReplicaState.ReplicaEpoch unknown'
    - 'wrong-broker: ReplicaState.ReplicaEpoch zero'
    - 'wrong-broker: ReplicaState.ReplicaId minimum'
    - 'wrong-broker: SessionId negative'
    - 'wrong-broker: SessionId unknown'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'wrong-broker: Topics.Partitions.FetchOffset maximum'
    - 'wrong-broker: Topics.Partitions.FetchOffset minimum'
    - 'wrong-broker: Topics.Partitions.FetchOffset negative'
    - 'wrong-broker: Topics.Partitions.FetchOffset unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch maximum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch minimum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch zero'
    - 'wrong-broker: Topics.Partitions.LogStartOffset maximum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset minimum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset unknown'
    - 'wrong-broker: Topics.Partitions.LogStartOffset zero'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes maximum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes minimum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes negative'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes unknown'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes zero'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
    17 18:
    - 'wrong-broker: Topics.Partitions.ReplicaDirectoryId unknown'
    '18':
    - 'wrong-broker: Topics.Partitions.HighWatermark minimum'
    - 'wrong-broker: Topics.Partitions.HighWatermark negative'
    - 'wrong-broker: Topics.Partitions.HighWatermark unknown'
    - 'wrong-broker: Topics.Partitions.HighWatermark zero'
  response:
    NodeEndpoints.length: 1
    NodeEndpoints[0].Host: 127.0.0.1
    NodeEndpoints[0].NodeId: 1
    NodeEndpoints[0].Port: of broker 1
    NodeEndpoints[0].Rack: zone-1
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].CurrentLeader.LeaderEpoch: 0
    Responses[0].Partitions[0].CurrentLeader.LeaderId: 1
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    16 17 18:
    - 'shared-topic: ReplicaState.ReplicaId maximum'
    - 'shared-topic: ReplicaState.ReplicaId unknown'
    - 'shared-topic: ReplicaState.ReplicaId zero'
    - 'wrong-broker: ReplicaState.ReplicaId maximum'
    - 'wrong-broker: ReplicaState.ReplicaId unknown'
    - 'wrong-broker: ReplicaState.ReplicaId zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].CurrentLeader.LeaderEpoch: 0
    Responses[0].Partitions[0].CurrentLeader.LeaderId: 1
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'shared-topic: MaxBytes minimum'
    - 'shared-topic: MaxBytes negative'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes minimum'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: MaxBytes minimum'
    - 'shared-topic: MaxBytes negative'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes minimum'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    '12':
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch maximum'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch unknown'
    4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Partitions.FetchOffset = 4'
    - 'shared-topic: Topics.Partitions.FetchOffset maximum'
    - 'shared-topic: Topics.Partitions.FetchOffset minimum'
    - 'shared-topic: Topics.Partitions.FetchOffset negative'
    - 'shared-topic: Topics.Partitions.FetchOffset unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.FetchOffset = 4'
    - 'shared-topic: Topics.Partitions.FetchOffset maximum'
    - 'shared-topic: Topics.Partitions.FetchOffset minimum'
    - 'shared-topic: Topics.Partitions.FetchOffset negative'
    - 'shared-topic: Topics.Partitions.FetchOffset unknown'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch maximum'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    7 8 9 10 11 12:
    - 'wrong-broker: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
    SessionId: set
- cases:
    11 12:
    - 'wrong-broker: RackId maximum'
    - 'wrong-broker: RackId unknown'
    '12':
    - 'wrong-broker: ClusterId empty'
    - 'wrong-broker: ClusterId maximum'
    - 'wrong-broker: ClusterId unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch maximum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch minimum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch zero'
    - 'wrong-broker: unknown tag'
    4 5 6 7 8 9 10 11 12:
    - 'shared-topic: ReplicaId maximum'
    - 'shared-topic: ReplicaId unknown'
    - 'shared-topic: ReplicaId zero'
    - 'wrong-broker: MaxBytes minimum'
    - 'wrong-broker: MaxBytes negative'
    - 'wrong-broker: MaxBytes unknown'
    - 'wrong-broker: MaxBytes zero'
    - 'wrong-broker: MaxWaitMs maximum'
    - 'wrong-broker: MaxWaitMs minimum'
    - 'wrong-broker: MaxWaitMs negative'
    - 'wrong-broker: MaxWaitMs unknown'
    - 'wrong-broker: MaxWaitMs zero'
    - 'wrong-broker: MinBytes maximum'
    - 'wrong-broker: MinBytes minimum'
    - 'wrong-broker: MinBytes negative'
    - 'wrong-broker: MinBytes unknown'
    - 'wrong-broker: MinBytes zero'
    - 'wrong-broker: ReplicaId maximum'
    - 'wrong-broker: ReplicaId minimum'
    - 'wrong-broker: ReplicaId unknown'
    - 'wrong-broker: ReplicaId zero'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions.FetchOffset maximum'
    - 'wrong-broker: Topics.Partitions.FetchOffset minimum'
    - 'wrong-broker: Topics.Partitions.FetchOffset negative'
    - 'wrong-broker: Topics.Partitions.FetchOffset unknown'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes maximum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes minimum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes negative'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes unknown'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes zero'
    - 'wrong-broker: valid'
    5 6 7 8 9 10 11 12:
    - 'wrong-broker: Topics.Partitions.LogStartOffset maximum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset minimum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset unknown'
    - 'wrong-broker: Topics.Partitions.LogStartOffset zero'
    7 8 9 10 11 12:
    - 'wrong-broker: ForgottenTopicsData repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] maximum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] minimum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] negative'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] unknown'
    - 'wrong-broker: ForgottenTopicsData.Topic maximum'
    - 'wrong-broker: ForgottenTopicsData.Topic unknown'
    - 'wrong-broker: SessionId negative'
    - 'wrong-broker: SessionId unknown'
    9 10 11 12:
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15:
    - 'wrong-broker: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
    SessionId: set
- cases:
    13 14:
    - 'shared-topic: ReplicaId maximum'
    - 'shared-topic: ReplicaId unknown'
    - 'shared-topic: ReplicaId zero'
    - 'wrong-broker: ReplicaId maximum'
    - 'wrong-broker: ReplicaId minimum'
    - 'wrong-broker: ReplicaId unknown'
    - 'wrong-broker: ReplicaId zero'
    13 14 15:
    - 'wrong-broker: ClusterId empty'
    - 'wrong-broker: ClusterId maximum'
    - 'wrong-broker: ClusterId unknown'
    - 'wrong-broker: ForgottenTopicsData repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions repeated'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] maximum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] minimum'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] negative'
    - 'wrong-broker: ForgottenTopicsData.Partitions[0] unknown'
    - 'wrong-broker: ForgottenTopicsData.TopicId unknown'
    - 'wrong-broker: MaxBytes minimum'
    - 'wrong-broker: MaxBytes negative'
    - 'wrong-broker: MaxBytes unknown'
    - 'wrong-broker: MaxBytes zero'
    - 'wrong-broker: MaxWaitMs maximum'
    - 'wrong-broker: MaxWaitMs minimum'
    - 'wrong-broker: MaxWaitMs negative'
    - 'wrong-broker: MaxWaitMs unknown'
    - 'wrong-broker: MaxWaitMs zero'
    - 'wrong-broker: MinBytes maximum'
    - 'wrong-broker: MinBytes minimum'
    - 'wrong-broker: MinBytes negative'
    - 'wrong-broker: MinBytes unknown'
    - 'wrong-broker: MinBytes zero'
    - 'wrong-broker: RackId maximum'
    - 'wrong-broker: RackId unknown'
    - 'wrong-broker: SessionId negative'
    - 'wrong-broker: SessionId unknown'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions repeated'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'wrong-broker: Topics.Partitions.FetchOffset maximum'
    - 'wrong-broker: Topics.Partitions.FetchOffset minimum'
    - 'wrong-broker: Topics.Partitions.FetchOffset negative'
    - 'wrong-broker: Topics.Partitions.FetchOffset unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch maximum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch minimum'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch unknown'
    - 'wrong-broker: Topics.Partitions.LastFetchedEpoch zero'
    - 'wrong-broker: Topics.Partitions.LogStartOffset maximum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset minimum'
    - 'wrong-broker: Topics.Partitions.LogStartOffset unknown'
    - 'wrong-broker: Topics.Partitions.LogStartOffset zero'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes maximum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes minimum'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes negative'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes unknown'
    - 'wrong-broker: Topics.Partitions.PartitionMaxBytes zero'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
    '15':
    - 'shared-topic: ReplicaState.ReplicaId maximum'
    - 'shared-topic: ReplicaState.ReplicaId unknown'
    - 'shared-topic: ReplicaState.ReplicaId zero'
    - 'wrong-broker: ReplicaState.ReplicaEpoch maximum'
    - 'wrong-broker: ReplicaState.ReplicaEpoch minimum'
    - 'wrong-broker: ReplicaState.ReplicaEpoch unknown'
    - 'wrong-broker: ReplicaState.ReplicaEpoch zero'
    - 'wrong-broker: ReplicaState.ReplicaId maximum'
    - 'wrong-broker: ReplicaState.ReplicaId minimum'
    - 'wrong-broker: ReplicaState.ReplicaId unknown'
    - 'wrong-broker: ReplicaState.ReplicaId zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    9 10 11 12:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 75
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].ErrorCode: 75
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    7 8 9 10 11 12:
    - 'shared-topic: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].Topic: $topic
    SessionId: set
- cases:
    11 12:
    - 'shared-topic: RackId maximum'
    - 'shared-topic: RackId unknown'
    '12':
    - 'shared-topic: ClusterId empty'
    - 'shared-topic: ClusterId maximum'
    - 'shared-topic: ClusterId unknown'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch minimum'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch zero'
    - 'shared-topic: unknown tag'
    5 6 7 8 9 10 11 12:
    - 'shared-topic: MaxBytes unknown'
    - 'shared-topic: MaxBytes zero'
    - 'shared-topic: MaxWaitMs maximum'
    - 'shared-topic: MaxWaitMs minimum'
    - 'shared-topic: MaxWaitMs negative'
    - 'shared-topic: MaxWaitMs unknown'
    - 'shared-topic: MaxWaitMs zero'
    - 'shared-topic: MinBytes maximum'
    - 'shared-topic: MinBytes minimum'
    - 'shared-topic: MinBytes negative'
    - 'shared-topic: MinBytes unknown'
    - 'shared-topic: MinBytes zero'
    - 'shared-topic: ReplicaId minimum'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'shared-topic: Topics.Partitions.FetchOffset = 1'
    - 'shared-topic: Topics.Partitions.LogStartOffset maximum'
    - 'shared-topic: Topics.Partitions.LogStartOffset minimum'
    - 'shared-topic: Topics.Partitions.LogStartOffset unknown'
    - 'shared-topic: Topics.Partitions.LogStartOffset zero'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes maximum'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes unknown'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes zero'
    - 'shared-topic: valid'
    7 8 9 10 11 12:
    - 'shared-topic: ForgottenTopicsData repeated'
    - 'shared-topic: ForgottenTopicsData.Partitions repeated'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] maximum'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] minimum'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] negative'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] unknown'
    - 'shared-topic: ForgottenTopicsData.Topic maximum'
    - 'shared-topic: ForgottenTopicsData.Topic unknown'
    - 'shared-topic: SessionId negative'
    - 'shared-topic: SessionId unknown'
    9 10 11 12:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
    SessionId: set
- cases:
    13 14:
    - 'shared-topic: ReplicaId minimum'
    13 14 15 16 17 18:
    - 'shared-topic: ClusterId empty'
    - 'shared-topic: ClusterId maximum'
    - 'shared-topic: ClusterId unknown'
    - 'shared-topic: ForgottenTopicsData repeated'
    - 'shared-topic: ForgottenTopicsData.Partitions repeated'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] maximum'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] minimum'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] negative'
    - 'shared-topic: ForgottenTopicsData.Partitions[0] unknown'
    - 'shared-topic: ForgottenTopicsData.TopicId unknown'
    - 'shared-topic: MaxBytes unknown'
    - 'shared-topic: MaxBytes zero'
    - 'shared-topic: MaxWaitMs maximum'
    - 'shared-topic: MaxWaitMs minimum'
    - 'shared-topic: MaxWaitMs negative'
    - 'shared-topic: MaxWaitMs unknown'
    - 'shared-topic: MaxWaitMs zero'
    - 'shared-topic: MinBytes maximum'
    - 'shared-topic: MinBytes minimum'
    - 'shared-topic: MinBytes negative'
    - 'shared-topic: MinBytes unknown'
    - 'shared-topic: MinBytes zero'
    - 'shared-topic: RackId maximum'
    - 'shared-topic: RackId unknown'
    - 'shared-topic: SessionId negative'
    - 'shared-topic: SessionId unknown'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'shared-topic: Topics.Partitions.FetchOffset = 1'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch minimum'
    - 'shared-topic: Topics.Partitions.LastFetchedEpoch zero'
    - 'shared-topic: Topics.Partitions.LogStartOffset maximum'
    - 'shared-topic: Topics.Partitions.LogStartOffset minimum'
    - 'shared-topic: Topics.Partitions.LogStartOffset unknown'
    - 'shared-topic: Topics.Partitions.LogStartOffset zero'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes maximum'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes unknown'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes zero'
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
    15 16 17 18:
    - 'shared-topic: ReplicaState.ReplicaEpoch maximum'
    - 'shared-topic: ReplicaState.ReplicaEpoch minimum'
    - 'shared-topic: ReplicaState.ReplicaEpoch unknown'
    - 'shared-topic: ReplicaState.ReplicaEpoch zero'
    - 'shared-topic: ReplicaState.ReplicaId minimum'
    17 18:
    - 'shared-topic: Topics.Partitions.ReplicaDirectoryId unknown'
    '18':
    - 'shared-topic: Topics.Partitions.HighWatermark minimum'
    - 'shared-topic: Topics.Partitions.HighWatermark negative'
    - 'shared-topic: Topics.Partitions.HighWatermark unknown'
    - 'shared-topic: Topics.Partitions.HighWatermark zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
- cases:
    5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Partitions.FetchOffset = 3'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.FetchOffset = 3'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].TopicId: $topic_id
- cases:
    '4':
    - 'shared-topic: MaxBytes unknown'
    - 'shared-topic: MaxBytes zero'
    - 'shared-topic: MaxWaitMs maximum'
    - 'shared-topic: MaxWaitMs minimum'
    - 'shared-topic: MaxWaitMs negative'
    - 'shared-topic: MaxWaitMs unknown'
    - 'shared-topic: MaxWaitMs zero'
    - 'shared-topic: MinBytes maximum'
    - 'shared-topic: MinBytes minimum'
    - 'shared-topic: MinBytes negative'
    - 'shared-topic: MinBytes unknown'
    - 'shared-topic: MinBytes zero'
    - 'shared-topic: ReplicaId minimum'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'shared-topic: Topics.Partitions.FetchOffset = 1'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes maximum'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes unknown'
    - 'shared-topic: Topics.Partitions.PartitionMaxBytes zero'
    - 'shared-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].Topic: $topic
- cases:
    '4':
    - 'shared-topic: Topics.Partitions.FetchOffset = 3'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AbortedTransactions: null
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Topic: $topic
- cases:
    4 5 6:
    - 'shared-topic: IsolationLevel maximum'
    - 'shared-topic: IsolationLevel minimum'
    - 'shared-topic: IsolationLevel negative'
    - 'shared-topic: IsolationLevel unknown'
    - 'wrong-broker: IsolationLevel maximum'
    - 'wrong-broker: IsolationLevel minimum'
    - 'wrong-broker: IsolationLevel negative'
    - 'wrong-broker: IsolationLevel unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.Partitions.Partition negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].TopicId: $topic_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.Partitions.Partition minimum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].TopicId: $topic_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.Partitions.Partition maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.Partitions.Partition unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
    SessionId: set
- cases:
    13 14:
    - 'missing-topic: ReplicaId maximum'
    - 'missing-topic: ReplicaId minimum'
    - 'missing-topic: ReplicaId unknown'
    - 'missing-topic: ReplicaId zero'
    13 14 15 16 17 18:
    - 'missing-topic: ClusterId empty'
    - 'missing-topic: ClusterId maximum'
    - 'missing-topic: ClusterId unknown'
    - 'missing-topic: ForgottenTopicsData repeated'
    - 'missing-topic: ForgottenTopicsData.Partitions repeated'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] maximum'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] minimum'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] negative'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] unknown'
    - 'missing-topic: ForgottenTopicsData.TopicId unknown'
    - 'missing-topic: IsolationLevel maximum'
    - 'missing-topic: IsolationLevel minimum'
    - 'missing-topic: IsolationLevel negative'
    - 'missing-topic: IsolationLevel unknown'
    - 'missing-topic: MaxBytes minimum'
    - 'missing-topic: MaxBytes negative'
    - 'missing-topic: MaxBytes unknown'
    - 'missing-topic: MaxBytes zero'
    - 'missing-topic: MaxWaitMs maximum'
    - 'missing-topic: MaxWaitMs minimum'
    - 'missing-topic: MaxWaitMs negative'
    - 'missing-topic: MaxWaitMs unknown'
    - 'missing-topic: MaxWaitMs zero'
    - 'missing-topic: MinBytes maximum'
    - 'missing-topic: MinBytes minimum'
    - 'missing-topic: MinBytes negative'
    - 'missing-topic: MinBytes unknown'
    - 'missing-topic: MinBytes zero'
    - 'missing-topic: RackId maximum'
    - 'missing-topic: RackId unknown'
    - 'missing-topic: SessionId negative'
    - 'missing-topic: SessionId unknown'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions repeated'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'missing-topic: Topics.Partitions.FetchOffset maximum'
    - 'missing-topic: Topics.Partitions.FetchOffset minimum'
    - 'missing-topic: Topics.Partitions.FetchOffset negative'
    - 'missing-topic: Topics.Partitions.FetchOffset unknown'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch maximum'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch minimum'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch unknown'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch zero'
    - 'missing-topic: Topics.Partitions.LogStartOffset maximum'
    - 'missing-topic: Topics.Partitions.LogStartOffset minimum'
    - 'missing-topic: Topics.Partitions.LogStartOffset unknown'
    - 'missing-topic: Topics.Partitions.LogStartOffset zero'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes maximum'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes minimum'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes negative'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes unknown'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes zero'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
    15 16 17 18:
    - 'missing-topic: ReplicaState.ReplicaEpoch maximum'
    - 'missing-topic: ReplicaState.ReplicaEpoch minimum'
    - 'missing-topic: ReplicaState.ReplicaEpoch unknown'
    - 'missing-topic: ReplicaState.ReplicaEpoch zero'
    - 'missing-topic: ReplicaState.ReplicaId maximum'
    - 'missing-topic: ReplicaState.ReplicaId minimum'
    - 'missing-topic: ReplicaState.ReplicaId unknown'
    - 'missing-topic: ReplicaState.ReplicaId zero'
    17 18:
    - 'missing-topic: Topics.Partitions.ReplicaDirectoryId unknown'
    '18':
    - 'missing-topic: Topics.Partitions.HighWatermark minimum'
    - 'missing-topic: Topics.Partitions.HighWatermark negative'
    - 'missing-topic: Topics.Partitions.HighWatermark unknown'
    - 'missing-topic: Topics.Partitions.HighWatermark zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $topic_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.TopicId unknown'
    - 'shared-topic: Topics.TopicId unknown'
    - 'wrong-broker: Topics.TopicId unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].TopicId: $unknown_id
- cases:
    13 14 15 16 17 18:
    - 'missing-topic: Topics.TopicId zero'
    - 'shared-topic: Topics.TopicId zero'
    - 'wrong-broker: Topics.TopicId zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].Partitions[0].HighWatermark: -1
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Partitions.Partition negative'
    - 'shared-topic: Topics.Partitions.Partition negative'
    - 'wrong-broker: Topics.Partitions.Partition negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.Partition negative'
    - 'wrong-broker: Topics.Partitions.Partition negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].TopicId: $topic_id
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Partitions.Partition minimum'
    - 'shared-topic: Topics.Partitions.Partition minimum'
    - 'wrong-broker: Topics.Partitions.Partition minimum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.Partition minimum'
    - 'wrong-broker: Topics.Partitions.Partition minimum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].TopicId: $topic_id
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Partitions.Partition maximum'
    - 'shared-topic: Topics.Partitions.Partition maximum'
    - 'wrong-broker: Topics.Partitions.Partition maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.Partition maximum'
    - 'wrong-broker: Topics.Partitions.Partition maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Partitions.Partition unknown'
    - 'shared-topic: Topics.Partitions.Partition unknown'
    - 'wrong-broker: Topics.Partitions.Partition unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: Topics.Partitions.Partition unknown'
    - 'wrong-broker: Topics.Partitions.Partition unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Topic maximum'
    - 'shared-topic: Topics.Topic maximum'
    - 'wrong-broker: Topics.Topic maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $length:32767
- cases:
    7 8 9 10 11 12:
    - 'missing-topic: SessionEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
    SessionId: set
- cases:
    11 12:
    - 'missing-topic: RackId maximum'
    - 'missing-topic: RackId unknown'
    '12':
    - 'missing-topic: ClusterId empty'
    - 'missing-topic: ClusterId maximum'
    - 'missing-topic: ClusterId unknown'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch maximum'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch minimum'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch unknown'
    - 'missing-topic: Topics.Partitions.LastFetchedEpoch zero'
    - 'missing-topic: unknown tag'
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: IsolationLevel maximum'
    - 'missing-topic: IsolationLevel minimum'
    - 'missing-topic: IsolationLevel negative'
    - 'missing-topic: IsolationLevel unknown'
    - 'missing-topic: MaxBytes minimum'
    - 'missing-topic: MaxBytes negative'
    - 'missing-topic: MaxBytes unknown'
    - 'missing-topic: MaxBytes zero'
    - 'missing-topic: MaxWaitMs maximum'
    - 'missing-topic: MaxWaitMs minimum'
    - 'missing-topic: MaxWaitMs negative'
    - 'missing-topic: MaxWaitMs unknown'
    - 'missing-topic: MaxWaitMs zero'
    - 'missing-topic: MinBytes maximum'
    - 'missing-topic: MinBytes minimum'
    - 'missing-topic: MinBytes negative'
    - 'missing-topic: MinBytes unknown'
    - 'missing-topic: MinBytes zero'
    - 'missing-topic: ReplicaId maximum'
    - 'missing-topic: ReplicaId minimum'
    - 'missing-topic: ReplicaId unknown'
    - 'missing-topic: ReplicaId zero'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions repeated'
    - 'missing-topic: Topics.Partitions.FetchOffset maximum'
    - 'missing-topic: Topics.Partitions.FetchOffset minimum'
    - 'missing-topic: Topics.Partitions.FetchOffset negative'
    - 'missing-topic: Topics.Partitions.FetchOffset unknown'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes maximum'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes minimum'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes negative'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes unknown'
    - 'missing-topic: Topics.Partitions.PartitionMaxBytes zero'
    - 'missing-topic: valid'
    5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Partitions.LogStartOffset maximum'
    - 'missing-topic: Topics.Partitions.LogStartOffset minimum'
    - 'missing-topic: Topics.Partitions.LogStartOffset unknown'
    - 'missing-topic: Topics.Partitions.LogStartOffset zero'
    7 8 9 10 11 12:
    - 'missing-topic: ForgottenTopicsData repeated'
    - 'missing-topic: ForgottenTopicsData.Partitions repeated'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] maximum'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] minimum'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] negative'
    - 'missing-topic: ForgottenTopicsData.Partitions[0] unknown'
    - 'missing-topic: ForgottenTopicsData.Topic maximum'
    - 'missing-topic: ForgottenTopicsData.Topic unknown'
    - 'missing-topic: SessionId negative'
    - 'missing-topic: SessionId unknown'
    9 10 11 12:
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $topic
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Topic unknown'
    - 'shared-topic: Topics.Topic unknown'
    - 'wrong-broker: Topics.Topic unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
    Responses[0].Topic: $unknown
- cases:
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Topic empty'
    - 'shared-topic: Topics.Topic empty'
    - 'wrong-broker: Topics.Topic empty'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].HighWatermark: -1
- cases:
    5 6 7 8 9 10 11 12:
    - 'shared-topic: IsolationLevel = 1'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].Topic: $topic
- cases:
    13 14 15 16 17 18:
    - 'shared-topic: IsolationLevel = 1'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].LogStartOffset: 0
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
- cases:
    '4':
    - 'shared-topic: IsolationLevel = 1'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].HighWatermark: 3
    Responses[0].Partitions[0].LastStableOffset: 3
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].Topic: $topic
- cases:
    4 5 6 7 8 9 10 11 12 13 14 15 16 17 18:
    - 'missing-topic: Topics empty'
    - 'missing-topic: Topics.Partitions empty'
    - 'shared-topic: Topics empty'
    - 'shared-topic: Topics.Partitions empty'
    - 'wrong-broker: Topics empty'
    - 'wrong-broker: Topics.Partitions empty'
  response: {}
