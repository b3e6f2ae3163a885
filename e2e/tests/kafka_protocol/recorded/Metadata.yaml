# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    8 9 10:
    - 'missing-topic: IncludeClusterAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterAuthorizedOperations: 8096
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
- cases:
    '10':
    - 'shared-topic: IncludeClusterAuthorizedOperations true'
    - 'wrong-broker: IncludeClusterAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterAuthorizedOperations: 8096
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'shared-topic: IncludeClusterAuthorizedOperations true'
    - 'wrong-broker: IncludeClusterAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterAuthorizedOperations: 8096
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '12':
    - 'by id, missing-topic: AllowAutoTopicCreation false'
    - 'by id, missing-topic: IncludeTopicAuthorizedOperations true'
    - 'by id, missing-topic: Topics repeated'
    - 'by id, missing-topic: Topics.Name empty'
    - 'by id, missing-topic: Topics.Name maximum'
    - 'by id, missing-topic: Topics.Name unknown'
    - 'by id, missing-topic: unknown tag'
    - 'by id, missing-topic: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 100
    Topics[0].Name: null
    Topics[0].TopicId: $topic_id
- cases:
    '12':
    - 'by id, missing-topic: Topics.TopicId unknown'
    - 'by id, shared-topic: Topics.TopicId unknown'
    - 'missing-topic: Topics.TopicId unknown'
    - 'shared-topic: Topics.TopicId unknown'
    - 'wrong-broker: Topics.TopicId unknown'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 100
    Topics[0].Name: null
    Topics[0].TopicId: $unknown_id
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = $length:250'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:250
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:32767
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = .'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: .
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = ..'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: ..
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = a b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a b
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = a/b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a/b
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = é'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: é
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = __consumer_offsets'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].IsInternal: true
    Topics[0].Name: __consumer_offsets
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'shared-topic: Topics.Name = $length:249'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $length:249
- cases:
    8 9 10 11 12:
    - 'missing-topic: IncludeTopicAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics repeated'
    - 'missing-topic: valid'
    4 5 6 7 8 9 10 11 12:
    - 'missing-topic: AllowAutoTopicCreation false'
    9 10 11 12:
    - 'missing-topic: unknown tag'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
- cases:
    2 3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $unknown
- cases:
    10 11 12:
    - 'shared-topic: IncludeTopicAuthorizedOperations true'
    - 'wrong-broker: IncludeTopicAuthorizedOperations true'
    '12':
    - 'by id, shared-topic: IncludeTopicAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
    Topics[0].TopicId: $topic_id
- cases:
    8 9:
    - 'shared-topic: IncludeTopicAuthorizedOperations true'
    - 'wrong-broker: IncludeTopicAuthorizedOperations true'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicAuthorizedOperations: 3576
- cases:
    10 11 12:
    - 'shared-topic: AllowAutoTopicCreation false'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: unknown tag'
    - 'shared-topic: valid'
    - 'wrong-broker: AllowAutoTopicCreation false'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
    '12':
    - 'by id, shared-topic: AllowAutoTopicCreation false'
    - 'by id, shared-topic: Topics repeated'
    - 'by id, shared-topic: Topics.Name empty'
    - 'by id, shared-topic: Topics.Name maximum'
    - 'by id, shared-topic: Topics.Name unknown'
    - 'by id, shared-topic: unknown tag'
    - 'by id, shared-topic: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicId: $topic_id
- cases:
    7 8 9:
    - 'shared-topic: AllowAutoTopicCreation false'
    - 'shared-topic: Topics repeated'
    - 'shared-topic: valid'
    - 'wrong-broker: AllowAutoTopicCreation false'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: valid'
    '9':
    - 'shared-topic: unknown tag'
    - 'wrong-broker: unknown tag'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
- cases:
    2 3 4 5 6:
    - 'shared-topic: Topics repeated'
    - 'shared-topic: valid'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: valid'
    4 5 6:
    - 'shared-topic: AllowAutoTopicCreation false'
    - 'wrong-broker: AllowAutoTopicCreation false'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
