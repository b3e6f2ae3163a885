# A valid request for each API, and the states in which it is sent. api.rs describes the keys, state.rs the states.
# The APIs run in this order: those that list all topics or groups come before those that create many.

- api: ApiVersions
  versions: 0-4
  varies: [FinalizedFeaturesEpoch]
  requests:
    - states: [shared-topic]
      body: {ClientSoftwareName: differential, ClientSoftwareVersion: "1.0"}
      values:
        /ClientSoftwareName: [two words, -leading]

- api: DescribeTopicPartitions
  versions: "0"
  varies: [TopicId]
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {Topics: [{Name: $topic}]}
      values:
        /Topics/0/Name: [".", "..", a b, a/b, é, "$length:249", "$length:250", __consumer_offsets]
        /ResponsePartitionLimit: [1, 2]
    - name: cursor
      states: [shared-topic]
      body: {Topics: [{Name: written}, {Name: $topic}], ResponsePartitionLimit: 2, Cursor: {TopicName: $topic, PartitionIndex: 1}}
      values:
        /ResponsePartitionLimit: [3]
        /Cursor/TopicName: [written]
        /Cursor/PartitionIndex: [2]
      # Kafka's next cursor overflows to a negative partition.
      skip: &overflow [Cursor.PartitionIndex maximum]
    - name: all topics
      states: [shared-topic]
      body: {ResponsePartitionLimit: 2, Cursor: {TopicName: $topic, PartitionIndex: 1}}
      values:
        /Cursor/TopicName: [t, written, z]
      skip: *overflow

- api: Metadata
  versions: 0-12
  varies: [ClusterId, ControllerId, TopicId]
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {Topics: [{Name: $topic}]}
      values:
        /Topics/0/Name: [".", "..", a b, a/b, é, "$length:249", "$length:250", __consumer_offsets]
    - name: by id
      versions: 10-12
      states: [shared-topic, missing-topic]
      body: {Topics: [{Name: null, TopicId: $topic_id}]}

- api: DescribeCluster
  versions: 0-2
  varies: [ClusterId, ControllerId]
  requests:
    - states: [shared-topic]
      body: {}
      values:
        /EndpointType: [2]

- api: DescribeQuorum
  versions: 0-2
  varies: [LeaderId, LeaderEpoch, HighWatermark, LogEndOffset, LastFetchTimestamp, LastCaughtUpTimestamp, Listeners]
  requests:
    - states: [shared-topic]
      body: {Topics: [{TopicName: __cluster_metadata, Partitions: [{}]}]}

- api: DescribeLogDirs
  versions: 1-4
  varies: [LogDir, TotalBytes, UsableBytes]
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {Topics: [{Topic: $topic, Partitions: [0]}]}

- api: AlterReplicaLogDirs
  versions: 1-2
  requests:
    - states: [shared-topic, missing-topic]
      body: {Dirs: [{Path: $log_dir, Topics: [{Name: $topic, Partitions: [0]}]}]}

- api: ListConfigResources
  versions: 0-1
  requests:
    - states: [shared-topic, group-settings]
      body: {ResourceTypes: [32]}
      values:
        /ResourceTypes/0: [2, 4, 8, 16]

- api: DescribeConfigs
  versions: 1-4
  varies: [Documentation]
  requests:
    - name: topic
      states: [shared-topic, missing-topic]
      body:
        IncludeSynonyms: true
        Resources: [{ResourceType: 2, ResourceName: $topic, ConfigurationKeys: [retention.ms, cleanup.policy]}]
    - name: broker
      states: [shared-topic, wrong-broker]
      body:
        Resources:
          - ResourceType: 4
            ResourceName: "1"
            ConfigurationKeys: [min.insync.replicas, log.retention.hours, log.retention.bytes, log.cleanup.policy,
              offsets.retention.minutes, broker.id, broker.rack, message.max.bytes, auto.create.topics.enable]
      values:
        /Resources/0/ResourceName: ["77"]
      # Kafka lists 340 settings, with paths and ports.
      skip: [Resources.ConfigurationKeys null, Resources.ConfigurationKeys empty]
    - name: group
      states: [group-settings, shared-topic]
      body:
        IncludeSynonyms: true
        Resources: [{ResourceType: 32, ResourceName: $group, ConfigurationKeys: [consumer.session.timeout.ms, consumer.heartbeat.interval.ms]}]
      values_only: true
      values:
        /Resources/0/ResourceName: [""]
        /Resources/0/ConfigurationKeys: [null]

- api: DescribeProducers
  versions: "0"
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {Topics: [{Name: $topic, PartitionIndexes: [0]}]}

- api: ElectLeaders
  versions: 0-2
  requests:
    - states: [shared-topic, missing-topic]
      body: {TopicPartitions: [{Topic: $topic, Partitions: [0]}]}
      values:
        /ElectionType: [1]
      # With an expired timeout, Kafka's controller races with its timer.
      skip: &expired [TimeoutMs zero, TimeoutMs negative, TimeoutMs minimum, TimeoutMs unknown]

- api: ListPartitionReassignments
  versions: "0"
  requests:
    - states: [shared-topic, missing-topic]
      body: {Topics: [{Name: $topic, PartitionIndexes: [0]}]}
      skip: *expired

- api: Fetch
  versions: 4-18
  varies: [SessionId]
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body:
        MaxWaitMs: 10
        MinBytes: 1
        Topics: [{Topic: $topic, TopicId: $topic_id, Partitions: [{PartitionMaxBytes: 1048576}]}]
      values:
        /IsolationLevel: [1]
        /Topics/0/Partitions/0/FetchOffset: [1, 3, 4]

