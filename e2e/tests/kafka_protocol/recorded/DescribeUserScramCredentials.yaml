# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    '0':
    - 'missing-user: Users.Name maximum'
    - 'own-user: Users.Name maximum'
  response:
    ErrorCode: -1
    Results.length: 1
    Results[0].ErrorCode: -1
- cases:
    '0':
    - 'own-user: Users empty'
    - 'own-user: Users null'
    - 'own-user: unknown tag'
    - 'own-user: valid'
  response:
    Results.length: 1
    Results[0].CredentialInfos.length: 1
    Results[0].CredentialInfos[0].Iterations: 4096
    Results[0].CredentialInfos[0].Mechanism: 1
    Results[0].User: $user
- cases:
    '0':
    - 'missing-user: Users.Name unknown'
    - 'own-user: Users.Name unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
    Results[0].User: $unknown
- cases:
    '0':
    - 'missing-user: unknown tag'
    - 'missing-user: valid'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
    Results[0].User: $user
- cases:
    '0':
    - 'missing-user: Users.Name empty'
    - 'own-user: Users.Name empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 91
- cases:
    '0':
    - 'missing-user: Users repeated'
    - 'own-user: Users repeated'
  response:
    Results.length: 1
    Results[0].ErrorCode: 92
    Results[0].User: $user
- cases:
    '0':
    - 'missing-user: Users empty'
    - 'missing-user: Users null'
  response: {}
