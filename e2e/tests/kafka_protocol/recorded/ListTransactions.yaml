# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '2':
    - 'open-transaction: TransactionalIdPattern = ('
  response:
    ErrorCode: 128
- cases:
    0 1 2:
    - 'aborted-transaction: unknown tag'
    - 'aborted-transaction: valid'
    1 2:
    - 'aborted-transaction: DurationFilter minimum'
    '2':
    - 'aborted-transaction: TransactionalIdPattern empty'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionState: CompleteAbort
    TransactionStates[0].TransactionalId: $transaction
- cases:
    0 1 2:
    - 'committed-transaction: unknown tag'
    - 'committed-transaction: valid'
    1 2:
    - 'committed-transaction: DurationFilter minimum'
    '2':
    - 'committed-transaction: TransactionalIdPattern empty'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionState: CompleteCommit
    TransactionStates[0].TransactionalId: $transaction
- cases:
    0 1 2:
    - 'empty-transaction: unknown tag'
    - 'empty-transaction: valid'
    1 2:
    - 'empty-transaction: DurationFilter minimum'
    '2':
    - 'empty-transaction: TransactionalIdPattern empty'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionState: Empty
    TransactionStates[0].TransactionalId: $transaction
- cases:
    0 1 2:
    - 'open-transaction: ProducerIdFilters = [$producer_id]'
    - 'open-transaction: StateFilters = [Ongoing]'
    - 'open-transaction: unknown tag'
    - 'open-transaction: valid'
    1 2:
    - 'open-transaction: DurationFilter minimum'
    '2':
    - 'open-transaction: TransactionalIdPattern = transaction-[0-9]+'
    - 'open-transaction: TransactionalIdPattern empty'
  response:
    TransactionStates.length: 1
    TransactionStates[0].ProducerId: set
    TransactionStates[0].TransactionState: Ongoing
    TransactionStates[0].TransactionalId: $transaction
- cases:
    0 1 2:
    - 'aborted-transaction: StateFilters repeated'
    - 'committed-transaction: StateFilters repeated'
    - 'empty-transaction: StateFilters repeated'
    - 'open-transaction: StateFilters repeated'
  response:
    UnknownStateFilters:
    - ''
- cases:
    0 1 2:
    - 'open-transaction: StateFilters = [ongoing]'
  response:
    UnknownStateFilters:
    - ongoing
- cases:
    0 1 2:
    - 'aborted-transaction: ProducerIdFilters repeated'
    - 'aborted-transaction: ProducerIdFilters[0] maximum'
    - 'aborted-transaction: ProducerIdFilters[0] minimum'
    - 'aborted-transaction: ProducerIdFilters[0] negative'
    - 'aborted-transaction: ProducerIdFilters[0] unknown'
    - 'committed-transaction: ProducerIdFilters repeated'
    - 'committed-transaction: ProducerIdFilters[0] maximum'
    - 'committed-transaction: ProducerIdFilters[0] minimum'
    - 'committed-transaction: ProducerIdFilters[0] negative'
    - 'committed-transaction: ProducerIdFilters[0] unknown'
    - 'empty-transaction: ProducerIdFilters repeated'
    - 'empty-transaction: ProducerIdFilters[0] maximum'
    - 'empty-transaction: ProducerIdFilters[0] minimum'
    - 'empty-transaction: ProducerIdFilters[0] negative'
    - 'empty-transaction: ProducerIdFilters[0] unknown'
    - 'open-transaction: ProducerIdFilters repeated'
    - 'open-transaction: ProducerIdFilters[0] maximum'
    - 'open-transaction: ProducerIdFilters[0] minimum'
    - 'open-transaction: ProducerIdFilters[0] negative'
    - 'open-transaction: ProducerIdFilters[0] unknown'
    - 'open-transaction: StateFilters = [Dead,PrepareEpochFence]'
    - 'open-transaction: StateFilters = [Empty]'
    1 2:
    - 'aborted-transaction: DurationFilter maximum'
    - 'committed-transaction: DurationFilter maximum'
    - 'empty-transaction: DurationFilter maximum'
    - 'open-transaction: DurationFilter maximum'
    '2':
    - 'aborted-transaction: TransactionalIdPattern maximum'
    - 'aborted-transaction: TransactionalIdPattern unknown'
    - 'committed-transaction: TransactionalIdPattern maximum'
    - 'committed-transaction: TransactionalIdPattern unknown'
    - 'empty-transaction: TransactionalIdPattern maximum'
    - 'empty-transaction: TransactionalIdPattern unknown'
    - 'open-transaction: TransactionalIdPattern = transaction'
    - 'open-transaction: TransactionalIdPattern maximum'
    - 'open-transaction: TransactionalIdPattern unknown'
  response: {}