- api: ListOffsets
  versions: 1-11
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {ReplicaId: -1, TimeoutMs: 60000, Topics: [{Name: $topic, Partitions: [{Timestamp: -1}]}]}
      values:
        /IsolationLevel: [1]
        /Topics/0/Partitions/0/Timestamp: [-2, -3, -4, -5, -6, -7, 1700000000001, 1700000000020, 1700000000021]
    - name: empty partition
      states: [shared-topic]
      body: {ReplicaId: -1, Topics: [{Name: $topic, Partitions: [{PartitionIndex: 1, Timestamp: -1}]}]}
      values_only: true
      values:
        /Topics/0/Partitions/0/Timestamp: [-2, -3, -4, -5, -6, 0]

- api: OffsetForLeaderEpoch
  versions: 2-4
  requests:
    - states: [shared-topic, missing-topic, wrong-broker]
      body: {ReplicaId: -1, Topics: [{Topic: $topic, Partitions: [{}]}]}

- api: Produce
  versions: 3-13
  varies: [BaseOffset, LogAppendTimeMs]
  requests:
    - states: [written-topic, missing-topic, wrong-broker]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, TopicId: $topic_id, PartitionData: [{Records: "$batch:valid"}]}]}
      values:
        /Acks: [1]
        /TopicData/0/PartitionData/0/Records:
          [$batch:twice, $batch:truncated, $batch:wrong-crc, $batch:trailing-bytes, $batch:base-offset, $batch:magic-3,
           $batch:claims-gzip, $batch:unknown-codec, $batch:append-time, $batch:control, $batch:fewer-records,
           $batch:more-records, $batch:wrong-last-offset, $batch:no-records, $batch:same-offsets,
           $batch:unset-max-timestamp, $batch:future-max-timestamp, $batch:future-record, $batch:first-sequence,
           $batch:later-sequence, $batch:negative-sequence, $batch:gzip-valid, $batch:gzip-fewer-records,
           $batch:gzip-more-records, $batch:gzip-same-offsets, $batch:gzip-unset-max-timestamp, $batch:gzip-future-record]
      # Kafka never responds.
      skip: [TopicData.PartitionData.Records null]
    - name: size limit
      versions: "12"
      states: [written-topic]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, PartitionData: [{Records: "$batch:largest"}]}]}
      values_only: true
      values:
        /TopicData/0/PartitionData/0/Records: [$batch:too-large]
    - name: append time
      versions: "12"
      states: [append-time-topic]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, PartitionData: [{Records: "$batch:valid"}]}]}
      values_only: true
      values:
        /TopicData/0/PartitionData/0/Records:
          [$batch:append-time, $batch:gzip-append-time, $batch:future-record, $batch:gzip-future-record, $batch:first-sequence]
    - name: record size
      versions: "12"
      states: [small-records-topic]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, PartitionData: [{Records: "$batch:gzip-record-of-1000"}]}]}
      values_only: true
      values:
        /TopicData/0/PartitionData/0/Records: [$batch:gzip-record-of-1001, $batch:record-of-1001]
    - name: null keys
      versions: 7-9
      states: [compacted-topic]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, PartitionData: [{Records: "$batch:null-keys"}]}]}
      values_only: true
    - name: keys
      versions: "12"
      states: [compacted-topic]
      body: {Acks: -1, TimeoutMs: 60000, TopicData: [{Name: $topic, PartitionData: [{Records: "$batch:gzip-null-keys"}]}]}
      values_only: true
      values:
        /TopicData/0/PartitionData/0/Records: [$batch:empty-keys, $batch:gzip-empty-keys]
    - name: transactional
      versions: 10-13
      states: [open-transaction, missing-transaction, empty-transaction, committed-transaction, committed-transaction-v2,
        fenced-transaction]
      body:
        TransactionalId: $transaction
        Acks: -1
        TimeoutMs: 60000
        TopicData: [{Name: $topic, TopicId: $topic_id, PartitionData: [{Records: "$batch:transactional"}]}]
      values_only: true
      values:
        /TransactionalId: [null, $unknown]
        /TopicData/0/PartitionData/0/Index: [1]

- api: FindCoordinator
  versions: 0-4
  varies: [NodeId, Port]
  requests:
    - states: [missing-group]
      body: {Key: $group, CoordinatorKeys: [$group]}
      values:
        /KeyType: [1]

- api: ListGroups
  versions: 0-5
  requests:
    - states: [stable-group, empty-group, abandoned-group, completing-group, rebalancing-group]
      body: {}
      values:
        /StatesFilter: [[Stable], [stable], [" Stable "], [Empty], [Empty, Stable]]
        /TypesFilter: [[classic], [Classic], [consumer]]
    - versions: 4-5
      states: &consumer-groups
        [consumer-group, static-consumer-group, away-consumer-group, abandoned-consumer-group, reconciling-consumer-group]
      body: {}
      values_only: true
      values:
        /TypesFilter: [[classic], [consumer]]
    - {versions: "5", states: &share-groups [share-group, empty-share-group], body: {}, values_only: true, values: {/TypesFilter: [[share], [consumer]]}}

- api: DescribeGroups
  versions: 0-6
  varies: [MemberId]
  requests:
    - states: &all-groups
        [stable-group, missing-group, empty-group, abandoned-group, completing-group, static-group, rebalancing-group,
         wrong-coordinator]
      body: {Groups: [$group]}
    - {versions: 5-6, states: [consumer-group], body: {Groups: [$group]}, values_only: true}
    - {versions: "5-6", states: *share-groups, body: {Groups: [$group]}, values_only: true}

- api: OffsetFetch
  versions: 1-10
  requests:
    - states: [empty-group, missing-group, rebalancing-group, wrong-coordinator]
      body:
        GroupId: $group
        Topics: [{Name: $topic, PartitionIndexes: [0, 1]}]
        Groups: [{GroupId: $group, Topics: [{Name: $topic, TopicId: $topic_id, PartitionIndexes: [0, 1]}]}]
    - versions: 9-10
      states: [consumer-group, abandoned-consumer-group]
      body: {Groups: [{GroupId: $group, MemberId: $member, MemberEpoch: $generation, Topics: null}]}
      values_only: true
      values:
        /Groups/0/MemberId: [null, "", $unknown]
        /Groups/0/MemberEpoch: [-1, 0, 2147483647]
    - {versions: "9", states: *share-groups, body: {Groups: [{GroupId: $group, Topics: [{Name: $topic, PartitionIndexes: [0]}]}]}, values_only: true}

