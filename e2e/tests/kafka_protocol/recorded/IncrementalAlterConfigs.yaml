# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceName maximum'
    - 'own-topic: Resources.ResourceName maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: -1
    Responses[0].ResourceName: $length:32767
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources.Configs.ConfigOperation maximum'
    - 'missing-topic: Resources.Configs.ConfigOperation minimum'
    - 'missing-topic: Resources.Configs.ConfigOperation negative'
    - 'missing-topic: Resources.Configs.ConfigOperation unknown'
    - 'missing-topic: Resources.Configs.Name maximum'
    - 'missing-topic: Resources.Configs.Value maximum'
    - 'own-topic: Resources.Configs.ConfigOperation maximum'
    - 'own-topic: Resources.Configs.ConfigOperation minimum'
    - 'own-topic: Resources.Configs.ConfigOperation negative'
    - 'own-topic: Resources.Configs.ConfigOperation unknown'
    - 'own-topic: Resources.Configs.Name maximum'
    - 'own-topic: Resources.Configs.Value maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: -1
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources.Configs empty'
    - 'missing-topic: ValidateOnly true'
    - 'missing-topic: valid'
    '1':
    - 'missing-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceName unknown'
    - 'own-topic: Resources.ResourceName unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 3
    Responses[0].ResourceName: $unknown
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'group, group-settings: Resources.Configs = {Name:consumer.assignment.interval.ms,Value:-1}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.assignment.interval.ms,Value:15001}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.heartbeat.interval.ms,Value:499}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.heartbeat.interval.ms,Value:60000}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:1800001}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:1m}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:7000}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:999}'
    - 'group, group-settings: Resources.Configs = {Name:retention.ms,Value:1}'
    - 'group, group-settings: Resources.Configs.ConfigOperation = 2'
    - 'group, group-settings: Resources.Configs.ConfigOperation = 3'
    - 'group, shared-topic: valid'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 40
    Responses[0].ResourceName: $group
    Responses[0].ResourceType: 32
- cases:
    0 1:
    - 'missing-topic: Resources.Configs.Name empty'
    - 'missing-topic: Resources.Configs.Name unknown'
    - 'missing-topic: Resources.Configs.Value empty'
    - 'missing-topic: Resources.Configs.Value unknown'
    - 'own-topic: Resources.Configs.ConfigOperation = 2'
    - 'own-topic: Resources.Configs.ConfigOperation = 3'
    - 'own-topic: Resources.Configs.Name empty'
    - 'own-topic: Resources.Configs.Name unknown'
    - 'own-topic: Resources.Configs.Value empty'
    - 'own-topic: Resources.Configs.Value unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 40
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceType minimum'
    - 'own-topic: Resources.ResourceType minimum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: -128
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceType negative'
    - 'own-topic: Resources.ResourceType negative'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: -1
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceType maximum'
    - 'own-topic: Resources.ResourceType maximum'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 127
- cases:
    0 1:
    - 'missing-topic: Resources.Configs repeated'
    - 'missing-topic: Resources.Configs.Value null'
    - 'own-topic: Resources.Configs repeated'
    - 'own-topic: Resources.Configs.Value null'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceType unknown'
    - 'own-topic: Resources.ResourceType unknown'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 7
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceType zero'
    - 'own-topic: Resources.ResourceType zero'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
- cases:
    0 1:
    - 'missing-topic: Resources.ResourceName empty'
    - 'own-topic: Resources.ResourceName empty'
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'group, group-settings: Resources.ResourceName = '
  response:
    Responses.length: 1
    Responses[0].ErrorCode: 42
    Responses[0].ResourceType: 32
- cases:
    0 1:
    - 'group, group-settings: Resources.Configs = {ConfigOperation:1,Name:retention.ms}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.assignment.interval.ms,Value:15000}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.heartbeat.interval.ms,Value:500}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.heartbeat.interval.ms,Value:59999}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value: 60000 }'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:1800000}'
    - 'group, group-settings: Resources.Configs = {Name:consumer.session.timeout.ms,Value:7001}'
    - 'group, group-settings: Resources.Configs = {Name:share.auto.offset.reset,Value:earliest}'
    - 'group, group-settings: Resources.Configs.ConfigOperation = 1'
    - 'group, group-settings: ValidateOnly = true'
    - 'group, group-settings: valid'
  response:
    Responses.length: 1
    Responses[0].ResourceName: $group
    Responses[0].ResourceType: 32
- cases:
    0 1:
    - 'own-topic: Resources.Configs = {ConfigOperation:2,Name:cleanup.policy,Value:compact}'
    - 'own-topic: Resources.Configs = {ConfigOperation:3,Name:cleanup.policy,Value:delete}'
    - 'own-topic: Resources.Configs empty'
    - 'own-topic: Resources.Configs.ConfigOperation = 1'
    - 'own-topic: ValidateOnly true'
    - 'own-topic: valid'
    '1':
    - 'own-topic: unknown tag'
  response:
    Responses.length: 1
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources repeated'
    - 'own-topic: Resources repeated'
  response:
    Responses.length: 2
    Responses[0].ErrorCode: 42
    Responses[0].ResourceName: $topic
    Responses[0].ResourceType: 2
    Responses[1].ErrorCode: 42
    Responses[1].ResourceName: $topic
    Responses[1].ResourceType: 2
- cases:
    0 1:
    - 'missing-topic: Resources empty'
    - 'own-topic: Resources empty'
  response: {}
