# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    10 11 12:
    - 'wrong-broker: TimeoutMs maximum'
    - 'wrong-broker: TimeoutMs minimum'
    - 'wrong-broker: TimeoutMs negative'
    - 'wrong-broker: TimeoutMs unknown'
    - 'wrong-broker: TimeoutMs zero'
    - 'wrong-broker: TopicData repeated'
    - 'wrong-broker: TopicData.PartitionData repeated'
    - 'wrong-broker: TransactionalId empty'
    - 'wrong-broker: TransactionalId maximum'
    - 'wrong-broker: TransactionalId unknown'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
  response:
    NodeEndpoints.length: 1
    NodeEndpoints[0].Host: 127.0.0.1
    NodeEndpoints[0].NodeId: 1
    NodeEndpoints[0].Port: of broker 1
    NodeEndpoints[0].Rack: zone-1
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].CurrentLeader.LeaderEpoch: 0
    Responses[0].PartitionResponses[0].CurrentLeader.LeaderId: 1
    Responses[0].PartitionResponses[0].ErrorCode: 6
- cases:
    '13':
    - 'wrong-broker: TimeoutMs maximum'
    - 'wrong-broker: TimeoutMs minimum'
    - 'wrong-broker: TimeoutMs negative'
    - 'wrong-broker: TimeoutMs unknown'
    - 'wrong-broker: TimeoutMs zero'
    - 'wrong-broker: TopicData repeated'
    - 'wrong-broker: TopicData.PartitionData repeated'
    - 'wrong-broker: TransactionalId empty'
    - 'wrong-broker: TransactionalId maximum'
    - 'wrong-broker: TransactionalId unknown'
    - 'wrong-broker: unknown tag'
    - 'wrong-broker: valid'
  response:
    NodeEndpoints.length: 1
    NodeEndpoints[0].Host: 127.0.0.1
    NodeEndpoints[0].NodeId: 1
    NodeEndpoints[0].Port: of broker 1
    NodeEndpoints[0].Rack: zone-1
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].CurrentLeader.LeaderEpoch: 0
    Responses[0].PartitionResponses[0].CurrentLeader.LeaderId: 1
    Responses[0].PartitionResponses[0].ErrorCode: 6
    Responses[0].TopicId: $topic_id
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.Name maximum'
    - 'written-topic: TopicData.Name maximum'
    - 'wrong-broker: TopicData.Name maximum'
  response:
    Responses.length: 1
    Responses[0].Name: $length:32767
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
- cases:
    '12':
    - 'append time, append-time-topic: TopicData.PartitionData.Records = $batch:first-sequence'
    - 'append time, append-time-topic: TopicData.PartitionData.Records = $batch:future-record'
    - 'append time, append-time-topic: TopicData.PartitionData.Records = $batch:gzip-future-record'
    - 'append time, append-time-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: set
    Responses[0].PartitionResponses[0].LogAppendTimeMs: set
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    10 11 12:
    - 'transactional, open-transaction: valid'
    '12':
    - 'keys, compacted-topic: TopicData.PartitionData.Records = $batch:empty-keys'
    - 'keys, compacted-topic: TopicData.PartitionData.Records = $batch:gzip-empty-keys'
    - 'record size, small-records-topic: TopicData.PartitionData.Records = $batch:record-of-1001'
    - 'record size, small-records-topic: valid'
    - 'size limit, written-topic: valid'
    - 'transactional, committed-transaction: valid'
    - 'transactional, empty-transaction: valid'
    5 6 7 8 9 10 11 12:
    - 'written-topic: Acks = 1'
    - 'written-topic: TimeoutMs maximum'
    - 'written-topic: TimeoutMs minimum'
    - 'written-topic: TimeoutMs negative'
    - 'written-topic: TimeoutMs unknown'
    - 'written-topic: TimeoutMs zero'
    - 'written-topic: TopicData repeated'
    - 'written-topic: TopicData.PartitionData repeated'
    - 'written-topic: TopicData.PartitionData.Records = $batch:append-time'
    - 'written-topic: TopicData.PartitionData.Records = $batch:first-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-unset-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-valid'
    - 'written-topic: TopicData.PartitionData.Records = $batch:later-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:same-offsets'
    - 'written-topic: TopicData.PartitionData.Records = $batch:trailing-bytes'
    - 'written-topic: TopicData.PartitionData.Records = $batch:unset-max-timestamp'
    - 'written-topic: TransactionalId empty'
    - 'written-topic: TransactionalId maximum'
    - 'written-topic: TransactionalId unknown'
    - 'written-topic: valid'
    9 10 11 12:
    - 'written-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: set
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    3 4:
    - 'written-topic: Acks = 1'
    - 'written-topic: TimeoutMs maximum'
    - 'written-topic: TimeoutMs minimum'
    - 'written-topic: TimeoutMs negative'
    - 'written-topic: TimeoutMs unknown'
    - 'written-topic: TimeoutMs zero'
    - 'written-topic: TopicData repeated'
    - 'written-topic: TopicData.PartitionData repeated'
    - 'written-topic: TopicData.PartitionData.Records = $batch:append-time'
    - 'written-topic: TopicData.PartitionData.Records = $batch:first-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-unset-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-valid'
    - 'written-topic: TopicData.PartitionData.Records = $batch:later-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:same-offsets'
    - 'written-topic: TopicData.PartitionData.Records = $batch:trailing-bytes'
    - 'written-topic: TopicData.PartitionData.Records = $batch:unset-max-timestamp'
    - 'written-topic: TransactionalId empty'
    - 'written-topic: TransactionalId maximum'
    - 'written-topic: TransactionalId unknown'
    - 'written-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: set