- api: Heartbeat
  versions: 0-4
  requests:
    - states: *all-groups
      body: {GroupId: $group, GenerationId: $generation, MemberId: $member, GroupInstanceId: $instance}
    - {versions: "4", states: *share-groups, body: {GroupId: $group, MemberId: $member}, values_only: true}

- api: JoinGroup
  versions: 0-9
  varies: [MemberId, Leader, GenerationId]
  changes_group: true
  requests:
    - name: known member
      states: [stable-group, missing-group, completing-group, static-group, rebalancing-group, wrong-coordinator]
      body:
        GroupId: $group
        SessionTimeoutMs: 300000
        RebalanceTimeoutMs: 300000
        MemberId: $member
        GroupInstanceId: $instance
        ProtocolType: consumer
        Protocols: [{Name: range, Metadata: $subscription}]
      values:
        /SessionTimeoutMs: [5999, 6000, 1800000, 1800001]
      # With these timeouts the member is removed while its group is being inspected. Kafka never responds to a repeated protocol.
      skip: &join-skip
        [RebalanceTimeoutMs zero, RebalanceTimeoutMs negative, RebalanceTimeoutMs minimum, RebalanceTimeoutMs unknown, Protocols repeated]
    - name: new member
      states: [missing-group, empty-group, abandoned-group]
      body: &new-member
        GroupId: $group
        SessionTimeoutMs: 300000
        RebalanceTimeoutMs: 300000
        ProtocolType: consumer
        Protocols: [{Name: range, Metadata: $subscription}]
      skip: *join-skip
    - name: new member
      versions: 3-4
      states: [consumer-group, abandoned-consumer-group]
      body: *new-member
      values_only: true
      values:
        /ProtocolType: [connect]
    - {name: new member, versions: "3", states: *share-groups, body: *new-member, values_only: true}

- api: SyncGroup
  versions: 0-5
  changes_group: true
  requests:
    - states: [completing-group, missing-group, empty-group, stable-group, static-group, rebalancing-group, wrong-coordinator]
      body:
        GroupId: $group
        GenerationId: $generation
        MemberId: $member
        GroupInstanceId: $instance
        ProtocolType: consumer
        ProtocolName: range
        Assignments: [{MemberId: $member, Assignment: $assignment}]
    - {versions: "3", states: *share-groups, body: {GroupId: $group, MemberId: $member}, values_only: true}

- api: LeaveGroup
  versions: 0-5
  changes_group: true
  requests:
    - states: *all-groups
      body: {GroupId: $group, MemberId: $member, Members: [{MemberId: $member, GroupInstanceId: $instance}]}
    - {versions: "2", states: *share-groups, body: {GroupId: $group, MemberId: $member}, values_only: true}

- api: OffsetCommit
  versions: 2-10
  changes_group: true
  requests:
    - name: member
      states: [stable-group, missing-group, empty-group, completing-group, static-group, rebalancing-group, wrong-coordinator]
      body:
        GroupId: $group
        GenerationIdOrMemberEpoch: $generation
        MemberId: $member
        GroupInstanceId: $instance
        Topics: &offsets [{Name: $topic, TopicId: $topic_id, Partitions: [{CommittedOffset: 2, CommittedMetadata: second}]}]
      values:
        /Topics/0/Partitions/0/CommittedOffset: [-2]
        /Topics/0/Partitions/0/CommittedMetadata: ["$length:4096", "$length:4097"]
    - name: no member
      states: [empty-group, missing-group, stable-group]
      body: {GroupId: $group, Topics: *offsets}
    - name: consumer
      versions: 8-10
      states: *consumer-groups
      body: {GroupId: $group, GenerationIdOrMemberEpoch: $generation, MemberId: $member, GroupInstanceId: $instance, Topics: *offsets}
      values_only: true
      values:
        /MemberId: ["", $unknown]
        /GenerationIdOrMemberEpoch: [-1, 0, 2147483647]
    - {name: no member, versions: "9", states: *consumer-groups, body: {GroupId: $group, Topics: *offsets}, values_only: true}
    - {name: no member, versions: "8-9", states: *share-groups, body: {GroupId: $group, Topics: *offsets}, values_only: true}

- api: OffsetDelete
  versions: "0"
  changes_group: true
  requests:
    - states: *all-groups
      body: {GroupId: $group, Topics: [{Name: $topic, Partitions: [{}]}]}
    - {states: *consumer-groups, body: {GroupId: $group, Topics: [{Name: $topic, Partitions: [{}]}]}, values_only: true}
    - {versions: "0", states: *share-groups, body: {GroupId: $group, Topics: [{Name: $topic, Partitions: [{}]}]}, values_only: true}

- api: DeleteGroups
  versions: 0-2
  changes_group: true
  requests:
    - states: *all-groups
      body: {GroupsNames: [$group]}
    - {versions: "2", states: *consumer-groups, body: {GroupsNames: [$group]}, values_only: true}
    - {versions: "2", states: *share-groups, body: {GroupsNames: [$group]}, values_only: true}

