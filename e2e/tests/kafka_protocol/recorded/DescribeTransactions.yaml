# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'aborted-transaction-v2: TransactionalIds[0] maximum'
    - 'aborted-transaction: TransactionalIds[0] maximum'
    - 'committed-transaction-v2: TransactionalIds[0] maximum'
    - 'committed-transaction: TransactionalIds[0] maximum'
    - 'empty-transaction: TransactionalIds[0] maximum'
    - 'fenced-transaction: TransactionalIds[0] maximum'
    - 'missing-transaction: TransactionalIds[0] maximum'
    - 'open-transaction: TransactionalIds[0] maximum'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 105
    TransactionStates[0].TransactionalId: $length:32767
- cases:
    '0':
    - 'missing-transaction: unknown tag'
    - 'missing-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 105
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'aborted-transaction-v2: TransactionalIds[0] unknown'
    - 'aborted-transaction: TransactionalIds[0] unknown'
    - 'committed-transaction-v2: TransactionalIds[0] unknown'
    - 'committed-transaction: TransactionalIds[0] unknown'
    - 'empty-transaction: TransactionalIds[0] unknown'
    - 'fenced-transaction: TransactionalIds[0] unknown'
    - 'missing-transaction: TransactionalIds[0] unknown'
    - 'open-transaction: TransactionalIds[0] unknown'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 105
    TransactionStates[0].TransactionalId: $unknown
- cases:
    '0':
    - 'wrong-transaction-coordinator: TransactionalIds[0] maximum'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 16
    TransactionStates[0].TransactionalId: $length:32767
- cases:
    '0':
    - 'wrong-transaction-coordinator: unknown tag'
    - 'wrong-transaction-coordinator: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 16
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'wrong-transaction-coordinator: TransactionalIds[0] unknown'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 16
    TransactionStates[0].TransactionalId: $unknown
- cases:
    '0':
    - 'aborted-transaction-v2: TransactionalIds[0] empty'
    - 'aborted-transaction: TransactionalIds[0] empty'
    - 'committed-transaction-v2: TransactionalIds[0] empty'
    - 'committed-transaction: TransactionalIds[0] empty'
    - 'empty-transaction: TransactionalIds[0] empty'
    - 'fenced-transaction: TransactionalIds[0] empty'
    - 'missing-transaction: TransactionalIds[0] empty'
    - 'open-transaction: TransactionalIds[0] empty'
    - 'wrong-transaction-coordinator: TransactionalIds[0] empty'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ErrorCode: 42
- cases:
    '0':
    - 'aborted-transaction-v2: unknown tag'
    - 'aborted-transaction-v2: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteAbort
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'committed-transaction-v2: unknown tag'
    - 'committed-transaction-v2: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteCommit
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'fenced-transaction: unknown tag'
    - 'fenced-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: -1
    TransactionStates[0].TransactionState: Empty
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'open-transaction: unknown tag'
    - 'open-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].Topics.length: 1
    TransactionStates[0].Topics[0].Partitions:
    - 0
    TransactionStates[0].Topics[0].Topic: $topic
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: Ongoing
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'aborted-transaction: unknown tag'
    - 'aborted-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteAbort
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'committed-transaction: unknown tag'
    - 'committed-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteCommit
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'empty-transaction: unknown tag'
    - 'empty-transaction: valid'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: -1
    TransactionStates[0].TransactionState: Empty
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
- cases:
    '0':
    - 'missing-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ErrorCode: 105
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ErrorCode: 105
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'wrong-transaction-coordinator: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ErrorCode: 16
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ErrorCode: 16
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'aborted-transaction-v2: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteAbort
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerEpoch: 1
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: set
    TransactionStates[1].TransactionState: CompleteAbort
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'committed-transaction-v2: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteCommit
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerEpoch: 1
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: set
    TransactionStates[1].TransactionState: CompleteCommit
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'fenced-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerEpoch: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: -1
    TransactionStates[0].TransactionState: Empty
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerEpoch: 1
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: -1
    TransactionStates[1].TransactionState: Empty
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'open-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerId: set
    TransactionStates[0].Topics.length: 1
    TransactionStates[0].Topics[0].Partitions:
    - 0
    TransactionStates[0].Topics[0].Topic: $topic
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: Ongoing
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerId: set
    TransactionStates[1].Topics.length: 1
    TransactionStates[1].Topics[0].Partitions:
    - 0
    TransactionStates[1].Topics[0].Topic: $topic
    TransactionStates[1].TransactionStartTimeMs: set
    TransactionStates[1].TransactionState: Ongoing
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'aborted-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteAbort
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: set
    TransactionStates[1].TransactionState: CompleteAbort
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'committed-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: set
    TransactionStates[0].TransactionState: CompleteCommit
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: set
    TransactionStates[1].TransactionState: CompleteCommit
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'empty-transaction: TransactionalIds repeated'
  response:
    TransactionStates.length: 2
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionStartTimeMs: -1
    TransactionStates[0].TransactionState: Empty
    TransactionStates[0].TransactionTimeoutMs: 900000
    TransactionStates[0].TransactionalId: $transaction
    TransactionStates[1].ProducerId: set
    TransactionStates[1].TransactionStartTimeMs: -1
    TransactionStates[1].TransactionState: Empty
    TransactionStates[1].TransactionTimeoutMs: 900000
    TransactionStates[1].TransactionalId: $transaction
- cases:
    '0':
    - 'aborted-transaction-v2: TransactionalIds empty'
    - 'aborted-transaction: TransactionalIds empty'
    - 'committed-transaction-v2: TransactionalIds empty'
    - 'committed-transaction: TransactionalIds empty'
    - 'empty-transaction: TransactionalIds empty'
    - 'fenced-transaction: TransactionalIds empty'
    - 'missing-transaction: TransactionalIds empty'
    - 'open-transaction: TransactionalIds empty'
    - 'wrong-transaction-coordinator: TransactionalIds empty'
  response: {}