- cases:
    10 11 12:
    - 'wrong-broker: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicId: $topic_id
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicId: set
- cases:
    10 11 12:
    - 'by id, shared-topic: Topics null'
    - 'shared-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicId: $topic_id
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicId: set
- cases:
    7 8 9:
    - 'wrong-broker: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    7 8 9:
    - 'shared-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    2 3 4 5 6:
    - 'wrong-broker: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    2 3 4 5 6:
    - 'shared-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    10 11 12:
    - 'by id, missing-topic: Topics null'
    - 'missing-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[0].TopicId: set
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].TopicId: set
- cases:
    7 8 9:
    - 'missing-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderEpoch: 0
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    2 3 4 5 6:
    - 'missing-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    10 11 12:
    - 'by id, missing-topic: Topics empty'
    - 'by id, shared-topic: Topics empty'
    2 3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Topics empty'
    - 'shared-topic: Topics empty'
    - 'wrong-broker: Topics empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ClusterId: set
    ControllerId: set
- cases:
    '1':
    - 'shared-topic: Topics.Name = $length:250'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:250
- cases:
    '1':
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:32767
- cases:
    '1':
    - 'shared-topic: Topics.Name = .'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: .
- cases:
    '1':
    - 'shared-topic: Topics.Name = ..'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: ..
- cases:
    '1':
    - 'shared-topic: Topics.Name = a b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a b
- cases:
    '1':
    - 'shared-topic: Topics.Name = a/b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a/b
- cases:
    '1':
    - 'shared-topic: Topics.Name = é'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: é
- cases:
    '1':
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 17
- cases:
    '1':
    - 'shared-topic: Topics.Name = __consumer_offsets'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].IsInternal: true
    Topics[0].Name: __consumer_offsets
- cases:
    '1':
    - 'shared-topic: Topics.Name = $length:249'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $length:249
- cases:
    '1':
    - 'missing-topic: Topics repeated'
    - 'missing-topic: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
- cases:
    '1':
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $unknown
- cases:
    '1':
    - 'shared-topic: Topics repeated'
    - 'shared-topic: valid'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '1':
    - 'wrong-broker: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '1':
    - 'shared-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '1':
    - 'missing-topic: Topics null'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '1':
    - 'missing-topic: Topics empty'
    - 'shared-topic: Topics empty'
    - 'wrong-broker: Topics empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[0].Rack: zone-1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[1].Rack: zone-2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Brokers[2].Rack: zone-3
    ControllerId: set
- cases:
    '0':
    - 'shared-topic: Topics.Name = $length:250'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:250
- cases:
    '0':
    - 'missing-topic: Topics.Name maximum'
    - 'shared-topic: Topics.Name maximum'
    - 'wrong-broker: Topics.Name maximum'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: $length:32767
- cases:
    '0':
    - 'shared-topic: Topics.Name = .'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: .
- cases:
    '0':
    - 'shared-topic: Topics.Name = ..'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: ..
- cases:
    '0':
    - 'shared-topic: Topics.Name = a b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a b
- cases:
    '0':
    - 'shared-topic: Topics.Name = a/b'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: a/b
- cases:
    '0':
    - 'shared-topic: Topics.Name = é'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
    Topics[0].Name: é
- cases:
    '0':
    - 'missing-topic: Topics.Name empty'
    - 'shared-topic: Topics.Name empty'
    - 'wrong-broker: Topics.Name empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 17
- cases:
    '0':
    - 'shared-topic: Topics.Name = $length:249'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $length:249
- cases:
    '0':
    - 'missing-topic: Topics repeated'
    - 'missing-topic: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $topic
- cases:
    '0':
    - 'missing-topic: Topics.Name unknown'
    - 'shared-topic: Topics.Name unknown'
    - 'wrong-broker: Topics.Name unknown'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: $unknown
- cases:
    '0':
    - 'shared-topic: Topics.Name = __consumer_offsets'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].ErrorCode: 3
    Topics[0].Name: __consumer_offsets