- api: ConsumerGroupHeartbeat
  versions: 0-1
  varies: [MemberId, MemberEpoch, HeartbeatIntervalMs]
  changes_group: true
  requests:
    - name: join
      states: [missing-group, consumer-group]
      body: &join {GroupId: $group, MemberId: joining-member, RebalanceTimeoutMs: 300000, SubscribedTopicNames: [$topic], TopicPartitions: []}
      values:
        /MemberEpoch: [-2]
        /ServerAssignor: [uniform, range]
        /SubscribedTopicRegex: ["(", "[^/]+-absent"]
    - name: join
      states: [empty-group, abandoned-group, stable-group, abandoned-consumer-group, wrong-coordinator]
      body: *join
      values_only: true
    - name: static join
      states: [static-consumer-group, away-consumer-group, static-group]
      body:
        {GroupId: $group, MemberId: joining-member, InstanceId: $instance, RebalanceTimeoutMs: 300000, SubscribedTopicNames: [$topic],
         TopicPartitions: []}
      values_only: true
    - name: member
      states: [consumer-group, static-consumer-group]
      body: &member {GroupId: $group, MemberId: $member, MemberEpoch: $generation, InstanceId: $instance}
      values:
        /MemberEpoch: [-2]
    - name: member
      states: [missing-group, stable-group, away-consumer-group, abandoned-consumer-group, reconciling-consumer-group]
      body: *member
      values_only: true
    - name: leave
      states: [missing-group, stable-group, away-consumer-group, abandoned-consumer-group, reconciling-consumer-group]
      body: {GroupId: $group, MemberId: $member, MemberEpoch: -1, InstanceId: $instance}
      values_only: true
    - {name: join, versions: "1", states: *share-groups, body: *join, values_only: true}

- api: ConsumerGroupDescribe
  versions: 0-1
  varies: [GroupEpoch, AssignmentEpoch, MemberEpoch]
  requests:
    - states: [consumer-group, missing-group, empty-group, stable-group, wrong-coordinator]
      body: {GroupIds: [$group]}
    - states: [static-consumer-group, away-consumer-group, abandoned-consumer-group, reconciling-consumer-group]
      body: {GroupIds: [$group]}
      values_only: true
    - {versions: "1", states: *share-groups, body: {GroupIds: [$group]}, values_only: true}

- api: ShareGroupHeartbeat
  versions: "1"
  varies: [MemberEpoch]
  changes_group: true
  requests:
    - name: join
      states: [empty-share-group]
      body: &share-join {GroupId: $group, MemberId: joining-member, SubscribedTopicNames: [$topic]}
      values:
        /MemberId: ["$length:36", "$length:37"]
    - {name: join, states: [missing-group, empty-group, consumer-group, wrong-coordinator], body: *share-join, values_only: true}
    - name: member
      states: [share-group]
      body: &share-member {GroupId: $group, MemberId: $member, MemberEpoch: $generation}
      # Kafka assigns at most once a second, so its response depends on the timing. An epoch may happen to be 7.
      skip: ["SubscribedTopicNames*", MemberEpoch unknown]
    - {name: member, states: [empty-share-group, missing-group, consumer-group], body: *share-member, values_only: true}

- api: ShareGroupDescribe
  versions: "1"
  varies: [GroupEpoch, AssignmentEpoch, MemberEpoch]
  requests:
    - {states: [share-group], body: {GroupIds: [$group]}}
    - {states: &other-groups [empty-share-group, missing-group, empty-group, wrong-coordinator], body: {GroupIds: [$group]}, values_only: true}

- api: ShareFetch
  versions: 1-2
  requests:
    - name: open
      states: [released-share-session]
      body: &open
        {GroupId: $group, MemberId: $member, MaxWaitMs: 3000, MinBytes: 1, MaxRecords: 2, BatchSize: 500,
         Topics: [{TopicId: $topic_id, Partitions: [{}]}]}
      values:
        /ShareAcquireMode: [1]
        /ShareSessionEpoch: [1, 2]
        /MaxBytes: [1]
      # A new session has no acknowledgements, which `repeated` shows.
      skip: ["*AcknowledgementBatches.*"]
    - {name: open, states: [empty-share-group, wrong-broker-share-group, missing-group, empty-group], body: *open, values_only: true}
    - name: idle
      states: [share-session]
      body: {GroupId: $group, MemberId: $member, MaxWaitMs: 10, MinBytes: 1, MaxRecords: 2, Topics: [{TopicId: $topic_id, Partitions: [{}]}]}
      values_only: true
      values: {/ShareSessionEpoch: [1]}
    - name: accept
      states: [share-session]
      body:
        GroupId: $group
        MemberId: $member
        ShareSessionEpoch: $session_epoch
        MaxRecords: 500
        BatchSize: 500
        Topics: &accepted [{TopicId: $topic_id, Partitions: [{AcknowledgementBatches: [{LastOffset: 1, AcknowledgeTypes: [1]}]}]}]
      values_only: true
      values:
        /ShareSessionEpoch: [-1, 0, 2]
        /MaxRecords: [0]
        /ForgottenTopicsData: [[{TopicId: $topic_id, Partitions: [0]}]]
        /Topics: [[]]
        /Topics/0/TopicId: [$unknown_id]
        /Topics/0/Partitions/0/AcknowledgementBatches/0/LastOffset: [-1, 3]
        /Topics/0/Partitions/0/AcknowledgementBatches/0/AcknowledgeTypes: [[0, 3], [4]]
    - name: renew
      versions: "2"
      states: [share-session, released-share-session]
      body:
        {GroupId: $group, MemberId: $member, ShareSessionEpoch: $session_epoch, MaxBytes: 0, IsRenewAck: true,
         Topics: &renewed [{TopicId: $topic_id, Partitions: [{AcknowledgementBatches: [{LastOffset: 1, AcknowledgeTypes: [4, 2]}]}]}]}
      values_only: true
      values: {/MaxWaitMs: [1], /MinBytes: [1], /MaxBytes: [1], /MaxRecords: [1]}