- cases:
    5 6 7 8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:claims-gzip'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-same-offsets'
    7 8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:unknown-codec'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: -1
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    3 4:
    - 'written-topic: TopicData.PartitionData.Records = $batch:claims-gzip'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-same-offsets'
    3 4 5 6:
    - 'written-topic: TopicData.PartitionData.Records = $batch:unknown-codec'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: -1
- cases:
    '12':
    - 'size limit, written-topic: TopicData.PartitionData.Records = $batch:too-large'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 10
- cases:
    '11':
    - 'transactional, open-transaction: TopicData.PartitionData.Index = 1'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 120
    Responses[0].PartitionResponses[0].Index: 1
- cases:
    '11':
    - 'transactional, committed-transaction: valid'
    - 'transactional, empty-transaction: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 120
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'written-topic: Acks maximum'
    - 'written-topic: Acks minimum'
    - 'written-topic: Acks unknown'
    - 'wrong-broker: Acks maximum'
    - 'wrong-broker: Acks minimum'
    - 'wrong-broker: Acks unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 21
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:magic-3'
    - 'written-topic: TopicData.PartitionData.Records = $batch:wrong-crc'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 2
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.PartitionData.Index negative'
    - 'written-topic: TopicData.PartitionData.Index negative'
    - 'wrong-broker: TopicData.PartitionData.Index negative'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: -1
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.PartitionData.Index minimum'
    - 'written-topic: TopicData.PartitionData.Index minimum'
    - 'wrong-broker: TopicData.PartitionData.Index minimum'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: -2147483648
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.PartitionData.Index maximum'
    - 'written-topic: TopicData.PartitionData.Index maximum'
    - 'wrong-broker: TopicData.PartitionData.Index maximum'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: 2147483647
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.PartitionData.Index unknown'
    - 'written-topic: TopicData.PartitionData.Index unknown'
    - 'wrong-broker: TopicData.PartitionData.Index unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: 7
- cases:
    8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-record'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-future-record'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 32
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].PartitionResponses[0].RecordErrors.length: 1
    Responses[0].PartitionResponses[0].RecordErrors[0].BatchIndex: 1
