# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'shared-topic: HostFilter empty'
    - 'shared-topic: HostFilter maximum'
    - 'shared-topic: HostFilter unknown'
    - 'shared-topic: Operation maximum'
    - 'shared-topic: Operation minimum'
    - 'shared-topic: Operation negative'
    - 'shared-topic: Operation unknown'
    - 'shared-topic: PatternTypeFilter maximum'
    - 'shared-topic: PatternTypeFilter minimum'
    - 'shared-topic: PatternTypeFilter negative'
    - 'shared-topic: PatternTypeFilter unknown'
    - 'shared-topic: PermissionType maximum'
    - 'shared-topic: PermissionType minimum'
    - 'shared-topic: PermissionType negative'
    - 'shared-topic: PermissionType unknown'
    - 'shared-topic: PrincipalFilter empty'
    - 'shared-topic: PrincipalFilter maximum'
    - 'shared-topic: PrincipalFilter unknown'
    - 'shared-topic: ResourceNameFilter empty'
    - 'shared-topic: ResourceNameFilter maximum'
    - 'shared-topic: ResourceNameFilter null'
    - 'shared-topic: ResourceNameFilter unknown'
    - 'shared-topic: ResourceTypeFilter maximum'
    - 'shared-topic: ResourceTypeFilter minimum'
    - 'shared-topic: ResourceTypeFilter negative'
    - 'shared-topic: ResourceTypeFilter unknown'
    - 'shared-topic: valid'
    2 3:
    - 'shared-topic: unknown tag'
  response:
    ErrorCode: 54
- cases:
    1 2 3:
    - 'shared-topic: Operation zero'
    - 'shared-topic: PatternTypeFilter zero'
    - 'shared-topic: PermissionType zero'
    - 'shared-topic: ResourceTypeFilter zero'
  response:
    outcome: connection closed