- api: ShareAcknowledge
  versions: 1-2
  requests:
    - name: accept
      states: [share-session]
      body: &accept {GroupId: $group, MemberId: $member, ShareSessionEpoch: $session_epoch, Topics: *accepted}
      values:
        /Topics/0/Partitions/0/AcknowledgementBatches/0/AcknowledgeTypes: [[2], [3], [4], [2, 1], [1, 1, 1]]
        /Topics/0/Partitions/0/AcknowledgementBatches:
          - [{AcknowledgeTypes: [2]}, {FirstOffset: 2, LastOffset: 2, AcknowledgeTypes: [2]}]
          - [{AcknowledgeTypes: [2]}, {FirstOffset: 3, LastOffset: 3, AcknowledgeTypes: [2]}]
    - {name: accept, states: [released-share-session], body: *accept, values_only: true}
    - name: renew
      versions: "2"
      states: [share-session]
      body: {GroupId: $group, MemberId: $member, ShareSessionEpoch: 1, IsRenewAck: true, Topics: *renewed}
      values_only: true
    - name: accept
      versions: "2"
      states: [full-share-session]
      body:
        {GroupId: $group, MemberId: $member, ShareSessionEpoch: 1,
         Topics: [{TopicId: $topic_id, Partitions: [{AcknowledgementBatches: [{FirstOffset: 4, LastOffset: 102, AcknowledgeTypes: [1]}]}]}]}
      values_only: true
    - name: release
      versions: "2"
      states: [retried-dead-letter-share-session]
      body:
        {GroupId: $group, MemberId: $member, ShareSessionEpoch: 1,
         Topics: [{TopicId: $topic_id, Partitions: [{AcknowledgementBatches: [{FirstOffset: 3, LastOffset: 3, AcknowledgeTypes: [2]}]}]}]}
      values_only: true
    - name: reject
      versions: "2"
      states: [dead-letter-share-session, copied-dead-letter-share-session, missing-dead-letter-share-session]
      body:
        {GroupId: $group, MemberId: $member, ShareSessionEpoch: 1,
         Topics: [{TopicId: $topic_id, Partitions: [{AcknowledgementBatches: [{FirstOffset: 3, LastOffset: 3, AcknowledgeTypes: [3]}]}]}]}
      values_only: true

- api: DescribeShareGroupOffsets
  versions: 0-1
  requests:
    - states: [share-session]
      body: &share-offsets {Groups: [{GroupId: $group, Topics: [{TopicName: $topic, Partitions: [0, 1]}]}]}
      # Kafka often fails to respond for a partition that does not exist.
      skip: ["*Partitions[0] maximum", "*Partitions[0] unknown"]
    - {states: *other-groups, body: *share-offsets, values_only: true}
    - {name: all, states: *other-groups, body: {Groups: [{GroupId: $group, Topics: null}]}, values_only: true}

- api: AlterShareGroupOffsets
  versions: "0"
  changes_group: true
  requests:
    - states: [empty-share-group]
      body: &share-reset {GroupId: $group, Topics: [{TopicName: $topic, Partitions: [{StartOffset: 2}]}]}
    - {states: &remaining-groups [share-group, missing-group, empty-group, wrong-coordinator], body: *share-reset, values_only: true}

- api: DeleteShareGroupOffsets
  versions: "0"
  changes_group: true
  requests:
    - states: [empty-share-group]
      body: &share-topics {GroupId: $group, Topics: [{TopicName: $topic}]}
      values:
        /Topics/0/TopicName: [written]
    - {states: *remaining-groups, body: *share-topics, values_only: true}

- api: ListTransactions
  versions: 0-2
  varies: [ProducerId]
  requests:
    - states: [open-transaction, empty-transaction, committed-transaction, aborted-transaction]
      body: {}
      values:
        /StateFilters: [[Ongoing], [ongoing], [Empty], [Dead, PrepareEpochFence]]
        /ProducerIdFilters: [[$producer_id]]
        /TransactionalIdPattern: ["transaction-[0-9]+", transaction, "("]
      # The result depends on the milliseconds since the transaction began, or repeats a name that varies.
      skip: [DurationFilter zero, DurationFilter unknown, "StateFilters[0] maximum", "StateFilters[0] unknown"]

- api: DescribeTransactions
  versions: "0"
  varies: [ProducerId, TransactionStartTimeMs]
  requests:
    - states: &all-transactions
        [open-transaction, missing-transaction, empty-transaction, committed-transaction, aborted-transaction,
         committed-transaction-v2, aborted-transaction-v2, fenced-transaction, wrong-transaction-coordinator]
      body: {TransactionalIds: [$transaction]}

- api: InitProducerId
  versions: 0-5
  varies: [ProducerId]
  changes_transaction: true
  requests:
    - name: idempotent
      states: [missing-transaction]
      body: {TransactionalId: null, TransactionTimeoutMs: 60000}
      # The next request covers them.
      skip: [TransactionalId *]
    - states: [missing-transaction, empty-transaction]
      body: &initialise {TransactionalId: $transaction, TransactionTimeoutMs: 60000}
      values:
        /TransactionTimeoutMs: [900000, 900001]
    - name: successor
      states: *all-transactions
      body: *initialise
      values_only: true
    - name: known producer
      versions: 3-5
      states: *all-transactions
      body: {TransactionalId: $transaction, TransactionTimeoutMs: 60000, ProducerId: $producer_id, ProducerEpoch: $producer_epoch}
      values_only: true
      values:
        /TransactionalId: [null]
        /ProducerId: [0]
        /ProducerEpoch: [7]

- api: AddPartitionsToTxn
  versions: 0-3
  changes_transaction: true
  requests:
    - states: [empty-transaction]
      body: &add-partitions
        V3AndBelowTransactionalId: $transaction
        V3AndBelowProducerId: $producer_id
        V3AndBelowProducerEpoch: $producer_epoch
        V3AndBelowTopics: [{Name: $topic, Partitions: [0, 1]}]
    - {name: any state, states: *all-transactions, body: *add-partitions, values_only: true}

- api: AddOffsetsToTxn
  versions: 0-4
  changes_transaction: true
  requests:
    - states: [empty-transaction]
      body: &add-offsets {TransactionalId: $transaction, ProducerId: $producer_id, ProducerEpoch: $producer_epoch, GroupId: $group}
    - {name: any state, states: *all-transactions, body: *add-offsets, values_only: true}