- cases:
    '12':
    - 'append time, append-time-topic: TopicData.PartitionData.Records = $batch:append-time'
    - 'append time, append-time-topic: TopicData.PartitionData.Records = $batch:gzip-append-time'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 32
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].PartitionResponses[0].RecordErrors.length: 3
    Responses[0].PartitionResponses[0].RecordErrors[0].BatchIndex: 1
    Responses[0].PartitionResponses[0].RecordErrors[1].BatchIndex: 2
- cases:
    5 6 7:
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-record'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-future-record'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 32
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    3 4:
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-record'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-future-record'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 32
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: Acks maximum'
    - 'missing-topic: Acks minimum'
    - 'missing-topic: Acks unknown'
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: TimeoutMs minimum'
    - 'missing-topic: TimeoutMs negative'
    - 'missing-topic: TimeoutMs unknown'
    - 'missing-topic: TimeoutMs zero'
    - 'missing-topic: TopicData repeated'
    - 'missing-topic: TopicData.PartitionData repeated'
    - 'missing-topic: TopicData.PartitionData.Records empty'
    - 'missing-topic: TopicData.PartitionData.Records unknown'
    - 'missing-topic: TransactionalId empty'
    - 'missing-topic: TransactionalId maximum'
    - 'missing-topic: TransactionalId unknown'
    - 'missing-topic: valid'
    9 10 11 12:
    - 'missing-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
- cases:
    10 11 12:
    - 'transactional, committed-transaction-v2: valid'
    - 'transactional, fenced-transaction: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 47
- cases:
    '10':
    - 'transactional, open-transaction: TopicData.PartitionData.Index = 1'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 48
    Responses[0].PartitionResponses[0].Index: 1
- cases:
    '10':
    - 'transactional, committed-transaction: valid'
    - 'transactional, empty-transaction: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 48
- cases:
    10 11 12:
    - 'transactional, missing-transaction: valid'
    - 'transactional, open-transaction: TransactionalId = $unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 49
- cases:
    10 11 12:
    - 'transactional, open-transaction: TransactionalId = null'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 53
- cases:
    3 4 5 6 7 8 9:
    - 'wrong-broker: TimeoutMs maximum'
    - 'wrong-broker: TimeoutMs minimum'
    - 'wrong-broker: TimeoutMs negative'
    - 'wrong-broker: TimeoutMs unknown'
    - 'wrong-broker: TimeoutMs zero'
    - 'wrong-broker: TopicData repeated'
    - 'wrong-broker: TopicData.PartitionData repeated'
    - 'wrong-broker: TransactionalId empty'
    - 'wrong-broker: TransactionalId maximum'
    - 'wrong-broker: TransactionalId unknown'
    - 'wrong-broker: valid'
    '9':
    - 'wrong-broker: unknown tag'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 6
- cases:
    '12':
    - 'keys, compacted-topic: valid'
    8 9:
    - 'null keys, compacted-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 87
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].PartitionResponses[0].RecordErrors.length: 2
    Responses[0].PartitionResponses[0].RecordErrors[0].BatchIndex: 2
- cases:
    '12':
    - 'record size, small-records-topic: TopicData.PartitionData.Records = $batch:gzip-record-of-1001'
    5 6 7 8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:base-offset'
    - 'written-topic: TopicData.PartitionData.Records = $batch:control'
    - 'written-topic: TopicData.PartitionData.Records = $batch:fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:negative-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:no-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:wrong-last-offset'
    '7':
    - 'null keys, compacted-topic: valid'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 87
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    3 4:
    - 'written-topic: TopicData.PartitionData.Records = $batch:base-offset'
    - 'written-topic: TopicData.PartitionData.Records = $batch:control'
    - 'written-topic: TopicData.PartitionData.Records = $batch:fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:negative-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:no-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:wrong-last-offset'
    3 4 5 6 7 8 9 10 11 12:
    - 'written-topic: TopicData.PartitionData.Records = $batch:truncated'
    - 'written-topic: TopicData.PartitionData.Records = $batch:twice'
    - 'written-topic: TopicData.PartitionData.Records empty'
    - 'written-topic: TopicData.PartitionData.Records unknown'
    - 'wrong-broker: TopicData.PartitionData.Records empty'
    - 'wrong-broker: TopicData.PartitionData.Records unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 87
