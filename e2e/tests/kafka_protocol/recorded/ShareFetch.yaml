# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2:
    - 'open, wrong-broker-share-group: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    NodeEndpoints.length: 1
    NodeEndpoints[0].Host: 127.0.0.1
    NodeEndpoints[0].NodeId: 1
    NodeEndpoints[0].Port: of broker 1
    NodeEndpoints[0].Rack: zone-1
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].CurrentLeader.LeaderId: 1
    Responses[0].Partitions[0].ErrorCode: 6
    Responses[0].TopicId: $topic_id
- cases:
    1 2:
    - 'accept, share-session: Topics.TopicId = $unknown_id'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcknowledgeErrorCode: 100
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].TopicId: $unknown_id
    then.Available: ''
- cases:
    '2':
    - 'renew, released-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcknowledgeErrorCode: 121
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [4]'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset = -1'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.LastOffset = 3'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcknowledgeErrorCode: 42
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    1 2:
    - 'open, empty-share-group: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcquiredRecords.length: 1
    Responses[0].Partitions[0].AcquiredRecords[0].DeliveryCount: 1
    Responses[0].Partitions[0].AcquiredRecords[0].LastOffset: 2
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
- cases:
    '2':
    - 'open, released-share-session: ShareAcquireMode = 1'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcquiredRecords.length: 1
    Responses[0].Partitions[0].AcquiredRecords[0].DeliveryCount: 2
    Responses[0].Partitions[0].AcquiredRecords[0].LastOffset: 1
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
    then.Available: offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: BatchSize maximum'
    - 'open, released-share-session: BatchSize minimum'
    - 'open, released-share-session: BatchSize negative'
    - 'open, released-share-session: BatchSize unknown'
    - 'open, released-share-session: BatchSize zero'
    - 'open, released-share-session: ForgottenTopicsData repeated'
    - 'open, released-share-session: ForgottenTopicsData.Partitions repeated'
    - 'open, released-share-session: ForgottenTopicsData.Partitions[0] maximum'
    - 'open, released-share-session: ForgottenTopicsData.Partitions[0] minimum'
    - 'open, released-share-session: ForgottenTopicsData.Partitions[0] negative'
    - 'open, released-share-session: ForgottenTopicsData.Partitions[0] unknown'
    - 'open, released-share-session: ForgottenTopicsData.TopicId unknown'
    - 'open, released-share-session: MaxBytes = 1'
    - 'open, released-share-session: MaxBytes unknown'
    - 'open, released-share-session: MaxRecords maximum'
    - 'open, released-share-session: MaxRecords unknown'
    - 'open, released-share-session: MaxWaitMs maximum'
    - 'open, released-share-session: MaxWaitMs minimum'
    - 'open, released-share-session: MaxWaitMs negative'
    - 'open, released-share-session: MaxWaitMs unknown'
    - 'open, released-share-session: MaxWaitMs zero'
    - 'open, released-share-session: MemberId unknown'
    - 'open, released-share-session: MinBytes maximum'
    - 'open, released-share-session: MinBytes minimum'
    - 'open, released-share-session: MinBytes negative'
    - 'open, released-share-session: MinBytes unknown'
    - 'open, released-share-session: MinBytes zero'
    - 'open, released-share-session: ShareSessionEpoch = 2'
    - 'open, released-share-session: unknown tag'
    - 'open, released-share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].AcquiredRecords.length: 1
    Responses[0].Partitions[0].AcquiredRecords[0].DeliveryCount: 2
    Responses[0].Partitions[0].AcquiredRecords[0].LastOffset: 2
    Responses[0].Partitions[0].Records: 00000000000000000000004c00000000025b29c4a40000000000020000018bcfe568000000018bcfe56814ffffffffffffffffffffffffffff0000000310000000026b02760010002802026b02760010001404026b027600
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    1 2:
    - 'open, released-share-session: GroupId empty'
    - 'open, released-share-session: GroupId maximum'
    - 'open, released-share-session: GroupId unknown'
    - 'open, released-share-session: MaxBytes minimum'
    - 'open, released-share-session: MaxBytes negative'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, empty-group: valid'
    - 'open, missing-group: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: -1
    Responses[0].TopicId: $topic_id
