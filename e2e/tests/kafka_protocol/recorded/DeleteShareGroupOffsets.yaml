# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'empty-share-group: GroupId maximum'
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
    - 'missing-group: valid'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: -1
    then.State: ''
- cases:
    '0':
    - 'empty-share-group: GroupId unknown'
  response:
    ErrorCode: 69
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].TopicName: $length:32767
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].TopicName: $unknown
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName = written'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].TopicName: written
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics.TopicName empty'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics repeated'
    - 'empty-share-group: unknown tag'
    - 'empty-share-group: valid'
  response:
    Responses.length: 1
    Responses[0].TopicId: $topic_id
    Responses[0].TopicName: $topic
    then.Members: 0
    then.StartOffset: -1
    then.State: Empty
- cases:
    '0':
    - 'empty-share-group: Topics empty'
  response:
    then.Members: 0
    then.StartOffset: 0
    then.State: Empty
