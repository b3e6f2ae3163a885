# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $length:32767
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: IsolationLevel maximum'
    - 'missing-topic: IsolationLevel minimum'
    - 'missing-topic: IsolationLevel negative'
    - 'missing-topic: IsolationLevel unknown'
    - 'shared-topic: IsolationLevel maximum'
    - 'shared-topic: IsolationLevel minimum'
    - 'shared-topic: IsolationLevel negative'
    - 'shared-topic: IsolationLevel unknown'
    - 'wrong-broker: IsolationLevel maximum'
    - 'wrong-broker: IsolationLevel minimum'
    - 'wrong-broker: IsolationLevel negative'
    - 'wrong-broker: IsolationLevel unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: -1
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.PartitionIndex negative'
    - 'shared-topic: Topics.Partitions.PartitionIndex negative'
    - 'wrong-broker: Topics.Partitions.PartitionIndex negative'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -1
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.PartitionIndex minimum'
    - 'shared-topic: Topics.Partitions.PartitionIndex minimum'
    - 'wrong-broker: Topics.Partitions.PartitionIndex minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: -2147483648
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.PartitionIndex maximum'
    - 'shared-topic: Topics.Partitions.PartitionIndex maximum'
    - 'wrong-broker: Topics.Partitions.PartitionIndex maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 2147483647
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.PartitionIndex unknown'
    - 'shared-topic: Topics.Partitions.PartitionIndex unknown'
    - 'wrong-broker: Topics.Partitions.PartitionIndex unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].PartitionIndex: 7
- cases:
    1 2 3 4 5 6:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -3'
    1 2 3 4 5 6 7:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -4'
    1 2 3 4 5 6 7 8:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -5'
    1 2 3 4 5 6 7 8 9 10:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -6'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 35
    Topics[0].Partitions[0].PartitionIndex: 1
- cases:
    1 2 3 4 5 6:
    - 'shared-topic: Topics.Partitions.Timestamp = -3'
    1 2 3 4 5 6 7:
    - 'shared-topic: Topics.Partitions.Timestamp = -4'
    1 2 3 4 5 6 7 8:
    - 'shared-topic: Topics.Partitions.Timestamp = -5'
    1 2 3 4 5 6 7 8 9 10:
    - 'shared-topic: Topics.Partitions.Timestamp = -6'
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.Timestamp minimum'
    - 'shared-topic: Topics.Partitions.Timestamp = -7'
    - 'shared-topic: Topics.Partitions.Timestamp minimum'
    - 'wrong-broker: Topics.Partitions.Timestamp minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 35
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: ReplicaId maximum'
    - 'missing-topic: ReplicaId minimum'
    - 'missing-topic: ReplicaId unknown'
    - 'missing-topic: ReplicaId zero'
    - 'missing-topic: Topics.Partitions.Timestamp maximum'
    - 'missing-topic: Topics.Partitions.Timestamp unknown'
    - 'missing-topic: Topics.Partitions.Timestamp zero'
    - 'missing-topic: valid'
    10 11:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: TimeoutMs minimum'
    - 'missing-topic: TimeoutMs negative'
    - 'missing-topic: TimeoutMs unknown'
    - 'missing-topic: TimeoutMs zero'
    4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    6 7 8 9 10 11:
    - 'missing-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics repeated'
    - 'missing-topic: Topics.Partitions repeated'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: Topics.Partitions repeated'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 42
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'wrong-broker: ReplicaId maximum'
    - 'wrong-broker: ReplicaId minimum'
    - 'wrong-broker: ReplicaId unknown'
    - 'wrong-broker: ReplicaId zero'
    - 'wrong-broker: Topics.Partitions.Timestamp maximum'
    - 'wrong-broker: Topics.Partitions.Timestamp unknown'
    - 'wrong-broker: Topics.Partitions.Timestamp zero'
    - 'wrong-broker: valid'
    10 11:
    - 'wrong-broker: TimeoutMs maximum'
    - 'wrong-broker: TimeoutMs minimum'
    - 'wrong-broker: TimeoutMs negative'
    - 'wrong-broker: TimeoutMs unknown'
    - 'wrong-broker: TimeoutMs zero'
    4 5 6 7 8 9 10 11:
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch zero'
    6 7 8 9 10 11:
    - 'wrong-broker: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
