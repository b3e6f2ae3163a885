# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'missing-user: Creations.Operation = 1'
    - 'missing-user: Creations.PermissionType = 1'
    - 'missing-user: Creations.Principal maximum'
    - 'missing-user: Creations.ResourcePatternType = 1'
    - 'missing-user: Creations.ResourcePatternType = 2'
    - 'missing-user: Creations.ResourceType = 1'
    - 'own-user: Creations.Principal maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: -1
- cases:
    1 2 3:
    - 'missing-user: Creations.Host empty'
    - 'missing-user: Creations.Operation maximum'
    - 'missing-user: Creations.Operation minimum'
    - 'missing-user: Creations.Operation negative'
    - 'missing-user: Creations.PermissionType maximum'
    - 'missing-user: Creations.PermissionType minimum'
    - 'missing-user: Creations.PermissionType negative'
    - 'missing-user: Creations.PermissionType unknown'
    - 'missing-user: Creations.Principal empty'
    - 'missing-user: Creations.Principal unknown'
    - 'missing-user: Creations.ResourceName empty'
    - 'missing-user: Creations.ResourcePatternType maximum'
    - 'missing-user: Creations.ResourcePatternType minimum'
    - 'missing-user: Creations.ResourcePatternType negative'
    - 'missing-user: Creations.ResourcePatternType unknown'
    - 'missing-user: Creations.ResourceType = 4'
    - 'missing-user: Creations.ResourceType maximum'
    - 'missing-user: Creations.ResourceType minimum'
    - 'missing-user: Creations.ResourceType negative'
    - 'own-user: Creations.Host empty'
    - 'own-user: Creations.Operation maximum'
    - 'own-user: Creations.Operation minimum'
    - 'own-user: Creations.Operation negative'
    - 'own-user: Creations.PermissionType maximum'
    - 'own-user: Creations.PermissionType minimum'
    - 'own-user: Creations.PermissionType negative'
    - 'own-user: Creations.PermissionType unknown'
    - 'own-user: Creations.Principal empty'
    - 'own-user: Creations.Principal unknown'
    - 'own-user: Creations.ResourceName empty'
    - 'own-user: Creations.ResourcePatternType maximum'
    - 'own-user: Creations.ResourcePatternType minimum'
    - 'own-user: Creations.ResourcePatternType negative'
    - 'own-user: Creations.ResourcePatternType unknown'
    - 'own-user: Creations.ResourceType maximum'
    - 'own-user: Creations.ResourceType minimum'
    - 'own-user: Creations.ResourceType negative'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
- cases:
    1 2 3:
    - 'missing-user: Creations.Host = 192.0.2.1'
    - 'missing-user: Creations.Host maximum'
    - 'missing-user: Creations.Host unknown'
    - 'missing-user: Creations.Operation = 12'
    - 'missing-user: Creations.Operation = 13'
    - 'missing-user: Creations.Operation = 2'
    - 'missing-user: Creations.Operation unknown'
    - 'missing-user: Creations.PermissionType = 2'
    - 'missing-user: Creations.Principal = Group:a'
    - 'missing-user: Creations.Principal = User:'
    - 'missing-user: Creations.Principal = User:*'
    - 'missing-user: Creations.Principal = User:CN=a,O=b'
    - 'missing-user: Creations.ResourceName = *'
    - 'missing-user: Creations.ResourceName = a b'
    - 'missing-user: Creations.ResourceName = a/b'
    - 'missing-user: Creations.ResourceName maximum'
    - 'missing-user: Creations.ResourceName unknown'
    - 'missing-user: Creations.ResourcePatternType = 4'
    - 'missing-user: Creations.ResourceType = 3'
    - 'missing-user: Creations.ResourceType = 5'
    - 'missing-user: Creations.ResourceType = 6'
    - 'missing-user: Creations.ResourceType unknown'
    - 'missing-user: valid'
    - 'own-user: Creations.Host maximum'
    - 'own-user: Creations.Host unknown'
    - 'own-user: Creations.Operation unknown'
    - 'own-user: Creations.ResourceName maximum'
    - 'own-user: Creations.ResourceName unknown'
    - 'own-user: Creations.ResourceType unknown'
    - 'own-user: valid'
    2 3:
    - 'missing-user: unknown tag'
    - 'own-user: unknown tag'
  response:
    Results.length: 1
- cases:
    1 2 3:
    - 'missing-user: Creations repeated'
    - 'own-user: Creations repeated'
  response:
    Results.length: 2
- cases:
    1 2 3:
    - 'missing-user: Creations.Operation zero'
    - 'missing-user: Creations.PermissionType zero'
    - 'missing-user: Creations.ResourcePatternType zero'
    - 'missing-user: Creations.ResourceType zero'
    - 'own-user: Creations.Operation zero'
    - 'own-user: Creations.PermissionType zero'
    - 'own-user: Creations.ResourcePatternType zero'
    - 'own-user: Creations.ResourceType zero'
  response:
    outcome: connection closed
- cases:
    1 2 3:
    - 'missing-user: Creations empty'
    - 'own-user: Creations empty'
  response: {}
