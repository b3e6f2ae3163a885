# Responses of Apache Kafka, recorded by the test in ../main.rs. Do not edit.
- cases:
    3 4:
    - 'broker, shared-topic: IncludeDocumentation true'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ConfigType: 1
    Results[0].Configs[auto.create.topics.enable].Documentation: set
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ConfigType: 3
    Results[0].Configs[broker.id].Documentation: set
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ConfigType: 2
    Results[0].Configs[broker.rack].Documentation: set
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].ConfigType: 7
    Results[0].Configs[log.cleanup.policy].Documentation: set
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].ConfigType: 5
    Results[0].Configs[log.retention.bytes].Documentation: set
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ConfigType: 3
    Results[0].Configs[log.retention.hours].Documentation: set
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].ConfigType: 3
    Results[0].Configs[message.max.bytes].Documentation: set
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: set
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ConfigType: 3
    Results[0].Configs[offsets.retention.minutes].Documentation: set
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'broker, shared-topic: IncludeSynonyms true'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ConfigType: 1
    Results[0].Configs[auto.create.topics.enable].Documentation: null
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Synonyms.length: 2
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Name: auto.create.topics.enable
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Source: 4
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Value: 'false'
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Name: auto.create.topics.enable
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Source: 5
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Value: 'true'
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ConfigType: 3
    Results[0].Configs[broker.id].Documentation: null
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Synonyms.length: 2
    Results[0].Configs[broker.id].Synonyms[0].Name: broker.id
    Results[0].Configs[broker.id].Synonyms[0].Source: 4
    Results[0].Configs[broker.id].Synonyms[0].Value: '1'
    Results[0].Configs[broker.id].Synonyms[1].Name: broker.id
    Results[0].Configs[broker.id].Synonyms[1].Source: 5
    Results[0].Configs[broker.id].Synonyms[1].Value: '-1'
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ConfigType: 2
    Results[0].Configs[broker.rack].Documentation: null
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Synonyms.length: 1
    Results[0].Configs[broker.rack].Synonyms[0].Name: broker.rack
    Results[0].Configs[broker.rack].Synonyms[0].Source: 4
    Results[0].Configs[broker.rack].Synonyms[0].Value: zone-1
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].ConfigType: 7
    Results[0].Configs[log.cleanup.policy].Documentation: null
    Results[0].Configs[log.cleanup.policy].Synonyms.length: 1
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].ConfigType: 5
    Results[0].Configs[log.retention.bytes].Documentation: null
    Results[0].Configs[log.retention.bytes].Synonyms.length: 1
    Results[0].Configs[log.retention.bytes].Synonyms[0].Name: log.retention.bytes
    Results[0].Configs[log.retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[log.retention.bytes].Synonyms[0].Value: '-1'
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ConfigType: 3
    Results[0].Configs[log.retention.hours].Documentation: null
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Synonyms.length: 1
    Results[0].Configs[log.retention.hours].Synonyms[0].Name: log.retention.hours
    Results[0].Configs[log.retention.hours].Synonyms[0].Source: 5
    Results[0].Configs[log.retention.hours].Synonyms[0].Value: '168'
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].ConfigType: 3
    Results[0].Configs[message.max.bytes].Documentation: null
    Results[0].Configs[message.max.bytes].Synonyms.length: 1
    Results[0].Configs[message.max.bytes].Synonyms[0].Name: message.max.bytes
    Results[0].Configs[message.max.bytes].Synonyms[0].Source: 5
    Results[0].Configs[message.max.bytes].Synonyms[0].Value: '1048588'
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Synonyms.length: 2
    Results[0].Configs[min.insync.replicas].Synonyms[0].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[0].Source: 3
    Results[0].Configs[min.insync.replicas].Synonyms[0].Value: '1'
    Results[0].Configs[min.insync.replicas].Synonyms[1].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[1].Source: 5
    Results[0].Configs[min.insync.replicas].Synonyms[1].Value: '1'
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ConfigType: 3
    Results[0].Configs[offsets.retention.minutes].Documentation: null
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Synonyms.length: 1
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Name: offsets.retention.minutes
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Source: 5
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Value: '10080'
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'broker, shared-topic: valid'
    '4':
    - 'broker, shared-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ConfigType: 1
    Results[0].Configs[auto.create.topics.enable].Documentation: null
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ConfigType: 3
    Results[0].Configs[broker.id].Documentation: null
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ConfigType: 2
    Results[0].Configs[broker.rack].Documentation: null
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].ConfigType: 7
    Results[0].Configs[log.cleanup.policy].Documentation: null
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].ConfigType: 5
    Results[0].Configs[log.retention.bytes].Documentation: null
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ConfigType: 3
    Results[0].Configs[log.retention.hours].Documentation: null
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].ConfigType: 3
    Results[0].Configs[message.max.bytes].Documentation: null
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ConfigType: 3
    Results[0].Configs[offsets.retention.minutes].Documentation: null
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] empty'
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] maximum'
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] unknown'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ConfigType: 1
    Results[0].Configs[auto.create.topics.enable].Documentation: null
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ConfigType: 3
    Results[0].Configs[broker.id].Documentation: null
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ConfigType: 2
    Results[0].Configs[broker.rack].Documentation: null
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].ConfigType: 7
    Results[0].Configs[log.cleanup.policy].Documentation: null
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].ConfigType: 5
    Results[0].Configs[log.retention.bytes].Documentation: null
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ConfigType: 3
    Results[0].Configs[log.retention.hours].Documentation: null
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].ConfigType: 3
    Results[0].Configs[message.max.bytes].Documentation: null
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ConfigType: 3
    Results[0].Configs[offsets.retention.minutes].Documentation: null
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: IncludeSynonyms true'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Synonyms.length: 2
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Name: auto.create.topics.enable
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Source: 4
    Results[0].Configs[auto.create.topics.enable].Synonyms[0].Value: 'false'
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Name: auto.create.topics.enable
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Source: 5
    Results[0].Configs[auto.create.topics.enable].Synonyms[1].Value: 'true'
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Synonyms.length: 2
    Results[0].Configs[broker.id].Synonyms[0].Name: broker.id
    Results[0].Configs[broker.id].Synonyms[0].Source: 4
    Results[0].Configs[broker.id].Synonyms[0].Value: '1'
    Results[0].Configs[broker.id].Synonyms[1].Name: broker.id
    Results[0].Configs[broker.id].Synonyms[1].Source: 5
    Results[0].Configs[broker.id].Synonyms[1].Value: '-1'
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Synonyms.length: 1
    Results[0].Configs[broker.rack].Synonyms[0].Name: broker.rack
    Results[0].Configs[broker.rack].Synonyms[0].Source: 4
    Results[0].Configs[broker.rack].Synonyms[0].Value: zone-1
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].Synonyms.length: 1
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[log.cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].Synonyms.length: 1
    Results[0].Configs[log.retention.bytes].Synonyms[0].Name: log.retention.bytes
    Results[0].Configs[log.retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[log.retention.bytes].Synonyms[0].Value: '-1'
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Synonyms.length: 1
    Results[0].Configs[log.retention.hours].Synonyms[0].Name: log.retention.hours
    Results[0].Configs[log.retention.hours].Synonyms[0].Source: 5
    Results[0].Configs[log.retention.hours].Synonyms[0].Value: '168'
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].Synonyms.length: 1
    Results[0].Configs[message.max.bytes].Synonyms[0].Name: message.max.bytes
    Results[0].Configs[message.max.bytes].Synonyms[0].Source: 5
    Results[0].Configs[message.max.bytes].Synonyms[0].Value: '1048588'
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Synonyms.length: 2
    Results[0].Configs[min.insync.replicas].Synonyms[0].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[0].Source: 3
    Results[0].Configs[min.insync.replicas].Synonyms[0].Value: '1'
    Results[0].Configs[min.insync.replicas].Synonyms[1].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[1].Source: 5
    Results[0].Configs[min.insync.replicas].Synonyms[1].Value: '1'
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Synonyms.length: 1
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Name: offsets.retention.minutes
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Source: 5
    Results[0].Configs[offsets.retention.minutes].Synonyms[0].Value: '10080'
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: valid'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] empty'
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] maximum'
    - 'broker, shared-topic: Resources.ConfigurationKeys[0] unknown'
  response:
    Results.length: 1
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'topic, shared-topic: IncludeDocumentation true'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: set
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: set
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    3 4:
    - 'topic, shared-topic: Resources.ConfigurationKeys empty'
    - 'topic, shared-topic: Resources.ConfigurationKeys null'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: null
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[compression.gzip.level].ConfigSource: 5
    Results[0].Configs[compression.gzip.level].ConfigType: 3
    Results[0].Configs[compression.gzip.level].Documentation: null
    Results[0].Configs[compression.gzip.level].Synonyms.length: 1
    Results[0].Configs[compression.gzip.level].Synonyms[0].Name: compression.gzip.level
    Results[0].Configs[compression.gzip.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.gzip.level].Synonyms[0].Value: '-1'
    Results[0].Configs[compression.gzip.level].Value: '-1'
    Results[0].Configs[compression.lz4.level].ConfigSource: 5
    Results[0].Configs[compression.lz4.level].ConfigType: 3
    Results[0].Configs[compression.lz4.level].Documentation: null
    Results[0].Configs[compression.lz4.level].Synonyms.length: 1
    Results[0].Configs[compression.lz4.level].Synonyms[0].Name: compression.lz4.level
    Results[0].Configs[compression.lz4.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.lz4.level].Synonyms[0].Value: '9'
    Results[0].Configs[compression.lz4.level].Value: '9'
    Results[0].Configs[compression.type].ConfigSource: 5
    Results[0].Configs[compression.type].ConfigType: 2
    Results[0].Configs[compression.type].Documentation: null
    Results[0].Configs[compression.type].Synonyms.length: 1
    Results[0].Configs[compression.type].Synonyms[0].Name: compression.type
    Results[0].Configs[compression.type].Synonyms[0].Source: 5
    Results[0].Configs[compression.type].Synonyms[0].Value: producer
    Results[0].Configs[compression.type].Value: producer
    Results[0].Configs[compression.zstd.level].ConfigSource: 5
    Results[0].Configs[compression.zstd.level].ConfigType: 3
    Results[0].Configs[compression.zstd.level].Documentation: null
    Results[0].Configs[compression.zstd.level].Synonyms.length: 1
    Results[0].Configs[compression.zstd.level].Synonyms[0].Name: compression.zstd.level
    Results[0].Configs[compression.zstd.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.zstd.level].Synonyms[0].Value: '3'
    Results[0].Configs[compression.zstd.level].Value: '3'
    Results[0].Configs[delete.retention.ms].ConfigSource: 5
    Results[0].Configs[delete.retention.ms].ConfigType: 5
    Results[0].Configs[delete.retention.ms].Documentation: null
    Results[0].Configs[delete.retention.ms].Synonyms.length: 1
    Results[0].Configs[delete.retention.ms].Synonyms[0].Name: log.cleaner.delete.retention.ms
    Results[0].Configs[delete.retention.ms].Synonyms[0].Source: 5
    Results[0].Configs[delete.retention.ms].Synonyms[0].Value: '86400000'
    Results[0].Configs[delete.retention.ms].Value: '86400000'
    Results[0].Configs[file.delete.delay.ms].ConfigSource: 5
    Results[0].Configs[file.delete.delay.ms].ConfigType: 5
    Results[0].Configs[file.delete.delay.ms].Documentation: null
    Results[0].Configs[file.delete.delay.ms].Synonyms.length: 1
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Name: log.segment.delete.delay.ms
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Source: 5
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Value: '60000'
    Results[0].Configs[file.delete.delay.ms].Value: '60000'
    Results[0].Configs[flush.messages].ConfigSource: 5
    Results[0].Configs[flush.messages].ConfigType: 5
    Results[0].Configs[flush.messages].Documentation: null
    Results[0].Configs[flush.messages].Synonyms.length: 1
    Results[0].Configs[flush.messages].Synonyms[0].Name: log.flush.interval.messages
    Results[0].Configs[flush.messages].Synonyms[0].Source: 5
    Results[0].Configs[flush.messages].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[flush.messages].Value: '9223372036854775807'
    Results[0].Configs[flush.ms].ConfigSource: 5
    Results[0].Configs[flush.ms].ConfigType: 5
    Results[0].Configs[flush.ms].Documentation: null
    Results[0].Configs[flush.ms].Value: '9223372036854775807'
    Results[0].Configs[follower.replication.throttled.replicas].ConfigSource: 5
    Results[0].Configs[follower.replication.throttled.replicas].ConfigType: 7
    Results[0].Configs[follower.replication.throttled.replicas].Documentation: null
    Results[0].Configs[index.interval.bytes].ConfigSource: 5
    Results[0].Configs[index.interval.bytes].ConfigType: 3
    Results[0].Configs[index.interval.bytes].Documentation: null
    Results[0].Configs[index.interval.bytes].Synonyms.length: 1
    Results[0].Configs[index.interval.bytes].Synonyms[0].Name: log.index.interval.bytes
    Results[0].Configs[index.interval.bytes].Synonyms[0].Source: 5
    Results[0].Configs[index.interval.bytes].Synonyms[0].Value: '4096'
    Results[0].Configs[index.interval.bytes].Value: '4096'
    Results[0].Configs[leader.replication.throttled.replicas].ConfigSource: 5
    Results[0].Configs[leader.replication.throttled.replicas].ConfigType: 7
    Results[0].Configs[leader.replication.throttled.replicas].Documentation: null
    Results[0].Configs[local.retention.bytes].ConfigSource: 5
    Results[0].Configs[local.retention.bytes].ConfigType: 5
    Results[0].Configs[local.retention.bytes].Documentation: null
    Results[0].Configs[local.retention.bytes].Synonyms.length: 1
    Results[0].Configs[local.retention.bytes].Synonyms[0].Name: log.local.retention.bytes
    Results[0].Configs[local.retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[local.retention.bytes].Synonyms[0].Value: '-2'
    Results[0].Configs[local.retention.bytes].Value: '-2'
    Results[0].Configs[local.retention.ms].ConfigSource: 5
    Results[0].Configs[local.retention.ms].ConfigType: 5
    Results[0].Configs[local.retention.ms].Documentation: null
    Results[0].Configs[local.retention.ms].Synonyms.length: 1
    Results[0].Configs[local.retention.ms].Synonyms[0].Name: log.local.retention.ms
    Results[0].Configs[local.retention.ms].Synonyms[0].Source: 5
    Results[0].Configs[local.retention.ms].Synonyms[0].Value: '-2'
    Results[0].Configs[local.retention.ms].Value: '-2'
    Results[0].Configs[max.compaction.lag.ms].ConfigSource: 5
    Results[0].Configs[max.compaction.lag.ms].ConfigType: 5
    Results[0].Configs[max.compaction.lag.ms].Documentation: null
    Results[0].Configs[max.compaction.lag.ms].Synonyms.length: 1
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Name: log.cleaner.max.compaction.lag.ms
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Source: 5
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[max.compaction.lag.ms].Value: '9223372036854775807'
    Results[0].Configs[max.message.bytes].ConfigSource: 5
    Results[0].Configs[max.message.bytes].ConfigType: 3
    Results[0].Configs[max.message.bytes].Documentation: null
    Results[0].Configs[max.message.bytes].Synonyms.length: 1
    Results[0].Configs[max.message.bytes].Synonyms[0].Name: message.max.bytes
    Results[0].Configs[max.message.bytes].Synonyms[0].Source: 5
    Results[0].Configs[max.message.bytes].Synonyms[0].Value: '1048588'
    Results[0].Configs[max.message.bytes].Value: '1048588'
    Results[0].Configs[message.timestamp.after.max.ms].ConfigSource: 5
    Results[0].Configs[message.timestamp.after.max.ms].ConfigType: 5
    Results[0].Configs[message.timestamp.after.max.ms].Documentation: null
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms.length: 1
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Name: log.message.timestamp.after.max.ms
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Value: '3600000'
    Results[0].Configs[message.timestamp.after.max.ms].Value: '3600000'
    Results[0].Configs[message.timestamp.before.max.ms].ConfigSource: 5
    Results[0].Configs[message.timestamp.before.max.ms].ConfigType: 5
    Results[0].Configs[message.timestamp.before.max.ms].Documentation: null
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms.length: 1
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Name: log.message.timestamp.before.max.ms
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[message.timestamp.before.max.ms].Value: '9223372036854775807'
    Results[0].Configs[message.timestamp.type].ConfigSource: 5
    Results[0].Configs[message.timestamp.type].ConfigType: 2
    Results[0].Configs[message.timestamp.type].Documentation: null
    Results[0].Configs[message.timestamp.type].Synonyms.length: 1
    Results[0].Configs[message.timestamp.type].Synonyms[0].Name: log.message.timestamp.type
    Results[0].Configs[message.timestamp.type].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.type].Synonyms[0].Value: CreateTime
    Results[0].Configs[message.timestamp.type].Value: CreateTime
    Results[0].Configs[min.cleanable.dirty.ratio].ConfigSource: 5
    Results[0].Configs[min.cleanable.dirty.ratio].ConfigType: 6
    Results[0].Configs[min.cleanable.dirty.ratio].Documentation: null
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms.length: 1
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Name: log.cleaner.min.cleanable.ratio
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Source: 5
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Value: '0.5'
    Results[0].Configs[min.cleanable.dirty.ratio].Value: '0.5'
    Results[0].Configs[min.compaction.lag.ms].ConfigSource: 5
    Results[0].Configs[min.compaction.lag.ms].ConfigType: 5
    Results[0].Configs[min.compaction.lag.ms].Documentation: null
    Results[0].Configs[min.compaction.lag.ms].Synonyms.length: 1
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Name: log.cleaner.min.compaction.lag.ms
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Source: 5
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Value: '0'
    Results[0].Configs[min.compaction.lag.ms].Value: '0'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Synonyms.length: 2
    Results[0].Configs[min.insync.replicas].Synonyms[0].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[0].Source: 3
    Results[0].Configs[min.insync.replicas].Synonyms[0].Value: '1'
    Results[0].Configs[min.insync.replicas].Synonyms[1].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[1].Source: 5
    Results[0].Configs[min.insync.replicas].Synonyms[1].Value: '1'
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[preallocate].ConfigSource: 5
    Results[0].Configs[preallocate].ConfigType: 1
    Results[0].Configs[preallocate].Documentation: null
    Results[0].Configs[preallocate].Synonyms.length: 1
    Results[0].Configs[preallocate].Synonyms[0].Name: log.preallocate
    Results[0].Configs[preallocate].Synonyms[0].Source: 5
    Results[0].Configs[preallocate].Synonyms[0].Value: 'false'
    Results[0].Configs[preallocate].Value: 'false'
    Results[0].Configs[remote.log.copy.disable].ConfigSource: 5
    Results[0].Configs[remote.log.copy.disable].ConfigType: 1
    Results[0].Configs[remote.log.copy.disable].Documentation: null
    Results[0].Configs[remote.log.copy.disable].Value: 'false'
    Results[0].Configs[remote.log.delete.on.disable].ConfigSource: 5
    Results[0].Configs[remote.log.delete.on.disable].ConfigType: 1
    Results[0].Configs[remote.log.delete.on.disable].Documentation: null
    Results[0].Configs[remote.log.delete.on.disable].Value: 'false'
    Results[0].Configs[remote.storage.enable].ConfigSource: 5
    Results[0].Configs[remote.storage.enable].ConfigType: 1
    Results[0].Configs[remote.storage.enable].Documentation: null
    Results[0].Configs[remote.storage.enable].Value: 'false'
    Results[0].Configs[retention.bytes].ConfigSource: 5
    Results[0].Configs[retention.bytes].ConfigType: 5
    Results[0].Configs[retention.bytes].Documentation: null
    Results[0].Configs[retention.bytes].Synonyms.length: 1
    Results[0].Configs[retention.bytes].Synonyms[0].Name: log.retention.bytes
    Results[0].Configs[retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[retention.bytes].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.bytes].Value: '-1'
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: null
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].Configs[segment.bytes].ConfigSource: 5
    Results[0].Configs[segment.bytes].ConfigType: 3
    Results[0].Configs[segment.bytes].Documentation: null
    Results[0].Configs[segment.bytes].Synonyms.length: 1
    Results[0].Configs[segment.bytes].Synonyms[0].Name: log.segment.bytes
    Results[0].Configs[segment.bytes].Synonyms[0].Source: 5
    Results[0].Configs[segment.bytes].Synonyms[0].Value: '1073741824'
    Results[0].Configs[segment.bytes].Value: '1073741824'
    Results[0].Configs[segment.index.bytes].ConfigSource: 5
    Results[0].Configs[segment.index.bytes].ConfigType: 3
    Results[0].Configs[segment.index.bytes].Documentation: null
    Results[0].Configs[segment.index.bytes].Synonyms.length: 1
    Results[0].Configs[segment.index.bytes].Synonyms[0].Name: log.index.size.max.bytes
    Results[0].Configs[segment.index.bytes].Synonyms[0].Source: 5
    Results[0].Configs[segment.index.bytes].Synonyms[0].Value: '10485760'
    Results[0].Configs[segment.index.bytes].Value: '10485760'
    Results[0].Configs[segment.jitter.ms].ConfigSource: 5
    Results[0].Configs[segment.jitter.ms].ConfigType: 5
    Results[0].Configs[segment.jitter.ms].Documentation: null
    Results[0].Configs[segment.jitter.ms].Value: '0'
    Results[0].Configs[segment.ms].ConfigSource: 5
    Results[0].Configs[segment.ms].ConfigType: 5
    Results[0].Configs[segment.ms].Documentation: null
    Results[0].Configs[segment.ms].Value: '604800000'
    Results[0].Configs[unclean.leader.election.enable].ConfigSource: 5
    Results[0].Configs[unclean.leader.election.enable].ConfigType: 1
    Results[0].Configs[unclean.leader.election.enable].Documentation: null
    Results[0].Configs[unclean.leader.election.enable].Synonyms.length: 1
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Name: unclean.leader.election.enable
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Source: 5
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Value: 'false'
    Results[0].Configs[unclean.leader.election.enable].Value: 'false'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    3 4:
    - 'topic, shared-topic: valid'
    '4':
    - 'topic, shared-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: null
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: null
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    3 4:
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] empty'
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] maximum'
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] unknown'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: null
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    3 4:
    - 'topic, shared-topic: IncludeSynonyms false'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: null
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: null
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: Resources.ConfigurationKeys empty'
    - 'topic, shared-topic: Resources.ConfigurationKeys null'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[compression.gzip.level].ConfigSource: 5
    Results[0].Configs[compression.gzip.level].Synonyms.length: 1
    Results[0].Configs[compression.gzip.level].Synonyms[0].Name: compression.gzip.level
    Results[0].Configs[compression.gzip.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.gzip.level].Synonyms[0].Value: '-1'
    Results[0].Configs[compression.gzip.level].Value: '-1'
    Results[0].Configs[compression.lz4.level].ConfigSource: 5
    Results[0].Configs[compression.lz4.level].Synonyms.length: 1
    Results[0].Configs[compression.lz4.level].Synonyms[0].Name: compression.lz4.level
    Results[0].Configs[compression.lz4.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.lz4.level].Synonyms[0].Value: '9'
    Results[0].Configs[compression.lz4.level].Value: '9'
    Results[0].Configs[compression.type].ConfigSource: 5
    Results[0].Configs[compression.type].Synonyms.length: 1
    Results[0].Configs[compression.type].Synonyms[0].Name: compression.type
    Results[0].Configs[compression.type].Synonyms[0].Source: 5
    Results[0].Configs[compression.type].Synonyms[0].Value: producer
    Results[0].Configs[compression.type].Value: producer
    Results[0].Configs[compression.zstd.level].ConfigSource: 5
    Results[0].Configs[compression.zstd.level].Synonyms.length: 1
    Results[0].Configs[compression.zstd.level].Synonyms[0].Name: compression.zstd.level
    Results[0].Configs[compression.zstd.level].Synonyms[0].Source: 5
    Results[0].Configs[compression.zstd.level].Synonyms[0].Value: '3'
    Results[0].Configs[compression.zstd.level].Value: '3'
    Results[0].Configs[delete.retention.ms].ConfigSource: 5
    Results[0].Configs[delete.retention.ms].Synonyms.length: 1
    Results[0].Configs[delete.retention.ms].Synonyms[0].Name: log.cleaner.delete.retention.ms
    Results[0].Configs[delete.retention.ms].Synonyms[0].Source: 5
    Results[0].Configs[delete.retention.ms].Synonyms[0].Value: '86400000'
    Results[0].Configs[delete.retention.ms].Value: '86400000'
    Results[0].Configs[file.delete.delay.ms].ConfigSource: 5
    Results[0].Configs[file.delete.delay.ms].Synonyms.length: 1
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Name: log.segment.delete.delay.ms
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Source: 5
    Results[0].Configs[file.delete.delay.ms].Synonyms[0].Value: '60000'
    Results[0].Configs[file.delete.delay.ms].Value: '60000'
    Results[0].Configs[flush.messages].ConfigSource: 5
    Results[0].Configs[flush.messages].Synonyms.length: 1
    Results[0].Configs[flush.messages].Synonyms[0].Name: log.flush.interval.messages
    Results[0].Configs[flush.messages].Synonyms[0].Source: 5
    Results[0].Configs[flush.messages].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[flush.messages].Value: '9223372036854775807'
    Results[0].Configs[flush.ms].ConfigSource: 5
    Results[0].Configs[flush.ms].Value: '9223372036854775807'
    Results[0].Configs[follower.replication.throttled.replicas].ConfigSource: 5
    Results[0].Configs[index.interval.bytes].ConfigSource: 5
    Results[0].Configs[index.interval.bytes].Synonyms.length: 1
    Results[0].Configs[index.interval.bytes].Synonyms[0].Name: log.index.interval.bytes
    Results[0].Configs[index.interval.bytes].Synonyms[0].Source: 5
    Results[0].Configs[index.interval.bytes].Synonyms[0].Value: '4096'
    Results[0].Configs[index.interval.bytes].Value: '4096'
    Results[0].Configs[leader.replication.throttled.replicas].ConfigSource: 5
    Results[0].Configs[local.retention.bytes].ConfigSource: 5
    Results[0].Configs[local.retention.bytes].Synonyms.length: 1
    Results[0].Configs[local.retention.bytes].Synonyms[0].Name: log.local.retention.bytes
    Results[0].Configs[local.retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[local.retention.bytes].Synonyms[0].Value: '-2'
    Results[0].Configs[local.retention.bytes].Value: '-2'
    Results[0].Configs[local.retention.ms].ConfigSource: 5
    Results[0].Configs[local.retention.ms].Synonyms.length: 1
    Results[0].Configs[local.retention.ms].Synonyms[0].Name: log.local.retention.ms
    Results[0].Configs[local.retention.ms].Synonyms[0].Source: 5
    Results[0].Configs[local.retention.ms].Synonyms[0].Value: '-2'
    Results[0].Configs[local.retention.ms].Value: '-2'
    Results[0].Configs[max.compaction.lag.ms].ConfigSource: 5
    Results[0].Configs[max.compaction.lag.ms].Synonyms.length: 1
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Name: log.cleaner.max.compaction.lag.ms
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Source: 5
    Results[0].Configs[max.compaction.lag.ms].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[max.compaction.lag.ms].Value: '9223372036854775807'
    Results[0].Configs[max.message.bytes].ConfigSource: 5
    Results[0].Configs[max.message.bytes].Synonyms.length: 1
    Results[0].Configs[max.message.bytes].Synonyms[0].Name: message.max.bytes
    Results[0].Configs[max.message.bytes].Synonyms[0].Source: 5
    Results[0].Configs[max.message.bytes].Synonyms[0].Value: '1048588'
    Results[0].Configs[max.message.bytes].Value: '1048588'
    Results[0].Configs[message.timestamp.after.max.ms].ConfigSource: 5
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms.length: 1
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Name: log.message.timestamp.after.max.ms
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.after.max.ms].Synonyms[0].Value: '3600000'
    Results[0].Configs[message.timestamp.after.max.ms].Value: '3600000'
    Results[0].Configs[message.timestamp.before.max.ms].ConfigSource: 5
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms.length: 1
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Name: log.message.timestamp.before.max.ms
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.before.max.ms].Synonyms[0].Value: '9223372036854775807'
    Results[0].Configs[message.timestamp.before.max.ms].Value: '9223372036854775807'
    Results[0].Configs[message.timestamp.type].ConfigSource: 5
    Results[0].Configs[message.timestamp.type].Synonyms.length: 1
    Results[0].Configs[message.timestamp.type].Synonyms[0].Name: log.message.timestamp.type
    Results[0].Configs[message.timestamp.type].Synonyms[0].Source: 5
    Results[0].Configs[message.timestamp.type].Synonyms[0].Value: CreateTime
    Results[0].Configs[message.timestamp.type].Value: CreateTime
    Results[0].Configs[min.cleanable.dirty.ratio].ConfigSource: 5
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms.length: 1
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Name: log.cleaner.min.cleanable.ratio
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Source: 5
    Results[0].Configs[min.cleanable.dirty.ratio].Synonyms[0].Value: '0.5'
    Results[0].Configs[min.cleanable.dirty.ratio].Value: '0.5'
    Results[0].Configs[min.compaction.lag.ms].ConfigSource: 5
    Results[0].Configs[min.compaction.lag.ms].Synonyms.length: 1
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Name: log.cleaner.min.compaction.lag.ms
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Source: 5
    Results[0].Configs[min.compaction.lag.ms].Synonyms[0].Value: '0'
    Results[0].Configs[min.compaction.lag.ms].Value: '0'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Synonyms.length: 2
    Results[0].Configs[min.insync.replicas].Synonyms[0].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[0].Source: 3
    Results[0].Configs[min.insync.replicas].Synonyms[0].Value: '1'
    Results[0].Configs[min.insync.replicas].Synonyms[1].Name: min.insync.replicas
    Results[0].Configs[min.insync.replicas].Synonyms[1].Source: 5
    Results[0].Configs[min.insync.replicas].Synonyms[1].Value: '1'
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[preallocate].ConfigSource: 5
    Results[0].Configs[preallocate].Synonyms.length: 1
    Results[0].Configs[preallocate].Synonyms[0].Name: log.preallocate
    Results[0].Configs[preallocate].Synonyms[0].Source: 5
    Results[0].Configs[preallocate].Synonyms[0].Value: 'false'
    Results[0].Configs[preallocate].Value: 'false'
    Results[0].Configs[remote.log.copy.disable].ConfigSource: 5
    Results[0].Configs[remote.log.copy.disable].Value: 'false'
    Results[0].Configs[remote.log.delete.on.disable].ConfigSource: 5
    Results[0].Configs[remote.log.delete.on.disable].Value: 'false'
    Results[0].Configs[remote.storage.enable].ConfigSource: 5
    Results[0].Configs[remote.storage.enable].Value: 'false'
    Results[0].Configs[retention.bytes].ConfigSource: 5
    Results[0].Configs[retention.bytes].Synonyms.length: 1
    Results[0].Configs[retention.bytes].Synonyms[0].Name: log.retention.bytes
    Results[0].Configs[retention.bytes].Synonyms[0].Source: 5
    Results[0].Configs[retention.bytes].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.bytes].Value: '-1'
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].Configs[segment.bytes].ConfigSource: 5
    Results[0].Configs[segment.bytes].Synonyms.length: 1
    Results[0].Configs[segment.bytes].Synonyms[0].Name: log.segment.bytes
    Results[0].Configs[segment.bytes].Synonyms[0].Source: 5
    Results[0].Configs[segment.bytes].Synonyms[0].Value: '1073741824'
    Results[0].Configs[segment.bytes].Value: '1073741824'
    Results[0].Configs[segment.index.bytes].ConfigSource: 5
    Results[0].Configs[segment.index.bytes].Synonyms.length: 1
    Results[0].Configs[segment.index.bytes].Synonyms[0].Name: log.index.size.max.bytes
    Results[0].Configs[segment.index.bytes].Synonyms[0].Source: 5
    Results[0].Configs[segment.index.bytes].Synonyms[0].Value: '10485760'
    Results[0].Configs[segment.index.bytes].Value: '10485760'
    Results[0].Configs[segment.jitter.ms].ConfigSource: 5
    Results[0].Configs[segment.jitter.ms].Value: '0'
    Results[0].Configs[segment.ms].ConfigSource: 5
    Results[0].Configs[segment.ms].Value: '604800000'
    Results[0].Configs[unclean.leader.election.enable].ConfigSource: 5
    Results[0].Configs[unclean.leader.election.enable].Synonyms.length: 1
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Name: unclean.leader.election.enable
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Source: 5
    Results[0].Configs[unclean.leader.election.enable].Synonyms[0].Value: 'false'
    Results[0].Configs[unclean.leader.election.enable].Value: 'false'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: valid'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] empty'
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] maximum'
    - 'topic, shared-topic: Resources.ConfigurationKeys[0] unknown'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: IncludeSynonyms false'
  response:
    Results.length: 1
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    3 4:
    - 'broker, shared-topic: Resources.ConfigurationKeys repeated'
  response:
    Results.length: 1
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'broker, shared-topic: Resources.ResourceName empty'
    - 'broker, wrong-broker: Resources.ResourceName empty'
  response:
    Results.length: 1
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: Resources.ConfigurationKeys repeated'
  response:
    Results.length: 1
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: Resources.ResourceName empty'
    - 'broker, wrong-broker: Resources.ResourceName empty'
  response:
    Results.length: 1
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'topic, shared-topic: Resources.ConfigurationKeys repeated'
  response:
    Results.length: 1
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: null
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: Resources.ConfigurationKeys repeated'
  response:
    Results.length: 1
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceName maximum'
    - 'topic, shared-topic: Resources.ResourceName maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: -1
    Results[0].ResourceName: $length:32767
    Results[0].ResourceType: 2
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceName maximum'
    - 'broker, wrong-broker: Resources.ResourceName maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: -1
    Results[0].ResourceName: $length:32767
    Results[0].ResourceType: 4
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceName empty'
    - 'topic, shared-topic: Resources.ResourceName empty'
  response:
    Results.length: 1
    Results[0].ErrorCode: 17
    Results[0].ResourceType: 2