- cases:
    '0':
    - 'shared-topic: Topics repeated'
    - 'shared-topic: valid'
    - 'wrong-broker: Topics repeated'
    - 'wrong-broker: valid'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 1
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '0':
    - 'wrong-broker: Topics empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: shared
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '0':
    - 'shared-topic: Topics empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 2
    Topics[0].Name: $topic
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '0':
    - 'missing-topic: Topics empty'
  response:
    Brokers.length: 3
    Brokers[0].Host: 127.0.0.1
    Brokers[0].NodeId: 1
    Brokers[0].Port: of broker 1
    Brokers[1].Host: 127.0.0.1
    Brokers[1].NodeId: 2
    Brokers[1].Port: of broker 2
    Brokers[2].Host: 127.0.0.1
    Brokers[2].NodeId: 3
    Brokers[2].Port: of broker 3
    Topics.length: 2
    Topics[0].Name: shared
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].IsrNodes:
    - 1
    Topics[0].Partitions[0].LeaderId: 1
    Topics[0].Partitions[0].PartitionIndex: 1
    Topics[0].Partitions[0].ReplicaNodes:
    - 1
    Topics[0].Partitions[1].IsrNodes:
    - 1
    Topics[0].Partitions[1].LeaderId: 1
    Topics[0].Partitions[1].ReplicaNodes:
    - 1
    Topics[1].Name: written
    Topics[1].Partitions.length: 2
    Topics[1].Partitions[0].IsrNodes:
    - 1
    Topics[1].Partitions[0].LeaderId: 1
    Topics[1].Partitions[0].PartitionIndex: 1
    Topics[1].Partitions[0].ReplicaNodes:
    - 1
    Topics[1].Partitions[1].IsrNodes:
    - 1
    Topics[1].Partitions[1].LeaderId: 1
    Topics[1].Partitions[1].ReplicaNodes:
    - 1
- cases:
    '12':
    - 'by id, missing-topic: Topics.TopicId zero'
    - 'by id, shared-topic: Topics.TopicId zero'
    - 'missing-topic: Topics.Name null'
    - 'shared-topic: Topics.Name null'
    - 'wrong-broker: Topics.Name null'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: -1
- cases:
    10 11:
    - 'by id, missing-topic: Topics.Name maximum'
    - 'by id, shared-topic: Topics.Name maximum'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $length:32767
    Topics[0].TopicId: $topic_id
- cases:
    10 11:
    - 'missing-topic: Topics.TopicId unknown'
    - 'shared-topic: Topics.TopicId unknown'
    - 'wrong-broker: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $topic
    Topics[0].TopicId: $unknown_id
- cases:
    10 11:
    - 'by id, missing-topic: Topics.Name unknown'
    - 'by id, shared-topic: Topics.Name unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].Name: $unknown
    Topics[0].TopicId: $topic_id
- cases:
    '10':
    - 'by id, missing-topic: IncludeClusterAuthorizedOperations true'
    - 'by id, shared-topic: IncludeClusterAuthorizedOperations true'
    10 11:
    - 'by id, missing-topic: AllowAutoTopicCreation false'
    - 'by id, missing-topic: IncludeTopicAuthorizedOperations true'
    - 'by id, missing-topic: Topics.Name empty'
    - 'by id, missing-topic: unknown tag'
    - 'by id, missing-topic: valid'
    - 'by id, shared-topic: AllowAutoTopicCreation false'
    - 'by id, shared-topic: IncludeTopicAuthorizedOperations true'
    - 'by id, shared-topic: Topics.Name empty'
    - 'by id, shared-topic: unknown tag'
    - 'by id, shared-topic: valid'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].TopicId: $topic_id
- cases:
    10 11:
    - 'by id, missing-topic: Topics.TopicId unknown'
    - 'by id, shared-topic: Topics.TopicId unknown'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
    Topics[0].TopicId: $unknown_id
- cases:
    10 11:
    - 'by id, missing-topic: Topics.TopicId zero'
    - 'by id, shared-topic: Topics.TopicId zero'
    - 'missing-topic: Topics.Name null'
    - 'shared-topic: Topics.Name null'
    - 'wrong-broker: Topics.Name null'
  response:
    Topics.length: 1
    Topics[0].ErrorCode: 42
- cases:
    10 11:
    - 'by id, missing-topic: Topics repeated'
    - 'by id, shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].ErrorCode: 42
    Topics[0].TopicId: $topic_id
    Topics[1].ErrorCode: 42
    Topics[1].TopicId: $topic_id