- cases:
    '12':
    - 'transactional, open-transaction: TopicData.PartitionData.Index = 1'
  response:
    Responses.length: 1
    Responses[0].Name: $topic
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].Index: 1
    Responses[0].PartitionResponses[0].LogStartOffset: 0
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.Name unknown'
    - 'written-topic: TopicData.Name unknown'
    - 'wrong-broker: TopicData.Name unknown'
  response:
    Responses.length: 1
    Responses[0].Name: $unknown
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
- cases:
    '13':
    - 'transactional, open-transaction: TopicData.PartitionData.Index = 1'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: set
    Responses[0].PartitionResponses[0].Index: 1
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'transactional, committed-transaction: valid'
    - 'transactional, empty-transaction: valid'
    - 'transactional, open-transaction: valid'
    - 'written-topic: Acks = 1'
    - 'written-topic: TimeoutMs maximum'
    - 'written-topic: TimeoutMs minimum'
    - 'written-topic: TimeoutMs negative'
    - 'written-topic: TimeoutMs unknown'
    - 'written-topic: TimeoutMs zero'
    - 'written-topic: TopicData repeated'
    - 'written-topic: TopicData.PartitionData repeated'
    - 'written-topic: TopicData.PartitionData.Records = $batch:append-time'
    - 'written-topic: TopicData.PartitionData.Records = $batch:first-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-unset-max-timestamp'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-valid'
    - 'written-topic: TopicData.PartitionData.Records = $batch:later-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:same-offsets'
    - 'written-topic: TopicData.PartitionData.Records = $batch:trailing-bytes'
    - 'written-topic: TopicData.PartitionData.Records = $batch:unset-max-timestamp'
    - 'written-topic: TransactionalId empty'
    - 'written-topic: TransactionalId maximum'
    - 'written-topic: TransactionalId unknown'
    - 'written-topic: unknown tag'
    - 'written-topic: valid'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: set
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Records = $batch:claims-gzip'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-same-offsets'
    - 'written-topic: TopicData.PartitionData.Records = $batch:unknown-codec'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: -1
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: TopicData.PartitionData.Index negative'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].PartitionResponses[0].Index: -1
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: TopicData.PartitionData.Index minimum'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].PartitionResponses[0].Index: -2147483648
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: TopicData.PartitionData.Index maximum'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].PartitionResponses[0].Index: 2147483647
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: TopicData.PartitionData.Index unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].PartitionResponses[0].Index: 7
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: Acks maximum'
    - 'missing-topic: Acks minimum'
    - 'missing-topic: Acks unknown'
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: TimeoutMs minimum'
    - 'missing-topic: TimeoutMs negative'
    - 'missing-topic: TimeoutMs unknown'
    - 'missing-topic: TimeoutMs zero'
    - 'missing-topic: TopicData repeated'
    - 'missing-topic: TopicData.PartitionData repeated'
    - 'missing-topic: TopicData.PartitionData.Records empty'
    - 'missing-topic: TopicData.PartitionData.Records unknown'
    - 'missing-topic: TransactionalId empty'
    - 'missing-topic: TransactionalId maximum'
    - 'missing-topic: TransactionalId unknown'
    - 'missing-topic: unknown tag'
    - 'missing-topic: valid'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'missing-topic: TopicData.TopicId unknown'
    - 'written-topic: TopicData.TopicId unknown'
    - 'wrong-broker: TopicData.TopicId unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
    Responses[0].TopicId: $unknown_id
