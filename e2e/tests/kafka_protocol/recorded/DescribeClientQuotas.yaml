# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'missing-user: Components.EntityType unknown'
    - 'own-user: Components.EntityType unknown'
  response:
    Entries: null
    ErrorCode: 35
- cases:
    0 1:
    - 'missing-user: Components repeated'
    - 'missing-user: Components.EntityType empty'
    - 'missing-user: Components.Match null'
    - 'missing-user: Components.MatchType maximum'
    - 'missing-user: Components.MatchType minimum'
    - 'missing-user: Components.MatchType negative'
    - 'missing-user: Components.MatchType unknown'
    - 'own-user: Components repeated'
    - 'own-user: Components.EntityType empty'
    - 'own-user: Components.Match null'
    - 'own-user: Components.MatchType = 1'
    - 'own-user: Components.MatchType = 2'
    - 'own-user: Components.MatchType maximum'
    - 'own-user: Components.MatchType minimum'
    - 'own-user: Components.MatchType negative'
    - 'own-user: Components.MatchType unknown'
  response:
    Entries: null
    ErrorCode: 42
- cases:
    0 1:
    - 'own-user: Components = {EntityType:user,Match:null,MatchType:2}'
    - 'own-user: Components empty'
    - 'own-user: Strict true'
    - 'own-user: valid'
    '1':
    - 'own-user: unknown tag'
  response:
    Entries.length: 1
    Entries[0].Entity.length: 1
    Entries[0].Entity[0].EntityName: $user
    Entries[0].Entity[0].EntityType: user
    Entries[0].Values.length: 1
    Entries[0].Values[0].Key: producer_byte_rate
    Entries[0].Values[0].Value: 1000000.0
- cases:
    0 1:
    - 'missing-user: Components empty'
    - 'missing-user: Components.Match empty'
    - 'missing-user: Components.Match maximum'
    - 'missing-user: Components.Match unknown'
    - 'missing-user: Strict true'
    - 'missing-user: valid'
    - 'own-user: Components = {EntityType:user,Match:null,MatchType:1}'
    - 'own-user: Components.EntityType = client-id'
    - 'own-user: Components.EntityType = ip'
    - 'own-user: Components.Match empty'
    - 'own-user: Components.Match maximum'
    - 'own-user: Components.Match unknown'
    '1':
    - 'missing-user: unknown tag'
  response: {}
