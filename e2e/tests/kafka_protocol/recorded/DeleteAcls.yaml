# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'shared-topic: Filters.HostFilter empty'
    - 'shared-topic: Filters.HostFilter maximum'
    - 'shared-topic: Filters.HostFilter unknown'
    - 'shared-topic: Filters.Operation maximum'
    - 'shared-topic: Filters.Operation minimum'
    - 'shared-topic: Filters.Operation negative'
    - 'shared-topic: Filters.Operation unknown'
    - 'shared-topic: Filters.PatternTypeFilter maximum'
    - 'shared-topic: Filters.PatternTypeFilter minimum'
    - 'shared-topic: Filters.PatternTypeFilter negative'
    - 'shared-topic: Filters.PatternTypeFilter unknown'
    - 'shared-topic: Filters.PermissionType maximum'
    - 'shared-topic: Filters.PermissionType minimum'
    - 'shared-topic: Filters.PermissionType negative'
    - 'shared-topic: Filters.PermissionType unknown'
    - 'shared-topic: Filters.PrincipalFilter empty'
    - 'shared-topic: Filters.PrincipalFilter maximum'
    - 'shared-topic: Filters.PrincipalFilter unknown'
    - 'shared-topic: Filters.ResourceNameFilter empty'
    - 'shared-topic: Filters.ResourceNameFilter maximum'
    - 'shared-topic: Filters.ResourceNameFilter null'
    - 'shared-topic: Filters.ResourceNameFilter unknown'
    - 'shared-topic: Filters.ResourceTypeFilter maximum'
    - 'shared-topic: Filters.ResourceTypeFilter minimum'
    - 'shared-topic: Filters.ResourceTypeFilter negative'
    - 'shared-topic: Filters.ResourceTypeFilter unknown'
    - 'shared-topic: valid'
    2 3:
    - 'shared-topic: unknown tag'
  response:
    FilterResults.length: 1
    FilterResults[0].ErrorCode: 54
- cases:
    1 2 3:
    - 'shared-topic: Filters repeated'
  response:
    FilterResults.length: 2
    FilterResults[0].ErrorCode: 54
    FilterResults[1].ErrorCode: 54
- cases:
    1 2 3:
    - 'shared-topic: Filters.Operation zero'
    - 'shared-topic: Filters.PatternTypeFilter zero'
    - 'shared-topic: Filters.PermissionType zero'
    - 'shared-topic: Filters.ResourceTypeFilter zero'
  response:
    outcome: connection closed
- cases:
    1 2 3:
    - 'shared-topic: Filters empty'
  response: {}