- cases:
    1 2 3 4:
    - 'topic, missing-topic: IncludeSynonyms false'
    - 'topic, missing-topic: Resources.ConfigurationKeys empty'
    - 'topic, missing-topic: Resources.ConfigurationKeys null'
    - 'topic, missing-topic: Resources.ConfigurationKeys repeated'
    - 'topic, missing-topic: Resources.ConfigurationKeys[0] empty'
    - 'topic, missing-topic: Resources.ConfigurationKeys[0] maximum'
    - 'topic, missing-topic: Resources.ConfigurationKeys[0] unknown'
    - 'topic, missing-topic: valid'
    3 4:
    - 'topic, missing-topic: IncludeDocumentation true'
    '4':
    - 'topic, missing-topic: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceName unknown'
    - 'topic, shared-topic: Resources.ResourceName unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 3
    Results[0].ResourceName: $unknown
    Results[0].ResourceType: 2
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceType minimum'
    - 'topic, shared-topic: Resources.ResourceType minimum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $topic
    Results[0].ResourceType: -128
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceType negative'
    - 'topic, shared-topic: Resources.ResourceType negative'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $topic
    Results[0].ResourceType: -1
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceType maximum'
    - 'topic, shared-topic: Resources.ResourceType maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 127
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceType unknown'
    - 'topic, shared-topic: Resources.ResourceType unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 7
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources.ResourceType zero'
    - 'topic, shared-topic: Resources.ResourceType zero'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $topic
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceName unknown'
    - 'broker, wrong-broker: Resources.ResourceName unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: $unknown
    Results[0].ResourceType: 4
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceType minimum'
    - 'broker, wrong-broker: Resources.ResourceType minimum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: -128
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceType negative'
    - 'broker, wrong-broker: Resources.ResourceType negative'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: -1
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceType maximum'
    - 'broker, wrong-broker: Resources.ResourceType maximum'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 127
