# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '1':
    - 'share-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: simple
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
- cases:
    '1':
    - 'empty-share-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: simple
    Groups[0].GroupEpoch: set
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
- cases:
    '1':
    - 'share-group: unknown tag'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: simple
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
- cases:
    '1':
    - 'share-group: GroupIds[0] maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
    Groups[0].GroupId: $length:32767
- cases:
    '1':
    - 'wrong-coordinator: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
- cases:
    '1':
    - 'share-group: GroupIds[0] empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 24
- cases:
    '1':
    - 'empty-group: valid'
    - 'missing-group: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $group
- cases:
    '1':
    - 'share-group: GroupIds[0] unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $unknown
- cases:
    '1':
    - 'share-group: GroupIds repeated'
  response:
    Groups.length: 2
    Groups[0].AssignmentEpoch: set
    Groups[0].AssignorName: simple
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
    Groups[1].AssignmentEpoch: set
    Groups[1].AssignorName: simple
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
- cases:
    '1':
    - 'share-group: GroupIds empty'
  response: {}
