# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'shared-topic: ResponsePartitionLimit = 1'
    - 'shared-topic: ResponsePartitionLimit minimum'
    - 'shared-topic: ResponsePartitionLimit negative'
    - 'shared-topic: ResponsePartitionLimit zero'
    - 'wrong-broker: ResponsePartitionLimit minimum'
    - 'wrong-broker: ResponsePartitionLimit negative'
    - 'wrong-broker: ResponsePartitionLimit zero'
  response:
    NextCursor.PartitionIndex: 1
    NextCursor.TopicName: $topic
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    '0':
    - 'all topics, shared-topic: unknown tag'
    - 'all topics, shared-topic: valid'
    - 'cursor, shared-topic: Topics empty'
    - 'cursor, shared-topic: unknown tag'
    - 'cursor, shared-topic: valid'
  response:
    NextCursor.PartitionIndex: 1
    NextCursor.TopicName: written
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
    Topics[1].Name: written
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'all topics, shared-topic: ResponsePartitionLimit minimum'
    - 'all topics, shared-topic: ResponsePartitionLimit negative'
    - 'all topics, shared-topic: ResponsePartitionLimit zero'
    - 'cursor, shared-topic: ResponsePartitionLimit minimum'
    - 'cursor, shared-topic: ResponsePartitionLimit negative'
    - 'cursor, shared-topic: ResponsePartitionLimit zero'
  response:
    NextCursor.TopicName: written
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    '0':
    - 'all topics, shared-topic: Cursor null'
    - 'all topics, shared-topic: Cursor.PartitionIndex zero'
    - 'all topics, shared-topic: Cursor.TopicName empty'
    - 'all topics, shared-topic: Cursor.TopicName maximum'
    - 'cursor, shared-topic: Cursor null'
    - 'cursor, shared-topic: Cursor.PartitionIndex zero'
  response:
    NextCursor.TopicName: written
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    '0':
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: -1
- cases:
    '0':
    - 'shared-topic: Topics.Name = $length:250'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:250
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:32767
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = .'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: .
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = ..'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: ..
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = a b'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a b
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = a/b'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a/b
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = é'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: é
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = __consumer_offsets'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].IsInternal: true
    Topics[0].Name: __consumer_offsets
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'shared-topic: Topics.Name = $length:249'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $length:249
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'missing-topic: ResponsePartitionLimit maximum'
    - 'missing-topic: ResponsePartitionLimit minimum'
    - 'missing-topic: ResponsePartitionLimit negative'
    - 'missing-topic: ResponsePartitionLimit unknown'
    - 'missing-topic: ResponsePartitionLimit zero'
    - 'missing-topic: Topics repeated'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $unknown
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    '0':
    - 'all topics, shared-topic: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $length:32767
- cases:
    '0':
    - 'all topics, shared-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $unknown
- cases:
    '0':
    - 'cursor, shared-topic: Topics.Name empty'
    - 'cursor, shared-topic: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    '0':
    - 'shared-topic: ResponsePartitionLimit = 2'
    - 'shared-topic: ResponsePartitionLimit maximum'
    - 'shared-topic: ResponsePartitionLimit unknown'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
    - 'wrong-broker: ResponsePartitionLimit maximum'
    - 'wrong-broker: ResponsePartitionLimit unknown'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
  response:
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    '0':
    - 'all topics, shared-topic: Cursor.TopicName = written'
    - 'cursor, shared-topic: Cursor.TopicName = written'
  response:
    Topics.length: 1
    Topics[0].Name: written
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: set
- cases:
    '0':
    - 'all topics, shared-topic: Cursor.TopicName = t'
    - 'all topics, shared-topic: Cursor.TopicName unknown'
  response:
    Topics.length: 1
    Topics[0].Name: written
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: set
- cases:
    '0':
    - 'cursor, shared-topic: Topics.Name unknown'
  response:
    Topics.length: 2
    Topics[0].ErrorCode: 3
    Topics[0].Name: $unknown
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[1].Name: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: $topic_id
- cases:
    '0':
    - 'cursor, shared-topic: Cursor.PartitionIndex minimum'
    - 'cursor, shared-topic: Cursor.PartitionIndex negative'
    - 'cursor, shared-topic: Cursor.TopicName empty'
    - 'cursor, shared-topic: Cursor.TopicName maximum'
    - 'cursor, shared-topic: Cursor.TopicName unknown'
  response:
    Topics.length: 2
    Topics[0].ErrorCode: 42
    Topics[0].Name: $topic
    Topics[1].ErrorCode: 42
    Topics[1].Name: written
- cases:
    '0':
    - 'cursor, shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].ErrorCode: 42
    Topics[0].Name: written
    Topics[1].ErrorCode: 42
    Topics[1].Name: written
- cases:
    '0':
    - 'all topics, shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].ErrorCode: 42
    Topics[1].ErrorCode: 42
- cases:
    '0':
    - 'all topics, shared-topic: ResponsePartitionLimit maximum'
    - 'all topics, shared-topic: ResponsePartitionLimit unknown'
    - 'cursor, shared-topic: ResponsePartitionLimit = 3'
    - 'cursor, shared-topic: ResponsePartitionLimit maximum'
    - 'cursor, shared-topic: ResponsePartitionLimit unknown'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].EligibleLeaderReplicas: []
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LastKnownElr: []
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'wrong-broker: Topics empty'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].EligibleLeaderReplicas: []
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LastKnownElr: []
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'shared-topic: Topics empty'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].EligibleLeaderReplicas: []
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LastKnownElr: []
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'all topics, shared-topic: Cursor.PartitionIndex unknown'
    - 'cursor, shared-topic: Cursor.PartitionIndex = 2'
    - 'cursor, shared-topic: Cursor.PartitionIndex unknown'
  response:
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].EligibleLeaderReplicas: []
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LastKnownElr: []
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'missing-topic: Topics empty'
  response:
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EligibleLeaderReplicas: []
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LastKnownElr: []
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].EligibleLeaderReplicas: []
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LastKnownElr: []
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: set
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].EligibleLeaderReplicas: []
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LastKnownElr: []
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].EligibleLeaderReplicas: []
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LastKnownElr: []
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicAuthorizedOperations: 3576
    Topics[1].TopicId: set
- cases:
    '0':
    - 'all topics, shared-topic: Cursor.PartitionIndex minimum'
    - 'all topics, shared-topic: Cursor.PartitionIndex negative'
    - 'all topics, shared-topic: Cursor.TopicName = z'
  response: {}