- cases:
    1 2 3 4:
    - 'broker, wrong-broker: IncludeSynonyms true'
    - 'broker, wrong-broker: Resources.ConfigurationKeys repeated'
    - 'broker, wrong-broker: Resources.ConfigurationKeys[0] empty'
    - 'broker, wrong-broker: Resources.ConfigurationKeys[0] maximum'
    - 'broker, wrong-broker: Resources.ConfigurationKeys[0] unknown'
    - 'broker, wrong-broker: valid'
    3 4:
    - 'broker, wrong-broker: IncludeDocumentation true'
    '4':
    - 'broker, wrong-broker: unknown tag'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceType unknown'
    - 'broker, wrong-broker: Resources.ResourceType unknown'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 7
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceType zero'
    - 'broker, wrong-broker: Resources.ResourceType zero'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources.ResourceName = 77'
  response:
    Results.length: 1
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '77'
    Results[0].ResourceType: 4
- cases:
    3 4:
    - 'broker, shared-topic: Resources repeated'
  response:
    Results.length: 2
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ConfigType: 1
    Results[0].Configs[auto.create.topics.enable].Documentation: null
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ConfigType: 3
    Results[0].Configs[broker.id].Documentation: null
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ConfigType: 2
    Results[0].Configs[broker.rack].Documentation: null
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].ConfigType: 7
    Results[0].Configs[log.cleanup.policy].Documentation: null
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].ConfigType: 5
    Results[0].Configs[log.retention.bytes].Documentation: null
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ConfigType: 3
    Results[0].Configs[log.retention.hours].Documentation: null
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].ConfigType: 3
    Results[0].Configs[message.max.bytes].Documentation: null
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].ConfigType: 3
    Results[0].Configs[min.insync.replicas].Documentation: null
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ConfigType: 3
    Results[0].Configs[offsets.retention.minutes].Documentation: null
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
    Results[1].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[1].Configs[auto.create.topics.enable].ConfigType: 1
    Results[1].Configs[auto.create.topics.enable].Documentation: null
    Results[1].Configs[auto.create.topics.enable].ReadOnly: true
    Results[1].Configs[auto.create.topics.enable].Value: 'false'
    Results[1].Configs[broker.id].ConfigSource: 4
    Results[1].Configs[broker.id].ConfigType: 3
    Results[1].Configs[broker.id].Documentation: null
    Results[1].Configs[broker.id].ReadOnly: true
    Results[1].Configs[broker.id].Value: '1'
    Results[1].Configs[broker.rack].ConfigSource: 4
    Results[1].Configs[broker.rack].ConfigType: 2
    Results[1].Configs[broker.rack].Documentation: null
    Results[1].Configs[broker.rack].ReadOnly: true
    Results[1].Configs[broker.rack].Value: zone-1
    Results[1].Configs[log.cleanup.policy].ConfigSource: 5
    Results[1].Configs[log.cleanup.policy].ConfigType: 7
    Results[1].Configs[log.cleanup.policy].Documentation: null
    Results[1].Configs[log.cleanup.policy].Value: delete
    Results[1].Configs[log.retention.bytes].ConfigSource: 5
    Results[1].Configs[log.retention.bytes].ConfigType: 5
    Results[1].Configs[log.retention.bytes].Documentation: null
    Results[1].Configs[log.retention.bytes].Value: '-1'
    Results[1].Configs[log.retention.hours].ConfigSource: 5
    Results[1].Configs[log.retention.hours].ConfigType: 3
    Results[1].Configs[log.retention.hours].Documentation: null
    Results[1].Configs[log.retention.hours].ReadOnly: true
    Results[1].Configs[log.retention.hours].Value: '168'
    Results[1].Configs[message.max.bytes].ConfigSource: 5
    Results[1].Configs[message.max.bytes].ConfigType: 3
    Results[1].Configs[message.max.bytes].Documentation: null
    Results[1].Configs[message.max.bytes].Value: '1048588'
    Results[1].Configs[min.insync.replicas].ConfigSource: 3
    Results[1].Configs[min.insync.replicas].ConfigType: 3
    Results[1].Configs[min.insync.replicas].Documentation: null
    Results[1].Configs[min.insync.replicas].Value: '1'
    Results[1].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[1].Configs[offsets.retention.minutes].ConfigType: 3
    Results[1].Configs[offsets.retention.minutes].Documentation: null
    Results[1].Configs[offsets.retention.minutes].ReadOnly: true
    Results[1].Configs[offsets.retention.minutes].Value: '10080'
    Results[1].ResourceName: '1'
    Results[1].ResourceType: 4
