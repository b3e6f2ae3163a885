# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '6':
    - 'by id, missing-topic: TimeoutMs maximum'
    - 'by id, missing-topic: unknown tag'
    - 'by id, missing-topic: valid'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 100
    Responses[0].Name: null
    Responses[0].TopicId: $topic_id
- cases:
    '6':
    - 'by id, missing-topic: Topics.TopicId unknown'
    - 'by id, own-topic: Topics.TopicId unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 100
    Responses[0].Name: null
    Responses[0].TopicId: $unknown_id
- cases:
    1 2 3 4 5:
    - 'missing-topic: TopicNames[0] maximum'
    - 'own-topic: TopicNames[0] maximum'
    '6':
    - 'missing-topic: Topics.Name maximum'
    - 'own-topic: Topics.Name maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].Name: $length:32767
- cases:
    1 2 3 4 5 6:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: valid'
    4 5 6:
    - 'missing-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].Name: $topic
- cases:
    1 2 3 4 5:
    - 'missing-topic: TopicNames[0] unknown'
    - 'own-topic: TopicNames[0] unknown'
    '6':
    - 'missing-topic: Topics.Name unknown'
    - 'own-topic: Topics.Name unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].Name: $unknown
- cases:
    1 2 3 4 5:
    - 'missing-topic: TopicNames[0] empty'
    - 'own-topic: TopicNames[0] empty'
    '6':
    - 'missing-topic: Topics.Name empty'
    - 'own-topic: Topics.Name empty'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
- cases:
    '6':
    - 'by id, missing-topic: Topics.Name maximum'
    - 'by id, own-topic: Topics.Name maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: $length:32767
    Responses[0].TopicId: $topic_id
- cases:
    '6':
    - 'missing-topic: Topics.TopicId unknown'
    - 'own-topic: Topics.TopicId unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: $topic
    Responses[0].TopicId: $unknown_id
- cases:
    1 2 3 4 5:
    - 'missing-topic: TopicNames repeated'
    - 'own-topic: TopicNames repeated'
    '6':
    - 'missing-topic: Topics repeated'
    - 'own-topic: Topics repeated'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: $topic
- cases:
    '6':
    - 'by id, missing-topic: Topics.Name unknown'
    - 'by id, own-topic: Topics.Name unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: $unknown
    Responses[0].TopicId: $topic_id
- cases:
    '6':
    - 'by id, missing-topic: Topics repeated'
    - 'by id, own-topic: Topics repeated'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: null
    Responses[0].TopicId: $topic_id
- cases:
    '6':
    - 'by id, missing-topic: Topics.TopicId zero'
    - 'by id, own-topic: Topics.TopicId zero'
    - 'missing-topic: Topics.Name null'
    - 'own-topic: Topics.Name null'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].Name: null
- cases:
    '6':
    - 'by id, missing-topic: Topics.Name empty'
    - 'by id, own-topic: Topics.Name empty'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].TopicId: $topic_id
- cases:
    '6':
    - 'by id, own-topic: TimeoutMs maximum'
    - 'by id, own-topic: unknown tag'
    - 'by id, own-topic: valid'
    - 'own-topic: TimeoutMs maximum'
    - 'own-topic: unknown tag'
    - 'own-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].TopicId: $topic_id
- cases:
    1 2 3 4 5:
    - 'own-topic: TimeoutMs maximum'
    - 'own-topic: valid'
    4 5:
    - 'own-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
- cases:
    1 2 3 4 5:
    - 'missing-topic: TopicNames empty'
    - 'own-topic: TopicNames empty'
    '6':
    - 'by id, missing-topic: Topics empty'
    - 'by id, own-topic: Topics empty'
    - 'missing-topic: Topics empty'
    - 'own-topic: Topics empty'
  response: {}
