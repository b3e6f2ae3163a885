# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4:
    - 'any state, wrong-transaction-coordinator: valid'
  response:
    ErrorCode: 16
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4:
    - 'empty-transaction: TransactionalId empty'
  response:
    ErrorCode: 42
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1:
    - 'empty-transaction: ProducerEpoch maximum'
    - 'empty-transaction: ProducerEpoch minimum'
    - 'empty-transaction: ProducerEpoch negative'
    - 'empty-transaction: ProducerEpoch unknown'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1:
    - 'any state, aborted-transaction-v2: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    0 1:
    - 'any state, committed-transaction-v2: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1:
    - 'any state, fenced-transaction: valid'
  response:
    ErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4:
    - 'any state, missing-transaction: valid'
  response:
    ErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3 4:
    - 'empty-transaction: ProducerId maximum'
    - 'empty-transaction: ProducerId minimum'
    - 'empty-transaction: ProducerId negative'
    - 'empty-transaction: ProducerId unknown'
    - 'empty-transaction: ProducerId zero'
    - 'empty-transaction: TransactionalId maximum'
    - 'empty-transaction: TransactionalId unknown'
  response:
    ErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    2 3 4:
    - 'empty-transaction: ProducerEpoch maximum'
    - 'empty-transaction: ProducerEpoch minimum'
    - 'empty-transaction: ProducerEpoch negative'
    - 'empty-transaction: ProducerEpoch unknown'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    2 3 4:
    - 'any state, aborted-transaction-v2: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    2 3 4:
    - 'any state, committed-transaction-v2: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    2 3 4:
    - 'any state, fenced-transaction: valid'
  response:
    ErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3 4:
    - 'any state, aborted-transaction: valid'
    - 'any state, committed-transaction: valid'
    - 'any state, empty-transaction: valid'
    - 'empty-transaction: GroupId empty'
    - 'empty-transaction: GroupId maximum'
    - 'empty-transaction: GroupId unknown'
    - 'empty-transaction: ProducerEpoch zero'
    - 'empty-transaction: valid'
    3 4:
    - 'empty-transaction: unknown tag'
  response:
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3 4:
    - 'any state, open-transaction: valid'
  response:
    then.TransactionEpoch: 0
    then.TransactionPartitions: 2
    then.TransactionState: Ongoing
