# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'own-user: HostFilter = *'
    - 'own-user: Operation = 3'
    - 'own-user: PatternTypeFilter = 1'
    - 'own-user: PatternTypeFilter = 2'
    - 'own-user: PermissionType = 3'
    - 'own-user: PrincipalFilter null'
    - 'own-user: ResourceNameFilter null'
    - 'own-user: ResourceTypeFilter = 1'
    - 'own-user: valid'
    2 3:
    - 'own-user: unknown tag'
  response:
    Resources.length: 1
    Resources[0].Acls.length: 1
    Resources[0].Acls[0].Host: '*'
    Resources[0].Acls[0].Operation: 3
    Resources[0].Acls[0].PermissionType: 3
    Resources[0].Acls[0].Principal: $principal
    Resources[0].ResourceName: $topic
    Resources[0].ResourceType: 2
- cases:
    1 2 3:
    - 'missing-user: Operation zero'
    - 'missing-user: PatternTypeFilter zero'
    - 'missing-user: PermissionType zero'
    - 'missing-user: ResourceTypeFilter zero'
    - 'own-user: Operation zero'
    - 'own-user: PatternTypeFilter zero'
    - 'own-user: PermissionType zero'
    - 'own-user: ResourceTypeFilter zero'
  response:
    outcome: connection closed
- cases:
    1 2 3:
    - 'missing-user: HostFilter empty'
    - 'missing-user: HostFilter maximum'
    - 'missing-user: HostFilter unknown'
    - 'missing-user: Operation maximum'
    - 'missing-user: Operation minimum'
    - 'missing-user: Operation negative'
    - 'missing-user: Operation unknown'
    - 'missing-user: PatternTypeFilter maximum'
    - 'missing-user: PatternTypeFilter minimum'
    - 'missing-user: PatternTypeFilter negative'
    - 'missing-user: PatternTypeFilter unknown'
    - 'missing-user: PermissionType maximum'
    - 'missing-user: PermissionType minimum'
    - 'missing-user: PermissionType negative'
    - 'missing-user: PermissionType unknown'
    - 'missing-user: PrincipalFilter empty'
    - 'missing-user: PrincipalFilter maximum'
    - 'missing-user: PrincipalFilter null'
    - 'missing-user: PrincipalFilter unknown'
    - 'missing-user: ResourceNameFilter empty'
    - 'missing-user: ResourceNameFilter maximum'
    - 'missing-user: ResourceNameFilter null'
    - 'missing-user: ResourceNameFilter unknown'
    - 'missing-user: ResourceTypeFilter maximum'
    - 'missing-user: ResourceTypeFilter minimum'
    - 'missing-user: ResourceTypeFilter negative'
    - 'missing-user: ResourceTypeFilter unknown'
    - 'missing-user: valid'
    - 'own-user: HostFilter empty'
    - 'own-user: HostFilter maximum'
    - 'own-user: HostFilter unknown'
    - 'own-user: Operation = 2'
    - 'own-user: Operation = 8'
    - 'own-user: Operation maximum'
    - 'own-user: Operation minimum'
    - 'own-user: Operation negative'
    - 'own-user: Operation unknown'
    - 'own-user: PatternTypeFilter = 4'
    - 'own-user: PatternTypeFilter maximum'
    - 'own-user: PatternTypeFilter minimum'
    - 'own-user: PatternTypeFilter negative'
    - 'own-user: PatternTypeFilter unknown'
    - 'own-user: PermissionType = 2'
    - 'own-user: PermissionType maximum'
    - 'own-user: PermissionType minimum'
    - 'own-user: PermissionType negative'
    - 'own-user: PermissionType unknown'
    - 'own-user: PrincipalFilter = User:*'
    - 'own-user: PrincipalFilter empty'
    - 'own-user: PrincipalFilter maximum'
    - 'own-user: PrincipalFilter unknown'
    - 'own-user: ResourceNameFilter empty'
    - 'own-user: ResourceNameFilter maximum'
    - 'own-user: ResourceNameFilter unknown'
    - 'own-user: ResourceTypeFilter = 3'
    - 'own-user: ResourceTypeFilter maximum'
    - 'own-user: ResourceTypeFilter minimum'
    - 'own-user: ResourceTypeFilter negative'
    - 'own-user: ResourceTypeFilter unknown'
    2 3:
    - 'missing-user: unknown tag'
  response: {}
