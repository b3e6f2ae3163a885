# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4 5:
    - 'successor, wrong-transaction-coordinator: valid'
    3 4 5:
    - 'known producer, wrong-transaction-coordinator: valid'
  response:
    ErrorCode: 16
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'missing-transaction: TransactionalId empty'
    3 4 5:
    - 'idempotent, missing-transaction: ProducerEpoch maximum'
    - 'idempotent, missing-transaction: ProducerEpoch minimum'
    - 'idempotent, missing-transaction: ProducerEpoch unknown'
    - 'idempotent, missing-transaction: ProducerEpoch zero'
    - 'idempotent, missing-transaction: ProducerId maximum'
    - 'idempotent, missing-transaction: ProducerId minimum'
    - 'idempotent, missing-transaction: ProducerId unknown'
    - 'idempotent, missing-transaction: ProducerId zero'
    - 'missing-transaction: ProducerEpoch maximum'
    - 'missing-transaction: ProducerEpoch minimum'
    - 'missing-transaction: ProducerEpoch unknown'
    - 'missing-transaction: ProducerEpoch zero'
    - 'missing-transaction: ProducerId maximum'
    - 'missing-transaction: ProducerId minimum'
    - 'missing-transaction: ProducerId unknown'
    - 'missing-transaction: ProducerId zero'
  response:
    ErrorCode: 42
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'empty-transaction: TransactionalId empty'
    3 4 5:
    - 'empty-transaction: ProducerEpoch maximum'
    - 'empty-transaction: ProducerEpoch minimum'
    - 'empty-transaction: ProducerEpoch unknown'
    - 'empty-transaction: ProducerEpoch zero'
    - 'empty-transaction: ProducerId maximum'
    - 'empty-transaction: ProducerId minimum'
    - 'empty-transaction: ProducerId unknown'
    - 'empty-transaction: ProducerId zero'
  response:
    ErrorCode: 42
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    '3':
    - 'known producer, open-transaction: ProducerId = 0'
  response:
    ErrorCode: 47
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    '3':
    - 'known producer, fenced-transaction: valid'
  response:
    ErrorCode: 47
    ProducerEpoch: -1
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'missing-transaction: TransactionTimeoutMs = 900001'
    - 'missing-transaction: TransactionTimeoutMs maximum'
    - 'missing-transaction: TransactionTimeoutMs minimum'
    - 'missing-transaction: TransactionTimeoutMs negative'
    - 'missing-transaction: TransactionTimeoutMs zero'
  response:
    ErrorCode: 50
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'empty-transaction: TransactionTimeoutMs maximum'
    - 'empty-transaction: TransactionTimeoutMs minimum'
    - 'empty-transaction: TransactionTimeoutMs negative'
    - 'empty-transaction: TransactionTimeoutMs zero'
  response:
    ErrorCode: 50
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'successor, open-transaction: valid'
    3 4 5:
    - 'known producer, open-transaction: ProducerEpoch = 7'
    - 'known producer, open-transaction: valid'
  response:
    ErrorCode: 51
    ProducerEpoch: -1
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    4 5:
    - 'known producer, open-transaction: ProducerId = 0'
  response:
    ErrorCode: 90
    ProducerEpoch: -1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    4 5:
    - 'known producer, fenced-transaction: valid'
  response:
    ErrorCode: 90
    ProducerEpoch: -1
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'empty-transaction: TransactionTimeoutMs unknown'
    - 'empty-transaction: valid'
    - 'successor, aborted-transaction: valid'
    - 'successor, committed-transaction: valid'
    - 'successor, empty-transaction: valid'
    2 3 4 5:
    - 'empty-transaction: unknown tag'
    3 4 5:
    - 'known producer, aborted-transaction-v2: valid'
    - 'known producer, aborted-transaction: valid'
    - 'known producer, committed-transaction-v2: valid'
    - 'known producer, committed-transaction: valid'
    - 'known producer, empty-transaction: valid'
  response:
    ProducerEpoch: 1
    ProducerId: set
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'successor, aborted-transaction-v2: valid'
    - 'successor, committed-transaction-v2: valid'
    - 'successor, fenced-transaction: valid'
  response:
    ProducerEpoch: 2
    ProducerId: set
    then.TransactionEpoch: 2
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'idempotent, missing-transaction: TransactionTimeoutMs maximum'
    - 'idempotent, missing-transaction: TransactionTimeoutMs minimum'
    - 'idempotent, missing-transaction: TransactionTimeoutMs negative'
    - 'idempotent, missing-transaction: TransactionTimeoutMs unknown'
    - 'idempotent, missing-transaction: TransactionTimeoutMs zero'
    - 'idempotent, missing-transaction: valid'
    - 'missing-transaction: TransactionalId maximum'
    - 'missing-transaction: TransactionalId null'
    - 'missing-transaction: TransactionalId unknown'
    2 3 4 5:
    - 'idempotent, missing-transaction: unknown tag'
  response:
    ProducerId: set
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'empty-transaction: TransactionalId maximum'
    - 'empty-transaction: TransactionalId null'
    - 'empty-transaction: TransactionalId unknown'
    - 'missing-transaction: TransactionTimeoutMs = 900000'
    - 'missing-transaction: TransactionTimeoutMs unknown'
    - 'missing-transaction: valid'
    - 'successor, missing-transaction: valid'
    2 3 4 5:
    - 'missing-transaction: unknown tag'
    3 4 5:
    - 'known producer, missing-transaction: valid'
  response:
    ProducerId: set
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    3 4 5:
    - 'known producer, open-transaction: TransactionalId = null'
  response:
    ProducerId: set
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