# In a state of a group, the transaction is open and has that group.
- api: TxnOffsetCommit
  versions: 0-5
  changes_group: true
  changes_transaction: true
  requests:
    - name: no member
      states: [empty-group]
      body: &no-member
        TransactionalId: $transaction
        ProducerId: $producer_id
        ProducerEpoch: $producer_epoch
        GroupId: $group
        Topics: &pending [{Name: $topic, Partitions: [{CommittedOffset: 2, CommittedMetadata: second}]}]
      values:
        /Topics/0/Partitions/0/CommittedMetadata: ["$length:4096", "$length:4097"]
    - name: no member
      states: [missing-group, stable-group, consumer-group, wrong-coordinator, missing-transaction, empty-transaction,
        committed-transaction-v2, fenced-transaction]
      body: *no-member
      values_only: true
    - name: member
      versions: 3-5
      states: [stable-group, missing-group, empty-group, completing-group, rebalancing-group]
      body: &as-member
        TransactionalId: $transaction
        ProducerId: $producer_id
        ProducerEpoch: $producer_epoch
        GroupId: $group
        GenerationIdOrMemberEpoch: $generation
        MemberId: $member
        GroupInstanceId: $instance
        Topics: *pending
      values_only: true
      values: &other-members
        /GenerationIdOrMemberEpoch: [-1, 0, 2147483647]
        /MemberId: ["", $unknown]
        /GroupInstanceId: [$unknown]
    - {name: member, versions: 3-5, states: [static-group], body: *as-member, values_only: true, values: *other-members}
    - {name: member, versions: 3-5, states: *consumer-groups, body: *as-member, values_only: true, values: *other-members}
    - {name: no member, versions: "5", states: *share-groups, body: *no-member, values_only: true}

- api: EndTxn
  versions: 0-5
  varies: [ProducerId]
  changes_transaction: true
  requests:
    - states: [open-transaction]
      body: &commit {TransactionalId: $transaction, ProducerId: $producer_id, ProducerEpoch: $producer_epoch, Committed: true}
    - {name: commit, states: *all-transactions, body: *commit, values_only: true}
    - name: abort
      states: *all-transactions
      body: {TransactionalId: $transaction, ProducerId: $producer_id, ProducerEpoch: $producer_epoch}
      values_only: true

- api: SaslHandshake
  versions: 0-1
  varies: [Mechanisms]
  requests:
    - states: [new-connection, plain-handshake]
      body: {Mechanism: PLAIN}
      values:
        /Mechanism: [SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, GSSAPI, plain]

# In $text, | stands for a zero byte.
- api: SaslAuthenticate
  versions: 0-2
  requests:
    - states: [plain-handshake, scram-handshake, new-connection]
      body: {AuthBytes: "$text:|alice|tea"}
      values:
        /AuthBytes: ["$text:alice|alice|tea", "$text:bob|alice|tea", "$text:|alice|milk", "$text:|alice|", "$text:||tea",
          "$text:|bob|tea", "$text:alice|tea", "$text:|alice|tea|"]

- api: CreateDelegationToken
  versions: 1-3
  requests:
    - {states: [logged-in], body: {}, values_only: true}

- api: RenewDelegationToken
  versions: 1-2
  requests:
    - {states: [logged-in], body: {}, values_only: true}

- api: ExpireDelegationToken
  versions: 1-2
  requests:
    - {states: [logged-in], body: {}, values_only: true}

- api: DescribeDelegationToken
  versions: 1-3
  requests:
    - {states: [logged-in], body: {}, values_only: true}

- api: DescribeAcls
  versions: 1-3
  requests:
    - states: [own-user, missing-user]
      body: &filter
        {ResourceTypeFilter: 2, ResourceNameFilter: $topic, PrincipalFilter: $principal, HostFilter: null, Operation: 1, PermissionType: 1}
      values:
        /ResourceTypeFilter: [1, 3]
        /PatternTypeFilter: [1, 2, 4]
        /PrincipalFilter: ["User:*"]
        /HostFilter: ["*"]
        /Operation: [2, 3, 8]
        /PermissionType: [2, 3]

- api: DeleteAcls
  versions: 1-3
  requests:
    - states: [own-user, missing-user]
      body: {Filters: [*filter]}
      values:
        /Filters/0/PatternTypeFilter: [1, 2, 4]
        /Filters/0/Operation: [2, 3]

- api: CreateAcls
  versions: 1-3
  requests:
    - states: [missing-user, own-user]
      body: {Creations: [{ResourceType: 2, ResourceName: $topic, Principal: $principal, Host: "*", Operation: 3, PermissionType: 3}]}
      values:
        /Creations/0/ResourceType: [1, 3, 4, 5, 6]
        /Creations/0/ResourceName: ["*", a b, a/b]
        /Creations/0/ResourcePatternType: [1, 2, 4]
        /Creations/0/Principal: ["User:*", "User:", "Group:a", "User:CN=a,O=b"]
        /Creations/0/Host: [192.0.2.1]
        /Creations/0/Operation: [1, 2, 12, 13]
        /Creations/0/PermissionType: [1, 2]

- api: DescribeUserScramCredentials
  versions: "0"
  requests:
    - states: [own-user, missing-user]
      body: {Users: [{Name: $user}]}

- api: AlterUserScramCredentials
  versions: "0"
  requests:
    - name: set
      states: [missing-user, own-user]
      body:
        Upsertions:
          - {Name: $user, Mechanism: 1, Iterations: 4096, Salt: "0102", SaltedPassword: "$text:0123456789abcdef0123456789abcdef"}
      values:
        /Upsertions/0/Iterations: [4095, 16384, 16385]
    - name: delete
      states: [own-user, missing-user]
      body: {Deletions: [{Name: $user, Mechanism: 1}]}
      values:
        /Deletions/0/Mechanism: [2]

- api: DescribeClientQuotas
  versions: 0-1
  requests:
    - states: [own-user, missing-user]
      body: {Components: [{EntityType: user, MatchType: 0, Match: $user}]}
      values:
        /Components/0/EntityType: [client-id, ip]
        /Components/0/MatchType: [1, 2]
        /Components/0: [{EntityType: user, MatchType: 1, Match: null}, {EntityType: user, MatchType: 2, Match: null}]
      # Kafka never responds.
      skip: [Components.EntityType maximum]

