# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Name maximum'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $length:32767
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 3
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'any state, wrong-transaction-coordinator: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 16
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 16
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions[0] negative'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: -1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 55
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions[0] minimum'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: -2147483648
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 55
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions[0] maximum'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 2147483647
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 55
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions[0] unknown'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 7
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 55
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTransactionalId empty'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 42
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 42
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1:
    - 'empty-transaction: V3AndBelowProducerEpoch maximum'
    - 'empty-transaction: V3AndBelowProducerEpoch minimum'
    - 'empty-transaction: V3AndBelowProducerEpoch negative'
    - 'empty-transaction: V3AndBelowProducerEpoch unknown'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 47
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 47
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1:
    - 'any state, aborted-transaction-v2: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 47
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    0 1:
    - 'any state, committed-transaction-v2: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 47
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    0 1:
    - 'any state, fenced-transaction: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 47
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 47
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'any state, missing-transaction: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 49
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: ''
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowProducerId maximum'
    - 'empty-transaction: V3AndBelowProducerId minimum'
    - 'empty-transaction: V3AndBelowProducerId negative'
    - 'empty-transaction: V3AndBelowProducerId unknown'
    - 'empty-transaction: V3AndBelowProducerId zero'
    - 'empty-transaction: V3AndBelowTransactionalId maximum'
    - 'empty-transaction: V3AndBelowTransactionalId unknown'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 49
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 49
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    2 3:
    - 'empty-transaction: V3AndBelowProducerEpoch maximum'
    - 'empty-transaction: V3AndBelowProducerEpoch minimum'
    - 'empty-transaction: V3AndBelowProducerEpoch negative'
    - 'empty-transaction: V3AndBelowProducerEpoch unknown'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 90
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 90
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    2 3:
    - 'any state, aborted-transaction-v2: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 90
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteAbort
- cases:
    2 3:
    - 'any state, committed-transaction-v2: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 90
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: CompleteCommit
- cases:
    2 3:
    - 'any state, fenced-transaction: valid'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 90
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 90
    then.TransactionEpoch: 1
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'any state, aborted-transaction: valid'
    - 'any state, committed-transaction: valid'
    - 'any state, empty-transaction: valid'
    - 'any state, open-transaction: valid'
    - 'empty-transaction: V3AndBelowProducerEpoch zero'
    - 'empty-transaction: valid'
    '3':
    - 'empty-transaction: unknown tag'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 2
    then.TransactionState: Ongoing
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions repeated'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    then.TransactionEpoch: 0
    then.TransactionPartitions: 1
    then.TransactionState: Ongoing
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Partitions empty'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $topic
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Ongoing
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Name unknown'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].Name: $unknown
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 3
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics.Name empty'
  response:
    ResultsByTopicV3AndBelow.length: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode: 3
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[0].ResultsByPartition[1].PartitionErrorCode: 3
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Empty
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics repeated'
  response:
    ResultsByTopicV3AndBelow.length: 2
    ResultsByTopicV3AndBelow[0].Name: $topic
    ResultsByTopicV3AndBelow[0].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionIndex: 1
    ResultsByTopicV3AndBelow[1].Name: $topic
    ResultsByTopicV3AndBelow[1].ResultsByPartition.length: 2
    ResultsByTopicV3AndBelow[1].ResultsByPartition[0].PartitionIndex: 1
    then.TransactionEpoch: 0
    then.TransactionPartitions: 2
    then.TransactionState: Ongoing
- cases:
    0 1 2 3:
    - 'empty-transaction: V3AndBelowTopics empty'
  response:
    then.TransactionEpoch: 0
    then.TransactionPartitions: 0
    then.TransactionState: Ongoing
