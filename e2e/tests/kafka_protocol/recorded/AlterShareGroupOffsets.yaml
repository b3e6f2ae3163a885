# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.PartitionIndex minimum'
    - 'empty-share-group: Topics.Partitions.PartitionIndex negative'
  response:
    ErrorCode: -1
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'wrong-coordinator: valid'
  response:
    ErrorCode: 16
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    '0':
    - 'empty-share-group: GroupId empty'
  response:
    ErrorCode: 24
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'share-group: valid'
  response:
    ErrorCode: 68
    then.Members: 1
    then.StartOffset: 0
    then.State: Stable
- cases:
    '0':
    - 'empty-group: valid'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.PartitionIndex maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.PartitionIndex unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].TopicName: $length:32767
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].TopicName: $unknown
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName empty'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.StartOffset negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: -1
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.StartOffset minimum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: -9223372036854775808
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: GroupId maximum'
    - 'empty-share-group: GroupId unknown'
    - 'empty-share-group: Topics.Partitions.StartOffset zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: unknown tag'
    - 'empty-share-group: valid'
    - 'missing-group: valid'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 2
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.StartOffset unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 7
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions.StartOffset maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 9223372036854775807
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics repeated'
    - 'empty-share-group: Topics.Partitions repeated'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 2
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 2
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.Partitions empty'
  response:
    Responses.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics empty'
  response:
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
