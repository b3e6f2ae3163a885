# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '2':
    - 'accept, share-session: Topics.TopicId unknown'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].TopicId: $unknown_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.TopicId zero'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    then.Available: ''
- cases:
    '2':
    - 'accept, released-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 121
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.PartitionIndex negative'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.PartitionIndex minimum'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.PartitionIndex maximum'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.PartitionIndex unknown'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches = [{AcknowledgeTypes:[2]},{AcknowledgeTypes:[2],FirstOffset:3,LastOffset:3}]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [1,1,1]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [4]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes empty'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] unknown'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset unknown'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset unknown'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 42
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'reject, copied-dead-letter-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
    then.DeadLetters[0].Headers[__dlq.errors.delivery.count]: '1'
    then.DeadLetters[0].Headers[__dlq.errors.group]: $group
    then.DeadLetters[0].Headers[__dlq.errors.message]: Offset rejected by client.
    then.DeadLetters[0].Headers[__dlq.errors.offset]: '3'
    then.DeadLetters[0].Headers[__dlq.errors.partition]: '0'
    then.DeadLetters[0].Headers[__dlq.errors.topic]: $topic
    then.DeadLetters[0].Key: k
    then.DeadLetters[0].Value: v
- cases:
    '2':
    - 'reject, dead-letter-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
    then.DeadLetters[0].Headers[__dlq.errors.delivery.count]: '1'
    then.DeadLetters[0].Headers[__dlq.errors.group]: $group
    then.DeadLetters[0].Headers[__dlq.errors.message]: Offset rejected by client.
    then.DeadLetters[0].Headers[__dlq.errors.offset]: '3'
    then.DeadLetters[0].Headers[__dlq.errors.partition]: '0'
    then.DeadLetters[0].Headers[__dlq.errors.topic]: $topic
    then.DeadLetters[0].Key: null
    then.DeadLetters[0].Value: null
- cases:
    '2':
    - 'release, retried-dead-letter-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
    then.DeadLetters[0].Headers[__dlq.errors.delivery.count]: '2'
    then.DeadLetters[0].Headers[__dlq.errors.group]: $group
    then.DeadLetters[0].Headers[__dlq.errors.message]: Offset delivery count exceeded the threshold.
    then.DeadLetters[0].Headers[__dlq.errors.offset]: '3'
    then.DeadLetters[0].Headers[__dlq.errors.partition]: '0'
    then.DeadLetters[0].Headers[__dlq.errors.topic]: $topic
    then.DeadLetters[0].Key: null
    then.DeadLetters[0].Value: null
- cases:
    '2':
    - 'accept, share-session: IsRenewAck true'
    - 'accept, share-session: Topics repeated'
    - 'accept, share-session: Topics.Partitions repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [3]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] zero'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset zero'
    - 'accept, share-session: unknown tag'
    - 'accept, share-session: valid'
    - 'reject, missing-dead-letter-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [2,1]'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [2]'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2
- cases:
    '2':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches = [{AcknowledgeTypes:[2]},{AcknowledgeTypes:[2],FirstOffset:2,LastOffset:2}]'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 2, delivery 2
- cases:
    '2':
    - 'renew, share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 1, delivery 2
- cases:
    '2':
    - 'accept, full-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 103, delivery 1; offset 104, delivery 1
- cases:
    '2':
    - 'accept, share-session: ShareSessionEpoch negative'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 2, delivery 2
- cases:
    '2':
    - 'accept, share-session: Topics empty'
    - 'accept, share-session: Topics.Partitions empty'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches empty'
  response:
    AcquisitionLockTimeoutMs: 30000
    then.Available: ''
- cases:
    1 2:
    - 'accept, share-session: GroupId empty'
    - 'accept, share-session: GroupId maximum'
    - 'accept, share-session: GroupId unknown'
    - 'accept, share-session: MemberId unknown'
  response:
    ErrorCode: 122
    then.Available: ''
- cases:
    1 2:
    - 'accept, share-session: ShareSessionEpoch maximum'
    - 'accept, share-session: ShareSessionEpoch minimum'
    - 'accept, share-session: ShareSessionEpoch unknown'
    - 'accept, share-session: ShareSessionEpoch zero'
  response:
    ErrorCode: 123
    then.Available: ''
- cases:
    1 2:
    - 'accept, share-session: GroupId null'
    - 'accept, share-session: MemberId empty'
    - 'accept, share-session: MemberId maximum'
    - 'accept, share-session: MemberId null'
  response:
    ErrorCode: 42
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.TopicId unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].TopicId: $unknown_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.TopicId zero'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    then.Available: ''
- cases:
    '1':
    - 'accept, released-share-session: valid'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 121
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.PartitionIndex negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.PartitionIndex minimum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.PartitionIndex maximum'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.PartitionIndex unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches = [{AcknowledgeTypes:[2]},{AcknowledgeTypes:[2],FirstOffset:3,LastOffset:3}]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [1,1,1]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [4]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes empty'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] unknown'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset unknown'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset maximum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset minimum'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset unknown'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 42
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics repeated'
    - 'accept, share-session: Topics.Partitions repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [3]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes repeated'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes[0] zero'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.FirstOffset negative'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset zero'
    - 'accept, share-session: unknown tag'
    - 'accept, share-session: valid'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [2,1]'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [2]'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2
- cases:
    '1':
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches = [{AcknowledgeTypes:[2]},{AcknowledgeTypes:[2],FirstOffset:2,LastOffset:2}]'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 2, delivery 2
- cases:
    '1':
    - 'accept, share-session: ShareSessionEpoch negative'
  response:
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 2, delivery 2
- cases:
    '1':
    - 'accept, share-session: Topics empty'
    - 'accept, share-session: Topics.Partitions empty'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches empty'
  response:
    then.Available: ''
