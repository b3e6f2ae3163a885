# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'set, missing-user: Upsertions.SaltedPassword empty'
    - 'set, own-user: Upsertions.SaltedPassword empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: -1
    Results[0].User: $user
- cases:
    '0':
    - 'delete, missing-user: Deletions.Mechanism maximum'
    - 'delete, missing-user: Deletions.Mechanism minimum'
    - 'delete, missing-user: Deletions.Mechanism negative'
    - 'delete, missing-user: Deletions.Mechanism unknown'
    - 'delete, missing-user: Deletions.Mechanism zero'
    - 'delete, own-user: Deletions.Mechanism maximum'
    - 'delete, own-user: Deletions.Mechanism minimum'
    - 'delete, own-user: Deletions.Mechanism negative'
    - 'delete, own-user: Deletions.Mechanism unknown'
    - 'delete, own-user: Deletions.Mechanism zero'
    - 'set, missing-user: Upsertions.Mechanism maximum'
    - 'set, missing-user: Upsertions.Mechanism minimum'
    - 'set, missing-user: Upsertions.Mechanism negative'
    - 'set, missing-user: Upsertions.Mechanism unknown'
    - 'set, missing-user: Upsertions.Mechanism zero'
    - 'set, own-user: Upsertions.Mechanism maximum'
    - 'set, own-user: Upsertions.Mechanism minimum'
    - 'set, own-user: Upsertions.Mechanism negative'
    - 'set, own-user: Upsertions.Mechanism unknown'
    - 'set, own-user: Upsertions.Mechanism zero'
  response:
    Results.length: 1
    Results[0].ErrorCode: 33
    Results[0].User: $user
- cases:
    '0':
    - 'delete, missing-user: Deletions.Name maximum'
    - 'delete, own-user: Deletions.Name maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
    Results[0].User: $length:32767
- cases:
    '0':
    - 'delete, missing-user: Deletions.Name unknown'
    - 'delete, own-user: Deletions.Name unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
    Results[0].User: $unknown
- cases:
    '0':
    - 'delete, missing-user: Deletions repeated'
    - 'delete, missing-user: unknown tag'
    - 'delete, missing-user: valid'
    - 'delete, own-user: Deletions.Mechanism = 2'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
    Results[0].User: $user
- cases:
    '0':
    - 'delete, own-user: Deletions repeated'
    - 'set, missing-user: Upsertions repeated'
    - 'set, own-user: Upsertions repeated'
  response:
    Results.length: 1
    Results[0].ErrorCode: 92
    Results[0].User: $user
- cases:
    '0':
    - 'set, missing-user: Upsertions.Iterations = 16385'
    - 'set, missing-user: Upsertions.Iterations = 4095'
    - 'set, missing-user: Upsertions.Iterations maximum'
    - 'set, missing-user: Upsertions.Iterations minimum'
    - 'set, missing-user: Upsertions.Iterations negative'
    - 'set, missing-user: Upsertions.Iterations unknown'
    - 'set, missing-user: Upsertions.Iterations zero'
    - 'set, own-user: Upsertions.Iterations maximum'
    - 'set, own-user: Upsertions.Iterations minimum'
    - 'set, own-user: Upsertions.Iterations negative'
    - 'set, own-user: Upsertions.Iterations unknown'
    - 'set, own-user: Upsertions.Iterations zero'
  response:
    Results.length: 1
    Results[0].ErrorCode: 93
    Results[0].User: $user
- cases:
    '0':
    - 'delete, missing-user: Deletions.Name empty'
    - 'delete, own-user: Deletions.Name empty'
    - 'set, missing-user: Upsertions.Name empty'
    - 'set, own-user: Upsertions.Name empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 93
- cases:
    '0':
    - 'set, missing-user: Upsertions.Name maximum'
    - 'set, own-user: Upsertions.Name maximum'
  response:
    Results.length: 1
    Results[0].User: $length:32767
- cases:
    '0':
    - 'set, missing-user: Upsertions.Name unknown'
    - 'set, own-user: Upsertions.Name unknown'
  response:
    Results.length: 1
    Results[0].User: $unknown