- cases:
    1 2:
    - 'broker, shared-topic: Resources repeated'
  response:
    Results.length: 2
    Results[0].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[0].Configs[auto.create.topics.enable].ReadOnly: true
    Results[0].Configs[auto.create.topics.enable].Value: 'false'
    Results[0].Configs[broker.id].ConfigSource: 4
    Results[0].Configs[broker.id].ReadOnly: true
    Results[0].Configs[broker.id].Value: '1'
    Results[0].Configs[broker.rack].ConfigSource: 4
    Results[0].Configs[broker.rack].ReadOnly: true
    Results[0].Configs[broker.rack].Value: zone-1
    Results[0].Configs[log.cleanup.policy].ConfigSource: 5
    Results[0].Configs[log.cleanup.policy].Value: delete
    Results[0].Configs[log.retention.bytes].ConfigSource: 5
    Results[0].Configs[log.retention.bytes].Value: '-1'
    Results[0].Configs[log.retention.hours].ConfigSource: 5
    Results[0].Configs[log.retention.hours].ReadOnly: true
    Results[0].Configs[log.retention.hours].Value: '168'
    Results[0].Configs[message.max.bytes].ConfigSource: 5
    Results[0].Configs[message.max.bytes].Value: '1048588'
    Results[0].Configs[min.insync.replicas].ConfigSource: 3
    Results[0].Configs[min.insync.replicas].Value: '1'
    Results[0].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[0].Configs[offsets.retention.minutes].ReadOnly: true
    Results[0].Configs[offsets.retention.minutes].Value: '10080'
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
    Results[1].Configs[auto.create.topics.enable].ConfigSource: 4
    Results[1].Configs[auto.create.topics.enable].ReadOnly: true
    Results[1].Configs[auto.create.topics.enable].Value: 'false'
    Results[1].Configs[broker.id].ConfigSource: 4
    Results[1].Configs[broker.id].ReadOnly: true
    Results[1].Configs[broker.id].Value: '1'
    Results[1].Configs[broker.rack].ConfigSource: 4
    Results[1].Configs[broker.rack].ReadOnly: true
    Results[1].Configs[broker.rack].Value: zone-1
    Results[1].Configs[log.cleanup.policy].ConfigSource: 5
    Results[1].Configs[log.cleanup.policy].Value: delete
    Results[1].Configs[log.retention.bytes].ConfigSource: 5
    Results[1].Configs[log.retention.bytes].Value: '-1'
    Results[1].Configs[log.retention.hours].ConfigSource: 5
    Results[1].Configs[log.retention.hours].ReadOnly: true
    Results[1].Configs[log.retention.hours].Value: '168'
    Results[1].Configs[message.max.bytes].ConfigSource: 5
    Results[1].Configs[message.max.bytes].Value: '1048588'
    Results[1].Configs[min.insync.replicas].ConfigSource: 3
    Results[1].Configs[min.insync.replicas].Value: '1'
    Results[1].Configs[offsets.retention.minutes].ConfigSource: 5
    Results[1].Configs[offsets.retention.minutes].ReadOnly: true
    Results[1].Configs[offsets.retention.minutes].Value: '10080'
    Results[1].ResourceName: '1'
    Results[1].ResourceType: 4
