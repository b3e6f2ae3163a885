# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4:
    - 'shared-topic: TransactionalId maximum'
    - 'shared-topic: TransactionalId unknown'
  response:
    ErrorCode: 16
    ProducerEpoch: -1
- cases:
    0 1 2 3 4:
    - 'shared-topic: TransactionalId empty'
    3 4:
    - 'shared-topic: ProducerEpoch maximum'
    - 'shared-topic: ProducerEpoch minimum'
    - 'shared-topic: ProducerEpoch unknown'
    - 'shared-topic: ProducerEpoch zero'
    - 'shared-topic: ProducerId maximum'
    - 'shared-topic: ProducerId minimum'
    - 'shared-topic: ProducerId unknown'
    - 'shared-topic: ProducerId zero'
  response:
    ErrorCode: 42
    ProducerEpoch: -1
- cases:
    0 1 2 3 4:
    - 'shared-topic: TransactionTimeoutMs maximum'
    - 'shared-topic: TransactionTimeoutMs minimum'
    - 'shared-topic: TransactionTimeoutMs negative'
    - 'shared-topic: TransactionTimeoutMs unknown'
    - 'shared-topic: TransactionTimeoutMs zero'
    - 'shared-topic: valid'
    2 3 4:
    - 'shared-topic: unknown tag'
    3 4:
    - 'known producer, shared-topic: valid'
  response:
    ProducerId: set
