# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityName maximum'
    - 'own-user: Entries.Entity.EntityName maximum'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $length:32767
    Entries[0].Entity[0].EntityType: user
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityName unknown'
    - 'own-user: Entries.Entity.EntityName unknown'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $unknown
    Entries[0].Entity[0].EntityType: user
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityType maximum'
    - 'own-user: Entries.Entity.EntityType maximum'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: $length:32767
    Entries[0].ErrorCode: -1
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityType unknown'
    - 'own-user: Entries.Entity.EntityType unknown'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: $unknown
    Entries[0].ErrorCode: 42
- cases:
    0 1:
    - 'own-user: Entries.Entity.EntityType = client-id'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: client-id
- cases:
    0 1:
    - 'missing-user: Entries.Ops.Key maximum'
    - 'own-user: Entries.Ops.Key maximum'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: user
    Entries[0].ErrorCode: -1
- cases:
    0 1:
    - 'missing-user: Entries repeated'
    - 'missing-user: Entries.Ops repeated'
    - 'missing-user: Entries.Ops.Key empty'
    - 'missing-user: Entries.Ops.Key unknown'
    - 'missing-user: Entries.Ops.Value fraction'
    - 'missing-user: Entries.Ops.Value maximum'
    - 'missing-user: Entries.Ops.Value negative'
    - 'missing-user: Entries.Ops.Value zero'
    - 'own-user: Entries repeated'
    - 'own-user: Entries.Ops repeated'
    - 'own-user: Entries.Ops.Key empty'
    - 'own-user: Entries.Ops.Key unknown'
    - 'own-user: Entries.Ops.Value fraction'
    - 'own-user: Entries.Ops.Value maximum'
    - 'own-user: Entries.Ops.Value negative'
    - 'own-user: Entries.Ops.Value zero'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: user
    Entries[0].ErrorCode: 42
- cases:
    0 1:
    - 'missing-user: Entries.Entity repeated'
    - 'missing-user: Entries.Ops empty'
    - 'missing-user: Entries.Ops.Remove true'
    - 'missing-user: ValidateOnly true'
    - 'missing-user: valid'
    - 'own-user: Entries.Entity repeated'
    - 'own-user: Entries.Ops empty'
    - 'own-user: Entries.Ops.Key = consumer_byte_rate'
    - 'own-user: Entries.Ops.Key = request_percentage'
    - 'own-user: Entries.Ops.Remove true'
    - 'own-user: ValidateOnly true'
    - 'own-user: valid'
    '1':
    - 'missing-user: unknown tag'
    - 'own-user: unknown tag'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: user
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityType empty'
    - 'own-user: Entries.Entity.EntityType empty'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].ErrorCode: 42
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityName null'
    - 'own-user: Entries.Entity.EntityName null'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: null
    Entries[0].Entity[0].EntityType: user
- cases:
    0 1:
    - 'missing-user: Entries.Entity.EntityName empty'
    - 'own-user: Entries.Entity.EntityName empty'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityType: user
    Entries[0].ErrorCode: 42
- cases:
    0 1:
    - 'missing-user: Entries.Entity empty'
    - 'own-user: Entries.Entity empty'
  response:
    Entries.length: 1
    Entries[0].ErrorCode: 42
- cases:
    0 1:
    - 'missing-user: Entries empty'
    - 'own-user: Entries empty'
  response: {}
