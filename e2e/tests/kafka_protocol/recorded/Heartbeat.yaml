# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3 4:
    - 'wrong-coordinator: GenerationId maximum'
    - 'wrong-coordinator: GenerationId minimum'
    - 'wrong-coordinator: GenerationId negative'
    - 'wrong-coordinator: GenerationId unknown'
    - 'wrong-coordinator: GenerationId zero'
    - 'wrong-coordinator: GroupId maximum'
    - 'wrong-coordinator: GroupId unknown'
    - 'wrong-coordinator: MemberId empty'
    - 'wrong-coordinator: MemberId maximum'
    - 'wrong-coordinator: MemberId unknown'
    - 'wrong-coordinator: valid'
    3 4:
    - 'wrong-coordinator: GroupInstanceId empty'
    - 'wrong-coordinator: GroupInstanceId maximum'
    - 'wrong-coordinator: GroupInstanceId null'
    - 'wrong-coordinator: GroupInstanceId unknown'
    '4':
    - 'wrong-coordinator: unknown tag'
  response:
    ErrorCode: 16
- cases:
    0 1 2 3 4:
    - 'completing-group: GenerationId maximum'
    - 'completing-group: GenerationId minimum'
    - 'completing-group: GenerationId negative'
    - 'completing-group: GenerationId unknown'
    - 'completing-group: GenerationId zero'
    - 'rebalancing-group: GenerationId maximum'
    - 'rebalancing-group: GenerationId minimum'
    - 'rebalancing-group: GenerationId negative'
    - 'rebalancing-group: GenerationId unknown'
    - 'rebalancing-group: GenerationId zero'
    - 'stable-group: GenerationId maximum'
    - 'stable-group: GenerationId minimum'
    - 'stable-group: GenerationId negative'
    - 'stable-group: GenerationId unknown'
    - 'stable-group: GenerationId zero'
    - 'static-group: GenerationId maximum'
    - 'static-group: GenerationId minimum'
    - 'static-group: GenerationId negative'
    - 'static-group: GenerationId unknown'
    - 'static-group: GenerationId zero'
  response:
    ErrorCode: 22
- cases:
    0 1 2 3 4:
    - 'abandoned-group: GroupId empty'
    - 'completing-group: GroupId empty'
    - 'empty-group: GroupId empty'
    - 'missing-group: GroupId empty'
    - 'rebalancing-group: GroupId empty'
    - 'stable-group: GroupId empty'
    - 'static-group: GroupId empty'
    - 'wrong-coordinator: GroupId empty'
  response:
    ErrorCode: 24
- cases:
    0 1 2:
    - 'static-group: MemberId empty'
    - 'static-group: MemberId maximum'
    - 'static-group: MemberId unknown'
    0 1 2 3 4:
    - 'abandoned-group: GenerationId maximum'
    - 'abandoned-group: GenerationId minimum'
    - 'abandoned-group: GenerationId negative'
    - 'abandoned-group: GenerationId unknown'
    - 'abandoned-group: GenerationId zero'
    - 'abandoned-group: GroupId maximum'
    - 'abandoned-group: GroupId unknown'
    - 'abandoned-group: MemberId empty'
    - 'abandoned-group: MemberId maximum'
    - 'abandoned-group: MemberId unknown'
    - 'abandoned-group: valid'
    - 'completing-group: GroupId maximum'
    - 'completing-group: GroupId unknown'
    - 'completing-group: MemberId empty'
    - 'completing-group: MemberId maximum'
    - 'completing-group: MemberId unknown'
    - 'empty-group: GenerationId maximum'
    - 'empty-group: GenerationId minimum'
    - 'empty-group: GenerationId negative'
    - 'empty-group: GenerationId unknown'
    - 'empty-group: GenerationId zero'
    - 'empty-group: GroupId maximum'
    - 'empty-group: GroupId unknown'
    - 'empty-group: MemberId empty'
    - 'empty-group: MemberId maximum'
    - 'empty-group: MemberId unknown'
    - 'empty-group: valid'
    - 'missing-group: GenerationId maximum'
    - 'missing-group: GenerationId minimum'
    - 'missing-group: GenerationId negative'
    - 'missing-group: GenerationId unknown'
    - 'missing-group: GenerationId zero'
    - 'missing-group: GroupId maximum'
    - 'missing-group: GroupId unknown'
    - 'missing-group: MemberId empty'
    - 'missing-group: MemberId maximum'
    - 'missing-group: MemberId unknown'
    - 'missing-group: valid'
    - 'rebalancing-group: GroupId maximum'
    - 'rebalancing-group: GroupId unknown'
    - 'rebalancing-group: MemberId empty'
    - 'rebalancing-group: MemberId maximum'
    - 'rebalancing-group: MemberId unknown'
    - 'stable-group: GroupId maximum'
    - 'stable-group: GroupId unknown'
    - 'stable-group: MemberId empty'
    - 'stable-group: MemberId maximum'
    - 'stable-group: MemberId unknown'
    - 'static-group: GroupId maximum'
    - 'static-group: GroupId unknown'
    3 4:
    - 'abandoned-group: GroupInstanceId empty'
    - 'abandoned-group: GroupInstanceId maximum'
    - 'abandoned-group: GroupInstanceId null'
    - 'abandoned-group: GroupInstanceId unknown'
    - 'completing-group: GroupInstanceId empty'
    - 'completing-group: GroupInstanceId maximum'
    - 'completing-group: GroupInstanceId unknown'
    - 'empty-group: GroupInstanceId empty'
    - 'empty-group: GroupInstanceId maximum'
    - 'empty-group: GroupInstanceId null'
    - 'empty-group: GroupInstanceId unknown'
    - 'missing-group: GroupInstanceId empty'
    - 'missing-group: GroupInstanceId maximum'
    - 'missing-group: GroupInstanceId null'
    - 'missing-group: GroupInstanceId unknown'
    - 'rebalancing-group: GroupInstanceId empty'
    - 'rebalancing-group: GroupInstanceId maximum'
    - 'rebalancing-group: GroupInstanceId unknown'
    - 'stable-group: GroupInstanceId empty'
    - 'stable-group: GroupInstanceId maximum'
    - 'stable-group: GroupInstanceId unknown'
    - 'static-group: GroupInstanceId empty'
    - 'static-group: GroupInstanceId maximum'
    - 'static-group: GroupInstanceId unknown'
    '4':
    - 'abandoned-group: unknown tag'
    - 'empty-group: unknown tag'
    - 'empty-share-group: valid'
    - 'missing-group: unknown tag'
    - 'share-group: valid'
  response:
    ErrorCode: 25
- cases:
    0 1 2 3 4:
    - 'rebalancing-group: valid'
    3 4:
    - 'rebalancing-group: GroupInstanceId null'
    '4':
    - 'rebalancing-group: unknown tag'
  response:
    ErrorCode: 27
- cases:
    3 4:
    - 'static-group: MemberId empty'
    - 'static-group: MemberId maximum'
    - 'static-group: MemberId unknown'
  response:
    ErrorCode: 82
- cases:
    0 1 2 3 4:
    - 'completing-group: valid'
    - 'stable-group: valid'
    - 'static-group: valid'
    3 4:
    - 'completing-group: GroupInstanceId null'
    - 'stable-group: GroupInstanceId null'
    - 'static-group: GroupInstanceId null'
    '4':
    - 'completing-group: unknown tag'
    - 'stable-group: unknown tag'
    - 'static-group: unknown tag'
  response: {}
