# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '1':
    - 'consumer-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'consumer-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    0 1:
    - 'abandoned-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
- cases:
    '1':
    - 'away-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].InstanceId: instance
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'away-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].InstanceId: instance
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '1':
    - 'reconciling-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].Members.length: 2
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[1].ClientHost: /127.0.0.1
    Groups[0].Members[1].ClientId: differential
    Groups[0].Members[1].MemberEpoch: set
    Groups[0].Members[1].MemberId: second-member
    Groups[0].Members[1].MemberType: 1
    Groups[0].Members[1].RackId: z1
    Groups[0].Members[1].SubscribedTopicNames:
    - shared
    Groups[0].Members[1].SubscribedTopicRegex: ''
    Groups[0].Members[1].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].Partitions:
    - 1
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'reconciling-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Reconciling
    Groups[0].Members.length: 2
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[1].ClientHost: /127.0.0.1
    Groups[0].Members[1].ClientId: differential
    Groups[0].Members[1].MemberEpoch: set
    Groups[0].Members[1].MemberId: second-member
    Groups[0].Members[1].RackId: z1
    Groups[0].Members[1].SubscribedTopicNames:
    - shared
    Groups[0].Members[1].SubscribedTopicRegex: ''
    Groups[0].Members[1].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].Partitions:
    - 1
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[1].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '1':
    - 'static-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].InstanceId: instance
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'static-consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].InstanceId: instance
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '1':
    - 'consumer-group: unknown tag'
    - 'consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'consumer-group: unknown tag'
    - 'consumer-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    0 1:
    - 'consumer-group: GroupIds[0] maximum'
    - 'empty-group: GroupIds[0] maximum'
    - 'missing-group: GroupIds[0] maximum'
    - 'stable-group: GroupIds[0] maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
    Groups[0].GroupId: $length:32767
- cases:
    0 1:
    - 'wrong-coordinator: IncludeAuthorizedOperations true'
    - 'wrong-coordinator: unknown tag'
    - 'wrong-coordinator: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
- cases:
    0 1:
    - 'wrong-coordinator: GroupIds[0] maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $length:32767
- cases:
    0 1:
    - 'wrong-coordinator: GroupIds[0] unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $unknown
- cases:
    0 1:
    - 'consumer-group: GroupIds[0] empty'
    - 'empty-group: GroupIds[0] empty'
    - 'missing-group: GroupIds[0] empty'
    - 'stable-group: GroupIds[0] empty'
    - 'wrong-coordinator: GroupIds[0] empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 24
- cases:
    0 1:
    - 'empty-group: IncludeAuthorizedOperations true'
    - 'empty-group: unknown tag'
    - 'empty-group: valid'
    - 'missing-group: IncludeAuthorizedOperations true'
    - 'missing-group: unknown tag'
    - 'missing-group: valid'
    - 'stable-group: IncludeAuthorizedOperations true'
    - 'stable-group: unknown tag'
    - 'stable-group: valid'
    '1':
    - 'empty-share-group: valid'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $group
- cases:
    0 1:
    - 'consumer-group: GroupIds[0] unknown'
    - 'empty-group: GroupIds[0] unknown'
    - 'missing-group: GroupIds[0] unknown'
    - 'stable-group: GroupIds[0] unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $unknown
- cases:
    '1':
    - 'consumer-group: GroupIds repeated'
  response:
    Groups.length: 2
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberType: 1
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
    Groups[1].AssignmentEpoch: set
    Groups[1].AssignorName: uniform
    Groups[1].GroupEpoch: set
    Groups[1].GroupId: $group
    Groups[1].GroupState: Stable
    Groups[1].Members.length: 1
    Groups[1].Members[0].Assignment.TopicPartitions.length: 1
    Groups[1].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[1].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[1].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].MemberEpoch: set
    Groups[1].Members[0].MemberId: $member
    Groups[1].Members[0].MemberType: 1
    Groups[1].Members[0].RackId: z1
    Groups[1].Members[0].SubscribedTopicNames:
    - shared
    Groups[1].Members[0].SubscribedTopicRegex: ''
    Groups[1].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    '0':
    - 'consumer-group: GroupIds repeated'
  response:
    Groups.length: 2
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: uniform
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions.length: 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberEpoch: set
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].RackId: z1
    Groups[0].Members[0].SubscribedTopicNames:
    - shared
    Groups[0].Members[0].SubscribedTopicRegex: ''
    Groups[0].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[0].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
    Groups[1].AssignmentEpoch: set
    Groups[1].AssignorName: uniform
    Groups[1].GroupEpoch: set
    Groups[1].GroupId: $group
    Groups[1].GroupState: Stable
    Groups[1].Members.length: 1
    Groups[1].Members[0].Assignment.TopicPartitions.length: 1
    Groups[1].Members[0].Assignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[1].Members[0].Assignment.TopicPartitions[0].TopicId: $topic_id
    Groups[1].Members[0].Assignment.TopicPartitions[0].TopicName: $topic
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].MemberEpoch: set
    Groups[1].Members[0].MemberId: $member
    Groups[1].Members[0].RackId: z1
    Groups[1].Members[0].SubscribedTopicNames:
    - shared
    Groups[1].Members[0].SubscribedTopicRegex: ''
    Groups[1].Members[0].TargetAssignment.TopicPartitions.length: 1
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].Partitions:
    - 0
    - 1
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].TopicId: $topic_id
    Groups[1].Members[0].TargetAssignment.TopicPartitions[0].TopicName: $topic
- cases:
    0 1:
    - 'wrong-coordinator: GroupIds repeated'
  response:
    Groups.length: 2
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
    Groups[1].ErrorCode: 16
    Groups[1].GroupId: $group
- cases:
    0 1:
    - 'empty-group: GroupIds repeated'
    - 'missing-group: GroupIds repeated'
    - 'stable-group: GroupIds repeated'
  response:
    Groups.length: 2
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $group
    Groups[1].ErrorCode: 69
    Groups[1].GroupId: $group
- cases:
    0 1:
    - 'consumer-group: GroupIds empty'
    - 'empty-group: GroupIds empty'
    - 'missing-group: GroupIds empty'
    - 'stable-group: GroupIds empty'
    - 'wrong-coordinator: GroupIds empty'
  response: {}