- cases:
    '13':
    - 'missing-topic: TopicData.TopicId zero'
    - 'written-topic: TopicData.TopicId zero'
    - 'wrong-broker: TopicData.TopicId zero'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 100
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Records = $batch:magic-3'
    - 'written-topic: TopicData.PartitionData.Records = $batch:wrong-crc'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 2
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: Acks maximum'
    - 'written-topic: Acks minimum'
    - 'written-topic: Acks unknown'
    - 'wrong-broker: Acks maximum'
    - 'wrong-broker: Acks minimum'
    - 'wrong-broker: Acks unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 21
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Index negative'
    - 'wrong-broker: TopicData.PartitionData.Index negative'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: -1
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Index minimum'
    - 'wrong-broker: TopicData.PartitionData.Index minimum'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: -2147483648
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Index maximum'
    - 'wrong-broker: TopicData.PartitionData.Index maximum'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: 2147483647
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Index unknown'
    - 'wrong-broker: TopicData.PartitionData.Index unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
    Responses[0].PartitionResponses[0].Index: 7
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Records = $batch:future-record'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-future-record'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 32
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].PartitionResponses[0].RecordErrors.length: 1
    Responses[0].PartitionResponses[0].RecordErrors[0].BatchIndex: 1
    Responses[0].TopicId: $topic_id
- cases:
    3 4 5 6 7 8 9 10 11 12:
    - 'missing-topic: TopicData.Name empty'
    - 'written-topic: TopicData.Name empty'
    - 'wrong-broker: TopicData.Name empty'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 3
- cases:
    '13':
    - 'transactional, committed-transaction-v2: valid'
    - 'transactional, fenced-transaction: valid'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 47
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'transactional, missing-transaction: valid'
    - 'transactional, open-transaction: TransactionalId = $unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 49
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'transactional, open-transaction: TransactionalId = null'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 53
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Records = $batch:base-offset'
    - 'written-topic: TopicData.PartitionData.Records = $batch:control'
    - 'written-topic: TopicData.PartitionData.Records = $batch:fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-fewer-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:gzip-more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:more-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:negative-sequence'
    - 'written-topic: TopicData.PartitionData.Records = $batch:no-records'
    - 'written-topic: TopicData.PartitionData.Records = $batch:wrong-last-offset'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 87
    Responses[0].PartitionResponses[0].LogStartOffset: 0
    Responses[0].TopicId: $topic_id
- cases:
    '13':
    - 'written-topic: TopicData.PartitionData.Records = $batch:truncated'
    - 'written-topic: TopicData.PartitionData.Records = $batch:twice'
    - 'written-topic: TopicData.PartitionData.Records empty'
    - 'written-topic: TopicData.PartitionData.Records unknown'
    - 'wrong-broker: TopicData.PartitionData.Records empty'
    - 'wrong-broker: TopicData.PartitionData.Records unknown'
  response:
    Responses.length: 1
    Responses[0].PartitionResponses.length: 1
    Responses[0].PartitionResponses[0].BaseOffset: -1
    Responses[0].PartitionResponses[0].ErrorCode: 87
    Responses[0].TopicId: $topic_id
- cases:
    3 4 5 6 7 8 9 10 11 12 13:
    - 'missing-topic: Acks zero'
    - 'wrong-broker: Acks zero'
  response:
    outcome: connection closed
- cases:
    3 4 5 6 7 8 9 10 11 12 13:
    - 'written-topic: Acks zero'
  response:
    outcome: no response
- cases:
    3 4 5 6 7 8 9 10 11 12 13:
    - 'missing-topic: TopicData empty'
    - 'missing-topic: TopicData.PartitionData empty'
    - 'written-topic: TopicData empty'
    - 'written-topic: TopicData.PartitionData empty'
    - 'wrong-broker: TopicData empty'
    - 'wrong-broker: TopicData.PartitionData empty'
  response: {}
