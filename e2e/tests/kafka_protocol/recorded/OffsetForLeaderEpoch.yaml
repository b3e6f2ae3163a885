# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions.LeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EndOffset: 0
    Topics[0].Partitions[0].LeaderEpoch: -2147483648
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'shared-topic: valid'
    3 4:
    - 'shared-topic: ReplicaId maximum'
    - 'shared-topic: ReplicaId minimum'
    - 'shared-topic: ReplicaId unknown'
    - 'shared-topic: ReplicaId zero'
    '4':
    - 'shared-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EndOffset: 3
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions.Partition negative'
    - 'shared-topic: Topics.Partitions.Partition negative'
    - 'wrong-broker: Topics.Partitions.Partition negative'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].Partition: -1
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions.Partition minimum'
    - 'shared-topic: Topics.Partitions.Partition minimum'
    - 'wrong-broker: Topics.Partitions.Partition minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].Partition: -2147483648
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions.Partition maximum'
    - 'shared-topic: Topics.Partitions.Partition maximum'
    - 'wrong-broker: Topics.Partitions.Partition maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].Partition: 2147483647
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions.Partition unknown'
    - 'shared-topic: Topics.Partitions.Partition unknown'
    - 'wrong-broker: Topics.Partitions.Partition unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[0].Partition: 7
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Topic maximum'
    - 'shared-topic: Topics.Topic maximum'
    - 'wrong-broker: Topics.Topic maximum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Topic: $length:32767
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'missing-topic: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'missing-topic: Topics.Partitions.LeaderEpoch maximum'
    - 'missing-topic: Topics.Partitions.LeaderEpoch minimum'
    - 'missing-topic: Topics.Partitions.LeaderEpoch negative'
    - 'missing-topic: Topics.Partitions.LeaderEpoch unknown'
    - 'missing-topic: valid'
    3 4:
    - 'missing-topic: ReplicaId maximum'
    - 'missing-topic: ReplicaId minimum'
    - 'missing-topic: ReplicaId unknown'
    - 'missing-topic: ReplicaId zero'
    '4':
    - 'missing-topic: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Topic unknown'
    - 'shared-topic: Topics.Topic unknown'
    - 'wrong-broker: Topics.Topic unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Topic: $unknown
- cases:
    2 3 4:
    - 'missing-topic: Topics.Topic empty'
    - 'shared-topic: Topics.Topic empty'
    - 'wrong-broker: Topics.Topic empty'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
- cases:
    2 3 4:
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch unknown'
    - 'wrong-broker: Topics.Partitions.CurrentLeaderEpoch zero'
    - 'wrong-broker: Topics.Partitions.LeaderEpoch maximum'
    - 'wrong-broker: Topics.Partitions.LeaderEpoch minimum'
    - 'wrong-broker: Topics.Partitions.LeaderEpoch negative'
    - 'wrong-broker: Topics.Partitions.LeaderEpoch unknown'
    - 'wrong-broker: valid'
    3 4:
    - 'wrong-broker: ReplicaId maximum'
    - 'wrong-broker: ReplicaId minimum'
    - 'wrong-broker: ReplicaId unknown'
    - 'wrong-broker: ReplicaId zero'
    '4':
    - 'wrong-broker: unknown tag'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch minimum'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 74
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch maximum'
    - 'shared-topic: Topics.Partitions.CurrentLeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 75
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions.LeaderEpoch maximum'
    - 'shared-topic: Topics.Partitions.LeaderEpoch negative'
    - 'shared-topic: Topics.Partitions.LeaderEpoch unknown'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 1
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].EndOffset: 3
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Partitions[1].EndOffset: 3
    Topics[0].Partitions[1].LeaderEpoch: 0
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Partitions[1].ErrorCode: 3
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'wrong-broker: Topics.Partitions repeated'
  response:
    Topics.length: 1
    Topics[0].Partitions.length: 2
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[0].Partitions[1].ErrorCode: 6
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics.Partitions empty'
    - 'shared-topic: Topics.Partitions empty'
    - 'wrong-broker: Topics.Partitions empty'
  response:
    Topics.length: 1
    Topics[0].Topic: $topic
- cases:
    2 3 4:
    - 'shared-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].EndOffset: 3
    Topics[0].Partitions[0].LeaderEpoch: 0
    Topics[0].Topic: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].EndOffset: 3
    Topics[1].Partitions[0].LeaderEpoch: 0
    Topics[1].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 3
    Topics[0].Topic: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 3
    Topics[1].Topic: $topic
- cases:
    2 3 4:
    - 'wrong-broker: Topics repeated'
  response:
    Topics.length: 2
    Topics[0].Partitions.length: 1
    Topics[0].Partitions[0].ErrorCode: 6
    Topics[0].Topic: $topic
    Topics[1].Partitions.length: 1
    Topics[1].Partitions[0].ErrorCode: 6
    Topics[1].Topic: $topic
- cases:
    2 3 4:
    - 'missing-topic: Topics empty'
    - 'shared-topic: Topics empty'
    - 'wrong-broker: Topics empty'
  response: {}
