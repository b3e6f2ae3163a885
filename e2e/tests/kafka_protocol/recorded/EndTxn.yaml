# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4 5:
    - 'abort, wrong-transaction-coordinator: valid'
    - 'commit, wrong-transaction-coordinator: valid'
  response:
    ErrorCode: 16
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'open-transaction: TransactionalId empty'
  response:
    ErrorCode: 42
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1:
    - 'open-transaction: ProducerEpoch maximum'
    - 'open-transaction: ProducerEpoch minimum'
    - 'open-transaction: ProducerEpoch negative'
    - 'open-transaction: ProducerEpoch unknown'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1:
    - 'abort, aborted-transaction-v2: valid'
    - 'commit, aborted-transaction-v2: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    0 1:
    - 'abort, committed-transaction-v2: valid'
    - 'commit, committed-transaction-v2: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1:
    - 'abort, fenced-transaction: valid'
    - 'commit, fenced-transaction: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4 5:
    - 'commit, aborted-transaction: valid'
  response:
    ErrorCode: 48
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    0 1 2 3 4:
    - 'abort, committed-transaction: valid'
    '5':
    - 'commit, committed-transaction: valid'
  response:
    ErrorCode: 48
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1 2 3 4:
    - 'abort, empty-transaction: valid'
    0 1 2 3 4 5:
    - 'commit, empty-transaction: valid'
  response:
    ErrorCode: 48
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    '5':
    - 'commit, aborted-transaction-v2: valid'
  response:
    ErrorCode: 48
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    '5':
    - 'abort, committed-transaction-v2: valid'
  response:
    ErrorCode: 48
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1 2 3 4 5:
    - 'abort, missing-transaction: valid'
    - 'commit, missing-transaction: valid'
  response:
    ErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4 5:
    - 'open-transaction: ProducerId maximum'
    - 'open-transaction: ProducerId minimum'
    - 'open-transaction: ProducerId negative'
    - 'open-transaction: ProducerId unknown'
    - 'open-transaction: ProducerId zero'
    - 'open-transaction: TransactionalId maximum'
    - 'open-transaction: TransactionalId unknown'
  response:
    ErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    2 3 4 5:
    - 'open-transaction: ProducerEpoch maximum'
    - 'open-transaction: ProducerEpoch minimum'
    - 'open-transaction: ProducerEpoch negative'
    - 'open-transaction: ProducerEpoch unknown'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    2 3 4:
    - 'abort, aborted-transaction-v2: valid'
    - 'commit, aborted-transaction-v2: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    2 3 4:
    - 'abort, committed-transaction-v2: valid'
    - 'commit, committed-transaction-v2: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    2 3 4 5:
    - 'abort, fenced-transaction: valid'
    - 'commit, fenced-transaction: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    '5':
    - 'abort, aborted-transaction-v2: valid'
    - 'abort, aborted-transaction: valid'
    - 'abort, committed-transaction: valid'
    - 'abort, empty-transaction: valid'
    - 'abort, open-transaction: valid'
    - 'open-transaction: Committed false'
  response:
    ProducerEpoch: 1
    ProducerId: set
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    '5':
    - 'commit, committed-transaction-v2: valid'
    - 'commit, open-transaction: valid'
    - 'open-transaction: ProducerEpoch zero'
    - 'open-transaction: unknown tag'
    - 'open-transaction: valid'
  response:
    ProducerEpoch: 1
    ProducerId: set
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1 2 3 4:
    - 'abort, aborted-transaction: valid'
    - 'abort, open-transaction: valid'
    - 'open-transaction: Committed false'
  response:
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    0 1 2 3 4:
    - 'commit, committed-transaction: valid'
    - 'commit, open-transaction: valid'
    - 'open-transaction: ProducerEpoch zero'
    - 'open-transaction: valid'
    3 4:
    - 'open-transaction: unknown tag'
  response:
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