- cases:
    '0':
    - 'delete, own-user: unknown tag'
    - 'delete, own-user: valid'
    - 'set, missing-user: Upsertions.Iterations = 16384'
    - 'set, missing-user: Upsertions.Salt empty'
    - 'set, missing-user: Upsertions.Salt unknown'
    - 'set, missing-user: Upsertions.SaltedPassword unknown'
    - 'set, missing-user: unknown tag'
    - 'set, missing-user: valid'
    - 'set, own-user: Upsertions.Salt empty'
    - 'set, own-user: Upsertions.Salt unknown'
    - 'set, own-user: Upsertions.SaltedPassword unknown'
    - 'set, own-user: unknown tag'
    - 'set, own-user: valid'
  response:
    Results.length: 1
    Results[0].User: $user
- cases:
    '0':
    - 'delete, missing-user: Upsertions.Name maximum'
  response:
    Results.length: 2
    Results[0].ErrorCode: 33
    Results[0].User: $length:32767
    Results[1].ErrorCode: 91
    Results[1].User: $user
- cases:
    '0':
    - 'delete, own-user: Upsertions.Name maximum'
    - 'set, missing-user: Deletions.Name maximum'
    - 'set, own-user: Deletions.Name maximum'
  response:
    Results.length: 2
    Results[0].ErrorCode: 33
    Results[0].User: $length:32767
    Results[1].User: $user
- cases:
    '0':
    - 'delete, missing-user: Upsertions.Name unknown'
  response:
    Results.length: 2
    Results[0].ErrorCode: 33
    Results[0].User: $unknown
    Results[1].ErrorCode: 91
    Results[1].User: $user
- cases:
    '0':
    - 'delete, own-user: Upsertions.Name unknown'
    - 'set, missing-user: Deletions.Name unknown'
    - 'set, own-user: Deletions.Name unknown'
  response:
    Results.length: 2
    Results[0].ErrorCode: 33
    Results[0].User: $unknown
    Results[1].User: $user
- cases:
    '0':
    - 'delete, missing-user: Upsertions repeated'
    - 'delete, missing-user: Upsertions.Iterations maximum'
    - 'delete, missing-user: Upsertions.Iterations minimum'
    - 'delete, missing-user: Upsertions.Iterations negative'
    - 'delete, missing-user: Upsertions.Iterations unknown'
    - 'delete, missing-user: Upsertions.Mechanism maximum'
    - 'delete, missing-user: Upsertions.Mechanism minimum'
    - 'delete, missing-user: Upsertions.Mechanism negative'
    - 'delete, missing-user: Upsertions.Mechanism unknown'
    - 'delete, missing-user: Upsertions.Salt unknown'
    - 'delete, missing-user: Upsertions.SaltedPassword unknown'
  response:
    Results.length: 2
    Results[0].ErrorCode: 91
    Results[0].User: $user
    Results[1].ErrorCode: 93
- cases:
    '0':
    - 'delete, own-user: Upsertions repeated'
    - 'delete, own-user: Upsertions.Iterations maximum'
    - 'delete, own-user: Upsertions.Iterations minimum'
    - 'delete, own-user: Upsertions.Iterations negative'
    - 'delete, own-user: Upsertions.Iterations unknown'
    - 'delete, own-user: Upsertions.Mechanism maximum'
    - 'delete, own-user: Upsertions.Mechanism minimum'
    - 'delete, own-user: Upsertions.Mechanism negative'
    - 'delete, own-user: Upsertions.Mechanism unknown'
    - 'delete, own-user: Upsertions.Salt unknown'
    - 'delete, own-user: Upsertions.SaltedPassword unknown'
    - 'set, missing-user: Deletions repeated'
    - 'set, missing-user: Deletions.Mechanism maximum'
    - 'set, missing-user: Deletions.Mechanism minimum'
    - 'set, missing-user: Deletions.Mechanism negative'
    - 'set, missing-user: Deletions.Mechanism unknown'
    - 'set, own-user: Deletions repeated'
    - 'set, own-user: Deletions.Mechanism maximum'
    - 'set, own-user: Deletions.Mechanism minimum'
    - 'set, own-user: Deletions.Mechanism negative'
    - 'set, own-user: Deletions.Mechanism unknown'
  response:
    Results.length: 2
    Results[0].ErrorCode: 93
    Results[1].User: $user
- cases:
    '0':
    - 'delete, missing-user: Deletions empty'
    - 'delete, own-user: Deletions empty'
    - 'set, missing-user: Upsertions empty'
    - 'set, own-user: Upsertions empty'
  response: {}