- cases:
    3 4:
    - 'topic, shared-topic: Resources repeated'
  response:
    Results.length: 2
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].ConfigType: 7
    Results[0].Configs[cleanup.policy].Documentation: null
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].ConfigType: 5
    Results[0].Configs[retention.ms].Documentation: null
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
    Results[1].Configs[cleanup.policy].ConfigSource: 5
    Results[1].Configs[cleanup.policy].ConfigType: 7
    Results[1].Configs[cleanup.policy].Documentation: null
    Results[1].Configs[cleanup.policy].Synonyms.length: 1
    Results[1].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[1].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[1].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[1].Configs[cleanup.policy].Value: delete
    Results[1].Configs[retention.ms].ConfigSource: 1
    Results[1].Configs[retention.ms].ConfigType: 5
    Results[1].Configs[retention.ms].Documentation: null
    Results[1].Configs[retention.ms].Synonyms.length: 1
    Results[1].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[1].Configs[retention.ms].Synonyms[0].Source: 1
    Results[1].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[1].Configs[retention.ms].Value: '-1'
    Results[1].ResourceName: $topic
    Results[1].ResourceType: 2
- cases:
    1 2:
    - 'topic, shared-topic: Resources repeated'
  response:
    Results.length: 2
    Results[0].Configs[cleanup.policy].ConfigSource: 5
    Results[0].Configs[cleanup.policy].Synonyms.length: 1
    Results[0].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[0].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[0].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[0].Configs[cleanup.policy].Value: delete
    Results[0].Configs[retention.ms].ConfigSource: 1
    Results[0].Configs[retention.ms].Synonyms.length: 1
    Results[0].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[0].Configs[retention.ms].Synonyms[0].Source: 1
    Results[0].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[0].Configs[retention.ms].Value: '-1'
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
    Results[1].Configs[cleanup.policy].ConfigSource: 5
    Results[1].Configs[cleanup.policy].Synonyms.length: 1
    Results[1].Configs[cleanup.policy].Synonyms[0].Name: log.cleanup.policy
    Results[1].Configs[cleanup.policy].Synonyms[0].Source: 5
    Results[1].Configs[cleanup.policy].Synonyms[0].Value: delete
    Results[1].Configs[cleanup.policy].Value: delete
    Results[1].Configs[retention.ms].ConfigSource: 1
    Results[1].Configs[retention.ms].Synonyms.length: 1
    Results[1].Configs[retention.ms].Synonyms[0].Name: retention.ms
    Results[1].Configs[retention.ms].Synonyms[0].Source: 1
    Results[1].Configs[retention.ms].Synonyms[0].Value: '-1'
    Results[1].Configs[retention.ms].Value: '-1'
    Results[1].ResourceName: $topic
    Results[1].ResourceType: 2
- cases:
    1 2 3 4:
    - 'topic, missing-topic: Resources repeated'
  response:
    Results.length: 2
    Results[0].ErrorCode: 3
    Results[0].ResourceName: $topic
    Results[0].ResourceType: 2
    Results[1].ErrorCode: 3
    Results[1].ResourceName: $topic
    Results[1].ResourceType: 2
- cases:
    1 2 3 4:
    - 'broker, wrong-broker: Resources repeated'
  response:
    Results.length: 2
    Results[0].ErrorCode: 42
    Results[0].ResourceName: '1'
    Results[0].ResourceType: 4
    Results[1].ErrorCode: 42
    Results[1].ResourceName: '1'
    Results[1].ResourceType: 4
- cases:
    1 2 3 4:
    - 'broker, shared-topic: Resources empty'
    - 'broker, wrong-broker: Resources empty'
    - 'topic, missing-topic: Resources empty'
    - 'topic, shared-topic: Resources empty'
  response: {}