- api: AlterClientQuotas
  versions: 0-1
  requests:
    - states: [own-user, missing-user]
      body: {Entries: [{Entity: [{EntityType: user, EntityName: $user}], Ops: [{Key: producer_byte_rate, Value: 1.0e+12}]}]}
      values:
        /Entries/0/Entity/0/EntityType: [client-id]
        /Entries/0/Ops/0/Key: [consumer_byte_rate, request_percentage]

- api: DeleteRecords
  versions: 0-2
  requests:
    - states: [own-topic, missing-topic, wrong-broker]
      body: {TimeoutMs: 60000, Topics: [{Name: $topic, Partitions: [{Offset: 1}]}]}
      values:
        /Topics/0/Partitions/0/Offset: [3, 4]

- api: AlterConfigs
  versions: 0-2
  requests:
    - states: [own-topic, missing-topic]
      body: {Resources: [{ResourceType: 2, ResourceName: $topic, Configs: [{Name: retention.bytes, Value: "1000000"}]}]}
      # Kafka never responds.
      skip: [Resources repeated]
    - name: group
      states: [group-settings]
      body: &group-setting {Resources: [{ResourceType: 32, ResourceName: $group, Configs: [{Name: consumer.heartbeat.interval.ms, Value: "50000"}]}]}
      values_only: true
      values:
        /Resources/0/Configs/0/Value: ["6000"]

- api: IncrementalAlterConfigs
  versions: 0-1
  requests:
    - states: [own-topic, missing-topic]
      body: {Resources: [{ResourceType: 2, ResourceName: $topic, Configs: [{Name: retention.bytes, Value: "1000000"}]}]}
      values:
        /Resources/0/Configs/0/ConfigOperation: [1, 2, 3]
        /Resources/0/Configs/0:
          - {Name: cleanup.policy, ConfigOperation: 2, Value: compact}
          - {Name: cleanup.policy, ConfigOperation: 3, Value: delete}
    - name: group
      states: [group-settings, shared-topic]
      body: *group-setting
      values_only: true
      values:
        /ValidateOnly: [true]
        /Resources/0/ResourceName: [""]
        /Resources/0/Configs/0/ConfigOperation: [1, 2, 3]
        /Resources/0/Configs/0:
          - {Name: retention.ms, ConfigOperation: 1}
          - {Name: consumer.session.timeout.ms, Value: "999"}
          - {Name: consumer.session.timeout.ms, Value: "7000"}
          - {Name: consumer.session.timeout.ms, Value: "7001"}
          - {Name: consumer.session.timeout.ms, Value: " 60000 "}
          - {Name: consumer.session.timeout.ms, Value: "1800000"}
          - {Name: consumer.session.timeout.ms, Value: "1800001"}
          - {Name: consumer.session.timeout.ms, Value: "1m"}
          - {Name: consumer.heartbeat.interval.ms, Value: "499"}
          - {Name: consumer.heartbeat.interval.ms, Value: "500"}
          - {Name: consumer.heartbeat.interval.ms, Value: "59999"}
          - {Name: consumer.heartbeat.interval.ms, Value: "60000"}
          - {Name: consumer.assignment.interval.ms, Value: "-1"}
          - {Name: consumer.assignment.interval.ms, Value: "15000"}
          - {Name: consumer.assignment.interval.ms, Value: "15001"}
          - {Name: share.auto.offset.reset, Value: "earliest"}
          - {Name: retention.ms, Value: "1"}

- api: AlterPartitionReassignments
  versions: 0-1
  requests:
    - states: [own-topic, missing-topic]
      body: {Topics: [{Name: $topic, Partitions: [{Replicas: [2]}]}]}
      values:
        /Topics/0/Partitions/0/Replicas: [[1], [1, 2], [3, 2, 1]]
      skip: *expired

- api: CreatePartitions
  versions: 0-3
  requests:
    - states: [own-topic, missing-topic]
      body: {TimeoutMs: 60000, Topics: [{Name: $topic, Count: 3, Assignments: null}]}
      values:
        /Topics/0/Count: [1, 2]
        /Topics/0/Assignments: [[{BrokerIds: [2]}], [{BrokerIds: [1, 2]}], [{BrokerIds: [1]}, {BrokerIds: [2]}]]
      # Kafka's controller allocates all partitions of the maximum count, and runs out of memory.
      skip: [TimeoutMs zero, TimeoutMs negative, TimeoutMs minimum, TimeoutMs unknown, Topics.Count maximum]

- api: DeleteTopics
  versions: 1-6
  varies: [TopicId]
  requests:
    - states: [own-topic, missing-topic]
      body: {TimeoutMs: 60000, TopicNames: [$topic], Topics: [{Name: $topic}]}
      skip: *expired
    - name: by id
      versions: "6"
      states: [own-topic, missing-topic]
      body: {TimeoutMs: 60000, Topics: [{TopicId: $topic_id}]}
      skip: *expired

