# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    3 4 5 6:
    - 'completing-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: CompletingRebalance
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberId: $member
    Groups[0].ProtocolType: consumer
- cases:
    3 4 5:
    - 'missing-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: Dead
- cases:
    3 4 5 6:
    - 'abandoned-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].ProtocolType: consumer
- cases:
    3 4 5 6:
    - 'empty-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
- cases:
    3 4 5 6:
    - 'rebalancing-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: PreparingRebalance
    Groups[0].Members.length: 2
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[1].ClientHost: /127.0.0.1
    Groups[0].Members[1].ClientId: differential
    Groups[0].Members[1].MemberId: set
    Groups[0].ProtocolType: consumer
- cases:
    4 5 6:
    - 'static-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].GroupInstanceId: instance
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
- cases:
    '3':
    - 'static-group: IncludeAuthorizedOperations true'
    3 4 5 6:
    - 'stable-group: IncludeAuthorizedOperations true'
  response:
    Groups.length: 1
    Groups[0].AuthorizedOperations: 3400
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
- cases:
    '6':
    - 'abandoned-group: Groups[0] maximum'
    - 'completing-group: Groups[0] maximum'
    - 'empty-group: Groups[0] maximum'
    - 'missing-group: Groups[0] maximum'
    - 'rebalancing-group: Groups[0] maximum'
    - 'stable-group: Groups[0] maximum'
    - 'static-group: Groups[0] maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: -1
    Groups[0].GroupId: $length:32767
- cases:
    0 1 2 3 4 5 6:
    - 'wrong-coordinator: valid'
    3 4 5 6:
    - 'wrong-coordinator: IncludeAuthorizedOperations true'
    5 6:
    - 'wrong-coordinator: unknown tag'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
- cases:
    0 1 2 3 4 5 6:
    - 'wrong-coordinator: Groups[0] maximum'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $length:32767
- cases:
    0 1 2 3 4 5 6:
    - 'wrong-coordinator: Groups[0] unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $unknown
- cases:
    0 1 2 3 4 5 6:
    - 'wrong-coordinator: Groups[0] empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 16
- cases:
    '6':
    - 'consumer-group: valid'
    - 'empty-share-group: valid'
    - 'missing-group: IncludeAuthorizedOperations true'
    - 'missing-group: unknown tag'
    - 'missing-group: valid'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $group
    Groups[0].GroupState: Dead
- cases:
    '6':
    - 'abandoned-group: Groups[0] unknown'
    - 'completing-group: Groups[0] unknown'
    - 'empty-group: Groups[0] unknown'
    - 'missing-group: Groups[0] unknown'
    - 'rebalancing-group: Groups[0] unknown'
    - 'stable-group: Groups[0] unknown'
    - 'static-group: Groups[0] unknown'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $unknown
    Groups[0].GroupState: Dead
- cases:
    '6':
    - 'abandoned-group: Groups[0] empty'
    - 'completing-group: Groups[0] empty'
    - 'empty-group: Groups[0] empty'
    - 'missing-group: Groups[0] empty'
    - 'rebalancing-group: Groups[0] empty'
    - 'stable-group: Groups[0] empty'
    - 'static-group: Groups[0] empty'
  response:
    Groups.length: 1
    Groups[0].ErrorCode: 69
    Groups[0].GroupState: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'completing-group: valid'
    5 6:
    - 'completing-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: CompletingRebalance
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberId: $member
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3 4 5:
    - 'missing-group: valid'
    '5':
    - 'consumer-group: valid'
    - 'empty-share-group: valid'
    - 'missing-group: unknown tag'
    - 'share-group: valid'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'abandoned-group: valid'
    5 6:
    - 'abandoned-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3 4 5 6:
    - 'empty-group: valid'
    5 6:
    - 'empty-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
- cases:
    0 1 2 3 4 5 6:
    - 'rebalancing-group: valid'
    5 6:
    - 'rebalancing-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: PreparingRebalance
    Groups[0].Members.length: 2
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[1].ClientHost: /127.0.0.1
    Groups[0].Members[1].ClientId: differential
    Groups[0].Members[1].MemberId: set
    Groups[0].ProtocolType: consumer
- cases:
    4 5 6:
    - 'static-group: valid'
    5 6:
    - 'static-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].GroupInstanceId: instance
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3:
    - 'static-group: valid'
    0 1 2 3 4 5 6:
    - 'stable-group: valid'
    5 6:
    - 'stable-group: unknown tag'
  response:
    Groups.length: 1
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
- cases:
    0 1 2 3 4 5:
    - 'abandoned-group: Groups[0] maximum'
    - 'completing-group: Groups[0] maximum'
    - 'empty-group: Groups[0] maximum'
    - 'missing-group: Groups[0] maximum'
    - 'rebalancing-group: Groups[0] maximum'
    - 'stable-group: Groups[0] maximum'
    - 'static-group: Groups[0] maximum'
  response:
    Groups.length: 1
    Groups[0].GroupId: $length:32767
    Groups[0].GroupState: Dead
