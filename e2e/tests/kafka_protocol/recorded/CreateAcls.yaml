# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    1 2 3:
    - 'shared-topic: Creations.Host empty'
    - 'shared-topic: Creations.Host maximum'
    - 'shared-topic: Creations.Host unknown'
    - 'shared-topic: Creations.Operation maximum'
    - 'shared-topic: Creations.Operation minimum'
    - 'shared-topic: Creations.Operation negative'
    - 'shared-topic: Creations.Operation unknown'
    - 'shared-topic: Creations.PermissionType maximum'
    - 'shared-topic: Creations.PermissionType minimum'
    - 'shared-topic: Creations.PermissionType negative'
    - 'shared-topic: Creations.PermissionType unknown'
    - 'shared-topic: Creations.Principal empty'
    - 'shared-topic: Creations.Principal maximum'
    - 'shared-topic: Creations.Principal unknown'
    - 'shared-topic: Creations.ResourceName empty'
    - 'shared-topic: Creations.ResourceName maximum'
    - 'shared-topic: Creations.ResourceName unknown'
    - 'shared-topic: Creations.ResourcePatternType maximum'
    - 'shared-topic: Creations.ResourcePatternType minimum'
    - 'shared-topic: Creations.ResourcePatternType negative'
    - 'shared-topic: Creations.ResourcePatternType unknown'
    - 'shared-topic: Creations.ResourceType maximum'
    - 'shared-topic: Creations.ResourceType minimum'
    - 'shared-topic: Creations.ResourceType negative'
    - 'shared-topic: Creations.ResourceType unknown'
    - 'shared-topic: valid'
    2 3:
    - 'shared-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 54
- cases:
    1 2 3:
    - 'shared-topic: Creations repeated'
  response:
    Results.length: 2
    Results[0].ErrorCode: 54
    Results[1].ErrorCode: 54
- cases:
    1 2 3:
    - 'shared-topic: Creations.Operation zero'
    - 'shared-topic: Creations.PermissionType zero'
    - 'shared-topic: Creations.ResourcePatternType zero'
    - 'shared-topic: Creations.ResourceType zero'
  response:
    outcome: connection closed
- cases:
    1 2 3:
    - 'shared-topic: Creations empty'
  response: {}