- api: CreateTopics
  versions: 2-7
  varies: [TopicId]
  requests:
    - states: [missing-topic, shared-topic]
      body: {Topics: [{Name: $topic, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: retention.ms, Value: "60000"}]}]}
      values:
        /Topics/0/Name: [".", "..", a b, a/b, é, "$length:242", "$length:249", "$length:250"]
      skip: &create-expired [timeoutMs zero, timeoutMs negative, timeoutMs minimum, timeoutMs unknown]
    - name: assigned
      states: [missing-topic]
      body: {Topics: [{Name: $topic, NumPartitions: -1, ReplicationFactor: -1, Assignments: [{BrokerIds: [2]}]}]}
      skip: *create-expired
    - name: setting
      versions: "7"
      states: [missing-topic]
      body: {validateOnly: true, Topics: [{Name: $topic, NumPartitions: 1, ReplicationFactor: 1, Configs: [{Name: retention.ms, Value: "1"}]}]}
      values_only: true
      values:
        /Topics/0/Configs/0:
          - {Name: cleanup.policy, Value: ""}
          - {Name: cleanup.policy, Value: "compact"}
          - {Name: cleanup.policy, Value: "compact,delete"}
          - {Name: cleanup.policy, Value: "delete, compact"}
          - {Name: cleanup.policy, Value: "Compact"}
          - {Name: cleanup.policy, Value: "compress"}
          - {Name: compression.gzip.level, Value: "0"}
          - {Name: compression.gzip.level, Value: "9"}
          - {Name: compression.lz4.level, Value: "17"}
          - {Name: compression.lz4.level, Value: "18"}
          - {Name: compression.type, Value: "lz4"}
          - {Name: compression.type, Value: "uncompressed"}
          - {Name: compression.type, Value: "LZ4"}
          - {Name: compression.type, Value: "none"}
          - {Name: compression.zstd.level, Value: "-5"}
          - {Name: compression.zstd.level, Value: "23"}
          - {Name: delete.retention.ms, Value: "0"}
          - {Name: delete.retention.ms, Value: "-1"}
          - {Name: file.delete.delay.ms, Value: "1000"}
          - {Name: flush.messages, Value: "1"}
          - {Name: flush.messages, Value: "0"}
          - {Name: flush.ms, Value: "0"}
          - {Name: follower.replication.throttled.replicas, Value: "*"}
          - {Name: follower.replication.throttled.replicas, Value: "0:1,1:2"}
          - {Name: follower.replication.throttled.replicas, Value: "x"}
          - {Name: index.interval.bytes, Value: "0"}
          - {Name: leader.replication.throttled.replicas, Value: "0:1"}
          - {Name: local.retention.bytes, Value: "-2"}
          - {Name: local.retention.bytes, Value: "1000"}
          - {Name: local.retention.ms, Value: "-2"}
          - {Name: local.retention.ms, Value: "1000"}
          - {Name: local.retention.ms, Value: "-3"}
          - {Name: max.compaction.lag.ms, Value: "60000"}
          - {Name: max.compaction.lag.ms, Value: "0"}
          - {Name: max.message.bytes, Value: "0"}
          - {Name: max.message.bytes, Value: "1000"}
          - {Name: max.message.bytes, Value: "20971520"}
          - {Name: max.message.bytes, Value: "2147483647"}
          - {Name: max.message.bytes, Value: "2147483648"}
          - {Name: message.timestamp.after.max.ms, Value: "0"}
          - {Name: message.timestamp.after.max.ms, Value: "9223372036854775807"}
          - {Name: message.timestamp.before.max.ms, Value: "1000"}
          - {Name: message.timestamp.before.max.ms, Value: "9223372036854775807"}
          - {Name: message.timestamp.type, Value: "CreateTime"}
          - {Name: message.timestamp.type, Value: "LogAppendTime"}
          - {Name: message.timestamp.type, Value: "createtime"}
          - {Name: min.cleanable.dirty.ratio, Value: "0.50"}
          - {Name: min.cleanable.dirty.ratio, Value: "1"}
          - {Name: min.cleanable.dirty.ratio, Value: "1e-2"}
          - {Name: min.cleanable.dirty.ratio, Value: "1.1"}
          - {Name: min.compaction.lag.ms, Value: "3600000"}
          - {Name: min.insync.replicas, Value: "0"}
          - {Name: min.insync.replicas, Value: "2"}
          - {Name: min.insync.replicas, Value: "2147483647"}
          - {Name: preallocate, Value: "False"}
          - {Name: preallocate, Value: "true"}
          - {Name: preallocate, Value: "yes"}
          - {Name: remote.log.copy.disable, Value: "false"}
          - {Name: remote.log.delete.on.disable, Value: "true"}
          - {Name: remote.storage.enable, Value: "false"}
          - {Name: remote.storage.enable, Value: "true"}
          - {Name: retention.bytes, Value: "-5"}
          - {Name: retention.bytes, Value: "0"}
          - {Name: retention.bytes, Value: "9223372036854775807"}
          - {Name: retention.ms, Value: "-2"}
          - {Name: retention.ms, Value: "-1"}
          - {Name: retention.ms, Value: "0"}
          - {Name: retention.ms, Value: " 1000 "}
          - {Name: retention.ms, Value: "+5"}
          - {Name: retention.ms, Value: "1d"}
          - {Name: retention.ms, Value: "9223372036854775807"}
          - {Name: segment.bytes, Value: "1048575"}
          - {Name: segment.bytes, Value: "1048576"}
          - {Name: segment.bytes, Value: "2147483647"}
          - {Name: segment.index.bytes, Value: "3"}
          - {Name: segment.index.bytes, Value: "41943040"}
          - {Name: segment.jitter.ms, Value: "1000"}
          - {Name: segment.ms, Value: "0"}
          - {Name: segment.ms, Value: "1"}
          - {Name: segment.ms, Value: "10000"}
          - {Name: segment.ms, Value: "9223372036854775807"}
          - {Name: unclean.leader.election.enable, Value: "FALSE"}
          - {Name: unclean.leader.election.enable, Value: "true"}
          - {Name: errors.deadletterqueue.group.enable, Value: "true"}
          - {Name: errors.deadletterqueue.group.enable, Value: "1"}
          - {Name: max.decompressed.message.bytes, Value: "0"}
          - {Name: max.decompressed.message.bytes, Value: "1"}
          - {Name: max.decompressed.message.bytes, Value: "2147483639"}
          - {Name: max.decompressed.message.bytes, Value: "2147483640"}
          - {Name: remote.copy.lag.bytes, Value: "-2"}
          - {Name: remote.copy.lag.bytes, Value: "-1"}
          - {Name: remote.copy.lag.bytes, Value: "9223372036854775807"}
          - {Name: remote.copy.lag.ms, Value: "-2"}
          - {Name: remote.copy.lag.ms, Value: "-1"}
          - {Name: remote.copy.lag.ms, Value: "9223372036854775807"}
          - {Name: message.format.version, Value: "2.8"}