- cases:
    4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 74
- cases:
    4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 75
- cases:
    4 5 6 7 8 9 10 11:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -2'
    - 'empty partition, shared-topic: valid'
    8 9 10 11:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -4'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].Offset: 0
    Topics[0].Partitions[0].PartitionIndex: 1
- cases:
    4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp unknown'
    - 'shared-topic: Topics.Partitions.Timestamp zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].Offset: 0
    Topics[0].Partitions[0].Timestamp: 1700000000000
- cases:
    4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = -2'
    8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = -4'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].Offset: 0
- cases:
    4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = 1700000000001'
    - 'shared-topic: Topics.Partitions.Timestamp = 1700000000020'
    7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = -3'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].Offset: 1
    Topics[0].Partitions[0].Timestamp: 1700000000020
- cases:
    10 11:
    - 'shared-topic: TimeoutMs maximum'
    - 'shared-topic: TimeoutMs minimum'
    - 'shared-topic: TimeoutMs negative'
    - 'shared-topic: TimeoutMs unknown'
    - 'shared-topic: TimeoutMs zero'
    4 5 6 7 8 9 10 11:
    - 'shared-topic: IsolationLevel = 1'
    - 'shared-topic: ReplicaId maximum'
    - 'shared-topic: ReplicaId minimum'
    - 'shared-topic: ReplicaId unknown'
    - 'shared-topic: ReplicaId zero'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'shared-topic: valid'
    6 7 8 9 10 11:
    - 'shared-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].Offset: 3
- cases:
    1 2 3:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -2'
    - 'empty partition, shared-topic: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].Offset: 0
    Topics[0].Partitions[0].PartitionIndex: 1
- cases:
    1 2 3:
    - 'shared-topic: Topics.Partitions.Timestamp unknown'
    - 'shared-topic: Topics.Partitions.Timestamp zero'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].Offset: 0
    Topics[0].Partitions[0].Timestamp: 1700000000000
- cases:
    1 2 3:
    - 'shared-topic: Topics.Partitions.Timestamp = -2'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].Offset: 0
- cases:
    1 2 3:
    - 'shared-topic: Topics.Partitions.Timestamp = 1700000000001'
    - 'shared-topic: Topics.Partitions.Timestamp = 1700000000020'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].Offset: 1
    Topics[0].Partitions[0].Timestamp: 1700000000020
- cases:
    1 2 3:
    - 'shared-topic: ReplicaId maximum'
    - 'shared-topic: ReplicaId minimum'
    - 'shared-topic: ReplicaId unknown'
    - 'shared-topic: ReplicaId zero'
    - 'shared-topic: valid'
    2 3:
    - 'shared-topic: IsolationLevel = 1'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].Offset: 3
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = 0'
    '11':
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -6'
    7 8 9 10 11:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -3'
    9 10 11:
    - 'empty partition, shared-topic: Topics.Partitions.Timestamp = -5'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].PartitionIndex: 1
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = 1700000000021'
    - 'shared-topic: Topics.Partitions.Timestamp maximum'
    '11':
    - 'shared-topic: Topics.Partitions.Timestamp = -6'
    9 10 11:
    - 'shared-topic: Topics.Partitions.Timestamp = -5'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].Name: $unknown
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    1 2 3 4 5 6 7 8 9 10 11:
    - 'missing-topic: Topics empty'
    - 'missing-topic: Topics.Partitions empty'
    - 'shared-topic: Topics empty'
    - 'shared-topic: Topics.Partitions empty'
    - 'wrong-broker: Topics empty'
    - 'wrong-broker: Topics.Partitions empty'
  response: {}
