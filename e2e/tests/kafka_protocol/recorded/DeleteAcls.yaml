# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'missing-user: Filters.Operation maximum'
    - 'missing-user: Filters.Operation minimum'
    - 'missing-user: Filters.Operation negative'
    - 'missing-user: Filters.PatternTypeFilter maximum'
    - 'missing-user: Filters.PatternTypeFilter minimum'
    - 'missing-user: Filters.PatternTypeFilter negative'
    - 'missing-user: Filters.PatternTypeFilter unknown'
    - 'missing-user: Filters.PermissionType maximum'
    - 'missing-user: Filters.PermissionType minimum'
    - 'missing-user: Filters.PermissionType negative'
    - 'missing-user: Filters.PermissionType unknown'
    - 'missing-user: Filters.ResourceTypeFilter maximum'
    - 'missing-user: Filters.ResourceTypeFilter minimum'
    - 'missing-user: Filters.ResourceTypeFilter negative'
    - 'own-user: Filters.Operation maximum'
    - 'own-user: Filters.Operation minimum'
    - 'own-user: Filters.Operation negative'
    - 'own-user: Filters.PatternTypeFilter maximum'
    - 'own-user: Filters.PatternTypeFilter minimum'
    - 'own-user: Filters.PatternTypeFilter negative'
    - 'own-user: Filters.PatternTypeFilter unknown'
    - 'own-user: Filters.PermissionType maximum'
    - 'own-user: Filters.PermissionType minimum'
    - 'own-user: Filters.PermissionType negative'
    - 'own-user: Filters.PermissionType unknown'
    - 'own-user: Filters.ResourceTypeFilter maximum'
    - 'own-user: Filters.ResourceTypeFilter minimum'
    - 'own-user: Filters.ResourceTypeFilter negative'
  response:
    FilterResults.length: 1
    FilterResults[0].ErrorCode: 42
- cases:
    1 2 3:
    - 'own-user: Filters.Operation = 3'
    - 'own-user: Filters.PatternTypeFilter = 1'
    - 'own-user: Filters.PatternTypeFilter = 2'
    - 'own-user: Filters.PrincipalFilter null'
    - 'own-user: Filters.ResourceNameFilter null'
    - 'own-user: valid'
    2 3:
    - 'own-user: unknown tag'
  response:
    FilterResults.length: 1
    FilterResults[0].MatchingAcls.length: 1
    FilterResults[0].MatchingAcls[0].Host: '*'
    FilterResults[0].MatchingAcls[0].Operation: 3
    FilterResults[0].MatchingAcls[0].PermissionType: 3
    FilterResults[0].MatchingAcls[0].Principal: $principal
    FilterResults[0].MatchingAcls[0].ResourceName: $topic
    FilterResults[0].MatchingAcls[0].ResourceType: 2
- cases:
    1 2 3:
    - 'missing-user: Filters.HostFilter empty'
    - 'missing-user: Filters.HostFilter maximum'
    - 'missing-user: Filters.HostFilter unknown'
    - 'missing-user: Filters.Operation unknown'
    - 'missing-user: Filters.PrincipalFilter empty'
    - 'missing-user: Filters.PrincipalFilter maximum'
    - 'missing-user: Filters.PrincipalFilter null'
    - 'missing-user: Filters.PrincipalFilter unknown'
    - 'missing-user: Filters.ResourceNameFilter empty'
    - 'missing-user: Filters.ResourceNameFilter maximum'
    - 'missing-user: Filters.ResourceNameFilter null'
    - 'missing-user: Filters.ResourceNameFilter unknown'
    - 'missing-user: Filters.ResourceTypeFilter unknown'
    - 'missing-user: valid'
    - 'own-user: Filters.HostFilter empty'
    - 'own-user: Filters.HostFilter maximum'
    - 'own-user: Filters.HostFilter unknown'
    - 'own-user: Filters.Operation = 2'
    - 'own-user: Filters.Operation unknown'
    - 'own-user: Filters.PatternTypeFilter = 4'
    - 'own-user: Filters.PrincipalFilter empty'
    - 'own-user: Filters.PrincipalFilter maximum'
    - 'own-user: Filters.PrincipalFilter unknown'
    - 'own-user: Filters.ResourceNameFilter empty'
    - 'own-user: Filters.ResourceNameFilter maximum'
    - 'own-user: Filters.ResourceNameFilter unknown'
    - 'own-user: Filters.ResourceTypeFilter unknown'
    2 3:
    - 'missing-user: unknown tag'
  response:
    FilterResults.length: 1
- cases:
    1 2 3:
    - 'own-user: Filters repeated'
  response:
    FilterResults.length: 2
    FilterResults[0].MatchingAcls.length: 1
    FilterResults[0].MatchingAcls[0].Host: '*'
    FilterResults[0].MatchingAcls[0].Operation: 3
    FilterResults[0].MatchingAcls[0].PermissionType: 3
    FilterResults[0].MatchingAcls[0].Principal: $principal
    FilterResults[0].MatchingAcls[0].ResourceName: $topic
    FilterResults[0].MatchingAcls[0].ResourceType: 2
    FilterResults[1].MatchingAcls.length: 1
    FilterResults[1].MatchingAcls[0].Host: '*'
    FilterResults[1].MatchingAcls[0].Operation: 3
    FilterResults[1].MatchingAcls[0].PermissionType: 3
    FilterResults[1].MatchingAcls[0].Principal: $principal
    FilterResults[1].MatchingAcls[0].ResourceName: $topic
    FilterResults[1].MatchingAcls[0].ResourceType: 2
- cases:
    1 2 3:
    - 'missing-user: Filters repeated'
  response:
    FilterResults.length: 2
- cases:
    1 2 3:
    - 'missing-user: Filters.Operation zero'
    - 'missing-user: Filters.PatternTypeFilter zero'
    - 'missing-user: Filters.PermissionType zero'
    - 'missing-user: Filters.ResourceTypeFilter zero'
    - 'own-user: Filters.Operation zero'
    - 'own-user: Filters.PatternTypeFilter zero'
    - 'own-user: Filters.PermissionType zero'
    - 'own-user: Filters.ResourceTypeFilter zero'
  response:
    outcome: connection closed
- cases:
    1 2 3:
    - 'missing-user: Filters empty'
    - 'own-user: Filters empty'
  response: {}