- cases:
    1 2:
    - 'open, released-share-session: Topics.TopicId unknown'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    Responses[0].TopicId: $unknown_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics.TopicId zero'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 100
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics.Partitions.PartitionIndex negative'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics.Partitions.PartitionIndex minimum'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: -2147483648
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics.Partitions.PartitionIndex maximum'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 2147483647
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics.Partitions.PartitionIndex unknown'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].Partitions[0].ErrorCode: 3
    Responses[0].Partitions[0].PartitionIndex: 7
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'accept, share-session: ForgottenTopicsData = [{Partitions:[0],TopicId:$topic_id}]'
    - 'accept, share-session: MaxRecords = 0'
    - 'accept, share-session: Topics.Partitions.AcknowledgementBatches.AcknowledgeTypes = [0,3]'
    - 'accept, share-session: valid'
    - 'idle, share-session: valid'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: ''
- cases:
    1 2:
    - 'open, released-share-session: MaxRecords minimum'
    - 'open, released-share-session: MaxRecords negative'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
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
    1 2:
    - 'accept, share-session: ShareSessionEpoch = -1'
  response:
    AcquisitionLockTimeoutMs: 30000
    Responses.length: 1
    Responses[0].Partitions.length: 1
    Responses[0].TopicId: $topic_id
    then.Available: offset 2, delivery 2
- cases:
    1 2:
    - 'accept, share-session: Topics = []'
    - 'idle, share-session: ShareSessionEpoch = 1'
  response:
    AcquisitionLockTimeoutMs: 30000
    then.Available: ''
- cases:
    1 2:
    - 'open, released-share-session: MaxBytes zero'
    - 'open, released-share-session: MaxRecords zero'
    - 'open, released-share-session: ShareSessionEpoch negative'
    - 'open, released-share-session: Topics empty'
    - 'open, released-share-session: Topics.Partitions empty'
  response:
    AcquisitionLockTimeoutMs: 30000
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'open, released-share-session: Topics repeated'
    - 'open, released-share-session: Topics.Partitions repeated'
    '2':
    - 'open, released-share-session: ShareAcquireMode maximum'
    - 'open, released-share-session: ShareAcquireMode minimum'
    - 'open, released-share-session: ShareAcquireMode negative'
    - 'open, released-share-session: ShareAcquireMode unknown'
  response:
    ErrorCode: -1
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'accept, share-session: ShareSessionEpoch = 2'
  response:
    ErrorCode: 123
    then.Available: ''
- cases:
    1 2:
    - 'open, released-share-session: ShareSessionEpoch = 1'
    - 'open, released-share-session: ShareSessionEpoch maximum'
    - 'open, released-share-session: ShareSessionEpoch minimum'
    - 'open, released-share-session: ShareSessionEpoch unknown'
  response:
    ErrorCode: 123
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
- cases:
    1 2:
    - 'accept, share-session: ShareSessionEpoch = 0'
    '2':
    - 'renew, share-session: MaxBytes = 1'
    - 'renew, share-session: MaxRecords = 1'
    - 'renew, share-session: MaxWaitMs = 1'
    - 'renew, share-session: MinBytes = 1'
  response:
    ErrorCode: 42
    then.Available: ''
- cases:
    1 2:
    - 'open, released-share-session: GroupId null'
    - 'open, released-share-session: MemberId empty'
    - 'open, released-share-session: MemberId maximum'
    - 'open, released-share-session: MemberId null'
    - 'open, released-share-session: Topics.Partitions.AcknowledgementBatches repeated'
    '2':
    - 'open, released-share-session: IsRenewAck true'
  response:
    ErrorCode: 42
    then.Available: offset 0, delivery 2; offset 1, delivery 2; offset 2, delivery 2
