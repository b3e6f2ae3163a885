# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1 2 3:
    - 'missing-topic: Topics.Name maximum'
    - 'own-topic: Topics.Name maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
    Results[0].Name: $length:32767
- cases:
    0 1 2 3:
    - 'missing-topic: TimeoutMs maximum'
    - 'missing-topic: Topics.Assignments empty'
    - 'missing-topic: Topics.Assignments repeated'
    - 'missing-topic: Topics.Assignments.BrokerIds repeated'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] maximum'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] minimum'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] negative'
    - 'missing-topic: Topics.Assignments.BrokerIds[0] unknown'
    - 'missing-topic: Topics.Count minimum'
    - 'missing-topic: Topics.Count negative'
    - 'missing-topic: Topics.Count unknown'
    - 'missing-topic: Topics.Count zero'
    - 'missing-topic: ValidateOnly true'
    - 'missing-topic: valid'
    2 3:
    - 'missing-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
    Results[0].Name: $topic
- cases:
    0 1 2 3:
    - 'missing-topic: Topics.Name unknown'
    - 'own-topic: Topics.Name unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
    Results[0].Name: $unknown
- cases:
    0 1 2 3:
    - 'own-topic: Topics.Count = 1'
    - 'own-topic: Topics.Count = 2'
    - 'own-topic: Topics.Count minimum'
    - 'own-topic: Topics.Count negative'
    - 'own-topic: Topics.Count zero'
  response:
    Results.length: 1
    Results[0].ErrorCode: 37
    Results[0].Name: $topic
- cases:
    0 1 2 3:
    - 'own-topic: Topics.Assignments = [{BrokerIds:[1,2]}]'
    - 'own-topic: Topics.Assignments = [{BrokerIds:[1]},{BrokerIds:[2]}]'
    - 'own-topic: Topics.Assignments empty'
    - 'own-topic: Topics.Assignments repeated'
    - 'own-topic: Topics.Assignments.BrokerIds repeated'
    - 'own-topic: Topics.Assignments.BrokerIds[0] maximum'
    - 'own-topic: Topics.Assignments.BrokerIds[0] minimum'
    - 'own-topic: Topics.Assignments.BrokerIds[0] negative'
    - 'own-topic: Topics.Assignments.BrokerIds[0] unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 39
    Results[0].Name: $topic
- cases:
    0 1 2 3:
    - 'missing-topic: Topics.Name empty'
    - 'own-topic: Topics.Name empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
- cases:
    0 1 2 3:
    - 'missing-topic: Topics repeated'
    - 'own-topic: Topics repeated'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].Name: $topic
- cases:
    0 1 2 3:
    - 'own-topic: TimeoutMs maximum'
    - 'own-topic: Topics.Assignments = [{BrokerIds:[2]}]'
    - 'own-topic: Topics.Count unknown'
    - 'own-topic: ValidateOnly true'
    - 'own-topic: valid'
    2 3:
    - 'own-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].Name: $topic
- cases:
    0 1 2 3:
    - 'missing-topic: Topics empty'
    - 'own-topic: Topics empty'
  response: {}
