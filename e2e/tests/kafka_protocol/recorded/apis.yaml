# The APIs of Apache Kafka, recorded by the test in ../missing.rs. Do not edit.
- name: Produce
  key: 0
  min_version: 0
  max_version: 13
- name: Fetch
  key: 1
  min_version: 4
  max_version: 18
- name: ListOffsets
  key: 2
  min_version: 1
  max_version: 11
- name: Metadata
  key: 3
  min_version: 0
  max_version: 13
- name: OffsetCommit
  key: 8
  min_version: 2
  max_version: 10
- name: OffsetFetch
  key: 9
  min_version: 1
  max_version: 10
- name: FindCoordinator
  key: 10
  min_version: 0
  max_version: 6
- name: JoinGroup
  key: 11
  min_version: 0
  max_version: 9
- name: Heartbeat
  key: 12
  min_version: 0
  max_version: 4
- name: LeaveGroup
  key: 13
  min_version: 0
  max_version: 5
- name: SyncGroup
  key: 14
  min_version: 0
  max_version: 5
- name: DescribeGroups
  key: 15
  min_version: 0
  max_version: 6
- name: ListGroups
  key: 16
  min_version: 0
  max_version: 5
- name: SaslHandshake
  key: 17
  min_version: 0
  max_version: 1
- name: ApiVersions
  key: 18
  min_version: 0
  max_version: 5
- name: CreateTopics
  key: 19
  min_version: 2
  max_version: 7
- name: DeleteTopics
  key: 20
  min_version: 1
  max_version: 6
- name: DeleteRecords
  key: 21
  min_version: 0
  max_version: 2
- name: InitProducerId
  key: 22
  min_version: 0
  max_version: 5
- name: OffsetForLeaderEpoch
  key: 23
  min_version: 2
  max_version: 4
- name: AddPartitionsToTxn
  key: 24
  min_version: 0
  max_version: 5
- name: AddOffsetsToTxn
  key: 25
  min_version: 0
  max_version: 4
- name: EndTxn
  key: 26
  min_version: 0
  max_version: 5
- name: WriteTxnMarkers
  key: 27
  min_version: 1
  max_version: 2
- name: TxnOffsetCommit
  key: 28
  min_version: 0
  max_version: 6
- name: DescribeAcls
  key: 29
  min_version: 1
  max_version: 3
- name: CreateAcls
  key: 30
  min_version: 1
  max_version: 3
- name: DeleteAcls
  key: 31
  min_version: 1
  max_version: 3
- name: DescribeConfigs
  key: 32
  min_version: 1
  max_version: 4
- name: AlterConfigs
  key: 33
  min_version: 0
  max_version: 2
- name: AlterReplicaLogDirs
  key: 34
  min_version: 1
  max_version: 2
- name: DescribeLogDirs
  key: 35
  min_version: 1
  max_version: 5
- name: SaslAuthenticate
  key: 36
  min_version: 0
  max_version: 2
- name: CreatePartitions
  key: 37
  min_version: 0
  max_version: 3
- name: CreateDelegationToken
  key: 38
  min_version: 1
  max_version: 3
- name: RenewDelegationToken
  key: 39
  min_version: 1
  max_version: 2
- name: ExpireDelegationToken
  key: 40
  min_version: 1
  max_version: 2
- name: DescribeDelegationToken
  key: 41
  min_version: 1
  max_version: 3
- name: DeleteGroups
  key: 42
  min_version: 0
  max_version: 3
- name: ElectLeaders
  key: 43
  min_version: 0
  max_version: 2
- name: IncrementalAlterConfigs
  key: 44
  min_version: 0
  max_version: 1
- name: AlterPartitionReassignments
  key: 45
  min_version: 0
  max_version: 1
- name: ListPartitionReassignments
  key: 46
  min_version: 0
  max_version: 0
- name: OffsetDelete
  key: 47
  min_version: 0
  max_version: 0
- name: DescribeClientQuotas
  key: 48
  min_version: 0
  max_version: 1
- name: AlterClientQuotas
  key: 49
  min_version: 0
  max_version: 1
- name: DescribeUserScramCredentials
  key: 50
  min_version: 0
  max_version: 0
- name: AlterUserScramCredentials
  key: 51
  min_version: 0
  max_version: 0
- name: DescribeQuorum
  key: 55
  min_version: 0
  max_version: 2
- name: UpdateFeatures
  key: 57
  min_version: 0
  max_version: 2
- name: DescribeCluster
  key: 60
  min_version: 0
  max_version: 2
- name: DescribeProducers
  key: 61
  min_version: 0
  max_version: 0
- name: UnregisterBroker
  key: 64
  min_version: 0
  max_version: 0
- name: DescribeTransactions
  key: 65
  min_version: 0
  max_version: 0
- name: ListTransactions
  key: 66
  min_version: 0
  max_version: 2
- name: ConsumerGroupHeartbeat
  key: 68
  min_version: 0
  max_version: 1
- name: ConsumerGroupDescribe
  key: 69
  min_version: 0
  max_version: 1
- name: ListConfigResources
  key: 74
  min_version: 0
  max_version: 1
- name: DescribeTopicPartitions
  key: 75
  min_version: 0
  max_version: 0
- name: ShareGroupHeartbeat
  key: 76
  min_version: 1
  max_version: 1
- name: ShareGroupDescribe
  key: 77
  min_version: 1
  max_version: 1
- name: ShareFetch
  key: 78
  min_version: 1
  max_version: 2
- name: ShareAcknowledge
  key: 79
  min_version: 1
  max_version: 2
- name: AddRaftVoter
  key: 80
  min_version: 0
  max_version: 1
- name: RemoveRaftVoter
  key: 81
  min_version: 0
  max_version: 0
- name: InitializeShareGroupState
  key: 83
  min_version: 0
  max_version: 0
- name: ReadShareGroupState
  key: 84
  min_version: 0
  max_version: 0
- name: WriteShareGroupState
  key: 85
  min_version: 0
  max_version: 1
- name: DeleteShareGroupState
  key: 86
  min_version: 0
  max_version: 0
- name: ReadShareGroupStateSummary
  key: 87
  min_version: 0
  max_version: 1
- name: StreamsGroupHeartbeat
  key: 88
  min_version: 0
  max_version: 1
- name: StreamsGroupDescribe
  key: 89
  min_version: 0
  max_version: 1
- name: DescribeShareGroupOffsets
  key: 90
  min_version: 0
  max_version: 1
- name: AlterShareGroupOffsets
  key: 91
  min_version: 0
  max_version: 0
- name: DeleteShareGroupOffsets
  key: 92
  min_version: 0
  max_version: 0
- name: StreamsGroupTopologyDescriptionUpdate
  key: 93
  min_version: 0
  max_version: 0
- name: UnregisterController
  key: 94
  min_version: 0
  max_version: 0