- cases:
    0 1 2 3 4 5:
    - 'abandoned-group: Groups[0] unknown'
    - 'completing-group: Groups[0] unknown'
    - 'empty-group: Groups[0] unknown'
    - 'missing-group: Groups[0] unknown'
    - 'rebalancing-group: Groups[0] unknown'
    - 'stable-group: Groups[0] unknown'
    - 'static-group: Groups[0] unknown'
  response:
    Groups.length: 1
    Groups[0].GroupId: $unknown
    Groups[0].GroupState: Dead
- cases:
    0 1 2 3 4 5:
    - 'abandoned-group: Groups[0] empty'
    - 'completing-group: Groups[0] empty'
    - 'empty-group: Groups[0] empty'
    - 'missing-group: Groups[0] empty'
    - 'rebalancing-group: Groups[0] empty'
    - 'stable-group: Groups[0] empty'
    - 'static-group: Groups[0] empty'
  response:
    Groups.length: 1
    Groups[0].GroupState: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'wrong-coordinator: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].ErrorCode: 16
    Groups[0].GroupId: $group
    Groups[1].ErrorCode: 16
    Groups[1].GroupId: $group
- cases:
    '6':
    - 'missing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].ErrorCode: 69
    Groups[0].GroupId: $group
    Groups[0].GroupState: Dead
    Groups[1].ErrorCode: 69
    Groups[1].GroupId: $group
    Groups[1].GroupState: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'completing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: CompletingRebalance
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberId: $member
    Groups[0].ProtocolType: consumer
    Groups[1].GroupId: $group
    Groups[1].GroupState: CompletingRebalance
    Groups[1].Members.length: 1
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].MemberId: $member
    Groups[1].ProtocolType: consumer
- cases:
    0 1 2 3 4 5:
    - 'missing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: Dead
    Groups[1].GroupId: $group
    Groups[1].GroupState: Dead
- cases:
    0 1 2 3 4 5 6:
    - 'abandoned-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[0].ProtocolType: consumer
    Groups[1].GroupId: $group
    Groups[1].GroupState: Empty
    Groups[1].ProtocolType: consumer
- cases:
    0 1 2 3 4 5 6:
    - 'empty-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: Empty
    Groups[1].GroupId: $group
    Groups[1].GroupState: Empty
- cases:
    0 1 2 3 4 5 6:
    - 'rebalancing-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: PreparingRebalance
    Groups[0].Members.length: 2
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[1].ClientHost: /127.0.0.1
    Groups[0].Members[1].ClientId: differential
    Groups[0].Members[1].MemberId: set
    Groups[0].ProtocolType: consumer
    Groups[1].GroupId: $group
    Groups[1].GroupState: PreparingRebalance
    Groups[1].Members.length: 2
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[1].Members[0].MemberId: $member
    Groups[1].Members[1].ClientHost: /127.0.0.1
    Groups[1].Members[1].ClientId: differential
    Groups[1].Members[1].MemberId: set
    Groups[1].ProtocolType: consumer
- cases:
    4 5 6:
    - 'static-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].GroupInstanceId: instance
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
    Groups[1].GroupId: $group
    Groups[1].GroupState: Stable
    Groups[1].Members.length: 1
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].GroupInstanceId: instance
    Groups[1].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[1].Members[0].MemberId: $member
    Groups[1].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[1].ProtocolData: range
    Groups[1].ProtocolType: consumer
- cases:
    0 1 2 3:
    - 'static-group: Groups repeated'
    0 1 2 3 4 5 6:
    - 'stable-group: Groups repeated'
  response:
    Groups.length: 2
    Groups[0].GroupId: $group
    Groups[0].GroupState: Stable
    Groups[0].Members.length: 1
    Groups[0].Members[0].ClientHost: /127.0.0.1
    Groups[0].Members[0].ClientId: differential
    Groups[0].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[0].Members[0].MemberId: $member
    Groups[0].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[0].ProtocolData: range
    Groups[0].ProtocolType: consumer
    Groups[1].GroupId: $group
    Groups[1].GroupState: Stable
    Groups[1].Members.length: 1
    Groups[1].Members[0].ClientHost: /127.0.0.1
    Groups[1].Members[0].ClientId: differential
    Groups[1].Members[0].MemberAssignment: 00000000000100067368617265640000000100000000ffffffff
    Groups[1].Members[0].MemberId: $member
    Groups[1].Members[0].MemberMetadata: 0000000000010006736861726564ffffffff
    Groups[1].ProtocolData: range
    Groups[1].ProtocolType: consumer
- cases:
    0 1 2 3 4 5 6:
    - 'abandoned-group: Groups empty'
    - 'completing-group: Groups empty'
    - 'empty-group: Groups empty'
    - 'missing-group: Groups empty'
    - 'rebalancing-group: Groups empty'
    - 'stable-group: Groups empty'
    - 'static-group: Groups empty'
    - 'wrong-coordinator: Groups empty'
  response: {}
